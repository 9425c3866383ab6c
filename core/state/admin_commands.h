// Applies operators' admin commands to sessions and retained messages (core/message/steer.h). It
// has no state of its own. Apply thread only.
//
// Invariants:
// - A read changes nothing that is replicated.
// - Clearing an inbox leaves every message whose packet id the client may still hold: those in
//   flight to a connection, and those of QoS 2 that were ever sent. The others count as evicted.
#pragma once

#include <string>

#include "core/message/steer.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"

namespace causeway::state {

class AdminCommands {
public:
    AdminCommands(Context& context, const Items& items, const Streams& streams,
                  SessionParts& sessions, Retained& retained)
        : context_(context),
          items_(items),
          streams_(streams),
          sessions_(sessions),
          retained_(retained) {}

    // Applies an admin command, whose answer goes to `detail`. Returns kInvalid below level 5.
    ResultCode apply(const steer::Command& command, std::string& detail);
    [[nodiscard]] steer::View read(steer::Query query) const;

private:
    ResultCode change_session(Session& session, const steer::Command& command,
                              steer::Answer& answer);
    steer::Answer clear_inbox(Session& session, const steer::Command& command);

    // The following functions are defined in admin_reads.cc.
    [[nodiscard]] steer::SessionView summary_view(const Session& session) const;
    [[nodiscard]] steer::SessionView detailed_view(const Session& session,
                                                   std::uint32_t messages) const;
    [[nodiscard]] steer::View list_sessions(const steer::Query& query) const;
    [[nodiscard]] steer::View list_subscribers(const steer::Query& query) const;
    [[nodiscard]] steer::View list_retained(const steer::Query& query) const;

    Context& context_;
    const Items& items_;
    const Streams& streams_;
    SessionParts& sessions_;
    Retained& retained_;
};

}  // namespace causeway::state
