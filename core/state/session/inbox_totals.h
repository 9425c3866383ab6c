// Counts the messages and bytes of each inbox, of each owner's inboxes and of all. It is a part of
// InboxStore, and touches no row. Apply thread only.
//
// Invariant: `messages`, `bytes` and `charged_bytes` of an inbox are the sums over its items and
// ranges. The ledger has sums of `charged_bytes`, so it counts a shared body once.
#pragma once

#include <cstdint>

#include <absl/container/btree_map.h>

#include "core/state/session/audience_logs.h"
#include "core/state/session/session_table.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"

namespace causeway::state {

struct MessagesAndBytes {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
};

class InboxTotals {
public:
    InboxTotals(Context& context, SessionTable& table, const Items& items, const AudienceLogs& logs)
        : context_(context), session_table_(table), item_store_(items), audience_logs_(logs) {}

    // In these four, `bytes` are held_bytes(), of which other inboxes are charged `uncharged`.
    void add_item(Session& session, const Item& item, std::uint64_t bytes);
    void remove_item(Session& session, std::uint64_t bytes, std::uint64_t uncharged, bool at_qos0);
    void add_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged);
    void subtract_bytes(Session& session, std::uint64_t bytes, std::uint64_t uncharged);
    void add_range(Session& session, const LogRange& range);
    void remove_range(Session& session, const LogRange& range);
    void remove_inbox(Session& session);

    [[nodiscard]] bool has_ranges(const Session& session) const {
        return range_usage_by_session_id_.contains(session.id);
    }
    [[nodiscard]] MessagesAndBytes qos0_usage_of(const Session& session) const;
    // Returns the copies in all inboxes, and those that the members of audiences are owed.
    [[nodiscard]] std::uint64_t messages() const {
        return messages_ + audience_logs_.owed_copies();
    }
    [[nodiscard]] std::uint64_t charged_bytes() const { return charged_bytes_; }
    // Returns the disk space of all inboxes. Below level 22 a shared body counts for each.
    [[nodiscard]] std::uint64_t disk_bytes() const;
    // Returns whether disk_bytes() is about to fall without a further message being dropped.
    [[nodiscard]] bool is_space_coming_back() const { return audience_logs_.is_trimming(); }

private:
    void set_charged_bytes(Session& session, std::uint64_t charged_bytes);

    Context& context_;
    SessionTable& session_table_;
    const Items& item_store_;
    const AudienceLogs& audience_logs_;
    absl::btree_map<std::uint64_t, MessagesAndBytes> qos0_usage_by_session_id_;
    // The bytes of ranges are here those that are charged.
    absl::btree_map<std::uint64_t, MessagesAndBytes> range_usage_by_session_id_;
    MessagesAndBytes usage_of_all_ranges_;
    std::uint64_t messages_ = 0;
    std::uint64_t charged_bytes_ = 0;
};

}  // namespace causeway::state
