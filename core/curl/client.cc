#include "core/curl/client.h"

#include <algorithm>

#include <absl/container/flat_hash_map.h>

#include "core/base/check.h"
#include "core/curl/exchange.h"
#include "core/curl/multi.h"

namespace causeway::curl {
namespace {

constexpr std::size_t kIdleHandlesMax = 64;

}  // namespace

struct Client::Impl {
    struct Request {
        std::unique_ptr<Exchange> exchange;
        Done done;
    };

    Impl(io::Loop& loop, Options with, std::size_t max)
        : options(std::move(with)),
          connections_max(max),
          multi(loop, max, [this](CURL* easy, CURLcode code) { ended(easy, code); }) {}

    void ended(CURL* easy, CURLcode code);
    void give_back(Handle handle);

    Options options;
    std::size_t connections_max;
    Multi multi;
    absl::flat_hash_map<CURL*, Request> requests;
    std::vector<Handle> idle;
};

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
    if (!exchange->set_up(call, body) || !impl_->multi.add(easy)) {
        impl_->give_back(exchange->take_handle());
        return false;
    }
    impl_->requests.emplace(easy, Impl::Request{std::move(exchange), std::move(done)});
    return true;
}

void Client::close() {
    for (auto& [easy, request] : impl_->requests) {
        impl_->multi.remove(easy);
    }
    impl_->requests.clear();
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
