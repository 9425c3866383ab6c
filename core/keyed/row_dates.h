// A stored row has set times for its periods, so that a correction of the clock ages nothing, and
// dates for the bounds of its windows. key.cc works with dates alone, and converts a row when it
// reads and writes it. Pure; any thread.
#pragma once

#include "core/base/calendar.h"
#include "core/keyed/model.h"

namespace causeway::keyed {

// Converts each set time in the row to a date, and preserves its age.
void to_dates(KeyState& row, const Calendar& calendar);
// Converts the row's dates back to set times. `last_message_at` is a set time.
void to_set_times(KeyState& row, SetMs last_message_at, const Calendar& calendar);

}  // namespace causeway::keyed
