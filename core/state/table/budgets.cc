#include "core/state/table/budgets.h"

#include <bit>
#include <utility>

#include "core/keyed/model.h"
#include "core/queue/queue.h"
#include "core/streaming/group.h"
#include "core/streaming/model.h"

namespace causeway::state {
namespace {

// A device, queue or stream whose usage has over this many more bits than the claimant's holds over
// four times as much. Its usage does not count against the claimant.
constexpr std::size_t kSimilarSizeBits = 2;

std::int64_t headroom_between(std::uint64_t limit, std::uint64_t used) {
    constexpr std::uint64_t kMost = std::uint64_t{1} << 62U;
    return static_cast<std::int64_t>(std::min(limit, kMost)) - static_cast<std::int64_t>(used);
}

std::uint64_t usage_of_account(const Context& context, const OwnerAccount& account, Budget budget,
                               std::uint64_t total) {
    return account.owner.empty() ? total - std::min(total, context.ledger.usage_of_owners(budget))
                                 : account[budget].used;
}

// Returns the total usage of the owner's devices, queues or streams whose own usage has more bits
// than `digits`.
std::uint64_t usage_of_larger_members(const BudgetUsage& line, std::size_t digits) {
    std::uint64_t held = 0;
    for (std::size_t i = digits + 1; i < line.member_usage_by_size_class.size(); ++i) {
        held += line.member_usage_by_size_class[i];
    }
    return held;
}

// Returns the total usage of the owners that hold more than `little`, without the claimant's.
std::uint64_t usage_of_large_owners(const Context& context, const BudgetClaim& claim,
                                    std::uint64_t little) {
    std::uint64_t large = 0;
    const auto add = [&](const OwnerAccount& account) {
        const std::uint64_t held =
            usage_of_account(context, account, claim.budget, claim.whole_set_usage);
        large += held > little && &account != &claim.account ? held : 0;
    };
    add(context.ledger.find_account({}));
    for (const auto& [owner, account] : context.ledger.accounts()) {
        if (!owner.empty()) {
            add(account);
        }
    }
    return large;
}

OwnerUsage usage_view_of_owner(const Context& context, const OwnerAccount& account,
                               const std::vector<Gauge>& gauges) {
    OwnerUsage usage{std::string(account.owner), {}, account.quotas()};
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const auto budget = static_cast<Budget>(i);
        const BudgetUsage& line = account[budget];
        if (const std::uint64_t held =
                usage_of_account(context, account, budget, gauges[i].total)) {
            usage.holdings.push_back(
                {budget, held, line.largest_member_usage == 0 ? std::string() : line.largest_member,
                 line.largest_member_usage,
                 capacity_left_for(context,
                                   {budget, gauges[i].total, account, line.largest_member_usage})});
        }
    }
    return usage;
}

}  // namespace

std::uint64_t limit_of(const Context& context, Budget budget) {
    const StateLimits& limits = context.meta.limits;
    const bool higher = !context.below_level_21();
    switch (budget) {
        case Budget::kRetainedMessages:
            return limits.retained.messages_max;
        case Budget::kRetainedBytes:
            return limits.retained.bytes_max;
        case Budget::kDevices:
            return limits.records.count_max;
        case Budget::kDeviceBytes:
        case Budget::kShadowBytes:
            return limits.records.bytes_max;
        case Budget::kSessions:
            return limits.sessions_max;
        case Budget::kInboxBytes:
            return limits.all_inboxes_bytes_max;
        case Budget::kStreamBytes:
            return limits.streams_bytes_max;
        case Budget::kGroups:
            return streaming::group::kGroupsMax;
        case Budget::kGroupMemberBytes:
        case Budget::kOffsetBytes:
            return streaming::group::kSetBytesMax;
        case Budget::kQueueBytes:
            return limits.queues_bytes_max;
        case Budget::kTopics:
            return mq::kTopicsMax;
        case Budget::kQueues:
            return mq::kQueuesMax;
        case Budget::kStreams:
            return higher ? streaming::kStreamsMax : streaming::kEarlierStreamsMax;
        case Budget::kPartitions:
            return higher ? streaming::kAllPartitionsMax : streaming::kEarlierPartitionsMax;
        case Budget::kBirths:
            return keyed::kSparkplugBirthsBudget.keys_max;
        case Budget::kBirthBytes:
            return keyed::kSparkplugBirthsBudget.bytes_max;
    }
    return 0;
}

