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

// Effect: makes a new secret, or a new password for a device that has only passwords, and returns
// the API's answer with it. A request without an answer is retried, marked as a repetition since it
// may have been applied. Null on failure, and stderr says why.
nlohmann::json rotate_credential(RotateRequest request);

// Effect: prints the result of rotate_credential(), and returns the exit code. That is also 2 if
// the output was lost; stderr then says how to replace the credential that nobody has seen.
int print_rotated(const nlohmann::json& told);

}  // namespace causeway::root
