#include "rules/engine/value.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <absl/container/flat_hash_map.h>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "rules/engine/wide_numbers.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

// Exact, also where an integer has no double of its own.
std::partial_ordering order_mixed(std::int64_t i, double d) {
    if (std::isnan(d)) {
        return std::partial_ordering::unordered;
    }
    if (d >= 0x1p63) {
        return std::partial_ordering::less;
    }
    if (d < -0x1p63) {
        return std::partial_ordering::greater;
    }
    const double whole = std::trunc(d);
    const auto truncated = static_cast<std::int64_t>(whole);
    if (i != truncated) {
        return i <=> truncated;
    }
    return whole <=> d;
}

std::partial_ordering reversed(std::partial_ordering found) {
    if (std::is_lt(found)) {
        return std::partial_ordering::greater;
    }
    return std::is_gt(found) ? std::partial_ordering::less : found;
}

// The digits of a number that is as near to a wide one as a double can be.
std::string written(const Value& number) {
    if (const WideNumber* wide = number.as_wide()) {
        return std::string(wide->digits);
    }
    if (number.is(Type::kInteger)) {
        return std::to_string(number.as_integer());
    }
    if (std::abs(number.as_decimal()) < 0x1p63) {
        return sql::print_decimal(number.as_decimal());
    }
    std::array<char, 320> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(),
                                   number.as_decimal(), std::chars_format::fixed, 0)
                         .ptr;
    return {digits.data(), end};
}

std::partial_ordering order_numbers(const Value& a, const Value& b) {
    if (a.as_wide() != nullptr || b.as_wide() != nullptr) {
        const auto rounded = a.as_decimal() <=> b.as_decimal();
        return std::is_eq(rounded) ? order_written(written(a), written(b)) : rounded;
    }
    const bool a_integer = a.is(Type::kInteger);
    const bool b_integer = b.is(Type::kInteger);
    if (a_integer && b_integer) {
        return a.as_integer() <=> b.as_integer();
    }
    if (a_integer) {
        return order_mixed(a.as_integer(), b.as_decimal());
    }
    if (b_integer) {
        return reversed(order_mixed(b.as_integer(), a.as_decimal()));
    }
    return a.as_decimal() <=> b.as_decimal();
}

// The number that a value is or holds as text, or undefined. It may point to `wide`.
Value compared_number(const Value& value, WideNumber& wide) {
    if (!value.text_like()) {
        return value.number() ? value : Value{};
    }
    const Value number = number_of(value.text());
    if (!number.is(Type::kDecimal) || std::abs(number.as_decimal()) < 0x1p63 ||
        value.text().find_first_of(".eE") != std::string_view::npos) {
        return number;
    }
    wide = {bare_number(value.text()), number.as_decimal()};
    return Value::wide(wide);
}

// A date, a time or a version, which may be held against its first part. "9,5" and "100C" are none.
bool has_numeric_parts(std::string_view text) {
    const std::size_t end = text.find_first_not_of("0123456789");
    if (end == 0 || end == std::string_view::npos) {
        return false;
    }
    return std::string_view("-:/T").find(text[end]) != std::string_view::npos ||
           (text[end] == '.' && text.find('.', end + 1) != std::string_view::npos);
}

// Precondition: at least one of the two is a text.
std::partial_ordering order_with_text(const Value& a, const Value& b) {
    WideNumber wide_a;
    WideNumber wide_b;
    const Value x = compared_number(a, wide_a);
    const Value y = compared_number(b, wide_b);
    if (x.number() && y.number()) {
        return order_numbers(x, y);
    }
    if (!a.text_like() || !b.text_like() || (x.number() && !has_numeric_parts(b.text())) ||
        (y.number() && !has_numeric_parts(a.text()))) {
        return std::partial_ordering::unordered;
    }
    return a.text() <=> b.text();
}

void append_decimal(double number, std::string& out) {
    const double size = std::abs(number);
    if (size < 1e-6 || size >= 1e21) {
        out += sql::print_decimal(number);
        return;
    }
    std::array<char, 32> text{};
    out.append(text.data(), std::to_chars(text.data(), text.data() + text.size(), number,
                                          std::chars_format::fixed)
                                .ptr);
    if (std::trunc(number) == number) {
        out += ".0";
    }
}

// Equal keys have the same bit, and most others have not.
std::uint64_t bit_of_key(std::string_view key) {
    const std::size_t mixed =
        key.empty() ? 0
                    : key.size() * 11 + std::size_t{5} * static_cast<unsigned char>(key[0]) +
                          static_cast<unsigned char>(key.back());
    return std::uint64_t{1} << (mixed % 64);
}

Value large_object_of(std::span<Member> members) {
    absl::flat_hash_map<std::string_view, std::size_t> places;
    places.reserve(members.size());
    for (const Member& member : members) {
        const std::size_t next = places.size();
        members[places.try_emplace(member.key, next).first->second] = member;
    }
    return Value::object(members.first(places.size()));
}

