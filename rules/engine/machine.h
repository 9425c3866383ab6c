// Evaluates programs against one message. Internal to rules/engine; owned by an Evaluator. No
// exceptions, no virtual calls; recursion is bounded by kEvalDepthMax. After a failure every value
// is undefined and failed() stays true until begin_rule().
//
// Three lines say how operators and functions treat odd operands (docs/rules/rules.md):
//   an undefined operand gives undefined, a null one null (undefined wins);
//   comparisons, IN, BETWEEN, LIKE and =~ with an undefined operand are false, negated or not;
//   any other wrong type is a failure of the rule.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "rules/engine/document.h"
#include "rules/engine/evaluation.h"
#include "rules/engine/limits.h"
#include "rules/engine/message_view.h"
#include "rules/engine/program.h"
#include "rules/engine/value.h"

namespace causeway::rules {

class Codec;

struct MachineLimits {
    std::uint64_t steps_per_rule = 0;
    std::uint64_t steps = 0;
    std::size_t scratch_bytes = 0;
    std::size_t payload_bytes_as_json = 0;
    std::size_t payload_depth = 0;
};

// Large because it has a method for each kind of node and operator. They call each other as the
// program nests, and all draw on one budget and end at one failure.
class Machine {
public:
    explicit Machine(const MachineLimits& limits);

    // Effect: a new message for the same or a new budget. Both must outlive the rules' evaluation.
    void begin_message(const MessageView& message, const EvalContext& context);
    void refill_steps(std::size_t payload_bytes = 0) {
        steps_left_ = limits_.steps + kSharedStepsPerByte * growth_of(payload_bytes);
    }
    void begin_rule(const Program& program);

    // Effect: the next action of the same rule goes on, with the values and the budget that are
    // left.
    void forget_failure() { failed_ = false; }

    // Effect: the element that DO and INCASE see; what was computed of another is forgotten.
    void begin_element(const Value& element);

    // WHERE is there and true, or not there. False also on failure: ask failed().
    bool where();
    // The same of any node; `word` names it in a failure.
    bool holds(std::uint32_t node, std::string_view word);
    // Effect: functions with memory give these results until the next begin_rule(). Without any,
    // their flags are false.
    void recall(const keyed::DeferredRun* recall) { recall_ = recall; }
    // Like evaluate(), but a comparison with undefined is undefined and not false, and so is one
    // with a null that the rule does not name: a missing reading says nothing to a function with
    // memory.
    Value argument(std::uint32_t node);
    // One of them was asked for more than its flag.
    [[nodiscard]] bool read_kept_value() const { return read_kept_value_; }
    // One output of the rule: an object, or any value for SELECT VALUE.
    Value output();
    // Effect: `out` holds what the rule makes: one output, or for FOREACH one for each element that
    // INCASE lets through. Empty on failure, and when the array is undefined, null or empty. More
    // than `outputs_max` is a failure. An element that fails within the budget is left out. `tell`
    // gets the array and the index of each that is made or fails, while failed() and error() are
    // about it.
    using TellElement = absl::FunctionRef<void(const Value& array, std::size_t index)>;
    void outputs(std::size_t outputs_max, std::vector<Value>& out, TellElement tell);
    Value evaluate(std::uint32_t node);
    // A field of the message, or what lies behind it.
    Value field(Field field, std::span<const sql::Segment> path);

    [[nodiscard]] bool failed() const { return failed_; }
    [[nodiscard]] FailReason reason() const { return reason_; }
    [[nodiscard]] const std::string& error() const { return error_; }
    [[nodiscard]] std::uint32_t error_offset() const { return error_offset_; }
    // The rule itself was too expensive; false when others had used up the message's budget.
    [[nodiscard]] bool over_own_budget() const {
        return failed_ && reason_ == FailReason::kBudget && !shared_budget_spent_;
    }
    // A path went into a payload that is not JSON.
    [[nodiscard]] bool saw_no_json() const { return saw_no_json_; }

    // A number was compared with a text that holds one.
    [[nodiscard]] bool saw_number_as_text() const { return saw_number_as_text_; }

    // A Sparkplug metric lacked its name or type, and no birth had them.
    [[nodiscard]] bool saw_unborn_metric() const { return saw_unborn_metric_; }

