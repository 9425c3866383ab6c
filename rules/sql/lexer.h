// Splits a query into tokens. Used by the parser only; here as a header so that it is tested alone.
// Pure; a token's text is a view into the query, or into the lexer for a string with doubled
// quotes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "rules/sql/ast.h"

namespace causeway::rules::sql {

enum class TokenKind : std::uint8_t {
    kEnd,
    kName,        // letters, digits and _, not starting with a digit
    kQuotedName,  // "…"
    kString,      // '…'
    kInteger,
    kDecimal,
    kSymbol,  // text is the operator or bracket
    kError,   // text says what is wrong
};

struct Token {
    TokenKind kind = TokenKind::kEnd;
    std::string text;
    std::uint32_t offset = 0;
};

class Lexer {
public:
    // `foreign`: for the query of another product. Its names may have any letters, a name behind a
    // dot may begin with a digit, a semicolon is passed over, and comments are kept.
    explicit Lexer(std::string_view query, bool foreign = false)
        : query_(query), foreign_(foreign) {}

    // Effect: the next token; kEnd at the end and ever after. After kError the state is
    // unspecified.
    Token next();
    // The same where a topic filter is due: one without quotes comes as a kString, too.
    Token next_filter();

    [[nodiscard]] const std::vector<Comment>& comments() const { return comments_; }

private:
    void skip_blanks();
    Token quoted(char quote);
    Token number();
    Token symbol();
    [[nodiscard]] bool begins_name(char c) const;

    std::string_view query_;
    std::size_t at_ = 0;
    bool foreign_;
    std::vector<Comment> comments_;
};

// True when `name` is `keyword` (given in capitals), whatever its case. ASCII only.
[[nodiscard]] bool is_keyword(std::string_view name, std::string_view keyword);

// True for a word that cannot be a bare name in an expression.
[[nodiscard]] bool is_reserved(std::string_view name);

// True when `name` can be written without quotes.
[[nodiscard]] bool is_bare_name(std::string_view name);

}  // namespace causeway::rules::sql
