#include "rules/convert/rewriter.h"

#include <algorithm>
#include <utility>

#include "rules/engine/functions.h"
#include "rules/sql/parser.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

using sql::ExprKind;

// "$1, $2, $3" from `first` on.
std::string placeholders(std::size_t first, std::size_t count, std::string_view between) {
    std::string form;
    for (std::size_t i = first; i <= count; ++i) {
        form.append(i == first ? "" : between).append("$").append(std::to_string(i));
    }
    return form;
}

std::string_view symbol_of(sql::Operation operation) {
    constexpr std::string_view kSymbols[] = {"+",  "-", "*",  "/", "div", "%", "=",
                                             "<>", "<", "<=", ">", ">=",  "=~"};
    return kSymbols[static_cast<std::size_t>(operation)];
}

Sql operation(const sql::Expr& expr, std::span<const Sql> sides, StaticType type) {
    return fill("($1 " + std::string(symbol_of(expr.operation)) + " $2)", sides, type);
}

}  // namespace

Sql fill(std::string_view form, std::span<const Sql> parts, StaticType type) {
    Sql made{{}, type};
    for (std::size_t at = 0; at < form.size(); ++at) {
        if (form[at] != '$') {
            made.text.push_back(form[at]);
            continue;
        }
        std::size_t n = 0;
        while (at + 1 < form.size() && form[at + 1] >= '0' && form[at + 1] <= '9') {
            n = n * 10 + static_cast<std::size_t>(form[++at] - '0');
        }
        // Nested forms that use a part twice would grow without end. The parser refuses the rest.
        made.text += made.text.size() > sql::kQueryBytesMax ? "" : parts[n - 1].text;
    }
    return made;
}

Rewriter::Rewriter(Dialect dialect, const sql::Query& query, Notes& notes)
    : dialect_(dialect), query_(query), notes_(notes) {
    for (const sql::Source& source : query.sources) {
        if (const auto event = event_of(source.filter)) {
            events_.push_back(*event);
        }
    }
    hides_payload_ =
        std::any_of(query.items.begin(), query.items.end(), [&](const sql::Item& item) {
            return dialect != Dialect::kEmqx && !item.alias.empty() && item.alias[0] == "payload";
        });
}

void Rewriter::add_alias(std::vector<std::string> name, Sql value) {
    hides_payload_ = hides_payload_ || name == std::vector<std::string>{"payload"};
    aliases_.push_back({std::move(name), std::move(value)});
}

Sql Rewriter::rewrite(sql::ExprId id) {
    Sql made = expression(query_.nodes[id]);
    if (made.missing) {
        notes_.refuse("the hub has no field " + sql::print(query_, id));
    }
    return made;
}

Sql Rewriter::parsed(sql::ExprId id) {
    Sql made = rewrite(id);
    return made.whole_payload ? Sql{payload()} : made;
}

std::vector<Sql> Rewriter::operands(const sql::Expr& expr) {
    std::vector<Sql> all;
    all.reserve(expr.args.size());
    for (const sql::ExprId arg : expr.args) {
        all.push_back(rewrite(arg));
    }
    return all;
}

// Only EMQX counts the elements of an array from 1.
std::string Rewriter::steps(std::span<const sql::Segment> path) const {
    std::vector<sql::Segment> ours(path.begin(), path.end());
    for (sql::Segment& step : ours) {
        if (dialect_ != Dialect::kEmqx && step.kind == sql::Segment::Kind::kIndex &&
            step.first >= 0 && step.first < 0xFFFF'FFFF) {
            ++step.first;
            notes_.changed("the elements of an array count from 1");
        }
    }
    return sql::print_segments(ours);
}

