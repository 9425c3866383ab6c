// The leader of a mirror: it fetches the parent's committed entries (mirror_feed.h), and logs each
// in an entry of its own. One fetch is in flight at a time, and none while Raft's window is full.
//
// It asks the parent's leader. If that is unknown, silent or lacks the entries, it asks all other
// nodes in turn, since a child must be born even if its parent never has a leader again.
//
// Deterministic; the child's lane only. It lives for as long as the replica leads a mirror.
#pragma once

#include <deque>
#include <optional>

#include "cluster/sets/node_view.h"
#include "core/message/split.h"
#include "core/replica/replica.h"

namespace causeway::node {

class MirrorFollower {
public:
    // `split` must always be the status that the child has applied.
    MirrorFollower(replica::Replica& child, const SplitStatus& split, const NodeView& view)
        : child_(child), split_(split), view_(view), proposed_(split.followed) {}

    void take(NodeId from, const wire::ParentEntries& given);
    // Proposes the fetched entries, and asks for more. Call before each Replica::drain().
    void propose_and_fetch();
    // Returns whether the next entry has long been compacted on every replica that has answered.
    [[nodiscard]] bool stranded() const;

private:
    [[nodiscard]] bool is_connected(NodeId node) const;
    void begin_round();
    void try_next_node();

    replica::Replica& child_;
    const SplitStatus& split_;
    const NodeView& view_;
    Index proposed_;                   // the last proposed entry, as an index of the parent's log
    std::deque<SharedBytes> waiting_;  // the entries after `proposed_`, from one answer
    NodeId leader_;                    // of the parent, when the round began
    std::deque<NodeId> nodes_to_ask_;  // the nodes to ask, in order
    MonoMs round_at_ = 0;
    std::optional<MonoMs> asked_at_;
    MonoMs next_round_at_ = 0;  // after a round in which nobody had anything
    std::optional<MonoMs> compacted_since_;
};

}  // namespace causeway::node
