// Sends messages to one session: through its inbox and the window of its connection, or past the
// inbox for QoS 0 and for a session that has none. Pushing happens inside apply, so every replica
// knows what was pushed (docs/decisions/0003). Apply thread only.
//
// Invariants:
// - Items are pushed in the order of their numbers, and `cursor` is never beyond `tail`. An item up
//   to `cursor` is either gone or in `in_flight`, which is sorted by number. Beyond `cursor` only
//   items whose PUBREC came on an earlier connection are in flight.
// - The first and the last number in flight are less than 65,535 apart, so their packet ids differ.
// - No item is pushed while a whole window (push_window.h) or 2 MiB are in flight. That bounds what
//   a gateway holds for the connection.
// - Once a session has an inbox, nothing above QoS 0 bypasses it.
// - While a session is `lowered`, a copy at QoS 0 of a message above QoS 0 passes no other copy. It
//   becomes an item if others wait, is pushed at most once, and displaces no other item.
// - No item is pushed while the session waits for the CLOSE of its former owner.
// - An item that was pushed before carries DUP and does not expire.
// - Only the paced delivery that fills a page of retained messages is flagged as doing so.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/session/drop_notices.h"
#include "core/state/session/events.h"
#include "core/state/session/evictions.h"
#include "core/state/session/former_owners.h"
#include "core/state/session/inbox_ranges.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/recipient.h"
#include "core/state/session/request_copies.h"
#include "core/state/session/session_table.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/outgoing.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

// Notes that the inbox's client is reading, so that it counts as an active reader (overflow.h).
inline void mark_active_reader(const Context& context, Inbox& inbox) {
    if (!context.below_level_22()) {
        inbox.read_at_s = static_cast<std::uint32_t>(context.now() / 1000);
    }
}

class Inboxes {
public:
    struct Uses {
        SessionTable& session_table;
        Items& item_store;
        WorkList& work_list;
        const Streams& command_channels;
        const FormerOwners& former_owners;
        RuleEvents& rule_events;
        InboxStore& inbox_store;
        DropNotices& drop_notices;
        const SessionUsers& session_users;
    };
    Inboxes(Context& context, const Uses& uses)
        : context_(context),
          session_table_(uses.session_table),
          item_store_(uses.item_store),
          work_list_(uses.work_list),
          command_channels_(uses.command_channels),
          former_owners_(uses.former_owners),
          rule_events_(uses.rule_events),
          inbox_store_(uses.inbox_store),
          drop_notices_(uses.drop_notices),
          session_users_(uses.session_users),
          inbox_ranges_(context, uses.session_table, uses.item_store, uses.inbox_store),
          inbox_evictions_(context, {uses.item_store, uses.rule_events, uses.inbox_store,
                                     inbox_ranges_, uses.drop_notices, uses.session_users}) {}

    [[nodiscard]] InboxRanges& ranges() { return inbox_ranges_; }
    // Appends what a member's audience owes it, and drops some of what then exceeds its limits.
    // Returns the units of work that the dropping took.
    std::uint32_t catch_up_with_audience(Session& member);

    // Reads the inbox of a session that was loaded. Returns false if a row is damaged.
    bool load(Session& session);

    // Appends the copy to the inbox if it is durable, and else pushes it to a connection. The copy
    // takes over one reference to the shared body `body_id`, or holds its own if that is 0.
    void deliver(const Outgoing& message, const Recipient& to, std::uint64_t body_id = 0);
    // Calls deliver() for each recipient. A message with several durable copies is stored once.
    void deliver_all(const Outgoing& message, const std::vector<Recipient>& recipients);
    void remove_denied_or_needless(const Outgoing& message,
                                   std::vector<Recipient>& recipients) const {
        if (session_users_.any_has_read_filter() || may_be_command_request(message)) {
            std::erase_if(recipients, [&](const Recipient& to) {
                return is_copy_denied_or_needless(message, to);
            });
        }
    }
    // Delivers a retained message for one subscription, if the session may read it.
    void deliver_retained(Session& session, const Outgoing& message,
                          const Subscription& subscription, bool paced);
    // Delivers a retained message from a set below level 12, if the subscription still exists.
    void deliver_retained_from_peer(std::uint64_t session_id, std::string_view filter,
                                    const Outgoing& message);

