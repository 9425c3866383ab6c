#include "rules/engine/machine.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"
#include "rules/engine/functions.h"
#include "rules/engine/operators.h"

namespace causeway::rules {

Machine::Machine(const MachineLimits& limits)
    : limits_(limits),
      arena_(limits.scratch_bytes),
      document_(limits.payload_bytes_as_json, limits.payload_depth) {}

void Machine::begin_message(const MessageView& message, const EvalContext& context) {
    message_ = &message;
    context_ = &context;
    document_.set(message.payload);
}

void Machine::begin_rule(const Program& program) {
    program_ = &program;
    const std::size_t growth = message_ == nullptr ? 0 : growth_of(message_->payload.size());
    arena_.reset(limits_.scratch_bytes + kScratchBytesPerByte * growth);
    slots_.assign(program.slots.size(), Slot{});
    // The names that a birth adds must not push a message over the budget.
    const bool has_birth = message_ != nullptr && !message_->birth.value_or("").empty();
    rule_steps_left_ = limits_.steps_per_rule * (has_birth ? 2 : 1) + kRuleStepsPerByte * growth;
    failed_ = false;
    saw_no_json_ = false;
    saw_number_as_text_ = false;
    saw_unborn_metric_ = false;
    read_kept_value_ = false;
    recall_ = nullptr;
    decoded_.reset();
    shared_budget_spent_ = false;
}

bool Machine::holds(std::uint32_t node, std::string_view word) {
    const Value value = evaluate(node);
    if (!value.absent() && !value.is(Type::kBoolean)) {
        current_offset_ = program_->nodes[node].offset;
        fail(FailReason::kType, std::string(word) + " is of type " +
                                    std::string(name(value.type())) + ", it must be a boolean");
    }
    return value.is_true();
}

bool Machine::where() { return !program_->where || holds(*program_->where, "WHERE"); }

Value Machine::fail(FailReason reason, std::string message) {
    if (!failed_) {
        failed_ = true;
        reason_ = reason;
        error_ = std::move(message);
        error_offset_ = current_offset_;
    }
    return {};
}

void Machine::fail_at(std::uint32_t node, FailReason reason, std::string message) {
    current_offset_ = program_->nodes[node].offset;
    fail(reason, std::move(message));
}

void Machine::fail_for_others(std::string message) {
    shared_budget_spent_ = true;
    current_offset_ = 0;
    fail(FailReason::kBudget, std::move(message));
}

Value Machine::fail_type(std::string_view wanted, const Value& found) {
    if (failed_ || fail_if_flawed(*this, found)) {
        return {};
    }
    return fail(FailReason::kType,
                std::string(wanted) + " is needed, found " + std::string(name(found.type())));
}

std::string& Machine::scratch() {
    scratch_.clear();
    return scratch_;
}

bool Machine::overspend(std::uint64_t steps) {
    shared_budget_spent_ = steps <= rule_steps_left_;
    rule_steps_left_ = 0;
    fail(FailReason::kBudget, "the evaluation took too many steps");
    return false;
}

Value Machine::new_string(std::string_view text) {
    const std::string_view copy = arena_.copy(text);
    if (copy.data() == nullptr || !charge_bytes(text.size())) {
        return fail(FailReason::kBudget, "the evaluation took too much memory");
    }
    return Value::string(copy);
}

Value Machine::new_bytes(std::string_view bytes) {
    const Value value = new_string(bytes);
    return value.undefined() ? value : Value::bytes(value.text());
}

Value Machine::new_array(std::span<const Value> items) {
    Value* copy = arena_.make<Value>(items.size());
    if (copy == nullptr || !charge(items.size())) {
        return fail(FailReason::kBudget, "the evaluation took too much memory");
    }
    std::copy(items.begin(), items.end(), copy);
    return Value::array({copy, items.size()});
}

const re2::RE2& Machine::pattern(const Value& index) const {
    return *program_->patterns[static_cast<std::size_t>(index.as_integer())];
}

// --- output

Value Machine::slot(std::uint32_t index) {
    if (!slots_[index].set) {
        slots_[index].value = evaluate(program_->slots[index]);
        slots_[index].set = true;
    }
    return slots_[index].value;
}

Value Machine::output() {
    for (std::uint32_t i = 0; i < slots_.size(); ++i) {
        slot(i);
    }
    if (failed_) {
        return {};
    }
    return program_->value ? slot(0) : output_node(0, {});
}

void Machine::outputs(std::size_t outputs_max, std::vector<Value>& out, TellElement tell) {
    out.clear();
    if (!program_->loop) {
        out.push_back(output());
    } else {
        loop(outputs_max, out, tell);
    }
    if (failed_) {
        out.clear();
    }
}

void Machine::begin_element(const Value& element) {
    item_ = element;
    slots_.assign(program_->slots.size(), Slot{});
}

void Machine::loop(std::size_t outputs_max, std::vector<Value>& out, TellElement tell) {
    const Value over = evaluate(*program_->loop);
    if (!over.absent() && !over.is(Type::kArray)) {
        current_offset_ = program_->nodes[*program_->loop].offset;
        fail_type("an array", over);
    }
    if (!over.is(Type::kArray)) {
        return;
    }
    for (const Value& element : over.items()) {
        begin_element(element);
        const bool chosen = !program_->in_case || holds(*program_->in_case, "INCASE");
        const Value made = chosen ? output() : Value{};
        if (failed_ && reason_ == FailReason::kBudget) {
            return;
        }
        if (failed_ || chosen) {
            tell(over, static_cast<std::size_t>(&element - over.items().data()));
        }
        if (std::exchange(failed_, false) || !chosen) {
            continue;
        }
        if (out.size() >= outputs_max) {
            fail(FailReason::kBudget,
                 "FOREACH makes more than " + std::to_string(outputs_max) + " outputs");
            return;
        }
        out.push_back(made);
    }
}

Value Machine::output_node(std::uint32_t index, const Value& above) {
    const OutputNode& shape = program_->output[index];
    if (!shape.slot && !shape.field) {
        return overlay(shape, shape.merges ? above.member(shape.name) : Value{});
    }
    const Value base = shape.slot ? slot(*shape.slot) : field(*shape.field, {});
    return shape.children.empty() || fail_if_flawed(*this, base) ? base : overlay(shape, base);
}

// Lays the children over `base`. With none of them defined and no base, the node is left out.
Value Machine::overlay(const OutputNode& shape, const Value& base) {
    const std::span<const Member> below =
        base.is(Type::kObject) ? base.members() : std::span<const Member>{};
    Member* members = arena_.make<Member>(below.size() + shape.children.size());
    if (members == nullptr || !charge(below.size() + shape.children.size())) {
        return fail(FailReason::kBudget, "the evaluation took too much memory");
    }
    std::copy(below.begin(), below.end(), members);
    std::size_t count = below.size();
    for (const std::uint32_t child : shape.children) {
        const Value value = output_node(child, base);
        if (value.undefined()) {
            continue;
        }
        const std::string_view key = program_->output[child].name;
        Member* const end = members + count;
        Member* const at =
            below.empty() ? end : std::find_if(members, end, [&](const Member& member) {
                return member.key == key;
            });
        *at = Member{key, value};
        count += at == end ? 1 : 0;
    }
    const bool root = &shape == program_->output.data();
    return count == 0 && !root && !base.is(Type::kObject) ? base : Value::object({members, count});
}

// --- nodes

Value Machine::evaluate(std::uint32_t index) {
    if (failed_ || !charge(1)) {
        return {};
    }
    const Node& node = program_->nodes[index];
    const std::uint32_t outer = std::exchange(current_offset_, node.offset);
    const Value value = dispatch(node);
    current_offset_ = outer;
    return failed_ ? Value{} : value;
}

Value Machine::dispatch(const Node& node) {
    switch (node.op) {
        case Op::kConstant:
            return program_->constants[node.first];
        case Op::kField:
            return field(node.field, path(node));
        case Op::kSlot:
            return walk(*this, slot(node.first), path(node));
        case Op::kItem:
            return walk(*this, item_, path(node));
        case Op::kAccess:
            return walk(*this, evaluate(operands(node)[0]), path(node));
        case Op::kCall:
            return call(node);
        case Op::kNegate:
            return operators::negate(*this, evaluate(operands(node)[0]));
        case Op::kNot:
            return operators::negation(*this, evaluate(operands(node)[0]));
        case Op::kAnd:
        case Op::kOr:
            return operators::connective(*this, node);
        case Op::kBinary:
            return operators::binary(*this, node);
        case Op::kIn:
            return operators::in(*this, node);
        case Op::kBetween:
            return operators::between(*this, node);
        case Op::kLike:
            return operators::like(*this, node);
        case Op::kIsNull:
            return Value::boolean(evaluate(operands(node)[0]).is(Type::kNull) != node.negated);
        case Op::kIsUndefined:
            return Value::boolean(evaluate(operands(node)[0]).undefined() != node.negated);
        case Op::kCase:
            return operators::case_searched(*this, node);
        case Op::kCaseOf:
            return operators::case_of(*this, node);
        case Op::kList:
            return operators::list(*this, node);
        case Op::kObject:
            return operators::object(*this, node);
        case Op::kPayloadText:
            return payload_text(static_cast<PayloadAs>(node.extra));
        case Op::kEach:
            return each(node);
        case Op::kElement:
            return walk(*this, elements_[node.extra], path(node));
        case Op::kKept:
            return kept(node);
    }
    return {};
}

Value Machine::call(const Node& node) {
    const FunctionSpec& spec = function_table()[node.extra];
    CW_CHECK(node.count <= kArgsMax);
    std::array<Value, kArgsMax> args;
    bool has_null = false;
    bool has_undefined = false;
    for (std::uint32_t i = 0; i < node.count; ++i) {
        args[i] = evaluate(operands(node)[i]);
        has_null = has_null || args[i].is(Type::kNull);
        has_undefined = has_undefined || args[i].undefined();
    }
    if (failed_) {
        return {};
    }
    if (spec.absent == Absent::kPropagates && (has_null || has_undefined)) {
        return has_undefined ? Value{} : Value::null();
    }
    return spec.run(*this, std::span<const Value>(args.data(), node.count));
}

Value Machine::each(const Node& node) {
    const auto args = operands(node);
    const Value over = evaluate(args[0]);
    if (!over.is(Type::kArray)) {
        return over.absent() ? over : fail_type("an array", over);
    }
    Value* items = arena_.make<Value>(over.items().size());
    if (items == nullptr) {
        return out_of_memory(*this);
    }
    // An alias that is first needed inside may have a FOREACH of the same depth.
    const Value outer = elements_[node.extra];
    std::size_t count = 0;
    for (std::size_t i = 0; i < over.items().size() && !failed_; ++i) {
        elements_[node.extra] = over.items()[i];
        if (args.size() < 3 || holds(args[2], "INCASE")) {
            items[count] = evaluate(args[1]);
            count += items[count].undefined() ? 0 : 1;
        }
    }
    elements_[node.extra] = outer;
    return Value::array({items, count});
}

}  // namespace causeway::rules
