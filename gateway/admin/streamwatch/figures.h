// What metrics and alarms are told of all streams and consumer groups. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "gateway/admin/alarms/sources.h"
#include "gateway/streams/client/catalog.h"
#include "gateway/streams/client/groups.h"

namespace causeway::streamwatch {

// The most streams, and the most pairs of a group and a stream, in metrics. The largest are kept.
inline constexpr std::size_t kSeriesMax = 500;

struct Census {
    std::vector<partitions::StreamPtr> streams{};
    partitions::GroupList groups{};
    partitions::Survey survey{};
};

struct Figures {
    alarms::StreamsState state{};
    std::string metrics{};  // in the Prometheus text format
};

[[nodiscard]] Figures figures_of(const Census& census, absl::FunctionRef<GroupId(Slot)> owner,
                                 std::uint64_t set_bytes_max);

}  // namespace causeway::streamwatch