std::int64_t headroom_in_fair_share(const Context& context, const BudgetClaim& claim,
                                    std::uint64_t need) {
    const std::uint64_t limit = limit_of(context, claim.budget);
    if (context.below_level_21() || limit == kNoLimit) {
        return headroom_between(limit, claim.whole_set_usage);
    }
    const BudgetUsage& line = claim.account[claim.budget];
    const std::uint64_t held =
        std::min(claim.whole_set_usage,
                 usage_of_account(context, claim.account, claim.budget, claim.whole_set_usage));
    const std::size_t alike = std::bit_width(claim.claimant_usage + need) + kSimilarSizeBits;
    const std::uint64_t own = held - std::min(held, usage_of_larger_members(line, alike));
    std::uint64_t others = claim.whole_set_usage - own;
    // Messages that cannot be refused may have taken large owners far beyond the limit. That
    // excess is not taken out of the reserve.
    if (const std::uint64_t little = limit / kReserveParts; others > limit && own < little) {
        const std::uint64_t large =
            usage_of_large_owners(context, claim, little) +
            usage_of_larger_members(line, std::max<std::size_t>(alike, std::bit_width(little)));
        others -= std::min(others, large - std::min(large, limit));
    }
    return headroom_between(limit, own + others - others / (kReserveParts + 1));
}

std::int64_t headroom_in_quota(const BudgetClaim& claim) {
    const BudgetUsage& line = claim.account[claim.budget];
    return std::min(headroom_between(line.owner_quota, line.used),
                    headroom_between(claim.is_for_whole_owner ? kNoLimit : line.member_quota,
                                     claim.claimant_usage));
}

std::uint64_t ShortTermFairBudget::units_of_member(std::string_view owner_and_member) const {
    const auto found = units_by_member_.find(owner_and_member);
    return found == units_by_member_.end() ? 0 : found->second;
}

void ShortTermFairBudget::acquire(std::string_view owner_and_member) {
    const std::uint64_t held = units_of_member(owner_and_member);
    update_usage(owner_and_member, {held, held + 1});
}

void ShortTermFairBudget::release(std::string_view owner_and_member) {
    const std::uint64_t held = units_of_member(owner_and_member);
    update_usage(owner_and_member, {held, held - 1});
}

void ShortTermFairBudget::update_usage(std::string_view owner_and_member, UsageChange change) {
    const auto owner = usage_by_owner_.try_emplace(std::string(owner_in(owner_and_member))).first;
    BudgetUsage& line = owner->second;
    const auto from = static_cast<std::size_t>(std::bit_width(change.before));
    const auto to = static_cast<std::size_t>(std::bit_width(change.after));
    line.member_usage_by_size_class.resize(
        std::max(line.member_usage_by_size_class.size(), to + 1));
    line.member_usage_by_size_class[from] -= change.before;
    line.member_usage_by_size_class[to] += change.after;
    line.used += change.after - change.before;
    total_units_ += change.after - change.before;
    if (line.used == 0) {
        usage_by_owner_.erase(owner);
    }
    if (change.after == 0) {
        units_by_member_.erase(units_by_member_.find(owner_and_member));
    } else {
        units_by_member_.insert_or_assign(std::string(owner_and_member), change.after);
    }
}

bool ShortTermFairBudget::has_capacity(std::string_view owner_and_member,
                                       std::uint64_t limit) const {
    const auto owner = usage_by_owner_.find(owner_in(owner_and_member));
    const std::size_t alike =
        std::bit_width(units_of_member(owner_and_member) + 1) + kSimilarSizeBits;
    const std::uint64_t own =
        owner == usage_by_owner_.end()
            ? 0
            : owner->second.used - usage_of_larger_members(owner->second, alike);
    return fair_capacity({total_units_, limit}, own) != 0;
}

ResultCode set_quota(Context& context, const SetQuota& command) {
    if (context.below_level_21() || command.owner.empty() ||
        command.owner != owner_in(command.owner)) {
        return ResultCode::kInvalid;
    }
    context.ledger.set_quota(command);
    return ResultCode::kOk;
}

UsageView usage_view_of_owners(const Context& context,
                               const std::array<std::uint64_t, kBudgets>& totals) {
    UsageView view;
    view.counts_orphaned_rows = static_cast<bool>(context.half.other);
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const auto budget = static_cast<Budget>(i);
        view.gauges.push_back(
            {std::max(totals[i], context.ledger.total_usage(budget)), limit_of(context, budget)});
    }
    std::vector<std::pair<double, const OwnerAccount*>> ranked{
        {2, &context.ledger.find_account({})}};
    for (const auto& [owner, account] : context.ledger.accounts()) {
        double part = account.quotas().empty() ? 0 : 2;
        for (std::size_t i = 0; i < kBudgets; ++i) {
            part = std::max(part, static_cast<double>(account.usage_by_budget[i].used) /
                                      static_cast<double>(view.gauges[i].total + 1));
        }
        if (!owner.empty()) {
            ranked.emplace_back(part, &account);
        }
    }
    std::ranges::stable_sort(ranked, std::greater(), [](const auto& one) { return one.first; });
    ranked.resize(std::min(ranked.size(), UsageView::kOwnersMax));
    for (const auto& [part, account] : ranked) {
        if (OwnerUsage usage = usage_view_of_owner(context, *account, view.gauges);
            !usage.holdings.empty() || !usage.allowances.empty()) {
            view.owners.push_back(std::move(usage));
        }
    }
    std::ranges::sort(view.owners, {}, &OwnerUsage::owner);
    return view;
}

}  // namespace causeway::state
