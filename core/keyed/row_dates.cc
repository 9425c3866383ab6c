#include "core/keyed/row_dates.h"

#include <algorithm>

#include "core/keyed/key.h"

namespace causeway::keyed {
namespace {

// Adds `by`, in two's complement, to the time. The time stays above 0, which stands for none.
void move_time(SetMs& time, std::uint64_t by) {
    if (time != 0) {
        time = static_cast<SetMs>(std::max<std::int64_t>(static_cast<std::int64_t>(time + by), 1));
    }
}

void move_times(KeyState& row, std::uint64_t by, std::uint64_t once_per_by) {
    move_time(row.last_message_at, by);
    move_time(row.once_per_passed_at, once_per_by);
    move_time(row.once_per_kept_until, once_per_by);
    for (FunctionState& state : row.functions) {
        if (state.condition_or_silence_since && !row.event_time) {
            move_time(*state.condition_or_silence_since, by);
        }
        for (Pane& pane : state.panes) {
            if (row.window.hop == 0) {
                move_time(pane.end, by);
                move_time(pane.summary.first_at, by);
                move_time(pane.summary.last_at, by);
            }
        }
    }
}

}  // namespace

void to_dates(KeyState& row, const Calendar& calendar) {
    if (!calendar.changes.empty()) {
        move_times(row, calendar.offset() + calendar.void_since(row.last_message_at),
                   calendar.offset());
    }
}

std::string with_dates(std::string_view row, const Calendar& calendar) {
    KeyState read;
    if (calendar.changes.empty() || !decode(row, read)) {
        return std::string(row);
    }
    to_dates(read, calendar);
    std::string bytes;
    encode(read, bytes);
    return bytes;
}

void to_set_times(KeyState& row, SetMs last_message_at, const Calendar& calendar) {
    if (!calendar.changes.empty()) {
        move_times(row, -(calendar.offset() + calendar.void_since(last_message_at)),
                   -calendar.offset());
    }
}

}  // namespace causeway::keyed
