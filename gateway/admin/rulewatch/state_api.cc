#include "gateway/admin/rulewatch/state_api.h"

#include <algorithm>
#include <utility>

#include "cluster/members/vitals.h"
#include "cluster/node/node.h"
#include "core/base/digits.h"
#include "gateway/http/error.h"
#include "gateway/http/json_body.h"
#include "rules/engine/codecs/births.h"
#include "rules/engine/failure_place.h"
#include "rules/engine/memory/state_text.h"

namespace causeway::rulewatch {
namespace {

// What all sets have answered to one query.
struct StateReading {
    io::HttpResponder responder;
    router::RulesRouter::Set set;
    keyed::RuleStateQuery query;
    bool strings;                       // of the SQL may be shown
    std::optional<std::size_t> rule{};  // whose keys are asked for
    std::map<keyed::RuleStateName, keyed::RuleStateTotals> totals{};
    std::map<std::string, std::string> keys{};
    std::optional<std::string> complete_to{};  // beyond this key, some set has more
    api::Json missing = api::Json::array();

    void add(keyed::RuleStateView& view) {
        for (const keyed::RuleStateView::RuleTotals& kept : view.rule_totals) {
            totals[kept.name] += kept.totals;
        }
        if (view.has_more_keys && !view.keys.empty()) {
            complete_to =
                std::min(complete_to.value_or(view.keys.back().key), view.keys.back().key);
        }
        for (keyed::RuleStateView::Key& key : view.keys) {
            keys.emplace(std::move(key.key), std::move(key.encoded_state));
        }
    }
};

api::Json totals_json(const std::string& rule, const keyed::RuleStateTotals& totals) {
    return {{"id", rule},
            {"in_use", false},
            {"keys", totals.keys},
            {"bytes", totals.bytes},
            {"timers", totals.fired_timers},
            {"held_back", totals.suppressed_by_once_per},
            {"late", totals.late_messages},
            {"repeated", totals.duplicate_messages},
            {"refused", totals.refused_messages},
            {"expired", totals.expired_keys},
            {"dropped", totals.dropped_runs}};
}

// The active rules with memory, and then what earlier ones have left.
api::Json rules_json(StateReading& reading) {
    api::Json all = api::Json::array();
    const std::string& wanted = reading.query.name.rule;
    for (const auto& rule :
         reading.set ? reading.set->rules() : std::span<const rules::RuleInfo>()) {
        if (!rule.state || (!wanted.empty() && rule.id != wanted)) {
            continue;
        }
        const keyed::RuleStateName name{rule.id, rule.state->grouping};
        all.emplace_back(totals_json(rule.id, reading.totals[name]))
            .update(
                {{"in_use", rule.enabled},
                 {"key", reading.strings ? rule.state->key : rules::masked_sql(rule.state->key)},
                 {"max_keys", rule.state->budget.keys_max},
                 {"max_bytes", rule.state->budget.bytes_max}});
        reading.totals.erase(name);
    }
    for (const auto& [name, totals] : reading.totals) {
        if (name.rule == rules::kSparkplugBirthsRuleId) {
            all.emplace_back(totals_json(name.rule, totals))
                .update({{"in_use", true},
                         {"key", "edge node, device"},
                         {"max_keys", rules::kSparkplugBirthsBudget.keys_max},
                         {"max_bytes", rules::kSparkplugBirthsBudget.bytes_max}});
        } else if (totals.keys != 0) {
            all.push_back(totals_json(name.rule, totals));
        }
    }
    return all;
}

// A key may be any bytes, so the place to go on from is in hexadecimal.
std::string cursor_of(std::string_view key) { return "k" + to_hex(key); }

std::optional<std::string> key_of_cursor(std::string_view cursor) {
    const auto key = from_hex(cursor.substr(cursor.empty() ? 0 : 1));
    return key && cursor_of(*key) == cursor ? key : std::nullopt;
}

io::HttpResponse state_response(StateReading& reading) {
    api::Json whole{{"rules", rules_json(reading)}, {"missing_sets", reading.missing}};
    if (!reading.query.name.rule.empty() && whole["rules"].empty() && reading.missing.empty()) {
        return api::error(
            404, "no rule of that id has memory; `causeway rules state` names those that do");
    }
    if (!reading.rule) {
        return api::ok(whole);
    }
    std::string keys;
    std::uint32_t count = 0;
    const std::string* last = nullptr;
    bool more = reading.complete_to.has_value();
    for (const auto& [key, row] : reading.keys) {
        if (count++ == reading.query.keys_max ||
            (reading.complete_to && key > *reading.complete_to)) {
            more = true;
            break;
        }
        keys.append(keys.empty() ? "" : ",")
            .append(rules::key_json(*reading.set, *reading.rule, key, row, reading.strings));
        last = &key;
    }
    whole["next"] = more && last != nullptr ? api::Json(cursor_of(*last)) : api::Json();
    // As text: a value may be a number beyond what this JSON holds.
    return api::json_answer("{\"keys\":[" + keys + "]," + api::compact_json(whole).substr(1));
}

}  // namespace

void StateApi::erase(const io::HttpRequest& request, io::HttpResponder responder) {
    const std::string rule = request.query_value("rule").value_or("");
    const std::optional<std::string> key = request.query_value("key");
    if (rule.empty() || key.has_value() == (request.query_value("all") == "true")) {
        return responder.respond(api::error(400, "say rule=ID, and either key=KEY or all=true"));
    }
    forget(rule, key, std::move(responder));
}

void StateApi::list(api::Call& call) {
    const io::HttpRequest& request = call.request;
    io::HttpResponder& responder = call.responder;
    keyed::RuleStateQuery query{{request.query_value("rule").value_or(""), 0},
                                request.query_value("prefix").value_or(""),
                                std::nullopt,
                                0};
    const std::optional<std::string> after = request.query_value("after");
    const auto limit = api::number_of(request, "limit", query.name.rule.empty() ? 0 : 100);
    query.after_key = after ? key_of_cursor(*after) : std::nullopt;
    if (!limit || *limit > kRecordScanMax || after.has_value() != query.after_key.has_value()) {
        return responder.respond(
            api::error(400, "limit is a number up to 1000, and after is the next of an answer"));
    }
    if (*limit != 0 && !access::may_see_payloads(call.who)) {
        return responder.respond(api::error(403,
                                            "keys hold values of messages, which this token may "
                                            "not read; limit=0 gives the totals"));
    }
    const auto all = std::make_shared<StateReading>(StateReading{
        std::move(responder), router_.active(), query, access::may_see_rule_files(call.who)});
    for (std::size_t i = 0; all->set && i < all->set->rules().size() && *limit != 0; ++i) {
        if (const rules::RuleInfo& rule = all->set->rules()[i];
            rule.state && rule.id == query.name.rule) {
            all->rule = i;
            all->query.name.key_expression_hash = rule.state->grouping;
            all->query.keys_max = static_cast<std::uint32_t>(*limit);
        }
    }
    sets_().read_all<keyed::RuleStateView>(keyed::record_key_of(all->query), [all](auto gathered) {
        for (keyed::RuleStateView& view : gathered.parts) {
            all->add(view);
        }
        all->missing = api::missing_sets(gathered.missing);
        all->responder.respond(state_response(*all));
    });
}

void StateApi::forget(const std::string& rule, const std::optional<std::string>& key,
                      io::HttpResponder responder) {
    struct Forgotten {
        std::uint64_t keys = 0;
        std::string missing;
    };
    const auto all = std::make_shared<Forgotten>();
    const auto add = [all](const CallResult& result, absl::AnyInvocable<void()> taken) {
        if (result.code == ResultCode::kOk || result.code == ResultCode::kDuplicate) {
            all->keys += ByteReader(result.detail).varint();
        } else {
            all->missing += " " + std::to_string(result.set.value());
        }
        taken();
    };
    auto answer = [all, rule, key, to = std::move(responder)]() mutable {
        io::HttpResponse response =
            all->missing.empty()
                ? api::ok({{"forgotten", all->keys}})
                : api::error(503, "these sets have no leader or did not answer:" + all->missing +
                                      "; try again");
        response.notes = {{"rule", rule}, {key ? "key" : "all", key.value_or("true")}};
        to.respond(std::move(response));
    };
    std::string command;
    encode(CommandHeader{}, Forget{rule, key}, command);
    if (!key) {
        sets_().call_all(std::move(command), add, std::move(answer));
        return;
    }
    sets_().call(slot_of(*key), std::move(command),
                 [add, then = std::move(answer)](const CallResult& result) mutable {
                     add(result, std::move(then));
                 });
}

}  // namespace causeway::rulewatch
