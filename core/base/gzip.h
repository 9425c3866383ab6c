// Compression by zlib. Each reader inflates by itself, within bounds of its own. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace causeway {

// The values are zlib's windowBits.
enum class Deflate : int { kGzip = 15 + 16, kZlib = 15, kRaw = -15 };

// Returns the compressed bytes, or nullopt if zlib is out of memory.
[[nodiscard]] std::optional<std::string> deflated(std::string_view bytes, Deflate form);

}  // namespace causeway
