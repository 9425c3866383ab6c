// Which node is replaced next, and whether it may stop now. It is worked out here, from the answer
// to GET /v1/cluster, and not by the nodes, so that it works while all of them still run an older
// program. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace causeway::root {

struct Handover {
    std::uint32_t set = 0;  // 0: the control group
    std::string to;
    bool operator==(const Handover&) const = default;
};

struct StopPlan {
    std::vector<std::string> waits_for;  // why the cluster is not at full strength
    std::vector<Handover> handovers;     // of what the node leads
    bool interrupts = false;             // some group has no majority without it
};

// The node with this name or number; null: there is none.
const nlohmann::json* find_node(const nlohmann::json& view, const std::string& name);
// The newest among `own` and the versions that the nodes run.
std::string newest_version(const nlohmann::json& view, const std::string& own);

// The nodes that answer and run another version, in the order in which to replace them.
std::vector<std::string> nodes_to_replace(const nlohmann::json& view, const std::string& version);

// What it takes to stop node `name`; if `name` is empty, only `waits_for` is set. Leaderships go to
// nodes that run `version` if there are any, so that each moves as seldom as possible.
StopPlan plan_stop(const nlohmann::json& view, const std::string& name, const std::string& version);

// The cluster's level and where its upgrade stands, as lines; empty if the node does not say.
std::string level_text(const nlohmann::json& view);

}  // namespace causeway::root
