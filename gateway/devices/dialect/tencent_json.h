// Reads the JSON of the dialect `tencent` without exceptions. Inside this module; pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "gateway/devices/dialect/bounded_json.h"

namespace causeway::dialect::tencent {

using Json = nlohmann::ordered_json;

// Text that is no JSON, or is nested deeper than a shadow can be, gives a value without members.
[[nodiscard]] inline Json parse(std::string_view text) {
    return parse_bounded_json<40, SIZE_MAX>(text);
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
