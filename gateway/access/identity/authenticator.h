// Who a CONNECT comes from, on one gateway loop: asks the registry, the workers and the callback
// what gateway/access/auth needs to know, keeps out who failed too often, and says what a session
// may do. A CONNECT that has to wait holds up itself alone. Loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/loop.h"
#include "core/message/submitter.h"
#include "gateway/access/identity/conduct.h"
#include "gateway/access/identity/memberships.h"
#include "gateway/access/identity/options.h"
#include "gateway/access/identity/password_logins.h"
#include "gateway/access/identity/psk_choices.h"
#include "gateway/access/identity/refusal_log.h"
#include "gateway/access/identity/slow_workers.h"
#include "gateway/access/identity/verdict.h"

namespace causeway::identity {

// 24 random bytes as text.
[[nodiscard]] std::string random_text();

class Authenticator final : auth::RegistryEvents {
public:
    class Host {
    public:
        virtual ~Host() = default;
        // The CONNECT of this connection can go on: step() again.
        virtual void on_attempt(std::uint64_t nonce) = 0;
        // Look at these devices' connections again (all: at everyone's), or after a change of
        // products and bans.
        virtual void on_recheck(const std::vector<std::string>& devices, bool all_devices,
                                bool catalogue) = 0;
    };

    // `workers`, `counts` and `choices` are the gateway's and outlive it.
    Authenticator(io::Loop& loop, const AuthOptions& options, SlowWorkers& workers,
                  ProductCounts& counts, PskChoices& choices, std::uint64_t random, Host& host);
    // Effect: makes the registry. Once, before the loop runs.
    void attach(Submitter& submitter);
    // Effect: lets the registry go, before its submitter.
    void detach() {
        memberships_.set_registry(nullptr);
        registry_.reset();
        callout_.reset();
    }

    // Effect: takes one CONNECT as far as it can go now. kWait: Host::on_attempt() follows, if the
    // attempt still exists then.
    Verdict step(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                 const auth::Presented& presented, const auth::ListenerPolicy& listener);

    // The key of the device that a name stands for on this listener; the name itself if of none.
    [[nodiscard]] std::string identity_on(const auth::ListenerPolicy& listener,
                                          std::string_view name) const;

    struct Psk {
        std::string_view key;      // empty: there is none
        std::string_view secret;   // of the device, that the key comes of
        bool unavailable = false;  // nobody knows
    };
    // Effect: `take` gets the key for this identity_on() its listener, now or later.
    using TakeKey = absl::AnyInvocable<void(const Psk& psk)>;
    void find_psk(std::string_view identity, std::string_view host, TakeKey take);
    // Effect: counts a proof that failed elsewhere: in the TLS handshake; in SCRAM, or of a client
    // that did not wait for the answer. `why`: for the log.
    void psk_failed(std::string_view identity, std::string_view host);
    void proof_failed(std::string_view identity, std::string_view host,
                      auth::Denial why = auth::Denial::kBadCredentials);

    // Effect: the places and the good name that a proof earns, or why it does not come in. With
    // several secrets it is known only now which of them the session lives by: it is looked at
    // again.
    auth::Denial scram_succeeded(std::string_view user, ScramProof& proof);

    [[nodiscard]] Memberships& memberships() { return memberships_; }

    // Effect: tokens are checked with other keys from now on. Connected clients stay until the
    // host checks them again.
    void set_settings(std::shared_ptr<const auth::Settings> settings);
    [[nodiscard]] const AuthStatus& status() const { return status_; }

private:
    static constexpr std::uint32_t kBusyRetryS = 5;

    void on_devices_changed(const std::vector<std::string>& keys) override;
    void on_all_devices_changed() override;
    void on_catalogue_changed() override;

    [[nodiscard]] std::uint64_t now_s() const { return memberships_.now_s(); }
    // nullopt: go on.
    std::optional<Verdict> begin(Attempt& attempt, const auth::Presented& presented,
                                 const auth::ListenerPolicy& listener);
    std::optional<Verdict> ask_callback(std::uint64_t nonce,
                                        const std::shared_ptr<Attempt>& attempt,
                                        const auth::Presented& presented,
                                        const auth::ListenerPolicy& listener);
    std::optional<Verdict> ask_registry(std::uint64_t nonce,
                                        const std::shared_ptr<Attempt>& attempt);
    Verdict ask_past_cache(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt);
    std::optional<Verdict> ask_workers(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                                       const auth::Presented& presented);
    std::optional<Verdict> check_password(std::uint64_t nonce,
                                          const std::shared_ptr<Attempt>& attempt,
                                          const auth::Presented& presented);
    std::optional<Verdict> derive_scram(std::uint64_t nonce,
                                        const std::shared_ptr<Attempt>& attempt,
                                        std::string_view host);
    Verdict decide(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                   const auth::Presented& presented, const auth::ListenerPolicy& listener);
    Verdict grant(Attempt& attempt, const auth::Presented& presented,
                  const auth::ListenerPolicy& listener, std::string credential,
                  auth::Denial after_proof);
    Verdict grant_nobody(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                         const auth::Presented& presented, const auth::ListenerPolicy& listener);
    // These two are in applicants.cc.
    Verdict grant_applicant(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                            const auth::Presented& presented, const auth::ListenerPolicy& listener);
    std::optional<Verdict> ask_for_record(std::uint64_t nonce,
                                          const std::shared_ptr<Attempt>& attempt,
                                          const auth::Presented& presented);
    // `why`: in the log; empty: what is known of the denial. `found`: what the client has shown,
    // which the log does not count as another cause.
    Verdict deny(auth::Denial denial, const auth::Presented& presented, std::string_view identity,
                 std::uint64_t out_ms = 0, std::string_view why = {}, std::string_view found = {});
    void tell(std::string_view host, std::string_view identity, std::string_view why,
              std::string_view found = {});

    io::Loop& loop_;
    AuthOptions options_;
    SlowWorkers& workers_;
    PskChoices& choices_;
    Host& host_;
    std::unique_ptr<auth::Registry> registry_;
    std::unique_ptr<auth::Callout> callout_;
    AuthStatus status_;
    Conduct conduct_;
    Memberships memberships_;
    PasswordLogins passwords_;
    std::string pepper_;
    std::shared_ptr<const auth::Catalogue> last_catalogue_;  // as of the last change
    std::uint64_t generation_ = 0;  // changes of devices so far
};

}  // namespace causeway::identity
