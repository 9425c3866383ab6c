// Who a CONNECT comes from, on one gateway loop: asks the registry, the workers and the callback
// what gateway/clients/auth needs to know, keeps out who failed too often, and says what a session
// may do. A CONNECT that has to wait holds up itself alone. Loop thread.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/io/loop.h"
#include "core/message/submitter.h"
#include "gateway/clients/auth/acl.h"
#include "gateway/clients/auth/admit.h"
#include "gateway/clients/auth/authenticate.h"
#include "gateway/clients/auth/callout.h"
#include "gateway/clients/auth/strikes.h"
#include "gateway/clients/net/options.h"
#include "gateway/clients/net/product_counts.h"
#include "gateway/clients/net/psk_choices.h"
#include "gateway/clients/net/refusal_log.h"
#include "gateway/clients/net/slow_workers.h"
#include "gateway/clients/session/session.h"

namespace causeway::net {

struct AuthStatus {
    std::array<std::uint64_t, auth::kDenials> denied{};   // CONNECTs, by auth::Denial
    std::array<std::uint64_t, auth::kSchemes> granted{};  // by auth::Scheme
    std::uint64_t rechecked = 0;  // connections looked at again after a change
    std::uint64_t closed = 0;     // of them: not let in any more
};

// What a connection of a device takes up.
struct Places {
    ProductCounts::Place of_product;
    std::unique_ptr<ProductCounts::Further> further;  // null: it has the device's own client id
};

// Who wants to take them.
struct Entrant {
    std::string device_key;
    std::string client_id;   // as it was shown
    std::uint32_t most = 0;  // connections of the product
    bool further = false;
};

// A client's run of SCRAM: it proves itself only after it was let in to do so, and takes its places
// only then.
struct ScramProof {
    std::vector<std::string> secrets;
    std::string proven;  // which of them; empty: none yet
    std::string host;
    Entrant entrant;
    Places places;
};

// What let a connection in, for when that changes. Null for a connection of no device.
struct Membership {
    auth::Proof proof;
    std::shared_ptr<const ScramProof> scram;  // kScram: the credential is there
    std::string host;
    std::uint64_t expires_s = 0;              // of a token or certificate
    std::uint64_t until_s = 0;                // of the credential
    std::shared_ptr<const auth::Device> own;  // its record, if it has permissions or limits itself
    std::shared_ptr<const auth::Product> product;
    std::shared_ptr<const std::vector<auth::Permission>> listener;
    Places places;
};

// One CONNECT, from its first look to its verdict.
struct Attempt {
    auth::Claim claim;
    bool claimed = false;
    bool waiting = false;
    bool derived = false;              // kScram: keys
    bool cached = false;               // what `lookup` says may be some seconds old
    std::vector<std::string> checked;  // kPassword: the hashes the password was held against
    std::uint64_t generation = 0;      // of the registry, at the lookup
    std::optional<auth::CalloutAnswer> answer;
    std::optional<auth::DeviceLookup> lookup;
    std::optional<std::string> password;  // the hash it fits; empty: none
    std::vector<auth::ScramKeys> scram_keys;
    std::shared_ptr<ScramProof> scram;
};

struct Verdict {
    enum class Kind : std::uint8_t { kWait, kGrant, kDeny };
    Kind kind = Kind::kDeny;
    auth::Denial denial = auth::Denial::kNone;
    std::uint32_t retry_after_s = 0;  // kDeny: worth trying again; 0: it is not
    session::Admission admission;
    std::unique_ptr<Membership> membership;
};

// authenticator.cc the steps to a verdict · authenticator_grant.cc what it grants.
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
        registry_.reset();
        callout_.reset();
    }

    // Effect: takes one CONNECT as far as it can go now. kWait: Host::on_attempt() follows, if the
    // attempt still exists then.
    Verdict step(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                 const auth::Presented& presented, const auth::ListenerPolicy& listener);

    struct Psk {
        std::string_view key;      // empty: there is none
        std::string_view secret;   // of the device, that the key comes of
        bool unavailable = false;  // nobody knows
    };
    // Effect: `take` gets the key for this identity of TLS, now or later.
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

    // What has become of a session's rights. Null policy: it must end.
    struct Rights {
        std::shared_ptr<const auth::Policy> policy;
        auth::DeviceLimits limits;
        MonoMs expires_at = 0;  // 0: it need not end
    };
    // Effect: decides again, by the products and bans of now and by `device` if it was looked up
    // (null: by what is kept of it); brings `membership` up to date.
    Rights recheck(Membership& membership, std::string_view device_key,
                   std::shared_ptr<const auth::Device> device);
    // Effect: counts a connection whose device is gone.
    void count_closed() {
        ++status_.rechecked;
        ++status_.closed;
    }
    // The product of the membership, a ban or the key of its token may have changed.
    [[nodiscard]] bool stale(const Membership& membership, std::string_view device_key) const;
    // Of a client that is no device.
    [[nodiscard]] bool is_banned(std::string_view host, std::string_view client_id) const;
    [[nodiscard]] bool is_device_client_id(std::string_view client_id) const;
    void look_up(std::string_view device_key, auth::Registry::Found found);

    // Effect: tokens are checked with other keys from now on; who came with one that is gone is
    // closed.
    void set_settings(std::shared_ptr<const auth::Settings> settings);
    [[nodiscard]] const AuthStatus& status() const { return status_; }
    // 24 random bytes as text.
    [[nodiscard]] static std::string random_text();

