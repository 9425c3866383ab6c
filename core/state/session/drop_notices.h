// Counts the messages that a full inbox lost, and tells a client that subscribes to
// $SYS/session/dropped how many. Apply thread only.
//
// Invariants:
// - Every such message is counted for the operator, whether or not its client wants to know.
// - `told` of an inbox is never more than `dropped`. `dropped` falls only when the client
//   acknowledges a message that was sent behind the notice, which proves that it has the notice.
// - A connection has at most one notice that is not confirmed in this way.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/state/session/session_table.h"
#include "core/state/table/context.h"

namespace causeway::state {

class DropNotices {
public:
    DropNotices(Context& context, SessionTable& table) : context_(context), table_(table) {}

    void count(Session& session, std::uint32_t messages);
    // Effect: sends the notice, if one is owed. Message n is sent next.
    void tell(Session& session, std::uint64_t n);
    // The client has message n. The caller marks the session.
    static void confirmed(Inbox& inbox, std::uint64_t n);
    // A new connection has been told nothing. The caller marks the session.
    static void resumed(Inbox& inbox);
    // The session has subscribed to the filter, and may want the notice now.
    void subscribed(Session& session, std::string_view filter);

private:
    Context& context_;
    SessionTable& table_;
};

}  // namespace causeway::state
