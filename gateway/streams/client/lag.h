// Figures for people from a Survey: the sums of streams, and the lag of consumer groups. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "gateway/streams/client/catalog.h"
#include "gateway/streams/client/groups.h"

namespace causeway::partitions {

// Null: the partition's stream was deleted, or its set did not answer.
[[nodiscard]] inline const streaming::PartitionStatus* status_in(const Survey& survey,
                                                                 streaming::PartitionId id) {
    const auto found =
        std::ranges::lower_bound(survey.partitions, id, {}, &streaming::PartitionStatus::id);
    return found != survey.partitions.end() && found->id == id ? &*found : nullptr;
}

[[nodiscard]] inline std::map<streaming::Id, streaming::RecordCounts> counts_by_stream(
    const Survey& survey) {
    std::map<streaming::Id, streaming::RecordCounts> counts;
    for (const streaming::PartitionStatus& partition : survey.partitions) {
        counts[partition.id.stream] += partition.counts;
    }
    return counts;
}

// The time from which the partitions have all their records; 0: they have none.
[[nodiscard]] inline SetMs reach_of(const Survey& survey) {
    SetMs oldest = 0;
    SetMs whole_from = 0;
    for (const streaming::PartitionStatus& one : survey.partitions) {
        if (one.oldest_at != 0 && (oldest == 0 || one.oldest_at < oldest)) {
            oldest = one.oldest_at;
        }
        if (one.counts.expired + one.counts.deleted != 0) {
            whole_from = std::max(whole_from, one.oldest_at == 0 ? one.newest_at : one.oldest_at);
        }
    }
    return oldest == 0 ? 0 : std::max(oldest, whole_from);
}

// The records that the group has not read, with all of each partition in which it has no offset.
[[nodiscard]] inline std::uint64_t unread_by(const group::Description& consumers,
                                             const Survey& survey) {
    std::uint64_t unread = 0;
    for (const streaming::PartitionStatus& one : survey.partitions) {
        const auto at =
            std::ranges::lower_bound(consumers.positions, one.id, {}, &group::Position::partition);
        const bool has_offset = at != consumers.positions.end() && at->partition == one.id;
        unread += lag_of(one, has_offset ? first_unread(*at) : 0);
    }
    return unread;
}

// Only partitions for which the group has committed count.
[[nodiscard]] inline std::map<streaming::Id, std::uint64_t> lag_by_stream(
    const group::Description& consumers, const Survey& survey) {
    std::map<streaming::Id, std::uint64_t> lags;
    for (const group::Position& position : consumers.positions) {
        if (const auto* status = status_in(survey, position.partition)) {
            lags[position.partition.stream] += lag_of(*status, position.offset);
        }
    }
    return lags;
}

}  // namespace causeway::partitions
