#include "core/shadow/search.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <compare>
#include <utility>

#include "core/base/concat.h"
#include "core/message/topic.h"
#include "core/shadow/texts.h"
#include "core/shadow/tree.h"

namespace causeway::shadow {
namespace {

using ConditionTest = Condition::Test;

struct ConditionOperator {
    std::string_view sign;
    ConditionTest test;
};
// A sign stands before any that is its prefix.
constexpr std::array<ConditionOperator, 7> kConditionOperators{{{"!=", ConditionTest::kEqual},
                                                                {"==", ConditionTest::kEqual},
                                                                {"<=", ConditionTest::kAtMost},
                                                                {">=", ConditionTest::kAtLeast},
                                                                {"=", ConditionTest::kEqual},
                                                                {"<", ConditionTest::kLess},
                                                                {">", ConditionTest::kGreater}}};
constexpr std::string_view kOperatorBytes = "=!<>~";
constexpr std::string_view kOperatorsAre =
    "the operators are =, !=, <, <=, > and >=; put a value that begins with such a sign in double "
    "quotes, and a backslash before one in a key";

std::string_view without_outer_spaces(std::string_view text) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(' ')));
    return text.substr(0, text.find_last_not_of(' ') + 1);
}

// Effect: removes the path from the front of `text`.
Result<std::vector<std::string>> take_condition_path(std::string_view& text) {
    std::vector<std::string> path(1);
    for (; !text.empty() && kOperatorBytes.find(text[0]) == std::string_view::npos;
         text.remove_prefix(1)) {
        if (text[0] == '.') {
            path.emplace_back();
            continue;
        }
        if (text[0] == '\\' && text.size() > 1) {
            text.remove_prefix(1);
        }
        path.back() += text[0];
    }
    for (std::string& key : path) {
        key = escaped(without_outer_spaces(key));
        if (key.empty()) {
            return fail("a name is missing; write a condition such as a=1, a.b!=1, a<1, a or !a");
        }
    }
    if (path.size() > static_cast<std::size_t>(kLevelsMax)) {
        return fail("a path has at most 8 keys");
    }
    return path;
}

Result<> read_comparison(std::string_view text, Condition& condition) {
    const auto* known = std::ranges::find_if(
        kConditionOperators, [text](const auto& one) { return text.starts_with(one.sign); });
    if (known == kConditionOperators.end()) {
        return fail(std::string(kOperatorsAre));
    }
    condition.test = known->test;
    condition.negated = known->sign == "!=";
    std::string_view operand = without_outer_spaces(text.substr(known->sign.size()));
    if (operand.starts_with('"')) {
        if (operand.size() < 2 || !operand.ends_with('"')) {
            return fail("the closing quote is missing");
        }
        condition.strings_only = true;
        operand = operand.substr(1, operand.size() - 2);
    } else if (operand.find_first_of(kOperatorBytes) == 0) {
        return fail(std::string(kOperatorsAre));
    } else if (condition.test != ConditionTest::kEqual) {
        if (operand.empty() || operand.ends_with('*')) {
            return fail(concat(known->sign, " needs a value after it, without *"));
        }
    } else if (operand.ends_with('*')) {
        condition.test = ConditionTest::kPrefix;
        operand.remove_suffix(1);
    }
    condition.operand = escaped(operand);
    return {};
}

std::size_t leading_digits(std::string_view text) {
    return std::min(text.size(), text.find_first_not_of("0123456789"));
}

// Effect: removes the digits from the front of `text`. Returns them without leading zeros.
std::string_view take_whole_number(std::string_view& text) {
    const std::string_view digits = text.substr(0, leading_digits(text));
    text.remove_prefix(digits.size());
    return digits.substr(std::min(digits.size(), digits.find_first_not_of('0')));
}

// Compares byte by byte, but runs of digits as numbers, so that 2.9 comes before 2.10.
std::strong_ordering version_order(std::string_view a, std::string_view b) {
    while (!a.empty() && !b.empty()) {
        std::strong_ordering order = a.substr(0, 1) <=> b.substr(0, 1);
        if (leading_digits(a) != 0 && leading_digits(b) != 0) {
            const std::string_view of_a = take_whole_number(a);
            const std::string_view of_b = take_whole_number(b);
            order = of_a.size() != of_b.size() ? of_a.size() <=> of_b.size() : of_a <=> of_b;
        } else {
            a.remove_prefix(1);
            b.remove_prefix(1);
        }
        if (std::is_neq(order)) {
            return order;
        }
    }
    return a.size() <=> b.size();
}

std::optional<double> finite_number(std::string_view text) {
    double number = 0;
    const char* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    const bool sound = read.ec == std::errc{} && read.ptr == end && std::isfinite(number);
    return sound ? std::optional(number) : std::nullopt;
}

