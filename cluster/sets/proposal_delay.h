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
        : replica_(replica), view_(view) {}

    // Both run `add`, which adds to the open entry. A gateway's batch waits for the other loops'
    // batches of the same beat. Items and acknowledgements of other sets wait for the next beat.
    using Add = absl::FunctionRef<void()>;
    void add_commands(bool batched, Add add);
    void add_peer_traffic(bool batched, Add add) {
        add_within(batched ? view_.batching.beat_ms : 0, add);
    }

    // Returns whether the last frame of a gateway was a batch, so that its effects may wait too.
    [[nodiscard]] bool is_batching() const { return is_batching_; }
    // Returns whether the open entry is kept back now.
    [[nodiscard]] bool is_delaying();

private:
    void add_within(MonoMs delay_ms, Add add);

    const replica::Replica& replica_;
    NodeView& view_;
    std::size_t delayed_bytes_ = 0;  // of the open entry when all of it could wait
    bool is_batching_ = false;
};

}  // namespace causeway::node
