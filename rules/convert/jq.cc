#include "rules/convert/jq.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <re2/re2.h>

#include "core/base/json_string.h"
#include "rules/engine/json_text.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

// What a filter makes of one input: one value, or with `many` the array of any number of them.
struct Results {
    Sql sql;
    bool many = false;
};

// What is missing is null in jq, and would be left out here.
std::string kept(const Sql& value) {
    return value.type == StaticType::kAny ? "coalesce(" + value.text + ", NULL)" : value.text;
}

Sql all_of(const Results& results) {
    return results.many ? results.sql : Sql{"[" + kept(results.sql) + "]", StaticType::kArray};
}

Results made_of(std::string_view form, std::initializer_list<Sql> parts, StaticType type) {
    return {fill(form, parts, type)};
}

// In jq everything is true but false and null.
Sql truth(const Sql& value) {
    return value.type == StaticType::kBoolean
               ? value
               : fill("(is_not_null($1) AND $1 <> FALSE)", {&value, 1}, StaticType::kBoolean);
}

Results plus(const Sql& left, const Sql& right) {
    constexpr std::pair<StaticType, std::string_view> kForms[] = {
        {StaticType::kText, "concat($1, $2)"},
        {StaticType::kArray, "array_concat($1, $2)"},
        {StaticType::kObject, "map_merge($1, $2)"}};
    for (const auto& [type, form] : kForms) {
        if (left.type == type || right.type == type) {
            return made_of(form, {left, right}, type);
        }
    }
    return made_of("($1 + $2)", {left, right}, StaticType::kNumber);
}

Results values_of(const Sql& of) {
    const std::string_view form = of.type == StaticType::kArray
                                      ? "$1"
                                      : "(CASE WHEN is_map($1) THEN map_values($1) ELSE $1 END)";
    return {fill(form, {&of, 1}, StaticType::kArray), true};
}

// Reads the program and writes SQL in one pass. Each function takes the SQL of its input.
class JqRewriter {
public:
    explicit JqRewriter(std::string_view program) : text_(program) {}

    Results run(const Sql& input) {
        Results made = pipe(input, true);
        if (blanks(); at_ < text_.size()) {
            stop();
        }
        return made;
    }
    // Where the part that cannot be rewritten begins; empty: there is none.
    [[nodiscard]] const std::string& fault() const { return fault_; }

    // It has a form to which jq gives another result if a value is missing or of another type.
    [[nodiscard]] bool may_differ() const { return may_differ_; }

private:
    static constexpr std::size_t kJqDepthMax = 32;

