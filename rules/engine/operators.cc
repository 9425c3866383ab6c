#include "rules/engine/operators.h"

#include <algorithm>
#include <cmath>
#include <compare>
#include <limits>

#include "core/message/topic.h"

namespace causeway::rules::operators {
namespace {

using sql::Operation;

std::size_t next_character(std::string_view text, std::size_t at) {
    ++at;
    while (at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0U) == 0x80U) {
        ++at;
    }
    return at;
}

// % any text, _ one character. Greedy with one point to come back to, so at most
// text.size() * pattern.size() steps; counted in `steps`.
bool like_matches(std::string_view text, std::string_view pattern, std::uint64_t& steps) {
    std::size_t t = 0;
    std::size_t p = 0;
    std::size_t after_percent = std::string_view::npos;
    std::size_t resume = 0;
    while (t < text.size()) {
        ++steps;
        if (p < pattern.size() && pattern[p] == '%') {
            after_percent = ++p;
            resume = t;
        } else if (p < pattern.size() && pattern[p] == '_') {
            t = next_character(text, t);
            ++p;
        } else if (p < pattern.size() && pattern[p] == text[t]) {
            ++t;
            ++p;
        } else if (after_percent != std::string_view::npos) {
            resume = next_character(text, resume);
            t = resume;
            p = after_percent;
        } else {
            return false;
        }
    }
    while (p < pattern.size() && pattern[p] == '%') {
        ++p;
    }
    return p == pattern.size();
}

bool is_unknown(const Machine& machine, const Value& value) {
    return value.undefined() || (machine.in_argument() && value.absent());
}

Value compared_with_undefined(const Machine& machine) {
    return machine.in_argument() ? Value{} : Value::boolean(false);
}

Value integers(Machine& machine, Operation operation, std::int64_t a, std::int64_t b) {
    std::int64_t result = 0;
    bool overflow = false;
    switch (operation) {
        case Operation::kAdd:
            overflow = __builtin_add_overflow(a, b, &result);
            break;
        case Operation::kSubtract:
            overflow = __builtin_sub_overflow(a, b, &result);
            break;
        case Operation::kMultiply:
            overflow = __builtin_mul_overflow(a, b, &result);
            break;
        default:  // kDiv, kMod: rounded towards zero; the remainder has the sign of the dividend
            if (b == 0) {
                return machine.fail(FailReason::kArithmetic, "division by zero");
            }
            if (operation == Operation::kMod) {
                return Value::integer(b == -1 ? 0 : a % b);
            }
            overflow = a == std::numeric_limits<std::int64_t>::min() && b == -1;
            result = overflow ? 0 : a / b;
            break;
    }
    return overflow ? machine.fail(FailReason::kArithmetic, "integer overflow")
                    : Value::integer(result);
}

Value decimals(Machine& machine, Operation operation, double a, double b) {
    double result = 0;
    switch (operation) {
        case Operation::kAdd:
            result = a + b;
            break;
        case Operation::kSubtract:
            result = a - b;
            break;
        case Operation::kMultiply:
            result = a * b;
            break;
        case Operation::kDivide:
            if (b == 0) {
                return machine.fail(FailReason::kArithmetic, "division by zero");
            }
            result = a / b;
            break;
        default:
            return machine.fail(FailReason::kType, "div and mod (%) need integers; see fmod()");
    }
    return std::isfinite(result)
               ? Value::decimal(result)
               : machine.fail(FailReason::kArithmetic, "the decimal is out of range");
}

Value arithmetic(Machine& machine, Operation operation, const Value& a, const Value& b) {
    if (a.undefined() || b.undefined()) {
        return {};
    }
    if (a.absent() || b.absent()) {
        return Value::null();
    }
    if (!a.number() || !b.number()) {
        return machine.fail_type("a number", a.number() ? b : a);
    }
    if (a.is(Type::kInteger) && b.is(Type::kInteger) && operation != Operation::kDivide) {
        return integers(machine, operation, a.as_integer(), b.as_integer());
    }
    return decimals(machine, operation, a.as_decimal(), b.as_decimal());
}

void note_types(Machine& machine, const Value& a, const Value& b) {
    if (a.number() != b.number()) {
        const Value& other = a.number() ? b : a;
        if (!machine.saw_number_as_text() && other.text_like() &&
            !number_of(other.text()).undefined()) {
            machine.note_number_as_text();
        }
    }
}

bool names_null(const Machine& machine, std::span<const std::uint32_t> nodes) {
    return std::any_of(nodes.begin(), nodes.end(), [&](std::uint32_t at) {
        const Node& node = machine.program().nodes[at];
        return node.op == Op::kConstant && machine.program().constants[node.first].is(Type::kNull);
    });
}

Value compare(Machine& machine, Operation operation, const Value& a, const Value& b) {
    if (!machine.charge(comparison_cost(a))) {
        return {};
    }
    note_types(machine, a, b);
    switch (operation) {
        case Operation::kEqual:
            return Value::boolean(equal(a, b));
        case Operation::kNotEqual:
            return Value::boolean(!equal(a, b));
        case Operation::kTopicMatch:
            return Value::boolean(a.text_like() && b.text_like() && valid_topic_name(a.text()) &&
                                  valid_topic_filter(b.text()) &&
                                  topic_matches(b.text(), a.text()));
        default:
            break;
    }
    const std::partial_ordering found = order(a, b);
    switch (operation) {
        case Operation::kLess:
            return Value::boolean(std::is_lt(found));
        case Operation::kLessEqual:
            return Value::boolean(std::is_lteq(found));
        case Operation::kGreater:
            return Value::boolean(std::is_gt(found));
        default:
            return Value::boolean(std::is_gteq(found));
    }
}

}  // namespace

