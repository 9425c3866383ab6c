// Timers of periodic health checks fire on the multiples of their period (beats), so that those of
// one thread share a wake-up.
#pragma once

#include "core/base/time.h"

namespace causeway::io {

// Returns the time to the next beat, which is at least half a period: a timer that has fired a
// little early does not fire twice.
constexpr MonoMs until_beat(MonoMs now, MonoMs period) {
    return period + period / 2 - (now + period / 2) % period;
}

}  // namespace causeway::io
