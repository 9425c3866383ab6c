// What a client that has shown who it is may do: its places, permissions and limits, when it comes
// and again after a change of devices, products or bans. Owned by the authenticator; loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/io/loop.h"
#include "gateway/access/auth/admit.h"
#include "gateway/access/identity/options.h"
#include "gateway/access/identity/verdict.h"

namespace causeway::identity {

class Memberships {
public:
    // All of them outlive it.
    Memberships(io::Loop& loop, const AuthOptions& options, ProductCounts& counts,
                AuthStatus& status)
        : loop_(loop), options_(options), counts_(counts), status_(status) {}
    // Null: there are no devices here.
    void set_registry(auth::Registry* registry) { registry_ = registry; }
    void on_catalogue_changed() { policies_.clear(); }

    // Effect: the claim says whether it is a user's, and one who needs no record is given a device.
    // Precondition: the registry has answered.
    void note_user(Attempt& attempt, const auth::ListenerPolicy& listener) const;
    // What a connection lives by, given what the registry has `found`; null: by nothing.
    [[nodiscard]] std::shared_ptr<const auth::Device> device_for(
        Membership& membership, std::string_view device_key,
        std::shared_ptr<const auth::Device> found) const;
    // What an admitted device may, into `verdict`; else why it is not admitted.
    auth::Denial admit_as(Attempt& attempt, const auth::Presented& presented,
                          const auth::ListenerPolicy& listener, std::string credential,
                          Verdict& verdict);
    // The same for a client that is no device.
    auth::Denial admit_nobody(const auth::Presented& presented,
                              const auth::ListenerPolicy& listener, Grant& grant);
    // Effect: takes what it needs, or says what there is too little of.
    auth::Denial enter(const Entrant& entrant, Places& places);

    // What has become of a session's rights. Null policy: it must end.
    struct Rights {
        std::shared_ptr<const auth::Policy> policy;
        auth::DeviceLimits limits;
        MonoMs expires_at = 0;                      // 0: it need not end
        auth::Denial denial = auth::Denial::kNone;  // why it must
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
    // Null: there is none, or none yet.
    [[nodiscard]] std::shared_ptr<const auth::Catalogue> known_catalogue() const {
        return registry_ == nullptr ? nullptr : registry_->catalogue();
    }
    void look_up(std::string_view device_key, auth::Registry::Found found);
    // The time by which credentials and bans end, in seconds since 1970.
    [[nodiscard]] std::uint64_t now_s() const;

private:
    // When the clock will say `until_s`; 0 for 0.
    [[nodiscard]] MonoMs time_of(std::uint64_t until_s) const;
    // When the first ends of what let it in; 0: nothing does.
    [[nodiscard]] MonoMs end_of(const Membership& membership) const;
    [[nodiscard]] std::shared_ptr<const auth::Policy> policy_for(const Membership& membership);
    // An empty record for a user that its certificate names; null: the product asks for a real one.
    [[nodiscard]] std::shared_ptr<const auth::Device> stand_in(std::string_view device_key) const;
    struct Compiled {
        std::shared_ptr<const auth::Product> product;
        std::shared_ptr<const auth::Policy> policy;
    };

    io::Loop& loop_;
    const AuthOptions& options_;
    ProductCounts& counts_;
    AuthStatus& status_;
    auth::Registry* registry_ = nullptr;
    // By product and listener; dropped when products change.
    absl::btree_map<std::tuple<std::string, const void*, auth::Policy::Mode>, Compiled> policies_;
};

}  // namespace causeway::identity
