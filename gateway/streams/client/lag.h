// Figures for people from a Survey: the sums of streams, and the lag of consumer groups. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "core/streaming/cursor.h"
#include "gateway/streams/client/catalog.h"
#include "gateway/streams/client/groups.h"

namespace causeway::partitions {

// Null: the partition's stream was deleted, or its set did not answer.
[[nodiscard]] inline const streaming::PartitionStatus* status_in(const Survey& survey,
                                                                 streaming::PartitionId id) {
    const auto found = std::partition_point(survey.partitions.begin(), survey.partitions.end(),
                                            [id](const auto& one) { return one.id < id; });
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

// The number of records from `offset` on. Those that compaction has removed may still count.
[[nodiscard]] inline std::uint64_t lag_of(const streaming::PartitionStatus& partition,
                                          streaming::Offset offset) {
    const streaming::Offset from = std::clamp(offset, partition.start, partition.end);
    std::uint64_t left_out = 0;
    for (const streaming::Leap& leap : partition.leaps) {
        left_out +=
            std::clamp(leap.to, from, partition.end) - std::clamp(leap.from, from, partition.end);
    }
    return std::min(streaming::cursor::offsets_between(from + left_out, partition.end),
                    partition.counts.retained);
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
