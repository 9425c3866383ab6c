// What JSON Schema asks of numbers and of equality, by their decimal digits and without rounding.
// Internal to rules/engine; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "rules/engine/value.h"

namespace causeway::rules::validation {

// A number as `digits` × 10^`exponent`. No zero begins or ends the digits, so 0 has none.
struct Digits {
    // Precondition: the value is a number.
    explicit Digits(const Value& number);

    // Precondition: the divisor has 1 to kDivisorDigitsMax digits.
    [[nodiscard]] bool is_multiple_of(const Digits& divisor) const;

    static constexpr std::size_t kDivisorDigitsMax = 18;

    std::string digits;
    std::int64_t exponent = 0;
    bool negative = false;
};

// Whether the value is a number without a fraction, such as 1 or 1.0.
[[nodiscard]] bool is_whole(const Value& value);

// Effect: appends a text that two values share only if JSON Schema calls them equal.
void append_canonical(const Value& value, std::string& out);

}  // namespace causeway::rules::validation
