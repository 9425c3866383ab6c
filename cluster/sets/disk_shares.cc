#include "cluster/sets/disk_shares.h"

#include <algorithm>
#include <bit>
#include <initializer_list>

#include "core/message/level.h"

namespace causeway::node {
namespace {

using state::DiskBytes;

constexpr std::uint64_t kUnknownDiskBytes = 128ULL << 30;
// A start reads all that waits in inboxes.
constexpr std::uint64_t kInboxShareMax = 32ULL << 30;
// An outbox or a cover may hold so much however full the others are.
constexpr std::uint64_t kOneOfManyBytesMin = 8U << 20;
constexpr std::uint64_t kNeverReached = 1ULL << 50;

std::uint64_t left_of(std::uint64_t all, std::uint64_t taken) { return all - std::min(all, taken); }

// Rounds down by less than a 64th. Each change of a limit is an entry in the log, so small ones are
// left out.
std::uint64_t in_steps(std::uint64_t bytes) {
    const std::uint64_t step = std::max<std::uint64_t>(std::bit_floor(bytes) / 64, 1);
    return std::max<std::uint64_t>(bytes - bytes % step, 1);
}

// Each sink has the same limit, and so has each covered set. None may hold more than is still free,
// so any number of them fit together, and a full one leaves room for the others.
std::uint64_t for_one_of_many(std::uint64_t allowed, std::uint64_t used) {
    return std::max(in_steps(std::min(allowed / 2, left_of(allowed, used))), kOneOfManyBytesMin);
}

// A limit falls only to an eighth above what the set holds, and follows as that drains. So an
// upgrade, a split or a leader with a smaller disk makes no inbox and no stream full.
std::uint64_t sparing(std::uint64_t allowed, std::uint64_t used, std::uint64_t logged) {
    return std::max(in_steps(allowed), std::min(logged, in_steps(used + used / 8)));
}

// These are the numbers of version 1.11. Its leaders would lower any higher ones and evict.
StateLimits limits_before_shares(const DiskPlan& plan) {
    const std::uint64_t disk = plan.disk_bytes;
    const std::uint64_t sets = std::max<std::uint32_t>(plan.founding_sets, 1);
    StateLimits limits;
    limits.inbox.bytes_max = 256U << 20;
    limits.all_inboxes_bytes_max =
        (disk == 0 ? kInboxShareMax : std::min(disk / 4, kInboxShareMax)) / sets;
    limits.outbox.bytes_max =
        std::max(disk / 8 / std::min<std::uint64_t>(sets, 8), limits.outbox.bytes_max);
    return limits;
}

StateLimits limits_of_shares(const SetOnDisk& set, const StateLimits& logged) {
    const DiskBytes& allowed = set.allowed;
    const DiskBytes& used = set.used;
    StateLimits limits;
    limits.inbox.bytes_max = kNeverReached;
    limits.all_inboxes_bytes_max =
        sparing(allowed.inboxes, used.inboxes, logged.all_inboxes_bytes_max);
    limits.outbox.bytes_max = for_one_of_many(allowed.outboxes, used.outboxes);
    // The defaults of these two bound the time of a snapshot and of a hand-back.
    limits.streams_bytes_max = sparing(std::min(allowed.streams, limits.streams_bytes_max),
                                       used.streams, logged.streams_bytes_max);
    limits.cover_bytes_max =
        std::min(for_one_of_many(allowed.covers, used.covers), limits.cover_bytes_max);
    limits.parked_bytes_max =
        std::max(sparing(allowed.parked, used.parked, logged.parked_bytes_max), kOneOfManyBytesMin);
    limits.peer.bytes_max = in_steps(allowed.ways);
    limits.peer.messages_max = kNeverReached;
    return limits;
}

}  // namespace

// What has no share is left for queues, retained messages, devices and the store's compactions.
DiskBytes shares_of(const DiskPlan& plan) {
    const std::uint64_t disk = plan.disk_bytes == 0 ? kUnknownDiskBytes : plan.disk_bytes;
    const std::uint64_t ways = plan.ways_bytes_max == kByDisk ? disk / 16 : plan.ways_bytes_max;
    // The log seldom reaches its bound, so a hub also works on a disk that is smaller than that.
    const std::uint64_t rest = std::max(left_of(disk, plan.kept_bytes + ways), disk / 4);
    return {.inboxes = std::min(rest / 4, kInboxShareMax),
            .outboxes = rest / 4,
            .streams = rest / 4,
            .covers = rest / 16,
            .ways = ways,
            .parked = rest / 32};
}

void divide_disk(const DiskPlan& plan, SetsOnDisk& sets) {
    const DiskBytes shares = shares_of(plan);
    for (const auto kind : {&DiskBytes::inboxes, &DiskBytes::outboxes, &DiskBytes::streams,
                            &DiskBytes::covers, &DiskBytes::ways, &DiskBytes::parked}) {
        const std::uint64_t kept = shares.*kind / 4 / std::max<std::uint64_t>(sets.size(), 1);
        const auto taken_by = [&](const SetOnDisk& set) {
            return set.copied ? kept : std::max(set.used.*kind, kept);
        };
        std::uint64_t taken = 0;
        for (const auto& [id, set] : sets) {
            taken += taken_by(set);
        }
        for (auto& [id, set] : sets) {
            set.allowed.*kind = std::max(left_of(shares.*kind, taken - taken_by(set)), kept);
        }
    }
}

StateLimits limits_by_disk(StateLimits wanted, const StateLimits& logged, const DiskPlan& plan,
                           const SetOnDisk& set) {
    const StateLimits derived = wanted.level < kLevelOfBackpressure ? limits_before_shares(plan)
                                                                    : limits_of_shares(set, logged);
    const auto derive = [](std::uint64_t& limit, std::uint64_t by_disk) {
        limit = limit == kByDisk ? by_disk : limit;
    };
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

std::uint64_t limit_of_scarce_queues(const StateLimits& logged, const SetOnDisk& set) {
    constexpr std::uint64_t kLeastBytes = 256U << 20;
    const bool is_set = logged.queues_bytes_max != StateLimits{}.queues_bytes_max;
    return is_set ? logged.queues_bytes_max : std::max(set.used.queues, kLeastBytes);
}

void reset_later_limits(StateLimits& wanted) {
    if (wanted.level == 0) {
        wanted.all_inboxes_bytes_max = StateLimits{}.all_inboxes_bytes_max;
    }
    if (wanted.level < kLevelOfParking) {
        wanted.parked_bytes_max = StateLimits{}.parked_bytes_max;
    }
    if (wanted.level < kLevelOfCovers) {
        wanted.cover_bytes_max = StateLimits{}.cover_bytes_max;
    }
    if (wanted.level < kLevelOfFoldedInterests) {
        wanted.peer.unfolded_filters_max = StateLimits{}.peer.unfolded_filters_max;
    }
}

StateLimits highest_limits(StateLimits configured, const DiskPlan& plan) {
    configured.level = kLevel;
    return limits_by_disk(configured, {}, plan, {.allowed = shares_of(plan)});
}

}  // namespace causeway::node
