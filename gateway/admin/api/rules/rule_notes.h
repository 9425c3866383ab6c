// What the audit log keeps of a change of rules. Pure.
#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "rules/engine/rule_set.h"

namespace causeway::api {

using RuleNotes = std::vector<std::pair<std::string, std::string>>;

// The lists of audit::kRuleLists that are not empty for this change.
[[nodiscard]] RuleNotes rule_notes(std::span<const rules::SourceFile> before,
                                   std::span<const rules::SourceFile> after);

}  // namespace causeway::api
