#include "gateway/admin/api/whole_lists.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

namespace causeway::api {
namespace {

constexpr MonoMs kQueuesMs = 3'000;  // longer than a set is without a leader
constexpr MonoMs kAgainMs = 200;

std::uint64_t count_of(const Json& json, const char* key) {
    const auto found = json.find(key);
    return found != json.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

// The array under `key` of what a node answered; null: it answered nothing of the kind.
Json array_of(const Part& part, const char* key) {
    Json json = part.text ? parse_json(*part.text) : Json();
    const bool there = json.is_object() && json.contains(key) && json[key].is_array();
    return there ? std::move(json[key]) : Json();
}

// The text under `key`; empty: none.
std::string text_under(const Json& json, const char* key) {
    const bool there = json.is_object() && json.contains(key) && json[key].is_string();
    return there ? json[key].get<std::string>() : "";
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

// Of one node's word about a set.
bool leads(const Json& set) { return set.is_object() && set.value("leads", Json()) == true; }

// What counts more is greater.
std::tuple<bool, std::uint64_t, std::uint64_t> weight_of(const Json& set) {
    const bool leader = leads(set);
    return {leader, leader ? count_of(set, "term") : 0, count_of(set, "applied_index")};
}

}  // namespace

Json whole_queues(const std::vector<Part>& parts, const std::vector<GroupId>& sets) {
    std::map<std::uint64_t, Json> best;  // by set
    for (const Part& part : parts) {
        for (Json& set : array_of(part, "sets")) {
            Json& known = best[count_of(set, "set")];
            if (known.is_null() || weight_of(known) < weight_of(set)) {
                known = std::move(set);
            }
        }
    }
    std::map<std::string, Json> queues;
    Json missing = Json::array();
    Json stale = Json::array();
    for (const GroupId set : sets) {
        const auto found = best.find(set.value());
        if (found == best.end() || !found->second.contains("queues")) {
            missing.push_back(set.value());
            continue;
        }
        if (!leads(found->second)) {
            stale.push_back(set.value());
        }
        for (Json& queue : found->second["queues"]) {
            const std::string name = text_under(queue, "name");
            const auto [known, added] = queues.try_emplace(name);
            if (added) {
                known->second = std::move(queue);
            } else {
                add(known->second, queue);
            }
        }
    }
    Json all = Json::array();
    for (auto& [name, queue] : queues) {
        all.push_back(std::move(queue));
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
        Json rules = array_of(part, "rules");
        if (rules.is_null()) {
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
    ask(std::string(kQueuesPart), [this, waiting](const std::vector<Part>& parts) {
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
            io::HttpResponse response;
            response.body = R"({"missing_nodes":[],)" + parts.front().text->substr(1) + "\n";
            responder.respond(std::move(response));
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
