// Those who wait until the control state on this node is new enough. Deterministic; core loop only.
#pragma once

#include <optional>
#include <vector>

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include "cluster/members/control_group.h"

namespace causeway::node {

// The longest wait for one change to be known on a node.
inline constexpr MonoMs kSpreadMs = 1'000;

class StateWaits {
public:
    // `group` and `clock` must outlive this object.
    StateWaits(NodeId self, const ControlGroup& group, Clock& clock)
        : self_(self), group_(group), clock_(clock) {}

    // Effect: `done` is called when the state has reached `index`, as that of `from` has, or after
    // kSpreadMs.
    void await(Index index, NodeId from, absl::AnyInvocable<void(bool known)> done);
    // Effect: `done` is called when the state is as new as the leader's, or after 5 s. One caller
    // may wait.
    void await_leader(absl::AnyInvocable<void()> done);
    // Effect: ends the waits that are over, and calls `fetch` with a node whose state is needed.
    // `needed` is the index that this node needs to be as far as the leader, if it knows one.
    void settle(std::optional<Index> needed, absl::FunctionRef<void(NodeId)> fetch);
    [[nodiscard]] bool empty() const { return awaited_.empty() && !caught_up_; }

private:
    struct Awaited {
        Index index;
        NodeId from;
        MonoMs since = 0;
        absl::AnyInvocable<void(bool known)> done;
    };

    NodeId self_;
    const ControlGroup& group_;
    Clock& clock_;
    std::vector<Awaited> awaited_;
    absl::AnyInvocable<void()> caught_up_;
    MonoMs catch_up_until_ = 0;
};

}  // namespace causeway::node