Sql Rewriter::expression(const sql::Expr& expr) {
    const std::string no = expr.negated ? " NOT" : "";
    const std::size_t count = expr.args.size();
    const auto test = [&](const std::string& form) {
        return fill("(" + form + ")", operands(expr), StaticType::kBoolean);
    };
    switch (expr.kind) {
        case ExprKind::kNull:
            return {"NULL"};
        case ExprKind::kBoolean:
            return {expr.boolean ? "TRUE" : "FALSE", StaticType::kBoolean};
        case ExprKind::kInteger:
            return {"(" + std::to_string(expr.integer) + ")", StaticType::kNumber};
        case ExprKind::kDecimal:
            return {"(" + sql::print_decimal(expr.decimal) + ")", StaticType::kNumber};
        case ExprKind::kString:
            return {sql::print_string(expr.text), StaticType::kText};
        case ExprKind::kList:
            return fill("[" + placeholders(1, count, ", ") + "]", operands(expr),
                        StaticType::kArray);
        case ExprKind::kObject: {
            std::string members;
            for (std::size_t i = 0; i < count; ++i) {
                members.append(i == 0 ? "" : ", ").append(sql::print_string(expr.keys[i]));
                members.append(": ").append(rewrite(expr.args[i]).text);
            }
            return {"{" + members + "}", StaticType::kObject};
        }
        case ExprKind::kPath:
            return dialect_ == Dialect::kEmqx ? emqx_name(expr) : cloud_name(expr);
        case ExprKind::kAccess:
            return {parsed(expr.args[0]).text + steps(expr.segments)};
        case ExprKind::kCall:
            return call(expr);
        case ExprKind::kNegate:
            return fill("(- $1)", operands(expr), StaticType::kNumber);
        case ExprKind::kNot:
            return negation(expr);
        case ExprKind::kAnd:
        case ExprKind::kOr:
            return test(placeholders(1, count, expr.kind == ExprKind::kAnd ? " AND " : " OR "));
        case ExprKind::kBinary:
            return binary(expr);
        case ExprKind::kIn:
            return test("$1" + no + " IN (" + placeholders(2, count, ", ") + ")");
        case ExprKind::kBetween:
            return test("$1" + no + " BETWEEN $2 AND $3");
        case ExprKind::kLike:
            return test("$1" + no + " LIKE $2");
        case ExprKind::kIsNull:
            return test("is_" + std::string(expr.negated ? "not_" : "") + "null($1)");
        case ExprKind::kIsUndefined:
            return test("$1 IS" + no + " UNDEFINED");
        case ExprKind::kCase:
            return case_when(expr);
        case ExprKind::kEach:
            break;
    }
    return nested_select(expr);
}

// In AWS IoT a comparison with what is missing is undefined, and so is its opposite.
Sql Rewriter::negation(const sql::Expr& expr) {
    const sql::Expr& inner = query_.nodes[expr.args[0]];
    std::string guards;
    if (dialect_ == Dialect::kAws && inner.kind == ExprKind::kBinary) {
        for (const sql::ExprId side : inner.args) {
            if (query_.nodes[side].kind == ExprKind::kPath) {
                notes_.changed("NOT does not hold for a member that is missing");
                guards += rewrite(side).text + " IS NOT UNDEFINED AND ";
            }
        }
    }
    if (dialect_ == Dialect::kAws && guards.empty() && inner.kind != ExprKind::kCall) {
        notes_.check("NOT holds here also if a member is missing; add x IS NOT UNDEFINED");
    }
    return {"(" + guards + "NOT " + rewrite(expr.args[0]).text + ")", StaticType::kBoolean};
}

Sql Rewriter::binary(const sql::Expr& expr) {
    return expr.operation >= sql::Operation::kEqual ? comparison(expr, operands(expr))
                                                    : arithmetic(expr, operands(expr));
}

Sql Rewriter::as_number(const Sql& value) {
    if (value.type != StaticType::kAny && value.type != StaticType::kText) {
        return value;
    }
    notes_.changed("number(x) reads a number that was sent as text, as the other product does");
    return {"number(" + value.text + ")", StaticType::kNumber};
}

