// Writes the program's log lines about sinks. Of the deliveries that a sink gave up, the first is
// logged at once, and the number of the others once a minute. A sink whose breaker opens is logged
// as failing, at most once a minute, and later as working again. All runners of a node share one
// SinkLog, so that a sink of many sets is logged once. Any thread may call it. `loop` has its
// timer, and must have stopped when the SinkLog is destroyed.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include <absl/functional/any_invocable.h>

#include "core/base/time.h"
#include "core/io/loop.h"
#include "core/io/timer.h"
#include "rules/runner/dispatcher.h"

namespace causeway::rules {

class SinkLog {
public:
    // Gets one line, without its end. It is called by one thread at a time.
    using Write = absl::AnyInvocable<void(std::string_view line)>;
    SinkLog(io::Loop& loop, Write write, std::uint64_t every_ms = 60'000);

    // Effect: counts the delivery, and logs it unless the sink had a line lately. Precondition: it
    // was not delivered.
    void gave_up(std::string_view sink, const EndDelivery& end);
    // Effect: logs that nothing gets through to the sink, unless that was logged already or lately.
    void fails(std::string_view sink, const DeliveryOutcome& outcome);
    // Effect: logs that the sink works again, if fails() has logged it.
    void works(std::string_view sink);
    // The sink's configuration is new: if it goes on failing, fails() logs that again.
    void changed(std::string_view sink);

private:
    struct One {
        MonoMs said_at = 0;
        std::uint64_t unsaid = 0;
        std::string newest;
    };
    struct Failure {
        MonoMs said_at = 0;
        bool over = false;
        bool stale = false;  // logged under an earlier configuration
    };
    void say();

    io::Loop& loop_;
    Write write_;
    std::uint64_t every_ms_;
    io::Timer timer_;                                      // runs while sinks_ is not empty
    std::mutex mutex_;                                     // for write_ and the two maps
    std::map<std::string, One, std::less<>> sinks_;        // sinks that had a line lately
    std::map<std::string, Failure, std::less<>> failing_;  // sinks that fail, or did lately
};

}  // namespace causeway::rules
