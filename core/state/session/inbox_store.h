// Stores the rows of all inboxes, and counts their number, their bytes and the space left. It sends
// nothing; inbox.h does. Apply thread only.
//
// Invariants:
// - The items of an inbox are numbered from 1 to `tail` in the order of their arrival. A number is
//   never used again, so a gap that was seen once stays a gap.
// - `messages`, `bytes` and `charged_bytes` of an inbox are the sums over its rows. The totals
//   here and the ledger are sums of `charged_bytes`, so they count a shared body once.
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

#include "core/state/session/session_table.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/work.h"

namespace causeway::state {

class InboxStore {
public:
    InboxStore(Context& context, SessionTable& table, Items& items, WorkList& work)
        : context_(context), table_(table), items_(items), work_(work) {}

    // Call at start-up for each row of an inbox. Counts the row and its reference to a body.
    void loaded(Session& session, std::uint64_t n, const Item& item, std::uint32_t bytes);
    // At start-up, finds the waiting replays and the rows to be purged. False: a row is damaged.
    bool load_work();

    // Effect: the session has an inbox from now on.
    void provide(Session& session);
    // Effect: the session ends, and the work list will purge its inbox rows.
    void abandon(Session& session);
    // Purges a slice of an abandoned inbox. `last_look` sees each row first; `begun`: it was sent.
    using LastLook = absl::FunctionRef<void(const Item& item, bool begun)>;
    std::uint32_t purge_slice(WorkItem& item, std::uint32_t budget, bool& more, LastLook last_look);

    // Returns the number of the new item, of which `record` is the encoding.
    std::uint64_t append(Session& session, const Item& item, std::string_view record,
                         bool is_wake_up);
    // Whether the last item is a WakeUp with this topic, and has not been pushed.
    [[nodiscard]] bool ends_with_wake_up(const Session& session, std::string_view topic) const;
    // Effect: replaces the item by a marker that PUBREC was applied. Returns the marker's bytes.
    std::uint32_t keep_marker(Session& session, const InFlight& item);
    void erase(Session& session, std::uint64_t n, std::uint64_t body_id, std::uint64_t bytes,
               bool at_qos0 = false);
    // Visits the items after the number `after`, as Items::scan() does.
    void scan(const Session& session, std::uint64_t after, Items::Visitor visitor) const;
    // The same after the cursor, for a visitor that mostly stops at the first.
    void scan_oldest(const Session& session, Items::Visitor visitor) const;
    // The number before the first item that the inbox may hold.
    [[nodiscard]] std::uint64_t before_first(const Inbox& inbox) const;

    // How full an inbox with this content is. At 100 it has reached what it may hold. From level 22
    // on the limit of all inboxes counts only for one that is `beyond_share` (overflow.h).
    [[nodiscard]] std::uint64_t full_percent(std::uint64_t messages, std::uint64_t bytes,
                                             bool beyond_share) const;
    struct Room {
        std::uint64_t messages = 0;
        std::uint64_t bytes = 0;
    };
    // What the session's inbox may hold before it drops for a new message. Its items at QoS 0 come
    // on top, and from level 16 on so do its wake-ups. `by_share`: the limit of all inboxes counts.
    [[nodiscard]] Room capacity(const Session& session, bool by_share) const;
    // True: a message of so many bytes fits. False: capacity() decides.
    [[nodiscard]] bool is_far_from_full(const Inbox& inbox, std::uint64_t bytes) const {
        const auto& limit = context_.meta.limits.inbox;
        return inbox.messages < limit.messages_max &&
               inbox.bytes + bytes <= std::min(limit.bytes_max, kAlwaysBytes);
    }
    // Whether the message is taken however low the limits are. `is_own_request`: to the session's
    // device.
    [[nodiscard]] bool fits_beyond_limits(const Session& session, std::uint64_t bytes,
                                          bool is_own_request) const;
    // Whether one more item at QoS 0 fits. Those may have an eighth of the limits, on top of them.
    [[nodiscard]] bool fits_at_qos0(const Session& session, std::uint64_t bytes) const;
    // What the session's inbox can take without dropping anything or crowding the others.
    [[nodiscard]] Room room(const Session& session) const;
    // Whether the session's inbox is too full for more retained messages.
    [[nodiscard]] bool crowded(const Session& session) const;
    // Whether retained messages must wait for the next page or, if `durable`, for inbox space. If
    // so, the caller parks its work item, which is woken when half of the inbox's backlog is gone.
    [[nodiscard]] bool replay_waits(Session& session, bool durable) const;
    // Effect: resumes the session's replay of retained messages, if its inbox has space by now.
    void wake_replay(const Session& session);

    [[nodiscard]] std::uint64_t total_messages() const { return inboxes_messages_; }
    [[nodiscard]] std::uint64_t charged_bytes() const { return inboxes_bytes_; }
    // What all inboxes take of the disk. Below level 22 a shared body counts for each of them.
    [[nodiscard]] std::uint64_t total_bytes() const;

private:
    // No quota and no share holds an inbox below this: a window of messages in flight, and one
    // more.
    static constexpr std::uint64_t kAlwaysBytes = 8U << 20;

    [[nodiscard]] std::uint64_t bytes_allowed(const Session& session, bool by_share) const;
    // `uncharged` is the part of `bytes` with which other inboxes are charged.
    void add_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged);
    void take_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged);
    void charge(Session& session, std::uint64_t charged_bytes);
    void add_item(Session& session, const Item& item, std::uint64_t bytes);

    Context& context_;
    SessionTable& table_;
    Items& items_;
    WorkList& work_;
    // The bytes of each wake-up, by its session's id and its number.
    absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, std::uint32_t> wake_ups_;
    // What the items at QoS 0 take together, by the id of each session that has any.
    absl::btree_map<std::uint64_t, Room> at_qos0_;
    std::uint64_t inboxes_messages_ = 0;
    std::uint64_t inboxes_bytes_ = 0;
};

}  // namespace causeway::state
