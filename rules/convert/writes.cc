#include "rules/convert/writes.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <re2/re2.h>

namespace causeway::rules {
namespace {

using re2::RE2;

constexpr std::string_view kSqlPairs = "()''\"\"``";
constexpr std::string_view kLinePairs = "\"\"";
constexpr const char* kJsonNumber = R"(-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)";

// Behind the character at `at`, or behind the group that it opens. It may lie beyond the text.
std::size_t end_of_group(std::string_view text, std::size_t at, std::string_view pairs) {
    std::string closers;
    do {
        const char c = text[at];
        const std::size_t pair = pairs.find(c);
        if (c == '\\') {
            ++at;
        } else if (!closers.empty() && c == closers.back()) {
            closers.pop_back();
        } else if (text.substr(at).starts_with("${")) {
            closers += '}';
        } else if (pair != std::string_view::npos && pair % 2 == 0 &&
                   (closers.empty() || closers.back() == ')')) {
            closers += pairs[pair + 1];
        }
    } while (++at < text.size() && !closers.empty());
    return at;
}

// Empty: it is no name.
std::string sql_name(const std::string& text, bool folds) {
    std::string name;
    if (RE2::FullMatch(text, R"re(\s*["`]([^"`$]+)["`]\s*)re", &name)) {
        return name;
    }
    RE2::FullMatch(text, R"(\s*([\pL\w]+)\s*)", &name);
    return folds ? absl::AsciiStrToLower(name) : name;
}

Written sql_value(std::string name, std::string text) {
    using enum Written::Kind;
    const std::string cast = R"((?i:\s*::\s*\w+(?: precision| varying| with\w* time zone)?)"
                             R"((?:\([\d, ]+\))?))";
    std::string inner;
    if (RE2::FullMatch(text, R"(\s*'((?:[^'\\]|'')*)')" + cast + R"(?\s*)", &inner)) {
        RE2::GlobalReplace(&inner, "''", "'");
        return {std::move(name), kTemplate, inner};
    }
    RE2::GlobalReplace(&text, cast, "");
    RE2::GlobalReplace(&text, R"([\s()])", "");
    std::string divisor;
    if (RE2::FullMatch(text, R"(\$\{[^}]*\})")) {
        return {std::move(name), kTemplate, text};
    }
    if (RE2::FullMatch(text, R"((?i)(?:to_timestamp|from_unixtime)(\$\{[^}]*\})(/1000(?:\.0*)?)?)",
                       &inner, &divisor)) {
        return {std::move(name), divisor.empty() ? kSeconds : kTemplate, inner};
    }
    if (RE2::FullMatch(text, std::string("(?i)true|false|null|") + kJsonNumber)) {
        return {std::move(name), kJson, absl::AsciiStrToLower(text)};
    }
    const bool now = RE2::FullMatch(text, R"((?i)(now|current_timestamp|utc_timestamp)\d?)");
    return {std::move(name), now ? kNow : kComputed};
}

std::string without_escapes(std::string text) {
    RE2::GlobalReplace(&text, R"(\\([ ,="\\]))", R"(\1)");
    return text;
}

Written line_field(std::string name, const std::string& text) {
    using enum Written::Kind;
    std::string inner;
    std::string suffix;
    if (RE2::FullMatch(text, R"re((?s)"(.*)")re", &inner)) {
        return {std::move(name), kQuoted, without_escapes(inner)};
    }
    if (RE2::FullMatch(text, R"((\$\{[^}]*\}|)" + std::string(kJsonNumber) + ")([iu]?)", &inner,
                       &suffix)) {
        return {std::move(name), inner[0] == '$' ? kTemplate : kJson, inner, !suffix.empty()};
    }
    if (RE2::FullMatch(text, "(?i)t|true|f|false")) {
        return {std::move(name), kJson, text[0] == 't' || text[0] == 'T' ? "true" : "false"};
    }
    return {std::move(name), kTemplate, without_escapes(text)};
}

