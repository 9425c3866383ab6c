#include "rules/engine/codecs/codec.h"

#include <array>
#include <charconv>
#include <cmath>
#include <limits>

#include "core/message/topic.h"
#include "rules/engine/functions.h"

namespace causeway::rules {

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
    auto* wide = machine.arena().make<WideNumber>(1);
    const Value digits = machine.new_string(std::to_string(number));
    if (wide == nullptr || digits.undefined()) {
        return out_of_memory(machine);
    }
    *wide = {digits.text(), static_cast<double>(number)};
    return Value::wide(*wide);
}

Value value_of_text(Machine& machine, std::string_view text) {
    return valid_utf8(text) ? machine.new_string(text) : machine.new_bytes(text);
}

std::uint64_t want_unsigned(Machine& machine, const Value& value) {
    if (value.is(Type::kInteger) && value.as_integer() >= 0) {
        return static_cast<std::uint64_t>(value.as_integer());
    }
    const std::string_view digits = value.as_wide() != nullptr ? value.as_wide()->digits : "-";
    std::uint64_t number = 0;
    const auto [end, fault] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    if (fault != std::errc{} || end != digits.data() + digits.size()) {
        machine.fail_type("an integer from 0 on", value);
    }
    return number;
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
    return Value::object({members, parts.size() / 2});
}

bool ValueBuilder::close() {
    if (machine_.failed()) {
        return false;
    }
    const Open last = open_.back();
    open_.pop_back();
    const auto parts = std::span(parts_).subspan(last.first);
    if (last.object && parts.size() % 2 != 0) {
        machine_.fail(FailReason::kType, "a key has no value");
    }
    const Value whole = last.object ? object_of(parts) : machine_.new_array(parts);
    parts_.resize(last.first);
    return add(whole);
}

}  // namespace causeway::rules
