// Walks the syntax tree of another product's statement, and writes each expression as one of ours
// with the same meaning. Internal to rules/convert: operators are in operators.cc, names in
// names.cc, and functions in calls.cc.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rules/convert/known_calls.h"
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
    // Conditions without which AWS IoT gives Undefined. If one fails, `text` is null or undefined,
    // unless it is a boolean.
    std::vector<std::string> needs{};
    bool implies_needs = false;  // `text` is true only if all `needs` hold

    void need(const std::vector<std::string>& more);
};

// `form` with its $1, $2 … replaced by the texts of `parts`.
[[nodiscard]] Sql fill(std::string_view form, std::span<const Sql> parts, StaticType type);

// "$1, $2, $3" from `first` on.
[[nodiscard]] std::string placeholders(std::size_t first, std::size_t count,
                                       std::string_view between);

// Our event for another product's source; nullopt: the source is no event, or we lack that event.
[[nodiscard]] std::optional<EventKind> event_of(std::string_view source);

inline constexpr EventMask kPlainMessage = EventMask{1} << 31;

// Large because it has a method for each kind of node and each family of functions, and they call
// each other as the tree nests.
class Rewriter {
public:
    Rewriter(Dialect dialect, const sql::Query& query, Notes& notes);

    // A field that the hub lacks refuses the rule; only item() leaves that to its caller.
    Sql rewrite(sql::ExprId id) { return settled(unsettled(id)); }
    Sql item(sql::ExprId id) { return settled(expression(query_.nodes[id])); }
    // Rewrites an expression of which it matters only whether it is true.
    Sql condition(sql::ExprId id);
    // Rewrites an expression in a place where EMQX reads a payload as JSON, and not as text.
    Sql parsed(sql::ExprId id);
    // Rewrites the array that FOREACH goes through.
    Sql array(sql::ExprId id);

    // Effect: what follows may use this name of ours, or gets `value` in its place.
    void add_alias(std::vector<std::string> name, Sql value);
    void substitute(const std::string& name, Sql value) { substitutes_[name] = std::move(value); }
    void forget_aliases() { aliases_.clear(); }

    [[nodiscard]] bool reads_events() const { return !events_.empty(); }
    // Whether the rewritten SQL may read a field of ours that an alias of the same name would hide.
    [[nodiscard]] bool reads_fields() const { return reads_fields_ || reads_events(); }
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
    // unsettled() leaves `needs` to the caller. operand() does so only for what is no boolean.
    Sql unsettled(sql::ExprId id);
    Sql operand(sql::ExprId id);
    static Sql settled(Sql value);
    std::vector<Sql> operands(const sql::Expr& expr);
    // Rewrites an expression in a place where EMQX reads any text as JSON.
    Sql object(sql::ExprId id);
    [[nodiscard]] bool is_constant(sql::ExprId id) const;
    Sql object_literal(const sql::Expr& expr);
    Sql case_when(const sql::Expr& expr);
    Sql nested_select(const sql::Expr& expr);
    [[nodiscard]] std::string steps(std::span<const sql::Segment> path) const;

    Sql truth(sql::ExprId id);
    Sql logic(const sql::Expr& expr);
    Sql membership(const sql::Expr& expr);
    Sql comparison(const sql::Expr& expr);
    std::optional<Sql> with_literal(const sql::Expr& expr, std::size_t side,
                                    std::vector<Sql>& sides);
    Sql sum(const sql::Expr& expr);
    Sql arithmetic(const sql::Expr& expr);
    Sql as_number(const Sql& value);
    // Effect: `result` has no value without `operand`.
    void need_value(const Sql& operand, Sql& result);
    void need_sides(const sql::Expr& expr, std::span<const Sql> sides, bool numbers,
                    Sql& result) const;

    Sql emqx_name(const sql::Expr& expr);
    std::optional<Sql> emqx_field(const sql::Expr& expr);
    Sql emqx_moment(const std::string& field, EventMask there, EventMask here);
    Sql emqx_event();
    Sql emqx_reason();
    Sql cloud_name(const sql::Expr& expr);
    Sql aws_event_field(const sql::Expr& expr);
    [[nodiscard]] const Alias* alias_of(const sql::Expr& expr) const;

    Sql call(const sql::Expr& expr);
    Sql known_call(const KnownCall& row, const std::string& function, const sql::Expr& expr,
                   const std::vector<Sql>& given);
    Sql converted(char kind, const Sql& argument);
    void try_constants(const KnownCall& row, const std::string& function, const sql::Expr& expr,
                       std::vector<Sql> args);
    std::optional<Sql> emqx_call(const sql::Expr& expr, const std::string& function,
                                 std::vector<Sql>& args);
    Sql emqx_coalesce(const sql::Expr& expr, bool skips_empty);
    std::optional<Sql> aws_call(const sql::Expr& expr, const std::string& function,
                                std::vector<Sql>& args);
    std::optional<Sql> aws_collection_call(const std::string& function, std::vector<Sql>& args);
    std::optional<Sql> topic_call(const std::string& function, const std::vector<Sql>& args);
    void rewrite_literal(const sql::Expr& call, std::size_t index, std::vector<Sql>& args,
                         std::string (*how)(std::string_view));

    Dialect dialect_;
    const sql::Query& query_;
    Notes& notes_;
    std::vector<EventKind> events_;
    EventMask sources_ = 0;  // `events_`, and kPlainMessage if there is a topic among them
    bool reads_fields_ = false;
    bool hides_payload_ = false;  // an alias is named "payload"
    std::vector<Alias> aliases_;
    std::map<std::string, Sql> substitutes_;
    std::vector<std::string> elements_;  // element names of enclosing SELECTs; each may be empty
    std::vector<std::string> schemas_;
};

}  // namespace causeway::rules
