// New credentials for devices and products by the HTTP API, for the subcommands.
#pragma once

#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

namespace causeway::root {

struct RotateRequest {
    std::string url;  // of the device or product
    std::uint32_t grace_s = 0;
    std::uint64_t again = 0;    // the revision before an earlier rotation that this one repeats
    std::string password_hash;  // that a device gets; empty: a new secret
};

// Effect: a new secret, or for a device that has passwords instead a new password; the answer holds
// it. Without an answer it is asked for again, as what it may have been then: a repetition. Null
// when it failed, and stderr says why.
nlohmann::json rotate_credential(RotateRequest request);

// Effect: prints what rotate_credential() gave. The exit code; 2 also if it did not arrive, and
// stderr says how to replace what nobody knows.
int print_rotated(const nlohmann::json& told);

}  // namespace causeway::root