Value negation(Machine& machine, const Value& value) {
    if (value.absent()) {
        return value;
    }
    return value.is(Type::kBoolean) ? Value::boolean(!value.as_boolean())
                                    : machine.fail_type("a boolean", value);
}

Value connective(Machine& machine, const Node& node) {
    const bool decisive = node.op == Op::kOr;
    bool has_undefined = false;
    bool has_null = false;
    for (const std::uint32_t operand : machine.operands(node)) {
        const Value value = machine.evaluate(operand);
        if (value.is(Type::kBoolean)) {
            if (value.as_boolean() == decisive) {
                return value;
            }
        } else if (value.undefined()) {
            has_undefined = true;
        } else if (value.is(Type::kNull)) {
            has_null = true;
        } else {
            return machine.fail_type("a boolean", value);
        }
    }
    if (has_undefined) {
        return {};
    }
    return has_null ? Value::null() : Value::boolean(!decisive);
}

Value negate(Machine& machine, const Value& value) {
    if (value.absent()) {
        return value;
    }
    if (value.is(Type::kInteger)) {
        return integers(machine, Operation::kSubtract, 0, value.as_integer());
    }
    return value.is(Type::kDecimal)
               ? decimals(machine, Operation::kMultiply, value.as_decimal(), -1)
               : machine.fail_type("a number", value);
}

Value binary(Machine& machine, const Node& node) {
    const Value a = machine.evaluate(machine.operands(node)[0]);
    const Value b = machine.evaluate(machine.operands(node)[1]);
    if (machine.failed()) {
        return {};
    }
    if (node.operation < Operation::kEqual) {
        return arithmetic(machine, node.operation, a, b);
    }
    const bool unknown = is_unknown(machine, a) || is_unknown(machine, b);
    if (unknown &&
        (a.undefined() || b.undefined() || !names_null(machine, machine.operands(node)))) {
        return compared_with_undefined(machine);
    }
    return compare(machine, node.operation, a, b);
}

