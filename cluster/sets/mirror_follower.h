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
    // `split`: always what the child has applied.
    MirrorFollower(replica::Replica& child, const SplitStatus& split, const NodeView& view)
        : child_(child), split_(split), view_(view), proposed_(split.followed) {}

    void take(NodeId from, const wire::ParentEntries& given);
    // Effect: proposes the fetched entries, and asks for more. Call before each Replica::drain().
    void go_on();
    // For a long while, replicas have said that the next entry is compacted, and none has had it.
    [[nodiscard]] bool stranded() const;

private:
    [[nodiscard]] bool is_there(NodeId node) const;
    void begin_round();
    void pass_on();

    replica::Replica& child_;
    const SplitStatus& split_;
    const NodeView& view_;
    Index proposed_;                   // the last proposed entry, as an index of the parent's log
    std::deque<SharedBytes> waiting_;  // the entries after `proposed_`, from one answer
    NodeId leader_;                    // of the parent, when the round began
    std::deque<NodeId> round_;         // the nodes to ask, in order
    MonoMs round_at_ = 0;
    std::optional<MonoMs> asked_at_;
    MonoMs rests_until_ = 0;  // after a round in which nobody had anything
    std::optional<MonoMs> compacted_since_;
};

}  // namespace causeway::node
