#include "rules/engine/memory/durations.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace causeway::rules {
namespace {

struct DurationUnit {
    std::string_view name;
    std::uint64_t ms;
};
constexpr std::array<DurationUnit, 5> kDurationUnits = {
    {{"d", kDayMs}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}, {"ms", 1}}};

}  // namespace

std::optional<std::uint64_t> parse_duration(std::string_view text) {
    std::uint64_t total = 0;
    do {
        std::uint32_t count = 0;
        const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
        text.remove_prefix(static_cast<std::size_t>(end - text.data()));
        const std::string_view word = text.substr(0, text.find_first_of("0123456789"));
        const auto* unit = std::find_if(kDurationUnits.begin(), kDurationUnits.end(),
                                        [&](const DurationUnit& one) { return one.name == word; });
        if (error != std::errc() || unit == kDurationUnits.end()) {
            return std::nullopt;
        }
        total += count * unit->ms;
        text.remove_prefix(word.size());
    } while (!text.empty() && total <= kDurationMaxMs);
    return total <= kDurationMaxMs ? std::optional(total) : std::nullopt;
}

std::string duration_text(std::uint64_t ms) {
    std::string text;
    for (const DurationUnit& unit : kDurationUnits) {
        if (ms >= unit.ms) {
            text.append(std::to_string(ms / unit.ms)).append(unit.name);
            ms %= unit.ms;
        }
    }
    return text.empty() ? "0s" : text;
}

}  // namespace causeway::rules
