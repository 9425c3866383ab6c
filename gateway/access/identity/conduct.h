// Temporary lockouts: of addresses and identities that failed to authenticate too often, and of
// client ids that connect too often. Pure; each loop has its own.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "gateway/access/auth/strikes.h"
#include "gateway/access/identity/options.h"

namespace causeway::identity {

class Conduct {
public:
    Conduct(const AuthOptions& options, std::uint64_t seed);

    // How long the address, or the identity from that address, is still kept out; 0: it is not.
    [[nodiscard]] std::uint64_t address_out_ms(std::string_view host, MonoMs now) {
        return addresses_.out_ms(hash_host(host), now);
    }
    [[nodiscard]] std::uint64_t identity_out_ms(std::string_view identity, std::string_view host,
                                                MonoMs now) {
        return identities_.out_ms(hash(identity, host), now);
    }
    // Effect: counts a failed proof. `identity` may be empty.
    void strike(std::string_view identity, std::string_view host, MonoMs now);
    // Effect: counts a refused token against the address, once in a window. A client that retries
    // with the same token is not guessing, and must not lock out its neighbours.
    void strike_once(std::string_view token, std::string_view host, MonoMs now);
    // Effect: forgets the failures of the identity from this address.
    void forgive(std::string_view identity, std::string_view host, MonoMs now) {
        identities_.forgive(hash(identity, host), now);
    }
    // Effect: counts a connection of the client id. Returns how long it is locked out; 0: it is
    // not.
    std::uint64_t flapping_ms(std::string_view client_id, MonoMs now);

private:
    // Hashes the host's address, or for IPv6 its /64 network.
    [[nodiscard]] std::uint64_t hash_host(std::string_view host) const;
    [[nodiscard]] std::uint64_t hash(std::string_view what, std::string_view host) const;

    auth::StrikeTable addresses_;
    auth::StrikeTable identities_;
    auth::StrikeTable clients_;
    auth::StrikeTable tokens_;
    std::uint64_t seed_;
};

}  // namespace causeway::identity
