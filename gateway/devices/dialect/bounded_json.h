// Parses the JSON of a device's request in a time that is linear in its size. Pure; any thread.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include <nlohmann/json.hpp>

namespace causeway::dialect {

// Returns a value that is no object unless the text is JSON within these bounds. Each new member of
// an object is compared with all before it. An empty text stands for an empty object.
template <std::size_t LevelsMax = 8, std::size_t MembersMax = 128>
[[nodiscard]] nlohmann::ordered_json parse_bounded_json(std::string_view text) {
    using Parsed = nlohmann::ordered_json;
    std::array<std::size_t, LevelsMax> members{};
    bool fits = true;
    // This pass keeps nothing, because with a callback the library searches a whole array after
    // each of its objects.
    const auto measure = [&](int depth, Parsed::parse_event_t event, Parsed& /*value*/) {
        const auto level = static_cast<std::size_t>(depth);
        if (event == Parsed::parse_event_t::key) {
            fits = fits && ++members.at(level - 1) <= MembersMax;
        } else if (level >= LevelsMax) {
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
