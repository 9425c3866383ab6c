// Drains what one set owes to sinks: the driver around a Dispatcher for each sink. Made by the root
// on each node for each set; works while that node leads. Everything is on the thread of the sink
// loop of that set's lane. Source: docs/formats/rule-file.md, "Sink".
//
// Events (something ready, an answer of the outbox, an attempt that ended, a timer) only mark a
// sink; the end of the loop's turn polls the marked ones and carries out what their Dispatchers
// say: ends, then starts, then reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/base/result.h"
#include "core/base/tagged.h"
#include "core/io/loop.h"
#include "core/message/outbox.h"
#include "core/trace/trace.h"
#include "rules/destination/pool.h"
#include "rules/engine/rule_set.h"
#include "rules/runner/dispatcher.h"
#include "rules/runner/reach.h"
#include "rules/runner/sink_log.h"
#include "rules/sink/secret.h"
#include "rules/sink/sink.h"

namespace causeway::rules {

// Makes what deliveries of a sink go to; called by Runner::apply(). Errors: one line for a person.
using MakeSink = absl::AnyInvocable<Result<std::unique_ptr<Sink>>(const SinkConfig& config)>;

struct HttpSinkDefaults {
    std::string ca_file;  // PEM; empty: the system's CAs
    std::string user_agent = "causeway";
};
// Gets each line of a console sink, on the sink loop.
using ConsoleWrite = absl::AnyInvocable<void(std::string_view line)>;
// Where one set's sinks get their destinations.
struct Destinations {
    DestinationPool* pool = nullptr;  // outlives the sinks; null: such sinks cannot be made
    std::string node{};
    GroupId set{};
    std::uint32_t node_number = 1;
    bool parks = false;  // as in RunnerOptions
};
// MakeSink for every type of sink. `loop` is the sink loop.
[[nodiscard]] MakeSink all_sinks(io::Loop& loop, HttpSinkDefaults defaults, ConsoleWrite console,
                                 Destinations destinations = {});

// Effect: reads the secrets of a sink that has passed within() and writes to a destination.
// Errors: one line without any secret.
[[nodiscard]] Result<DestinationOptions> destination_options(const SinkConfig& config,
                                                             const std::string& node);

[[nodiscard]] SecretSource source_of(const SecretText& text);
[[nodiscard]] SinkPolicy policy_of(const SinkConfig& config, bool parks = true);

struct RunnerOptions {
    GroupId set;             // stands in the ids of deliveries: set/sink/n
    std::uint64_t seed = 0;  // of the jitter
    DispatchLimits limits;
    SinkLog* log = nullptr;               // outlives the runner; null: nothing is logged
    trace::Recorder* recorder = nullptr;  // the same for the attempts of traced messages
    bool parks = true;                    // else what is given up is dropped
    // When no rule file has named a sink for so long, other sets wait for its backlog no more.
    MonoMs removed_ms = 30'000;
};

// One sink whose configuration cannot be used. If it names what it may not, or has other settings
// of a destination, it is not configured any more; else it is as it was before, or, if it is new,
// not configured.
struct SinkProblem {
    std::string sink;
    std::string message;
};

struct SinkStatus {
    std::string sink;
    bool configured = false;  // false: it is owed something, and the active rule set has it not
    BreakerState breaker = BreakerState::kClosed;
    std::size_t in_flight = 0;
    std::size_t waiting = 0;  // read from the outbox; the outbox knows how much is owed in all
    std::uint64_t held_bytes = 0;
    DispatchCounters counters;  // since the runner was made
    RecentAttempts recent;
    bool leading = false;
    bool has_suspects = false;        // refused deliveries wait in the outbox
    std::size_t stuck = 0;            // deliveries that wait after three attempts or more
    std::uint64_t oldest_age_ms = 0;  // only from survey_sinks(); see oldest_age()
};

class Runner {
public:
    // Effect: none but on_ready() of the outbox, until apply(). `loop` and `outbox` outlive it.
    Runner(io::Loop& loop, Outbox& outbox, MakeSink make_sink, const RunnerOptions& options);
    // Effect: what is in flight is cut, with its outcome unknown: it is still owed.
    ~Runner();
    Runner(const Runner&) = delete;
    Runner& operator=(const Runner&) = delete;

    // Effect: `sinks` are those of the rule set that is now active, `reach` is what they may name.
    // Every sink is made anew, so that changed secrets count (apply the same again to read them
    // again); what is in flight ends on the sink that it began on. A sink that is not there any
    // more, or names what it may not, begins nothing more and keeps what it is owed: it would go
    // where other rules sent it. Returns those that could not be made.
    std::vector<SinkProblem> apply(std::span<const SinkConfig> sinks, const SinkReach& reach = {});

    // Effect: false: this node does not lead the set any more; nothing more is begun. True: it
    // leads (again). It leads at first.
    void lead(bool leading);

    // Effect: these sinks begin nothing and keep what they are owed, and all others go on.
    void pause(std::set<std::string> sinks);
    // Effect: what waits for the sink is tried at once.
    void retry_now(std::string_view sink);
    // Effect: `take` is called later with the age of the oldest delivery that the sink is owed; 0:
    // there is none, or another node leads.
    void oldest_age(std::string_view sink, absl::AnyInvocable<void(std::uint64_t ms)> take);

    // Sorted by name: every sink that is configured, or that was ready once.
    [[nodiscard]] std::vector<SinkStatus> status() const;

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;  // Callbacks under way hold it weakly.
};

}  // namespace causeway::rules
