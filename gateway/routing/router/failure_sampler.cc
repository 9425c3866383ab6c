#include "gateway/routing/router/failure_sampler.h"

#include <utility>

#include "rules/engine/evaluator.h"

namespace causeway::router {
namespace {

constexpr MonoMs kSampleEveryMs = 1'000;

std::string beginning_of(std::string_view text) {
    constexpr std::size_t kBytesMax = 256;
    return std::string(text.substr(0, kBytesMax)).append(text.size() > kBytesMax ? "…" : "");
}

}  // namespace

bool is_suspended(const rules::RuleCounters& counters) {
    return counters.over_budget_in_row >= rules::EvalLimits{}.suspend_after;
}

void FailureSampler::reset(std::shared_ptr<const rules::RuleSet> set) {
    set_ = std::move(set);
    rules_.assign(set_ ? set_->rules().size() : 0, {});
}

std::vector<FailedRule> FailureSampler::pick(std::span<const rules::Failure> failures,
                                             std::span<const rules::RuleCounters> counters,
                                             const rules::MessageView& message, MonoMs now) {
    if (now >= second_ends_) {
        second_ends_ = now + kSampleEveryMs;
        picked_ = 0;
    }
    std::vector<FailedRule> picked;
    for (const rules::Failure& failure : failures) {
        OfRule& rule = rules_[failure.rule];
        const bool suspended = is_suspended(counters[failure.rule]);
        const bool suspends = !std::exchange(rule.suspended, suspended) && suspended;
        if (!suspends && (now < rule.next || picked_ >= kPerSecondMax)) {
            ++rule.skipped;
            continue;
        }
        ++picked_;
        rule.next = now + kSampleEveryMs;
        picked.push_back({set_, failure, beginning_of(message.topic),
                          std::string(message.event == nullptr ? "" : name(message.event->kind)),
                          beginning_of(message.clientid), std::exchange(rule.skipped, 0),
                          suspends});
    }
    return picked;
}

}  // namespace causeway::router
