#include "rules/engine/validation/exact.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <string_view>

namespace causeway::rules::validation {

Digits::Digits(const Value& number) {
    constexpr std::int64_t kPowerMax = std::int64_t{1} << 50U;
    std::string json;
    append_json(number, std::numeric_limits<std::size_t>::max(), json);
    const std::string_view text = json;
    const std::size_t mark = std::min(text.find_first_of("eE"), text.size());
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    for (const char c : text.substr(mark)) {
        exponent = is_digit(c) ? std::min(kPowerMax, exponent * 10 + (c - '0')) : exponent;
    }
    exponent = text.find('-', mark) == std::string_view::npos ? exponent : -exponent;
    bool in_fraction = false;
    for (const char c : text.substr(0, mark)) {
        exponent -= in_fraction ? 1 : 0;
        in_fraction = in_fraction || c == '.';
        if (is_digit(c) && (c != '0' || !digits.empty())) {
            digits.push_back(c);
        }
    }
    for (; digits.ends_with('0'); digits.pop_back()) {
        ++exponent;
    }
    exponent = digits.empty() ? 0 : exponent;
    negative = !digits.empty() && text.starts_with('-');
}

bool Digits::is_multiple_of(const Digits& divisor) const {
    // No divisor has more factors 2 or 5 than this, so further zeros change nothing.
    constexpr std::int64_t kZerosMax = 64;
    if (digits.empty() || exponent < divisor.exponent) {
        return digits.empty();
    }
    const std::uint64_t modulus = std::stoull(divisor.digits);
    std::uint64_t rest = 0;
    for (const char c : digits) {
        rest = (rest * 10 + static_cast<std::uint64_t>(c - '0')) % modulus;
    }
    for (auto zeros = std::min(kZerosMax, exponent - divisor.exponent); zeros > 0; --zeros) {
        rest = rest * 10 % modulus;
    }
    return rest == 0;
}

bool is_whole(const Value& value) {
    if (!value.number()) {
        return false;
    }
    const double nearest = value.as_decimal();
    return value.as_wide() != nullptr ? Digits(value).exponent >= 0
                                      : std::trunc(nearest) == nearest;
}

void append_canonical(const Value& value, std::string& out) {
    if (value.number()) {
        const Digits number(value);
        out.append(number.negative ? "-" : "+").append(number.digits);
        out.append("e").append(std::to_string(number.exponent));
    } else if (value.text_like()) {
        out.append(std::to_string(value.text().size())).append(":").append(value.text());
    } else if (value.is(Type::kArray)) {
        out.push_back('[');
        for (const Value& item : value.items()) {
            append_canonical(item, out);
        }
    } else if (value.is(Type::kObject)) {
        std::map<std::string_view, Value> sorted;
        for (const Member& member : value.members()) {
            sorted[member.key] = member.value;
        }
        out.push_back('{');
        for (const auto& [key, member] : sorted) {
            append_canonical(Value::string(key), out);
            append_canonical(member, out);
        }
    } else if (value.is(Type::kBoolean)) {
        out.push_back(value.as_boolean() ? 't' : 'f');
    } else {
        out.push_back('n');
    }
    out.push_back(';');
}

}  // namespace causeway::rules::validation
