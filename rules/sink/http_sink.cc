#include "rules/sink/http_sink.h"

#include <deque>
#include <string_view>
#include <utility>

#include "core/curl/client.h"
#include "core/io/clock.h"
#include "core/io/timer.h"
#include "core/trace/context.h"
#include "rules/sink/http_request.h"
#include "rules/sink/http_secrets.h"
#include "rules/sink/http_target.h"

namespace causeway::rules {
namespace {

constexpr std::string_view kDeliveryHeader = "Causeway-Delivery";
constexpr std::size_t kAnswerBytesKept = 1'024;  // the first words are for the log

curl::Options client_options(const HttpSinkOptions& options) {
    curl::Options made;
    made.ca_file = options.ca_file;
    made.cert_file = options.cert_file;
    made.key_file = options.key_file;
    made.verify_tls = options.verify_tls;
    made.timeout_ms = options.timeout_ms;
    made.user_agent = options.user_agent;
    made.reply_bytes_max = kResponseBytesMax;
    made.reply_bytes_kept = kAnswerBytesKept;
    made.progress_renews = true;
    return made;
}

// One request under way.
struct Transfer {
    curl::Call call;
    std::vector<BatchItem> items;
    std::string made;  // the body, unless it is an item's own
    std::string_view body;
};

}  // namespace

struct HttpSink::Impl final : HttpSink {
    Impl(io::Loop& on, HttpTarget to, const HttpSinkOptions& with)
        : loop(on),
          target(std::move(to)),
          options(with),
          client(on, client_options(with), with.connections_max),
          batcher(with.batch),
          batch_timer(on, [this] { send_due(); }),
          held_timer(on, [this] { start_waiting(); }) {}
    ~Impl() override { close(); }

    void deliver(Delivery delivery, Completion completion) override;
    [[nodiscard]] std::size_t in_flight() const override {
        return sending + batcher.waiting() + failed_at_once;
    }
    void retire() override;
    void close() override;
    void send(Batch batch);
    void send_due();
    void start_waiting();
    void start(Batch batch);
    Result<> make_request(Transfer& transfer) const;
    [[nodiscard]] DeliveryOutcome outcome_of(const Transfer& transfer, curl::Reply reply) const;
    void complete(Transfer& transfer, const DeliveryOutcome& outcome);
    void complete_later(Completion completion, DeliveryOutcome outcome);

