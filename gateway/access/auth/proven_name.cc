#include "gateway/access/auth/proven_name.h"

#include <algorithm>
#include <string>

#include "core/base/concat.h"
#include "core/base/encoding.h"
#include "core/crypto/crypto.h"

namespace causeway::auth {
namespace {

// The digest is stored with sessions, so it must never change. It is cryptographic because people
// may choose their own names. No device's key has a blank before its first slash.
std::uint64_t identity_of(std::string_view kind, std::string_view name) {
    const std::string digest = crypto::sha256(concat(kind, name));
    return std::max(ByteReader(digest).u64(), kAnonymous + 1);
}

// What stays the same when a certificate is renewed.
std::string_view lasting_name(const Certificate& certificate) {
    if (!certificate.common_name.empty()) {
        return certificate.common_name;
    }
    return certificate.uris.empty() ? certificate.subject : certificate.uris.front();
}

}  // namespace

ProvenName proven_name(const Presented& presented, Scheme scheme, const Device& device,
                       const Product& product, std::string_view client_id) {
    const std::string key = device.key();
    // With these schemes the user name is signed, or is checked together with the password.
    const bool is_checked =
        scheme == Scheme::kPassword || scheme == Scheme::kHmac || scheme == Scheme::kHttp;
    return {identity_of({}, key), product.bind_client_ids && client_id == device.name,
            is_checked || presented.user_name == device.name || presented.user_name == key};
}

ProvenName proven_name(const Presented& presented) {
    const auto named = [&presented](std::string_view kind, std::string_view name) {
        return ProvenName{identity_of(kind, name), !name.empty() && presented.client_id == name,
                          presented.user_name == name};
    };
    if (!presented.known.empty()) {
        return named("key ", presented.known);
    }
    if (presented.certificate == nullptr) {
        return {};
    }
    const std::string key = named_device(*presented.certificate);
    if (key.empty()) {
        return named("certificate ", lasting_name(*presented.certificate));
    }
    ProvenName proven = named({}, key);
    proven.is_user_name =
        proven.is_user_name || presented.user_name == key.substr(key.find('/') + 1);
    return proven;
}

}  // namespace causeway::auth
