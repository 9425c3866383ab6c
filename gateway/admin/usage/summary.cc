#include "gateway/admin/usage/summary.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "core/base/one_line.h"

namespace causeway::usage {
namespace {

// Rounded down. Nothing is 0 % of any limit.
std::uint64_t percent_of(std::uint64_t part, std::uint64_t whole) {
    constexpr std::uint64_t kPartMax = kNoLimit / 100;
    if (part == 0 || whole == kNoLimit) {
        return 0;
    }
    return whole == 0 ? 100 : std::min(part, kPartMax) * 100 / whole;
}

std::uint64_t joined(Budget budget, std::uint64_t sum, std::uint64_t more) {
    return is_hub_wide(budget) ? std::max(sum, more) : sum + std::min(more, kNoLimit - sum);
}

// The limit 1 stands for a low disk, which has an alarm of its own.
std::uint64_t fullness_of(Gauge gauge) {
    return gauge.limit <= 1 ? 0 : percent_of(gauge.total, gauge.limit);
}

double part_of(std::uint64_t part, std::uint64_t whole) {
    return static_cast<double>(part) / static_cast<double>(std::max<std::uint64_t>(whole, 1));
}

// Queues have no limit while the disk has room. They are weighed as streams then.
std::uint64_t scale_of(const Summary& summary, Budget budget) {
    const std::uint64_t limit = summary.budgets.at(static_cast<std::size_t>(budget)).gauge.limit;
    return limit != kNoLimit
               ? limit
               : summary.budgets.at(static_cast<std::size_t>(Budget::kStreamBytes)).gauge.limit;
}

// `fullest` has the part of each budget that its fullest set uses.
void add_gauges(GroupId set, const UsageView& view, Summary& summary,
                std::array<double, kBudgets>& fullest) {
    for (std::size_t i = 0; i < std::min(kBudgets, view.gauges.size()); ++i) {
        const Gauge& gauge = view.gauges[i];
        BudgetSum& sum = summary.budgets.at(i);
        sum.gauge = {joined(static_cast<Budget>(i), sum.gauge.total, gauge.total),
                     joined(static_cast<Budget>(i), sum.gauge.limit, gauge.limit)};
        const double part = gauge.limit <= 1 ? 0 : part_of(gauge.total, gauge.limit);
        if (gauge.limit != kNoLimit && (!sum.fullest || part > fullest.at(i))) {
            fullest.at(i) = part;
            sum.fullest = set;
            sum.fullest_percent = fullness_of(gauge);
        }
    }
}

void add_holdings(const OwnerUsage& usage, OwnerSum& owner) {
    for (const Holding& one : usage.holdings) {
        HoldingSum& sum = owner.budgets[one.budget];
        sum.held = joined(one.budget, sum.held, one.held);
        if (!one.largest.empty() && one.largest_held > sum.largest_held) {
            sum.largest = one.largest;
            sum.largest_held = one.largest_held;
        }
    }
}

alarms::Fullness largest_in(GroupId set, const UsageView& view, Budget budget) {
    const Gauge& gauge = view.gauges.at(static_cast<std::size_t>(budget));
    alarms::Fullness found{budget, set.value(), fullness_of(gauge)};
    std::uint64_t most = 0;
    for (const OwnerUsage& owner : view.owners) {
        const auto one = std::ranges::find(owner.holdings, budget, &Holding::budget);
        if (one != owner.holdings.end() && one->held > most) {
            most = one->held;
            found.owner = owner.owner;
            found.owner_percent = percent_of(one->held, gauge.total);
            found.member = one->largest;
            found.member_percent = percent_of(one->largest_held, gauge.total);
        }
    }
    return found;
}

alarms::Fullness nearness_to_quota(const std::string& owner, Budget budget, const HoldingSum& sum) {
    const std::uint64_t of_all = percent_of(sum.held, sum.quota.max);
    const std::uint64_t of_one = percent_of(sum.largest_held, sum.quota.member_max);
    return {.budget = budget,
            .percent = std::max(of_all, of_one),
            .owner = owner,
            .member = sum.largest,
            .member_percent = percent_of(sum.largest_held, sum.held),
            .per_device = of_one > of_all};
}

using Labels = std::vector<prometheus::ClientMetric::Label>;
using Family = prometheus::MetricFamily;

Family gauge_family(const char* called, const char* help) {
    return {called, help, prometheus::MetricType::Gauge, {}};
}

void put_sample(Family& family, Labels labels, std::uint64_t value, double unit = 1) {
    prometheus::ClientMetric& sample = family.metric.emplace_back();
    sample.label = std::move(labels);
    sample.gauge.value = static_cast<double>(value) / unit;
}

// By the label of each. Prometheus takes an empty label for none.
std::map<std::string, const HoldingSum*> owners_in_metrics(const Summary& summary, Budget budget) {
    using Entry = std::pair<const std::string*, const HoldingSum*>;
    std::vector<Entry> all;
    for (const OwnerSum& owner : summary.owners) {
        if (const auto found = owner.budgets.find(budget); found != owner.budgets.end()) {
            all.emplace_back(&owner.owner, &found->second);
        }
    }
    std::map<std::string, const HoldingSum*> chosen;
    const auto choose = [&](auto rank) {
        std::ranges::stable_sort(all, std::greater{}, rank);
        for (std::size_t i = 0; i < std::min(all.size(), kOwnersInMetricsMax); ++i) {
            chosen.emplace(all[i].first->empty() ? "(none)" : one_line(*all[i].first),
                           all[i].second);
        }
    };
    choose([](const Entry& one) { return one.second->held; });
    std::erase_if(all, [](const Entry& one) { return one.second->quota.max == kNoLimit; });
    choose([](const Entry& one) { return percent_of(one.second->held, one.second->quota.max); });
    return chosen;
}

}  // namespace

Summary summary_of(const Views& views, const Quotas& quotas) {
    Summary summary;
    std::array<double, kBudgets> fullest{};
    std::map<std::string, OwnerSum> owners;
    for (std::size_t i = 0; i < views.parts.size(); ++i) {
        add_gauges(views.answered[i], views.parts[i], summary, fullest);
        for (const OwnerUsage& one : views.parts[i].owners) {
            if (!one.holdings.empty()) {
                add_holdings(one, owners[one.owner]);
            }
        }
    }
    for (const auto& [owner, quota] : quotas) {
        OwnerSum& sum = owners[owner];
        for (const Allowance& one : quota->budgets) {
            sum.budgets[one.budget].quota = one;
        }
    }
    for (auto& [owner, sum] : owners) {
        sum.owner = owner;
        for (auto& [budget, holding] : sum.budgets) {
            const double share = part_of(holding.held, scale_of(summary, budget));
            sum.share = std::max(sum.share, share);
            holding.nearness = std::max({share, part_of(holding.held, holding.quota.max),
                                         part_of(holding.largest_held, holding.quota.member_max)});
        }
        summary.owners.push_back(std::move(sum));
    }
    std::ranges::stable_sort(summary.owners, std::greater{}, &OwnerSum::share);
    return summary;
}

alarms::UsageState state_of(const Views& views, const Summary& summary) {
    alarms::UsageState state;
    for (std::size_t at = 0; at < views.parts.size(); ++at) {
        const UsageView& view = views.parts[at];
        for (std::size_t i = 0; i < std::min(kBudgets, view.gauges.size()); ++i) {
            const auto budget = static_cast<Budget>(i);
            if (fullness_of(view.gauges[i]) != 0 &&
                (budget == Budget::kStreamBytes ||
                 summary.budgets.at(i).fullest == views.answered[at])) {
                state.budgets.push_back(largest_in(views.answered[at], view, budget));
            }
        }
    }
    for (const OwnerSum& owner : summary.owners) {
        for (const auto& [budget, sum] : owner.budgets) {
            if (auto one = nearness_to_quota(owner.owner, budget, sum); one.percent != 0) {
                state.quotas.push_back(std::move(one));
            }
        }
    }
    std::ranges::stable_sort(state.quotas, std::greater{}, &alarms::Fullness::percent);
    state.quotas.resize(std::min(state.quotas.size(), kQuotasInAlarmsMax));
    return state;
}

std::string metrics_of(const Views& views, const Summary& summary) {
    Family used = gauge_family("causeway_budget_used",
                               "What all owners hold of a budget, as a count or in bytes");
    Family limit =
        gauge_family("causeway_budget_limit", "The limits of all sets together. Labels: budget");
    Family fullest =
        gauge_family("causeway_budget_fullest_ratio",
                     "How full the fullest set is, where 1 is its limit. Labels: budget");
    Family held = gauge_family("causeway_owner_used",
                               "What an owner holds of a budget. Labels: budget, owner");
    Family quota =
        gauge_family("causeway_owner_quota", "An owner's quota of a budget. Labels: budget, owner");
    Family missing = gauge_family("causeway_usage_missing_sets",
                                  "Sets that did not answer, and that the sums of budgets lack");
    put_sample(missing, {}, views.missing.size());
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const auto budget = static_cast<Budget>(i);
        const prometheus::ClientMetric::Label label{"budget", std::string(name(budget))};
        const BudgetSum& sum = summary.budgets.at(i);
        put_sample(used, {label}, sum.gauge.total);
        if (sum.fullest && sum.gauge.limit != kNoLimit) {
            put_sample(limit, {label}, sum.gauge.limit);
            put_sample(fullest, {label}, sum.fullest_percent, 100);
        }
        for (const auto& [owner, holding] : owners_in_metrics(summary, budget)) {
            put_sample(held, {label, {"owner", owner}}, holding->held);
            if (holding->quota.max != kNoLimit) {
                put_sample(quota, {label, {"owner", owner}}, holding->quota.max);
            }
        }
    }
    return prometheus::TextSerializer().Serialize({used, limit, fullest, held, quota, missing});
}

}  // namespace causeway::usage
