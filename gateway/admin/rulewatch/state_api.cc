#include "gateway/admin/rulewatch/state_api.h"

#include <algorithm>
#include <utility>

#include "cluster/members/vitals.h"
#include "cluster/node/node.h"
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
    keyed::Query query;
    bool strings;                       // of the SQL may be shown
    std::optional<std::size_t> rule{};  // whose keys are asked for
    std::size_t left = 0;
    std::map<keyed::Name, keyed::Totals> totals{};
    std::map<std::string, std::string> keys{};
    std::optional<std::string> complete_to{};  // beyond this key, some set has more
    api::Json missing = api::Json::array();

    void add(GroupId from, const RecordsFound* found) {
        keyed::View view;
        if (found == nullptr ||
            (!found->records.empty() && !decode(found->records[0].value, view))) {
            missing.push_back(from.value());
            return;
        }
        for (const keyed::View::Kept& kept : view.kept) {
            totals[kept.name] += kept.totals;
        }
        if (view.more && !view.keys.empty()) {
            complete_to =
                std::min(complete_to.value_or(view.keys.back().key), view.keys.back().key);
        }
        for (keyed::View::Key& key : view.keys) {
            keys.emplace(std::move(key.key), std::move(key.row));
        }
    }
};

api::Json totals_json(const std::string& rule, const keyed::Totals& totals) {
    return {{"id", rule},
            {"in_use", false},
            {"keys", totals.keys},
            {"bytes", totals.bytes},
            {"timers", totals.timers},
            {"held_back", totals.held_back},
            {"late", totals.late},
            {"repeated", totals.repeated},
            {"refused", totals.refused},
            {"expired", totals.expired},
            {"dropped", totals.dropped}};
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
        const keyed::Name name{rule.id, rule.state->grouping};
        all.emplace_back(totals_json(rule.id, reading.totals[name]))
            .update(
                {{"in_use", rule.enabled},
                 {"key", reading.strings ? rule.state->key : rules::masked_sql(rule.state->key)},
                 {"max_keys", rule.state->budget.keys_max},
                 {"max_bytes", rule.state->budget.bytes_max}});
        reading.totals.erase(name);
    }
    for (const auto& [name, totals] : reading.totals) {
        if (name.rule == rules::kBirthsId) {
            all.emplace_back(totals_json(name.rule, totals))
                .update({{"in_use", true},
                         {"key", "edge node, device"},
                         {"max_keys", rules::kBirthsBudget.keys_max},
                         {"max_bytes", rules::kBirthsBudget.bytes_max}});
        } else if (totals.keys != 0) {
            all.push_back(totals_json(name.rule, totals));
        }
    }
    return all;
}

// A key may be any bytes, so the place to go on from is in hexadecimal.
std::string cursor_of(std::string_view key) {
    std::string text = "k";
    for (const unsigned char byte : key) {
        text += {"0123456789abcdef"[byte >> 4U], "0123456789abcdef"[byte & 15U]};
    }
    return text;
}

std::optional<std::string> key_of_cursor(std::string_view cursor) {
    std::string key;
    for (std::size_t at = 1; at + 1 < cursor.size(); at += 2) {
        const auto digit = [&](std::size_t i) {
            return cursor[i] - (cursor[i] > '9' ? 'a' - 10 : '0');
        };
        key += static_cast<char>(digit(at) * 16 + digit(at + 1));
    }
    return cursor_of(key) == cursor ? std::optional(key) : std::nullopt;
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
        if (count++ == reading.query.max || (reading.complete_to && key > *reading.complete_to)) {
            more = true;
            break;
        }
        keys.append(keys.empty() ? "" : ",")
            .append(rules::key_json(*reading.set, *reading.rule, key, row, reading.strings));
        last = &key;
    }
    whole["next"] = more && last != nullptr ? api::Json(cursor_of(*last)) : api::Json();
    // As text: a value may be a number beyond what this JSON holds.
    io::HttpResponse response;
    response.body = "{\"keys\":[" + keys + "]," + api::compact_json(whole).substr(1) + "\n";
    return response;
}

// It begins anew if a set splits meanwhile.
void read_state(Submitter& link, const std::shared_ptr<StateReading>& all) {
    const std::size_t sets = link.sets().size();
    *all = StateReading{
        std::move(all->responder), all->set, all->query, all->strings, all->rule, sets};
    for (const GroupId set : link.sets()) {
        link.records()->read(set, {keyed::record_key_of(all->query), false, {}, 1},
                             [&link, all, set, sets](const RecordsFound* found) {
                                 all->add(set, found);
                                 if (--all->left == 0 && sets != link.sets().size()) {
                                     read_state(link, all);
                                 } else if (all->left == 0) {
                                     all->responder.respond(state_response(*all));
                                 }
                             });
    }
}

}  // namespace

