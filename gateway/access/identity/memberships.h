// Decides an authenticated client's connection quotas, permissions and limits, when it connects and
// after a change of devices, products or bans. Owned by the authenticator; loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>
#include <tl/expected.hpp>

#include "core/io/loop.h"
#include "gateway/access/auth/admit.h"
#include "gateway/access/identity/options.h"
#include "gateway/access/identity/verdict.h"

namespace causeway::identity {

class Memberships {
public:
    // All arguments must outlive this object.
    Memberships(io::Loop& loop, const AuthOptions& options, ProductCounts& counts,
                AuthStatus& status)
        : loop_(loop), options_(options), counts_(counts), status_(status) {}
    // A null registry means that this gateway has no devices.
    void set_registry(auth::Registry* registry) { registry_ = registry; }
    void on_catalogue_changed() { policies_.clear(); }

    // Effect: notes whether the client is a user and what its login brings, and gives a stand-in
    // device to a client that needs no record. Returns why its login cannot be taken, with a static
    // text, or kNone. Precondition: the registry has answered.
    std::pair<auth::Denial, std::string_view> note_login(
        Attempt& attempt, const auth::ListenerPolicy& listener) const;
    // The device record that governs a connection: `found`, or a stand-in; null: none.
    [[nodiscard]] static std::shared_ptr<const auth::Device> device_for(
        Membership& membership, std::string_view device_key,
        std::shared_ptr<const auth::Device> found);
    // Puts the rights of an admitted device into `verdict`, or returns why it is refused.
    auth::Denial admit_as(Attempt& attempt, const auth::Presented& presented,
                          const auth::ListenerPolicy& listener, std::string credential,
                          Verdict& verdict);
    // The same for a client that is no device. `verdict` has what its certificate names, if any.
    auth::Denial admit_nobody(const auth::Presented& presented,
                              const auth::ListenerPolicy& listener, Verdict& verdict);
    // Returns the permissions with which the gateway speaks for a device that is bound to it, or
    // why that device could not log in itself.
    tl::expected<std::unique_ptr<auth::Access>, auth::Denial> admit_sub_device(
        const Membership& gateway, const auth::Device& device);
    // Effect: counts the connection against its product and device, or returns which one is full.
    auth::Denial enter(const Entrant& entrant, Places& places);
    // The same for a product or a token alone. `most` is a limit beside its quota; 0: none. Only
    // that holds for a connection that `takes_over` another.
    auth::Denial enter_owner(const std::string& owner, std::uint32_t most,
                             ProductCounts::Place& place, bool takes_over = false);
    // Whether those without an owner, which share the node as one, may keep one more connection.
    [[nodiscard]] bool has_place_for_nobody() const;
    // Effect: notes how many connections this loop has. Returns those of the node.
    std::uint64_t count_open(std::uint64_t of_loop) {
        return counts_.count_open(std::exchange(open_, of_loop), of_loop);
    }
    // The catalogue if a product has a quota of rates, and else null. It lives until the next call.
    const auth::Catalogue* rate_quotas();

    // A session's rights after a recheck. With a null policy the session must end.
    struct Rights {
        std::shared_ptr<const auth::Policy> policy;
        auth::DeviceLimits limits;
        MonoMs expires_at = 0;                      // 0: it need not end
        auth::Denial denial = auth::Denial::kNone;  // why the session must end
    };
    // Effect: decides the rights again by the current products and bans, and by `device` (null: by
    // what `membership` keeps of the device). Brings `membership` up to date.
    Rights recheck(Membership& membership, std::string_view device_key,
                   std::shared_ptr<const auth::Device> device);
    // The same for a client that is no device. Only `denial` and `expires_at` are set.
    Rights recheck(const auth::CertifiedDevice& certified);
    // Effect: counts a connection whose device is gone.
    void count_closed() {
        ++status_.rechecked;
        ++status_.closed;
    }
    // Whether the membership's product, its quota, a ban or the key of its token may have changed.
    [[nodiscard]] bool stale(const Membership& membership, std::string_view device_key) const;
    // Whether a client that is no device is banned.
    [[nodiscard]] bool is_banned(std::string_view host, std::string_view client_id) const;
    [[nodiscard]] bool is_device_client_id(std::string_view client_id) const;
    // Null: there is no registry, or it has no catalogue yet.
    [[nodiscard]] std::shared_ptr<const auth::Catalogue> known_catalogue() const {
        return registry_ == nullptr ? nullptr : registry_->catalogue();
    }
    void look_up(std::string_view device_key, auth::Registry::Found found);
    void look_up_fresh(std::string_view device_key, auth::Registry::Found found);
    // The time by which credentials and bans end, in seconds since 1970.
    [[nodiscard]] std::uint64_t now_s() const;

private:
    // The owner's quota of connections; 0: it has none.
    [[nodiscard]] std::uint32_t quota_of(std::string_view owner) const;
    // Whether the connection came before its product's quota, and so has no Places::named yet.
    [[nodiscard]] bool lacks_name(const Membership& membership, std::string_view device_key) const;
    // `own` is what an owner has beside the connection that asks.
    [[nodiscard]] bool has_place(std::uint64_t own) const;
    // Converts seconds since 1970 to monotonic time; 0 stays 0.
    [[nodiscard]] MonoMs time_of(std::uint64_t until_s) const;
    // When the connection's token, certificate or credential first expires; 0: never.
    [[nodiscard]] MonoMs end_of(const Membership& membership) const;
    [[nodiscard]] std::shared_ptr<const auth::Policy> policy_for(const Membership& membership);
    // The same without what its login has brought.
    [[nodiscard]] std::shared_ptr<const auth::Policy> given_policy(const Membership& membership);
    struct Compiled {
        std::shared_ptr<const auth::Product> product;
        std::shared_ptr<const auth::Policy> policy;
    };

    io::Loop& loop_;
    const AuthOptions& options_;
    ProductCounts& counts_;
    AuthStatus& status_;
    auth::Registry* registry_ = nullptr;
    std::uint64_t open_ = 0;
    std::shared_ptr<const auth::Catalogue> quotas_;  // as rate_quotas() has last seen it
    bool has_rate_quotas_ = false;
    // By product and listener; dropped when products change.
    absl::btree_map<std::tuple<std::string, const void*, auth::Policy::Mode>, Compiled> policies_;
};

}  // namespace causeway::identity
