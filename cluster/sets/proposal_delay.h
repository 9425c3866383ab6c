// Keeps a leader's open entry back while all in it is batched work
// (docs/decisions/0069-batching.md), so that the commands of all gateway loops and the items of all
// sets share one entry and one fsync for each beat. Anything else that is added sends the entry at
// once. The sets of a lane have one deadline. Deterministic; the lane's loop only.
#pragma once

#include <cstddef>

#include <absl/functional/function_ref.h>

#include "cluster/sets/node_view.h"
#include "core/replica/replica.h"

namespace causeway::node {

class ProposalDelay {
public:
    ProposalDelay(const replica::Replica& replica, NodeView& view)
        : replica_(replica), node_view_(view) {}

    // Both run `add`, which adds to the open entry. A gateway's batch waits for the other loops'
    // batches of the same beat. Items and acknowledgements of other sets wait for the next beat.
    using AppendToEntry = absl::FunctionRef<void()>;
    void add_commands(bool batched, AppendToEntry add);
    void add_peer_traffic(bool batched, AppendToEntry add) {
        add_with_deadline(batched ? node_view_.batching.beat_ms : 0, add);
    }

    // Returns whether the last frame of a gateway was a batch, so that its effects may wait too.
    [[nodiscard]] bool is_batching() const { return last_frame_was_batch_; }
    [[nodiscard]] bool is_delaying_open_entry();

private:
    void add_with_deadline(MonoMs delay_ms, AppendToEntry add);

    const replica::Replica& replica_;
    NodeView& node_view_;
    std::size_t delayable_entry_bytes_ =
        0;  // The open entry had this size when all of it could wait.
    bool last_frame_was_batch_ = false;
};

}  // namespace causeway::node