struct StateApi::Forgetting {
    io::HttpResponder responder;
    std::vector<std::pair<std::string, std::string>> notes;
    std::size_t left = 0;
    std::uint64_t keys = 0;
    std::string missing{};
    std::string command{};
    std::optional<std::string> key{};
};

Submitter& StateApi::link() {
    if (!submitter_) {
        submitter_ = node_.link(loop_, *this);
        hook_ = loop_.at_turn_end([this] { submitter_->flush(); });
    }
    return *submitter_;
}

void StateApi::erase(const io::HttpRequest& request, io::HttpResponder responder) {
    const std::string rule = request.query_value("rule").value_or("");
    const std::optional<std::string> key = request.query_value("key");
    if (rule.empty() || key.has_value() == (request.query_value("all") == "true")) {
        return responder.respond(api::error(400, "say rule=ID, and either key=KEY or all=true"));
    }
    node_.vitals(loop_, [this, rule, key,
                         responder = std::move(responder)](const node::Vitals& vitals) mutable {
        if (vitals.level < kLevelOfRuleState) {
            responder.respond(api::error(
                409, "rules have no state until the upgrade to version 1.3 is finished"));
        } else {
            forget(rule, key, std::move(responder));
        }
    });
}

void StateApi::list(api::Call& call) {
    const io::HttpRequest& request = call.request;
    io::HttpResponder& responder = call.responder;
    keyed::Query query{{request.query_value("rule").value_or(""), 0},
                       request.query_value("prefix").value_or(""),
                       std::nullopt,
                       0};
    const std::optional<std::string> after = request.query_value("after");
    const auto limit = api::number_of(request, "limit", query.name.rule.empty() ? 0 : 100);
    query.after = after ? key_of_cursor(*after) : std::nullopt;
    if (!limit || *limit > kRecordScanMax || after.has_value() != query.after.has_value()) {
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
            all->query.name.grouping = rule.state->grouping;
            all->query.max = static_cast<std::uint32_t>(*limit);
        }
    }
    read_state(link(), all);
}

void StateApi::forget(const std::string& rule, const std::optional<std::string>& key,
                      io::HttpResponder responder) {
    const std::vector<GroupId> sets = key ? std::vector{link().home(*key)} : link().sets();
    const auto all = std::make_shared<Forgetting>(
        Forgetting{std::move(responder),
                   {{"rule", rule}, {key ? "key" : "all", key.value_or("true")}},
                   sets.size()});
    encode(CommandHeader{}, Forget{rule, key}, all->command);
    all->key = key;
    for (const GroupId set : sets) {
        forget_in(set, all);
    }
}

void StateApi::forget_in(GroupId set, const std::shared_ptr<Forgetting>& all) {
    const CommandTag tag{1, 1, next_++};
    waiting_.emplace(tag.token, std::pair(set, all));
    if (!link().available(set) || !link().has_room(set)) {
        forgotten(tag.token, std::nullopt);
    } else if (all->key) {
        link().submit(*all->key, all->command, tag);
    } else {
        link().submit_to(set, all->command, tag);
    }
}

// What the parent has not answered by now, it performs without the child.
void StateApi::on_split(GroupId parent, GroupId child) {
    for (const auto unanswered = waiting_; const auto& [token, asked] : unanswered) {
        if (asked.first == parent && !asked.second->key) {
            ++asked.second->left;
            forget_in(child, asked.second);
        }
    }
}

void StateApi::forgotten(std::uint64_t token, std::optional<std::uint64_t> keys) {
    const auto waiting = waiting_.extract(token);
    if (!waiting) {
        return;
    }
    Forgetting& all = *waiting.mapped().second;
    all.keys += keys.value_or(0);
    all.missing += keys ? "" : " " + std::to_string(waiting.mapped().first.value());
    if (--all.left == 0) {
        io::HttpResponse response =
            all.missing.empty()
                ? api::ok({{"forgotten", all.keys}})
                : api::error(503, "these sets have no leader or did not answer:" + all.missing +
                                      "; try again");
        response.notes = std::move(all.notes);
        all.responder.respond(std::move(response));
    }
}

void StateApi::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    const bool done = code == ResultCode::kOk || code == ResultCode::kDuplicate;
    forgotten(tag.token, done ? std::optional(ByteReader(detail).varint()) : std::nullopt);
}

void StateApi::on_result_lost(const CommandTag& tag, bool) { forgotten(tag.token, std::nullopt); }

}  // namespace causeway::rulewatch
