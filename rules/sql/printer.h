// Writes a syntax tree as query text, with the fewest parentheses: parse(print(q)) is the same as
// q. Pure; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "rules/sql/ast.h"

namespace causeway::rules::sql {

// Precondition: `query` obeys the parser's limits (recursion is bounded by Expr::depth).
[[nodiscard]] std::string print(const Query& query);

// One expression of `query`.
[[nodiscard]] std::string print(const Query& query, ExprId expr);

// A string, a name and the steps of a path as they stand in a query, with the quotes they need.
[[nodiscard]] std::string print_string(std::string_view text);
[[nodiscard]] std::string print_name(std::string_view text);
[[nodiscard]] std::string print_segments(std::span<const Segment> path);

// The shortest text that reads back as the same decimal; always with a point or an exponent.
// Precondition: finite.
[[nodiscard]] std::string print_decimal(double value);

}  // namespace causeway::rules::sql
