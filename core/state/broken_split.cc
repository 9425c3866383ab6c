#include "core/state/broken_split.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/state/machine_parts.h"

namespace causeway::state {

class BrokenSplit {
public:
    BrokenSplit(const std::map<GroupId, Machine*>& sets, const SlotMap& layout)
        : sets_(sets), new_layout_(layout), child_set_(layout.sets().back()) {}

    LostPeerItemCounts finish_split() {
        for (const auto& [id, machine] : sets_) {
            parent_set_ = std::max(parent_set_, parent_known_to(*machine));
        }
        if (!parent_set_) {
            return {};
        }
        for_each_set(&BrokenSplit::begin_and_divide);
        for_each_set(&BrokenSplit::settle_observer);
        for_each_set(&BrokenSplit::finish_entry);
        return std::move(lost_items_);
    }

private:
    using Parts = Machine::Parts;

    void for_each_set(void (BrokenSplit::*step)(GroupId, Parts&)) {
        for (const auto& [id, machine] : sets_) {
            (this->*step)(id, *machine->parts_);
        }
    }

    [[nodiscard]] bool lacks_layout(const Parts& set) const {
        const SetLayout* held = set.context.layout.held();
        return held == nullptr || held->slots != new_layout_;
    }

    // Returns the parent of the split as this set knows it, or 0 if the split is over for it.
    [[nodiscard]] GroupId parent_known_to(const Machine& machine) const {
        if (!lacks_layout(*machine.parts_)) {
            const SplitStatus split = machine.split();
            return split.divided && split.stage != SplitStage::kSettled ? split.parent : GroupId();
        }
        if (machine.layout() == nullptr) {
            return new_layout_.sets().front();
        }
        std::uint16_t slot = 0;
        while (new_layout_.owner(Slot(slot)) != child_set_) {
            ++slot;
        }
        return machine.layout()->slots.owner(Slot(slot));
    }

    void begin_and_divide(GroupId id, Parts& set) {
        set.applied_index = set.applied_index.next();
        set.context.begin_entry(empty_entry_, discarded_outputs_);
        if (lacks_layout(set) && (id == parent_set_ || id == child_set_)) {
            set.splitting.divide_now(parent_set_, child_set_, set.applied_index);
        }
    }

    void settle_observer(GroupId id, Parts& set) {
        if (lacks_layout(set)) {
            const std::uint64_t before = set.peer_channels.open(parent_set_)->accepted;
            apply_pending_items(parent_set_, id);
            // If the item that announces the split is lost, the parent's peer channel has gone past
            // the number at which the child's began.
            if (lacks_layout(set)) {
                set.split_observer.receive_split_mark(parent_set_, child_set_);
                set.peer_channels.open(child_set_)->accepted = before;
            }
        }
        if (SplitRow& row = set.context.split; row.stage == SplitStage::kObserver) {
            apply_pending_items(id, child_set_);
            apply_pending_items(id, parent_set_);
            while (row.phase == SplitPhase::kSendInterests &&
                   !set.announced_filters.fit_slice(row.phase_cursor)) {
            }
            row.reset_for_split(SplitStage::kSettled, parent_set_, child_set_, true);
        }
        // The child's peer channel starts after the item that announces the split, whose number may
        // differ in the parent.
        const auto child = sets_.find(child_set_);
        const SplitObserverProgress* channel =
            child == sets_.end() ? nullptr
                                 : child->second->parts_->context.split.progress_of_observer(id);
        if (channel != nullptr) {
            Peer& peer = *set.peer_channels.open(child_set_);
            peer.accepted = std::max(peer.accepted, channel->split_mark_item_number);
            set.peer_channels.mark(peer);
        }
    }

    // Makes `to` apply all peer items that `from` still has for it. The start acknowledges them.
    void apply_pending_items(GroupId from, GroupId to) {
        constexpr std::uint64_t kBatchBytes = 1U << 20;
        if (!sets_.contains(from) || !sets_.contains(to)) {
            return;
        }
        Parts& receiver = *sets_.at(to)->parts_;
        Peer& peer = *receiver.peer_channels.open(from);
        for (std::string answer;; answer.clear()) {
            const PeerBatch batch = sets_.at(from)->read_peer(to, peer.accepted, kBatchBytes);
            if (batch.first > peer.accepted + 1) {
                lost_items_[{from, to}] += batch.first - 1 - peer.accepted;
                peer.accepted = batch.first - 1;
                receiver.peer_channels.mark(peer);
            }
            if (batch.last == 0) {
                return;
            }
            receiver.peer_item_receiver.accept({from, batch.first, batch.items}, answer);
            discarded_outputs_.clear();
        }
    }

    void finish_entry(GroupId id, Parts& set) {
        set.splitting.skip_waiting_phases();
        set.queue_service.end_entry();
        set.keyed_state.end_entry();
        set.shadows.end_entry();
        set.stream_service.end_entry();
        set.sessions.shared_subscriptions.end_entry();
        set.context.out = nullptr;
        set.context.entry = nullptr;
        set.context.logged = false;
        sets_.at(id)->commit();
    }

    const std::map<GroupId, Machine*>& sets_;
    const SlotMap& new_layout_;
    GroupId parent_set_;
    GroupId child_set_;
    SharedBytes empty_entry_;
    Outputs discarded_outputs_;
    LostPeerItemCounts lost_items_;
};

bool can_finish_split_to_layout(const Machine& set, const SlotMap& layout) {
    constexpr std::uint32_t kFirstLevelWithSplits = 12;
    const SplitStatus split = set.split();
    const std::size_t sets = layout.sets().size();
    return split.sets == sets ||
           (split.sets + 1 == sets && set.limits().level >= kFirstLevelWithSplits &&
            split.stage != SplitStage::kHalf && split.stage != SplitStage::kObserver);
}

LostPeerItemCounts finish_interrupted_split(const std::map<GroupId, Machine*>& sets,
                                            const SlotMap& layout) {
    return BrokenSplit(sets, layout).finish_split();
}

}  // namespace causeway::state