bool equal_objects(std::span<const Member> a, std::span<const Member> b) {
    const Value other = Value::object(b);
    return a.size() == b.size() && std::all_of(a.begin(), a.end(), [&](const Member& member) {
               return equal(member.value, other.member(member.key));
           });
}

bool append_array(std::span<const Value> items, std::size_t bytes_max, std::string& out) {
    out.push_back('[');
    std::string_view between;
    for (const Value& item : items) {
        if (item.undefined()) {
            continue;
        }
        out += between;
        between = ",";
        if (!append_json(item, bytes_max, out)) {
            return false;
        }
    }
    out.push_back(']');
    return out.size() <= bytes_max;
}

bool append_object(std::span<const Member> members, std::size_t bytes_max, std::string& out) {
    out.push_back('{');
    std::string_view between;
    for (const Member& member : members) {
        if (member.value.undefined()) {
            continue;
        }
        out += between;
        between = ",";
        append_json_string(member.key, out);
        out.push_back(':');
        if (!append_json(member.value, bytes_max, out)) {
            return false;
        }
    }
    out.push_back('}');
    return out.size() <= bytes_max;
}

}  // namespace

std::string_view name(Type type) {
    constexpr std::array<std::string_view, 9> kNames = {
        "undefined", "null", "boolean", "integer", "decimal", "string", "bytes", "array", "object"};
    return kNames[static_cast<std::size_t>(type)];
}

Value Value::member(std::string_view key) const {
    if (type_ == Type::kObject) {
        for (const Member& candidate : members()) {
            if (candidate.key == key) {
                return candidate.value;
            }
        }
    }
    return {};
}

Value Value::element(std::int64_t index) const {
    if (type_ != Type::kArray) {
        return {};
    }
    const auto size = static_cast<std::int64_t>(size_);
    const std::int64_t at = index > 0 ? index - 1 : size + index;
    return index == 0 || at < 0 || at >= size ? Value{} : items()[static_cast<std::size_t>(at)];
}

char* Arena::allocate(std::size_t bytes) {
    if (bytes > bytes_max_) {
        return nullptr;
    }
    bytes = std::max<std::size_t>((bytes + 7) / 8, 1) * 8;  // Never nullptr for nothing.
    if (used_ + bytes > bytes_max_) {
        return nullptr;
    }
    if (bytes > left_) {
        const std::size_t size = std::max(bytes, kBlockBytes);
        blocks_.push_back(Block{std::make_unique_for_overwrite<char[]>(size), size});
        at_ = blocks_.back().memory.get();
        left_ = size;
    }
    char* memory = at_;
    at_ += bytes;
    left_ -= bytes;
    used_ += bytes;
    return memory;
}

std::string_view Arena::copy(std::string_view text) {
    char* memory = allocate(text.empty() ? 1 : text.size());
    if (memory == nullptr) {
        return {};
    }
    std::copy(text.begin(), text.end(), memory);
    return {memory, text.size()};
}

void Arena::reset(std::size_t bytes_max) {
    constexpr std::size_t kKeptBytesMax = 1U << 20U;
    if (used_ > kBlockBytes || blocks_.size() > 1) {
        blocks_.resize(blocks_[0].size <= kKeptBytesMax ? 1 : 0);
    }
    bytes_max_ = bytes_max;
    used_ = 0;
    at_ = blocks_.empty() ? nullptr : blocks_[0].memory.get();
    left_ = blocks_.empty() ? 0 : blocks_[0].size;
}

Value object_of(std::span<Member> members) {
    constexpr std::size_t kSearchedMax = 64;
    if (members.size() > kSearchedMax) {
        return large_object_of(members);
    }
    std::uint64_t seen = 0;
    auto end = members.begin();
    for (const Member& member : members) {
        const std::uint64_t bit = bit_of_key(member.key);
        const auto at = (seen & bit) == 0
                            ? end
                            : std::ranges::find(members.begin(), end, member.key, &Member::key);
        seen |= bit;
        *at = member;
        end += at == end ? 1 : 0;
    }
    return Value::object({members.begin(), end});
}

std::string_view bare_number(std::string_view text) {
    const auto blank = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
    while (!text.empty() && blank(text.front())) {
        text.remove_prefix(1);
    }
    while (!text.empty() && (blank(text.back()) || text.back() == '\0')) {
        text.remove_suffix(1);
    }
    return text.substr(text.starts_with('+') && !text.starts_with("+-") ? 1 : 0);
}

Value long_number_of(std::string_view text) {
    text = bare_number(text);
    if (text.find_first_of("0123456789-.") != 0) {
        return {};
    }
    const char* end = text.data() + text.size();
    const auto all = [end](std::from_chars_result read) {
        return read.ec == std::errc{} && read.ptr == end;
    };
    std::int64_t integer = 0;
    const auto whole = std::from_chars(text.data(), end, integer);
    if (all(whole)) {
        return Value::integer(integer);
    }
    if (whole.ec == std::errc{} && *whole.ptr != '.' && *whole.ptr != 'e' && *whole.ptr != 'E') {
        return {};  // such as a date
    }
    double decimal = 0;
    return all(std::from_chars(text.data(), end, decimal)) && std::isfinite(decimal)
               ? Value::decimal(decimal)
               : Value{};
}

