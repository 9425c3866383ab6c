// How each sink does on this node, over the runners of all sets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "rules/runner/runner.h"

namespace causeway::rules {

// The health of a bridge with `in` maps. The counts are those since this node started.
struct IncomingHealth {
    bool wanted = false;  // this node is to hold the connection
    bool connected = false;
    std::uint64_t taken = 0;
    std::uint64_t dropped = 0;
    std::uint64_t returned = 0;
    std::uint64_t sessions_lost = 0;
};

struct SinkHealth {
    std::string sink;
    bool configured = false;
    // Deliveries wait after a failed attempt, or the newest attempt failed within the last minute,
    // or a share of the deliveries fails while others succeed.
    bool failing = false;
    std::uint32_t given_up_percent = 0;  // of the latest deliveries, in the worst set
    std::uint64_t failing_for_ms = 0;
    std::uint64_t oldest_age_ms = 0;               // 0: nothing is owed
    BreakerState breaker = BreakerState::kClosed;  // the worst of those that hold something back
    std::uint64_t in_flight = 0;
    std::uint64_t failed = 0;       // attempts, since this node started
    std::string last_error;         // empty: there was none
    std::string last_public_error;  // the same as rules/sink/public_reason.h tells it
    std::uint64_t last_error_ago_ms = 0;
    std::string problem;  // why the sink cannot be made as configured
    std::optional<IncomingHealth> incoming{};
};

// The health of one sink, from what each set says; `problem` stays empty. Pure.
[[nodiscard]] SinkHealth health_of(std::span<const SinkStatus> sets, MonoMs now);

// The health of every sink that the arguments name, sorted by name. Pure.
[[nodiscard]] std::vector<SinkHealth> health_by_sink(std::span<const SinkStatus> sets,
                                                     std::span<const SinkProblem> problems,
                                                     MonoMs now);
using TakeHealth = absl::AnyInvocable<void(std::vector<SinkHealth>)>;

// Effect: `take` is called, now or later, with what the runners say, and with the ages. On their
// loop's thread.
void survey_sinks(std::span<const std::unique_ptr<Runner>> runners,
                  absl::AnyInvocable<void(std::vector<SinkStatus>)> take);

}  // namespace causeway::rules
