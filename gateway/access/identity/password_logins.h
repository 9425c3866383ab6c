// The password of a CONNECT, on one gateway loop: compared at once where that is quick and the
// origin has a try (known_logins.h), and otherwise by the slow workers. A wrong password always
// costs a slow hash or a try. Part of the Authenticator; loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/loop.h"
#include "core/io/timer.h"
#include "gateway/access/identity/known_logins.h"
#include "gateway/access/identity/options.h"
#include "gateway/access/identity/slow_workers.h"
#include "gateway/access/identity/verdict.h"

namespace causeway::identity {

class PasswordLogins {
public:
    struct Events {
        // The CONNECT of this connection can go on.
        std::function<void(std::uint64_t nonce)> on_checked;
        // A wrong password whose client is not told so, because it has left or is refused for
        // another reason.
        std::function<void(std::string_view device, std::string_view host, bool left)>
            on_untold_guess;
    };

    // All arguments passed by reference must outlive this object.
    PasswordLogins(io::Loop& loop, SlowWorkers& workers, const AuthOptions& options,
                   AuthStatus& status, Events events);

    // Whether the CONNECT may be a password login. Asked for a locked-out address, before any work
    // is spent on the CONNECT.
    [[nodiscard]] static bool may_be_one(const auth::Presented& presented, auth::SchemeSet schemes);
    // Whether a login may go on although its address, or with `of_identity` also its identity from
    // there, is locked out. Effect: notes in the attempt which hashes it may be checked against.
    bool passes_lockout(Attempt& attempt, const auth::Presented& presented, bool of_identity);

    // Effect: checks the password against the device record that the attempt has looked up. kNone:
    // Attempt::password is set. Otherwise kBusy or kStruckOut. nullopt: Events::on_checked follows.
    std::optional<auth::Denial> check(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                                      const auth::Presented& presented);
    // Effect: the origin of a login that was let in is known from now on.
    void welcome(const Attempt& attempt);

    // Effect: these forget the remembered passwords of one device; of devices that were deleted,
    // disabled or given another password; of banned devices and of banned or disabled products.
    void forget(std::string_view device) { known_.forget(device); }
    void on_devices_changed(const std::vector<std::string>& keys, auth::Registry& registry);
    void on_catalogue_changed(const auth::Catalogue& catalogue, std::uint64_t now_s);

private:
    struct Delayed {
        MonoMs until = 0;
        std::uint64_t nonce = 0;
        std::weak_ptr<Attempt> attempt;
    };

    bool take_try(const Attempt& attempt, std::optional<std::uint64_t>& taken);
    // True: the password matches. After a mismatch, `taken` holds the try that was used.
    bool compare_at_once(Attempt& attempt, const auth::Presented& presented,
                         std::optional<std::uint64_t>& taken);
    bool ask_workers(std::uint64_t nonce, const std::shared_ptr<Attempt>& attempt,
                     const auth::Presented& presented, std::optional<std::uint64_t> taken);
    void end_delays();

    io::Loop& loop_;
    SlowWorkers& workers_;
    KnownLogins& known_;
    AuthStatus& status_;
    Events events_;
    std::size_t delayed_max_;
    std::deque<Delayed> delayed_;  // refusals, the oldest first
    io::Timer timer_;
    std::size_t reads_ = 0;                   // lookups of changed devices in flight
    std::vector<std::string> shut_products_;  // whose devices were forgotten
};

}  // namespace causeway::identity
