// What the leader of a set logs about the node's configuration: the layout, the limits, the format
// level, and the queues and streams of the rules. Each is proposed once per leadership.
// Deterministic; its lane's loop only.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/sets/capturing_router.h"
#include "cluster/sets/node_view.h"

namespace causeway::node {

class SetReplica;

class ConfigurationProposer {
public:
    ConfigurationProposer(SetReplica& set, NodeView& view, CapturingRouter& capturing,
                          const StateLimits& applied_limits, std::uint32_t& proposed_level)
        : set_replica_(set),
          node_view_(view),
          capturing_router_(capturing),
          applied_limits_(applied_limits),
          proposed_level_(proposed_level) {}

    void propose_founding_slot_map();
    void propose_declared_queues();
    // Proposes the set's limits and level, and the events that the rules ask for, if they changed.
    void propose_limits();
    void propose_what_new_rules_need();
    // Proposes the limits and the streams of new rules, which must precede those rules' records.
    void propose_declared_streams();
    void propose_alarm_if_newer(const Announce& command);

private:
    SetReplica& set_replica_;
    NodeView& node_view_;
    CapturingRouter& capturing_router_;
    const StateLimits& applied_limits_;
    std::uint32_t& proposed_level_;                // The replica keeps it for the whole Raft term.
    std::uint64_t proposed_rules_generation_ = 0;  // It is a Router::generation().
    std::optional<StateLimits> proposed_limits_;
    std::uint64_t last_proposed_alarm_number_ = 0;
};

}  // namespace causeway::node
