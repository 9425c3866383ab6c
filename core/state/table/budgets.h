// Decides whether an owner, or a member of it (a device, user, queue or stream), may have more of a
// shared budget (INV-fair-share, docs/decisions/0072-owners.md). Below level 21 only the limit
// counts. Apply thread only.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/state/table/context.h"

namespace causeway::state {

struct BudgetClaim {
    Budget budget;
    std::uint64_t whole_set_usage;
    const OwnerAccount& account;
    std::uint64_t claimant_usage = 0;  // The asking device, queue or stream uses this much.
    bool is_for_whole_owner = false;   // If this is set, no member's quota applies.
};

[[nodiscard]] std::uint64_t limit_of(const Context& context, Budget budget);

// These two return how much more the claimant may have, by its share and by its quota. The result
// is negative if it is beyond that. `need` only decides its size class.
[[nodiscard]] std::int64_t headroom_in_fair_share(const Context& context, const BudgetClaim& claim,
                                                  std::uint64_t need = 0);
[[nodiscard]] std::int64_t headroom_in_quota(const BudgetClaim& claim);

[[nodiscard]] inline std::uint64_t capacity_left_for(const Context& context,
                                                     const BudgetClaim& claim) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(
        std::min(headroom_in_fair_share(context, claim), headroom_in_quota(claim)), 0));
}
[[nodiscard]] inline bool is_within_share_and_quota(const Context& context,
                                                    const BudgetClaim& claim, std::uint64_t need) {
    return std::min(headroom_in_fair_share(context, claim, need), headroom_in_quota(claim)) >=
           static_cast<std::int64_t>(need);
}
// Returns a claim to a budget whose total is in the ledger, and that is counted only for whole
// owners.
[[nodiscard]] inline BudgetClaim claim_for_owner(const Context& context, Budget budget,
                                                 std::string_view owner_and_member) {
    return {budget, context.ledger.total_usage(budget),
            context.ledger.find_account(owner_and_member)};
}

// Shares out a budget whose units are held only for seconds. It has no quotas, and so is not in
// the ledger. The part that holds the units acquires them again when it loads.
class ShortTermFairBudget {
public:
    void acquire(std::string_view owner_and_member);
    // Releases one unit. Precondition: the owner or member has acquired one.
    void release(std::string_view owner_and_member);
    // Returns whether the owner or member may acquire one more unit, by the rule of
    // fair_capacity().
    [[nodiscard]] bool has_capacity(std::string_view owner_and_member, std::uint64_t limit) const;
    [[nodiscard]] std::uint64_t total_units() const { return total_units_; }

private:
    [[nodiscard]] std::uint64_t units_of_member(std::string_view owner_and_member) const;
    void update_usage(std::string_view owner_and_member, UsageChange change);

    std::map<std::string, BudgetUsage, std::less<>> usage_by_owner_;
    std::map<std::string, std::uint64_t, std::less<>> units_by_member_;
    std::uint64_t total_units_ = 0;
};

ResultCode set_quota(Context& context, const SetQuota& command);

// Returns every owner's usage. `totals` is needed where the ledger lacks usage without an owner.
[[nodiscard]] UsageView usage_view_of_owners(const Context& context,
                                             const std::array<std::uint64_t, kBudgets>& totals);

}  // namespace causeway::state
