#include "cluster/members/state_waits.h"

#include <cstddef>
#include <utility>

namespace causeway::node {
namespace {

// A replica waits this long for its log to bring a change, and then fetches the whole state.
constexpr MonoMs kFetchStateAfterMs = 200;
// A node must serve even without a majority of the control group, so this wait is limited.
constexpr MonoMs kCatchUpTimeoutMs = 5'000;
constexpr std::size_t kStateWaitersMax = 2'048;

}  // namespace

void ControlStateWaits::await_index(Index index, NodeId from,
                                    absl::AnyInvocable<void(bool known)> done) {
    if (index_waiters_.size() >= kStateWaitersMax) {
        done(false);
        return;
    }
    index_waiters_.push_back(IndexWaiter{index, from, clock_.mono_ms(), std::move(done)});
}

void ControlStateWaits::await_catch_up_with_leader(absl::AnyInvocable<void()> done) {
    on_caught_up_ = std::move(done);
    catch_up_deadline_ = clock_.mono_ms() + kCatchUpTimeoutMs;
}

void ControlStateWaits::finish_due_waits(std::optional<Index> needed,
                                         absl::FunctionRef<void(NodeId)> fetch) {
    if (on_caught_up_ && ((needed && control_group_.model().applied >= *needed) ||
                          clock_.mono_ms() >= catch_up_deadline_)) {
        std::exchange(on_caught_up_, nullptr)();
    }
    for (IndexWaiter& one : std::exchange(index_waiters_, {})) {
        const bool known = control_group_.model().applied >= one.index;
        const MonoMs waited = clock_.mono_ms() - one.waiting_since;
        if (known || waited >= kControlIndexWaitMsMax) {
            one.done(known);
            continue;
        }
        if (one.node_with_index != self_ &&
            (control_group_.replica() == nullptr || waited >= kFetchStateAfterMs)) {
            fetch(one.node_with_index);
        }
        index_waiters_.push_back(std::move(one));
    }
}

}  // namespace causeway::node
