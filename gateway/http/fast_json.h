// JSON where speed counts: read by simdjson into views, and written as text. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "gateway/json/json_fields.h"

namespace causeway::api {

inline constexpr std::size_t kJsonValuesMax = 200'000;

// The result's strings live until this thread's next call, which answering a request may trigger.
// An empty text reads as {}. Errors: a sentence about "the body".
[[nodiscard]] tl::expected<JsonView, std::string> view_json(
    std::string_view text, std::size_t values_max = kJsonValuesMax);

// The query as an object of texts, which point into `texts`. Digits are also a number. A value that
// is wrongly encoded is neither.
[[nodiscard]] JsonView view_query(std::string_view query, std::forward_list<std::string>& texts);

// Each put_ function appends `before` as it is, and then the value. Invalid UTF-8 becomes U+FFFD.
void put_text(std::string_view before, std::string_view text, std::string& out);
// For a text that is known to be UTF-8.
void put_utf8(std::string_view before, std::string_view text, std::string& out);
void put_number(std::string_view before, std::uint64_t number, std::string& out);
// Appends a comma, unless a list or an object has just begun.
void put_comma(std::string& out);

[[nodiscard]] std::string sentence(std::initializer_list<std::string_view> parts);

// UTF-8 without U+0000. Quicker than valid_utf8() for a payload.
[[nodiscard]] bool is_text(std::string_view bytes);

}  // namespace causeway::api
