// The authenticator's part in a TLS handshake with a pre-shared key. Loop thread.
#include <utility>

#include "core/base/digits.h"
#include "core/base/hash.h"
#include "gateway/access/identity/authenticator.h"

namespace causeway::identity {

void Authenticator::find_psk(std::string_view identity, std::string_view host, TakeKey take) {
    const std::string key = auth::Naming{}.key_of(identity);
    const MonoMs now = loop_.now_ms();
    const bool out =
        conduct_.address_out_ms(host, now) != 0 || conduct_.identity_out_ms(key, host, now) != 0;
    if (registry_ == nullptr || key.empty() || out) {
        take({});
        return;
    }
    // Past the cache: a failed handshake is known too late to ask again.
    registry_->find_fresh(
        key, now + options_.lookup_timeout_ms,
        [this, key, take = std::move(take)](const auth::DeviceLookup& lookup) mutable {
            std::vector<std::string> secrets;
            if (lookup.device != nullptr) {
                secrets = auth::live_values(lookup.device->secrets, now_s());
            }
            if (secrets.empty()) {
                take({{}, {}, lookup.status == auth::DeviceLookup::Status::kUnavailable});
                return;
            }
            const std::string& secret = secrets[choices_.choose(hash64(key), secrets.size())];
            const std::string bytes = from_base64(secret).value_or(secret);
            take({bytes, secret, false});
        });
}

void Authenticator::psk_failed(std::string_view identity, std::string_view host) {
    choices_.failed(hash64(auth::Naming{}.key_of(identity)));
    proof_failed(identity, host);
}

}  // namespace causeway::identity
