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

    // Each runs `add`, which adds to the open entry. A gateway's batch waits for those of the other
    // loops, which were sent at the same beat. What sets tell each other waits for the next beat.
    using Add = absl::FunctionRef<void()>;
    void add_commands(bool batched, Add add);
    void add_exchange(bool batched, Add add) {
        add_within(batched ? view_.batching.beat_ms : 0, add);
    }

    // Whether the last frame of a gateway was a batch. Then nobody is in a hurry for what follows.
    [[nodiscard]] bool is_batching() const { return is_batching_; }
    // Whether the open entry is kept back now.
    [[nodiscard]] bool holds();

private:
    void add_within(MonoMs delay_ms, Add add);

    const replica::Replica& replica_;
    NodeView& view_;
    std::size_t delayed_bytes_ = 0;  // of the open entry when all of it could wait
    bool is_batching_ = false;
};

}  // namespace causeway::node
