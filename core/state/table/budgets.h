// Decides whether a holder may have more of a budget that the set's clients share
// (INV-fair-share, docs/decisions/0072-owners.md). Below kLevelOfOwners only the limit counts.
// Apply thread only.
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

// These two say how much more the claimant may have, by its share and by its quota. Below 0 it is
// beyond that. `need` only serves to tell its size.
[[nodiscard]] std::int64_t slack_of_share(const Context& context, const Claim& claim,
                                          std::uint64_t need = 0);
[[nodiscard]] std::int64_t slack_of_quota(const Claim& claim);

[[nodiscard]] inline std::uint64_t room_for(const Context& context, const Claim& claim) {
    return static_cast<std::uint64_t>(
        std::max<std::int64_t>(std::min(slack_of_share(context, claim), slack_of_quota(claim)), 0));
}
// With a `need` of 0: whether it is still within its share and its quota.
[[nodiscard]] inline bool admits(const Context& context, const Claim& claim, std::uint64_t need) {
    return std::min(slack_of_share(context, claim, need), slack_of_quota(claim)) >=
           static_cast<std::int64_t>(need);
}
// The same for a budget of which the ledger has the total, and whose owners have no members.
[[nodiscard]] inline Claim claim_of(const Context& context, Budget budget,
                                    std::string_view holder) {
    return {budget, context.ledger.entered(budget), context.ledger.find(holder)};
}

// The shares of a budget whose places are held only for seconds. It has no quotas, and so no line
// in the ledger. Whoever holds the places enters them again when it loads.
class PlaceShares {
public:
    void take(std::string_view holder);
    // Precondition: the holder has taken one.
    void give_back(std::string_view holder);
    // Whether the holder may take one more, by the rule of fair_room().
    [[nodiscard]] bool has_room(std::string_view holder, std::uint64_t limit) const;
    [[nodiscard]] std::uint64_t total() const { return total_; }

private:
    [[nodiscard]] std::uint64_t of_member(std::string_view holder) const;
    void enter(std::string_view holder, Change change);

    std::map<std::string, LedgerLine, std::less<>> owners_;
    std::map<std::string, std::uint64_t, std::less<>> members_;
    std::uint64_t total_ = 0;
};

// Applies kQuota.
ResultCode set_quota(Context& context, const SetQuota& command);

// `totals` need only have the budgets of which the ledger lacks what has no owner.
[[nodiscard]] UsageView usage_of(const Context& context,
                                 const std::array<std::uint64_t, kBudgets>& totals);

}  // namespace causeway::state
