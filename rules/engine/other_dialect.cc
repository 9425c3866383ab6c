#include "rules/engine/other_dialect.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

// The first "$1", a group there and text here, without its dollar; empty: there is none.
std::string_view group_in(std::string_view replacement) {
    for (std::size_t at = replacement.find('$'); at != std::string_view::npos;
         at = replacement.find('$', at + 1)) {
        const std::size_t end =
            std::min(replacement.find_first_not_of("0123456789", at + 1), replacement.size());
        if (end > at + 1) {
            return replacement.substr(at + 1, end - at - 1);
        }
    }
    return {};
}

// Empty: it means the same.
std::string meaning_of(const sql::Query& query, const sql::Expr& call) {
    const std::string name = lower_case(call.text);
    if ((name == "lpad" || name == "rpad") && call.args.size() == 2) {
        return name + "(s, n) gives n characters; in AWS IoT it adds n spaces. " + name +
               "(s, n, ' ') is the first, concat() with repeat(' ', n) the second";
    }
    if (name == "log") {
        return "log(x) is the natural logarithm; in AWS IoT it is that of base 10. Write ln(x) or "
               "log10(x)";
    }
    if ((name == "regexp_replace" || name == "regex_replace") && call.args.size() == 3) {
        const sql::Expr& with = query.nodes[call.args[2]];
        const std::string group(with.kind == sql::ExprKind::kString ? group_in(with.text) : "");
        if (!group.empty()) {
            return name + "() puts '$" + group + "' in as it stands; in AWS IoT it is a group. " +
                   "Write \\" + group;
        }
    }
    return {};
}

}  // namespace

std::string_view instead_of(std::string_view function) {
    constexpr std::string_view kOfDevice =
        "keep such values in the device's tags and read device.tags.NAME, or in a table and read "
        "lookup('TABLE', KEY)";
    constexpr std::string_view kOutside =
        "a rule calls no service, so let an http action send the message there";
    constexpr std::string_view kSchema =
        "declare the schema in a rule file, and call decode(payload, 'NAME') or encode(x, 'NAME')";
    constexpr std::string_view kOwnMemory =
        "a rule remembers with previous(), changed() and counter(), and fixed values belong in a "
        "table for lookup()";
    constexpr std::pair<std::string_view, std::string_view> kAll[] = {
        {"mean", "write avg(x) in a window, or array_avg(array)"},
        {"average", "write avg(x) in a window, or array_avg(array)"},
        {"get_thing_shadow", kOfDevice},
        {"get_dynamodb", kOfDevice},
        {"get_registry_data", kOfDevice},
        {"attribute", kOfDevice},
        {"getenv", "keep the value in a table and read lookup('TABLE', KEY)"},
        {"get_secret", "let the sink read the secret, with {\"file\": …} or {\"env\": …}"},
        {"aws_lambda", kOutside},
        {"machinelearning_predict", kOutside},
        {"schema_check", "declare a JSON Schema, and call matches_schema(payload, 'NAME')"},
        {"schema_decode", kSchema},
        {"schema_encode", kSchema},
        {"kv_store_get", kOwnMemory},
        {"kv_store_put", kOwnMemory},
        {"proc_dict_get", kOwnMemory},
        {"proc_dict_put", kOwnMemory},
        {"principal", "read device, username or clientid"},
        {"accountid", "a hub has no accounts, so write the text itself"},
        {"jq", "`causeway rules convert --from emqx` rewrites most jq programs"}};
    for (const auto& [name, remedy] : kAll) {
        if (name == function) {
            return remedy;
        }
    }
    return {};
}

std::vector<OtherMeaning> other_meanings(const sql::Query& query) {
    std::vector<OtherMeaning> all;
    for (const sql::Expr& expr : query.nodes) {
        if (expr.kind != sql::ExprKind::kCall) {
            continue;
        }
        if (std::string message = meaning_of(query, expr); !message.empty()) {
            all.push_back({expr.offset, std::move(message)});
        }
    }
    std::sort(all.begin(), all.end(),
              [](const auto& a, const auto& b) { return a.offset < b.offset; });
    return all;
}

}  // namespace causeway::rules
