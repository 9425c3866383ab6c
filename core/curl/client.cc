#include "core/curl/client.h"

#include <algorithm>
#include <deque>
#include <optional>

#include <absl/container/flat_hash_map.h>

#include "core/base/check.h"
#include "core/curl/authorities.h"
#include "core/curl/exchange.h"
#include "core/curl/multi.h"
#include "core/io/http_message.h"

namespace causeway::curl {
namespace {

constexpr std::size_t kIdleHandlesMax = 64;
constexpr std::uint64_t kHeldPollMs = 5;
constexpr MonoMs kProgressLookMs = 250;

// Null: no file of CAs is used.
std::shared_ptr<AuthorityFile> authority_file_of(const Options& options) {
    const std::string path = options.ca_file.empty() ? system_ca_file() : options.ca_file;
    return options.verify_tls && !path.empty() ? AuthorityFile::of(path) : nullptr;
}

bool is_https(std::string_view url) { return io::equals_ignoring_case(url.substr(0, 6), "https:"); }

}  // namespace

struct Client::Impl {
    struct Request {
        std::unique_ptr<Exchange> exchange;
        Done done;
        // The rest is for Options::progress_renews.
        MonoMs timeout_ms = 0;
        MonoMs until = 0;
        std::size_t body_bytes = 0;
        std::optional<std::size_t> uncarried{};  // the least that a look has found
    };
    // A request that waits for the file of CAs.
    struct Held {
        CURL* easy = nullptr;
        MonoMs until = 0;
    };

    Impl(io::Loop& on, Options with, std::size_t max)
        : loop(on),
          options(std::move(with)),
          connections_max(max),
          ca_file(authority_file_of(options)),
          multi(on, max, [this](CURL* easy, CURLcode code) { ended(easy, code); }),
          held_timer(on, [this] { release_held(); }),
          progress_timer(on, [this] { watch_progress(); }) {}

    void release_held();
    void watch_progress();
    void ended(CURL* easy, CURLcode code);
    void give_back(Handle handle);

