// What is good SQL and can hardly be meant: conditions that never hold or always do, fields that
// the sources lack, and operations that must fail. They are told, not refused, because such rules
// were always accepted. Internal to rules/engine; pure.
#pragma once

#include <vector>

#include "rules/engine/other_dialect.h"
#include "rules/engine/program.h"
#include "rules/sql/ast.h"

namespace causeway::rules {

// In the order of their places. Precondition: `program` was compiled of `query`.
[[nodiscard]] std::vector<OtherMeaning> suspicions(const sql::Query& query, const Program& program);

}  // namespace causeway::rules
