// What is known of fields, events and functions without running them: types, which event has which
// field, and which arguments are text. For the compiler, its warnings and rules/convert. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/message/event.h"
#include "rules/engine/fields.h"
#include "rules/sql/ast.h"

namespace causeway::rules {

// The type of a value if it is neither undefined nor null.
enum class StaticType : std::uint8_t { kAny, kBoolean, kNumber, kText, kArray, kObject };
// The type in words, such as "a number".
[[nodiscard]] std::string_view described(StaticType type);

// The type of the field itself, without a path after it.
[[nodiscard]] StaticType type_of(Field field);
// Precondition: `function` is in lower case, here and in all functions below.
[[nodiscard]] StaticType result_of(std::string_view function);

// Whether the call reads the message, the clock or chance, besides its arguments.
[[nodiscard]] bool varies(std::string_view function, std::size_t arguments);

// What a function does with an argument that is neither a string nor bytes.
enum class TextUse : std::uint8_t {
    kNone,          // the argument is not meant as text
    kOnlyText,      // the function fails
    kTextOrArray,   // the function takes an array as such, and fails for other values
    kWrittenAgain,  // the function takes the value's JSON
    kEncoded,       // the same, but in every version it gets the payload's own bytes
};
[[nodiscard]] TextUse text_use(std::string_view function, std::size_t argument);

// False for a path that `device` or `product` does not have. Precondition: `path` is not empty.
[[nodiscard]] bool is_path_of(Field field, std::span<const sql::Segment> path);
inline constexpr std::string_view kRegistryPaths =
    "there are device.name, device.gateway, device.tags.NAME and product.name";

[[nodiscard]] bool event_has(EventKind kind, Field field);
// The values of the event's field `reason`; empty: it has no such field, or that may be any text.
[[nodiscard]] std::span<const std::string_view> reasons_of(EventKind kind);

// ASCII only.
[[nodiscard]] std::string lower_case(std::string_view text);

}  // namespace causeway::rules
