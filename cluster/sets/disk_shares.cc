#include "cluster/sets/disk_shares.h"

#include <algorithm>
#include <array>
#include <bit>

#include "core/message/level.h"
#include "core/message/usage.h"

namespace causeway::node {
namespace {

using state::DiskBytes;

constexpr std::uint64_t kAssumedDiskBytes = 128ULL << 30;
// Each kind of backlog may hold this fraction of the pool, however full the others are.
constexpr std::uint64_t kGuaranteedShareDivisor = 64;
// Backlogs may always hold this much, since smaller ones do not cause a shortage of space.
constexpr std::uint64_t kShortageBacklogBytesMin = 256U << 20;
// An outbox or a cover may hold so much however full the others are.
constexpr std::uint64_t kSinkOrCoverBytesMin = 8U << 20;
constexpr std::uint64_t kUnreachableLimit = 1ULL << 50;

using BacklogKind = std::uint64_t DiskBytes::*;
constexpr std::array<BacklogKind, 7> kBacklogKinds{
    &DiskBytes::inboxes, &DiskBytes::outboxes,      &DiskBytes::streams, &DiskBytes::queues,
    &DiskBytes::covers,  &DiskBytes::peer_channels, &DiskBytes::parked};

std::uint64_t subtract_or_zero(std::uint64_t all, std::uint64_t taken) {
    return all - std::min(all, taken);
}

// Rounds down by less than a 64th. Each change of a limit is an entry in the log, so small ones are
// left out.
std::uint64_t round_down(std::uint64_t bytes) {
    const std::uint64_t step = std::max<std::uint64_t>(std::bit_floor(bytes) / 64, 1);
    return std::max<std::uint64_t>(bytes - bytes % step, 1);
}

// Each sink has the same limit, and so has each covered set. Each may take 31/32 of what the others
// leave, so any number of them fit together, and a full one leaves room for the others.
std::uint64_t limit_per_sink_or_cover(std::uint64_t allowed, std::uint64_t used) {
    const std::uint64_t most =
        std::min(allowed - allowed / 32, 31 * subtract_or_zero(allowed, used));
    return std::max(round_down(most), kSinkOrCoverBytesMin);
}

// Returns the limit for a kind of backlog that drops when it is full. The limit stays a little
// above what the set holds, so neither another kind's growth nor a smaller disk deletes messages.
std::uint64_t limit_without_drops(std::uint64_t allowed, std::uint64_t held, std::uint64_t logged) {
    return std::max(round_down(allowed), std::min(logged, round_down(held + held / 32)));
}

DiskBytes backlogs_in(const SetDiskUsage& set) {
    DiskBytes held = set.used;
    held.queues = subtract_or_zero(held.queues, held.parked);
    held.streams = subtract_or_zero(held.streams, held.deletable_stream_bytes);
    return held;
}

// Returns the other backlogs' bytes, rounded coarsely so that ordinary traffic changes no limit.
std::uint64_t coarse_usage(std::uint64_t pool, std::uint64_t others) {
    return others - others % std::max<std::uint64_t>(pool / 256, 1);
}

// Deletable stream records may fill the space that no backlog needs. All sets share it equally.
std::uint64_t capacity_with_spare_records(std::uint64_t pool, const DiskBytes& all,
                                          const DiskBytes& own, std::uint64_t sets) {
    const std::uint64_t others =
        subtract_or_zero(total_backlog_bytes(all) + all.deletable_stream_bytes,
                         own.streams + own.deletable_stream_bytes);
    const std::uint64_t unused =
        subtract_or_zero(pool, coarse_usage(pool, total_backlog_bytes(all)));
    return std::max(
        subtract_or_zero(pool, coarse_usage(pool, others)),
        coarse_usage(pool, own.streams) + std::max(unused / sets, pool / kGuaranteedShareDivisor));
}

// Inboxes drop messages only while they are the largest kind of backlog, and only in the sets that
// hold most of them. Those sets also give up capacity to a smaller set whose inboxes run short.
void choose_inboxes_that_drop(const DiskBytes& all, DiskUsageBySet& sets) {
    const bool is_largest = std::ranges::all_of(
        kBacklogKinds, [&all](BacklogKind kind) { return all.*kind <= all.inboxes; });
    std::uint64_t most = 0;
    for (const auto& [id, set] : sets) {
        most = std::max(most, set.used.inboxes);
    }
    const auto holds_most = [most](const SetDiskUsage& set) {
        return set.used.inboxes >= most - most / 8;
    };
    const bool one_is_short = std::ranges::any_of(sets, [&holds_most](const auto& one) {
        const SetDiskUsage& set = one.second;
        return !holds_most(set) && set.used.inboxes > set.allowed.inboxes - set.allowed.inboxes / 8;
    });
    for (auto& [id, set] : sets) {
        const std::uint64_t held = set.used.inboxes;
        set.allowed.inboxes_evict = is_largest && holds_most(set) && held > set.allowed.inboxes / 2;
        set.allowed.inbox_bytes_protected =
            set.allowed.inboxes_evict && one_is_short ? held - held / 16 : kUnreachableLimit;
    }
}

StateLimits limits_of_shares(const SetDiskUsage& set, const StateLimits& logged) {
    const DiskAllowance& allowed = set.allowed;
    const DiskBytes& used = set.used;
    StateLimits limits;
    limits.inbox.bytes_max = kUnreachableLimit;
    limits.all_inboxes_bytes_max =
        limit_without_drops(allowed.inboxes, std::min(used.inboxes, allowed.inbox_bytes_protected),
                            logged.all_inboxes_bytes_max);
    limits.outbox.bytes_max = limit_per_sink_or_cover(allowed.outboxes, used.outboxes);
    limits.streams_bytes_max = round_down(allowed.streams);
    limits.queues_bytes_max = round_down(allowed.queues + used.parked);  // It covers parking too.
    limits.cover_bytes_max = limit_per_sink_or_cover(allowed.covers, used.covers);
    limits.parked_bytes_max =
        std::max(limit_without_drops(allowed.parked, used.parked, logged.parked_bytes_max),
                 kSinkOrCoverBytesMin);
    limits.peer.bytes_max = round_down(allowed.peer_channels);
    limits.peer.messages_max = kUnreachableLimit;
    return limits;
}

}  // namespace

std::uint64_t pool_bytes_of(const NodeDiskBudget& plan) {
    const std::uint64_t disk = plan.disk_bytes == 0 ? kAssumedDiskBytes : plan.disk_bytes;
    // The log seldom reaches its bound, so a hub also works on a disk that is smaller than that.
    return std::max(subtract_or_zero(disk, plan.log_and_reserve_bytes), disk / 4) / 32 * 25;
}

DiskAllowance allowance_of_sole_set(const NodeDiskBudget& plan) {
    DiskUsageBySet alone{{GroupId(1), {}}};
    divide_disk(plan, alone);
    return alone.begin()->second.allowed;
}

DiskBytes total_backlogs_by_kind(const DiskUsageBySet& sets) {
    DiskBytes all;
    for (const auto& [id, set] : sets) {
        const DiskBytes held = set.duplicates_other_set ? DiskBytes{} : backlogs_in(set);
        for (const BacklogKind kind : kBacklogKinds) {
            all.*kind += held.*kind;
        }
        all.deletable_stream_bytes += held.deletable_stream_bytes;
    }
    return all;
}

std::uint64_t total_backlog_bytes(const DiskBytes& backlogs) {
    std::uint64_t sum = 0;
    for (const BacklogKind kind : kBacklogKinds) {
        sum += backlogs.*kind;
    }
    return sum;
}

void divide_disk(const NodeDiskBudget& plan, DiskUsageBySet& sets) {
    const std::uint64_t whole = pool_bytes_of(plan);
    const std::uint64_t refusing =
        plan.scarce_disk_backlog_bytes_max == 0
            ? whole
            : std::min(whole,
                       std::max(plan.scarce_disk_backlog_bytes_max, kShortageBacklogBytesMin));
    const DiskBytes all = total_backlogs_by_kind(sets);
    for (auto& [id, set] : sets) {
        const DiskBytes own = backlogs_in(set);
        const auto of_others = [copied = set.duplicates_other_set](std::uint64_t sum,
                                                                   std::uint64_t held) {
            return copied ? sum : sum - held;
        };
        for (const BacklogKind kind : kBacklogKinds) {
            const bool refuses = kind == &DiskBytes::queues || kind == &DiskBytes::outboxes ||
                                 kind == &DiskBytes::streams;
            const std::uint64_t pool = refuses ? refusing : whole;
            const std::uint64_t others =
                coarse_usage(pool, of_others(total_backlog_bytes(all), own.*kind));
            set.allowed.*kind = std::max(fair_capacity({others, pool}, 0),
                                         pool / kGuaranteedShareDivisor / sets.size());
        }
        if (const std::uint64_t ways = plan.peer_channel_bytes_max; ways != kLimitFromDiskSize) {
            const std::uint64_t kept = ways / 4 / sets.size();
            set.allowed.peer_channels = std::max(
                subtract_or_zero(ways, of_others(all.peer_channels, own.peer_channels)), kept);
        }
        if (own.deletable_stream_bytes != 0) {
            set.allowed.streams = std::min(
                set.allowed.streams, capacity_with_spare_records(refusing, all, own, sets.size()));
        }
    }
    choose_inboxes_that_drop(all, sets);
}

StateLimits fill_in_limits_from_disk_share(StateLimits wanted, const StateLimits& logged,
                                           const SetDiskUsage& set) {
    const StateLimits derived = limits_of_shares(set, logged);
    const auto derive = [](std::uint64_t& limit, std::uint64_t by_disk) {
        limit = limit == kLimitFromDiskSize ? by_disk : limit;
    };
    wanted.inboxes_yield =
        wanted.all_inboxes_bytes_max != kLimitFromDiskSize || set.allowed.inboxes_evict;
    wanted.queues_bytes_max = std::min(wanted.queues_bytes_max, derived.queues_bytes_max);
    derive(wanted.inbox.bytes_max, derived.inbox.bytes_max);
    derive(wanted.all_inboxes_bytes_max, derived.all_inboxes_bytes_max);
    derive(wanted.outbox.bytes_max, derived.outbox.bytes_max);
    derive(wanted.streams_bytes_max, derived.streams_bytes_max);
    derive(wanted.cover_bytes_max, derived.cover_bytes_max);
    derive(wanted.peer.bytes_max, derived.peer.bytes_max);
    derive(wanted.peer.messages_max, derived.peer.messages_max);
    derive(wanted.parked_bytes_max, derived.parked_bytes_max);
    return wanted;
}

void reset_limits_unknown_to_level(StateLimits& wanted) {
    if (wanted.level < kLevelOfOnePool) {
        wanted.inboxes_yield = StateLimits{}.inboxes_yield;
    }
    if (wanted.level < kLevelOfWrittenAges) {
        wanted.session_abandoned_after_s = StateLimits{}.session_abandoned_after_s;
    }
}

StateLimits limits_of_sole_set(StateLimits configured, const NodeDiskBudget& plan) {
    configured.level = kLevel;
    return fill_in_limits_from_disk_share(configured, {}, {.allowed = allowance_of_sole_set(plan)});
}

}  // namespace causeway::node
