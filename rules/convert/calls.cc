// The functions of other products: known_calls.cc has those that a row can describe, and this file
// the rest.
#include <algorithm>
#include <utility>

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include "rules/convert/aws_shadows.h"
#include "rules/convert/jq.h"
#include "rules/convert/rewriter.h"
#include "rules/convert/samples.h"
#include "rules/engine/functions.h"
#include "rules/engine/other_dialect.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

// The patterns are applied between the places where `escape` stands, which becomes `literal`.
std::string with_patterns_replaced(std::string_view text, const char* escape, const char* literal,
                                   std::initializer_list<std::pair<const char*, const char*>> all) {
    std::vector<std::string> parts = absl::StrSplit(std::string(text), escape);
    for (std::string& part : parts) {
        for (const auto& [pattern, with] : all) {
            re2::RE2::GlobalReplace(&part, pattern, with);
        }
    }
    return absl::StrJoin(parts, literal);
}

// In Java's replacements a group is $1; in Erlang's the whole match is &.
std::string from_java_replacement(std::string_view text) {
    return with_patterns_replaced(text, R"(\$)", "$",
                                  {{R"(\\([^\\]))", R"(\1)"}, {R"(\$(\d))", R"(\\\1)"}});
}
std::string from_erlang_replacement(std::string_view text) {
    return with_patterns_replaced(text, R"(\&)", "&",
                                  {{"&", R"(\\0)"}, {R"(\\g\{?(\d)\}?)", R"(\\\1)"}});
}
std::string from_erlang_format(std::string_view text) {
    return with_patterns_replaced(text, "~~", "~~",
                                  {{"%", "%%"},
                                   {R"(~(\d*\.\d+)f)", R"(%\1f)"},
                                   {"~f", "%f"},
                                   {"~t?[bBwsp]", "%s"},
                                   {"~n", "\n"}});
}
// SHA-256 is SHA256.
std::string without_hyphens(std::string_view text) {
    return absl::StrReplaceAll(std::string(text), {{"-", ""}});
}

Sql call_of(const std::string& function, const std::vector<Sql>& args) {
    return fill(function + "(" + placeholders(1, args.size(), ", ") + ")", args,
                result_of(function));
}

// A value that no function refuses, for that letter of KnownCall::arguments.
std::string stand_in(char kind) {
    if (kind == 't') {
        return "repeat('a', 64)";
    }
    return kind == 'o' ? "{}" : "1";
}

// date_to_unix_ts() and time_to_epoch() as the calls that write what they read; else empty.
std::string writing_call(const std::string& function, std::span<const Sql> args) {
    if (function == "date_to_unix_ts") {
        return "format_date(" + args[0].text + ", " + (args.size() == 4 ? args[1].text : "'Z'") +
               ", " + args[args.size() - 2].text + ", 0)";
    }
    return function == "time_to_epoch" ? "parse_time(" + args[1].text + ", 0)" : "";
}

// The level that holds the product, counted as topic() does; that of the device follows.
std::optional<int> product_level(std::string_view filter) {
    constexpr std::pair<std::string_view, int> kBeginnings[] = {{"/sys/", 3},
                                                                {"/as/mqtt/status/", 5},
                                                                {"/ext/session/", 4},
                                                                {"/shadow/update/", 4},
                                                                {"/", 2},
                                                                {"$thing/", 4},
                                                                {"$shadow/operation/result/", 4},
                                                                {"$shadow/operation/", 3},
                                                                {"$state/", 3},
                                                                {"$ota/", 3}};
    for (const auto& [beginning, level] : kBeginnings) {
        if (filter.starts_with(beginning)) {
            return level;
        }
    }
    return filter.starts_with('$') ? std::nullopt : std::optional(1);
}

// The topic on which AWS IoT would have published the event, or with `level` a level of it.
std::string aws_event_topic(const std::string& level) {
    const std::string kind = "last(split(event, '/'))";
    if (level == "(4)" || level == "(5)") {
        return level == "(4)" ? kind : "clientid()";
    }
    const std::string whole =
        "concat('$aws/events/', CASE WHEN event =~ '$events/client/+' THEN 'presence/' ELSE "
        "'subscriptions/' END, " +
        kind + ", '/', clientid())";
    return level.empty() ? whole : "nth(" + level + ", split(" + whole + ", '/'))";
}

}  // namespace

