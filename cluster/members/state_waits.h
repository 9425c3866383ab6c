// Callbacks that wait until this node's control state is new enough. Deterministic; core loop only.
#pragma once

#include <optional>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include "cluster/members/control_group.h"

namespace causeway::node {

inline constexpr MonoMs kControlIndexWaitMsMax = 1'000;

class ControlStateWaits {
public:
    // `group` and `clock` must outlive this object.
    ControlStateWaits(NodeId self, const ControlGroup& group, Clock& clock)
        : self_(self), control_group_(group), clock_(clock) {}

    // Calls `done` once the state has `index`, which node `from` has, or when the wait times out.
    void await_index(Index index, NodeId from, absl::AnyInvocable<void(bool known)> done);
    // Calls `done` once the state is as new as the leader's, or after 5 s. One caller may wait.
    void await_catch_up_with_leader(absl::AnyInvocable<void()> done);
    // Ends the waits that are over, and calls `fetch` with each node whose state is needed.
    // `needed` is the index at which this node has caught up with the leader, if that is known.
    void finish_due_waits(std::optional<Index> needed, absl::FunctionRef<void(NodeId)> fetch);
    [[nodiscard]] bool empty() const { return index_waiters_.empty() && !on_caught_up_; }

private:
    struct IndexWaiter {
        Index index;
        NodeId node_with_index;
        MonoMs waiting_since = 0;
        absl::AnyInvocable<void(bool known)> done;
    };

    NodeId self_;
    const ControlGroup& control_group_;
    Clock& clock_;
    std::vector<IndexWaiter> index_waiters_;
    absl::AnyInvocable<void()> on_caught_up_;
    MonoMs catch_up_deadline_ = 0;
};

}  // namespace causeway::node
