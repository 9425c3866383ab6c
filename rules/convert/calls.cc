// The functions of other products: those that are spelled or defined differently here.
#include <algorithm>
#include <utility>

#include <re2/re2.h>

#include "rules/convert/jq.h"
#include "rules/convert/rewriter.h"
#include "rules/engine/functions.h"
#include "rules/engine/other_dialect.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

constexpr unsigned bit_of(Dialect dialect) { return 1U << static_cast<unsigned>(dialect); }
constexpr unsigned kOfEmqx = bit_of(Dialect::kEmqx);
constexpr unsigned kOfAws = bit_of(Dialect::kAws);
constexpr unsigned kOfTencent = bit_of(Dialect::kTencent);
constexpr unsigned kOfAliyun = bit_of(Dialect::kAliyun);

struct CallForm {
    constexpr CallForm(unsigned of, std::string_view name, unsigned count, std::string_view ours,
                       StaticType gives, std::string_view reason = {},
                       Note::Kind kind = Note::Kind::kChanged)
        : function(name),
          form(ours),
          why(reason),
          dialects(of),
          arguments(count),
          type(gives),
          note(kind) {}

    std::string_view function;
    std::string_view form;
    std::string_view why;
    unsigned dialects;
    unsigned arguments;
    StaticType type;
    Note::Kind note;
};

constexpr StaticType kAnyType = StaticType::kAny;
constexpr StaticType kTextType = StaticType::kText;
constexpr StaticType kNumberType = StaticType::kNumber;

constexpr CallForm kCallForms[] = {
    {kOfEmqx, "bin2hexstr", 1, "upper(bin2hexstr($1))", kTextType, "its letters are capitals"},
    {kOfEmqx, "int", 1, "coalesce(floor(number($1)), int($1))", kNumberType, "it rounds down"},
    {kOfEmqx, "float", 2, "round(float($1), $2)", kNumberType},
    {kOfEmqx, "split", 2, "split($1, $2, 'trim')", StaticType::kArray, "it drops empty parts"},
    {kOfEmqx, "log", 1, "ln($1)", kNumberType},
    {kOfEmqx, "is_null", 1, "($1 IS UNDEFINED)", StaticType::kBoolean, "null is a value to it"},
    {kOfEmqx, "is_not_null", 1, "($1 IS NOT UNDEFINED)", StaticType::kBoolean,
     "null is a value to it"},
    {kOfEmqx, "regex_extract", 2, "coalesce(regex_extract($1, $2), [])", StaticType::kArray},
    {kOfEmqx, "payload", 1, "map_get($1, payload())", kAnyType},
    {kOfEmqx, "sparkplug_decode", 1, "decode($1, 'sparkplug')", StaticType::kObject},
    {kOfEmqx, "spb_decode", 1, "decode($1, 'sparkplug')", StaticType::kObject},
    {kOfEmqx, "sparkplug_encode", 1, "encode($1, 'sparkplug')", kTextType},
    {kOfEmqx, "spb_encode", 1, "encode($1, 'sparkplug')", kTextType},
    {kOfEmqx, "schema_decode", 2, "decode($2, $1)", kAnyType},
    {kOfEmqx, "schema_decode", 3, "decode($2, $1, $3)", kAnyType},
    {kOfEmqx, "schema_encode", 2, "encode($2, $1)", kTextType},
    {kOfEmqx, "schema_encode", 3, "encode($2, $1, $3)", kTextType},
    {kOfAws, "lpad", 2, "concat(repeat(' ', $2), $1)", kTextType, "it adds that many spaces"},
    {kOfAws, "rpad", 2, "concat($1, repeat(' ', $2))", kTextType, "it adds that many spaces"},
    {kOfAws, "log", 1, "log10($1)", kNumberType, "its base is 10"},
    {kOfAws, "nanvl", 2, "coalesce(number($1), $2)", kAnyType},
    {kOfAws, "sourceip", 0, "peerhost()", kTextType},
    {kOfAws, "sql_version", 0, "'2016-03-23'", kTextType},
    {kOfAws, "get_user_properties", 1, "[get(user_properties, $1)]", StaticType::kArray,
     "a repeated property has only its last value", Note::Kind::kCheck},
    {kOfAws, "decode", 2,
     "(CASE WHEN is_json(base64_decode($1)) THEN json_decode(base64_decode($1)) ELSE "
     "base64_decode($1) END)",
     kAnyType, "it reads JSON in what it decodes"},
    {kOfTencent, "timestamp", 0, "(timestamp() div 1000)", kNumberType,
     "it is taken to give seconds; for milliseconds write timestamp()", Note::Kind::kCheck},
    {kOfAliyun, "timestamp", 1, "parse_time($1, timestamp(), '+08:00')", kTextType,
     "the time is taken to be China's", Note::Kind::kCheck},
    {kOfAliyun, "timestamp_utc", 1, "parse_time($1, timestamp(), 'Z')", kTextType},
    {kOfAliyun, "timestamp_utc", 0, "timestamp()", kNumberType},
    {kOfAliyun, "attribute", 1, "get(device.tags, $1)", kTextType},
    {kOfAliyun, "messageid", 0, "msgid()", kTextType},
    {kOfAliyun, "payload", 1, "raw_payload()", kTextType},
    {kOfAliyun, "to_base64", 1, "base64_encode($1)", kTextType},
    {kOfAliyun, "log", 2, "(ln($2) / ln($1))", kNumberType},
    {kOfAliyun, "nanvl", 2, "coalesce(number($1), $2)", kAnyType},
    {kOfAliyun | kOfTencent, "substring", 2, "substring($1, $2)", kTextType,
     "characters count from 0 here", Note::Kind::kCheck},
    {kOfAliyun | kOfTencent, "substring", 3, "substring($1, $2, $3)", kTextType,
     "characters count from 0 here, and the end is left out", Note::Kind::kCheck},
};

