// What is good SQL and can hardly be meant: conditions that never hold or always do, fields that
// the sources lack, and operations that must fail. They get a warning and are not refused, because
// such rules were always accepted. Internal to rules/engine; pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rules/engine/other_dialect.h"
#include "rules/engine/program.h"
#include "rules/sql/ast.h"

namespace causeway::rules {

// Sorted by offset. Precondition: `query` was made of `text`, and `program` of `query`.
[[nodiscard]] std::vector<OtherMeaning> suspicions(std::string_view text, const sql::Query& query,
                                                   const Program& program);

// If `offset` is where a path breaks because a member's name seems to have a minus or a dot, a
// sentence with the path as it must be written; else nothing.
[[nodiscard]] std::string bracket_advice(std::string_view text, std::uint32_t offset);

}  // namespace causeway::rules
