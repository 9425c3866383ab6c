// Outgoing HTTP requests by libcurl. Only this module makes its handles, so all requests follow the
// same rules. No proxy of the environment is used: requests carry the credentials of devices, sinks
// and operators. Only http and https; redirects are not followed; TLS is 1.2 at least, and
// verified. Used by rules/sink (outputs of rules), gateway/access/callout (logins),
// gateway/queues/push (endpoints of queues) and gateway/program (the subcommands).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/io/loop.h"

namespace causeway::curl {

struct Options {
    std::string ca_file;    // PEM, and no other CA counts; empty: the system's CAs
    std::string cert_file;  // PEM of our certificate for servers that ask; empty: none
    std::string key_file;   // the private key of cert_file
    bool verify_tls = true;
    std::uint32_t timeout_ms = 10'000;  // of a whole request
    std::string user_agent = "causeway";
    // A reply with more than reply_bytes_max in its head or its body aborts the transfer. The first
    // reply_bytes_kept of the body are kept.
    std::size_t reply_bytes_max = std::size_t{64} << 10;
    std::size_t reply_bytes_kept = std::size_t{64} << 10;
    // Only for Client: a request's timeout restarts while sending its body makes progress.
    bool progress_renews = false;
};

struct Call {
    std::string url;
    std::string method;
    std::vector<std::pair<std::string, std::string>> headers;
    std::uint32_t timeout_ms = 0;  // 0: that of the options
};

enum class Fault : std::uint8_t {
    kNone,
    kTimeout,
    kConnect,
    kTls,
    kOwnCertificate,  // our certificate or its key is unusable, or the server refuses it
    kRequest,         // the request cannot be made: the URL is invalid
    kTransport,
};

struct Reply {
    std::uint32_t status = 0;  // of the final answer; 0: there was none
    // Unless kNone, the answer is missing or incomplete, and `error` says why.
    Fault fault = Fault::kNone;
    std::string error;
    std::string body;         // the first Options::reply_bytes_kept bytes
    std::string retry_after;  // the header's value
    std::string location;     // where a redirect leads to
};

// Requests on a loop. Use it on that thread (or while the loop does not run); destroy it first.
class Client {
public:
    using Done = absl::AnyInvocable<void(Reply)>;
    Client(io::Loop& loop, Options options, std::size_t connections_max);
    // Aborts the requests in flight, as close() does.
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    // Whether another request may start: fewer than `connections_max` are in flight.
    [[nodiscard]] bool has_room() const;
    // Effect: the request and its timeout begin with the loop's next turn. `done` is called once,
    // later, never from within start(); it may start others and close(), and must not destroy the
    // client. `body` must stay valid until `done` is destroyed. False: the client is full, or
    // libcurl refuses the request; `done` is not called. A request over TLS first waits while
    // another thread reads a file of CAs that is new or has changed.
    [[nodiscard]] bool start(const Call& call, std::string_view body, Done done);
    // Effect: aborts the requests in flight without calling their `done`.
    void close();

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

// One request after the other, on whatever thread waits for them. Keeps its connection.
class BlockingClient {
public:
    explicit BlockingClient(Options options);
    ~BlockingClient();
    BlockingClient(const BlockingClient&) = delete;
    BlockingClient& operator=(const BlockingClient&) = delete;

    Reply request(const Call& call, std::string_view body);
    // Effect: streams the body of a 200 to `take`, without a timeout, until the body ends or `take`
    // returns false. While nothing arrives, `take` is called with no bytes every 100 ms.
    Reply follow(const Call& call, absl::AnyInvocable<bool(std::string_view)> take);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace causeway::curl
