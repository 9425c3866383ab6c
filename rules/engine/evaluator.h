// Evaluates a rule set against messages. One Evaluator per thread holds the scratch memory (JSON
// parser, arena, match list); a rule that does not fire costs no heap allocation once that is warm.
// Called by the leader of a set before it proposes a publish (through the Router port), by
// run_tests() and by the tools. Pure: time and chance come in EvalContext. Source:
// docs/rules/rules.md.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "rules/engine/evaluation.h"
#include "rules/engine/limits.h"
#include "rules/engine/message_view.h"
#include "rules/engine/original.h"
#include "rules/engine/rule_set.h"

namespace causeway::rules {

struct Recalled {
    std::uint32_t rule;  // by RuleSet::rule_for()
    const keyed::DeferredRun& recall;
    const MessageView& message;  // of the recall, by read_kept_message()
};

struct RunAgain {
    std::uint32_t rule;
    const keyed::DeferredRun* recall;  // null: it is a first run
    const MessageView& message;
    const OwedOutputs& owed;
    bool names_its_rule = false;  // It came by basic_ingest.h, so the rule's sources do not count.
};

class Evaluator {
public:
    explicit Evaluator(EvalLimits limits = {});
    ~Evaluator();
    Evaluator(const Evaluator&) = delete;
    Evaluator& operator=(const Evaluator&) = delete;

    // Effect: `out` is cleared, then holds what all matching enabled rules make of `message`, and
    // of the republishes that context.evaluates_here claims (breadth first; a rule runs once along
    // a chain of republishes, and hops are limited). Deterministic in its arguments. `counters`
    // grow. Failures become outputs of the rule's error actions, once per message and rule.
    // Preconditions: counters has rules.rules().size() elements from rules.make_counters();
    // valid_topic_name(message.topic). Nothing in the payload or properties can make it fail.
    void evaluate(const RuleSet& rules, const MessageView& message, const EvalContext& context,
                  std::span<RuleCounters> counters, Evaluation& out);
    // The same for the rest of one rule with memory, and what that republishes.
    void recall(const RuleSet& rules, const Recalled& recalled, const EvalContext& context,
                std::span<RuleCounters> counters, Evaluation& out);
    // The same for what one rule still owes for a message that was parked.
    void run_again(const RuleSet& rules, const RunAgain& again, const EvalContext& context,
                   std::span<RuleCounters> counters, Evaluation& out);
    [[nodiscard]] const EvalLimits& limits() const;

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace causeway::rules
