// The counters of rules and their actions in the text format of Prometheus. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "gateway/routing/router/rules_router.h"

namespace causeway::router {

// Effect: every family once, with its lines together. Sums (docs/rules/rules.md, "Counters") hold
// in it.
[[nodiscard]] std::string rule_metrics(std::span<const rules::RuleStatistics> rules);
[[nodiscard]] std::string untaken_metric(std::uint64_t recalls);

}  // namespace causeway::router
