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

class RetainedReplays {
public:
    struct Uses {
        SessionTable& session_table;
        WorkList& work_list;
        Peers& peer_channels;
        Retained& retained_messages;
        const InboxStore& inbox_store;
        Inboxes& inboxes;
    };
    RetainedReplays(Context& context, const Uses& uses)
        : context_(context),
          session_table_(uses.session_table),
          work_list_(uses.work_list),
          peer_channels_(uses.peer_channels),
          retained_messages_(uses.retained_messages),
          inbox_store_(uses.inbox_store),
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
    [[nodiscard]] bool has_nothing_to_replay(const WorkItem& item) const;
    std::uint32_t deliver_replay_slice(Session& session, WorkItem& item, std::uint32_t budget,
                                       bool& more);
    void request_page_from_peer_set(const WorkItem& item);
    std::uint32_t replay_for_peer_set(WorkItem item, std::uint32_t budget);
    std::uint32_t send_page_to_peer_set(WorkItem& item);
    void end_replay(std::uint64_t session_id);

    Context& context_;
    SessionTable& session_table_;
    WorkList& work_list_;
    Peers& peer_channels_;
    Retained& retained_messages_;
    const InboxStore& inbox_store_;
    Inboxes& inboxes_;
};

}  // namespace causeway::state
