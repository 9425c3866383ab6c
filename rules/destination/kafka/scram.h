// The client's side of SCRAM-SHA-256 and SCRAM-SHA-512 («RFC 5802»), without channel binding. As in
// Kafka, the password is used as it is, without SASLprep. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace causeway::rules {

// Fewer iterations let a false server guess the password cheaply, and more hold up the thread.
inline constexpr int kScramIterationsMin = 4'096;
inline constexpr int kScramIterationsMax = 65'536;

enum class ScramDigest : std::uint8_t { kSha256, kSha512 };

class ScramClient {
public:
    // `nonce` is random and printable, and has no comma.
    ScramClient(ScramDigest digest, std::string_view user, std::string nonce);

    [[nodiscard]] std::string first_message() const { return "n,," + first_bare_; }
    // The error says what is wrong with the server's message.
    [[nodiscard]] Result<std::string> final_message(std::string_view server_first,
                                                    std::string_view password);
    // After final_message(): the server has shown that it knows the password too.
    [[nodiscard]] bool proves_server(std::string_view server_final) const;

private:
    ScramDigest digest_;
    std::string nonce_;
    std::string first_bare_;
    std::string server_proof_;
};

}  // namespace causeway::rules
