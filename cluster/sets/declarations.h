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
                 const StateLimits& applied_limits)
        : set_(set), view_(view), capturing_(capturing), applied_limits_(applied_limits) {}

    // Effect: all is to be proposed anew, because the replica's role has changed.
    void reset(bool is_new_term);
    void propose_layout();
    void propose_queues();
    // Proposes what apply decides by: the limits, and the events that the rules ask for.
    void propose_limits();
    void notice_new_rules();
    // Effect: proposes what must come before the rules' records: the level, and the declarations.
    void prepare_streams();
    // Effect: proposes `command` if this node leads and has not proposed it as the current leader.
    void announce(const Announce& command);

private:
    [[nodiscard]] bool all_know(std::uint32_t level) const;

    SetReplica& set_;
    NodeView& view_;
    CapturingRouter& capturing_;
    const StateLimits& applied_limits_;
    std::uint64_t prepared_ =
        0;  // the Router::generation() for which this leader has run prepare_streams()
    std::optional<StateLimits> proposed_limits_;  // by this leader
    std::uint32_t proposed_level_ = 0;            // in this term; it may not be applied yet
    std::uint64_t announced_ = 0;                 // the last number announced by this leader
};

}  // namespace causeway::node