std::optional<ForeignPoint> read_point(const std::string& line) {
    std::vector<std::string> parts = split_outside(line, ' ', kLinePairs);
    std::erase(parts, "");
    if (parts.size() != 2 && parts.size() != 3) {
        return std::nullopt;
    }
    const std::vector<std::string> series = split_outside(parts[0], ',', "");
    ForeignPoint point{without_escapes(series[0]), {}, {}, parts.size() == 3 ? parts[2] : ""};
    for (std::size_t i = 1; i < series.size(); ++i) {
        const std::vector<std::string> tag = split_outside(series[i], '=', "");
        if (tag.size() != 2) {
            return std::nullopt;
        }
        point.tags.push_back(
            {without_escapes(tag[0]), Written::Kind::kTemplate, without_escapes(tag[1])});
    }
    for (const std::string& one : split_outside(parts[1], ',', kLinePairs)) {
        const std::vector<std::string> field = split_outside(one, '=', kLinePairs);
        if (field.size() != 2) {
            return std::nullopt;
        }
        point.fields.push_back(line_field(without_escapes(field[0]), field[1]));
    }
    return point;
}

}  // namespace

std::vector<std::string> split_outside(std::string_view text, char separator,
                                       std::string_view pairs) {
    std::vector<std::string> parts(1);
    for (std::size_t at = 0; at < text.size();) {
        const std::size_t end = end_of_group(text, at, pairs);
        if (text[at] == separator) {
            parts.emplace_back();
        } else {
            parts.back() += text.substr(at, end - at);
        }
        at = end;
    }
    return parts;
}

std::optional<ForeignInsert> read_insert(const std::string& sql, bool folds) {
    std::string ignore;
    std::string target;
    std::string columns;
    std::string rest;
    if (!RE2::FullMatch(sql,
                        R"((?is)\s*insert\s+(ignore\s+)?into\s([^(]+)\(([^()]+)\))"
                        R"(\s*values?\s*(\(.*))",
                        &ignore, &target, &columns, &rest)) {
        return std::nullopt;
    }
    const std::size_t end = std::min(end_of_group(rest, 0, kSqlPairs), rest.size());
    std::string conflict;
    if (rest[end - 1] != ')' ||
        !RE2::FullMatch(rest.substr(end),
                        R"((?is)\s*(on\s+conflict\s*(?:\([^()]*\))?\s*do\s+nothing)?)"
                        R"(\s*(?:returning\s[\w\s,*]+)?;?\s*)",
                        &conflict)) {
        return std::nullopt;
    }
    const std::vector<std::string> path = split_outside(target, '.', kSqlPairs);
    const std::vector<std::string> names = split_outside(columns, ',', kSqlPairs);
    const std::vector<std::string> values = split_outside(rest.substr(1, end - 2), ',', kSqlPairs);
    ForeignInsert made{path.size() == 2 ? sql_name(path[0], folds) : "",
                       sql_name(path.back(), folds),
                       {},
                       !ignore.empty() || !conflict.empty()};
    if (names.size() != values.size() || made.table.empty() ||
        path.size() != (made.schema.empty() ? 1U : 2U)) {
        return std::nullopt;
    }
    for (std::size_t i = 0; i < names.size(); ++i) {
        std::string name = sql_name(names[i], folds);
        if (name.empty()) {
            return std::nullopt;
        }
        if (!RE2::FullMatch(values[i], R"((?i)\s*default\s*)")) {
            made.columns.push_back(sql_value(std::move(name), values[i]));
        }
    }
    return made;
}

std::vector<ForeignPoint> read_points(std::string_view write_syntax) {
    std::vector<ForeignPoint> points;
    for (std::string& line : split_outside(write_syntax, '\n', kLinePairs)) {
        absl::StripAsciiWhitespace(&line);
        if (auto point = read_point(line)) {
            points.push_back(std::move(*point));
        } else if (!line.empty()) {
            return {};
        }
    }
    return points;
}

}  // namespace causeway::rules
