// The parent's end of a mirror: any replica gives its committed entries to the mirror's leader
// (mirror_follower.h). The parent's leader also learns from the fetches how far the mirror is, and
// so when its log may be compacted, and when to divide.
//
// Deterministic; the parent's lane only.
#pragma once

#include <map>
#include <optional>

#include "cluster/sets/node_view.h"
#include "core/message/split.h"
#include "core/replica/replica.h"

namespace causeway::node {

class MirrorFeed {
public:
    // `split` must always be the status that the parent has applied.
    MirrorFeed(const replica::Replica& parent, const SplitStatus& split, const NodeView& view)
        : parent_replica_(parent), split_status_(split), node_view_(view) {}

    // Keeps the fetch for answer_due_fetches(). Returns what the leader must propose because of it.
    [[nodiscard]] std::optional<Split> on_fetch(NodeId from, const wire::FetchEntries& fetch);
    void answer_due_fetches();  // Call it after each Replica::drain().
    // For the next second, on_fetch() asks to divide the set once the mirror has caught up.
    void request_division();
    // Call when the replica's role has changed, or the split is given up.
    void cancel_division() { division_requested_until_ = 0; }

private:
    struct PendingFetch {
        wire::FetchEntries fetch{};
        MonoMs received_at = 0;
    };

    [[nodiscard]] wire::ParentEntries read_entries_for(const wire::FetchEntries& fetch) const;
    [[nodiscard]] bool is_mirror_caught_up(Index followed);

    const replica::Replica& parent_replica_;
    const SplitStatus& split_status_;
    const NodeView& node_view_;
    std::map<NodeId, PendingFetch> pending_fetches_;  // the last fetch of each node
    MonoMs division_requested_until_ = 0;
    Index sampled_commit_index_;
    MonoMs commit_sampled_at_ = 0;
    MonoMs compaction_allowed_at_ = 0;
};

}  // namespace causeway::node
