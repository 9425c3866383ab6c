// Values of SQL as the state of rules holds them: a letter for the kind, then the bytes of a text
// or else JSON. Internal to rules/engine.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/keyed/summary.h"
#include "rules/engine/machine.h"

namespace causeway::rules {

inline constexpr std::size_t kKeptValueBytesMax = 4'096;

// Fails the machine if the result exceeds kKeptValueBytesMax. Precondition: `value` is defined.
[[nodiscard]] std::string kept_value(Machine& machine, const Value& value);
// An encoding that is equal for values that `=` calls equal. A large value becomes its digest, and
// cannot be read back.
[[nodiscard]] std::string comparable_value(Machine& machine, const Value& value);
// Undefined if `kept` is empty. A text points into `kept`.
[[nodiscard]] Value value_of_kept(Machine& machine, std::string_view kept);
// A kept value as JSON, for people; null for a digest.
[[nodiscard]] std::string json_of_kept(std::string_view kept);

[[nodiscard]] Value value_of_number(keyed::Number number);

}  // namespace causeway::rules
