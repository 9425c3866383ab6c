// AES from libcrypto, for the protocols of others that prescribe it. Any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace causeway::crypto {

inline constexpr std::size_t kAesBlockBytes = 16;

struct Aes128Cbc {
    std::string_view key;
    std::string_view iv;
};
// Encrypts whole blocks, and adds no padding. The result is empty if the key or the initialization
// vector is not one block long, if `blocks` ends within a block, or if libcrypto failed.
[[nodiscard]] std::string encrypt(const Aes128Cbc& cipher, std::string_view blocks);

}  // namespace causeway::crypto