Value number_of(std::string_view text) { return text.size() > 64 ? Value{} : long_number_of(text); }

bool equal(const Value& a, const Value& b) {
    if (a.undefined() || b.undefined()) {
        return false;
    }
    if (a.number() && b.number()) {
        return std::is_eq(order_numbers(a, b));
    }
    if (a.text_like() && b.text_like()) {
        return a.text() == b.text();
    }
    if (a.type() != b.type()) {
        return (a.text_like() || b.text_like()) && std::is_eq(order_with_text(a, b));
    }
    switch (a.type()) {
        case Type::kBoolean:
            return a.as_boolean() == b.as_boolean();
        case Type::kArray:
            return std::equal(a.items().begin(), a.items().end(), b.items().begin(),
                              b.items().end(), equal);
        case Type::kObject:
            return equal_objects(a.members(), b.members());
        default:
            return true;
    }
}

std::uint64_t comparison_cost(const Value& value) {
    std::uint64_t cost = 0;
    switch (value.type()) {
        case Type::kString:
        case Type::kBytes:
            cost = value.text().size() / 64;
            break;
        case Type::kDecimal:
            cost = value.as_wide() != nullptr ? value.as_wide()->digits.size() / 64 : 0;
            break;
        case Type::kArray:
            for (const Value& item : value.items()) {
                cost += 1 + comparison_cost(item);
            }
            break;
        case Type::kObject:  // Each member is looked for among the other's.
            cost = value.members().size() * value.members().size() / 8;
            for (const Member& member : value.members()) {
                cost += 1 + comparison_cost(member.value);
            }
            break;
        default:
            break;
    }
    return cost;
}

std::partial_ordering order(const Value& a, const Value& b) {
    if (a.number() && b.number()) {
        return order_numbers(a, b);
    }
    return a.text_like() || b.text_like() ? order_with_text(a, b)
                                          : std::partial_ordering::unordered;
}

bool append_json(const Value& value, std::size_t bytes_max, std::string& out) {
    switch (value.type()) {
        case Type::kUndefined:
        case Type::kNull:
            out += "null";
            break;
        case Type::kBoolean:
            out += value.as_boolean() ? "true" : "false";
            break;
        case Type::kInteger: {
            std::array<char, 24> buffer{};
            const auto end =
                std::to_chars(buffer.data(), buffer.data() + buffer.size(), value.as_integer());
            out.append(buffer.data(), end.ptr);
            break;
        }
        case Type::kDecimal:
            if (const WideNumber* wide = value.as_wide()) {
                out += wide->digits;
            } else {
                append_decimal(value.as_decimal(), out);
            }
            break;
        case Type::kString:
            append_json_string(value.text(), out);
            break;
        case Type::kBytes:
            if (valid_utf8(value.text())) {
                append_json_string(value.text(), out);
            } else {
                out.push_back('"');
                append_base64(value.text(), out);
                out.push_back('"');
            }
            break;
        case Type::kArray:
            return append_array(value.items(), bytes_max, out);
        case Type::kObject:
            return append_object(value.members(), bytes_max, out);
    }
    return out.size() <= bytes_max;
}

bool append_text(const Value& value, std::size_t bytes_max, std::string& out) {
    if (value.undefined()) {
        return true;
    }
    if (!value.text_like()) {
        return append_json(value, bytes_max, out);
    }
    if (value.text().size() > bytes_max) {
        return false;
    }
    out += value.text();
    return out.size() <= bytes_max;
}

std::string json_string(std::string_view text) {
    std::string out;
    append_json_string(text, out);
    return out;
}

void append_json_string(std::string_view text, std::string& out) {
    out.push_back('"');
    const auto plain = [](char c) {
        return static_cast<unsigned char>(c) >= 0x20 && c != '"' && c != '\\';
    };
    const auto run = static_cast<std::size_t>(std::ranges::find_if_not(text, plain) - text.begin());
    out.append(text.substr(0, run));
    for (const char c : text.substr(run)) {
        switch (c) {
            case '"':
                out += "\\\"";
                break;
            case '\\':
                out += "\\\\";
                break;
            case '\n':
                out += "\\n";
                break;
            case '\r':
                out += "\\r";
                break;
            case '\t':
                out += "\\t";
                break;
            default:
                if (const auto byte = static_cast<unsigned char>(c); byte < 0x20) {
                    out += "\\u00";
                    out.push_back(hex_digit(byte >> 4U));
                    out.push_back(hex_digit(byte));
                } else {
                    out.push_back(c);
                }
        }
    }
    out.push_back('"');
}

}  // namespace causeway::rules
