// Applies the command that changes a set's calendar. Apply thread only.
#pragma once

#include "core/state/partition/service.h"
#include "core/state/session/sessions.h"
#include "core/state/table/context.h"

namespace causeway::state {

// Changes the calendar, and moves the in-memory timers to where a restarted replica would set them.
// Returns kInvalid if the command is not the leader's own, or the level is too low.
ResultCode set_clock(Context& context, Sessions& sessions, StreamService& streams,
                     const CommandHeader& header, ByteReader& in);

}  // namespace causeway::state