void Rewriter::rewrite_literal(const sql::Expr& call, std::size_t index, std::vector<Sql>& args,
                               std::string (*how)(std::string_view)) {
    if (index >= args.size()) {
        return;
    }
    if (query_.nodes[call.args[index]].kind != sql::ExprKind::kString) {
        return notes_.differs(call.text + "(): " + sql::print(query_, call.args[index]) +
                              " is computed, so it is read in the hub's own syntax");
    }
    const std::string ours = sql::print_string(how(query_.nodes[call.args[index]].text));
    if (ours != args[index].text) {
        notes_.changed(call.text + "(): " + args[index].text + " is " + ours);
        args[index].text = ours;
    }
}

std::optional<Sql> Rewriter::emqx_call(const sql::Expr& expr, const std::string& function,
                                       std::vector<Sql>& args) {
    const bool literal = !args.empty() && query_.nodes[expr.args[0]].kind == sql::ExprKind::kString;
    if (function == "regex_replace") {
        rewrite_literal(expr, 2, args, from_erlang_replacement);
    } else if (function == "sprintf") {
        if (literal && re2::RE2::PartialMatch(args[0].text, "~[pw]")) {
            notes_.check("sprintf(): ~p and ~w write a text as it is, and not as an Erlang term");
        }
        rewrite_literal(expr, 0, args, from_erlang_format);
    } else if (function == "regex_extract" && args.size() == 2 &&
               args[1].text.find('(') == std::string::npos) {
        notes_.differs("regex_extract() without a group gives the whole match here");
    } else if ((function == "str" || function == "str_utf8") && args.size() == 1 &&
               args[0].type == StaticType::kText) {
        return Sql{args[0].text, StaticType::kText};
    } else if (function == "payload" && args.empty()) {
        return Sql{"raw_payload()", StaticType::kText, true};
    } else if (function.starts_with("schema_") && literal) {
        schemas_.push_back(query_.nodes[expr.args[0]].text);
    } else if (function == "jq" && args.size() >= 2 && literal) {
        return rewrite_jq(query_.nodes[expr.args[0]].text, args[1], false, notes_);
    }
    return std::nullopt;
}

// To EMQX null is a value, and one list holds the choices.
Sql Rewriter::emqx_coalesce(const sql::Expr& expr, bool skips_empty) {
    const sql::Expr& first = query_.nodes[expr.args[0]];
    if (expr.args.size() == 1 && (first.kind != sql::ExprKind::kList || first.args.empty())) {
        const Sql list = rewrite(expr.args[0]);
        return fill(
            skips_empty ? "first((FOREACH $1 AS one_ INCASE one_ NOT IN ('', [])))" : "first($1)",
            {&list, 1}, StaticType::kAny);
    }
    notes_.changed(expr.text + "() is a CASE, because it does not pass over null");
    const std::vector<Sql> choices = operands(expr.args.size() == 1 ? first : expr);
    Sql made{"", choices[0].type};
    for (const Sql& choice : choices) {
        const bool may_be_empty = choice.type == StaticType::kAny ||
                                  choice.type == StaticType::kText ||
                                  choice.type == StaticType::kArray;
        made.type = choice.type == made.type ? made.type : StaticType::kAny;
        if (skips_empty && may_be_empty) {
            made.text += " WHEN " + choice.text +
                         (choice.type == StaticType::kText ? " <> ''" : " NOT IN ('', [])") +
                         " THEN ";
        } else if (&choice != &choices.back() || choices.size() == 1) {
            made.text += " WHEN " + choice.text + " IS NOT UNDEFINED THEN ";
        } else {
            made.text += " ELSE ";
        }
        made.text += choice.text;
    }
    made.text = "(CASE" + made.text + " END)";
    return made;
}

