// Which open connections are looked at again after a change, and when. There are two walks over the
// connections: one after a listener's certificates or keys have changed, and one after devices,
// products or bans have. Each takes a bounded number in a turn and holds a bounded number of
// lookups, so that a change for everybody costs the others one turn's share at most. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "gateway/access/auth/registry.h"
#include "gateway/access/transport/turn_clock.h"

namespace causeway::transport {

class Recheck {
public:
    struct Client {
        std::uint64_t nonce = 0;
        std::string_view device_key;  // empty: it is no device, or not known to be one yet
    };
    class Host {
    public:
        virtual ~Host() = default;
        // The number of slots in the table of connections. It never falls.
        [[nodiscard]] virtual std::size_t slot_count() const = 0;
        // nullopt: no open connection is there.
        [[nodiscard]] virtual std::optional<Client> client_at(std::size_t slot) const = 0;
        // `found` is called once, later.
        virtual void look_up(std::string_view device_key, auth::Registry::Found found) = 0;
        // Effect: these check an open connection against its listener's trust, or products and
        // bans.
        virtual void check_trust(std::uint64_t nonce) = 0;
        virtual void check_catalogue(std::uint64_t nonce) = 0;
        // Effect: checks a connection, if still open, against its device. Null: the device is gone.
        virtual void check_device(std::uint64_t nonce,
                                  std::shared_ptr<const auth::Device> device) = 0;
    };

    Recheck(TurnClock& clock, Host& host) : clock_(clock), host_(host) {}

    // Effect: restarts the walk that checks certificates and keys.
    void on_trust_changed() { trust_left_ = host_.slot_count(); }
    // `catalogue`: products or bans changed. A change during a walk is left to the next walk.
    void on_registry_changed(const std::vector<std::string>& devices, bool all_devices,
                             bool catalogue);
    // Effect: both walks go on. At the end of every turn.
    void end_turn();

private:
    struct Changes {
        absl::flat_hash_set<std::string> devices;
        bool all_devices = false;
        bool catalogue = false;

        [[nodiscard]] bool any() const { return all_devices || catalogue || !devices.empty(); }
    };

    void walk_trust();
    void walk_registry();
    void look_up(const Client& client);
    // How long the next walk is still put off; 0: it is not.
    [[nodiscard]] std::uint64_t retry_in_ms() const;

    TurnClock& clock_;
    Host& host_;
    std::size_t trust_left_ = 0;  // slots below this are still to be looked at
    Changes walk_;                // the changes that the current walk checks
    Changes next_;                // the changes since the current walk began
    std::size_t walk_at_ = 0;     // the slot that the current walk has reached
    std::uint32_t lookups_ = 0;   // in flight
    MonoMs retry_at_ = 0;         // after a lookup without an answer
};

}  // namespace causeway::transport
