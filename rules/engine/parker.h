// Notes what is to be parked of one evaluation, and makes the originals. Internal to rules/engine.
// Source: docs/decisions/0066-parking.md.
#pragma once

#include <cstdint>
#include <string>

#include "rules/engine/original.h"
#include "rules/engine/output_budget.h"
#include "rules/engine/rule.h"
#include "rules/engine/value.h"

namespace causeway::rules {

// One run of one rule.
struct RuleRun {
    std::uint32_t index = 0;
    const MessageView& message;
    const keyed::DeferredRun* recall = nullptr;
    const OwedOutputs* owed = nullptr;  // of a run for a redrive
    bool names_its_rule = false;        // as in RunAgain
};

// Whether the message of a redrive is still one that its rule's FROM names.
[[nodiscard]] bool is_of_sources(const RuleSetImpl& set, const RuleRun& run);
// Whether the message is parked if this run fails and no error action takes it.
[[nodiscard]] bool is_to_park(const RuleRun& run, const EvalContext& context,
                              const EvalLimits& limits);

class Parker {
public:
    // Effect: a new evaluation begins. `in_entry`: the log has the body of its first message.
    void begin(bool in_entry) {
        in_entry_ = in_entry;
        copied_ = false;
        republish_ = 0;
    }
    // Effect: the message at hand is the republish with this ordinal.
    void follow(std::uint32_t republish) { republish_ = republish; }
    void begin_rule() {
        missing_.ranges.clear();
        missing_.array = 0;
        array_ = {};
    }
    // Effect: the elements of the rule at hand are those of this array.
    void go_through(const Value& array) { array_ = array; }
    // A bit for each action that is to run for this element.
    [[nodiscard]] std::uint32_t owed_for(const Rule& rule, const RuleRun& run,
                                         std::uint32_t element) {
        return run.owed == nullptr ? OwedOutputs::kAllActions
                                   : run.owed->actions_for(rule, array_hash(), element);
    }
    // Effect: notes outputs of the current rule that were not made. With no call, none was made.
    void miss(std::uint32_t element, std::uint32_t actions) {
        array_hash();
        missing_.add(element, actions);
    }

    // Effect: the message joins `out` as parked, or is only counted there if the budget is full.
    // `why` is null if the rule has filtered out the message of a redrive.
    void park(const Rule& rule, const RuleRun& run, const Failure* why, OutputBudget& budget,
              Evaluation& out);
    // For a rule with the action reject, after its run. Effect: if it has rejected the message or
    // has failed on it, `out` says that it is rejected, and has it as parked if `parks`.
    void conclude_check(const Rule& rule, const RuleRun& run, bool parks, OutputBudget& budget,
                        Evaluation& out);
    // The original for a delivery that one action made of one element. Empty: the budget is full.
    [[nodiscard]] std::string original_of(const Rule& rule, const RuleRun& run,
                                          OwedOutputs::Range made, OutputBudget& budget);

private:
    // Effect: also stores the hash in missing_. Precondition: the current rule's values still live.
    std::uint64_t array_hash();

    OwedOutputs missing_;
    Value array_;
    std::uint32_t republish_ = 0;
    bool in_entry_ = true;
    bool copied_ = false;
};

}  // namespace causeway::rules
