// What the program's log says of sinks. Of deliveries that one gave up: the first at once, then a
// line a minute with the number of the others. Of one whose breaker opens: that it fails, at most
// once a minute, and that it works again. One for all runners of a node, so that a sink that many
// sets owe to speaks once. Any thread may call it. `loop` has its timer, and does not run any more
// when it is destroyed.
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

    // Effect: counts it, and writes it unless the sink has spoken lately. Precondition: not
    // delivered.
    void gave_up(std::string_view sink, const EndDelivery& end);
    // Effect: writes that nothing gets through, unless it said so already or lately.
    void fails(std::string_view sink, const DeliveryOutcome& outcome);
    // Effect: if fails() was written, writes that it is over.
    void works(std::string_view sink);
    // Its configuration is new: if it goes on failing, fails() writes so again.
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
        bool stale = false;  // written of another configuration
    };
    void say();

    io::Loop& loop_;
    Write write_;
    std::uint64_t every_ms_;
    io::Timer timer_;                                      // runs while sinks_ is not empty
    std::mutex mutex_;                                     // for write_ and the two maps
    std::map<std::string, One, std::less<>> sinks_;        // that have spoken lately
    std::map<std::string, Failure, std::less<>> failing_;  // ... or were over lately
};

}  // namespace causeway::rules
