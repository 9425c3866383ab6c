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
    kTell,            // the set's interests are fitted to the new layout
    kAwaitLoops,      // the gateways' command channels cross to the new layout
    kAwaitWitnesses,  // the other sets tell the halves apart, and have the child's interests
    kAwaitHalf,       // the other half gets as far
    // The remaining phases erase ghosts.
    kSessions,
    kInterests,
    kRetained,
    kRecords,
    kKeys,
    kQueues,
    kPartitions,
    kShadows,  // only in a half that has such rows
};

// The two peer channels between a half of a split and a set that observes it.
struct SplitWay {
    GroupId set;
    std::uint64_t mark = 0;      // the kSplit sent to `set`; the channel is the parent's up to it
    std::uint64_t accepted = 0;  // the last item from `set` before the split
    std::uint64_t ready = 0;     // the last item that `set` must have before ghosts are erased
    bool known = false;          // kSplitKnown has come from `set`
    friend bool operator==(const SplitWay&, const SplitWay&) = default;
};

struct SplitRow {
    // These six fields are as in SplitStatus. A mirror has its parent's row.
    SplitStage stage = SplitStage::kSettled;
    GroupId parent;
    GroupId child;
    bool divided = false;
    Index kept_from;
    Index born;

    SplitPhase phase = SplitPhase::kTell;
    std::string cursor;  // the progress within `phase`
    bool ready = false;  // kSplitReady has come

    // The last item for each set when the last slice ended. The next slice waits for these items.
    std::vector<std::pair<GroupId, std::uint64_t>> awaited;

    // Only in the parent and the child.
    std::uint64_t first_epoch = 0;
    SetMs loops_until = 0;
    std::vector<StreamId> uncrossed;
    std::vector<SplitWay> ways;  // by set

    // Only in an observer: up to its kSplitKnown, its channel to the parent is for both halves.
    std::uint64_t shared_upto = 0;
    std::uint64_t parent_acked = 0;
    std::uint64_t child_acked = 0;

    friend bool operator==(const SplitRow&, const SplitRow&) = default;

    // Effect: resets the row for a new split. Only `born` stays.
    void begin(SplitStage at, GroupId of, GroupId into, bool has_divided) {
        born = std::exchange(*this, {}).born;
        stage = at;
        parent = of;
        child = into;
        divided = has_divided;
    }
    // Null: this set is no half of the split, or `set` is no observer of it.
    [[nodiscard]] const SplitWay* way_to(GroupId set) const {
        const auto found = std::ranges::lower_bound(ways, set, {}, &SplitWay::set);
        return found != ways.end() && found->set == set ? &*found : nullptr;
    }
    // Whether this set observes a split whose parent is `set`.
    [[nodiscard]] bool witnesses(GroupId set) const {
        return stage == SplitStage::kWitness && set == parent;
    }
    [[nodiscard]] bool is_for_both(GroupId set, std::uint64_t n) const {
        return witnesses(set) && n <= shared_upto;
    }
};

// Only a mirror, a child that still follows its parent's log, has this row.
struct MirrorRow {
    GroupId child;
    Index followed;
};

}  // namespace causeway::state
