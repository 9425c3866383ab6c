// Follows the public keys of an identity provider (docs/devices/identity-providers.md). It asks
// only addresses that the configuration names, or that the provider's discovery document names.
// While the provider does not answer, the keys that it had stay in force.
//
// Made, used and destroyed on one loop, unless a method says otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/loop.h"
#include "core/io/timer.h"
#include "gateway/access/auth/jwks.h"

namespace causeway::curl {
class Client;
}  // namespace causeway::curl

namespace causeway::callout {

struct IssuerOptions {
    // At most one of these two is not empty. The second is asked by «OpenID Connect Discovery 1.0».
    std::string jwks_url{};
    std::string issuer{};
    std::string ca_file{};  // PEM; empty: the system's CAs
    MonoMs refresh_ms = 300'000;
    MonoMs retry_ms = 5'000;  // after a failure
    MonoMs pause_ms = 2'000;  // between two requests that tokens with an unknown key cause
    std::uint32_t timeout_ms = 3'000;

    [[nodiscard]] const std::string& source() const { return issuer.empty() ? jwks_url : issuer; }
};

// Whether nobody on the way can change what this address answers: it is https, or on loopback.
[[nodiscard]] bool is_protected_url(const std::string& url);

class Issuer {
public:
    struct Events {
        // There are other keys. `kept` is what the next process should be given.
        std::function<void(const std::string& kept)> changed;
        // An outage has begun or ended, or has had another cause for a minute. See fault().
        std::function<void()> fault_changed;
    };
    struct Endpoints {
        std::string authorization;
        std::string token;
        std::string userinfo;         // empty: there is none, or it is not protected
        bool secret_in_form = false;  // The token endpoint takes no Basic header.
    };
    static constexpr std::size_t kWaitersMax = 4'096;

    // Begins with the keys in `kept`, unless they are from another source. It asks for the current
    // ones when the loop runs.
    Issuer(io::Loop& loop, IssuerOptions options, std::string_view kept, Events events);
    ~Issuer();
    Issuer(const Issuer&) = delete;
    Issuer& operator=(const Issuer&) = delete;

    // Null: none are known yet. Any thread.
    [[nodiscard]] std::shared_ptr<const auth::Jwks> keys() const;
    // For a token whose key is not known. Effect: `done` is called on `loop` when the provider has
    // been asked again, with whether it has answered. During an outage, or if kWaitersMax wait, it
    // gets false at once. Any thread.
    using Done = absl::AnyInvocable<void(bool answered)>;
    void await_keys(io::Loop& loop, Done done);

    // Empty until the discovery document has been read.
    [[nodiscard]] const Endpoints& endpoints() const { return endpoints_; }
    // Why the last request for keys failed, in one line. Empty: it did not.
    [[nodiscard]] const std::string& fault() const { return fault_; }
    [[nodiscard]] const IssuerOptions& options() const { return options_; }

private:
    struct Waiter {
        io::Loop* loop = nullptr;
        Done done;

        void release(bool answered);
    };
    using Take = std::string (Issuer::*)(const std::string& body);

    void fetch();
    // `take` returns what is wrong with the body.
    void get(const std::string& url, Take take);
    std::string take_discovery(const std::string& body);
    std::string take_keys(const std::string& body);
    void end_fetch(std::string fault);
    void fetch_soon();

    io::Loop& loop_;
    IssuerOptions options_;
    Events events_;
    Endpoints endpoints_;
    std::string fault_;
    std::string told_fault_;
    MonoMs told_at_ = 0;
    MonoMs fetched_at_ = 0;
    bool fetching_ = false;
    std::vector<Waiter> waiting_;  // for the next request, since one in flight may be too early
    std::vector<Waiter> served_;   // by the request in flight
    mutable std::mutex mutex_;     // of changing keys_, and of reading it on other threads
    std::shared_ptr<const auth::Jwks> keys_;
    io::Timer timer_;
    std::unique_ptr<curl::Client> client_;
};

}  // namespace causeway::callout
