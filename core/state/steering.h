// Applies what operators ask of sessions and retained messages (core/message/steer.h). It keeps
// nothing itself. Apply thread only.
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

class Steering {
public:
    Steering(Context& context, const Items& items, const Streams& streams, SessionParts& sessions,
             Retained& retained)
        : context_(context),
          items_(items),
          streams_(streams),
          sessions_(sessions),
          retained_(retained) {}

    // `detail` gets a steer::Answer. kInvalid: the set is below kLevelOfInsight.
    ResultCode perform(const steer::Command& command, std::string& detail);
    [[nodiscard]] steer::View read(steer::Query query) const;

private:
    ResultCode change(Session& session, const steer::Command& command, steer::Answer& answer);
    steer::Answer clear_inbox(Session& session, const steer::Command& command);

    // Defined in steering_reads.cc.
    [[nodiscard]] steer::SessionView summary(const Session& session) const;
    [[nodiscard]] steer::SessionView whole(const Session& session, std::uint32_t messages) const;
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
