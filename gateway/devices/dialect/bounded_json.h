// Parses the JSON of a device's request in a time that is linear in its size. Pure; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include <nlohmann/json.hpp>

namespace causeway::dialect {

// Returns a value that is no object unless the text is JSON of at most 8 levels, with at most 128
// members in each object. An empty text stands for an empty object.
[[nodiscard]] inline nlohmann::ordered_json parse_bounded_json(std::string_view text) {
    using Parsed = nlohmann::ordered_json;
    constexpr std::size_t kLevelsMax = 8;
    constexpr std::size_t kMembersMax = 128;  // Each new member is compared with all before it.
    std::array<std::size_t, kLevelsMax> members{};
    bool fits = true;
    // This pass keeps nothing, because with a callback the library searches a whole array after
    // each of its objects.
    const auto measure = [&](int depth, Parsed::parse_event_t event, Parsed& /*value*/) {
        const auto level = static_cast<std::size_t>(depth);
        if (event == Parsed::parse_event_t::key) {
            fits = fits && ++members.at(level - 1) <= kMembersMax;
        } else if (level >= kLevelsMax) {
            fits = false;
        } else {
            members.at(level) = 0;
        }
        return false;
    };
    const Parsed nothing = Parsed::parse(text, measure, false);
    return !fits ? Parsed() : text.empty() ? Parsed::object() : Parsed::parse(text, nullptr, false);
}

}  // namespace causeway::dialect
