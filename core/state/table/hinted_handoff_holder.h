// The holding side of hinted handoff (core/message/cover.h, INV-cover-fence). A partner set begins
// and ends covers for a set without a leader, and holds that set's messages in the peer channel to
// it, under a separate limit. All its state is in the rows of Peers. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/cover.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class HintedHandoffHolder {
public:
    HintedHandoffHolder(Context& context, Peers& peers)
        : context_(context), peer_channels_(peers) {}

    // Returns the cover state of `set`, marked as changed. Precondition: Peers::open() has it.
    PeerCover& cover_for_update(GroupId set);
    [[nodiscard]] CoverStatus status() const;

    // Applies a CoverOrder whose action is kAsk or kBegin.
    ResultCode apply_order(const CoverOrder& order, std::string& answer);
    // Returns the set that this cover is for, or 0 if the cover is over.
    [[nodiscard]] GroupId covered_set(CoverNumber number) const;
    // Returns whether `bytes` more of messages fit beside those already held for `owner`.
    [[nodiscard]] bool has_capacity(GroupId owner, std::uint64_t bytes) const;
    // Holds `command` for `owner`, in the peer channel to it. Precondition: the cover is on.
    void hold_command(CoverNumber number, GroupId owner, std::string_view command);
    // Returns true if the cover should end, as the backlog for `peer` is small or stalls.
    [[nodiscard]] static bool should_end_cover(Peer& peer);
    // Ends the cover by sending its mark to `peer`. Nothing more is held for that set.
    void end_cover(Peer& peer);

private:
    Context& context_;
    Peers& peer_channels_;
};

}  // namespace causeway::state
