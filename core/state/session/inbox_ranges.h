// Keeps the ranges of inboxes. A range is one row that stands for consecutive waiting items, which
// are consecutive messages of an audience's log (audience_logs.h). Apply thread only.
//
// Invariants:
// - A range has the key of its last number, so a scan from any of its numbers finds it.
// - A range is behind the inbox's cursor, and shrinks only at its front. An item gets a row of its
//   own before it is pushed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/session/audience_logs.h"
#include "core/state/session/inbox_store.h"
#include "core/state/session/session_table.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"

namespace causeway::state {

class InboxRanges {
public:
    InboxRanges(Context& context, SessionTable& table, Items& items, InboxStore& store)
        : context_(context),
          session_table_(table),
          item_store_(items),
          inbox_store_(store),
          audience_logs_(store.audience_logs()) {}

    // Appends to a member's inbox what its audience owes it.
    void append_owed_range(Session& member);
    // Visits the items after the number `after`. Each visited one has a row of its own afterwards.
    void scan_and_unpack(Session& session, std::uint64_t after, Items::Visitor visitor);
    // Visits all that the session has yet to acknowledge, however it is stored.
    void view_items(const Session& session, Items::Visitor visitor) const;
    // If the first waiting items are a range, drops the fewest of them that cover `excess`, and
    // returns their number. It drops nothing that a trace or a rule may have to hear of.
    std::uint64_t drop_front_of_range(Session& session, MessagesAndBytes excess);

private:
    struct RangeRow {
        std::uint64_t last_number = 0;
        LogRange range{};
    };
    // Visits the items up to the next range, and returns that. Its count is 0 if the scan ended.
    RangeRow scan_to_range(const Session& session, std::uint64_t after,
                           Items::Visitor visitor) const;
    // Either row may have the count 0, and is then none.
    void replace_range(Session& session, const RangeRow& before, const RangeRow& after);
    void unpack(Session& session, const RangeRow& row, const std::vector<std::string>& records);

    Context& context_;
    SessionTable& session_table_;
    Items& item_store_;
    InboxStore& inbox_store_;
    AudienceLogs& audience_logs_;
};

}  // namespace causeway::state