// EMQX reads text as a number whenever the other side is one. The others do so only for order.
Sql Rewriter::comparison(const sql::Expr& expr, std::vector<Sql> sides) {
    const bool equality = expr.operation <= sql::Operation::kNotEqual;
    if (expr.operation == sql::Operation::kTopicMatch || (equality && dialect_ != Dialect::kEmqx)) {
        return operation(expr, sides, StaticType::kBoolean);
    }
    for (std::size_t i = 0; i < 2; ++i) {
        Sql& other = sides[1 - i];
        const sql::Expr& own = query_.nodes[expr.args[i]];
        const bool numeral = own.kind == ExprKind::kString && !number_of(own.text).undefined();
        if (sides[i].type == StaticType::kNumber) {
            other = as_number(other);
        } else if (equality && own.kind == ExprKind::kString && other.type != StaticType::kText &&
                   (own.text == "true" || own.text == "false")) {
            notes_.changed(sides[i].text + " also compares with a boolean");
            const std::string no = expr.operation == sql::Operation::kEqual ? "" : " NOT";
            return fill("($1" + no + " IN (" + sides[i].text + ", " + own.text + "))", {&other, 1},
                        StaticType::kBoolean);
        } else if (numeral && other.type == StaticType::kAny) {
            notes_.changed(sides[i].text + " also compares with a number");
            const Sql parts[] = {other, sides[i]};
            if (equality) {
                const bool equal = expr.operation == sql::Operation::kEqual;
                return fill(equal ? "($1 IN ($2, number($2)))" : "($1 NOT IN ($2, number($2)))",
                            parts, StaticType::kBoolean);
            }
            sides[i] = as_number(sides[i]);
            other = as_number(other);
        }
    }
    return operation(expr, sides, StaticType::kBoolean);
}

Sql Rewriter::arithmetic(const sql::Expr& expr, std::vector<Sql> sides) {
    const auto either = [&](StaticType type) {
        return sides[0].type == type || sides[1].type == type;
    };
    if (expr.operation == sql::Operation::kAdd) {
        if (either(StaticType::kText)) {
            notes_.changed("concat() joins texts in the place of +");
            return fill("concat($1, $2)", sides, StaticType::kText);
        }
        if (!either(StaticType::kNumber)) {
            notes_.check("+ adds only numbers here; if these are texts, write concat(a, b)");
        }
    } else if (dialect_ != Dialect::kEmqx) {
        sides = {as_number(sides[0]), as_number(sides[1])};
    }
    if (dialect_ == Dialect::kAws && expr.operation == sql::Operation::kDivide &&
        query_.nodes[expr.args[1]].kind != ExprKind::kDecimal) {
        notes_.check("10 / 4 is 2.5 here; where AWS divided two integers to 2, write 10 div 4");
    }
    return operation(expr, sides, StaticType::kNumber);
}

Sql Rewriter::case_when(const sql::Expr& expr) {
    const std::vector<Sql> parts = operands(expr);
    std::size_t at = expr.has_operand ? 1 : 0;
    Sql made{"(CASE " + (expr.has_operand ? parts[0].text : ""), parts[at + 1].type};
    const auto result = [&](std::string_view word, const Sql& value) {
        made.text.append(word).append(value.text);
        made.type = value.type == made.type ? made.type : StaticType::kAny;
    };
    for (; at + 1 < parts.size(); at += 2) {
        made.text += " WHEN " + parts[at].text;
        result(" THEN ", parts[at + 1]);
    }
    if (expr.has_else) {
        result(" ELSE ", parts[at]);
    }
    made.text += " END)";
    return made;
}

Sql Rewriter::nested_select(const sql::Expr& expr) {
    notes_.changed("a SELECT inside an expression is a FOREACH in parentheses");
    std::string text = "(FOREACH " + parsed(expr.args[0]).text;
    elements_.push_back(expr.text);
    text += " AS e" + std::to_string(elements_.size()) + " DO " + rewrite(expr.args[1]).text;
    if (expr.args.size() > 2) {
        text += " INCASE " + rewrite(expr.args[2]).text;
    }
    elements_.pop_back();
    return {text + ")", StaticType::kArray};
}

}  // namespace causeway::rules
