// What a set keeps of the last split that it had a part in. Every part may read it in the Context.
// Splitting changes it in the parent and the child, and SplitObserver in every other set.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/message/split.h"

namespace causeway::state {

// The phases of each half of a split, in order. A set that only observes has just the first two.
enum class SplitPhase : std::uint8_t {
    kSendInterests,   // The set sends its interests according to the new layout.
    kAwaitGateways,   // The gateways' command channels switch to the new layout.
    kAwaitObservers,  // The other sets learn of the child, and get its interests.
    kAwaitOtherHalf,  // The other half finishes the phases above.
    // The remaining phases erase orphaned rows.
    kEraseSessions,
    kEraseInterests,
    kEraseRetained,
    kEraseRecords,
    kEraseRuleKeys,
    kEraseQueues,
    kErasePartitions,
    kEraseShadows,  // A half without shadows skips this phase.
};

// This tracks the two peer channels between a half of a split and a set that observes it.
struct SplitObserverProgress {
    GroupId set;
    std::uint64_t split_mark_item_number = 0;  // The channel is the parent's up to this item.
    std::uint64_t last_item_received_before_split = 0;      // `set` sent this item.
    std::uint64_t item_awaited_before_erasing_orphans = 0;  // `set` must have this item.
    bool knows_of_split = false;                            // kSplitKnown has come from `set`.
    friend bool operator==(const SplitObserverProgress&, const SplitObserverProgress&) = default;
};

struct SplitRow {
    // These six fields make up SplitStatus. A mirror has its parent's row.
    SplitStage stage = SplitStage::kSettled;
    GroupId parent;
    GroupId child;
    bool divided = false;
    Index log_kept_from;
    Index mirror_end_index;

    SplitPhase phase = SplitPhase::kSendInterests;
    std::string phase_cursor;
    bool has_received_split_interests = false;  // The peer item kSplitReady has come.

    // The last item for each set when the last slice ended. The next slice waits for these items.
    std::vector<std::pair<GroupId, std::uint64_t>> awaited_items;

    // The next four fields are used only in the parent and the child.
    std::uint64_t first_epoch_after_split = 0;
    SetMs gateway_layout_switch_deadline = 0;
    std::vector<StreamId> command_channels_on_old_layout;
    std::vector<SplitObserverProgress> observers;  // These are sorted by set.

    // Only an observer uses these. Until kSplitKnown, its channel to the parent feeds both halves.
    std::uint64_t last_item_for_both_halves = 0;
    std::uint64_t last_item_acked_by_parent = 0;
    std::uint64_t last_item_acked_by_child = 0;

    friend bool operator==(const SplitRow&, const SplitRow&) = default;

    // Resets the row for a new split. Only `mirror_end_index` stays.
    void reset_for_split(SplitStage new_stage, GroupId parent_set, GroupId child_set,
                         bool has_divided) {
        mirror_end_index = std::exchange(*this, {}).mirror_end_index;
        stage = new_stage;
        parent = parent_set;
        child = child_set;
        divided = has_divided;
    }
    // Returns the channels to the observer `set`, or null if it is none or this set is no half.
    [[nodiscard]] const SplitObserverProgress* progress_of_observer(GroupId set) const {
        const auto found =
            std::ranges::lower_bound(observers, set, {}, &SplitObserverProgress::set);
        return found != observers.end() && found->set == set ? &*found : nullptr;
    }
    [[nodiscard]] bool observes_split_of(GroupId set) const {
        return stage == SplitStage::kObserver && set == parent;
    }
    [[nodiscard]] bool is_for_both_halves(GroupId set, std::uint64_t item_number) const {
        return observes_split_of(set) && item_number <= last_item_for_both_halves;
    }
};

// Only a mirror, a child that still follows its parent's log, has this row.
struct MirrorRow {
    GroupId child;
    Index last_applied_parent_index;
};

}  // namespace causeway::state
