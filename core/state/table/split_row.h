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

// What a half does, in this order. An observer has only the first two.
enum class SplitPhase : std::uint8_t {
    kTell,            // its interests are fitted to the new layout
    kAwaitLoops,      // the gateways' streams cross
    kAwaitWitnesses,  // the other sets tell the halves apart, and have the child's interests
    kAwaitHalf,       // the other half gets as far
    // Ghosts are erased.
    kSessions,
    kInterests,
    kRetained,
    kRecords,
    kKeys,
    kQueues,
    kPartitions,
    kShadows,  // only in a half that has such rows
};

// The two streams between a half and an observer.
struct SplitWay {
    GroupId set;
    std::uint64_t mark = 0;      // the item kSplit for it; up to there the stream is the parent's
    std::uint64_t accepted = 0;  // its last item before the split
    std::uint64_t ready = 0;     // the last item that it must have before ghosts go
    bool known = false;          // its kSplitKnown has come
    friend bool operator==(const SplitWay&, const SplitWay&) = default;
};

struct SplitRow {
    // As in SplitStatus. A mirror has its parent's row.
    SplitStage stage = SplitStage::kSettled;
    GroupId parent;
    GroupId child;
    bool divided = false;
    Index kept_from;
    Index born;

    SplitPhase phase = SplitPhase::kTell;
    std::string cursor;  // of that phase
    bool ready = false;  // kSplitReady has come

    // The last item for each set when the last slice ended. The next one waits for them.
    std::vector<std::pair<GroupId, std::uint64_t>> awaited;

    // Of a half.
    std::uint64_t first_epoch = 0;
    SetMs loops_until = 0;
    std::vector<StreamId> uncrossed;
    std::vector<SplitWay> ways;  // by set

    // Of an observer: up to its kSplitKnown, the stream to the parent is for both halves.
    std::uint64_t shared_upto = 0;
    std::uint64_t parent_acked = 0;
    std::uint64_t child_acked = 0;

    friend bool operator==(const SplitRow&, const SplitRow&) = default;

    // Effect: of what it held only `born` stays.
    void begin(SplitStage at, GroupId of, GroupId into, bool has_divided) {
        born = std::exchange(*this, {}).born;
        stage = at;
        parent = of;
        child = into;
        divided = has_divided;
    }
    // Null: this is no half, or that is no split_observer.
    [[nodiscard]] const SplitWay* way_to(GroupId set) const {
        const auto found = std::ranges::lower_bound(ways, set, {}, &SplitWay::set);
        return found != ways.end() && found->set == set ? &*found : nullptr;
    }
    // This set is an observer, and that one is the parent.
    [[nodiscard]] bool witnesses(GroupId set) const {
        return stage == SplitStage::kWitness && set == parent;
    }
    [[nodiscard]] bool is_for_both(GroupId set, std::uint64_t n) const {
        return witnesses(set) && n <= shared_upto;
    }
};

// Only a mirror has it.
struct MirrorRow {
    GroupId child;
    Index followed;
};

}  // namespace causeway::state
