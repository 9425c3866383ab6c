#include "gateway/admin/api/node_part.h"

#include <array>
#include <cstdio>
#include <utility>
#include <vector>

#include "gateway/admin/api/json_body.h"

namespace causeway::api {
namespace {

std::string text_of(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Json queues_of(const std::vector<node::SetQueues>& held, bool led_only) {
    Json sets = Json::array();
    for (const node::SetQueues& set : held) {
        if (led_only && !set.leads) {
            continue;
        }
        Json queues = Json::array();
        for (const QueueStatus& queue : set.queues) {
            queues.push_back(Json{{"name", queue.name},
                                  {"messages", queue.messages},
                                  {"leased", queue.leased},
                                  {"bytes", queue.bytes},
                                  {"sent", queue.sent},
                                  {"acknowledged", queue.acknowledged},
                                  {"expired", queue.expired},
                                  {"dead_lettered", queue.dead_lettered}});
        }
        sets.push_back(Json{{"set", set.set.value()},
                            {"leads", set.leads},
                            {"term", set.term},
                            {"applied_index", set.applied_index},
                            {"queues", std::move(queues)}});
    }
    return Json{{"sets", std::move(sets)}};
}

Json actions_of(const std::vector<rules::ActionKind>& kinds,
                const std::vector<rules::ActionCounters>& counts) {
    Json all = Json::array();
    for (std::size_t i = 0; i < kinds.size(); ++i) {
        const rules::ActionCounters count = i < counts.size() ? counts[i] : rules::ActionCounters{};
        all.push_back(Json{{"kind", rules::name(kinds[i])},
                           {"sent", count.sent},
                           {"failed", count.failed},
                           {"cut", count.cut}});
    }
    return all;
}

Json counters_of(const rules::RuleStatistics& rule) {
    const rules::RuleCounters& count = rule.counters;
    Json reasons = Json::object();
    for (std::size_t i = 0; i < rules::kFailReasons; ++i) {
        reasons[std::string(rules::name(static_cast<rules::FailReason>(i)))] =
            count.failed_by_reason[i];
    }
    return Json{{"id", rule.id},
                {"matched", count.matched},
                {"passed", count.passed},
                {"no_result", count.no_result},
                {"failed", count.failed},
                {"failed_by_reason", reasons},
                {"cut", count.cut},
                {"suspended", count.suspended},
                {"outputs", count.outputs},
                {"payload_not_json", count.not_json},
                {"actions", actions_of(rule.actions, count.actions)},
                {"error_actions", actions_of(rule.error_actions, count.error_actions)}};
}

// Of one rule; of all when `id` is empty.
Json rules_of(const EvaluatedRules& rules, std::string_view id) {
    Json all = Json::array();
    for (const rules::RuleStatistics& rule : rules.statistics()) {
        if (id.empty() || rule.id == id) {
            all.push_back(counters_of(rule));
        }
    }
    return Json{{"rules", std::move(all)}};
}

}  // namespace

std::string hash_text(const rules::RuleSet* set) {
    std::array<char, 20> text{};
    if (set != nullptr) {
        std::snprintf(text.data(), text.size(), "%016llx",
                      static_cast<unsigned long long>(set->version()));
    }
    return text.data();
}

void answer_part(io::Loop& loop, node::Node& node, const EvaluatedRules& rules,
                 std::string_view question, absl::AnyInvocable<void(std::string)> take) {
    const std::string_view what = question.substr(0, question.find(' '));
    if (what == kQueuesPart) {
        node.queues(loop,
                    [take = std::move(take)](const std::vector<node::SetQueues>& held) mutable {
                        std::string text = text_of(queues_of(held, false));
                        if (text.size() > node::Node::kReplyBytesMax) {
                            text = text_of(queues_of(held, true));
                        }
                        take(std::move(text));
                    });
    } else if (what == kRulesPart) {
        const bool one = what.size() < question.size();
        take(text_of(rules_of(rules, one ? question.substr(what.size() + 1) : "")));
    } else if (what == kRuleSetPart) {
        take(text_of(Json{{"set", hash_text(rules.active().get())}}));
    } else {
        take("{}");
    }
}

}  // namespace causeway::api
