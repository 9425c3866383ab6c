// One connection of an HttpServer: reads requests, hands them out one at a time, writes the
// answers. Internal to core/io; loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/io/http_server.h"
#include "core/io/tcp_stream.h"
#include "core/io/timer.h"

namespace causeway::io {

class HttpConnection;

// What a responder and its connection share; each may go first.
struct HttpExchange {
    HttpConnection* connection = nullptr;  // Null once answered or when the connection is gone.
    bool client_gone = false;
    bool http_1_0 = false;
    Task on_gone;
    HttpResponder::Filter filter;
    HttpResponder::Objection objection;
    absl::AnyInvocable<void(HttpResponse)> local;  // In the place of a connection.
    LatencyCounts* latency = nullptr;              // Null: it is not timed.
    std::uint64_t began_us = 0;
};

// The bytes of a request that count against the server's limit.
struct HttpHeld {
    std::size_t bytes = 0;
    std::size_t sender = 0;  // A hash of its credentials.
};

// A connection on its way to another loop, with the request that is to be answered there.
struct HttpParcel {
    LooseStream stream;
    HttpRequest request;
    std::string input;
    HttpHeld held;
    HttpKept kept;
    bool head_only = false;
    bool peer_ended = false;
    bool ending = false;
};

// What a connection needs of its server.
class HttpHost {
public:
    virtual ~HttpHost() = default;
    virtual void handle(HttpRequest request, HttpResponder responder, std::string_view peer) = 0;
    // True: the request is for another loop, and the host will have the connection pack().
    virtual bool passes_on(const HttpRequest& request, std::uint32_t slot) = 0;
    // Effect: the connection is destroyed at the turn's end.
    virtual void retire(std::uint32_t slot) = 0;
    [[nodiscard]] virtual const HttpServerOptions& options() const = 0;
    [[nodiscard]] virtual LoopTimers& timers() = 0;
    // Effect: the bytes of requests that a connection holds count for it. False, without effect:
    // they would be too many for the server.
    virtual bool hold(std::size_t sender, std::size_t before, std::size_t now) = 0;
    // Seconds since 1970.
    [[nodiscard]] virtual std::int64_t now_s() const = 0;
};

class HttpConnection final : public StreamOwner {
public:
    // `slot` names it to its host, and is the cookie of its timer.
    HttpConnection(HttpHost& host, std::uint32_t slot, StreamPtr stream);
    ~HttpConnection() override;

    // Effect: begins to read; with `tls` the handshake comes first.
    void start(std::unique_ptr<TlsSession> tls);
    // Effect: gives all it has away, and is to be destroyed. Null: its output is not sent yet.
    std::unique_ptr<HttpParcel> pack();
    // Effect: goes on where pack() has stopped, in the place of start().
    void unpack(HttpParcel& parcel);
    // Effect: what it waited for did not come in time.
    void on_timeout();
    // Effect: arms the timer for what it waits for now.
    void set_timer();
    // Since when it has neither read nor answered. Nullopt: it has a request, or is closed.
    [[nodiscard]] std::optional<MonoMs> idle_since() const;
    // Effect: takes no request after the one in progress; closes now if there is none. Not from
    // within a handler. kIfDistrusted: only if the server has another TLS context by now, which
    // would not take the client's certificate.
    enum class Ending : std::uint8_t { kAlways, kIfDistrusted };
    void end(Ending when = Ending::kAlways);
    // Effect: sends the answer to the request in progress, then goes on with the next.
    void answer(HttpResponse response);
    // As those of HttpResponder. After begin_stream(), answer() only closes.
    void begin_stream(HttpResponse head);
    bool write(std::string_view bytes);
    [[nodiscard]] std::size_t unsent_bytes() const { return stream_->queued_bytes(); }
    [[nodiscard]] HttpKept& kept() { return kept_; }

    void on_open(Stream& stream) override;
    void on_bytes(Stream& stream, std::string_view bytes) override;
    void on_writable(Stream& stream) override;
    void on_end(Stream& stream, StreamEnd end, std::string_view why) override;

private:
    // The next request must wait.
    [[nodiscard]] bool blocked() const;
    void process();
    [[nodiscard]] bool hold(std::size_t bytes);
    void release();
    void dispatch(HttpRequest request);
    void hand_out(HttpRequest request);
    void send(HttpResponse response, bool keep_alive, bool with_body);
    void refuse(HttpResponse response);
    void ask_objection();
    void client_gone();
    void end_stream();
    void done();

    HttpHost& host_;
    StreamPtr stream_;
    std::string peer_;  // From the first request on.
    std::string input_;
    std::unique_ptr<HttpParser> parser_;      // Only while a request is coming in.
    std::shared_ptr<HttpExchange> exchange_;  // Only while a request is being answered.
    std::unique_ptr<HttpParcel> leaving_;     // Only while a request waits for pack().
    HttpHeld held_;              // Of the request coming in or being answered.
    HttpKept kept_;
    MonoMs idle_since_;
    TimerWheel::Id timer_;
    std::uint32_t slot_;
    bool keep_alive_ = true;
    bool head_only_ = false;   // The request in progress is a HEAD.
    bool peer_ended_ = false;  // No more requests will come.
    bool processing_ = false;
    bool timing_request_ = false;  // timer_ counts from a request's first byte.
    bool retired_ = false;
    bool streaming_ = false;
    bool ending_ = false;  // No request after the one in progress.
};

}  // namespace causeway::io
