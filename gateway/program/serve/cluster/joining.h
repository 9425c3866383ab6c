// How `causeway serve` becomes a member of a cluster by itself, and how a gateway that comes and
// goes (cluster.gateways_leave_after_s) stops being one. Main thread.
#pragma once

#include <optional>
#include <string>

#include "cluster/members/join.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

// The options with which this node asks to join. Error: its certificate, key or CA cannot be used.
Result<node::JoinOptions> join_options(const Config& config);

// Effect: a node with seeds and a new data directory asks them until it is a member, and answers
// the probes meanwhile. A founder gives up soon unless it hears that the cluster exists. Returns
// nullopt if the hub is to start now, and else the exit status of the process.
[[nodiscard]] std::optional<int> join_by_itself(const Config& config);

// Effect: Node::stop(). A gateway that comes and goes first leaves the cluster, in at most 5 s.
void leave_and_stop(node::Node& node, const Config& config);

// For NodeOptions::cut_off.
[[noreturn]] void end_cut_off_gateway(const std::string& line);

}  // namespace causeway::root