std::string with_patterns_replaced(std::string_view text,
                                   std::initializer_list<std::pair<const char*, const char*>> all) {
    std::string out(text);
    for (const auto& [pattern, with] : all) {
        re2::RE2::GlobalReplace(&out, pattern, with);
    }
    return out;
}

// In Java's replacements a group is $1; in Erlang's the whole match is &.
std::string from_java_replacement(std::string_view text) {
    return with_patterns_replaced(text, {{R"(\$(\d))", R"(\\\1)"}});
}
std::string from_erlang_replacement(std::string_view text) {
    return with_patterns_replaced(
        text, {{R"((^|[^\\])&)", R"(\1\\0)"}, {R"(\\&)", "&"}, {R"(\\g\{?(\d)\}?)", R"(\\\1)"}});
}
std::string from_erlang_format(std::string_view text) {
    return with_patterns_replaced(text, {{"%", "%%"},
                                         {R"(~(\d*\.\d+)f)", R"(%\1f)"},
                                         {"~f", "%f"},
                                         {"~t?[bBwsp]", "%s"},
                                         {"~n", "\n"}});
}

// Where EMQX reads JSON text as the object that it holds.
bool wants_object(std::string_view function, std::size_t argument) {
    const bool puts = function == "map_put" || function == "mput";
    const bool gets = function == "map_get" || function == "mget";
    return (puts && argument == 2) || (gets && argument == 1) ||
           (!puts && !gets && function.starts_with("map_")) || (function == "jq" && argument == 1);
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
    if (index >= args.size() || query_.nodes[call.args[index]].kind != sql::ExprKind::kString) {
        return;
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
        rewrite_literal(expr, 0, args, from_erlang_format);
    } else if (function == "payload" && args.empty()) {
        return Sql{"raw_payload()", StaticType::kText, true};
    } else if (function.starts_with("schema_") && literal) {
        schemas_.push_back(query_.nodes[expr.args[0]].text);
    } else if (function == "jq" && args.size() >= 2 && literal) {
        return rewrite_jq(query_.nodes[expr.args[0]].text, args[1], false, notes_);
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
    } else if (function == "concat" && std::any_of(args.begin(), args.end(), [](const Sql& arg) {
                   return arg.type == StaticType::kArray;
               })) {
        std::string list;
        for (const Sql& arg : args) {
            list.append(list.empty() ? "" : ", ").append(arg.text);
        }
        return Sql{"array_concat(" + list + ")", StaticType::kArray};
    } else if (function == "get_mqtt_property" && args.size() == 1) {
        const std::string& property = query_.nodes[expr.args[0]].text;
        if (property == "content_type" || property == "response_topic" ||
            property == "correlation_data") {
            return Sql{property, StaticType::kText};
        }
    } else if (function == "topic" && args.size() <= 1 && reads_events()) {
        return Sql{aws_event_topic(args.empty() ? "" : args[0].text), StaticType::kText};
    }
    return std::nullopt;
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

Sql Rewriter::call(const sql::Expr& expr) {
    const std::string function = lower_case(expr.text);
    std::vector<Sql> args;
    for (std::size_t i = 0; i < expr.args.size(); ++i) {
        const bool object = dialect_ == Dialect::kEmqx && wants_object(function, i);
        args.push_back(object ? parsed(expr.args[i]) : rewrite(expr.args[i]));
    }
    const std::optional<Sql> special = dialect_ == Dialect::kEmqx  ? emqx_call(expr, function, args)
                                       : dialect_ == Dialect::kAws ? aws_call(expr, function, args)
                                                                   : topic_call(function, args);
    if (special) {
        return *special;
    }
    for (const CallForm& row : kCallForms) {
        if ((row.dialects & bit_of(dialect_)) == 0 || row.function != function ||
            row.arguments != args.size()) {
            continue;
        }
        const Sql named[] = {{"a"}, {"b"}, {"c"}};
        std::string text = expr.text + "() is " + fill(row.form, named, row.type).text;
        text.append(row.why.empty() ? "" : ": ").append(row.why);
        row.note == Note::Kind::kCheck ? notes_.check(text) : notes_.changed(text);
        return fill(row.form, args, row.type);
    }
    if (!find_function(function)) {
        const std::string_view instead = instead_of(function);
        notes_.refuse("there is no function " + expr.text + "()" +
                      (instead.empty() || function == "jq" ? "" : "; " + std::string(instead)));
    }
    std::string list;
    for (const Sql& arg : args) {
        list.append(list.empty() ? "" : ", ").append(arg.text);
    }
    return {function + "(" + list + ")", result_of(function)};
}

}  // namespace causeway::rules
