#include "gateway/admin/usage/allowances.h"

#include <algorithm>
#include <array>
#include <utility>

namespace causeway::usage {
namespace {

using Amounts = std::array<std::uint64_t, kBudgets>;

const OwnerUsage& owner_of_view(const UsageView& view, const std::string& owner) {
    static const OwnerUsage nobody;
    const auto found = std::ranges::lower_bound(view.owners, owner, {}, &OwnerUsage::owner);
    return found != view.owners.end() && found->owner == owner ? *found : nobody;
}

// A divided set cannot say how much of what it counts is its own.
Amounts surely_held(const UsageView& view, const std::string& owner) {
    Amounts held{};
    if (!view.counts_orphaned_rows) {
        for (const Holding& one : owner_of_view(view, owner).holdings) {
            held.at(static_cast<std::size_t>(one.budget)) = one.held;
        }
    }
    return held;
}

struct Reckoning {
    const auth::Quota& quota;
    bool changed = false;
    bool whole = false;
    Amounts total{};

    // Whether a set that has `has` must get `wanted` of the quota `of`.
    [[nodiscard]] bool matters(const Allowance& of, std::uint64_t has, std::uint64_t wanted) const {
        const std::uint64_t slack = of.max / kSlackParts;
        const std::uint64_t held = total.at(static_cast<std::size_t>(of.budget));
        const bool exact = changed || is_hub_wide(of.budget) || of.max == kNoLimit ||
                           of.max - std::min(of.max, held) <= slack;
        return std::max(has, wanted) - std::min(has, wanted) > (exact ? 0 : slack);
    }

    void order(GroupId set, const UsageView& view, std::vector<Order>& orders) const {
        const std::vector<Allowance>& has = owner_of_view(view, quota.owner).allowances;
        const Amounts own = surely_held(view, quota.owner);
        std::vector<Allowance> wanted = quota.budgets;
        bool differs = has.size() != wanted.size();
        for (Allowance& one : wanted) {
            const Allowance of = one;
            const auto old = std::ranges::find(has, one.budget, &Allowance::budget);
            if (of.max != kNoLimit && !is_hub_wide(of.budget)) {
                const auto at = static_cast<std::size_t>(of.budget);
                one.max -= std::min(of.max, total.at(at) - own.at(at));
                if (!whole && !changed && old != has.end()) {
                    one.max = std::min(one.max, old->max);
                }
            }
            differs = differs || old == has.end() || old->member_max != one.member_max ||
                      matters(of, old->max, one.max);
        }
        if (differs) {
            orders.push_back({set, {quota.owner, std::move(wanted)}});
        }
    }
};

}  // namespace

bool is_whole(const Views& views) {
    return views.missing.empty() &&
           std::ranges::none_of(views.parts, &UsageView::counts_orphaned_rows);
}

std::vector<Order> orders_for(const Quotas& quotas, const Owners& changed, const Views& views) {
    std::vector<Order> orders;
    const bool whole = is_whole(views);
    for (const auto& [owner, quota] : quotas) {
        Reckoning reckoning{*quota, changed.contains(owner), whole};
        for (const UsageView& view : views.parts) {
            std::ranges::transform(reckoning.total, surely_held(view, owner),
                                   reckoning.total.begin(), std::plus{});
        }
        for (std::size_t i = 0; i < views.parts.size(); ++i) {
            reckoning.order(views.answered[i], views.parts[i], orders);
        }
    }
    for (std::size_t i = 0; i < views.parts.size(); ++i) {
        for (const OwnerUsage& one : views.parts[i].owners) {
            if (!one.allowances.empty() && !quotas.contains(one.owner)) {
                orders.push_back({views.answered[i], {one.owner, {}}});
            }
        }
    }
    return orders;
}

}  // namespace causeway::usage