// What depends on whether an argument is a text, an array or an object.
std::optional<Sql> Rewriter::aws_collection_call(const std::string& function,
                                                 std::vector<Sql>& args) {
    const auto any_is = [&](StaticType type) {
        return std::ranges::count(args, type, &Sql::type) != 0;
    };
    if (function == "concat" && any_is(StaticType::kArray)) {
        return call_of("array_concat", args);
    }
    if (function == "concat" && any_is(StaticType::kAny)) {
        notes_.check("concat() makes a text here; if a member is an array, write array_concat()");
    } else if (function == "get" && args.size() == 2 && args[1].type == StaticType::kNumber &&
               (args[0].type == StaticType::kAny || args[0].type == StaticType::kText)) {
        notes_.changed("get() of a text is substr()");
        return fill(
            "(CASE WHEN is_str($1) THEN coalesce_ne(substr($1, $2, 1)) ELSE get($1, $2) END)", args,
            StaticType::kAny);
    } else if (function == "transform" && args.size() == 3 && args[1].type != StaticType::kObject) {
        notes_.differs("transform() takes its attributes as an object here, such as {'a': a}");
    }
    return std::nullopt;
}

std::optional<Sql> Rewriter::aws_call(const sql::Expr& expr, const std::string& function,
                                      std::vector<Sql>& args) {
    if (function == "regexp_replace") {
        rewrite_literal(expr, 2, args, from_java_replacement);
    } else if (function == "decode" && args.size() > 2) {
        notes_.refuse("decode() reads its schema from S3; " +
                      std::string(instead_of("schema_decode")));
        return Sql{"NULL"};
    } else if (function == "get_mqtt_property" && args.size() == 1) {
        const std::string& property = query_.nodes[expr.args[0]].text;
        if (property == "content_type" || property == "response_topic" ||
            property == "correlation_data") {
            reads_fields_ = true;
            return Sql{
                property == "correlation_data" ? "base64_encode(correlation_data)" : property,
                StaticType::kText};
        }
    } else if (function == "topic" && args.size() <= 1 && reads_events()) {
        return Sql{aws_event_topic(args.empty() ? "" : args[0].text), StaticType::kText};
    } else if (function == "topic" && args.size() <= 1 &&
               aws_shadow_source(query_.sources[0].filter)) {
        const std::string whole(kAwsShadowTopic);
        return Sql{args.empty() ? whole : "nth(" + args[0].text + ", split(" + whole + ", '/'))",
                   StaticType::kText};
    }
    return aws_collection_call(function, args);
}

// Tencent and Aliyun read the device from the topic, and do not count a slash at its beginning.
std::optional<Sql> Rewriter::topic_call(const std::string& function, const std::vector<Sql>& args) {
    const std::string& filter = query_.sources[0].filter;
    if (function == "topic" && args.size() == 1 && filter.starts_with('/')) {
        notes_.changed("topic(n) counts the empty level before the first slash");
        const Value n = number_of(args[0].text.substr(1, args[0].text.size() - 2));
        const bool small = n.is(Type::kInteger) && n.as_integer() < 0xFFFF;
        return Sql{
            "topic(" + (small ? std::to_string(n.as_integer() + 1) : args[0].text + " + 1") + ")",
            StaticType::kText};
    }
    const bool product = function == "productid" || function == "productkey";
    const auto level = product_level(filter);
    if ((!product && function != "devicename") || !level) {
        return std::nullopt;
    }
    const std::string ours = "topic(" + std::to_string(*level + (product ? 0 : 1)) + ")";
    notes_.changed(std::string(product ? "the product" : "the device") + " is read as " + ours);
    return Sql{ours, StaticType::kText};
}

Sql Rewriter::array(sql::ExprId id) {
    const sql::Expr& expr = query_.nodes[id];
    if (expr.kind == sql::ExprKind::kCall && lower_case(expr.text) == "jq" &&
        expr.args.size() >= 2 && query_.nodes[expr.args[0]].kind == sql::ExprKind::kString) {
        return rewrite_jq(query_.nodes[expr.args[0]].text, parsed(expr.args[1]), true, notes_);
    }
    return parsed(id);
}

// AWS IoT converts an argument to the type that the function wants.
Sql Rewriter::converted(char kind, const Sql& argument) {
    if (dialect_ != Dialect::kAws) {
        return argument;
    }
    if (kind == 'n') {
        return as_number(argument);
    }
    if (kind == 'i' && !re2::RE2::FullMatch(argument.text, R"(\(-?\d+\)|timestamp\(\))")) {
        return {"floor(" + as_number(argument).text + ")"};
    }
    if (kind == 't' && argument.type != StaticType::kText && !argument.whole_payload) {
        notes_.changed("str(x) makes a text of any value, as the other product does");
        return {"str(" + argument.text + ")"};
    }
    return kind == 'a' ? settled(argument) : argument;
}

