// The figures of the overview: those of one node, and their sum over the cluster. Pure.
#pragma once

#include <cstdint>

#include "gateway/admin/live/answers.h"

namespace causeway::net {
struct ShardStatus;
}
namespace causeway::node {
struct NodeStatus;
}

namespace causeway::live {

inline constexpr std::uint64_t kSampleEveryMs = 10'000;
inline constexpr std::uint64_t kSamplesMax = 360;

// A node's counts at one time.
[[nodiscard]] Json reading_of(const node::NodeStatus& node, const net::ShardStatus& gateway,
                              std::uint64_t uptime_ms);
// The reading with the rates and the fsync latency since an earlier one; null stands for the start.
[[nodiscard]] Json figures_of(Json reading, const Json& earlier);
// One point of the charts.
[[nodiscard]] Json sample_of(const Json& figures, std::uint64_t time_ms);

// `cluster` and `alarms` are the bodies of GET /v1/cluster and /v1/alarms.
[[nodiscard]] Json overview_of(const Json& cluster, const Json& alarms, const Answers& figures);
// Each node has answered {"time_ms", "samples"}, by its own clock.
[[nodiscard]] Json charts_of(const Answers& samples, std::uint64_t now_ms);

}  // namespace causeway::live
