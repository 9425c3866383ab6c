#include "gateway/admin/api/nodes/node_part.h"

#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>

#include "core/base/digits.h"
#include "gateway/http/fast_json.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

std::string queues_of(const std::vector<node::SetQueues>& held, bool brief, bool led_only) {
    std::string out = R"({"sets":[)";
    for (const node::SetQueues& set : held) {
        if (led_only && !set.leads) {
            continue;
        }
        put_comma(out);
        absl::StrAppend(&out, R"({"set":)", set.set.value(), R"(,"leads":)",
                        set.leads ? "true" : "false", R"(,"term":)", set.term,
                        R"(,"applied_index":)", set.applied_index, R"(,"queues":[)");
        for (const QueueStatus& queue : set.queues) {
            put_comma(out);
            put_text(R"({"name":)", queue.name, out);
            for (const auto& [key, count] : kListedCounts) {
                if (!brief || queue.*count != 0) {
                    put_number("\":", queue.*count, out.append(",\"").append(key));
                }
            }
            out.push_back('}');
        }
        out.append("]}");
    }
    out.append("]}");
    return out;
}

// The counters of rules are written as text. A tree of JSON values for ten thousand rules would
// hold up the loop.
std::string actions_of(const std::vector<rules::ActionKind>& kinds,
                       const std::vector<rules::ActionCounters>& counts) {
    std::string all;
    for (std::size_t i = 0; i < kinds.size(); ++i) {
        const rules::ActionCounters count = i < counts.size() ? counts[i] : rules::ActionCounters{};
        absl::StrAppend(&all, i == 0 ? "" : ",", R"({"cut":)", count.cut, R"(,"failed":)",
                        count.failed, R"(,"kind":")", std::string(rules::name(kinds[i])),
                        R"(","sent":)", count.sent, "}");
    }
    return all;
}

void append_counters(const rules::RuleStatistics& rule, std::string& out) {
    const rules::RuleCounters& count = rule.counters;
    absl::StrAppend(&out, R"({"actions":[)", actions_of(rule.actions, count.actions), R"(],"cut":)",
                    count.cut, R"(,"error_actions":[)",
                    actions_of(rule.error_actions, count.error_actions), R"(],"failed":)",
                    count.failed, R"(,"failed_by_reason":{)");
    for (std::size_t i = 0; i < rules::kFailReasons; ++i) {
        out.append(i == 0 ? "\"" : ",\"").append(rules::name(static_cast<rules::FailReason>(i)));
        absl::StrAppend(&out, "\":", count.failed_by_reason[i]);
    }
    absl::StrAppend(&out, R"(},"id":)", compact_json(rule.id), R"(,"matched":)", count.matched,
                    R"(,"no_result":)", count.no_result, R"(,"number_as_text":)",
                    count.number_as_text, R"(,"outputs":)", count.outputs, R"(,"passed":)",
                    count.passed, R"(,"payload_not_json":)", count.not_json);
    absl::StrAppend(&out, R"(,"recalled":)", count.recalled, R"(,"remembered":)", count.remembered,
                    R"(,"suspended":)", count.suspended, "}");
}

// Of one rule; of all when `id` is empty.
std::string rules_of(const EvaluatedRules& rules, std::string_view id) {
    std::string all;
    for (const rules::RuleStatistics& rule : rules.statistics()) {
        if (id.empty() || rule.id == id) {
            append_counters(rule, all.append(all.empty() ? "" : ","));
        }
    }
    return R"({"rules":[)" + all + "]}";
}

std::string folder_part_of(const FolderRules& folder) {
    Json ids = Json::object();
    if (folder.set) {
        for (const rules::RuleInfo& rule : folder.set->rules()) {
            ids[rule.id] = rule.enabled;
        }
    }
    return compact_json(Json{{"rules", ids}, {"refused", folder.refused}});
}

}  // namespace

std::string hash_text(const rules::RuleSet* set) {
    return set == nullptr ? "" : hex_of(set->version());
}

void answer_part(io::Loop& loop, node::Node& node, const EvaluatedRules& rules,
                 std::string_view question, absl::AnyInvocable<void(std::string)> take) {
    const std::string_view what = question.substr(0, question.find(' '));
    if (what == kQueuesPart) {
        node.queues(loop, [brief = question == kBriefQueuesPart, take = std::move(take)](
                              const std::vector<node::SetQueues>& held) mutable {
            std::string text = queues_of(held, brief, false);
            if (text.size() > node::Node::kReplyBytesMax) {
                text = queues_of(held, brief, true);
            }
            take(std::move(text));
        });
    } else if (what == kRulesPart) {
        const bool one = what.size() < question.size();
        take(rules_of(rules, one ? question.substr(what.size() + 1) : ""));
    } else if (what == kRuleSetPart) {
        take(compact_json(Json{{"set", hash_text(rules.active().get())}}));
    } else if (what == kFolderPart) {
        if (question == kRereadFolderPart) {
            rules.reread_folder();
        }
        take(folder_part_of(rules.folder()));
    } else {
        take("{}");
    }
}

}  // namespace causeway::api
