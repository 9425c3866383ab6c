#include "gateway/admin/api/nodes/whole_lists.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

#include "gateway/http/error.h"
#include "gateway/http/fast_json.h"

namespace causeway::api {
namespace {

constexpr MonoMs kQueuesMs = 3'000;  // longer than a set is without a leader
constexpr MonoMs kAgainMs = 200;

std::uint64_t count_of(const JsonView& json, std::string_view key) {
    const JsonView* found = json.find(key);
    return found == nullptr ? 0 : found->number.value_or(0);
}

// Numbers are added, wherever they are; what only `from` has is taken over.
void add(Json& into, const Json& from) {
    if (into.is_number_unsigned() && from.is_number_unsigned()) {
        into = into.get<std::uint64_t>() + from.get<std::uint64_t>();
    } else if (into.is_object() && from.is_object()) {
        for (const auto& [key, value] : from.items()) {
            if (into.contains(key)) {
                add(into[key], value);
            } else {
                into[key] = value;
            }
        }
    } else if (into.is_array() && from.is_array()) {
        for (std::size_t i = 0; i < from.size(); ++i) {
            // Nodes with files of their own may have other actions under the same id.
            if (i < into.size() && text_under(into[i], "kind") == text_under(from[i], "kind")) {
                add(into[i], from[i]);
            } else {
                into.push_back(from[i]);
            }
        }
    }
}

// One node's word about a set.
struct ToldSet {
    // What counts more is greater: whether it leads, in which term, and what it has applied.
    std::tuple<bool, std::uint64_t, std::uint64_t> weight;
    std::vector<QueueStatus> queues;
};

void keep_if_best(const JsonView& set, std::map<std::uint64_t, ToldSet>& best) {
    const JsonView* queues = set.find("queues");
    const JsonView* leads = set.find("leads");
    const bool leader = leads != nullptr && leads->kind == JsonView::Kind::kTrue;
    ToldSet told{{leader, leader ? count_of(set, "term") : 0, count_of(set, "applied_index")}, {}};
    const auto known = best.find(count_of(set, "set"));
    if (queues == nullptr || (known != best.end() && known->second.weight >= told.weight)) {
        return;
    }
    for (const JsonView& queue : queues->items) {
        if (const JsonView* name = queue.find("name")) {
            told.queues.emplace_back().name = name->text;
            for (const auto& [key, count] : kListedCounts) {
                told.queues.back().*count = count_of(queue, key);
            }
        }
    }
    best[count_of(set, "set")] = std::move(told);
}

std::map<std::uint64_t, ToldSet> best_by_set(const std::vector<Part>& parts) {
    std::map<std::uint64_t, ToldSet> best;
    for (const Part& part : parts) {
        const std::string_view text = part.text ? *part.text : std::string_view();
        const auto view = view_json(text, text.size());
        if (const JsonView* sets = view ? view->find("sets") : nullptr) {
            for (const JsonView& set : sets->items) {
                keep_if_best(set, best);
            }
        }
    }
    return best;
}

}  // namespace

Json answered_under(const Part& part, const char* key) {
    Json answer = part.text ? parse_json(*part.text) : Json();
    return answer.is_object() ? std::move(answer[key]) : Json();
}

Json whole_queues(const std::vector<Part>& parts, const std::vector<GroupId>& sets) {
    const std::map<std::uint64_t, ToldSet> best = best_by_set(parts);
    std::map<std::string_view, QueueStatus> sums;
    Json missing = Json::array();
    Json stale = Json::array();
    for (const GroupId set : sets) {
        const auto found = best.find(set.value());
        if (found == best.end()) {
            missing.push_back(set.value());
            continue;
        }
        if (!std::get<bool>(found->second.weight)) {
            stale.push_back(set.value());
        }
        for (const QueueStatus& queue : found->second.queues) {
            QueueStatus& sum = sums[queue.name];
            for (const auto& [key, count] : kListedCounts) {
                sum.*count += queue.*count;
            }
        }
    }
    Json all = Json::array();
    for (const auto& [name, sum] : sums) {
        Json& queue = all.emplace_back();
        queue["name"] = name;
        for (const auto& [key, count] : kListedCounts) {
            queue[key] = sum.*count;
        }
    }
    return Json{{"queues", std::move(all)},
                {"missing_sets", std::move(missing)},
                {"stale_sets", std::move(stale)}};
}

Json whole_rules(const std::vector<Part>& parts) {
    Json all = Json::array();
    Json missing = Json::array();
    std::map<std::string, std::size_t> places;
    for (const Part& part : parts) {
        Json rules = answered_under(part, "rules");
        if (!rules.is_array()) {
            missing.push_back(part.name);
            continue;
        }
        for (Json& rule : rules) {
            const auto [place, added] = places.try_emplace(text_under(rule, "id"), all.size());
            if (added) {
                all.push_back(std::move(rule));
            } else {
                add(all[place->second], rule);
            }
        }
    }
    return Json{{"rules", std::move(all)}, {"missing_nodes", std::move(missing)}};
}

void WholeLists::ask(const std::string& question,
                     absl::AnyInvocable<void(std::vector<Part>)> take) {
    answer_part(loop_, node_, rules_, question,
                [this, question, take = std::move(take)](std::string own) mutable {
                    node_.ask_nodes(
                        loop_, question,
                        [own = std::move(own),
                         take = std::move(take)](std::vector<node::NodeAnswer> answers) mutable {
                            std::vector<Part> parts{{NodeId{}, "", std::move(own), false}};
                            for (node::NodeAnswer& answer : answers) {
                                parts.push_back({answer.node, std::move(answer.name),
                                                 std::move(answer.text), answer.refuses});
                            }
                            take(std::move(parts));
                        });
                });
}

void WholeLists::queues(io::HttpResponder responder) {
    ask_queues(
        std::make_shared<Waiting>(Waiting{std::move(responder), loop_.now_ms() + kQueuesMs}));
}

void WholeLists::ask_queues(const std::shared_ptr<Waiting>& waiting) {
    ask(std::string(kBriefQueuesPart), [this, waiting](const std::vector<Part>& parts) {
        const Json whole = whole_queues(parts, node_.sets());
        const bool fresh = whole["missing_sets"].empty() && whole["stale_sets"].empty();
        const bool refused =
            std::any_of(parts.begin(), parts.end(), [](const Part& part) { return part.refuses; });
        if (fresh || refused || loop_.now_ms() >= waiting->until) {
            waiting->responder.respond(ok(whole));
            return;
        }
        waiting_.push_back(waiting);
        if (!timer_.active()) {
            timer_.start(kAgainMs);
        }
    });
}

void WholeLists::ask_again() {
    for (const auto& waiting : std::exchange(waiting_, {})) {
        ask_queues(waiting);
    }
}

void WholeLists::rules(const std::string& id, io::HttpResponder responder) {
    const std::string question = std::string(kRulesPart) + (id.empty() ? "" : " " + id);
    ask(question, [id, responder = std::move(responder)](const std::vector<Part>& parts) mutable {
        if (id.empty() && parts.size() == 1) {  // A node alone has nothing to add up.
            responder.respond(
                json_answer(R"({"missing_nodes":[],)" + parts.front().text->substr(1)));
            return;
        }
        Json whole = whole_rules(parts);
        if (id.empty()) {
            responder.respond(ok(whole));
        } else if (whole["rules"].empty()) {
            responder.respond(error(404, "no node that answers evaluates a rule of that id"));
        } else {
            Json rule = std::move(whole["rules"][0]);
            rule["missing_nodes"] = std::move(whole["missing_nodes"]);
            responder.respond(ok(rule));
        }
    });
}

}  // namespace causeway::api
