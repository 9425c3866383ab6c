#include "gateway/access/identity/conduct.h"

#include <cstddef>

#include "core/base/hash.h"
#include "core/io/address.h"

namespace causeway::identity {
namespace {

constexpr std::size_t kStrikeKeysMax = 16'384;  // of each table but that of tokens
constexpr std::size_t kRefusedTokensMax = 4'096;

}  // namespace

Conduct::Conduct(const AuthOptions& options, std::uint64_t seed)
    : addresses_(options.address_failures, kStrikeKeysMax),
      identities_(options.identity_failures, kStrikeKeysMax),
      clients_(options.flapping, kStrikeKeysMax),
      tokens_({1, options.address_failures.window_ms, options.address_failures.window_ms},
              kRefusedTokensMax),
      seed_(seed) {}

std::uint64_t Conduct::hash_host(std::string_view host) const {
    return hash64(io::responsible_for(host), seed_);
}

std::uint64_t Conduct::hash(std::string_view what, std::string_view host) const {
    return hash64(what, hash_host(host));
}

void Conduct::strike(std::string_view identity, std::string_view host, MonoMs now) {
    addresses_.strike(hash_host(host), now);
    if (!identity.empty()) {
        identities_.strike(hash(identity, host), now);
    }
}

void Conduct::strike_once(std::string_view token, std::string_view host, MonoMs now) {
    const std::uint64_t key = hash(token, host);
    tokens_.strike(key, now);
    if (tokens_.out_ms(key, now) == 0) {
        addresses_.strike(hash_host(host), now);
    }
}

// Counted when it has proven itself: nobody is kept out in his name.
std::uint64_t Conduct::flapping_ms(std::string_view client_id, MonoMs now) {
    if (client_id.empty()) {
        return 0;
    }
    const std::uint64_t client = hash64(client_id, seed_);
    clients_.strike(client, now);
    return clients_.out_ms(client, now);
}

}  // namespace causeway::identity
