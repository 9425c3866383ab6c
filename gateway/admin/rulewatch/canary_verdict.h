// Whether a canary goes on, is promoted or is withdrawn, from what the nodes have counted. Both
// versions have seen the same messages, so a difference is due to the rules and not to the choice
// of clients. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "gateway/admin/api/nodes/questions.h"
#include "gateway/admin/api/rules/canary.h"
#include "gateway/routing/router/rules_router.h"

namespace causeway::rulewatch {

// One node's canary counts. `version` is the one that it tries; `fault` is why it cannot.
[[nodiscard]] std::string own_canary_counts(std::uint64_t version, const std::string& fault,
                                            const router::CanaryCounts& counts);
// {"messages", "rules": [{"id", "active": {…}, "canary": {…}}], "missing_nodes", "faults"}
[[nodiscard]] api::Json whole_canary_counts(std::uint64_t version,
                                            std::span<const api::NodeSays> said);

struct CanaryVerdict {
    enum class Kind : std::uint8_t { kGoOn, kPromote, kWithdraw };
    Kind kind = Kind::kGoOn;
    std::string reason;
};
// The verdict that the counts support, even for a canary that a person decides on.
[[nodiscard]] CanaryVerdict judge_canary(const api::Canary& canary, const api::Json& counts,
                                         std::uint64_t now_ms);

}  // namespace causeway::rulewatch