    // --- for functions and operators
    [[nodiscard]] const Program& program() const { return *program_; }
    [[nodiscard]] std::span<const std::uint32_t> operands(const Node& node) const {
        return std::span(program_->operands).subspan(node.first, node.count);
    }
    // True while argument() runs.
    [[nodiscard]] bool in_argument() const { return in_argument_; }
    void note_number_as_text() { saw_number_as_text_ = true; }
    void note_unborn_metric() { saw_unborn_metric_ = true; }
    // A string if it is UTF-8, else bytes.
    Value raw_payload();
    [[nodiscard]] const Definitions* definitions() const { return program_->definitions.get(); }
    [[nodiscard]] const MessageView& message() const { return *message_; }
    [[nodiscard]] const EvalContext& context() const { return *context_; }
    [[nodiscard]] const re2::RE2& pattern(const Value& index) const;
    Arena& arena() { return arena_; }
    Document& document() { return document_; }
    // Keeps its memory between calls; empty when handed out.
    std::string& scratch();
    // Effect: records the first failure. Result: undefined.
    Value fail(FailReason reason, std::string message);
    void fail_at(std::uint32_t node, FailReason reason, std::string message);
    // A failure of the budget that is not due to this run.
    void fail_for_others(std::string message);
    Value fail_type(std::string_view wanted, const Value& found);
    // Copies into the arena; undefined and failed when that is full.
    Value new_string(std::string_view text);
    Value new_bytes(std::string_view bytes);
    Value new_array(std::span<const Value> items);
    // [{action, resource, error}]
    Value failures(std::span<const Failure> all);
    // False and failed when the budget is used up. One step is one node or about 64 bytes of text.
    bool charge(std::uint64_t steps) {
        if (steps > rule_steps_left_ || steps > steps_left_) {
            return overspend(steps);
        }
        rule_steps_left_ -= steps;
        steps_left_ -= steps;
        return true;
    }
    bool charge_bytes(std::size_t bytes) { return charge(bytes / 64); }

private:
    struct Slot {
        Value value;
        bool set = false;
    };

    [[nodiscard]] std::span<const sql::Segment> path(const Node& node) const {
        return std::span(program_->segments).subspan(node.path_first, node.path_count);
    }
    bool overspend(std::uint64_t steps);
    Value slot(std::uint32_t index);
    void loop(std::size_t outputs_max, std::vector<Value>& out, TellElement tell);
    Value dispatch(const Node& node);
    Value call(const Node& node);
    Value each(const Node& node);
    Value kept(const Node& node);
    Value payload(std::span<const sql::Segment> path);
    Value payload_text(PayloadAs as);
    Value output_node(std::uint32_t index, const Value& above);
    Value overlay(const OutputNode& shape, const Value& base);

    MachineLimits limits_;
    Arena arena_;
    Document document_;
    std::vector<Slot> slots_;
    Value item_;                                 // of FOREACH
    std::array<Value, kEachDepthMax> elements_;  // of those in parentheses
    std::optional<Value> decoded_;  // the payload, by its product's decoder, for this rule
    std::string scratch_;
    const Program* program_ = nullptr;
    const MessageView* message_ = nullptr;
    const EvalContext* context_ = nullptr;
    const keyed::DeferredRun* recall_ = nullptr;
    std::uint64_t steps_left_ = 0;
    std::uint64_t rule_steps_left_ = 0;
    std::uint32_t current_offset_ = 0;
    bool failed_ = false;
    bool saw_no_json_ = false;
    bool read_kept_value_ = false;
    bool in_argument_ = false;
    bool saw_number_as_text_ = false;
    bool saw_unborn_metric_ = false;
    bool shared_budget_spent_ = false;
    FailReason reason_ = FailReason::kType;
    std::string error_;
    std::uint32_t error_offset_ = 0;
};

// A payload that is not JSON is a value of bytes, and may have been given a name before its members
// are asked for. These two keep such members from counting as absent.
// Goes on from `value` along the path, and into the payload as Machine::field() does.
[[nodiscard]] Value walk(Machine& machine, Value value, std::span<const sql::Segment> path);
// Effect: fails the machine if `value` is a payload that begins like JSON and is none.
bool fail_if_flawed(Machine& machine, const Value& value);

}  // namespace causeway::rules
