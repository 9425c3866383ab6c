// Finds the date formats that contradict themselves, such as YYYY-MM-DD, in which DD is the day of
// the year. The compiler asks about literals, and the date functions about all other formats.
// Internal to rules/engine; pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "rules/engine/date_pattern.h"

namespace causeway::rules {

enum class DateUse : std::uint8_t { kWriting, kReading };

// Returns what is wrong with the format and how to spell it, or nothing if it can be meant.
[[nodiscard]] std::string date_mistake(std::string_view pattern, DateNotation notation,
                                       DateUse use);

}  // namespace causeway::rules
