// A rule set with its memory, where there is no hub: observations and recalls go round here as they
// go through a set's log there. For the tools. Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/keyed/offline.h"
#include "rules/engine/evaluator.h"

namespace causeway::rules {

class Rehearsal {
public:
    // The work of a whole rehearsal, counted in recalls and in KiB of their messages and outputs.
    static constexpr std::uint64_t kBoundedWork = 50'000;
    static constexpr std::uint64_t kAnyWork = ~std::uint64_t{0};

    // `set` must outlive the rehearsal. When `work` is used up, no recall runs any more.
    explicit Rehearsal(const RuleSet& set, std::uint64_t work = kBoundedWork)
        : set_(set), counters_(set.make_counters()), work_left_(work) {}

    // Effect: moves the clock to the next timer or end of a window, and runs its rule. Null: none
    // is due by `until`, and the clock has moved there. Results are valid until the next call.
    const Evaluation* next_timer(SetMs until, const EvalContext& context);
    // The message counts at its time stamp, or now if that is past. Call next_timer() first.
    const Evaluation& run(const MessageView& message, const EvalContext& context);
    // Effect: there is no key any more, and no time has passed.
    void forget() { keys_ = {}; }

    [[nodiscard]] bool exhausted() const { return work_left_ == 0; }
    [[nodiscard]] const keyed::InMemoryRuleState& keys() const { return keys_; }
    [[nodiscard]] const std::vector<RuleCounters>& counters() const { return counters_; }
    // The last recall that ran in the last call.
    [[nodiscard]] const std::optional<keyed::DeferredRun>& last_recall() const {
        return last_recall_;
    }

private:
    void go_round(std::vector<keyed::DeferredRun> recalls, const EvalContext& context);
    void observe(const Evaluation& evaluation, std::vector<keyed::DeferredRun>& recalls);

    const RuleSet& set_;
    std::vector<RuleCounters> counters_;
    std::uint64_t work_left_;
    Evaluator evaluator_;
    keyed::InMemoryRuleState keys_;
    Evaluation all_;
    std::optional<keyed::DeferredRun> last_recall_;
};

}  // namespace causeway::rules
