// Numbers by their decimal digits. A double stands for the shortest text that gives it back, so
// 19.99 is 19.99 and not the binary fraction a little below. Internal to rules/engine; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "rules/engine/value.h"

namespace causeway::rules {

enum class Rounding : std::uint8_t { kHalfAwayFromZero, kTowardsZero };

// 0.DIGITS times ten to the `exponent`.
struct Scientific {
    bool negative = false;
    std::string digits;  // neither begins nor ends with 0; empty for zero
    std::int64_t exponent = 0;

    // Parses a number of RFC 8259, which here may begin with zeros.
    [[nodiscard]] static Scientific of(std::string_view number);
    // Precondition: the value is a number.
    [[nodiscard]] static Scientific of(const Value& number);

    // How many digits follow the point; negative for a whole number that ends in zeros.
    [[nodiscard]] std::int64_t places() const {
        return digits.empty() ? 0 : static_cast<std::int64_t>(digits.size()) - exponent;
    }
    void round_to(std::int64_t places_max, Rounding rounding);
    // The text without an exponent, with zeros up to `places_min`. The caller bounds the exponent.
    [[nodiscard]] std::string fixed(std::int64_t places_min = 0) const;
    // The nearest double; infinite above the largest one.
    [[nodiscard]] double nearest() const;
};

// Preconditions: `number` is finite, and `places` is 0 to 15.
[[nodiscard]] double rounded(double number, std::int64_t places, Rounding rounding);

// The result has the sign of `a`. Precondition: both are finite numbers, and `b` is not 0.
[[nodiscard]] double decimal_remainder(const Value& a, const Value& b);

// An integer of any size, as CBOR has it: `bytes` are n, big-endian, and a negative one is -1 - n.
struct BigInteger {
    // Bounded because converting takes time quadratic in the size.
    static constexpr std::size_t kBytesMax = 256;

    bool negative = false;
    std::string bytes;

    // The bytes have no leading zeros. Nothing: `number` has a fraction, or more than 600 digits.
    [[nodiscard]] static std::optional<BigInteger> of(const Scientific& number);
    [[nodiscard]] Scientific scientific() const;
};

}  // namespace causeway::rules
