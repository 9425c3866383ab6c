// Applies operators' admin commands to sessions and retained messages
// (core/message/session_admin.h). It has no state of its own. Apply thread only.
//
// Invariants:
// - A read changes nothing that is replicated.
// - Clearing an inbox leaves every message whose packet id the client may still hold: those in
//   flight to a connection, and those of QoS 2 that were ever sent. The others count as evicted.
#pragma once

#include <string>

#include "core/message/session_admin.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"

namespace causeway::state {

class AdminCommands {
public:
    AdminCommands(Context& context, const Items& items, const Streams& streams,
                  SessionParts& sessions, Retained& retained)
        : context_(context),
          item_store_(items),
          command_channels_(streams),
          session_parts_(sessions),
          retained_messages_(retained) {}

    // Applies an admin command, whose answer goes to `detail`. Returns kInvalid below level 5.
    ResultCode apply(const session_admin::Command& command, std::string& detail);
    [[nodiscard]] session_admin::View read(session_admin::Query query) const;
    // Returns the body of the message that is retained under the topic; empty: there is none.
    [[nodiscard]] std::string retained_body(std::string_view topic) const;

private:
    ResultCode apply_to_session(Session& session, const session_admin::Command& command,
                                session_admin::Answer& answer);
    session_admin::Answer clear_inbox(Session& session, const session_admin::Command& command);

    // The following functions are defined in admin_reads.cc.
    [[nodiscard]] session_admin::SessionView session_summary_view(const Session& session) const;
    [[nodiscard]] session_admin::SessionView session_detail_view(const Session& session,
                                                                 std::uint32_t messages) const;
    [[nodiscard]] session_admin::View list_sessions(const session_admin::Query& query) const;
    [[nodiscard]] session_admin::View list_subscribers(const session_admin::Query& query) const;
    [[nodiscard]] session_admin::View list_retained(const session_admin::Query& query) const;

    Context& context_;
    const Items& item_store_;
    const Streams& command_channels_;
    SessionParts& session_parts_;
    Retained& retained_messages_;
};

}  // namespace causeway::state
