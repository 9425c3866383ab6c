#include "core/state/broken_split.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/state/machine_parts.h"

namespace causeway::state {

class BrokenSplit {
public:
    BrokenSplit(const std::map<GroupId, Machine*>& sets, const SlotMap& layout)
        : sets_(sets), layout_(layout), child_(layout.sets().back()) {}

    LostItems end() {
        for (const auto& [id, machine] : sets_) {
            parent_ = std::max(parent_, parent_known_to(*machine));
        }
        if (!parent_) {
            return {};
        }
        for_each_set(&BrokenSplit::begin_and_divide);
        for_each_set(&BrokenSplit::settle_observer);
        for_each_set(&BrokenSplit::finish_entry);
        return std::move(lost_);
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
        return held == nullptr || held->slots != layout_;
    }

    // Returns the parent of the split as this set knows it, or 0 if the split is over for it.
    [[nodiscard]] GroupId parent_known_to(const Machine& machine) const {
        if (!lacks_layout(*machine.parts_)) {
            const SplitStatus split = machine.split();
            return split.divided && split.stage != SplitStage::kSettled ? split.parent : GroupId();
        }
        if (machine.layout() == nullptr) {
            return layout_.sets().front();
        }
        std::uint16_t slot = 0;
        while (layout_.owner(Slot(slot)) != child_) {
            ++slot;
        }
        return machine.layout()->slots.owner(Slot(slot));
    }

    void begin_and_divide(GroupId id, Parts& set) {
        set.applied = set.applied.next();
        set.context.begin_entry(no_entry_, outputs_);
        if (lacks_layout(set) && (id == parent_ || id == child_)) {
            set.splitting.divide_now(parent_, child_, set.applied);
        }
    }

    void settle_observer(GroupId id, Parts& set) {
        if (lacks_layout(set)) {
            const std::uint64_t before = set.peers.open(parent_)->accepted;
            apply_pending_items(parent_, id);
            // If the mark is lost, the parent's channel is past the point where the child's began.
            if (lacks_layout(set)) {
                set.split_observer.receive_split_mark(parent_, child_);
                set.peers.open(child_)->accepted = before;
            }
        }
        if (SplitRow& row = set.context.split; row.stage == SplitStage::kWitness) {
            apply_pending_items(id, child_);
            apply_pending_items(id, parent_);
            while (row.phase == SplitPhase::kTell && !set.interests.fit_slice(row.cursor)) {
            }
            row.begin(SplitStage::kSettled, parent_, child_, true);
        }
        // The child sends nothing up to its mark, which may be another one than the parent's.
        const auto child = sets_.find(child_);
        const SplitPeerChannel* channel =
            child == sets_.end() ? nullptr
                                 : child->second->parts_->context.split.peer_channel_to(id);
        if (channel != nullptr) {
            Peer& peer = *set.peers.open(child_);
            peer.accepted = std::max(peer.accepted, channel->mark);
            set.peers.mark(peer);
        }
    }

    // Makes `to` apply all peer items that `from` still has for it. The start acknowledges them.
    void apply_pending_items(GroupId from, GroupId to) {
        constexpr std::uint64_t kBatchBytes = 1U << 20;
        if (!sets_.contains(from) || !sets_.contains(to)) {
            return;
        }
        Parts& receiver = *sets_.at(to)->parts_;
        Peer& peer = *receiver.peers.open(from);
        for (std::string answer;; answer.clear()) {
            const PeerBatch batch = sets_.at(from)->read_peer(to, peer.accepted, kBatchBytes);
            if (batch.first > peer.accepted + 1) {
                lost_[{from, to}] += batch.first - 1 - peer.accepted;
                peer.accepted = batch.first - 1;
                receiver.peers.mark(peer);
            }
            if (batch.last == 0) {
                return;
            }
            receiver.exchange.accept({from, batch.first, batch.items}, answer);
            outputs_.clear();
        }
    }

    void finish_entry(GroupId id, Parts& set) {
        set.splitting.stop_waiting();
        set.queue_service.end_entry();
        set.keys.end_entry();
        set.shadows.end_entry();
        set.stream_service.end_entry();
        set.sessions.sharing.end_entry();
        set.context.out = nullptr;
        set.context.entry = nullptr;
        set.context.logged = false;
        sets_.at(id)->commit();
    }

    const std::map<GroupId, Machine*>& sets_;
    const SlotMap& layout_;
    GroupId parent_;
    GroupId child_;
    SharedBytes no_entry_;
    Outputs outputs_;  // Nobody is there to take them.
    LostItems lost_;
};

bool can_reach_layout(const Machine& set, const SlotMap& layout) {
    constexpr std::uint32_t kFirstLevelWithSplits = 12;
    const SplitStatus split = set.split();
    const std::size_t sets = layout.sets().size();
    return split.sets == sets ||
           (split.sets + 1 == sets && set.limits().level >= kFirstLevelWithSplits &&
            split.stage != SplitStage::kHalf && split.stage != SplitStage::kWitness);
}

LostItems end_broken_split(const std::map<GroupId, Machine*>& sets, const SlotMap& layout) {
    return BrokenSplit(sets, layout).end();
}

}  // namespace causeway::state
