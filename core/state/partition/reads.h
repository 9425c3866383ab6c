// Answers queries about streams. It changes nothing, and reads no batch. Apply thread only.
#pragma once

#include <cstdint>

#include "core/state/partition/partitions.h"
#include "core/state/table/read_plan.h"
#include "core/streaming/query.h"

namespace causeway::state {

[[nodiscard]] RecordReadPlan plan_stream_read(const streaming::Query& query,
                                              const StreamDefinitions& definitions,
                                              const Partitions& partitions, const Context& context);

// Returns an offset before which no record has this timestamp or a later one.
[[nodiscard]] streaming::Offset offset_by_time(const Partitions& partitions,
                                               const Partition& partition, std::uint64_t timestamp);

}  // namespace causeway::state
