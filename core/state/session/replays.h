// Sends retained messages to a session that has subscribed, as fast as it takes them
// (INV-paced-replay). Messages for an inbox wait for space there. Those that bypass it go in pages,
// and the gateway asks for each next one. Another set is asked for one page at a time. A page that
// does not fit is asked for again, so no old value is kept. Apply thread only.
//
// Invariants:
// - A replay is in the work list, parked, or in flight to or from another set.
// - From level 21 on it passes over what was retained after its start, until it first has
//   to wait for its client.
// - While a session has space and parked replays, one of its replays is not parked. Each that ends
//   wakes the next, so that many filters and sets do not all fetch messages for the same space.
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

    // Does a slice of a kReplay or kPeerReplay that is not in the work list, and leaves the rest
    // there. A replay ends with its subscription [MQTT-3.10.4-2]. Returns the units done.
    std::uint32_t continue_replay(WorkItem item, std::uint32_t budget);
    // Begins a new page, as the session's connection is new or has taken the last page.
    void start_next_page(Session& session);

    // These two apply a kRetainedAsk or kPageAsk, and a kPage, from another set's peer channel.
    void receive_page_request(GroupId from, const PeerItem& ask);
    void receive_page(GroupId from, const PeerItem& page);

private:
    // Returns whether the replay is for a single topic of this set that has no retained message.
    [[nodiscard]] bool is_needless(const WorkItem& item) const;
    std::uint32_t deliver_slice(Session& session, WorkItem& item, std::uint32_t budget, bool& more);
    void request_page(const WorkItem& item);
    std::uint32_t answer_peer(WorkItem item, std::uint32_t budget);
    std::uint32_t send_page(WorkItem& item);
    void end_replay(std::uint64_t session_id);

    Context& context_;
    SessionTable& table_;
    WorkList& work_;
    Peers& peers_;
    Retained& retained_;
    const InboxStore& store_;
    Inboxes& inboxes_;
};

}  // namespace causeway::state
