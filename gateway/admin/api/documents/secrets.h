// Secrets that are made here, told once and not kept in this form.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/io/http_message.h"
#include "gateway/access/auth/device.h"
#include "gateway/http/system.h"

namespace causeway::api {

// 256 bits as a device or a product has it: in base64, which signed user names and pre-shared keys
// decode.
[[nodiscard]] std::string new_secret();

inline constexpr std::uint64_t kGraceMaxS = std::uint64_t{30} * 86'400;
inline constexpr std::uint64_t kGraceS = 86'400;

struct Rotation {
    std::uint64_t grace_s = kGraceS;  // the secret before it is taken for so long; 0: not at all
    // The revision before a rotation whose secret never arrived where it belongs: that one goes,
    // and the one before it stays. If it is still the revision, nothing was done then. 0: no such.
    std::uint64_t again = 0;
    // A device gets a password in place of a secret if one of these is given: its hash, itself, or
    // the wish for a generated one.
    std::string password = {};
    std::string clear_password = {};
    bool generate_password = false;

    [[nodiscard]] bool of_password() const {
        return !password.empty() || !clear_password.empty() || generate_password;
    }
};

// What the body of POST …/rotate asks for; nullopt: it is not kRotationForm.
[[nodiscard]] std::optional<Rotation> rotation_of(const io::HttpRequest& request);
inline constexpr std::string_view kRotationForm =
    "for rotate: grace_s, seconds the old secret is still taken, at most 2592000, and again, the "
    "revision before the rotation that is repeated; for a device also one of password (the hash of "
    "its new one), clear_password (1 to 1024 bytes) and \"generate\": \"password\"; else nothing";

// Effect: `secret` is the first of `all`, and the one before it is taken for the grace time. False,
// and nothing is changed: two are live, and one that may be in use would go. `revision`: of what
// has them.
[[nodiscard]] bool rotate(std::vector<auth::Credential>& all, std::string secret,
                          const Rotation& how, std::uint64_t revision, std::uint64_t now_s);
// What to answer then.
inline constexpr std::string_view kTwoAreLive =
    "two secrets are live, and either may be in use. Wait until the older one is over; or, if the "
    "newer one never arrived, say \"again\" and the revision before it was made, and it alone is "
    "replaced; or grace_s 0, and only the new one is taken";
// What to answer when a device has passwords and can use no secret: 409, {"needs": "password"}.
[[nodiscard]] io::HttpResponse needs_password();

}  // namespace causeway::api
