#include "core/state/set_clock.h"

#include "core/message/clock.h"

namespace causeway::state {

ResultCode set_clock(Context& context, Sessions& sessions, StreamService& streams,
                     const CommandHeader& header, ByteReader& in) {
    SetClock command;
    if (header.stream != 0 || context.below_level_22() || !decode(in, command)) {
        return ResultCode::kInvalid;
    }
    const Calendar before = context.calendar();
    context.meta.calendar.change(context.now(), command.stopped_at, command.offset);
    if (context.calendar() != before && context.downtime_since(0) != 0) {
        sessions.follow_calendar(before);
        streams.on_calendar_changed();
    }
    return ResultCode::kOk;
}

}  // namespace causeway::state
