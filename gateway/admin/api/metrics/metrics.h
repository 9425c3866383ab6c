// GET /metrics: what the node and the gateway count, in the Prometheus text format. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/node/node.h"
#include "core/base/latency.h"
#include "core/io/process.h"
#include "gateway/admin/api/guard/guard.h"
#include "gateway/admin/api/devices/register_api.h"
#include "gateway/devices/server/shard.h"
#include "gateway/queues/push/status.h"

namespace causeway::api {

// What a node may use.
struct Allowance {
    double processors = 0;
    std::uint64_t memory_bytes = 0;
    std::uint64_t disk_free_bytes = 0;
    std::uint64_t disk_total_bytes = 0;
};

std::string render_api(const ApiLatencies& latencies);
std::string render_build(const std::string& version, std::uint32_t level);
std::string render_process(const io::ProcessStatus& process,
                           std::optional<std::uint64_t> open_descriptors,
                           const Allowance& allowance);
// The metrics that were released in other units than Prometheus's base units.
std::string render_old_names(const node::NodeStatus& node);
// Who was refused at the API's door, and what devices registered.
struct EnrolmentCounters;
std::string render_access(const RefusedCounters& refused, const RegisterCounters& registered,
                          const EnrolmentCounters& enrolled);
std::string render_push(const push::Status& push);
std::string render_metrics(const node::NodeStatus& node, const net::ShardStatus& gateway);

}  // namespace causeway::api
