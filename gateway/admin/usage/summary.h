// Who uses what in the whole hub, from the views of its sets, and what alarms and metrics are told
// of that. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "gateway/admin/alarms/sources.h"
#include "gateway/admin/usage/allowances.h"

namespace causeway::usage {

// In each budget, metrics have so many of the largest owners, and so many of those that are nearest
// to their quotas.
inline constexpr std::size_t kOwnersInMetricsMax = 20;
// Alarms are told of so many of the fullest quotas.
inline constexpr std::size_t kQuotasInAlarmsMax = 256;

struct BudgetSum {
    Gauge gauge{0, 0};
    GroupId fullest{};  // 0: no set has a limit
    std::uint64_t fullest_percent = 0;
};

struct HoldingSum {
    std::uint64_t held = 0;
    std::string largest{};  // the member that holds most in any one set; empty: none is known
    std::uint64_t largest_held = 0;
    Allowance quota{};
    double nearness = 0;  // to its quota or to the limit of the hub, where 1 is at it
};

struct OwnerSum {
    std::string owner;
    std::map<Budget, HoldingSum> budgets{};  // those in which it holds something or has a quota
    double share = 0;                        // the largest part that it has of any limit of the hub
};

struct Summary {
    std::array<BudgetSum, kBudgets> budgets{};
    std::vector<OwnerSum> owners{};  // the largest share first
};

[[nodiscard]] Summary summary_of(const Views& views, const Quotas& quotas);
[[nodiscard]] alarms::UsageState state_of(const Views& views, const Summary& summary);
// In the Prometheus text format.
[[nodiscard]] std::string metrics_of(const Views& views, const Summary& summary);

}  // namespace causeway::usage
