// What the leader of the control group knows of growth, for alarms and metrics. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/members/growth.h"

namespace causeway::alarms {

struct GrowthFacts {
    node::GrowthProgress progress{};  // without sets: this node has not looked
    std::vector<node::GrowthAdvice> advice{};
    std::uint32_t failed_tries = 0;
    MonoMs moved_at = 0;
    MonoMs still_ms = 0;  // how long growth has made no progress

    // Effect: replaces `progress`, and notes whether it has moved.
    void advance(node::GrowthProgress next, MonoMs now);
    // In the Prometheus text format.
    [[nodiscard]] std::string metrics() const;
};

}  // namespace causeway::alarms
