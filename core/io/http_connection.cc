// One connection of an HttpServer.
#include "core/io/http_connection.h"

#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <ctime>
#include <functional>
#include <utility>

#include "core/base/check.h"
#include "core/io/clock.h"
#include "core/io/http_check.h"
#include "core/io/tls_trust.h"

namespace causeway::io {
namespace {

// Pipelined bytes kept while a request is being answered; then the client is pushed back.
constexpr std::size_t kPipelinedBytesMax = std::size_t{64} * 1024;
// Answers a client has not read; then its next request waits.
constexpr std::size_t kUnsentBytesMax = std::size_t{256} * 1024;
constexpr MonoMs kObjectionEveryMs = 1'000;

// The peer has shown a certificate that has ended by then.
bool peer_ended(const TlsSession& tls, std::int64_t now_s) {
    const X509* certificate = tls.shown().certificate;
    std::time_t now = now_s;
    // 0: its end cannot be read.
    return certificate != nullptr && X509_cmp_time(X509_get0_notAfter(certificate), &now) <= 0;
}

// The peer has shown a certificate to an earlier context, and the present one would not take it.
bool peer_distrusted(const StreamPtr& stream, const HttpHost& host) {
    const TlsSession* tls = stream != nullptr ? stream->tls() : nullptr;
    if (tls == nullptr || !tls->can_write() || tls->shown().certificate == nullptr) {
        return false;
    }
    ssl_ctx_st* present = host.options().tls.get();
    return tls->shown().context != present && !trust_check_of(*tls)(present);
}

// A signature of AWS has its key before the first slash, and the rest differs in each request.
std::size_t sender_of(std::string_view authorization) {
    return std::hash<std::string_view>{}(authorization.substr(0, authorization.find('/')));
}

}  // namespace

HttpConnection::HttpConnection(HttpHost& host, std::uint32_t slot, StreamPtr stream)
    : host_(host), stream_(std::move(stream)), idle_since_(boot_ms()), slot_(slot) {}

HttpConnection::~HttpConnection() {
    release();
    host_.timers().cancel(timer_);
    if (exchange_ != nullptr) {
        exchange_->connection = nullptr;
        // The callback may hold the responder and so the exchange that holds the callback.
        const Task dropped = std::move(exchange_->on_gone);
        exchange_->on_gone = nullptr;
    }
}

bool HttpConnection::blocked() const {
    return exchange_ != nullptr || leaving_ != nullptr || stream_->queued_bytes() > kUnsentBytesMax;
}

void HttpConnection::start(std::unique_ptr<TlsSession> tls) {
    stream_->start(*this, std::move(tls));
    set_timer();
}

std::unique_ptr<HttpParcel> HttpConnection::pack() {
    if (stream_->queued_bytes() != 0) {
        return nullptr;
    }
    TcpStream::loosen(std::move(stream_), host_.options().use, leaving_->stream);
    leaving_->input = std::move(input_);
    leaving_->held = std::exchange(held_, {});
    leaving_->kept = std::move(kept_);
    leaving_->head_only = head_only_;
    leaving_->peer_ended = peer_ended_;
    leaving_->ending = ending_;
    return std::move(leaving_);
}

void HttpConnection::unpack(HttpParcel& parcel) {
    stream_->start(*this, std::move(parcel.stream.tls));
    input_ = std::move(parcel.input);
    held_ = parcel.held;
    kept_ = std::move(parcel.kept);
    keep_alive_ = parcel.request.keep_alive;
    head_only_ = parcel.head_only;
    peer_ended_ = parcel.peer_ended;
    ending_ = parcel.ending || peer_distrusted(stream_, host_);  // It may have missed a set_tls().
    processing_ = true;
    hand_out(std::move(parcel.request));
    processing_ = false;
    process();
}

void HttpConnection::on_open(Stream&) {}

void HttpConnection::on_bytes(Stream&, std::string_view bytes) {
    input_.append(bytes);
    idle_since_ = boot_ms();
    process();
    if (stream_ != nullptr && blocked() && input_.size() > kPipelinedBytesMax) {
        stream_->pause_reading();
    }
}

void HttpConnection::process() {
    if (processing_) {
        return;  // An answer from within the handler: the loop below goes on.
    }
    processing_ = true;
    while (stream_ != nullptr && !blocked() && (parser_ != nullptr || !input_.empty())) {
        if (parser_ == nullptr) {
            parser_ = std::make_unique<HttpParser>(host_.options().limits);
            head_only_ = false;
        }
        const std::size_t before = input_.size();
        const HttpParser::Status status = parser_->parse(input_);
        const std::size_t bytes = held_.bytes + before - input_.size();
        if (const std::size_t sender = sender_of(parser_->authorization()); sender != held_.sender) {
            release();
            held_.sender = sender;
        }
        if (!hold(bytes)) {
            HttpResponse busy = http_error(503, "too many requests are under way");
            busy.headers.emplace_back("Retry-After", "1");
            refuse(std::move(busy));
        } else if (status == HttpParser::Status::kError) {
            refuse(http_error(parser_->error_status(), parser_->error_text()));
        } else if (status == HttpParser::Status::kDone) {
            HttpRequest request = parser_->take();
            parser_.reset();
            dispatch(std::move(request));
        } else {
            if (parser_->take_expects_continue()) {
                HttpResponse go_on;
                go_on.status = 100;
                stream_->write(http_response_head(go_on, true));
            }
            break;
        }
    }
    processing_ = false;
    if (stream_ == nullptr) {
        return;
    }
    if (peer_ended_ && !blocked()) {
        done();  // All that could be answered is.
        return;
    }
    if (!blocked() || input_.size() <= kPipelinedBytesMax) {
        stream_->resume_reading();
    }
    set_timer();
}

bool HttpConnection::hold(std::size_t bytes) {
    const bool held = host_.hold(held_.sender, held_.bytes, bytes);
    held_.bytes = held ? bytes : held_.bytes;
    return held;
}

void HttpConnection::release() {
    const bool released = hold(0);
    CW_CHECK(released);
}

void HttpConnection::dispatch(HttpRequest request) {
    keep_alive_ = request.keep_alive;
    head_only_ = request.method == "HEAD";
    timing_request_ = false;
    if (auto objection = objection_to(request)) {
        refuse(std::move(*objection));
        return;
    }
    if (stream_->tls() != nullptr) {
        // A connection may live for long, and be of a session before: nobody looked since then.
        if (peer_ended(*stream_->tls(), host_.now_s())) {
            // The handshake may have admitted it as ended, which counts for one request.
            if (!host_.options().describes_peers || !peer_.empty()) {
                refuse(http_error(403, "the certificate has ended"));
                return;
            }
            keep_alive_ = request.keep_alive = false;
        }
        if (peer_distrusted(stream_, host_)) {  // A set_tls() came during its handshake.
            refuse(http_error(403, "the certificate is not trusted any more"));
            return;
        }
        if (auto peer = stream_->tls()->peer(); peer && peer->verified) {
            request.client_name = peer->common_name;
            if (host_.options().describes_peers) {
                peer->authorities = authorities_in(stream_->tls()->shown().chain);
                request.peer = std::make_shared<const TlsPeer>(std::move(*peer));
            }
        }
    }
    if (host_.passes_on(request, slot_)) {
        leaving_ = std::make_unique<HttpParcel>();
        leaving_->request = std::move(request);
    } else {
        hand_out(std::move(request));
    }
}

void HttpConnection::hand_out(HttpRequest request) {
    exchange_ = std::make_shared<HttpExchange>();
    exchange_->connection = this;
    exchange_->client_gone = peer_ended_;
    exchange_->http_1_0 = request.http_1_0;
    if (peer_.empty()) {
        peer_ = stream_->peer_address();
    }
    if (input_.empty()) {
        input_.shrink_to_fit();  // Thousands of connections may wait after one large request each.
    }
    host_.handle(std::move(request), HttpResponder(exchange_), peer_);
}

void HttpConnection::begin_stream(HttpResponse head) {
    streaming_ = true;
    head.headers.emplace_back("Date", http_date(host_.now_s()));
    stream_->write(http_response_head(head, false, true));
    stream_->set_unacknowledged_limit(host_.options().idle_timeout_ms);
    if (head_only_ || ending_) {
        end_stream();
    }
}

bool HttpConnection::write(std::string_view bytes) {
    CW_CHECK(streaming_);
    if (stream_->tls() != nullptr && peer_ended(*stream_->tls(), host_.now_s())) {
        end_stream();
        return false;
    }
    if (unsent_bytes() >= kStreamUnsentBytesMax) {
        return false;
    }
    stream_->write(bytes);
    return true;
}

void HttpConnection::end_stream() {
    const std::shared_ptr<HttpExchange> exchange = std::exchange(exchange_, nullptr);
    exchange->connection = nullptr;
    exchange->on_gone = nullptr;
    done();
}

void HttpConnection::answer(HttpResponse response) {
    if (streaming_) {
        end_stream();
        return;
    }
    if (exchange_->objection) {
        response = exchange_->objection().value_or(std::move(response));
    }
    const bool keep_alive = keep_alive_ && !response.close && !ending_;
    // Without this header, an HTTP/1.0 client waits for the connection to close («RFC 9112» §9.3).
    if (keep_alive && exchange_->http_1_0) {
        response.headers.emplace_back("Connection", "keep-alive");
    }
    exchange_.reset();
    kept_.of_request.reset();
    idle_since_ = boot_ms();
    release();
    send(std::move(response), keep_alive, !head_only_);
    if (!keep_alive) {
        done();
        return;
    }
    process();
}

void HttpConnection::end(Ending when) {
    if (when == Ending::kIfDistrusted && !peer_distrusted(stream_, host_)) {
        return;
    }
    ending_ = true;
    if (streaming_ && exchange_ != nullptr) {
        end_stream();
    } else if (exchange_ == nullptr && leaving_ == nullptr && stream_ != nullptr) {
        done();
    }
}

void HttpConnection::send(HttpResponse response, bool keep_alive, bool with_body) {
    response.headers.emplace_back("Date", http_date(host_.now_s()));
    stream_->write(http_response_head(response, keep_alive));
    if (with_body && response.status >= 200 && response.status != 204 && response.status != 304) {
        stream_->write(SharedBytes::take(std::move(response.body)));
    }
}

void HttpConnection::refuse(HttpResponse response) {
    send(std::move(response), false, !head_only_);
    done();
}

void HttpConnection::set_timer() {
    const bool request_coming = parser_ != nullptr;
    // A request has its time from its first byte on; more bytes do not prolong it.
    if (timer_ && request_coming && timing_request_) {
        return;
    }
    host_.timers().cancel(timer_);
    timer_ = {};
    timing_request_ = request_coming;
    if (exchange_ != nullptr) {  // A long poll takes as long as its handler wants.
        timer_ = exchange_->objection ? host_.timers().arm_after(kObjectionEveryMs, slot_) : timer_;
        return;
    }
    timer_ = host_.timers().arm_after(
        request_coming ? host_.options().request_timeout_ms : host_.options().idle_timeout_ms,
        slot_);
}

void HttpConnection::on_timeout() {
    timer_ = {};
    if (stream_ == nullptr) {
        return;
    }
    if (exchange_ != nullptr && exchange_->objection) {
        ask_objection();
    } else if (timing_request_ && (stream_->tls() == nullptr || stream_->tls()->can_write())) {
        refuse(http_error(408, "the request took too long"));
    } else {
        stream_.reset();
        done();
    }
}

void HttpConnection::ask_objection() {
    const std::shared_ptr<HttpExchange> exchange = exchange_;
    std::optional<HttpResponse> instead = exchange->objection();
    if (!instead) {
        set_timer();
        return;
    }
    exchange->objection = nullptr;
    exchange->connection = nullptr;
    if (Task callback = std::exchange(exchange->on_gone, nullptr)) {
        callback();
    }
    answer(std::move(*instead));
}

std::optional<MonoMs> HttpConnection::idle_since() const {
    const bool idle = stream_ != nullptr && exchange_ == nullptr && leaving_ == nullptr;
    return idle ? std::optional(idle_since_) : std::nullopt;
}

void HttpConnection::on_writable(Stream&) { process(); }

void HttpConnection::on_end(Stream&, StreamEnd end, std::string_view) {
    peer_ended_ = true;
    if (end != StreamEnd::kPeerClosed) {
        stream_.reset();
        client_gone();
        done();
        return;
    }
    // A client that has closed its side may still read: it gets what it has asked for.
    client_gone();
    process();
}

void HttpConnection::client_gone() {
    if (exchange_ == nullptr) {
        return;
    }
    const std::shared_ptr<HttpExchange> exchange = exchange_;
    exchange->client_gone = true;
    if (stream_ == nullptr) {
        exchange->connection = nullptr;
        exchange_.reset();
    }
    if (Task callback = std::exchange(exchange->on_gone, nullptr)) {
        callback();
    }
}

void HttpConnection::done() {
    if (stream_ != nullptr) {
        TcpStream::close_after_flush(std::move(stream_));
    }
    host_.timers().cancel(timer_);
    timer_ = {};
    release();
    kept_ = {};
    if (!std::exchange(retired_, true)) {
        host_.retire(slot_);
    }
}

}  // namespace causeway::io
