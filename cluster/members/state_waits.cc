#include "cluster/members/state_waits.h"

#include <cstddef>
#include <utility>

namespace causeway::node {
namespace {

// So long a replica leaves it to its log to bring a change; then it asks for the whole state.
constexpr MonoMs kByLogMs = 200;
// A node must serve without a majority of the control group, so it waits no longer for one.
constexpr MonoMs kCatchUpMs = 5'000;
constexpr std::size_t kAwaitedMax = 2'048;

}  // namespace

void StateWaits::await(Index index, NodeId from, absl::AnyInvocable<void(bool known)> done) {
    if (awaited_.size() >= kAwaitedMax) {
        done(false);
        return;
    }
    awaited_.push_back(Awaited{index, from, clock_.mono_ms(), std::move(done)});
}

void StateWaits::await_leader(absl::AnyInvocable<void()> done) {
    caught_up_ = std::move(done);
    catch_up_until_ = clock_.mono_ms() + kCatchUpMs;
}

void StateWaits::settle(std::optional<Index> needed, absl::FunctionRef<void(NodeId)> fetch) {
    if (caught_up_ &&
        ((needed && group_.model().applied >= *needed) || clock_.mono_ms() >= catch_up_until_)) {
        std::exchange(caught_up_, nullptr)();
    }
    for (Awaited& one : std::exchange(awaited_, {})) {
        const bool known = group_.model().applied >= one.index;
        const MonoMs waited = clock_.mono_ms() - one.since;
        if (known || waited >= kSpreadMs) {
            one.done(known);
            continue;
        }
        if (one.from != self_ && (group_.replica() == nullptr || waited >= kByLogMs)) {
            fetch(one.from);
        }
        awaited_.push_back(std::move(one));
    }
}

}  // namespace causeway::node
