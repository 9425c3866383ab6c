// The sinks as one node sees them, and as the whole cluster does. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "cluster/control/model.h"
#include "core/message/output.h"
#include "gateway/admin/api/nodes/questions.h"
#include "gateway/http/json_body.h"
#include "rules/runner/sink_health.h"

namespace causeway::rulewatch {

using api::Json;

// An object with a member for each sink. `outboxes` are those of the sets that the node leads.
[[nodiscard]] Json own_sinks(std::span<const rules::SinkConfig> configs,
                             std::span<const rules::SinkHealth> healths,
                             std::span<const QueueStatus> outboxes, std::uint64_t wall_ms);

// Each node says {"sinks": own_sinks(), "leads": [sets]}. A sink that no rule file has any more is
// listed while it is owed something, or is paused by one of the `documents`. Only
// `for_operator` has the paths of URLs and what receivers have said of messages.
[[nodiscard]] Json whole_sinks(const std::vector<api::NodeSays>& said,
                               std::span<const GroupId> sets, const control::Documents& documents,
                               bool for_operator = false);

}  // namespace causeway::rulewatch
