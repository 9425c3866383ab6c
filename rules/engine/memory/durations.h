// Lengths of time as rules write them: '500ms', '30s', '2m', '1h30m', '7d'. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace causeway::rules {

inline constexpr std::uint64_t kDayMs = 86'400'000;
inline constexpr std::uint64_t kPeriodMinMs = 100;
inline constexpr std::uint64_t kDurationMaxMs = 366 * kDayMs;
inline constexpr std::string_view kDurationsAre =
    "a time such as '500ms', '30s', '2m', '1h30m' or '7d', of at most 366 days";

// In milliseconds. Nothing: `text` is no duration, or the duration is too long.
[[nodiscard]] std::optional<std::uint64_t> parse_duration(std::string_view text);
[[nodiscard]] std::string duration_text(std::uint64_t ms);

}  // namespace causeway::rules
