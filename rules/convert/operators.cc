// The operators of other products. AWS IoT's give Undefined if an operand is undefined or has no
// fitting type, where ours give false or null. So there each result carries what it `needs`.
#include <algorithm>
#include <utility>

#include "rules/convert/rewriter.h"
#include "rules/engine/functions.h"

namespace causeway::rules {
namespace {

using sql::ExprKind;
using sql::Operation;

Sql operation_of(Operation operation, std::span<const Sql> sides, StaticType type) {
    constexpr std::string_view kSymbols[] = {"+",  "-", "*",  "/", "div", "%", "=",
                                             "<>", "<", "<=", ">", ">=",  "=~"};
    return fill("($1 " + std::string(kSymbols[static_cast<std::size_t>(operation)]) + " $2)", sides,
                type);
}

// Such as 2.0 or cast(x AS Decimal).
bool is_decimal(const sql::Query& query, const sql::Expr& expr) {
    if (expr.kind != ExprKind::kCall || lower_case(expr.text) != "cast" || expr.args.size() != 2) {
        return expr.kind == ExprKind::kDecimal;
    }
    const std::string type = lower_case(query.nodes[expr.args[1]].text);
    return type == "decimal" || type == "double";
}

// The terms from left to right. If `texts_join`, + joins from the first text on.
Sql sum_of(const std::vector<Sql>& terms, bool texts_join) {
    Sql added = terms[0];
    Sql joined = terms[0];
    std::string tests;  // of the first two terms, on which it depends whether the sum is a text
    const auto test = [&](const Sql& term) {
        if (texts_join && term.type == StaticType::kAny) {
            tests.append(tests.empty() ? "" : " OR ").append("is_str(" + term.text + ")");
        }
    };
    const auto either = [&] {
        return tests.empty() ? added
                             : Sql{"(CASE WHEN " + tests + " THEN " + joined.text + " ELSE " +
                                   added.text + " END)"};
    };
    for (std::size_t i = 1; i < terms.size(); ++i) {
        if (added.type == StaticType::kText || terms[i].type == StaticType::kText) {
            added = {"concat(" + either().text + ", " + terms[i].text + ")", StaticType::kText};
            tests.clear();
            continue;
        }
        if (i == 1) {
            test(terms[0]);
            test(terms[1]);
        }
        joined = {"concat(" + joined.text + ", " + terms[i].text + ")"};
        added = {"(" + added.text + " + " + terms[i].text + ")", StaticType::kNumber};
    }
    return either();
}

}  // namespace

Sql Rewriter::as_number(const Sql& value) {
    if (value.type != StaticType::kAny && value.type != StaticType::kText) {
        return value;
    }
    notes_.changed("number(x) reads a number that was sent as text, as the other product does");
    Sql made = value;
    made.text = "number(" + value.text + ")";
    made.type = StaticType::kNumber;
    made.whole_payload = false;
    return made;
}

void Rewriter::need_value(const Sql& operand, Sql& result) {
    const bool open = operand.type == StaticType::kAny && !operand.whole_payload;
    if (dialect_ == Dialect::kEmqx && open) {
        notes_.check("where EMQX fails to compute with a missing member, the rule goes on here");
    }
    result.need(operand.needs);
    if (dialect_ == Dialect::kAws && open && operand.needs.empty()) {
        result.need({operand.text + " IS NOT NULL"});
    }
}

// In AWS IoT the texts 'true' and 'false' are booleans too.
Sql Rewriter::truth(sql::ExprId id) {
    Sql made = unsettled(id);
    if (dialect_ != Dialect::kAws) {
        return made;
    }
    if (made.type != StaticType::kBoolean) {
        const std::string word = "lower(str(" + made.text + "))";
        made = {"(" + word + " = 'true')", StaticType::kBoolean};
        made.needs = {word + " IN ('true', 'false')"};
        made.implies_needs = true;
    } else if (query_.nodes[id].kind == ExprKind::kCall && !made.needs.empty()) {
        made.needs = {"is_not_null(" + made.text + ")"};
        made.implies_needs = true;
    }
    return made;
}

Sql Rewriter::condition(sql::ExprId id) {
    const sql::Expr& expr = query_.nodes[id];
    std::string text;
    if (expr.kind == ExprKind::kAnd) {
        for (const sql::ExprId part : expr.args) {
            text.append(text.empty() ? "" : " AND ").append(condition(part).text);
        }
        return {"(" + text + ")", StaticType::kBoolean};
    }
    const Sql made = truth(id);
    if (!made.implies_needs) {
        for (const std::string& need : made.needs) {
            notes_.changed("what AWS IoT makes Undefined does not hold here either");
            text.append(need).append(" AND ");
        }
    }
    return {"(" + text + made.text + ")", StaticType::kBoolean};
}

Sql Rewriter::logic(const sql::Expr& expr) {
    Sql made{expr.kind == ExprKind::kNot ? "(NOT " : "(", StaticType::kBoolean};
    std::string_view between;
    for (const sql::ExprId id : expr.args) {
        const Sql part = truth(id);
        made.text.append(std::exchange(between, expr.kind == ExprKind::kAnd ? " AND " : " OR "));
        made.text += part.text;
        made.need(part.needs);
    }
    made.text += ")";
    if (expr.kind == ExprKind::kOr && !made.needs.empty()) {
        notes_.check(
            "OR holds only if no side is undefined, as AWS IoT's manual says; if one side is to be "
            "enough, take out the tests before it");
    }
    return made;
}

// Effect in AWS IoT: the result needs each side to be defined, and with `numbers` also not null.
void Rewriter::need_sides(const sql::Expr& expr, std::span<const Sql> sides, bool numbers,
                          Sql& result) const {
    if (dialect_ != Dialect::kAws) {
        return;
    }
    const bool unequal =
        expr.negated || (expr.kind == ExprKind::kBinary && expr.operation == Operation::kNotEqual);
    result.implies_needs = true;
    for (std::size_t i = 0; i < sides.size(); ++i) {
        const bool computed = !sides[i].needs.empty();  // its null stands for undefined
        const bool given = is_constant(expr.args[i]);
        if (numbers ? !given || query_.nodes[expr.args[i]].kind == ExprKind::kString : computed) {
            result.need({"is_not_null(" + sides[i].text + ")"});
        } else if (!given) {
            result.need({sides[i].text + " IS NOT UNDEFINED"});
        }
        const bool beside_null = sides[sides.size() - 1 - i].type == StaticType::kAny;
        if (computed && !numbers && (unequal || beside_null)) {
            result.implies_needs = false;
        }
    }
}

// IN, BETWEEN and LIKE.
Sql Rewriter::membership(const sql::Expr& expr) {
    std::vector<Sql> parts;
    std::string form = expr.negated ? "($1 NOT " : "($1 ";
    parts.reserve(expr.args.size());
    for (const sql::ExprId id : expr.args) {
        parts.push_back(parts.empty() ? operand(id) : rewrite(id));
    }
    if (expr.kind == ExprKind::kIn) {
        form += "IN (" + placeholders(2, parts.size(), ", ") + "))";
    } else {
        form += expr.kind == ExprKind::kLike ? "LIKE $2)" : "BETWEEN $2 AND $3)";
        notes_.check("LIKE and BETWEEN mean what docs/rules/rules.md says");
    }
    Sql made = fill(form, parts, StaticType::kBoolean);
    need_sides(expr, {parts.data(), 1}, false, made);
    return made;
}

// EMQX reads text as a number or a boolean whenever the other side is one. Result: the comparison,
// if it is not that of `sides`.
std::optional<Sql> Rewriter::with_literal(const sql::Expr& expr, std::size_t side,
                                          std::vector<Sql>& sides) {
    const sql::Expr& own = query_.nodes[expr.args[side]];
    Sql& other = sides[1 - side];
    const bool equality = expr.operation <= Operation::kNotEqual;
    const std::string in = expr.operation == Operation::kEqual ? "($1 IN " : "($1 NOT IN ";
    const bool text = own.kind == ExprKind::kString;
    const std::string word = text ? own.text : lower_case(sides[side].text);
    const bool boolean = (text || own.kind == ExprKind::kBoolean) &&
                         (word == "true" || word == "false") && other.type != sides[side].type;
    if (sides[side].type == StaticType::kNumber) {
        other = as_number(other);
    } else if (equality && boolean) {
        notes_.changed(word + " compares both as a boolean and as a text");
        return fill(in + "('" + word + "', " + word + "))", {&other, 1}, StaticType::kBoolean);
    } else if (text && !number_of(word).undefined() && other.type == StaticType::kAny) {
        notes_.changed(sides[side].text + " also compares with a number");
        if (equality) {
            const Sql parts[] = {other, sides[side]};
            return fill(in + "($2, number($2)))", parts, StaticType::kBoolean);
        }
        sides = {as_number(sides[0]), as_number(sides[1])};
    }
    return std::nullopt;
}

Sql Rewriter::comparison(const sql::Expr& expr) {
    std::vector<Sql> sides = {operand(expr.args[0]), operand(expr.args[1])};
    const bool order =
        expr.operation > Operation::kNotEqual && expr.operation != Operation::kTopicMatch;
    const bool emqx = dialect_ == Dialect::kEmqx && expr.operation != Operation::kTopicMatch;
    const auto open = [&](std::size_t i) { return sides[i].type == StaticType::kAny; };
    if (dialect_ == Dialect::kAws && order) {
        sides = {as_number(sides[0]), as_number(sides[1])};
    } else if (emqx || order) {
        if (open(0) && open(1)) {
            notes_.check("two members are compared as they are, and never if one is missing");
        } else if (emqx && order && open(expr.operation >= Operation::kGreater ? 0 : 1)) {
            notes_.check(
                "null, booleans, arrays and objects are greater than a number only in EMQX");
        }
        for (std::size_t side = 0; side < 2; ++side) {
            if (const auto made = with_literal(expr, side, sides)) {
                return *made;
            }
        }
    }
    Sql made = operation_of(expr.operation, sides, StaticType::kBoolean);
    need_sides(expr, sides, order, made);
    return made;
}

// a + b + c at once, because a form that names each term three times must not be nested.
Sql Rewriter::sum(const sql::Expr& expr) {
    std::vector<sql::ExprId> ids = {expr.args[1], expr.args[0]};
    while (query_.nodes[ids.back()].kind == ExprKind::kBinary &&
           query_.nodes[ids.back()].operation == Operation::kAdd) {
        const sql::Expr& left = query_.nodes[ids.back()];
        ids.back() = left.args[1];
        ids.push_back(left.args[0]);
    }
    std::vector<Sql> terms;
    terms.reserve(ids.size());
    std::for_each(ids.rbegin(), ids.rend(), [&](sql::ExprId id) { terms.push_back(operand(id)); });
    const bool known = dialect_ == Dialect::kEmqx || dialect_ == Dialect::kAws;
    Sql made = sum_of(terms, known);
    if (made.type != StaticType::kNumber) {
        notes_.changed("concat() joins texts in the place of +");
    } else if (!known) {
        notes_.check("+ adds only numbers here; if these are texts, write concat(a, b)");
    }
    for (const Sql& term : terms) {
        need_value(term, made);
    }
    return made;
}

Sql Rewriter::arithmetic(const sql::Expr& expr) {
    std::vector<Sql> given;
    std::vector<Sql> sides;
    std::string integers;  // the tests that both sides are
    bool decimal = false;
    for (const sql::ExprId id : expr.args) {
        given.push_back(operand(id));
        sides.push_back(dialect_ == Dialect::kEmqx ? given.back() : as_number(given.back()));
        decimal = decimal || is_decimal(query_, query_.nodes[id]);
        if (query_.nodes[id].kind != ExprKind::kInteger) {
            integers += (integers.empty() ? "is_int($" : " AND is_int($") +
                        std::to_string(sides.size()) + ")";
        }
    }
    Sql made = sides.size() == 1 ? fill("(- $1)", sides, StaticType::kNumber)
                                 : operation_of(expr.operation, sides, StaticType::kNumber);
    const bool divides = expr.operation == Operation::kDivide;
    if (dialect_ == Dialect::kAws && (divides || expr.operation == Operation::kMod)) {
        const std::string whole = divides ? "($1 div $2)" : "($1 % $2)";
        const std::string other = divides ? "($1 / $2)" : "fmod($1, $2)";
        const std::string either =
            "(CASE WHEN " + integers + " THEN " + whole + " ELSE " + other + " END)";
        made = fill(decimal ? other : (integers.empty() ? whole : either), sides, made.type);
    }
    if (dialect_ == Dialect::kAws && divides && !decimal) {
        notes_.check(
            "two integers are divided to an integer, as AWS IoT's manual says; for the fraction, "
            "write / in the place of div");
    }
    for (const Sql& side : given) {
        need_value(side, made);
    }
    return made;
}

}  // namespace causeway::rules
