// Counts the messages that a full inbox lost, and tells a client that subscribes to
// $SYS/session/dropped how many. Apply thread only.
//
// Invariants:
// - Every lost message is counted for the operator, whether or not its client wants to know.
// - `told` of an inbox is never more than `dropped`. `dropped` falls only when the client
//   acknowledges a message that was sent after the notice, which proves that it has the notice.
// - A connection has at most one notice that is not confirmed in this way.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/session/session_table.h"
#include "core/state/table/context.h"

namespace causeway::state {

class DropNotices {
public:
    DropNotices(Context& context, SessionTable& table) : context_(context), session_table_(table) {}

    void count_dropped(Session& session, std::uint32_t messages);
    // Sends the drop notice, if one is owed. The item `item_number` is sent next.
    void send_notice(Session& session, std::uint64_t item_number);
    // Call when the client has this item. The caller marks the session as changed.
    static void on_acknowledged(Inbox& inbox, std::uint64_t item_number);
    // Call for a new connection, which has had no notice. The caller marks the session as changed.
    static void on_resumed(Inbox& inbox);
    // Call when the session has subscribed to `filter`, as it may want the drop notice now.
    void on_subscribed(Session& session, std::string_view filter);

private:
    Context& context_;
    SessionTable& session_table_;
};

}  // namespace causeway::state
