// A certificate of AWS's provisioning names no device, and is handed out before one is known. Until
// a device's record holds it, a side record does. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/crypto/crypto.h"
#include "gateway/access/auth/issuing.h"

namespace causeway::api {

inline constexpr std::string_view kUnboundRecordPrefix = "~unbound:";
inline constexpr std::uint64_t kOwnershipTokenS = 3'600;

struct UnboundCertificate {
    auth::IssuedCertificate certificate;
    std::string product;
    std::uint64_t made_s = 0;
    std::string device_key;  // that it is being bound to; empty: none yet
};

// The token is random, and only its hash is stored.
[[nodiscard]] inline std::string unbound_key(std::string_view ownership_token) {
    return concat(kUnboundRecordPrefix, to_hex(crypto::sha256(ownership_token)));
}

[[nodiscard]] inline std::string encode_unbound(const UnboundCertificate& unbound) {
    std::string value;
    ByteWriter out(value);
    auth::write_issued(out, unbound.certificate);
    out.string(unbound.product);
    out.varint(unbound.made_s);
    out.string(unbound.device_key);
    return value;
}

[[nodiscard]] inline std::optional<UnboundCertificate> decode_unbound(std::string_view value) {
    ByteReader in(value);
    UnboundCertificate unbound{auth::read_issued(in), {}, 0, {}};
    unbound.product = in.string();
    unbound.made_s = in.varint();
    unbound.device_key = in.string();
    return in.done() ? std::optional(unbound) : std::nullopt;
}

}  // namespace causeway::api
