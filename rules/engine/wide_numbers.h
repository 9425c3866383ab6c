// Numbers of a JSON text that neither 64 bits nor a double hold. simdjson refuses the whole text
// for one of them, so Document has them taken out first. Internal to rules/engine; pure.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rules/engine/value.h"

namespace causeway::rules {

// The placeholder of the first wide number taken out; later ones count up from it. All integers
// from here on are taken out, so none is mistaken for a placeholder.
inline constexpr std::uint64_t kWidePlace = std::uint64_t{1} << 63U;

// The decimal nearest to a number, infinite above the largest; nullopt: an integer or a decimal
// holds it. Precondition: `number` is one of RFC 8259, or a minus alone.
[[nodiscard]] std::optional<double> value_of_wide(std::string_view number);

// Compares two numbers exactly, whatever their length. Precondition: both are numbers of RFC 8259,
// neither is 0, and they have the same sign.
[[nodiscard]] std::strong_ordering order_written(std::string_view a, std::string_view b);

// Effect: `out` is `json` with a placeholder for each wide number, and `taken` has these numbers in
// order, their digits in `json`. Invalid JSON stays invalid. False: there is no wide number, or
// `out` would be longer than `bytes_max`.
[[nodiscard]] bool take_out_wide(std::string_view json, std::size_t bytes_max, std::string& out,
                                 std::vector<WideNumber>& taken);

}  // namespace causeway::rules