// Unordered if either text is no number.
std::partial_ordering number_order(std::string_view a, std::string_view b) {
    const auto of_a = finite_number(a);
    const auto of_b = finite_number(b);
    if (!of_a || !of_b) {
        return std::partial_ordering::unordered;
    }
    // A double cannot tell long serial numbers apart.
    if (leading_digits(a) == a.size() && leading_digits(b) == b.size()) {
        return version_order(a, b);
    }
    return *of_a <=> *of_b;
}

bool scalar_passes(std::string_view json, const Condition& condition) {
    const bool is_string = json.starts_with('"');
    if (json.starts_with('{') || json.starts_with('[') || (condition.strings_only && !is_string)) {
        return false;
    }
    const std::string_view text = is_string ? json.substr(1, json.size() - 2) : json;
    const std::string_view operand = condition.operand;
    if (condition.test == ConditionTest::kPrefix) {
        return text.starts_with(operand);
    }
    auto order = is_string ? std::partial_ordering::unordered : number_order(text, operand);
    if (condition.test == ConditionTest::kEqual) {
        return text == operand || std::is_eq(order);
    }
    // "unknown" is neither above nor below 2.0.
    if (order == std::partial_ordering::unordered &&
        (leading_digits(text) == 0) == (leading_digits(operand) == 0)) {
        order = version_order(text, operand);
    }
    return condition.test == ConditionTest::kLess      ? std::is_lt(order)
           : condition.test == ConditionTest::kAtMost  ? std::is_lteq(order)
           : condition.test == ConditionTest::kGreater ? std::is_gt(order)
                                                       : std::is_gteq(order);
}

bool some_element_passes(std::string_view array, const Condition& condition) {
    std::size_t begin = 1;
    int depth = 0;
    bool in_string = false;
    for (std::size_t at = 1; at < array.size(); ++at) {
        const char byte = array[at];
        if (in_string) {
            in_string = byte != '"';
            at += byte == '\\' ? 1 : 0;
        } else if (depth == 0 && (byte == ',' || byte == ']')) {
            if (at > begin && scalar_passes(array.substr(begin, at - begin), condition)) {
                return true;
            }
            begin = at + 1;
        } else {
            in_string = byte == '"';
            depth += (byte == '[' || byte == '{' ? 1 : 0) - (byte == ']' || byte == '}' ? 1 : 0);
        }
    }
    return false;
}

// Empty if the state has nothing at this path.
std::string json_at(std::string_view state, const std::vector<std::string>& path) {
    std::optional<Member> member = Member{{}, Member::Kind::kObject, 0, state};
    for (const std::string& key : path) {
        member =
            member->kind == Member::Kind::kObject ? member_of(member->content, key) : std::nullopt;
        if (!member) {
            return {};
        }
    }
    std::string json;
    if (member->kind == Member::Kind::kObject) {
        append_values(member->content, json);
    } else {
        json = member->content;
    }
    return json;
}

}  // namespace

std::string Condition::dotted_path() const {
    std::string text;
    for (const std::string& key : path) {
        append_all(text, text.empty() ? "" : ".", key);
    }
    return text;
}

Result<Condition> parse_condition(std::string_view text) {
    if (text.size() > kConditionBytesMax || !valid_utf8(text)) {
        return fail("a condition has at most 512 bytes of UTF-8");
    }
    Condition condition;
    text = without_outer_spaces(text);
    condition.negated = text.starts_with('!');
    text.remove_prefix(condition.negated ? 1 : 0);
    auto path = take_condition_path(text);
    if (!path) {
        return tl::unexpected(path.error());
    }
    condition.path = std::move(*path);
    if (text.empty()) {
        return condition;
    }
    if (condition.negated) {
        return fail("! in front asks for a missing value, and takes no operator; write a!=1");
    }
    if (const Result<> read = read_comparison(text, condition); !read) {
        return tl::unexpected(read.error());
    }
    return condition;
}

bool meets(std::string_view json, const Condition& condition) {
    const bool passes =
        !json.empty() && (condition.test == ConditionTest::kPresent ||
                          (json.starts_with('[') ? some_element_passes(json, condition)
                                                 : scalar_passes(json, condition)));
    return passes != condition.negated;
}

std::optional<std::vector<std::string>> matched_values(std::string_view state,
                                                       const std::vector<Condition>& conditions) {
    std::vector<std::string> values;
    for (const Condition& condition : conditions) {
        std::string json = json_at(state, condition.path);
        if (!meets(json, condition)) {
            return std::nullopt;
        }
        if (json.size() > kShownValueBytesMax) {
            json = concat(R"({"omitted_bytes":)", json.size(), "}");
        }
        values.push_back(json.empty() ? "null" : std::move(json));
    }
    return values;
}

}  // namespace causeway::shadow
