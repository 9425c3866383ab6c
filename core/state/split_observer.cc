#include "core/state/split_observer.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::state {

void SplitObserver::receive_split_mark(GroupId parent, GroupId child) {
    const SetLayout* before = context_.layout.held();
    if (before == nullptr || !child || before->slots.count(child) != 0) {
        return;
    }
    // Records that this entry has gathered for the parent are for both halves.
    uses_.stream_service.end_entry();
    SetLayout layout = *before;
    layout.slots.divide(parent, child);
    context_.layout.set(layout, context_.kv);
    row_.begin(SplitStage::kWitness, parent, child, true);
    row_.shared_upto = uses_.peers.fork(parent, child);
    row_.parent_acked = row_.child_acked = uses_.peers.find(parent)->acked;
    uses_.sessions.index.copy_memberships(parent, child);
    uses_.work.repeat_replays(parent, child);
    uses_.interests.repeat_marks(parent, child);
    uses_.stream_service.observe_split(parent, child);
}

void SplitObserver::receive_split_ready(GroupId from) {
    row_.ready = row_.ready || is_observed_half(from);
}

std::uint64_t SplitObserver::acknowledged(const PeerAcked& command) {
    std::uint64_t& acked = command.set == row_.parent ? row_.parent_acked : row_.child_acked;
    // While the child has no leader, items that only the parent needed must not fill the channel.
    if (const std::uint64_t after = std::max(acked, row_.shared_upto);
        command.set == row_.parent && row_.child_acked < row_.shared_upto && after < command.upto) {
        uses_.peers.release(*uses_.peers.open(row_.parent), after + 1, command.upto);
    }
    acked = std::max(acked, command.upto);
    return row_.child_acked >= row_.shared_upto || CAUSEWAY_BUG(kTrimOnParentsWord)
               ? row_.parent_acked
               : std::min(row_.parent_acked, row_.child_acked);
}

bool SplitObserver::has_work() const {
    if (row_.stage != SplitStage::kWitness) {
        return false;
    }
    return row_.phase == SplitPhase::kTell
               ? uses_.peers.slice_has_arrived()
               : row_.ready && std::min(row_.parent_acked, row_.child_acked) >= row_.shared_upto;
}

void SplitObserver::step() {
    if (!has_work()) {
        return;
    }
    if (row_.phase != SplitPhase::kTell) {
        row_.begin(SplitStage::kSettled, row_.parent, row_.child, true);
    } else if (uses_.interests.fit_slice(row_.cursor)) {
        row_.phase = SplitPhase::kAwaitLoops;
    }
}

}  // namespace causeway::state