Value in(Machine& machine, const Node& node) {
    const auto args = machine.operands(node);
    const Value value = machine.evaluate(args[0]);
    if (is_unknown(machine, value) && (value.undefined() || !names_null(machine, args))) {
        return compared_with_undefined(machine);
    }
    const std::uint64_t cost = comparison_cost(value);
    for (const std::uint32_t operand : args.subspan(1)) {
        if (equal(value, machine.evaluate(operand))) {
            return Value::boolean(!node.negated);
        }
        if (!machine.charge(cost)) {
            return {};
        }
    }
    return Value::boolean(node.negated);
}

Value between(Machine& machine, const Node& node) {
    const auto args = machine.operands(node);
    const Value value = machine.evaluate(args[0]);
    const Value low = machine.evaluate(args[1]);
    const Value high = machine.evaluate(args[2]);
    if (is_unknown(machine, value) || is_unknown(machine, low) || is_unknown(machine, high)) {
        return compared_with_undefined(machine);
    }
    note_types(machine, value, low);
    return Value::boolean((std::is_gteq(order(value, low)) && std::is_lteq(order(value, high))) !=
                          node.negated);
}

Value like(Machine& machine, const Node& node) {
    const Value text = machine.evaluate(machine.operands(node)[0]);
    const Value pattern = machine.evaluate(machine.operands(node)[1]);
    if (is_unknown(machine, text) || is_unknown(machine, pattern)) {
        return compared_with_undefined(machine);
    }
    if (!text.text_like() || !pattern.text_like()) {
        return Value::boolean(node.negated);
    }
    // Bounded before it is run: nothing can be charged inside.
    if (!machine.charge(text.text().size() * pattern.text().size() / 256)) {
        return {};
    }
    std::uint64_t steps = 0;
    const bool matches = like_matches(text.text(), pattern.text(), steps);
    machine.charge(steps / 64);
    return Value::boolean(matches != node.negated);
}

Value case_searched(Machine& machine, const Node& node) {
    const auto args = machine.operands(node);
    std::uint32_t at = 0;
    for (; at + 1 < node.extra; at += 2) {
        const Value condition = machine.evaluate(args[at]);
        if (!condition.absent() && !condition.is(Type::kBoolean)) {
            return machine.fail_type("a boolean", condition);
        }
        if (condition.is_true()) {
            return machine.evaluate(args[at + 1]);
        }
        if (machine.failed()) {
            return {};
        }
    }
    return at < args.size() ? machine.evaluate(args[at]) : Value{};
}

Value case_of(Machine& machine, const Node& node) {
    const auto args = machine.operands(node);
    const Value operand = machine.evaluate(args[0]);
    const std::uint64_t cost = comparison_cost(operand);
    std::uint32_t at = 1;
    for (; at + 1 < node.extra; at += 2) {
        if (equal(operand, machine.evaluate(args[at]))) {
            return machine.evaluate(args[at + 1]);
        }
        if (!machine.charge(cost)) {
            return {};
        }
    }
    return at < args.size() ? machine.evaluate(args[at]) : Value{};
}

Value list(Machine& machine, const Node& node) {
    Value* items = machine.arena().make<Value>(node.count);
    if (items == nullptr) {
        return machine.fail(FailReason::kBudget, "the evaluation took too much memory");
    }
    std::size_t count = 0;
    for (const std::uint32_t operand : machine.operands(node)) {
        const Value value = machine.evaluate(operand);
        if (!value.undefined()) {
            items[count++] = value;
        }
    }
    return Value::array({items, count});
}

Value object(Machine& machine, const Node& node) {
    const auto pairs = machine.operands(node);
    Member* members = machine.arena().make<Member>(pairs.size() / 2);
    if (members == nullptr) {
        return machine.fail(FailReason::kBudget, "the evaluation took too much memory");
    }
    std::size_t count = 0;
    for (std::size_t i = 0; i + 1 < pairs.size(); i += 2) {
        const Value value = machine.evaluate(pairs[i + 1]);
        if (!value.undefined()) {
            members[count++] = Member{machine.program().constants[pairs[i]].text(), value};
        }
    }
    return Value::object({members, count});
}

}  // namespace causeway::rules::operators
