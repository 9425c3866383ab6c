// The SHA-256 and the MD5 of a file, computed block by block. Their state is a few bytes that are
// stored with each block, so any node can take the next part of an upload. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace causeway::files {

// A state is the eight words of SHA-256 followed by the four of MD5, each in the byte order of its
// digest. So the state after a file's last block is the two digests.
inline constexpr std::size_t kDigestStateBytes = 48;

// Returns the state after `block`, which begins at `offset` of a file of `size` bytes.
// Precondition: `offset` is a multiple of 64, and unless it is 0, `state` is the state before it.
[[nodiscard]] std::string digest_state_after(std::string_view state, std::uint64_t offset,
                                             std::string_view block, std::uint64_t size);

// These return a digest in hexadecimal, from the state after a file's last block.
[[nodiscard]] std::string sha256_in(std::string_view state);
[[nodiscard]] std::string md5_in(std::string_view state);

}  // namespace causeway::files
