#include "rules/engine/wide_numbers.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <system_error>

#include "core/base/json_string.h"
#include "rules/engine/decimals.h"

namespace causeway::rules {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::size_t behind_digits(std::string_view json, std::size_t at) {
    return std::min(json.find_first_not_of("0123456789", at), json.size());
}

bool digit_at(std::string_view json, std::size_t at) {
    return at < json.size() && is_digit(json[at]);
}

// The longest number of RFC 8259 §6 that begins here; a minus alone is one byte.
std::size_t behind_number(std::string_view json, std::size_t begin) {
    std::size_t at = begin + (json[begin] == '-' ? 1 : 0);
    if (!digit_at(json, at)) {
        return at;
    }
    at = json[at] == '0' ? at + 1 : behind_digits(json, at);
    if (at < json.size() && json[at] == '.' && digit_at(json, at + 1)) {
        at = behind_digits(json, at + 1);
    }
    if (at < json.size() && (json[at] == 'e' || json[at] == 'E')) {
        const bool sign = at + 1 < json.size() && (json[at + 1] == '+' || json[at + 1] == '-');
        const std::size_t exponent = at + (sign ? 2 : 1);
        at = digit_at(json, exponent) ? behind_digits(json, exponent) : at;
    }
    return at;
}

}  // namespace

std::strong_ordering order_written(std::string_view a, std::string_view b) {
    const bool negative = a.front() == '-';
    const Scientific x = Scientific::of(negative ? b : a);
    const Scientific y = Scientific::of(negative ? a : b);
    return x.exponent != y.exponent ? x.exponent <=> y.exponent : x.digits.compare(y.digits) <=> 0;
}

std::optional<double> value_of_wide(std::string_view number) {
    const char* first = number.data();
    const char* last = first + number.size();
    const bool whole = number.find_first_of(".eE") == std::string_view::npos;
    std::int64_t integer = 0;
    if (number == "-" || (whole && std::from_chars(first, last, integer).ec == std::errc{})) {
        return std::nullopt;
    }
    double decimal = 0;
    if (std::from_chars(first, last, decimal).ec != std::errc{}) {
        decimal = std::strtod(std::string(number).c_str(), nullptr);  // tells too large from tiny
    }
    return whole || std::isinf(decimal) ? std::optional(decimal) : std::nullopt;
}

bool take_out_wide(std::string_view json, std::size_t bytes_max, std::string& out,
                   std::vector<WideNumber>& taken) {
    out.clear();
    taken.clear();
    std::size_t copied = 0;
    for (std::size_t at = 0; at < json.size();) {
        if (json[at] == '"') {
            at = behind_string(json, at);
            continue;
        }
        if (json[at] != '-' && !is_digit(json[at])) {
            ++at;
            continue;
        }
        const std::size_t end = behind_number(json, at);
        const std::string_view number = json.substr(at, end - at);
        if (const auto value = value_of_wide(number)) {
            out.append(json, copied, at - copied);
            out += std::to_string(kWidePlace + taken.size());
            taken.push_back({number, *value});
            copied = end;
            if (out.size() > bytes_max) {
                return false;
            }
        }
        at = end;
    }
    out.append(json, copied);
    return !taken.empty() && out.size() <= bytes_max;
}

}  // namespace causeway::rules