    Results stop() {
        if (fault_.empty()) {
            fault_ = at_ < text_.size() ? text_.substr(at_, 24) : "its end";
        }
        at_ = text_.size();
        return {{"NULL"}};
    }
    void blanks() {
        at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
        while (at_ < text_.size() && text_[at_] == '#') {
            at_ = std::min(text_.find('\n', at_), text_.size());
            at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
        }
    }
    bool at(std::string_view symbol) {
        blanks();
        return text_.substr(at_).starts_with(symbol);
    }
    bool take(std::string_view symbol) {
        const bool yes = at(symbol);
        at_ += yes ? symbol.size() : 0;
        return yes;
    }
    void want(std::string_view symbol) {
        if (!take(symbol)) {
            stop();
        }
    }
    [[nodiscard]] std::string_view word_here() const {
        const auto in_word = [](char c) {
            return c == '_' || (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
        };
        const std::string_view rest = text_.substr(at_);
        return {rest.begin(), std::find_if_not(rest.begin(), rest.end(), in_word)};
    }
    std::string word() {
        const std::string_view here = word_here();
        at_ += here.size();
        return std::string(here);
    }
    bool take_word(std::string_view keyword) {
        blanks();
        return word_here() == keyword && take(keyword);
    }
    std::string string() {
        const std::size_t end = behind_string(text_, at_);
        const auto decoded = parse_json_text(text_.substr(at_, end - at_));
        if (!decoded) {
            stop();
            return {};
        }
        at_ = end;
        return decoded->text;
    }
    Sql one(const Results& results) { return results.many ? stop().sql : results.sql; }

    // `next` applied to each of the results.
    Results then(const Results& first, auto next) {
        if (!first.many) {
            return next(first.sql);
        }
        const std::string element = "j" + std::to_string(++elements_);
        const Results each = next(Sql{element});
        const std::string loop = "(FOREACH " + first.sql.text + " AS " + element + " DO ";
        return {{each.many ? "flatten(" + loop + each.sql.text + "))" : loop + kept(each.sql) + ")",
                 StaticType::kArray},
                true};
    }

    Results pipe(const Sql& input, bool commas) {
        if (++depth_ > kJqDepthMax || input.text.size() > 16'384) {
            return stop();
        }
        Results made = commas ? list(input) : alternative(input);
        if (take("|")) {
            made = then(made, [&](const Sql& value) { return pipe(value, commas); });
        }
        --depth_;
        return made;
    }

    Results list(const Sql& input) {
        Results made = alternative(input);
        std::string values = made.many ? "" : kept(made.sql);  // while each gave one
        while (take(",")) {
            const Results next = alternative(input);
            values = values.empty() || next.many ? "" : values.append(", ").append(kept(next.sql));
            made = values.empty() ? made_of("array_concat($1, $2)", {all_of(made), all_of(next)},
                                            StaticType::kArray)
                                  : Results{{"[" + values + "]", StaticType::kArray}};
            made.many = true;
        }
        return made;
    }

    Results alternative(const Sql& input) {
        Results made = operation(input, 0);
        while (take("//")) {
            made = made_of("(CASE WHEN is_null($1) OR $1 = FALSE THEN $2 ELSE $1 END)",
                           {one(made), one(operation(input, 0))}, StaticType::kAny);
        }
        return made;
    }

    Results operation(const Sql& input, int strength) {
        struct Operator {
            int strength;
            std::string_view theirs;
            std::string_view form;
        };
        constexpr Operator kOperators[] = {
            {0, "or", "($1 OR $2)"},        {1, "and", "($1 AND $2)"}, {2, "==", "($1 = $2)"},
            {2, "!=", "($1 <> $2)"},        {2, "<=", "($1 <= $2)"},   {2, ">=", "($1 >= $2)"},
            {2, "<", "($1 < $2)"},          {2, ">", "($1 > $2)"},     {3, "+", "($1 + $2)"},
            {3, "-", "($1 - $2)"},          {4, "*", "($1 * $2)"},     {4, "/", "($1 / $2)"},
            {4, "%", "(int($1) % int($2))"}};
        if (strength > 4) {
            return term(input);
        }
        Results made = operation(input, strength + 1);
        while (true) {
            const auto* found = std::find_if(
                std::begin(kOperators), std::end(kOperators), [&](const Operator& row) {
                    return row.strength == strength && !at("//") &&
                           (strength < 2 ? take_word(row.theirs) : take(row.theirs));
                });
            if (found == std::end(kOperators)) {
                return made;
            }
            const Sql left = one(made);
            const Sql right = one(operation(input, strength + 1));
            may_differ_ =
                may_differ_ || (found->theirs.find_first_of("+-*/<>") == 0 &&
                                (left.type == StaticType::kAny || right.type == StaticType::kAny));
            if (strength < 2) {
                made = made_of(found->form, {truth(left), truth(right)}, StaticType::kBoolean);
            } else if (strength == 2) {
                made = made_of(found->form, {{kept(left)}, {kept(right)}}, StaticType::kBoolean);
            } else {
                made = found->theirs == "+"
                           ? plus(left, right)
                           : made_of(found->form, {left, right}, StaticType::kNumber);
            }
        }
    }

    // Behind a dot.
    Results member(const Sql& of) {
        const bool quoted = at_ < text_.size() && text_[at_] == '"';
        const sql::Segment step{sql::Segment::Kind::kName, quoted ? string() : word()};
        return {step.name.empty() ? of : Sql{of.text + sql::print_segments({&step, 1})}};
    }

    // Behind a bracket.
    Results element(const Sql& of, const Sql& input) {
        if (take("]")) {
            return values_of(of);
        }
        const Sql index = one(pipe(input, true));
        want("]");
        std::string_view form =
            "(CASE WHEN is_num($2) AND number($2) < 0 THEN nth($2, $1) ELSE get($1, $2) END)";
        if (index.type == StaticType::kText || re2::RE2::FullMatch(index.text, R"(\(-?\d+\))")) {
            form = index.text.starts_with("(-") ? "nth($2, $1)" : "get($1, $2)";
        }
        return made_of(form, {of, index}, StaticType::kAny);
    }

    // `as` binds the one term before it, and its body reaches as far as it can.
    Results term(const Sql& input) {
        Results made = postfix(input);
        if (!take_word("as")) {
            return made;
        }
        want("$");
        const std::string variable = word();
        want("|");
        return then(made, [&](const Sql& value) {
            const auto outer = variables_;
            variables_[variable] = value;
            Results inner = pipe(input, true);
            variables_ = outer;
            return inner;
        });
    }

    Results postfix(const Sql& input) {
        Results made = primary(input);
        while (made.sql.text.size() < 16'384) {
            if (take("[")) {
                made = then(made, [&](const Sql& of) { return element(of, input); });
            } else if (at_ > 0 && text_[at_ - 1] != '.' && take(".")) {
                made = then(made, [&](const Sql& of) { return member(of); });
            } else if (take("?")) {
                may_differ_ = true;
            } else {
                return made;
            }
        }
        return stop();
    }

    Results primary(const Sql& input) {
        if (take(".")) {  // .5 is a number
            return at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9' ? stop()
                                                                                : member(input);
        }
        if (at("\"")) {
            return {{sql::print_string(string()), StaticType::kText}};
        }
        if (take("$")) {
            const auto found = variables_.find(word());
            return found == variables_.end() ? stop() : Results{found->second};
        }
        if (take("{")) {
            return object(input);
        }
        if (const bool array = at("["); take("(") || take("[")) {
            const Results inner =
                array && at("]") ? Results{{"[]", StaticType::kArray}, true} : pipe(input, true);
            want(array ? "]" : ")");
            return array ? Results{all_of(inner)} : inner;
        }
        const std::size_t end =
            std::min(text_.find_first_not_of("0123456789.", at_ + 1), text_.size());
        const std::string number(text_.substr(at_, end - at_));
        if (parse_json_text(number)) {
            at_ = end;
            return {{"(" + number + ")", StaticType::kNumber}};
        }
        return take_word("if") ? choice(input) : function(input);
    }

    Results object(const Sql& input) {
        std::string members;
        for (bool more = !at("}"); more; more = take(",") && !at("}")) {
            const bool variable = take("$");
            const sql::Segment key{sql::Segment::Kind::kName, at("\"") ? string() : word()};
            if (key.name.empty() || (variable && !variables_.contains(key.name))) {
                return stop();
            }
            const Sql same =
                variable ? variables_[key.name] : Sql{input.text + sql::print_segments({&key, 1})};
            members.append(members.empty() ? "" : ", ").append(sql::print_string(key.name));
            members.append(": ").append(kept(take(":") ? one(pipe(input, false)) : same));
        }
        want("}");
        return {{"{" + members + "}", StaticType::kObject}};
    }

    Results choice(const Sql& input) {
        std::string text = "(CASE";
        do {
            text += " WHEN " + truth(one(pipe(input, true))).text;
            want("then");
            text += " THEN " + one(pipe(input, true)).text;
        } while (take_word("elif"));
        text += " ELSE " + (take_word("else") ? one(pipe(input, true)) : input).text;
        want("end");
        return {{text + " END)"}};
    }

    Results function(const Sql& input) {
        struct Plain {
            std::string_view theirs;
            std::string_view form;
            StaticType type;
            bool narrower = false;  // jq's takes more types
        };
        constexpr Plain kPlain[] = {
            {"null", "NULL", StaticType::kAny},
            {"true", "TRUE", StaticType::kBoolean},
            {"false", "FALSE", StaticType::kBoolean},
            {"length", "(CASE WHEN is_map($1) THEN map_size($1) ELSE length($1) END)",
             StaticType::kNumber, true},
            {"keys", "array_sort(map_keys($1))", StaticType::kArray, true},
            {"to_entries", "map_to_entries($1)", StaticType::kArray, true},
            {"add", "array_sum($1)", StaticType::kNumber, true},
            {"min", "array_min($1)", StaticType::kAny, true},
            {"max", "array_max($1)", StaticType::kAny, true},
            {"first", "first($1)", StaticType::kAny},
            {"last", "last($1)", StaticType::kAny},
            {"sort", "array_sort($1)", StaticType::kArray, true},
            {"unique", "array_sort(array_distinct($1))", StaticType::kArray, true},
            {"reverse", "reverse($1)", StaticType::kArray, true},
            {"floor", "floor($1)", StaticType::kNumber},
            {"ceil", "ceil($1)", StaticType::kNumber},
            {"round", "round($1)", StaticType::kNumber},
            {"sqrt", "sqrt($1)", StaticType::kNumber},
            {"tostring", "coalesce(str($1), 'null')", StaticType::kText, true},
            {"tonumber", "number($1)", StaticType::kNumber},
            {"tojson", "json_encode(coalesce($1, NULL))", StaticType::kText, true},
            {"fromjson", "json_decode($1)", StaticType::kAny},
            {"ascii_upcase", "upper($1)", StaticType::kText},
            {"ascii_downcase", "lower($1)", StaticType::kText}};
        for (const Plain& row : kPlain) {
            if (take_word(row.theirs)) {
                may_differ_ = may_differ_ || row.narrower;
                return made_of(row.form, {input}, row.type);
            }
        }
        if (take_word("not")) {
            return made_of("(NOT $1)", {truth(input)}, StaticType::kBoolean);
        }
        return with_filter(input);
    }

    Results with_filter(const Sql& input) {
        const bool selects = take_word("select");
        if (!selects && !take_word("map")) {
            return stop();
        }
        want("(");
        Results made;
        if (selects) {
            made = made_of("(CASE WHEN $2 THEN [$1] ELSE [] END)",
                           {{kept(input)}, truth(one(pipe(input, true)))}, StaticType::kArray);
        } else {
            made = then(values_of(input), [&](const Sql& item) { return pipe(item, true); });
        }
        made.many = selects;
        want(")");
        return made;
    }

    std::string_view text_;
    std::size_t at_ = 0;
    std::size_t depth_ = 0;
    std::size_t elements_ = 0;
    std::map<std::string, Sql> variables_;
    std::string fault_;
    bool may_differ_ = false;
};

}  // namespace

Sql rewrite_jq(std::string_view program, const Sql& input, bool for_each, Notes& notes) {
    JqRewriter rewriter(program);
    const Results results = rewriter.run(
        input.type == StaticType::kText ? Sql{"json_decode(" + input.text + ")"} : input);
    if (!rewriter.fault().empty()) {
        notes.refuse("the jq program has no equal in SQL from here on: " + rewriter.fault());
    }
    notes.changed("the jq program is SQL");
    if (rewriter.may_differ()) {
        notes.check(
            "unlike in jq, a member in arithmetic must be a number, keys need an object, only "
            "numbers or texts have an order, null and numbers have no length, the sum of nothing "
            "is 0, a whole quotient is written as 4.0, and ? hides no wrong type");
    }
    if (for_each && !results.many && results.sql.type == StaticType::kArray) {
        notes.check("FOREACH goes through the elements of the one array that the jq program makes");
        return results.sql;
    }
    return all_of(results);
}

}  // namespace causeway::rules
