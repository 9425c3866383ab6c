// Follows the split of another set (docs/decisions/0051-splits.md). This set takes the new layout
// at the parent's mark, the item kSplit. Apply thread only.
//
// Invariants (INV-one-set-acts):
// - The child's peer channel continues from the mark, so none of its items overtakes the parent's.
// - What this set had for the parent up to the mark goes to both halves under the same numbers, and
//   is acknowledged when both have it.
// - The parent's interests count for the child too, until the child has sent its own.
#pragma once

#include <cstdint>

#include "core/state/partition/service.h"
#include "core/state/session/session_parts.h"
#include "core/state/table/context.h"

namespace causeway::state {

class SplitObserver {
public:
    struct Uses {
        WorkList& work_list;
        Peers& peer_channels;
        Interests& interests;
        SessionParts& sessions;
        StreamService& stream_service;
    };
    SplitObserver(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // These two functions apply the peer items kSplit and kSplitReady.
    void receive_split_mark(GroupId parent, GroupId child);
    void receive_split_interests_complete(GroupId from);
    // Notes what a half has applied. Returns how far the peer channel to the parent is then
    // acknowledged. Precondition: is_half_of_observed_split() is true of that half.
    [[nodiscard]] std::uint64_t on_split_half_acknowledged(const PeerAcked& command);
    [[nodiscard]] bool is_half_of_observed_split(GroupId set) const {
        return split_row_.stage == SplitStage::kObserver &&
               (set == split_row_.parent || set == split_row_.child);
    }

    [[nodiscard]] bool has_work() const;
    void step();

private:
    Context& context_;
    SplitRow& split_row_ = context_.split;
    Uses uses_;
};

}  // namespace causeway::state
