#include "rules/engine/constants.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "rules/engine/functions.h"
#include "rules/engine/json_text.h"
#include "rules/engine/machine.h"
#include "rules/engine/signatures.h"
#include "rules/zones/zones.h"

namespace causeway::rules {
namespace {

// A letter for each argument, of which the last one repeats. With its stand-in, a call must work if
// it does with any value:
// - 1 and w: the integers 1 and 32; a: an array; o: an object.
// - t: a text that is a time; e: an empty text; z: a zone; u and n: the largest and smallest unit.
// - ?: there is none, so the call is not tried.
// - _: undefined, even for a constant. The function must look at it last.
struct StandIns {
    std::string_view letters;
    std::string_view functions;  // with a blank before and behind each
    std::size_t arguments = 0;   // 0: any number
};

constexpr StandIns kStandIns[] = {
    {"1",
     " round trunc float2str mod fmod remainder power atan2 least greatest bitand bitor bitxor"
     " bitsl bitsr range "},
    {"t1", " substr substring left right repeat "},
    {"t1t", " lpad rpad "},
    {"t1?t", " pad "},
    {"tt?", " split tokens find startswith endswith indexof rm_prefix "},
    {"ttt?", " replace "},
    {"t", " regexp_replace regex_replace "},
    {"?1", " sprintf "},
    {"tww?", " subbits "},
    {"?t", " hash hmac "},
    {"t?", " crypto "},
    {"1?", " cast "},
    {"1a", " sublist nth contains ", 2},
    {"11a", " sublist "},
    {"ta", " join_to_string "},
    {"at", " pluck contains_topic contains_topic_match "},
    {"at?1", " array_filter "},
    {"ot", " get map_without "},
    {"o", " map_merge "},
    {"to1", " map_get mget "},
    {"t1o", " map_put mput "},
    {"?oa", " transform "},
    {"1n", " unix_ts_to_rfc3339 "},
    {"tu", " rfc3339_to_unix_ts "},
    {"nze1", " format_date "},
    {"ue_", " date_to_unix_ts ", 3},
    {"uze_", " date_to_unix_ts "},
    {"e1z", " parse_time "},
    {"_?", " time_to_epoch encode decode "},
    {"?_", " pack unpack "},
};

std::string_view stand_ins_of(std::string_view function, std::size_t arguments) {
    const std::string word = " " + std::string(function) + " ";
    for (const StandIns& row : kStandIns) {
        if ((row.arguments == 0 || row.arguments == arguments) &&
            row.functions.find(word) != std::string_view::npos) {
            return row.letters;
        }
    }
    return "?";
}

Value stand_in(char letter) {
    switch (letter) {
        case '1':
            return Value::integer(1);
        case 'w':
            return Value::integer(32);
        case 't':
            return Value::string("1970-01-01T00:00:00Z");
        case 'e':
            return Value::string("");
        case 'u':
            return Value::string("second");
        case 'n':
            return Value::string("nanosecond");
        case 'z':
            return Value::string("Z");
        case 'a':
            return Value::array({});
        case 'o':
            return Value::object({});
        default:
            return {};
    }
}

class ConstantCheck {
public:
    explicit ConstantCheck(const Program& program) : program_(program) {}

    std::vector<OtherMeaning> run() {
        for (std::uint32_t i = 0; i < program_.nodes.size() && !spent_; ++i) {
            values_.push_back(value_of(i));  // operands come before their node
        }
        return std::move(found_);
    }

private:
    [[nodiscard]] std::span<const std::uint32_t> operands(const Node& node) const {
        return std::span(program_.operands).subspan(node.first, node.count);
    }
    [[nodiscard]] bool all_known(const Node& node) const {
        const auto args = operands(node);
        const std::size_t step = node.op == Op::kObject ? 2 : 1;  // keys are no nodes
        for (std::size_t i = step - 1; i < args.size(); i += step) {
            if (!values_[args[i]]) {
                return false;
            }
        }
        return true;
    }

    // Most queries have nothing to try.
    Machine& machine() {
        if (!machine_) {
            const EvalLimits limits;
            machine_.emplace(MachineLimits{limits.steps_per_rule, limits.steps_per_rule,
                                           limits.scratch_bytes, kTextMax, kJsonDepthMax});
            machine_->begin_message(message_, context_);
            machine_->refill_steps();
            machine_->begin_rule(program_);
        }
        machine_->forget_failure();
        return *machine_;
    }

