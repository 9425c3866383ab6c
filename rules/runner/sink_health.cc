#include "rules/runner/sink_health.h"

#include <algorithm>
#include <map>
#include <utility>

namespace causeway::rules {
namespace {

constexpr MonoMs kFailureCountsMs = 60'000;

bool holds_deliveries(const SinkStatus& set) {
    return set.leading && set.in_flight + set.waiting != 0;
}

struct Survey {
    std::map<std::string, SinkHealth> sinks;
    TakeHealth take;
    std::size_t missing = 1;

    void one_less() {
        if (--missing != 0) {
            return;
        }
        std::vector<SinkHealth> all;
        for (auto& [id, health] : sinks) {
            all.emplace_back(std::move(health)).sink = id;
        }
        take(std::move(all));
    }
};

}  // namespace

SinkHealth health_of(std::span<const SinkStatus> sets, MonoMs now) {
    SinkHealth health;
    MonoMs delivered_at = 0;
    for (const SinkStatus& set : sets) {
        delivered_at = std::max(delivered_at, set.recent.last_delivery_at);
    }
    for (const SinkStatus& set : sets) {
        const RecentAttempts& recent = set.recent;
        const MonoMs ago = now - recent.last_error_at;
        health.configured = health.configured || set.configured;
        health.in_flight += set.in_flight;
        health.failed += recent.failed;
        if (recent.failed != 0 && (health.last_error.empty() || ago < health.last_error_ago_ms)) {
            health.last_error = recent.last_error;
            health.last_error_ago_ms = ago;
        }
        const bool holds = holds_deliveries(set);
        if (holds && set.breaker != BreakerState::kClosed &&
            health.breaker != BreakerState::kOpen) {
            health.breaker = set.breaker;
        }
        const bool lately =
            set.leading && ago < kFailureCountsMs && recent.last_error_at >= delivered_at;
        if (set.configured && recent.failing_since && (holds || lately)) {
            const MonoMs since = std::max(*recent.failing_since, holds ? 0 : delivered_at);
            health.failing = true;
            health.failing_for_ms = std::max(health.failing_for_ms, now - since);
        }
    }
    return health;
}

void survey_sinks(std::span<const std::unique_ptr<Runner>> runners,
                  std::span<const SinkProblem> problems, MonoMs now, TakeHealth take) {
    const auto survey = std::make_shared<Survey>();
    survey->take = std::move(take);
    std::map<std::string, std::vector<SinkStatus>> by_sink;
    for (const auto& runner : runners) {
        for (const SinkStatus& set : runner->status()) {
            by_sink[set.sink].push_back(set);
            // Of a sink that is not configured, nothing is held however much it is owed.
            if (holds_deliveries(set) || (set.leading && !set.configured)) {
                ++survey->missing;
                runner->oldest_age(set.sink, [survey, id = set.sink](std::uint64_t ms) {
                    std::uint64_t& oldest = survey->sinks[id].oldest_age_ms;
                    oldest = std::max(oldest, ms);
                    survey->one_less();
                });
            }
        }
    }
    for (const auto& [id, sets] : by_sink) {
        survey->sinks[id] = health_of(sets, now);
    }
    for (const SinkProblem& problem : problems) {
        survey->sinks[problem.sink].problem = problem.message;
    }
    survey->one_less();
}

}  // namespace causeway::rules