// A format, a zone or a mode that the hub lacks would fail every message. So the call is made once.
void Rewriter::try_constants(const KnownCall& row, const std::string& function,
                             const sql::Expr& expr, std::vector<Sql> args) {
    const bool constant = std::all_of(expr.args.begin(), expr.args.end(),
                                      [this](sql::ExprId id) { return is_constant(id); });
    std::string trial = constant ? "" : writing_call(function, args);
    bool has_format = false;
    for (std::size_t i = 0; i < args.size(); ++i) {
        has_format = has_format || row.argument(i) == 'k';
        if (!is_constant(expr.args[i])) {
            args[i].text = row.argument(i) == 'k' ? "NULL" : stand_in(row.argument(i));
        }
    }
    if (!args.empty() && (constant || has_format)) {
        trial =
            row.form.empty() ? call_of(function, args).text : fill(row.form, args, row.type).text;
    }
    if (const std::string error = trial.empty() ? "" : failure_of(trial); !error.empty()) {
        notes_.differs(expr.text + "() fails here with these arguments: " + error);
    }
}

Sql Rewriter::known_call(const KnownCall& row, const std::string& function, const sql::Expr& expr,
                         const std::vector<Sql>& given) {
    std::vector<Sql> args;
    args.reserve(given.size());
    for (const Sql& arg : given) {
        args.push_back(converted(row.argument(args.size()), arg));
    }
    Sql made = row.form.empty() ? call_of(function, args) : fill(row.form, args, row.type);
    for (std::size_t i = 0; i < given.size(); ++i) {
        if (row.argument(i) != 'a' && row.argument(i) != 'o') {
            need_value(given[i], made);
        }
    }
    if (!row.form.empty()) {
        const Sql named[] = {{"a"}, {"b"}, {"c"}};
        notes_.changed(expr.text + "() is " + fill(row.form, named, row.type).text);
        reads_fields_ =
            reads_fields_ || function == "get_user_properties" || function == "attribute";
    }
    if (!row.caution.empty()) {
        notes_.check(expr.text + "(): " + std::string(row.caution));
    }
    try_constants(row, function, expr, std::move(args));
    return made;
}

Sql Rewriter::call(const sql::Expr& expr) {
    const bool emqx = dialect_ == Dialect::kEmqx;
    std::string function = lower_case(expr.text);
    if (emqx && (function == "coalesce" || function == "coalesce_ne") && !expr.args.empty()) {
        return emqx_coalesce(expr, function == "coalesce_ne");
    }
    std::size_t count = expr.args.size();
    if (dialect_ == Dialect::kAws && function == "cast" && count == 2) {
        function += "_" + lower_case(query_.nodes[expr.args[--count]].text);
    }
    const auto rows = known_calls(dialect_);
    const auto row = std::find_if(rows.begin(), rows.end(),
                                  [&](const KnownCall& one) { return one.takes(function, count); });
    std::vector<Sql> args;
    for (std::size_t i = 0; i < count; ++i) {
        const bool reads_json =
            row == rows.end() ? function == "jq" && i == 1 : row->argument(i) == 'o';
        args.push_back(reads_json ? object(expr.args[i]) : operand(expr.args[i]));
    }
    if (function == "crypto") {
        rewrite_literal(expr, 1, args, without_hyphens);
    }
    const std::optional<Sql> special = emqx                        ? emqx_call(expr, function, args)
                                       : dialect_ == Dialect::kAws ? aws_call(expr, function, args)
                                                                   : topic_call(function, args);
    if (special) {
        return *special;
    }
    if (row != rows.end()) {
        return known_call(*row, function, expr, args);
    }
    if (find_function(function)) {
        notes_.differs(expr.text + "() with " + std::to_string(count) +
                       " arguments is not known to mean what it does here");
    } else {
        const std::string_view instead = instead_of(function);
        notes_.refuse("there is no function " + function + "()" +
                      (instead.empty() || function == "jq" ? "" : "; " + std::string(instead)));
    }
    return call_of(function, args);
}

}  // namespace causeway::rules