    // Nothing: it depends on the message, or fails.
    std::optional<Value> value_of(std::uint32_t index) {
        const Node& node = program_.nodes[index];
        switch (node.op) {
            case Op::kConstant:
                return program_.constants[node.first];
            case Op::kSlot:
                return values_[program_.slots[node.first]] ? evaluated(index) : std::nullopt;
            case Op::kCall:
                if (all_known(node) && !varies(function_table()[node.extra].name, node.count)) {
                    return evaluated(index);
                }
                try_call(node);
                return std::nullopt;
            case Op::kBinary:
                if (!all_known(node)) {
                    try_divisor(node);
                    return std::nullopt;
                }
                return evaluated(index);
            case Op::kAccess:
            case Op::kNegate:
            case Op::kList:
            case Op::kObject:
                return all_known(node) ? evaluated(index) : std::nullopt;
            default:
                return std::nullopt;
        }
    }

    std::optional<Value> evaluated(std::uint32_t index) {
        const Value value = machine().evaluate(index);
        return has_failed(program_.nodes[index]) ? std::nullopt : std::optional(value);
    }

    void try_call(const Node& node) {
        const FunctionSpec* spec = &function_table()[node.extra];
        const std::string_view letters = stand_ins_of(spec->name, node.count);
        if (letters.find('z') != std::string_view::npos || spec->name == "time_to_epoch" ||
            spec->name == "timezone_to_offset_seconds") {
            has_zones();
        }
        std::array<Value, kArgsMax> args;
        bool any_known = false;
        for (std::size_t i = 0; i < node.count; ++i) {
            const std::optional<Value>& known = values_[operands(node)[i]];
            const char letter = letters[std::min(i, letters.size() - 1)];
            if (known ? known->absent() : letter == '?') {
                return;
            }
            args[i] = known && letter != '_' ? *known : stand_in(letter);
            any_known = any_known || known.has_value();
        }
        if (spec->name == "decode") {  // It has the same formats, and looks at them first.
            spec = &function_table()[find_function("encode").value_or(node.extra)];
        }
        if (any_known && machine().charge(1)) {
            spec->run(machine(), std::span(args).first(node.count));
            has_failed(node);
        }
    }

    void try_divisor(const Node& node) {
        const std::optional<Value>& divisor = values_[operands(node)[1]];
        if (node.operation < sql::Operation::kDivide || node.operation > sql::Operation::kMod ||
            !divisor || !divisor->number()) {
            return;
        }
        if (divisor->as_decimal() == 0) {
            tell(node, "division by zero");
        } else if (node.operation != sql::Operation::kDivide && divisor->is(Type::kDecimal)) {
            tell(node, "div and mod (%) need integers; see fmod()");
        }
    }

    // The budget may be gone only because parts were evaluated more than once.
    bool has_failed(const Node& node) {
        if (!machine_ || !machine_->failed()) {
            return false;
        }
        spent_ = machine_->reason() == FailReason::kBudget;
        // suspicions() tells of unknown formats, and of arithmetic on what is no number.
        const std::string& error = machine_->error();
        if (!spent_ && !error.ends_with(" undefined") && !error.ends_with("nor a schema") &&
            (node.op != Op::kBinary || !error.starts_with("a number is needed"))) {
            tell(node, error);
        }
        return true;
    }

    void tell(const Node& node, const std::string& error) {
        const std::string what =
            node.op == Op::kCall ? std::string(function_table()[node.extra].name) + "()" : "this";
        found_.push_back({node.offset, what + " fails for every message: " + error});
    }

    const Program& program_;
    std::vector<std::optional<Value>> values_;  // by node
    std::vector<OtherMeaning> found_;
    Random random_{1};
    MessageView message_;
    EvalContext context_{.random = random_};
    std::optional<Machine> machine_;
    bool spent_ = false;
};

}  // namespace

std::vector<OtherMeaning> check_constants(const Program& program) {
    return ConstantCheck(program).run();
}

}  // namespace causeway::rules
