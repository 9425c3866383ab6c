// The split of another set (docs/decisions/0051-splits.md). This set takes the new layout at the
// parent's mark. Apply thread only.
//
// Invariants (INV-one-set-acts):
// - The child's stream goes on from the mark, so nothing of it overtakes the parent's.
// - What this set had for the parent until then goes to both halves under the same numbers, and is
//   acknowledged when both have it.
// - The parent's interests count for the child too, until the child has told its own.
#pragma once

#include <cstdint>

#include "core/state/partition/service.h"
#include "core/state/session/session_parts.h"
#include "core/state/table/context.h"

namespace causeway::state {

class SplitObserver {
public:
    // The parts it works with.
    struct Uses {
        WorkList& work;
        Peers& peers;
        Interests& interests;
        SessionParts& sessions;
        StreamService& stream_service;
    };
    SplitObserver(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // The items kSplit and kSplitReady.
    void take_mark(GroupId parent, GroupId child);
    void take_ready(GroupId from);
    // Effect: notes what a half has applied. Returns how far the stream to the parent is then
    // acknowledged. Precondition: concerns() that set.
    [[nodiscard]] std::uint64_t acknowledged(const PeerAcked& command);
    [[nodiscard]] bool concerns(GroupId set) const {
        return row_.stage == SplitStage::kWitness && (set == row_.parent || set == row_.child);
    }

    [[nodiscard]] bool has_work() const;
    void step();

private:
    Context& context_;
    SplitRow& row_ = context_.split;
    Uses uses_;
};

}  // namespace causeway::state
