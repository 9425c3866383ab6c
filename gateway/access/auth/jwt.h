// JSON Web Tokens as credentials, «RFC 7515, 7519», signed with keys of a JWKS (jwks.h). What a
// token says it is signed with must be what its key is for, and "none" is no
// algorithm. Pure but for libcrypto; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "gateway/access/auth/jwks.h"
#include "gateway/access/auth/naming.h"

namespace causeway::auth {

inline constexpr std::size_t kJwtBytesMax = std::size_t{32} * 1024;

// Which claims say that a token is meant for JwtPolicy::audience.
enum class AudienceRule : std::uint8_t {
    // "aud" must be or hold it, and must be missing if it is empty («RFC 7519» §4.1.3). In a token
    // without "aud", such as an access token of Amazon Cognito, "client_id" stands in.
    kAccessToken,
    kIdToken,  // only "aud"
    kAny,      // It may be meant for anybody.
};

struct JwtPolicy {
    std::string issuer;                // "iss" must be this; empty: any
    std::string audience;              // see AudienceRule
    std::string claim = "sub";         // that names the device
    std::uint32_t leeway_s = 30;       // by so much may clocks differ
    std::uint32_t lifetime_max_s = 0;  // no token ends later than this from now; 0: any
    AudienceRule audience_rule = AudienceRule::kAccessToken;
};

struct JwtClaims {
    std::string device_key;
    std::uint64_t expires_s = 0;
    std::string key;     // the mark of the one that signed it
    std::string json{};  // all claims
};

enum class JwtFault : std::uint8_t {
    kMalformed,
    kTooLarge,
    kAlgorithm,  // none, an unknown one, or not that of the key
    kKey,        // no such key
    kSignature,
    kExpired,   // or without an end; from here on the signature is good
    kLifetime,  // it ends too late
    kNotYet,
    kIssuer,
    kAudience,
    kUnverified,  // the claim is an e-mail address or phone number that nobody has checked
    kDevice,      // the claim names none
};
inline constexpr std::size_t kJwtFaults = 12;

// Three parts of base64url with dots between them.
[[nodiscard]] bool looks_like_jwt(std::string_view text);

// Effect: the claims of a token that is signed by one of the keys and valid at `now_s`. "exp" must
// be there. Nothing of the token is believed, and no claim looked at, before its signature is.
[[nodiscard]] tl::expected<JwtClaims, JwtFault> verify_jwt(std::string_view token, const Jwks& keys,
                                                           const JwtPolicy& policy,
                                                           std::uint64_t now_s,
                                                           const Naming& naming = {});
// For the log: the device that a token names which verify_jwt() has refused with `fault`. Empty: it
// names none, or its signature was not found good.
[[nodiscard]] std::string device_of_refused(std::string_view token, JwtFault fault,
                                            const JwtPolicy& policy, const Naming& naming);
// For the message of a refusal with `fault`: what the token has in the place that was wrong, as in
// `it has "billing"`. The text is one short line, and never enough to log in with. It may be empty.
[[nodiscard]] std::string found_in_refused(std::string_view token, JwtFault fault,
                                           const JwtPolicy& policy, std::uint64_t now_s);
// Like verify_jwt(), for a token that need not name a device. `device_key` is the claim itself.
[[nodiscard]] tl::expected<JwtClaims, JwtFault> read_jwt(std::string_view token, const Jwks& keys,
                                                         const JwtPolicy& policy,
                                                         std::uint64_t now_s);

}  // namespace causeway::auth
