#include "core/state/split_observer.h"

#include <algorithm>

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
    split_row_.reset_for_split(SplitStage::kObserver, parent, child, true);
    split_row_.last_item_for_both_halves = uses_.peer_channels.fork(parent, child);
    split_row_.last_item_acked_by_parent = split_row_.last_item_acked_by_child =
        uses_.peer_channels.find(parent)->acked;
    uses_.sessions.subscription_index.copy_shared_subscriptions_to_child(parent, child);
    uses_.work_list.repeat_replays(parent, child);
    uses_.interests.repeat_marks(parent, child);
    uses_.stream_service.on_other_set_split(parent, child);
}

void SplitObserver::receive_split_interests_complete(GroupId from) {
    split_row_.has_received_split_interests =
        split_row_.has_received_split_interests || is_half_of_observed_split(from);
}

std::uint64_t SplitObserver::on_split_half_acknowledged(const PeerAcked& command) {
    std::uint64_t& acked = command.set == split_row_.parent ? split_row_.last_item_acked_by_parent
                                                            : split_row_.last_item_acked_by_child;
    // While the child has no leader, items that only the parent needed must not fill the channel.
    if (const std::uint64_t after = std::max(acked, split_row_.last_item_for_both_halves);
        command.set == split_row_.parent &&
        split_row_.last_item_acked_by_child < split_row_.last_item_for_both_halves &&
        after < command.upto) {
        uses_.peer_channels.release(*uses_.peer_channels.open(split_row_.parent), after + 1,
                                    command.upto);
    }
    acked = std::max(acked, command.upto);
    return split_row_.last_item_acked_by_child >= split_row_.last_item_for_both_halves ||
                   CAUSEWAY_BUG(kTrimOnParentsWord)
               ? split_row_.last_item_acked_by_parent
               : std::min(split_row_.last_item_acked_by_parent,
                          split_row_.last_item_acked_by_child);
}

bool SplitObserver::has_work() const {
    if (split_row_.stage != SplitStage::kObserver) {
        return false;
    }
    return split_row_.phase == SplitPhase::kSendInterests
               ? uses_.peer_channels.slice_has_arrived()
               : split_row_.has_received_split_interests &&
                     std::min(split_row_.last_item_acked_by_parent,
                              split_row_.last_item_acked_by_child) >=
                         split_row_.last_item_for_both_halves;
}

void SplitObserver::step() {
    if (!has_work()) {
        return;
    }
    if (split_row_.phase != SplitPhase::kSendInterests) {
        split_row_.reset_for_split(SplitStage::kSettled, split_row_.parent, split_row_.child, true);
    } else if (uses_.interests.fit_slice(split_row_.phase_cursor)) {
        split_row_.phase = SplitPhase::kAwaitGateways;
    }
}

}  // namespace causeway::state
