// Sends retained messages to a session that has subscribed, as fast as it takes them
// (INV-paced-replay). What goes into an inbox waits for room there. What passes the inbox goes in
// pages, and the gateway asks for each next one. Another set is asked for one page at a time, and
// a page for which there is no room is thrown away and asked for again, so no old value is kept.
// Apply thread only.
//
// Invariants:
// - A replay is in the work list, parked, or under way to or from another set.
// - While a session has room and parked replays, one of its replays is not parked. Each that ends
//   wakes the next, so that many filters and sets do not all fetch the same room.
#pragma once

#include <cstdint>

#include "core/state/session/inbox.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_table.h"
#include "core/state/table/context.h"
#include "core/state/table/peers.h"
#include "core/state/table/work.h"

namespace causeway::state {

class Replays {
public:
    // The parts it works with.
    struct Uses {
        SessionTable& table;
        WorkList& work;
        Peers& peers;
        Retained& retained;
        const InboxStore& store;
        Inboxes& inboxes;
    };
    Replays(Context& context, const Uses& uses)
        : context_(context),
          table_(uses.table),
          work_(uses.work),
          peers_(uses.peers),
          retained_(uses.retained),
          store_(uses.store),
          inboxes_(uses.inboxes) {}

    // Effect: does a slice of a kReplay or kPeerReplay that is not in the work list, and leaves the
    // rest there. It ends with its subscription [MQTT-3.10.4-2]. Returns the units done.
    std::uint32_t go_on(WorkItem item, std::uint32_t budget);
    // Effect: the session's connection is new, or has taken its page.
    void turn_page(Session& session);

    // Items of another set: a kRetainedAsk or kPageAsk, and a kPage.
    void take_ask(GroupId from, const PeerItem& ask);
    void take_page(GroupId from, const PeerItem& page);

private:
    // It is about a single topic of this set, which has no retained message.
    [[nodiscard]] bool is_needless(const WorkItem& item) const;
    std::uint32_t deliver_slice(Session& session, WorkItem& item, std::uint32_t budget, bool& more);
    void ask_page(const WorkItem& item);
    std::uint32_t answer(WorkItem item, std::uint32_t budget);
    std::uint32_t send_page(WorkItem& item);
    void end(std::uint64_t session_id);

    Context& context_;
    SessionTable& table_;
    WorkList& work_;
    Peers& peers_;
    Retained& retained_;
    const InboxStore& store_;
    Inboxes& inboxes_;
};

}  // namespace causeway::state