    io::Loop& loop;
    HttpTarget target;
    HttpSinkOptions options;
    std::string signing_key;
    curl::Client client;
    Batcher batcher;
    io::Timer batch_timer;
    std::deque<Batch> waiting;       // for a request before it to end, or for held_timer
    io::Timer held_timer;            // runs while the receiver wants nothing
    std::size_t sending = 0;         // deliveries in requests and in `waiting`
    std::size_t failed_at_once = 0;  // completions still posted
    bool retired = false;
    std::shared_ptr<bool> open = std::make_shared<bool>(true);
};

void HttpSink::Impl::deliver(Delivery delivery, Completion completion) {
    const auto request = parse_http_request(delivery.request.view());
    Result<curl::Call> call = request ? target.call(*request) : fail("not a request");
    if (!call) {
        return complete_later(
            std::move(completion),
            {OutcomeKind::kPermanent, 0, printable_reason("request: " + call.error().message)});
    }
    // In the bytes that the delivery shares.
    BatchItem item{std::move(delivery), request->body, std::move(completion)};
    if (options.batch.items_max <= 1) {
        Batch one{std::move(*call), {}, 0, 0};
        one.items.push_back(std::move(item));
        return send(std::move(one));
    }
    for (Batch& batch : batcher.add(std::move(*call), std::move(item), loop.now_ms())) {
        send(std::move(batch));
    }
    send_due();
}

void HttpSink::Impl::send_due() {
    for (Batch& batch : batcher.due(loop.now_ms())) {
        send(std::move(batch));
    }
    if (const auto next = batcher.next()) {
        const MonoMs now = loop.now_ms();
        batch_timer.start(*next > now ? *next - now : 0);
    } else {
        batch_timer.stop();
    }
}

void HttpSink::Impl::send(Batch batch) {
    sending += batch.items.size();
    waiting.push_back(std::move(batch));
    start_waiting();
}

// What cannot begin yet waits here: its time begins when it is sent, and so does that of its
// signature.
void HttpSink::Impl::start_waiting() {
    if (retired) {
        for (Batch& batch : std::exchange(waiting, {})) {
            sending -= batch.items.size();
            for (BatchItem& item : batch.items) {
                complete_later(std::move(item.completion), {OutcomeKind::kUntried, 0, {}});
            }
        }
        return;
    }
    while (!waiting.empty() && client.has_room() && !held_timer.active()) {
        Batch next = std::move(waiting.front());
        waiting.pop_front();
        start(std::move(next));
    }
}

void HttpSink::Impl::retire() {
    retired = true;
    batch_timer.stop();
    for (Batch& batch : batcher.all()) {
        send(std::move(batch));
    }
    start_waiting();
}

void HttpSink::Impl::start(Batch batch) {
    auto transfer = std::make_shared<Transfer>();
    transfer->call = std::move(batch.call);
    transfer->items = std::move(batch.items);
    const Result<> made = make_request(*transfer);
    if (made && client.start(transfer->call, transfer->body, [this, transfer](curl::Reply reply) {
            sending -= transfer->items.size();
            const std::weak_ptr<bool> still = open;
            const DeliveryOutcome outcome = outcome_of(*transfer, std::move(reply));
            if (outcome.after_ms != 0) {
                held_timer.start(outcome.after_ms);
            }
            complete(*transfer, outcome);
            if (!still.expired()) {
                start_waiting();
            }
        })) {
        return;
    }
    sending -= transfer->items.size();
    const std::string reason =
        made ? "transport: libcurl refused the request" : made.error().message;
    for (BatchItem& item : transfer->items) {
        complete_later(std::move(item.completion),
                       {OutcomeKind::kRetry, 0, printable_reason(reason)});
    }
}

Result<> HttpSink::Impl::make_request(Transfer& transfer) const {
    std::string ids;
    for (const BatchItem& item : transfer.items) {
        ids.append(ids.empty() ? "" : ",").append(item.delivery.id);
        // Here and not before, so that it splits no batch. The first that has one counts.
        trace::add_onward_headers(item.delivery.request.view(), transfer.call.headers);
    }
    transfer.call.headers.emplace_back(kDeliveryHeader, std::move(ids));
    transfer.body = transfer.items[0].body;
    if (options.batch.items_max > 1) {
        for (const BatchItem& item : transfer.items) {
            transfer.made.append(transfer.made.empty() ? "[" : ",").append(item.body);
        }
        transfer.body = transfer.made.append("]");
    }
    if (transfer.call.method == "GET") {
        transfer.body = {};
    }
    if (options.gzip && !transfer.body.empty()) {
        auto packed = gzip(transfer.body);
        if (!packed) {
            return fail(packed.error().message);
        }
        transfer.made = std::move(*packed);
        transfer.body = transfer.made;
        transfer.call.headers.emplace_back("Content-Encoding", "gzip");
    }
    if (!options.signature.header.empty()) {
        auto value = signature(options.signature.digest, signing_key,
                               io::SystemClock().wall_ms() / 1000, transfer.body);
        if (!value) {
            return fail(value.error().message);
        }
        transfer.call.headers.emplace_back(options.signature.header, std::move(*value));
    }
    return {};
}

DeliveryOutcome HttpSink::Impl::outcome_of(const Transfer& transfer, curl::Reply reply) const {
    // With a final status the receiver has decided, however the rest of its answer went.
    DeliveryOutcome outcome = reply.status != 0
                                  ? classify_status(reply.status, reply.retry_after, options.retry,
                                                    io::SystemClock().wall_ms() / 1000)
                                  : classify_transport(reply.fault, reply.error);
    outcome.status = reply.status;
    if (outcome.kind != OutcomeKind::kDelivered) {
        reply.body = without_secrets(std::move(reply.body), secrets_in(transfer.call, options));
        outcome.detail = public_detail_of(reply, transfer.call.url);
        outcome.private_detail =
            detail_of(reply, transfer.call.url, options.url.from != SecretSource::From::kText);
    }
    return outcome;
}

void HttpSink::Impl::complete(Transfer& transfer, const DeliveryOutcome& outcome) {
    const std::weak_ptr<bool> still = open;
    const bool alone = outcome.kind == OutcomeKind::kPermanent && transfer.items.size() > 1;
    for (BatchItem& item : transfer.items) {
        if (still.expired()) {
            return;  // A completion closed the sink.
        }
        if (!alone) {
            item.completion(outcome);
            continue;
        }
        const auto request = parse_http_request(item.delivery.request.view());
        Result<curl::Call> call = request ? target.call(*request) : fail("not a request");
        if (call) {
            Batch one{std::move(*call), {}, 0, 0};
            one.items.push_back(std::move(item));
            send(std::move(one));
        } else {
            item.completion(outcome);
        }
    }
}

void HttpSink::Impl::complete_later(Completion completion, DeliveryOutcome outcome) {
    ++failed_at_once;
    loop.post([this, still = std::weak_ptr(open), done = std::move(completion),
               with = std::move(outcome)]() mutable {
        if (!still.expired()) {
            --failed_at_once;
            done(std::move(with));
        }
    });
}

void HttpSink::Impl::close() {
    open.reset();
    failed_at_once = 0;
    sending = 0;
    batcher.clear();
    batch_timer.stop();
    held_timer.stop();
    waiting.clear();
    client.close();
}

Result<std::unique_ptr<HttpSink>> HttpSink::make(io::Loop& loop, const HttpSinkOptions& options) {
    Result<HttpTarget> target = HttpTarget::make(options);
    if (!target) {
        return fail(target.error().message);
    }
    auto impl = std::make_unique<Impl>(loop, std::move(*target), options);
    if (!options.signature.header.empty()) {
        auto key = resolve(options.signature.key);
        if (!key) {
            return fail("signature: " + key.error().message);
        }
        impl->signing_key = std::move(*key);
    }
    return std::unique_ptr<HttpSink>(std::move(impl));
}

}  // namespace causeway::rules
