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

class Declarations {
public:
    Declarations(SetReplica& set, NodeView& view, CapturingRouter& capturing,
                 const StateLimits& applied_limits, std::uint32_t& proposed_level)
        : set_(set),
          view_(view),
          capturing_(capturing),
          applied_limits_(applied_limits),
          proposed_level_(proposed_level) {}

    void propose_layout();
    void propose_queues();
    // Proposes the set's limits and level, and the events that the rules ask for, if they changed.
    void propose_limits();
    void propose_for_new_rules();
    // Proposes the limits and the streams of new rules, which must precede those rules' records.
    void propose_streams();
    // Proposes `command` unless this leadership has proposed its number or a higher one.
    void announce(const Announce& command);

private:
    SetReplica& set_;
    NodeView& view_;
    CapturingRouter& capturing_;
    const StateLimits& applied_limits_;
    std::uint32_t& proposed_level_;  // in this term, which may have had an earlier leadership
    std::uint64_t proposed_generation_ = 0;  // the Router::generation() whose streams are proposed
    std::optional<StateLimits> proposed_limits_;
    std::uint64_t last_announced_ = 0;
};

}  // namespace causeway::node
