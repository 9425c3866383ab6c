#include "core/state/table/budgets.h"

#include <bit>
#include <utility>

#include "core/keyed/model.h"
#include "core/queue/queue.h"
#include "core/streaming/group.h"
#include "core/streaming/model.h"

namespace causeway::state {
namespace {

// A member whose usage is longer than the claimant's by more bits than this holds over four times
// as much. Its usage does not count against the claimant.
constexpr std::size_t kSimilarSizeBits = 2;

std::int64_t headroom_between(std::uint64_t limit, std::uint64_t used) {
    constexpr std::uint64_t kMost = std::uint64_t{1} << 62U;
    return static_cast<std::int64_t>(std::min(limit, kMost)) - static_cast<std::int64_t>(used);
}

std::uint64_t held_by(const Context& context, const Account& account, Budget budget,
                      std::uint64_t total) {
    return account.owner.empty() ? total - std::min(total, context.ledger.owned(budget))
                                 : account[budget].held;
}

// Returns the total usage of the members whose own usage has more bits than `digits`.
std::uint64_t held_above(const LedgerLine& line, std::size_t digits) {
    std::uint64_t held = 0;
    for (std::size_t i = digits + 1; i < line.held_by_bit_width.size(); ++i) {
        held += line.held_by_bit_width[i];
    }
    return held;
}

// Returns the total usage of the tenants that hold more than `little`, without the claimant's.
std::uint64_t held_by_large_owners(const Context& context, const Claim& claim,
                                   std::uint64_t little) {
    std::uint64_t large = 0;
    const auto add = [&](const Account& account) {
        const std::uint64_t held = held_by(context, account, claim.budget, claim.total);
        large += held > little && &account != &claim.account ? held : 0;
    };
    add(context.ledger.find({}));
    for (const auto& [owner, account] : context.ledger.all()) {
        if (!owner.empty()) {
            add(account);
        }
    }
    return large;
}

OwnerUsage usage_of_owner(const Context& context, const Account& account,
                          const std::vector<Gauge>& gauges) {
    OwnerUsage usage{std::string(account.owner), {}, account.allowances()};
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const auto budget = static_cast<Budget>(i);
        const LedgerLine& line = account[budget];
        if (const std::uint64_t held = held_by(context, account, budget, gauges[i].total)) {
            usage.holdings.push_back(
                {budget, held, line.largest_held == 0 ? std::string() : line.largest,
                 line.largest_held,
                 room_for(context, {budget, gauges[i].total, account, line.largest_held})});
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
            return keyed::kBirthsBudget.keys_max;
        case Budget::kBirthBytes:
            return keyed::kBirthsBudget.bytes_max;
    }
    return 0;
}

std::int64_t headroom_in_share(const Context& context, const Claim& claim, std::uint64_t need) {
    const std::uint64_t limit = limit_of(context, claim.budget);
    if (context.below_level_21() || limit == kNoLimit) {
        return headroom_between(limit, claim.total);
    }
    const LedgerLine& line = claim.account[claim.budget];
    const std::uint64_t held =
        std::min(claim.total, held_by(context, claim.account, claim.budget, claim.total));
    const std::size_t alike = std::bit_width(claim.member_held + need) + kSimilarSizeBits;
    const std::uint64_t own = held - std::min(held, held_above(line, alike));
    std::uint64_t others = claim.total - own;
    // Messages that cannot be refused may have taken large tenants far beyond the limit. That
    // excess is not taken out of the reserve.
    if (const std::uint64_t little = limit / kReserveParts; others > limit && own < little) {
        const std::uint64_t large =
            held_by_large_owners(context, claim, little) +
            held_above(line, std::max<std::size_t>(alike, std::bit_width(little)));
        others -= std::min(others, large - std::min(large, limit));
    }
    return headroom_between(limit, own + others - others / (kReserveParts + 1));
}

std::int64_t headroom_in_quota(const Claim& claim) {
    const LedgerLine& line = claim.account[claim.budget];
    return std::min(
        headroom_between(line.max, line.held),
        headroom_between(claim.is_whole ? kNoLimit : line.member_max, claim.member_held));
}

std::uint64_t TransientBudget::held_by_member(std::string_view tenant_member) const {
    const auto found = members_.find(tenant_member);
    return found == members_.end() ? 0 : found->second;
}

void TransientBudget::acquire(std::string_view tenant_member) {
    const std::uint64_t held = held_by_member(tenant_member);
    update_usage(tenant_member, {held, held + 1});
}

void TransientBudget::release(std::string_view tenant_member) {
    const std::uint64_t held = held_by_member(tenant_member);
    update_usage(tenant_member, {held, held - 1});
}

void TransientBudget::update_usage(std::string_view tenant_member, Change change) {
    const auto owner = owners_.try_emplace(std::string(owner_in(tenant_member))).first;
    LedgerLine& line = owner->second;
    const auto from = static_cast<std::size_t>(std::bit_width(change.before));
    const auto to = static_cast<std::size_t>(std::bit_width(change.after));
    line.held_by_bit_width.resize(std::max(line.held_by_bit_width.size(), to + 1));
    line.held_by_bit_width[from] -= change.before;
    line.held_by_bit_width[to] += change.after;
    line.held += change.after - change.before;
    total_ += change.after - change.before;
    if (line.held == 0) {
        owners_.erase(owner);
    }
    if (change.after == 0) {
        members_.erase(members_.find(tenant_member));
    } else {
        members_.insert_or_assign(std::string(tenant_member), change.after);
    }
}

bool TransientBudget::has_capacity(std::string_view tenant_member, std::uint64_t limit) const {
    const auto owner = owners_.find(owner_in(tenant_member));
    const std::size_t alike = std::bit_width(held_by_member(tenant_member) + 1) + kSimilarSizeBits;
    const std::uint64_t own =
        owner == owners_.end() ? 0 : owner->second.held - held_above(owner->second, alike);
    return fair_room({total_, limit}, own) != 0;
}

ResultCode set_quota(Context& context, const SetQuota& command) {
    if (context.below_level_21() || command.owner.empty() ||
        command.owner != owner_in(command.owner)) {
        return ResultCode::kInvalid;
    }
    context.ledger.set_quota(command);
    return ResultCode::kOk;
}

UsageView usage_of(const Context& context, const std::array<std::uint64_t, kBudgets>& totals) {
    UsageView view;
    view.divided = static_cast<bool>(context.half.other);
    for (std::size_t i = 0; i < kBudgets; ++i) {
        const auto budget = static_cast<Budget>(i);
        view.gauges.push_back(
            {std::max(totals[i], context.ledger.entered(budget)), limit_of(context, budget)});
    }
    std::vector<std::pair<double, const Account*>> ranked{{2, &context.ledger.find({})}};
    for (const auto& [owner, account] : context.ledger.all()) {
        double part = account.allowances().empty() ? 0 : 2;
        for (std::size_t i = 0; i < kBudgets; ++i) {
            part = std::max(part, static_cast<double>(account.lines[i].held) /
                                      static_cast<double>(view.gauges[i].total + 1));
        }
        if (!owner.empty()) {
            ranked.emplace_back(part, &account);
        }
    }
    std::ranges::stable_sort(ranked, std::greater(), [](const auto& one) { return one.first; });
    ranked.resize(std::min(ranked.size(), UsageView::kOwnersMax));
    for (const auto& [part, account] : ranked) {
        if (OwnerUsage usage = usage_of_owner(context, *account, view.gauges);
            !usage.holdings.empty() || !usage.allowances.empty()) {
            view.owners.push_back(std::move(usage));
        }
    }
    std::ranges::sort(view.owners, {}, &OwnerUsage::owner);
    return view;
}

}  // namespace causeway::state
