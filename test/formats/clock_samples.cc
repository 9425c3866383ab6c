// What sets log and store about their clock.
#include <vector>

#include "core/base/calendar.h"
#include "core/message/clock.h"
#include "test/formats/samples.h"

namespace causeway::formats {

void add_clock_samples(std::vector<Sample>& all) {
    constexpr SetMs kStopped = 1'800'000'000'000;
    constexpr SetMs kDay = 86'400'000;
    all.push_back(command_sample("clock/command", SetClock{kStopped, -kDay}));
    Calendar calendar;
    calendar.change(kStopped + 2 * kDay, kStopped, -kDay);
    all.push_back(flat_sample("clock/calendar", calendar));
}

}  // namespace causeway::formats
