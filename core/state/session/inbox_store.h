// Stores the rows of all inboxes, and knows the space left in each. It sends nothing; inbox.h does.
// Apply thread only.
//
// Invariants:
// - The items of an inbox are numbered from 1 to `tail` in the order of their arrival. A number is
//   never used again, so a gap that was seen once stays a gap.
// - Items without a row (InFlight::lacks_row) are the last of their inbox, and its session is
//   attached. Each holds a reference to its body, as a row does.
// - A row that names a shared body holds one reference to it. The rows of a session that has ended
//   leave the totals at once, but keep their references until they are purged.
// - While a replay of retained messages is parked, `replay_waits` is set.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include <absl/container/btree_map.h>
#include <absl/functional/function_ref.h>

#include "core/state/session/audience_logs.h"
#include "core/state/session/inbox_totals.h"
#include "core/state/session/session_table.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/work.h"

namespace causeway::state {

// Returns the item that an InFlight without a row stands for.
[[nodiscard]] Item item_without_row(const InFlight& sent);

class InboxStore {
public:
    InboxStore(Context& context, SessionTable& table, Items& items, WorkList& work)
        : context_(context), session_table_(table), item_store_(items), work_list_(work) {}

    [[nodiscard]] AudienceLogs& audience_logs() { return audience_logs_; }
    [[nodiscard]] InboxTotals& totals() { return totals_; }
    [[nodiscard]] const InboxTotals& totals() const { return totals_; }

    // Call at start-up for each row of an inbox. Counts the row and its reference to a body.
    void on_row_loaded(Session& session, std::uint64_t item_number, const Item& item,
                       std::uint32_t bytes);
    // Loads the waiting replays and the rows to be purged. Returns false if a row is damaged.
    bool load_replays_and_purges();

    void ensure_inbox(Session& session);
    // Call when the session ends. Its inbox leaves the totals at once.
    void schedule_inbox_purge(Session& session);
    // `before_purge` sees each row of a purged slice first. `begun` says that the item was sent.
    using PurgeVisitor = absl::FunctionRef<void(const Item& item, bool begun)>;
    std::uint32_t purge_slice(WorkItem& item, std::uint32_t budget, bool& more,
                              PurgeVisitor before_purge);

    // Returns the new item, of which `record` is the encoding. If it `is_pushed` at once, it may
    // lack a row, and the caller must then add it to those in flight.
    InFlight append_item(Session& session, const Item& item, std::string_view record,
                         bool is_wake_up, bool is_pushed);
    // Gives each item in flight a row of its own. Call before they are read from the table.
    void write_rows_in_flight(Session& session);
    // Returns whether the last item is a CommandWakeUp with this topic, and has not been pushed.
    [[nodiscard]] bool ends_with_unsent_command_wake_up(const Session& session,
                                                        std::string_view topic) const;
    // Replaces the item by a marker that PUBREC was applied. Returns the marker's bytes.
    std::uint32_t replace_by_pubrec_marker(Session& session, const InFlight& item);
    void erase_item(Session& session, std::uint64_t item_number, std::uint64_t body_id,
                    std::uint64_t bytes, bool at_qos0 = false, bool lacks_row = false);
    // Visits the rows after the number `after`, as Items::scan() does. A range is one of them.
    void scan_items(const Session& session, std::uint64_t after, Items::Visitor visitor) const;
    // Visits the items after the cursor. It is faster for a visitor that mostly stops at the first.
    void scan_waiting_items(const Session& session, Items::Visitor visitor) const;
    [[nodiscard]] std::uint64_t number_before_first_item(const Inbox& inbox) const;

    // Returns how full an inbox with this content is, in percent. From level 22 on the limit of all
    // inboxes counts only for one that is `beyond_share` (overflow.h).
    [[nodiscard]] std::uint64_t full_percent(std::uint64_t messages, std::uint64_t bytes,
                                             bool beyond_share) const;
    // Returns what the inbox may hold before a new message evicts. Its QoS 0 items come on top, as
    // do its wake-ups from level 21 on. With `by_share`, the limit of all inboxes counts.
    [[nodiscard]] MessagesAndBytes capacity(const Session& session, bool by_share) const;
    // Returns true if a message of this size surely fits. Otherwise capacity() decides.
    [[nodiscard]] bool is_far_from_full(const Inbox& inbox, std::uint64_t bytes) const {
        const auto& limit = context_.meta.limits.inbox;
        return inbox.messages < limit.messages_max &&
               inbox.bytes + bytes <= std::min(limit.bytes_max, kGuaranteedInboxBytes);
    }
    // Returns whether the inbox takes the message however low the limits are. `is_own_request` says
    // that it is a command request to the session's device.
    [[nodiscard]] bool is_accepted_despite_limits(const Session& session, std::uint64_t bytes,
                                                  bool is_own_request) const;
    // Returns whether one more QoS 0 item fits. Such items get an eighth on top of the limits.
    [[nodiscard]] bool fits_at_qos0(const Session& session, std::uint64_t bytes) const;
    // Returns what the session's inbox can take without dropping anything or crowding the others.
    [[nodiscard]] MessagesAndBytes free_capacity(const Session& session) const;
    [[nodiscard]] bool is_too_full_for_replay(const Session& session) const;
    // Returns whether retained messages must wait for the next page or, if `durable`, for inbox
    // space. The caller then parks its work item until half of the inbox's backlog is gone.
    [[nodiscard]] bool must_replay_wait(Session& session, bool durable) const;
    void resume_replay_if_space(const Session& session);

private:
    // No quota or share limits an inbox to less than this: a window in flight and one more message.
    static constexpr std::uint64_t kGuaranteedInboxBytes = 8U << 20;

    [[nodiscard]] std::uint64_t bytes_allowed(const Session& session, bool by_share) const;

    Context& context_;
    SessionTable& session_table_;
    Items& item_store_;
    WorkList& work_list_;
    // This map has the bytes of each stored wake-up, by its session's id and its number.
    absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, std::uint32_t>
        command_wake_up_bytes_by_item_;
    AudienceLogs audience_logs_{context_, session_table_, item_store_, work_list_};
    InboxTotals totals_{context_, session_table_, item_store_, audience_logs_};
};

}  // namespace causeway::state
