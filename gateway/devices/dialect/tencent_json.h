// Reads the JSON of the dialect `tencent` without exceptions. Inside this module; pure.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace causeway::dialect::tencent {

using Json = nlohmann::ordered_json;

// Text that is no JSON gives a value without members. What is nested too deep is left out.
[[nodiscard]] inline Json parse(std::string_view text) {
    constexpr int kLevelsMax = 40;
    return Json::parse(
        text, [](int level, Json::parse_event_t, Json&) { return level < kLevelsMax; }, false);
}

// Returns null if `object` is no object, or lacks the member.
[[nodiscard]] inline const Json& member(const Json& object, const char* key) {
    static const Json none;
    const auto found = object.find(key);
    return found == object.end() ? none : *found;
}

// Returns the empty string for a member that is no string.
[[nodiscard]] inline std::string text_of(const Json& object, const char* key) {
    const Json& value = member(object, key);
    return value.is_string() ? value.get<std::string>() : std::string();
}

}  // namespace causeway::dialect::tencent
