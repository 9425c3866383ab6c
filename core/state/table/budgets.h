// Decides whether a tenant or member may have more of a shared budget (INV-fair-share,
// docs/decisions/0072-owners.md). Below level 21 only the limit counts. Apply thread only.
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

struct Claim {
    Budget budget;
    std::uint64_t total;  // that the set holds of it
    const Account& account;
    std::uint64_t member_held = 0;  // by the device, queue or stream that asks
    bool is_whole = false;  // The owner asks for all its members, so no member's quota applies.
};

[[nodiscard]] std::uint64_t limit_of(const Context& context, Budget budget);

// These two return how much more the claimant may have, by its share and by its quota. The result
// is negative if it is beyond that. `need` only decides its size class.
[[nodiscard]] std::int64_t headroom_in_share(const Context& context, const Claim& claim,
                                             std::uint64_t need = 0);
[[nodiscard]] std::int64_t headroom_in_quota(const Claim& claim);

[[nodiscard]] inline std::uint64_t room_for(const Context& context, const Claim& claim) {
    return static_cast<std::uint64_t>(std::max<std::int64_t>(
        std::min(headroom_in_share(context, claim), headroom_in_quota(claim)), 0));
}
// Returns whether the claimant may have `need` more, within both its share and its quota.
[[nodiscard]] inline bool admits(const Context& context, const Claim& claim, std::uint64_t need) {
    return std::min(headroom_in_share(context, claim, need), headroom_in_quota(claim)) >=
           static_cast<std::int64_t>(need);
}
// Returns a claim to a budget whose total is in the ledger, and whose tenants have no members.
[[nodiscard]] inline Claim claim_of(const Context& context, Budget budget,
                                    std::string_view tenant_member) {
    return {budget, context.ledger.entered(budget), context.ledger.find(tenant_member)};
}

// Shares out a budget whose units are held only for seconds. It has no quotas, and so no line in
// the ledger. The part that holds the units acquires them again when it loads.
class TransientBudget {
public:
    void acquire(std::string_view tenant_member);
    // Releases one unit. Precondition: the tenant or member has acquired one.
    void release(std::string_view tenant_member);
    // Returns whether the tenant or member may acquire one more unit, by the rule of fair_room().
    [[nodiscard]] bool has_capacity(std::string_view tenant_member, std::uint64_t limit) const;
    [[nodiscard]] std::uint64_t total() const { return total_; }

private:
    [[nodiscard]] std::uint64_t held_by_member(std::string_view tenant_member) const;
    void update_usage(std::string_view tenant_member, Change change);

    std::map<std::string, LedgerLine, std::less<>> owners_;
    std::map<std::string, std::uint64_t, std::less<>> members_;
    std::uint64_t total_ = 0;
};

ResultCode set_quota(Context& context, const SetQuota& command);

// Returns every tenant's usage. `totals` is needed where the ledger lacks usage without a tenant.
[[nodiscard]] UsageView usage_of(const Context& context,
                                 const std::array<std::uint64_t, kBudgets>& totals);

}  // namespace causeway::state
