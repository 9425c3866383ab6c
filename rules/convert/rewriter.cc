#include "rules/convert/rewriter.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_join.h>
#include <re2/re2.h>

#include "rules/sql/parser.h"
#include "rules/sql/printer.h"

namespace causeway::rules {

using sql::ExprKind;

namespace {

void report_escapes(const std::string& literal, Notes& notes) {
    if (re2::RE2::PartialMatch(literal, R"(\\[nrt\\"])")) {
        notes.check("a backslash in a text stands for itself; unescape() reads it as an escape");
    }
}

}  // namespace

std::string placeholders(std::size_t first, std::size_t count, std::string_view between) {
    std::string form;
    for (std::size_t i = first; i <= count; ++i) {
        form.append(i == first ? "" : between).append("$").append(std::to_string(i));
    }
    return form;
}

void Sql::need(const std::vector<std::string>& more) {
    for (const std::string& one : more) {
        if (std::find(needs.begin(), needs.end(), one) == needs.end()) {
            needs.push_back(one);
        }
    }
}

Sql fill(std::string_view form, std::span<const Sql> parts, StaticType type) {
    Sql made{{}, type};
    for (std::size_t at = 0; at < form.size(); ++at) {
        if (form[at] != '$' || form.find_first_of("123456789", at) != at + 1) {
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
        const auto event = event_of(source.filter);
        sources_ |= event ? mask_of(*event) : kPlainMessage;
        if (event) {
            events_.push_back(*event);
        }
    }
    hides_payload_ = std::ranges::any_of(query.items, [&](const sql::Item& item) {
        return dialect != Dialect::kEmqx && !item.alias.empty() && item.alias[0] == "payload";
    });
}

void Rewriter::add_alias(std::vector<std::string> name, Sql value) {
    hides_payload_ = hides_payload_ || name == std::vector<std::string>{"payload"};
    aliases_.push_back({std::move(name), std::move(value)});
}

Sql Rewriter::unsettled(sql::ExprId id) {
    Sql made = expression(query_.nodes[id]);
    if (made.missing) {
        notes_.refuse("the hub has no field " + sql::print(query_, id));
    }
    if (made.text.size() > sql::kQueryBytesMax) {  // nested forms would grow without end
        notes_.refuse("the statement becomes too long: nest it less deeply");
        return {"NULL"};
    }
    return made;
}

Sql Rewriter::operand(sql::ExprId id) {
    Sql made = unsettled(id);
    return made.type == StaticType::kBoolean ? settled(std::move(made)) : made;
}

Sql Rewriter::settled(Sql value) {
    const std::string all = absl::StrJoin(value.needs, " AND ");
    if (all.empty()) {
        return value;
    }
    return {"(CASE WHEN " + all + " THEN " + value.text + " END)", value.type};
}

bool Rewriter::is_constant(sql::ExprId id) const {
    const sql::Expr& expr = query_.nodes[id];
    return expr.kind <= ExprKind::kObject &&
           std::ranges::all_of(expr.args, [this](sql::ExprId part) { return is_constant(part); });
}

Sql Rewriter::object(sql::ExprId id) {
    Sql made = parsed(id);
    const bool text = dialect_ == Dialect::kEmqx && made.type == StaticType::kText;
    return text ? Sql{"json_decode(" + made.text + ")"} : made;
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
            if (dialect_ == Dialect::kEmqx) {
                notes_.check(
                    "null is taken for JSON's null; is_null(x) tests for a missing member");
            }
            return {"NULL"};
        case ExprKind::kBoolean:
            return {expr.boolean ? "TRUE" : "FALSE", StaticType::kBoolean};
        case ExprKind::kInteger:
            return {"(" + std::to_string(expr.integer) + ")", StaticType::kNumber};
        case ExprKind::kDecimal:
            return {"(" + sql::print_decimal(expr.decimal) + ")", StaticType::kNumber};
        case ExprKind::kString:
            report_escapes(expr.text, notes_);
            return {sql::print_string(expr.text), StaticType::kText};
        case ExprKind::kList:
            return fill("[" + placeholders(1, count, ", ") + "]", operands(expr),
                        StaticType::kArray);
        case ExprKind::kObject:
            return object_literal(expr);
        case ExprKind::kPath:
            return dialect_ == Dialect::kEmqx ? emqx_name(expr) : cloud_name(expr);
        case ExprKind::kAccess:
            return {object(expr.args[0]).text + steps(expr.segments)};
        case ExprKind::kCall:
            return call(expr);
        case ExprKind::kNegate:
            return arithmetic(expr);
        case ExprKind::kNot:
        case ExprKind::kAnd:
        case ExprKind::kOr:
            return logic(expr);
        case ExprKind::kBinary:
            if (expr.operation == sql::Operation::kAdd) {
                return sum(expr);
            }
            return expr.operation >= sql::Operation::kEqual ? comparison(expr) : arithmetic(expr);
        case ExprKind::kIn:
        case ExprKind::kBetween:
        case ExprKind::kLike:
            return membership(expr);
        case ExprKind::kIsNull:
            notes_.check("IS NULL is taken to hold also for a member that is missing");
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

// Also the items of a nested SELECT.
Sql Rewriter::object_literal(const sql::Expr& expr) {
    std::string members;
    for (std::size_t i = 0; i < expr.args.size(); ++i) {
        const sql::Expr& value = query_.nodes[expr.args[i]];
        if (expr.keys[i].empty() || (expr.keys[i] == "*" && value.text == "*")) {
            notes_.refuse("a nested SELECT has * beside other items, or an item without a name");
        }
        members.append(i == 0 ? "" : ", ").append(sql::print_string(expr.keys[i]));
        members.append(": ").append(rewrite(expr.args[i]).text);
    }
    return {"{" + members + "}", StaticType::kObject};
}

Sql Rewriter::case_when(const sql::Expr& expr) {
    std::vector<Sql> parts;
    for (const sql::ExprId id : expr.args) {
        const bool when = parts.size() % 2 == 0 && parts.size() + 1 < expr.args.size();
        parts.push_back(when && !expr.has_operand ? condition(id) : rewrite(id));
    }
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
    if (dialect_ == Dialect::kAws && expr.has_operand && expr.has_else) {
        notes_.changed("a CASE of what is undefined does not come to its ELSE");
        made.need({parts[0].text + " IS NOT UNDEFINED"});
    }
    return settled(std::move(made));
}

Sql Rewriter::nested_select(const sql::Expr& expr) {
    notes_.changed("a SELECT inside an expression is a FOREACH in parentheses");
    std::string text = "(FOREACH " + parsed(expr.args[0]).text;
    elements_.push_back(expr.text);
    text += " AS e" + std::to_string(elements_.size()) + " DO " + rewrite(expr.args[1]).text;
    if (expr.args.size() > 2) {
        text += " INCASE " + condition(expr.args[2]).text;
    }
    elements_.pop_back();
    return {text + ")", StaticType::kArray};
}

}  // namespace causeway::rules