    // Applies PUBACK and PUBCOMP. Ranges from a connection that is neither the owner nor an awaited
    // former owner are ignored. From level 21 on, the range 0 to 0 gives the session an inbox.
    ResultCode acknowledge(const Ack& command, StreamId stream);
    // Applies PUBREC. kStale: the connection is stale. kNotFound: the number is not in flight.
    ResultCode apply_pubrec(const Received& command, StreamId stream);
    // Removes an item, in flight or not, that another subscriber got or that is no longer valid.
    void erase_inbox_item(Session& session, std::uint64_t item_number, std::uint64_t body_id,
                          std::uint64_t bytes);

    std::size_t drop_oldest(Session& session, std::uint64_t bytes, bool is_event_rule_output);
    struct AppendedTotals {
        std::uint64_t messages = 0;
        std::uint64_t bytes_published_by_event_rules = 0;
    };
    [[nodiscard]] AppendedTotals take_appended_totals() {
        return std::exchange(appended_totals_, {});
    }

    void resend_unacknowledged(Session& session);
    // Pushes a slice of the waiting items; returns the units done and sets `more`.
    std::uint32_t push_waiting_slice(const WorkItem& item, std::uint32_t budget, bool& more);
    // Returns whether an item could be pushed now. Precondition: the session has an inbox.
    [[nodiscard]] bool has_push_window_capacity(const Session& session) const;
    // Returns how many messages of a shared subscription with this QoS it could be pushed now.
    [[nodiscard]] std::uint32_t room_for_backlog(const Session& session, std::uint8_t qos) const;
    // Returns the sessions that, since the last call, were pushed their last waiting item or have
    // acknowledged something while their inbox was short of space. From level 22 on they are also
    // the members of shared subscriptions that may have more room.
    [[nodiscard]] std::vector<std::uint64_t> take_caught_up_sessions() {
        return std::exchange(caught_up_session_ids_, {});
    }

private:
    [[nodiscard]] bool is_copy_denied_or_needless(const Outgoing& message,
                                                  const Recipient& to) const;
    // Notifies a connected device again of the command requests that its inbox has dropped.
    void resend_command_wake_up(Session& session, const std::string& device);
    void push_bypassing_inbox(Session& session, const Outgoing& message, const Recipient& to,
                              bool keeps_place = false);
    void deliver_copy_downgraded_to_qos0(Session& session, const Outgoing& message,
                                         const Recipient& to);
    void append_to_inbox(Session& session, const Outgoing& message, const Recipient& to,
                         std::uint64_t body_id, std::string& device_to_wake);
    // Removes the items in flight that these ranges name, and returns how many they were.
    std::uint32_t remove_acknowledged(Session& session, std::span<const AckRange> ranges);
    // Pushes waiting items within the window and `budget`. Returns true if more could go at once.
    bool push_waiting_items(Session& session, std::uint32_t& budget);
    bool push_waiting_batch(Session& session, std::uint32_t& budget);
    void push_now_or_schedule(Session& session);
    void schedule_push(Session& session);
    // Pushes one waiting item. Returns false if it must wait, and the window is then closed.
    bool push_waiting_item(Session& session, std::uint64_t item_number, std::string_view record);

    Context& context_;
    SessionTable& session_table_;
    Items& item_store_;
    WorkList& work_list_;
    const Streams& command_channels_;
    const FormerOwners& former_owners_;
    RuleEvents& rule_events_;
    InboxStore& inbox_store_;
    DropNotices& drop_notices_;
    const SessionUsers& session_users_;
    InboxRanges inbox_ranges_;
    InboxEvictions inbox_evictions_;
    std::vector<std::uint64_t> caught_up_session_ids_;
    AppendedTotals appended_totals_;
};

}  // namespace causeway::state
