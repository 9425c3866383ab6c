#include "rules/engine/failure_place.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "rules/engine/rule_reader.h"
#include "rules/sql/lexer.h"

namespace causeway::rules {
namespace {

constexpr std::uint32_t kAroundFailure = 34;  // characters on each side

std::uint32_t characters_up_to(std::string_view text, std::size_t end) {
    text = text.substr(0, end);
    return static_cast<std::uint32_t>(std::count_if(text.begin(), text.end(), begins_character));
}

// For each byte, whether it is between the quotes of a string.
std::vector<bool> bytes_in_strings(std::string_view query) {
    std::vector<bool> inside(query.size());
    sql::Lexer lexer(query);
    for (sql::Token token = lexer.next();
         token.kind != sql::TokenKind::kEnd && token.kind != sql::TokenKind::kError;
         token = lexer.next()) {
        if (token.kind == sql::TokenKind::kString) {
            const auto doubled = std::count(token.text.begin(), token.text.end(), '\'');
            std::fill_n(inside.begin() + token.offset + 1,
                        token.text.size() + static_cast<std::size_t>(doubled), true);
        }
    }
    return inside;
}

SqlExcerpt excerpt_around(std::string_view query, std::size_t at) {
    const std::string_view before = query.substr(0, at);
    const std::size_t begin = before.rfind('\n') + 1;
    const std::vector<bool> hidden = bytes_in_strings(query);
    SqlExcerpt out;
    out.line += static_cast<std::uint32_t>(std::count(before.begin(), before.end(), '\n'));
    out.column += characters_up_to(query.substr(begin), at - begin);
    out.caret = std::min(out.column - 1, kAroundFailure);
    std::uint32_t column = 0;
    for (std::size_t i = begin; i < query.size() && query[i] != '\n'; ++i) {
        const std::uint32_t begun = begins_character(query[i]) ? 1 : 0;
        column += begun;
        if (column + kAroundFailure >= out.column && column <= out.column + kAroundFailure) {
            out.text.push_back(query[i]);
            out.masked.append(hidden[i] ? begun : 1, hidden[i] ? '*' : query[i]);
        }
    }
    return out;
}

}  // namespace

std::string masked_sql(std::string_view query) {
    const std::vector<bool> hidden = bytes_in_strings(query);
    std::string out;
    for (std::size_t i = 0; i < query.size(); ++i) {
        if (!hidden[i] || begins_character(query[i])) {
            out.push_back(hidden[i] ? '*' : query[i]);
        }
    }
    return out;
}

FailurePlace locate(const RuleSet& set, const Failure& failure) {
    const Rule& rule = set.impl().rules[failure.rule];
    FailurePlace place;
    if (failure.action != "sql") {
        place.in_file =
            (failure.in_error_action ? rule.error_actions : rule.actions)[failure.at].where;
        place.in_file.message = failure.error;
        return place;
    }
    const JsonNode query = *parse_json_text(rule.written_sql);
    const std::size_t at = std::min<std::size_t>(failure.at, query.text.size());
    place.in_file = rule.sql_where;  // a JSON string is on one line
    place.in_file.column +=
        characters_up_to(rule.written_sql, offset_in_file(rule.written_sql, query, at));
    place.in_file.message = failure.error.substr(0, failure.error.rfind(" (at byte "));
    place.sql = excerpt_around(query.text, at);
    return place;
}

}  // namespace causeway::rules
