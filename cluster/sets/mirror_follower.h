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
        : child_replica_(child),
          split_status_(split),
          node_view_(view),
          last_proposed_parent_index_(split.followed) {}

    void on_parent_entries(NodeId from, const wire::ParentEntries& given);
    // Proposes the fetched entries, and asks for more. Call before each Replica::drain().
    void propose_and_fetch();
    // Returns whether the next entry has long been compacted on every replica that has answered.
    [[nodiscard]] bool needs_compacted_entries() const;

private:
    [[nodiscard]] bool is_connected(NodeId node) const;
    void restart_from_parent_leader();
    void try_next_node();

    replica::Replica& child_replica_;
    const SplitStatus& split_status_;
    const NodeView& node_view_;
    Index last_proposed_parent_index_;
    std::deque<SharedBytes> fetched_entries_;  // They are not proposed yet.
    NodeId parent_leader_;                     // It led the parent when the asking began.
    std::deque<NodeId> nodes_to_ask_;
    MonoMs asking_round_started_at_ = 0;
    std::optional<MonoMs> fetch_sent_at_;
    MonoMs next_asking_round_at_ = 0;  // It is set when no node had entries.
    std::optional<MonoMs> entries_compacted_since_;
};

}  // namespace causeway::node
