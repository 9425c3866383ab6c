// A set as the partner of one that has no leader (core/message/cover.h, INV-cover-fence). It begins
// and ends covers, and holds what it takes in its stream to that set, under a bound of its own.
// All its state is in the rows of Peers. Apply thread only.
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

    // Effect: the row of that peer is written with the next flush. Precondition: Peers::open() has
    // it.
    PeerCover& with(GroupId set);
    [[nodiscard]] CoverStatus status() const;

    // Of kAsk and kBegin.
    ResultCode ask(const CoverOrder& order, std::string& answer);
    // The set for which this cover is on; 0: it is over.
    [[nodiscard]] GroupId set_of(CoverNumber number) const;
    // For so many more bytes of messages, beside what is held for `owner`.
    [[nodiscard]] bool has_room(GroupId owner, std::uint64_t bytes) const;
    // Precondition: the cover is on. Effect: `command` goes to `owner` as Covered::command.
    void hold(CoverNumber number, GroupId owner, std::string_view command);
    // That set has applied more. Effect: its cover ends if little is left, or if it does not gain.
    void on_acknowledged(Peer& peer);

private:
    Context& context_;
    Peers& peers_;
};

}  // namespace causeway::state
