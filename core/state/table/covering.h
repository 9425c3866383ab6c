// A set as the partner of one that has no leader (core/message/cover.h, INV-cover-fence). It begins
// and ends covers, and holds the messages that it takes in its peer channel to that set, under a
// separate limit. All its state is in the rows of Peers. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/message/cover.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"

namespace causeway::state {

class Covering {
public:
    Covering(Context& context, Peers& peers) : context_(context), peers_(peers) {}

    // Effect: the next flush writes the row of `set`. Precondition: Peers::open() has that peer.
    PeerCover& with(GroupId set);
    [[nodiscard]] CoverStatus status() const;

    // Applies a CoverOrder whose action is kAsk or kBegin.
    ResultCode ask(const CoverOrder& order, std::string& answer);
    // The set that this cover is for; 0: the cover is over.
    [[nodiscard]] GroupId set_of(CoverNumber number) const;
    // Whether `bytes` more of messages fit beside those already held for `owner`.
    [[nodiscard]] bool has_room(GroupId owner, std::uint64_t bytes) const;
    // Precondition: the cover is on. Effect: `command` goes to `owner` as Covered::command.
    void hold(CoverNumber number, GroupId owner, std::string_view command);
    // Call when `peer` has applied more. True: the backlog is small or stalls, so call end().
    [[nodiscard]] static bool on_acknowledged(Peer& peer);
    // Effect: the cover's mark goes to `peer`, and nothing more is held for it.
    void end(Peer& peer);

private:
    Context& context_;
    Peers& peers_;
};

}  // namespace causeway::state
