// HTTP requests to others, by libcurl: the one place that makes its handles, so that every request
// keeps to the same. No proxy of the environment is used: requests carry the credentials of
// devices, sinks and operators. Only http and https; redirects are not followed; TLS is 1.2 at
// least, and verified. Used by rules/sink (what rules owe), gateway/access/callout (logins),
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
    std::string key_file;   // its key
    bool verify_tls = true;
    std::uint32_t timeout_ms = 10'000;  // of a whole request
    std::string user_agent = "causeway";
    // Of an answer: more in its head or its body cuts the transfer, and so much of the body is
    // kept.
    std::size_t reply_bytes_max = std::size_t{64} << 10;
    std::size_t reply_bytes_kept = std::size_t{64} << 10;
    // Only for Client: the time of a request begins anew while the line carries its body.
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
    kOwnCertificate,  // ours, or its key: it cannot be used, or the server refuses it
    kRequest,         // it cannot be made: the URL is none
    kTransport,
};

struct Reply {
    std::uint32_t status = 0;  // of the final answer; 0: there was none
    // Not kNone: there was no answer or not all of it, and `error` says why.
    Fault fault = Fault::kNone;
    std::string error;
    std::string body;         // its first reply_bytes_kept
    std::string retry_after;  // the header's value
    std::string location;     // where a redirect leads to
};

// Requests on a loop. Made, used and destroyed on its thread (or while it does not run), before it.
class Client {
public:
    using Done = absl::AnyInvocable<void(Reply)>;
    Client(io::Loop& loop, Options options, std::size_t connections_max);
    // As close().
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    // Whether one more may be under way: each has a connection, or waits for none.
    [[nodiscard]] bool has_room() const;
    // Effect: the request begins with the loop's next turn, and its time with it. `done` is called
    // once, later, never from within start(); it may start others and close(), and must not destroy
    // the client. `body` stays where it is until `done` is destroyed. False: there is no room, or
    // libcurl refuses the request; `done` is not called. A request over TLS first waits while
    // another thread reads a file of CAs that is new or has changed.
    [[nodiscard]] bool start(const Call& call, std::string_view body, Done done);
    // Effect: cuts what is under way; it is not reported.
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
    // Effect: hands the body of a 200 to `take` as it comes, without a limit of time, until it ends
    // or `take` says false. While nothing comes, `take` gets no bytes every 100 ms.
    Reply follow(const Call& call, absl::AnyInvocable<bool(std::string_view)> take);

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace causeway::curl
