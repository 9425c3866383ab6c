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
    kAwaitObservers,  // the other sets tell the halves apart, and have the child's interests
    kAwaitOtherHalf,  // the other half gets as far
    // The remaining phases erase orphaned rows.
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
struct SplitPeerChannel {
    GroupId set;
    std::uint64_t mark = 0;      // the kSplit sent to `set`; the channel is the parent's up to it
    std::uint64_t accepted = 0;  // the last item from `set` before the split
    std::uint64_t ready = 0;     // the last item that `set` must have before orphans are erased
    bool known = false;          // kSplitKnown has come from `set`
    friend bool operator==(const SplitPeerChannel&, const SplitPeerChannel&) = default;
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

    // The next four members are used only in the parent and the child.
    std::uint64_t first_epoch = 0;
    SetMs loops_until = 0;
    std::vector<StreamId> uncrossed;
    std::vector<SplitPeerChannel> peer_channels;  // by set

    // Only an observer uses these. Until kSplitKnown, its channel to the parent feeds both halves.
    std::uint64_t shared_upto = 0;
    std::uint64_t parent_acked = 0;
    std::uint64_t child_acked = 0;

    friend bool operator==(const SplitRow&, const SplitRow&) = default;

    // Resets the row for a new split. Only `born` stays.
    void begin(SplitStage at, GroupId of, GroupId into, bool has_divided) {
        born = std::exchange(*this, {}).born;
        stage = at;
        parent = of;
        child = into;
        divided = has_divided;
    }
    // Returns the channels to the observer `set`, or null if it is none or this set is no half.
    [[nodiscard]] const SplitPeerChannel* peer_channel_to(GroupId set) const {
        const auto found = std::ranges::lower_bound(peer_channels, set, {}, &SplitPeerChannel::set);
        return found != peer_channels.end() && found->set == set ? &*found : nullptr;
    }
    // Returns whether this set observes a split whose parent is `set`.
    [[nodiscard]] bool observes_split_of(GroupId set) const {
        return stage == SplitStage::kWitness && set == parent;
    }
    [[nodiscard]] bool is_for_both_halves(GroupId set, std::uint64_t n) const {
        return observes_split_of(set) && n <= shared_upto;
    }
};

// Only a mirror, a child that still follows its parent's log, has this row.
struct MirrorRow {
    GroupId child;
    Index followed;
};

}  // namespace causeway::state
