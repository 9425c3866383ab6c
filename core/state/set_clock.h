// Applies the command that changes a set's calendar. Apply thread only.
#pragma once

#include "core/state/partition/service.h"
#include "core/state/session/sessions.h"
#include "core/state/table/context.h"

namespace causeway::state {

// Effect: also moves the timers that are only in memory, so that they are those of a replica that
// loads the table. kInvalid: it is not the leader's own, or the level is too low.
ResultCode set_clock(Context& context, Sessions& sessions, StreamService& streams,
                     const CommandHeader& header, ByteReader& in);

}  // namespace causeway::state
