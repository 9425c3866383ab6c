// An HTTP/1.1 server on a loop: keep-alive, pipelined requests one at a time, limits and timeouts,
// answers at once, later (long poll) or as a stream, with or without TLS. Servers on several loops
// can share one listener: a connection then moves to the loop that is to answer its next request.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <absl/functional/any_invocable.h>

#include "core/base/latency.h"
#include "core/base/result.h"
#include "core/io/descriptors.h"
#include "core/io/http_message.h"
#include "core/io/http_parser.h"
#include "core/io/loop.h"
#include "core/io/tls_peer.h"

struct ssl_ctx_st;

namespace causeway::io {

struct HttpExchange;

// A stream takes nothing more while its client leaves so much unread.
inline constexpr std::size_t kStreamUnsentBytesMax = std::size_t{1} << 20;

// What handlers leave with a connection. It may end on any loop.
struct HttpKept {
    std::shared_ptr<void> of_connection;  // until the connection ends
    std::shared_ptr<void> of_request;     // until the request is answered
};

// The one answer owed to a request. Move it to wherever the answer is made, on the same loop; it
// may outlive the client and the server. Destroyed unused it answers 500.
class HttpResponder {
public:
    explicit HttpResponder(std::shared_ptr<HttpExchange> exchange);
    HttpResponder(HttpResponder&&) noexcept;
    HttpResponder& operator=(HttpResponder&&) noexcept;
    ~HttpResponder();

    // For a request that the program makes to its own handlers. Destroyed unused it calls nobody.
    static HttpResponder local(absl::AnyInvocable<void(HttpResponse)> take);

    // Effect: answers, once; no effect the second time or when the client is gone.
    void respond(HttpResponse response);
    // Effect: respond() hands the answer to `filter` instead, once, with a responder that sends it;
    // `filter` may do so later.
    using Filter = absl::AnyInvocable<void(HttpResponse response, HttpResponder responder)>;
    void filter(Filter filter);
    // Effect: the time from now until the answer is sent is added to `counts`, which must outlive
    // the server. Streams and local requests are not counted.
    void time(LatencyCounts& counts);
    // True when the client closed its side, so that nobody may be reading the answer, and after
    // respond().
    [[nodiscard]] bool gone() const;
    // Effect: `callback` runs once if the client goes before the answer. It may respond or destroy
    // the responder.
    void on_gone(Task callback);
    // For a long poll. Effect: `objection` is asked every second, and before the answer is sent.
    // What it returns is sent in the place of the answer, and the client then counts as gone.
    using Objection = absl::AnyInvocable<std::optional<HttpResponse>()>;
    void unless(Objection objection);
    // Null: the request has no connection, or not any more.
    [[nodiscard]] HttpKept* kept() const;

    // Effect: sends the head of an answer whose body is all that is written until the responder
    // ends, and the connection with it. It is gone() at once after a HEAD, and later when the
    // client has taken nothing for the idle timeout, or its certificate has to be checked again.
    void begin_stream(HttpResponse head);
    // Effect: sends all of the bytes. False, and none: it is gone() or at kStreamUnsentBytesMax.
    bool write(std::string_view bytes);
    [[nodiscard]] std::size_t unsent_bytes() const;

private:
    std::shared_ptr<HttpExchange> exchange_;
};

struct HttpServerOptions {
    std::string host = "127.0.0.1";
    std::uint16_t port = 0;
    bool reuse_port = false;
    std::shared_ptr<ssl_ctx_st> tls;
    HttpLimits limits;
    std::size_t connections_max = 1024;         // One more is answered 503 and closed.
    // So many more are let in. Above connections_max, those that have been idle for longest are
    // then closed.
    std::size_t connections_spare = 0;
    SocketUse use = SocketUse::kClient;         // One without a descriptor for this is closed.
    std::uint32_t request_timeout_ms = 30'000;  // From its first byte to its last: 408.
    std::uint32_t idle_timeout_ms = 75'000;     // Between requests, and for a stalled response.
    // Of all requests, from their first byte until they are answered: who brings more gets 503.
    // What requests with other credentials hold counts at 8/9, so one client cannot take all.
    std::size_t requests_bytes_max = std::size_t{64} << 20;
    std::function<std::uint64_t()> wall_ms{};  // Since 1970; none: the system's clock.
    // See HttpRequest::peer. The handler must look at the certificate's end: the first request of a
    // connection then reaches it with one that has ended, and is the last.
    bool describes_peers = false;
};

// Made, used and destroyed on the loop's thread (or while it does not run), before the loop.
class HttpServer {
public:
    // `peer` is the client's address. The handler may answer at once or keep the responder; it must
    // not destroy the server.
    using Handler = absl::AnyInvocable<void(HttpRequest request, HttpResponder responder,
                                            std::string_view peer)>;

    // Errors: as TcpListener::listen.
    static Result<std::unique_ptr<HttpServer>> listen(Loop& loop, HttpServerOptions options,
                                                      Handler handler);
    // A server on another loop that gets connections only from this one and those beside it, and
    // shares their limits. Before the loops run; none of them may run after one server has ended.
    std::unique_ptr<HttpServer> beside(Loop& loop, Handler handler) const;
    // Effect: `choose` is asked before the handler, and may name a server beside this one. That one
    // gets the request and the connection. Null: it is answered here.
    using Choose = absl::AnyInvocable<HttpServer*(const HttpRequest& request)>;
    void pass_on(Choose choose);
    // Effect: closes every connection; responders still held answer nobody.
    ~HttpServer();
    HttpServer(const HttpServer&) = delete;
    HttpServer& operator=(const HttpServer&) = delete;

    // Effect: connections that come from now on get this context; those whose certificate it would
    // not take (core/io/tls_trust.h) end with their request under way, or now. Only for a server
    // that has a context.
    void set_tls(std::shared_ptr<ssl_ctx_st> tls);
    // Effect: each connection ends with its request under way, or now.
    void end_connections();
    // Of the one that listens.
    [[nodiscard]] std::uint16_t port() const;
    // With those of the servers beside it.
    [[nodiscard]] std::size_t connections() const;

private:
    struct State;
    explicit HttpServer(std::unique_ptr<State> state);
    std::unique_ptr<State> state_;
};

}  // namespace causeway::io
