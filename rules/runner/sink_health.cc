#include "rules/runner/sink_health.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/gather.h"

namespace causeway::rules {
namespace {

constexpr MonoMs kFailureCountsMs = 60'000;

bool holds_deliveries(const SinkStatus& set) {
    return set.leading && (set.in_flight + set.waiting != 0 || set.has_suspects);
}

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
        health.oldest_age_ms = std::max(health.oldest_age_ms, set.oldest_age_ms);
        if (recent.failed != 0 && (health.last_error.empty() || ago < health.last_error_ago_ms)) {
            health.last_error = recent.last_error;
            health.last_public_error = recent.last_public_error;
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
        if (!set.configured || !set.leading) {
            continue;
        }
        if (const std::uint32_t percent = recent.given_up.percent(now)) {
            health.failing = true;
            health.given_up_percent = std::max(health.given_up_percent, percent);
            health.failing_for_ms =
                std::max(health.failing_for_ms, now - std::min(now, recent.given_up.first_at()));
        }
        if (set.stuck >= RecentFailures::kFailuresMin) {
            health.failing = true;
            health.failing_for_ms = std::max(health.failing_for_ms, set.oldest_age_ms);
        }
    }
    return health;
}

std::vector<SinkHealth> health_by_sink(std::span<const SinkStatus> sets,
                                       std::span<const SinkProblem> problems, MonoMs now) {
    struct Said {
        std::vector<SinkStatus> sets;
        std::string problem;
    };
    std::map<std::string, Said> by_sink;
    for (const SinkStatus& set : sets) {
        by_sink[set.sink].sets.push_back(set);
    }
    for (const SinkProblem& problem : problems) {
        by_sink[problem.sink].problem = problem.message;
    }
    std::vector<SinkHealth> all;
    for (const auto& [id, said] : by_sink) {
        SinkHealth& health = all.emplace_back(health_of(said.sets, now));
        health.sink = id;
        health.problem = said.problem;
    }
    return all;
}

void survey_sinks(std::span<const std::unique_ptr<Runner>> runners,
                  absl::AnyInvocable<void(std::vector<SinkStatus>)> take) {
    const auto survey = gather<std::vector<SinkStatus>>(1, std::move(take));
    for (const auto& runner : runners) {
        for (const SinkStatus& set : runner->status()) {
            const std::size_t at = survey->whole.size();
            survey->whole.push_back(set);
            // Of a sink that is not configured, nothing is held however much it is owed.
            if (holds_deliveries(set) || (set.leading && !set.configured)) {
                survey->expect_another();
                runner->oldest_age(set.sink, [survey, at](std::uint64_t ms) {
                    survey->whole[at].oldest_age_ms = ms;
                    survey->arrive();
                });
            }
        }
    }
    survey->arrive();
}

}  // namespace causeway::rules
