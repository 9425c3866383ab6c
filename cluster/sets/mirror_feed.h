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
    // `split`: always what the parent has applied.
    MirrorFeed(const replica::Replica& parent, const SplitStatus& split, const NodeView& view)
        : parent_(parent), split_(split), view_(view) {}

    // Effect: keeps the fetch for answer(). Returns what the leader proposes because of it.
    [[nodiscard]] std::optional<Split> take(NodeId from, const wire::FetchEntries& fetch);
    // Effect: answers the fetches that need not wait any longer. Call after each Replica::drain().
    void answer();
    // Effect: for a moment, take() divides if it hears that the mirror is close behind.
    void want_division();
    // Call when the replica's role has changed, or the split is given up.
    void forget_division() { wanted_until_ = 0; }

private:
    struct Question {
        wire::FetchEntries fetch{};
        MonoMs at = 0;
    };

    [[nodiscard]] wire::ParentEntries read(const wire::FetchEntries& fetch) const;
    [[nodiscard]] bool is_close_behind(Index followed);

    const replica::Replica& parent_;
    const SplitStatus& split_;
    const NodeView& view_;
    std::map<NodeId, Question> questions_;  // the last fetch of each node
    MonoMs wanted_until_ = 0;
    Index mark_;  // what was committed at marked_at_
    MonoMs marked_at_ = 0;
    MonoMs released_at_ = 0;
};

}  // namespace causeway::node
