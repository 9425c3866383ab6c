// Gives an MQTT session that Recheck visits its new rights, or closes it. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "gateway/access/identity/memberships.h"
#include "gateway/access/transport/recheck.h"
#include "gateway/devices/server/connections.h"

namespace causeway::net {

class SessionChecks final : public transport::Recheck::Host {
public:
    SessionChecks(Connections& connections, identity::Memberships& memberships)
        : connections_(connections), memberships_(memberships) {}

    [[nodiscard]] std::size_t slot_count() const override {
        return connections_.slots().slot_count();
    }
    [[nodiscard]] std::optional<transport::Recheck::Client> client_at(
        std::size_t slot) const override;
    void look_up(std::string_view device_key, auth::Registry::Found found) override;
    void check_trust(std::uint64_t nonce) override;
    void check_catalogue(std::uint64_t nonce) override;
    void check_device(std::uint64_t nonce, std::shared_ptr<const auth::Device> device) override;

private:
    void check_nobody(Connection& connection);
    // If `device` is null, the rights follow from what is kept about the device.
    void apply_rights(Connection& connection, std::shared_ptr<const auth::Device> device);

    Connections& connections_;
    identity::Memberships& memberships_;
};

}  // namespace causeway::net
