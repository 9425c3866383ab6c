// Time, chance and the queue of events of one simulated run. Everything that happens is an event at
// a microsecond; events of the same microsecond happen in the order in which they were asked for.
// One seed decides everything, so a run is repeated exactly by its seed. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/base/random.h"

namespace causeway::sim {

using TimeUs = std::uint64_t;
inline constexpr TimeUs kMs = 1'000;
inline constexpr TimeUs kSecond = 1'000'000;

using Action = absl::AnyInvocable<void()>;

// Of a process. What was meant for an earlier incarnation never happens, and what is due while it
// is frozen waits.
struct Life {
    std::uint64_t incarnation = 0;
    bool frozen = false;
    std::deque<Action> deferred;
};

class World {
public:
    explicit World(std::uint64_t seed) : random(seed) {}

    // Effect: `action` happens `delay` after now; within `life`, if there is one.
    void after(TimeUs delay, Action&& action, Life* life = nullptr);
    [[nodiscard]] TimeUs now() const { return now_; }
    [[nodiscard]] std::uint64_t events() const { return events_; }
    // Effect: events happen until `end`, or until something failed.
    void run_until(TimeUs end);
    // A delay between the two, most often near the lower: shorter ones are likelier.
    TimeUs delay(TimeUs low, TimeUs high) {
        const TimeUs span = high - low + 1;
        const TimeUs one = random.below(span);
        const TimeUs other = random.below(span);
        return low + (one < other ? one : other);
    }

    template <typename T>
    T any_of(const std::vector<T>& all) {
        return all[random.below(all.size())];
    }

    // The first violation ends the run.
    void fail(std::string text) {
        if (failure.empty()) {
            failure = std::move(text);
            note("FAILED " + failure);
        }
    }
    // Lines of the trace are made only when somebody wants them.
    [[nodiscard]] bool traced() const { return trace_lines > 0; }
    void note(const std::string& line) {
        if (!traced()) {
            return;
        }
        trace.push_back(std::to_string(now_ / kSecond) + "." +
                        std::to_string(kSecond + now_ % kSecond).substr(1) + " " + line);
        if (trace.size() > trace_lines) {
            trace.pop_front();
        }
    }

    Random random;
    // How much longer the stops of all nodes have seemed, because their clocks came back ahead.
    TimeUs stops_overstated_by = 0;
    std::string failure;
    std::size_t trace_lines = 0;
    std::deque<std::string> trace;

private:
    struct Event {
        Action action;
        Life* life = nullptr;
        std::uint64_t incarnation = 0;
    };
    // The queue moves these, and the events stay where they are.
    struct Due {
        TimeUs at = 0;
        std::size_t slot = 0;
    };
    std::vector<Due> queue_;  // the next one last
    std::vector<Event> slots_;
    std::vector<std::size_t> free_;
    TimeUs now_ = 0;
    std::uint64_t events_ = 0;
};

// A mailbox, a connection, a thread's queue: what was put in earlier comes out earlier.
struct Lane {
    TimeUs last = 0;
    // The delay for something that would take `delay` if nothing were ahead of it.
    TimeUs next(TimeUs now, TimeUs delay) {
        last = last > now + delay ? last : now + delay;
        return last - now;
    }
};

}  // namespace causeway::sim