    io::Loop& loop;
    Options options;
    std::size_t connections_max;
    std::shared_ptr<AuthorityFile> ca_file;
    Multi multi;
    absl::flat_hash_map<CURL*, Request> requests;
    std::deque<Held> held;  // They are among `requests`.
    io::Timer held_timer;
    io::Timer progress_timer;
    std::vector<Handle> idle;
};

// Whoever is told of an end may start other requests, or close the client.
void Client::Impl::release_held() {
    const std::shared_ptr<const Authorities> authorities = ca_file->current();
    for (std::size_t left = held.size(); left > 0 && !held.empty(); --left) {
        const Held one = held.front();
        held.pop_front();
        if (loop.now_ms() >= one.until) {
            ended(one.easy, CURLE_OPERATION_TIMEDOUT);
        } else if (authorities == nullptr) {
            held.push_back(one);
        } else if (!requests.at(one.easy).exchange->trust(authorities) || !multi.add(one.easy)) {
            ended(one.easy, CURLE_FAILED_INIT);
        }
    }
    if (held.empty()) {
        held_timer.stop();
    }
}

void Client::Impl::watch_progress() {
    const MonoMs now = loop.now_ms();
    std::vector<CURL*> late;
    for (auto& [easy, request] : requests) {
        curl_off_t handed = 0;
        curl_easy_getinfo(easy, CURLINFO_SIZE_UPLOAD_T, &handed);
        const std::size_t uncarried =
            request.body_bytes - std::min(request.body_bytes, static_cast<std::size_t>(handed)) +
            multi.unsent_bytes(easy);
        if (uncarried < request.uncarried.value_or(0)) {
            request.until = now + request.timeout_ms;
        } else if (now >= request.until) {
            late.push_back(easy);
        }
        // With HTTP/2 the socket also has the bytes of later requests.
        request.uncarried = std::min(uncarried, request.uncarried.value_or(uncarried));
    }
    // Whoever is told of an end may close the client, or use a handle for a new request.
    for (CURL* easy : late) {
        if (const auto at = requests.find(easy); at != requests.end() && now >= at->second.until) {
            std::erase_if(held, [easy](const Held& one) { return one.easy == easy; });
            multi.remove(easy);
            ended(easy, CURLE_OPERATION_TIMEDOUT);
        }
    }
    if (requests.empty()) {
        progress_timer.stop();
    }
}

void Client::Impl::ended(CURL* easy, CURLcode code) {
    const auto at = requests.find(easy);
    CW_CHECK(at != requests.end());
    Request request = std::move(at->second);
    requests.erase(at);
    Reply reply = request.exchange->finish(code);
    give_back(request.exchange->take_handle());
    request.done(std::move(reply));
}

void Client::Impl::give_back(Handle handle) {
    if (idle.size() < kIdleHandlesMax) {
        idle.push_back(std::move(handle));
    }
}

Client::Client(io::Loop& loop, Options options, std::size_t connections_max)
    : impl_(std::make_unique<Impl>(loop, std::move(options),
                                   std::max<std::size_t>(connections_max, 1))) {}

Client::~Client() { close(); }

bool Client::has_room() const { return impl_->requests.size() < impl_->connections_max; }

bool Client::start(const Call& call, std::string_view body, Done done) {
    // One more would wait in libcurl for a connection, with its time running.
    if (!has_room()) {
        return false;
    }
    Handle handle;
    if (impl_->idle.empty()) {
        handle = make_handle();
    } else {
        handle = std::move(impl_->idle.back());
        impl_->idle.pop_back();
    }
    if (handle == nullptr) {
        return false;
    }
    auto exchange = std::make_unique<Exchange>(std::move(handle), impl_->options);
    CURL* easy = exchange->easy();
    const bool verifies = impl_->ca_file != nullptr && is_https(call.url);
    const auto authorities = verifies ? impl_->ca_file->current() : nullptr;
    const bool waits = verifies && authorities == nullptr;
    if (!exchange->set_up(call, body) || (authorities && !exchange->trust(authorities)) ||
        (!waits && !impl_->multi.add(easy))) {
        impl_->give_back(exchange->take_handle());
        return false;
    }
    const MonoMs limit = call.timeout_ms != 0 ? call.timeout_ms : impl_->options.timeout_ms;
    const MonoMs until = impl_->loop.now_ms() + limit;
    if (impl_->options.progress_renews && !impl_->progress_timer.active()) {
        const MonoMs every = std::clamp<MonoMs>(limit / 8, 1, kProgressLookMs);
        impl_->progress_timer.start(every, every);
    }
    if (waits) {
        if (impl_->held.empty()) {
            impl_->held_timer.start(kHeldPollMs, kHeldPollMs);
        }
        impl_->held.push_back({easy, until});
    }
    impl_->requests.emplace(
        easy, Impl::Request{std::move(exchange), std::move(done), limit, until, body.size()});
    return true;
}

void Client::close() {
    for (auto& [easy, request] : impl_->requests) {
        impl_->multi.remove(easy);
    }
    impl_->requests.clear();
    impl_->held.clear();
    impl_->held_timer.stop();
    impl_->progress_timer.stop();
}

struct BlockingClient::Impl {
    Options options;
    Handle handle = make_handle();
};

BlockingClient::BlockingClient(Options options)
    : impl_(std::make_unique<Impl>(Impl{std::move(options)})) {}

BlockingClient::~BlockingClient() = default;

Reply BlockingClient::request(const Call& call, std::string_view body) {
    Reply failed;
    failed.fault = Fault::kRequest;
    failed.error = "libcurl refuses the request";
    if (impl_->handle == nullptr) {
        return failed;
    }
    Exchange exchange(std::move(impl_->handle), impl_->options);
    Reply reply =
        exchange.set_up(call, body) ? exchange.finish(curl_easy_perform(exchange.easy())) : failed;
    impl_->handle = exchange.take_handle();
    return reply;
}

Reply BlockingClient::follow(const Call& call, absl::AnyInvocable<bool(std::string_view)> take) {
    constexpr int kWaitMs = 100;
    const std::unique_ptr<CURLM, CURLMcode (*)(CURLM*)> multi(curl_multi_init(),
                                                              curl_multi_cleanup);
    Exchange exchange(make_handle(), impl_->options);  // its end takes it out of `multi`
    if (!exchange.set_up(call, "") ||
        curl_easy_setopt(exchange.easy(), CURLOPT_TIMEOUT_MS, 0L) != CURLE_OK ||
        curl_multi_add_handle(multi.get(), exchange.easy()) != CURLM_OK) {
        return exchange.finish(CURLE_FAILED_INIT);
    }
    int running = 0;
    while (curl_multi_perform(multi.get(), &running) == CURLM_OK && take(exchange.take_body()) &&
           running != 0) {
        curl_multi_poll(multi.get(), nullptr, 0, kWaitMs, nullptr);
    }
    int left = 0;
    const CURLMsg* ended = curl_multi_info_read(multi.get(), &left);
    return exchange.finish(ended == nullptr ? CURLE_OK : ended->data.result);
}

}  // namespace causeway::curl
