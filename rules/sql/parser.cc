#include "rules/sql/parser.h"

#include <algorithm>
#include <utility>

#include "rules/sql/parser_state.h"

namespace causeway::rules::sql {

void Parser::query() {
    if (text_.size() > kQueryBytesMax) {
        return fail(0, "the query is longer than " + std::to_string(kQueryBytesMax) + " bytes");
    }
    if (at_word("FOREACH")) {
        loop();
    } else if (take_word("SELECT")) {
        items();
    } else {
        unexpected("SELECT or FOREACH");
    }
    if (at_word("FROM")) {
        sources();
    } else if (grammar_ == Grammar::kAws && (at_word("WHERE") || current_.kind == TokenKind::kEnd)) {
        query_.sources.push_back(Source{"$aws/rules", current_.offset});  // It is for Basic Ingest.
    } else {
        unexpected("FROM");
    }
    if (take_word("WHERE")) {
        query_.where = expression();
    }
    if (!foreign()) {
        grouping();
    }
    if (!error_ && current_.kind != TokenKind::kEnd) {
        unexpected("the end of the query");
    }
}

// None of these words is reserved: they stand where no name can. The clauses come in any order.
void Parser::grouping() {
    while (true) {
        if (query_.group_by.empty() && take_word("GROUP")) {
            want_word("BY");
            do {
                query_.group_by.push_back(expression());
            } while (query_.group_by.size() < kItemsMax && take_symbol(","));
        } else if (!query_.having && take_word("HAVING")) {
            query_.having = expression();
        } else if (!query_.time_by && take_word("TIME")) {
            want_word("BY");
            query_.time_by = expression();
            if (take_word("LATE")) {
                query_.late = expression();
            }
        } else if (!query_.distinct_by && take_word("DISTINCT")) {
            want_word("BY");
            query_.distinct_by = expression();
        } else {
            return;
        }
    }
}

void Parser::loop() {
    Loop loop;
    loop.offset = current_.offset;
    advance();
    if (foreign()) {
        do {
            loop.before.push_back(item());
        } while (loop.before.size() < kItemsMax && take_symbol(","));
        loop.over = loop.before.back().expr;
        loop.name = loop.before.back().alias.empty() ? loop.name : loop.before.back().alias.back();
        loop.before.pop_back();
    } else {
        loop.over = expression();
    }
    if (take_word("AS")) {
        if (current_.kind != TokenKind::kName && current_.kind != TokenKind::kQuotedName) {
            return unexpected("a name");
        }
        loop.name = current_.text;
        advance();
    }
    if (take_word("DO")) {
        items();
    }
    if (take_word("INCASE")) {
        loop.in_case = expression();
    }
    query_.loop = std::move(loop);
}

bool Parser::reserved(std::string_view word) const {
    constexpr std::string_view kOnlyOurs[] = {"BETWEEN", "IS", "LIKE", "MOD", "UNDEFINED", "VALUE"};
    return is_reserved(word) &&
           !(foreign() &&
             std::any_of(std::begin(kOnlyOurs), std::end(kOnlyOurs),
                         [&](std::string_view ours) { return is_keyword(word, ours); }));
}

// Elsewhere "value" is also a name, as in SELECT value FROM or SELECT value * 2 AS v.
bool Parser::take_value() {
    if (foreign() && at_word("VALUE")) {
        Lexer ahead(lexer_);
        const Token next = ahead.next();
        const bool is_name = next.kind == TokenKind::kSymbol
                                 ? next.text.find_first_of("([{") == std::string::npos &&
                                       (next.text != "*" || !is_keyword(ahead.next().text, "FROM"))
                                 : is_keyword(next.text, "FROM") || is_keyword(next.text, "AS");
        if (grammar_ == Grammar::kEmqx || is_name) {
            return false;
        }
    }
    return take_word("VALUE");
}

void Parser::items() {
    if (take_value()) {
        query_.value = true;
        query_.items.push_back(Item{expression(), {}, 0, 0});
        query_.items.back().offset = query_.nodes[query_.items.back().expr].offset;
        return;
    }
    do {
        const std::uint32_t offset = current_.offset;
        if (foreign()) {
            Item one = item();
            const Expr& expr = query_.nodes[one.expr];
            const bool star = expr.kind == ExprKind::kPath && expr.text == "*" &&
                              expr.segments.empty() && one.alias.empty();
            query_.star = query_.star || star;
            if (!star) {
                query_.items.push_back(std::move(one));
            }
        } else if (at_symbol("*")) {
            if (query_.star) {
                return fail(offset, "'*' is given twice");
            }
            query_.star = true;
            advance();
        } else {
            query_.items.push_back(item());
        }
        if (query_.items.size() > kItemsMax) {
            return fail(offset, "more than " + std::to_string(kItemsMax) + " items");
        }
    } while (take_symbol(","));
}

Item Parser::item() {
    Item item;
    item.offset = current_.offset;
    item.expr = expression();
    if (take_word("AS") || (foreign() && at_name() && !reserved(current_.text))) {
        item.alias_offset = current_.offset;
        do {
            if (!at_name() && !(foreign() && current_.kind == TokenKind::kString)) {
                unexpected("a name");
                break;
            }
            item.alias.push_back(current_.text);
            advance();
        } while (take_symbol("."));
        if (item.alias.size() > kExprDepthMax) {
            fail(item.alias_offset, "the alias is nested too deeply");
        }
    }
    return item;
}

// From the FROM on.
void Parser::sources() {
    do {
        advance_to_filter();
        if (current_.kind != TokenKind::kString && current_.kind != TokenKind::kQuotedName) {
            return unexpected("a topic filter in quotes");
        }
        query_.sources.push_back(Source{current_.text, current_.offset});
        if (query_.sources.size() > kSourcesMax) {
            return fail(current_.offset, "more than " + std::to_string(kSourcesMax) + " sources");
        }
        advance();
    } while (at_symbol(","));
}

LineColumn line_column(std::string_view text, std::size_t offset) {
    LineColumn at;
    for (const char c : text.substr(0, std::min(offset, text.size()))) {
        if (c == '\n') {
            ++at.line;
            at.column = 1;
        } else if ((static_cast<unsigned char>(c) & 0xC0U) != 0x80U) {
            ++at.column;
        }
    }
    return at;
}

tl::expected<Query, SyntaxError> parse(std::string_view query, Grammar grammar) {
    return Parser(query, grammar).run();
}

}  // namespace causeway::rules::sql
