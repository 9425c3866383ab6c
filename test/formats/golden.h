// What golden.txt holds of a sample.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "test/formats/samples.h"

namespace causeway::formats {

inline std::string hex(std::string_view bytes) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string text;
    for (const unsigned char byte : bytes) {
        text += kDigits[byte >> 4];
        text += kDigits[byte & 15];
    }
    return text;
}

// A hash of what the decoder makes of `bytes` when they are damaged at each place: cut off there, a
// bit flipped, or a number beyond 32 bits put in.
inline std::uint64_t verdicts(const Sample& sample, const std::string& bytes) {
    std::uint64_t hash = 0;
    const auto judge = [&](const std::string& damaged) {
        std::string again;
        const bool taken = sample.read(SharedBytes::copy(damaged), &again);
        hash = hash64(taken ? again : "refused", hash);
    };
    for (std::size_t at = 0; at < bytes.size(); ++at) {
        judge(bytes.substr(0, at));
        judge(bytes.substr(0, at).append("\x81\x80\x80\x80\x10").append(bytes, at + 1));
        for (int bit = 0; bit < 8; ++bit) {
            std::string flipped = bytes;
            flipped[at] = static_cast<char>(flipped[at] ^ (1 << bit));
            judge(flipped);
        }
    }
    return hash;
}

}  // namespace causeway::formats
