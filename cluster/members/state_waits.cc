#include "cluster/members/state_waits.h"

#include <cstddef>
#include <utility>

namespace causeway::node {
namespace {

// A replica waits this long for its log to bring a change, and then fetches the whole state.
constexpr MonoMs kFetchStateAfterMs = 200;
// A node must serve even without a majority of the control group, so this wait is limited.
constexpr MonoMs kCatchUpMs = 5'000;
constexpr std::size_t kStateWaitersMax = 2'048;

}  // namespace

void StateWaits::await_index(Index index, NodeId from, absl::AnyInvocable<void(bool known)> done) {
    if (waiters_.size() >= kStateWaitersMax) {
        done(false);
        return;
    }
    waiters_.push_back(Waiter{index, from, clock_.mono_ms(), std::move(done)});
}

void StateWaits::await_leader(absl::AnyInvocable<void()> done) {
    caught_up_ = std::move(done);
    catch_up_until_ = clock_.mono_ms() + kCatchUpMs;
}

void StateWaits::finish_due_waits(std::optional<Index> needed,
                                  absl::FunctionRef<void(NodeId)> fetch) {
    if (caught_up_ &&
        ((needed && group_.model().applied >= *needed) || clock_.mono_ms() >= catch_up_until_)) {
        std::exchange(caught_up_, nullptr)();
    }
    for (Waiter& one : std::exchange(waiters_, {})) {
        const bool known = group_.model().applied >= one.index;
        const MonoMs waited = clock_.mono_ms() - one.since;
        if (known || waited >= kPropagationMs) {
            one.done(known);
            continue;
        }
        if (one.from != self_ && (group_.replica() == nullptr || waited >= kFetchStateAfterMs)) {
            fetch(one.from);
        }
        waiters_.push_back(std::move(one));
    }
}

}  // namespace causeway::node
