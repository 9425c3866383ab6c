#include "rules/engine/codecs/codec.h"

#include <array>
#include <charconv>
#include <cmath>
#include <limits>

#include "core/message/topic.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

Value wide_value(Machine& machine, std::string_view text, double nearest) {
    auto* wide = machine.arena().make<WideNumber>(1);
    const Value digits = machine.new_string(text);
    if (wide == nullptr || digits.undefined()) {
        return out_of_memory(machine);
    }
    *wide = {digits.text(), nearest};
    return Value::wide(*wide);
}

}  // namespace

Value undecodable(Machine& machine, std::string_view format, std::string_view why) {
    return machine.fail(FailReason::kType,
                        "the bytes are no " + std::string(format) + ": " + std::string(why));
}

Value value_of_double(double number) {
    return std::isfinite(number) ? Value::decimal(number) : Value::null();
}

Value value_of_float(float number) {
    std::array<char, 32> text{};
    const char* end = std::to_chars(text.data(), text.data() + text.size(), number).ptr;
    double decimal = 0;
    std::from_chars(text.data(), end, decimal);
    return value_of_double(decimal);
}

Value value_of_unsigned(Machine& machine, std::uint64_t number) {
    if (number <= static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())) {
        return Value::integer(static_cast<std::int64_t>(number));
    }
    return wide_value(machine, std::to_string(number), static_cast<double>(number));
}

Value value_of_digits(Machine& machine, const Scientific& number, bool whole) {
    const double nearest = number.nearest();
    if (whole) {
        const std::string text = number.fixed();
        std::int64_t integer = 0;
        const bool fits =
            std::from_chars(text.data(), text.data() + text.size(), integer).ec == std::errc{};
        return fits ? Value::integer(integer) : wide_value(machine, text, nearest);
    }
    if (nearest == 0 || (std::isfinite(nearest) &&
                         Scientific::of(Value::decimal(nearest)).digits == number.digits)) {
        return Value::decimal(nearest);
    }
    const std::int64_t zeros = -number.places();
    return wide_value(
        machine,
        zeros > 20 ? (number.negative ? "-" : "") + number.digits + "e" + std::to_string(zeros)
                   : number.fixed(),
        nearest);
}

Value value_of_text(Machine& machine, std::string_view text) {
    return valid_utf8(text) ? machine.new_string(text) : machine.new_bytes(text);
}

std::optional<std::uint64_t> unsigned_of(const Value& value) {
    if (value.is(Type::kInteger) && value.as_integer() >= 0) {
        return static_cast<std::uint64_t>(value.as_integer());
    }
    const std::string_view digits = value.as_wide() != nullptr ? value.as_wide()->digits : "-";
    std::uint64_t number = 0;
    const auto [end, fault] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return fault == std::errc{} && end == digits.data() + digits.size() ? std::optional(number)
                                                                        : std::nullopt;
}

std::uint64_t want_unsigned(Machine& machine, const Value& value) {
    const auto number = unsigned_of(value);
    if (!number) {
        machine.fail_type("an integer from 0 on", value);
    }
    return number.value_or(0);
}

bool ValueBuilder::add(const Value& value) {
    if (machine_.failed() || !machine_.charge(1)) {
        return false;
    }
    parts_.push_back(value);
    return true;
}

bool ValueBuilder::open(bool object) {
    if (open_.size() >= kJsonDepthMax) {
        machine_.fail(FailReason::kType, "the value is nested too deeply");
    }
    open_.push_back({parts_.size(), object});
    return !machine_.failed() && machine_.charge(1);
}

// A key that is a number, as in SenML, becomes its digits.
Value ValueBuilder::object_of(std::span<const Value> parts) {
    auto* members = machine_.arena().make<Member>(parts.size() / 2);
    if (members == nullptr) {
        return out_of_memory(machine_);
    }
    for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
        members[i / 2] = {want_printable(machine_, parts[i]), parts[i + 1]};
    }
    return rules::object_of({members, parts.size() / 2});
}

bool ValueBuilder::close() {
    if (machine_.failed()) {
        return false;
    }
    const Open inner = open_.back();
    open_.pop_back();
    const auto parts = std::span(parts_).subspan(inner.first);
    if (inner.object && parts.size() % 2 != 0) {
        machine_.fail(FailReason::kType, "a key has no value");
    }
    const Value whole = inner.object ? object_of(parts) : machine_.new_array(parts);
    parts_.resize(inner.first);
    return add(whole);
}

}  // namespace causeway::rules