private:
    static constexpr std::uint32_t kBusyRetryS = 5;

    void on_devices_changed(const std::vector<std::string>& keys) override;
    void on_all_devices_changed() override;
    void on_catalogue_changed() override;

    [[nodiscard]] std::uint64_t now_s() const;
    // When the clock will say `until_s`; 0 for 0.
    [[nodiscard]] MonoMs time_of(std::uint64_t until_s) const;
    // When the first ends of what let it in; 0: nothing does.
    [[nodiscard]] MonoMs end_of(const Membership& membership) const;
    // Of whoever is responsible for the host.
    [[nodiscard]] std::uint64_t hash_host(std::string_view host) const;
    [[nodiscard]] std::uint64_t hash(std::string_view what, std::string_view host) const;
    // Effect: counts a connection of the client id. 0: it comes as often as it may; else how long
    // it is kept out.
    std::uint64_t flapping_ms(std::string_view client_id);
    // Effect: takes what it needs, or says what there is too little of.
    auth::Denial enter(const Entrant& entrant, Places& places);
    // nullopt: go on.
    std::optional<Verdict> begin(Attempt& attempt, const auth::Presented& presented,
                                 const auth::ListenerPolicy& listener);
    std::optional<Verdict> ask_callback(std::uint64_t nonce,
                                        const std::shared_ptr<Attempt>& attempt,
                                        const auth::Presented& presented);
    std::optional<Verdict> ask_registry(std::uint64_t nonce,
                                        const std::shared_ptr<Attempt>& attempt);
    Verdict ask_past_cache(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt);
    std::optional<Verdict> ask_workers(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                                       const auth::Presented& presented);
    void forget_what_changed(Attempt& attempt) const;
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
    // What an admitted device may, into `verdict`; else why it is not admitted.
    auth::Denial admit_as(Attempt& attempt, const auth::Presented& presented,
                          const auth::ListenerPolicy& listener, std::string credential,
                          Verdict& verdict);
    Verdict grant_nobody(const auth::Presented& presented, const auth::ListenerPolicy& listener);
    // `why`: in the log; empty: what is known of the denial.
    Verdict deny(auth::Denial denial, const auth::Presented& presented, std::string_view identity,
                 std::uint64_t out_ms = 0, std::string_view why = {});
    void tell(std::string_view host, std::string_view identity, std::string_view why);
    void strike(std::string_view host, std::string_view identity);
    [[nodiscard]] std::shared_ptr<const auth::Policy> policy_for(
        const auth::Device* own, const auth::Product& product,
        const std::shared_ptr<const std::vector<auth::Permission>>& listener);
    struct Compiled {
        std::shared_ptr<const auth::Product> product;
        std::shared_ptr<const auth::Policy> policy;
    };

    io::Loop& loop_;
    AuthOptions options_;
    SlowWorkers& workers_;
    ProductCounts& counts_;
    PskChoices& choices_;
    Host& host_;
    std::unique_ptr<auth::Registry> registry_;
    std::unique_ptr<auth::Callout> callout_;
    auth::StrikeTable addresses_;
    auth::StrikeTable identities_;
    auth::StrikeTable clients_;
    // By product and listener; dropped when products change.
    absl::btree_map<std::pair<std::string, const void*>, Compiled> policies_;
    std::uint64_t seed_;
    std::string pepper_;
    std::uint64_t generation_ = 0;  // changes of devices so far
    AuthStatus status_;
};

}  // namespace causeway::net
