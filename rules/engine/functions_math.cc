// Mathematical functions. Decimals that are not finite are failures, as in the operators.
#include <cmath>
#include <compare>
#include <limits>
#include <string>

#include "rules/engine/codecs/codec.h"
#include "rules/engine/decimals.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

template <double (*kRun)(double)>
Value of_one(Machine& machine, Args args) {
    const auto x = want_number(machine, args[0]);
    return x ? finite(machine, kRun(*x)) : Value{};
}

template <double (*kRun)(double, double)>
Value of_two(Machine& machine, Args args) {
    const auto x = want_number(machine, args[0]);
    const auto y = want_number(machine, args[1]);
    return x && y ? finite(machine, kRun(*x, *y)) : Value{};
}

// A decimal that is whole becomes an integer: ceil, floor, round, trunc.
template <double (*kRun)(double)>
Value to_whole(Machine& machine, Args args) {
    if (args[0].is(Type::kInteger)) {
        return args[0];
    }
    const auto x = want_number(machine, args[0]);
    if (!x) {
        return {};
    }
    const double whole = kRun(*x);
    if (!(whole >= -0x1p63 && whole < 0x1p63)) {
        return machine.fail(FailReason::kArithmetic, "integer overflow");
    }
    return Value::integer(static_cast<std::int64_t>(whole));
}

Value absolute(Machine& machine, Args args) {
    if (!args[0].is(Type::kInteger)) {
        const auto x = want_number(machine, args[0]);
        return x ? finite(machine, std::fabs(*x)) : Value{};
    }
    const std::int64_t i = args[0].as_integer();
    if (i == std::numeric_limits<std::int64_t>::min()) {
        return machine.fail(FailReason::kArithmetic, "integer overflow");
    }
    return Value::integer(i < 0 ? -i : i);
}

Value sign(Machine& machine, Args args) {
    const auto x = want_number(machine, args[0]);
    return x ? Value::integer(*x > 0 ? 1 : (*x < 0 ? -1 : 0)) : Value{};
}

Value mod(Machine& machine, Args args) {
    const auto a = want_integer(machine, args[0]);
    const auto b = want_integer(machine, args[1]);
    if (!a || !b) {
        return {};
    }
    if (*b == 0) {
        return machine.fail(FailReason::kArithmetic, "division by zero");
    }
    return Value::integer(*b == -1 ? 0 : *a % *b);
}

// round(x, places) and trunc(x, places) give a decimal, as in AWS.
template <Rounding kRounding>
Value to_places(Machine& machine, Args args) {
    constexpr bool kRounds = kRounding == Rounding::kHalfAwayFromZero;
    if (args.size() == 1) {
        return kRounds ? to_whole<std::round>(machine, args) : to_whole<std::trunc>(machine, args);
    }
    const double x = want_finite(machine, args[0]);
    const auto places = want_integer(machine, args[1]);
    if (!places || machine.failed()) {
        return {};
    }
    if (*places < 0 || *places > 15) {
        return machine.fail(FailReason::kType,
                            std::string(kRounds ? "round" : "trunc") + "() takes 0 to 15 places");
    }
    if (args[0].as_wide() == nullptr && (args[0].is(Type::kDecimal) || std::abs(x) < 0x1p53)) {
        return Value::decimal(rounded(x, *places, kRounding));
    }
    Scientific number = Scientific::of(args[0]);  // more digits than a double holds
    number.round_to(*places, kRounding);
    return value_of_digits(machine, number, false);
}

Value decimal_mod(Machine& machine, Args args) {
    static_cast<void>(want_finite(machine, args[0]));
    if (want_finite(machine, args[1]) == 0 || machine.failed()) {
        return machine.fail(FailReason::kArithmetic, "division by zero");
    }
    return Value::decimal(decimal_remainder(args[0], args[1]));
}

// randint(low, high), both included.
Value random_integer(Machine& machine, Args args) {
    const auto low = want_integer(machine, args[0]);
    const auto high = want_integer(machine, args[1]);
    if (!low || !high) {
        return {};
    }
    if (*low > *high) {
        return machine.fail(FailReason::kArithmetic, "randint() needs low <= high");
    }
    const std::uint64_t span = static_cast<std::uint64_t>(*high) - static_cast<std::uint64_t>(*low);
    const std::uint64_t drawn = span == std::numeric_limits<std::uint64_t>::max()
                                    ? machine.context().random.next()
                                    : machine.context().random.below(span + 1);
    return Value::integer(static_cast<std::int64_t>(static_cast<std::uint64_t>(*low) + drawn));
}

// In [0, 1).
Value random(Machine& machine, Args) { return Value::decimal(machine.context().random.unit()); }

template <bool kLess>
Value extreme(Machine& machine, Args args) {
    Value best;
    for (const Value& arg : args) {
        const Value number = arg.text_like() ? exact_number_of(machine, arg.text()) : arg;
        if (!number.number()) {
            return machine.fail_type("a number", arg);
        }
        const std::partial_ordering found = order(number, best);
        best = best.undefined() || (kLess ? std::is_lt(found) : std::is_gt(found)) ? number : best;
    }
    return best;
}

constexpr FunctionSpec kMathFunctions[] = {
    {"abs", absolute, 1, 1},
    {"ceil", to_whole<std::ceil>, 1, 1},
    {"floor", to_whole<std::floor>, 1, 1},
    {"trunc", to_places<Rounding::kTowardsZero>, 1, 2},
    {"round", to_places<Rounding::kHalfAwayFromZero>, 1, 2},
    {"sign", sign, 1, 1},
    {"mod", mod, 2, 2},
    {"fmod", decimal_mod, 2, 2},
    {"remainder", decimal_mod, 2, 2},
    {"power", of_two<std::pow>, 2, 2},
    {"sqrt", of_one<std::sqrt>, 1, 1},
    {"exp", of_one<std::exp>, 1, 1},
    {"ln", of_one<std::log>, 1, 1},
    {"log", of_one<std::log>, 1, 1},
    {"log2", of_one<std::log2>, 1, 1},
    {"log10", of_one<std::log10>, 1, 1},
    {"sin", of_one<std::sin>, 1, 1},
    {"cos", of_one<std::cos>, 1, 1},
    {"tan", of_one<std::tan>, 1, 1},
    {"asin", of_one<std::asin>, 1, 1},
    {"acos", of_one<std::acos>, 1, 1},
    {"atan", of_one<std::atan>, 1, 1},
    {"atan2", of_two<std::atan2>, 2, 2},
    {"sinh", of_one<std::sinh>, 1, 1},
    {"cosh", of_one<std::cosh>, 1, 1},
    {"tanh", of_one<std::tanh>, 1, 1},
    {"asinh", of_one<std::asinh>, 1, 1},
    {"acosh", of_one<std::acosh>, 1, 1},
    {"atanh", of_one<std::atanh>, 1, 1},
    {"least", extreme<true>, 1, kArgsMax},
    {"greatest", extreme<false>, 1, kArgsMax},
    {"random", random, 0, 0},
    {"rand", random, 0, 0},
    {"randint", random_integer, 2, 2},
};

}  // namespace

std::span<const FunctionSpec> math_functions() { return kMathFunctions; }

}  // namespace causeway::rules
