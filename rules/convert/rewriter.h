// Walks the syntax tree of another product's statement, and writes each expression as one of ours
// with the same meaning. Internal to rules/convert: operators are in rewriter.cc, names in
// names.cc, and functions in calls.cc.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rules/convert/notes.h"
#include "rules/engine/signatures.h"
#include "rules/sql/ast.h"

namespace causeway::rules {

// An expression of ours that needs no further parentheses wherever it is put.
struct Sql {
    std::string text;
    StaticType type = StaticType::kAny;
    bool whole_payload = false;
    bool missing = false;  // a field that the hub does not have
};

// `form` with its $1, $2 … replaced by the texts of `parts`.
[[nodiscard]] Sql fill(std::string_view form, std::span<const Sql> parts, StaticType type);

// Our event for a source of another product; nullopt: it is none, or we have no such event.
[[nodiscard]] std::optional<EventKind> event_of(std::string_view source);

class Rewriter {
public:
    Rewriter(Dialect dialect, const sql::Query& query, Notes& notes);

    // A field that the hub lacks refuses the rule; only item() leaves that to its caller.
    Sql rewrite(sql::ExprId id);
    Sql item(sql::ExprId id) { return expression(query_.nodes[id]); }
    // The same where EMQX reads a payload as JSON, and not as text.
    Sql parsed(sql::ExprId id);
    // What FOREACH goes through.
    Sql array(sql::ExprId id);

    // Effect: what follows may use this name of ours, or gets `value` in its place.
    void add_alias(std::vector<std::string> name, Sql value);
    void substitute(const std::string& name, Sql value) { substitutes_[name] = std::move(value); }
    void forget_aliases() { aliases_.clear(); }

    [[nodiscard]] bool reads_events() const { return !events_.empty(); }
    // The whole payload, read as JSON.
    [[nodiscard]] std::string payload() const { return hides_payload_ ? "payload()" : "payload"; }
    // The names of the schemas that decode() and encode() were given.
    [[nodiscard]] const std::vector<std::string>& schemas() const { return schemas_; }

private:
    struct Alias {
        std::vector<std::string> name;
        Sql value;
    };

    Sql expression(const sql::Expr& expr);
    std::vector<Sql> operands(const sql::Expr& expr);
    Sql negation(const sql::Expr& expr);
    Sql binary(const sql::Expr& expr);
    Sql comparison(const sql::Expr& expr, std::vector<Sql> sides);
    Sql arithmetic(const sql::Expr& expr, std::vector<Sql> sides);
    Sql as_number(const Sql& value);
    Sql case_when(const sql::Expr& expr);
    Sql nested_select(const sql::Expr& expr);
    [[nodiscard]] std::string steps(std::span<const sql::Segment> path) const;

    Sql emqx_name(const sql::Expr& expr);
    std::optional<Sql> emqx_field(const sql::Expr& expr);
    Sql emqx_event();
    Sql emqx_reason();
    Sql cloud_name(const sql::Expr& expr);
    Sql aws_event_field(const sql::Expr& expr);
    [[nodiscard]] const Alias* alias_of(const sql::Expr& expr) const;

    Sql call(const sql::Expr& expr);
    std::optional<Sql> emqx_call(const sql::Expr& expr, const std::string& function,
                                 std::vector<Sql>& args);
    std::optional<Sql> aws_call(const sql::Expr& expr, const std::string& function,
                                std::vector<Sql>& args);
    std::optional<Sql> topic_call(const std::string& function, const std::vector<Sql>& args);
    void rewrite_literal(const sql::Expr& call, std::size_t index, std::vector<Sql>& args,
                         std::string (*how)(std::string_view));

    Dialect dialect_;
    const sql::Query& query_;
    Notes& notes_;
    std::vector<EventKind> events_;
    bool hides_payload_ = false;  // an alias has that name
    std::vector<Alias> aliases_;
    std::map<std::string, Sql> substitutes_;
    std::vector<std::string> elements_;  // their names of the nested SELECTs around; may be empty
    std::vector<std::string> schemas_;
};

}  // namespace causeway::rules
