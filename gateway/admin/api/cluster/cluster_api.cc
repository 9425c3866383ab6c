#include "gateway/admin/api/cluster/cluster_api.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/members/address.h"
#include "cluster/members/problems.h"
#include "cluster/members/upgrade.h"
#include "core/base/digits.h"
#include "gateway/admin/api/cluster/descriptions.h"
#include "gateway/admin/api/cluster/growth_api.h"
#include "gateway/http/json_body.h"

namespace causeway::api {
namespace {

constexpr int kConflict = 409;

using node::group_text;

// By name, or by number.
NodeId find(const node::ClusterView& view, const std::string& text) {
    if (const control::Node* named = control::find_node(view.model, text)) {
        return named->id;
    }
    const auto number = whole_number(text);
    return number && view.model.nodes.contains(NodeId(*number)) ? NodeId(*number) : NodeId{};
}

bool holds(const control::Members& members, NodeId id) {
    return std::count(members.voters.begin(), members.voters.end(), id) +
               std::count(members.learners.begin(), members.learners.end(), id) !=
           0;
}

Json node_json(const node::ClusterView& view, const control::Node& node) {
    const auto report = view.reports.find(node.id);
    const bool alive = report != view.reports.end();
    std::size_t replicas = 0;
    std::size_t leads = 0;
    for (const auto& [group, members] : view.model.groups) {
        replicas += holds(members, node.id) ? 1 : 0;
        const node::GroupReport* leading = node::leading(view.reports, group);
        leads += leading != nullptr && leading->leader == node.id ? 1 : 0;
    }
    Json roles = Json::array();
    if (node.roles.gateway) {
        roles.push_back("gateway");
    }
    if (node.roles.core) {
        roles.push_back("core");
    }
    Json json{{"id", node.id.value()},     {"name", node.name},
              {"address", node.address},   {"roles", roles},
              {"draining", node.draining}, {"alive", alive},
              {"replicas", replicas},      {"leads", leads}};
    // A hub without a cluster listens for no other node, and its stored address has port 0.
    json["has_links"] = node::split_address(node.address).second != 0;
    if (!node.zone.empty()) {
        json["zone"] = node.zone;
    }
    if (alive) {
        json["leaving"] = report->second.leaving;
        json["version"] = report->second.version;
        json["level"] = report->second.level;
        json["boot"] = report->second.boot;
        json["disk_low"] = report->second.disk_low;
        json["rules"] = report->second.rules_active;
    }
    return json;
}

// Effect: `json` says what part of the data and of the work the set has.
void add_share(const node::ClusterView& view, GroupId set, const node::GroupReport* leading,
               Json& json) {
    json["slots"] = view.model.slots.count(set);
    if (control::is_mirror(view.model, set)) {
        json["mirror_of"] = view.model.growth.split.parent.value();
    }
    if (leading == nullptr) {
        return;
    }
    json["load"] = leading->load / 1000.0;
    json["bytes"] = leading->bytes;
}

std::vector<GroupId> covered_by(const node::ClusterView& view, const node::GroupReport& partner) {
    std::vector<GroupId> sets;
    if (const auto leader = view.reports.find(partner.leader); leader != view.reports.end()) {
        for (const node::CoverReport& cover : leader->second.covers) {
            if (cover.partner == partner.group) {
                sets.push_back(cover.set);
            }
        }
    }
    return sets;
}

// A set as its leader reports it; without one as the control group knows it.
Json set_json(const node::ClusterView& view, GroupId group, const control::Members& known) {
    const node::GroupReport* leading = node::leading(view.reports, group);
    Json json{{"set", group.value()}, {"leader", leading == nullptr ? 0 : leading->leader.value()}};
    if (group != control::kControlGroup) {
        add_share(view, group, leading, json);
    }
    Json replicas = Json::array();
    if (leading == nullptr) {
        for (const NodeId id : known.voters) {
            replicas.push_back(Json{{"node", id.value()}, {"role", "voter"}});
        }
        json["replicas"] = replicas;
        return json;
    }
    json["level"] = leading->level;
    json["term"] = leading->term.value();
    json["commit_index"] = leading->commit.value();
    for (const node::MemberReport& member : leading->members) {
        const auto& learners = leading->learners;
        const bool learner = std::count(learners.begin(), learners.end(), member.id) != 0;
        const std::uint64_t lag =
            leading->last.value() - std::min(leading->last, member.match).value();
        replicas.push_back(Json{
            {"node", member.id.value()},
            {"role", member.id == leading->leader ? "leader" : (learner ? "learner" : "voter")},
            {"lag", lag},
            {"alive", member.heard},
            {"refilled", member.refilled}});
        if (const std::string why = node::why_cannot_lead(view, group, member.id);
            !why.empty() && member.id != leading->leader) {
            replicas.back()["against_leading"] = why;
        }
    }
    for (const GroupId covered : covered_by(view, *leading)) {
        json["covers"].push_back(covered.value());
    }
    json["replicas"] = replicas;
    return json;
}

std::string step_text(const node::ClusterView& view, const placement::Step& step) {
    const std::string name = name_of(view, step.node);
    const std::string group = group_text(step.group);
    switch (step.kind) {
        case placement::StepKind::kAddLearner:
            return group + ": " + name + " is to get a replica";
        case placement::StepKind::kPromote:
            return group + ": " + name + " has caught up and is to vote";
        case placement::StepKind::kRemove:
        case placement::StepKind::kRemoveLearner:
            return group + ": the replica of " + name + " is to go";
        case placement::StepKind::kTransfer:
            return group + ": " + name + " is to lead";
    }
    return "";
}

// Placement has no next step while the last one is being committed or recorded.
void add_unsettled(const node::ClusterView& view, Json& lines) {
    for (const control::SetZone& told : node::zones_to_record(view.model, view.reports)) {
        lines.push_back("the zone of " + name_of(view, told.node) + " is being recorded");
    }
    for (const control::SetMembers& told : node::to_record(view.model, view.reports)) {
        lines.push_back(group_text(told.group) + ": its members are being recorded");
    }
    for (const auto& [group, members] : view.model.groups) {
        const node::GroupReport* leading = node::leading(view.reports, group);
        if (leading != nullptr && !leading->settled) {
            lines.push_back(group_text(group) + ": its members are changing");
        }
    }
}

Json under_way(const node::ClusterView& view) {
    Json lines = Json::array();
    if (control::is_growing(view.model)) {
        lines.push_back(growth_line(node::growth_progress_of(view.model, view.reports)));
    }
    for (const placement::Step& step : view.under_way) {
        lines.push_back(step_text(view, step));
    }
    add_unsettled(view, lines);
    for (const auto& [group, members] : view.model.groups) {
        const node::GroupReport* leading = node::leading(view.reports, group);
        if (leading == nullptr) {
            continue;
        }
        for (const GroupId covered : covered_by(view, *leading)) {
            lines.push_back(group_text(group) +
                            (node::leading(view.reports, covered) == nullptr
                                 ? " covers "
                                 : " hands back what it has held for ") +
                            group_text(covered));
        }
        for (const node::MemberReport& member : leading->members) {
            if (member.heard && (member.refilled || !member.caught_up)) {
                const std::uint64_t lag =
                    leading->last.value() - std::min(leading->last, member.match).value();
                lines.push_back(group_text(group) + ": " + name_of(view, member.id) + " is " +
                                std::to_string(lag) + " entries behind" +
                                (member.refilled ? ", a snapshot is on its way" : ""));
            }
        }
    }
    return lines;
}

Json survival_json(const placement::FailureTolerance& survival) {
    Json zones = Json::array();
    for (const placement::ZoneFailureImpact& loss : survival.zones) {
        Json lost = Json::array();
        for (const GroupId group : loss.groups_losing_majority) {
            lost.push_back(group.value());
        }
        zones.push_back({{"zone", loss.zone}, {"survives", lost.empty()}, {"lost_sets", lost}});
    }
    return {{"nodes", survival.tolerated_node_failures}, {"zones", zones}};
}

// Null: none is under way.
Json upgrade_json(const node::UpgradeStatus& upgrade) {
    if (upgrade.stage == node::UpgradeStage::kNone) {
        return nullptr;
    }
    const char* stage = upgrade.stage == node::UpgradeStage::kReplacing ? "replacing"
                        : upgrade.stage == node::UpgradeStage::kReady   ? "ready"
                                                                        : "finishing";
    Json json{{"stage", stage}, {"level", upgrade.target_level}, {"waits_for", upgrade.waits_for}};
    if (upgrade.finish_in_ms) {
        json["finishes_in_s"] = (*upgrade.finish_in_ms + 999) / 1000;
    }
    return json;
}

// `notes`: for the audit log.
auto pass_on_answer(io::HttpResponder responder,
                    std::vector<std::pair<std::string, std::string>> notes) {
    return
        [to = std::move(responder), kept = std::move(notes)](const node::Answer& answer) mutable {
            io::HttpResponse response = answer.ok
                                            ? ok(Json{{"done", answer.message}})
                                            : error(answer.known ? kConflict : 503, answer.message);
            response.notes = std::move(kept);
            to.respond(std::move(response));
        };
}

std::string noted(const node::ClusterView& view, NodeId id) {
    return std::to_string(id.value()) + " " + name_of(view, id);
}

// The member "node" of a request: a name, or a number as text.
std::string node_named_in(JsonFields& body) {
    body.require("node");
    const JsonView* given = body.find("node");
    if (given != nullptr && given->number) {
        return std::to_string(*given->number);
    }
    if (given != nullptr && given->text.empty()) {
        body.refuse("node", "must be a name or a number");
    }
    return std::string(body.text("node"));
}

}  // namespace

ClusterApi::ClusterApi(io::Loop& loop, node::Node& node, Routes& routes)
    : loop_(loop), node_(node) {
    constexpr Right kSteer = changes(Area::kCluster);
    const auto use = [this](auto method) { return with_body(std::bind_front(method, this)); };
    // clang-format off
    routes.describe(kClusterDescriptions);
    routes.add("reference/cluster-api.md", {
        {"GET /v1/cluster", kReader, by(this, &ClusterApi::show), "Show the cluster",
         "{cluster! healthy!:bool level!:int nodes!:[{id!:int name!}] sets!:[{set!:int}] "
         "survives!:{nodes!:int zones!:[{zone! survives!:bool lost_sets!:[int]}]}}"},
        {"POST /v1/cluster/transfer", kSteer, use(&ClusterApi::transfer), "Move a leadership",
         "{done!}", "{set!:int node!:any}"},
        {"POST /v1/cluster/drain", kSteer, use(&ClusterApi::drain), "Drain a node", "{done!}",
         "{node!:any draining:bool}"},
        {"POST /v1/cluster/remove", kSteer, use(&ClusterApi::remove), "Remove a node",
         "{done!}", "{node!:any}"},
        {"POST /v1/cluster/move-address", kSteer, use(&ClusterApi::move_address),
         "Move a node's address", "{done!}", "{node!:any address!}"},
        {"POST /v1/cluster/finish-upgrade", kSteer, use(&ClusterApi::finish_upgrade),
         "Finish an upgrade", "{done!}", "{}"},
    });
    // clang-format on
    add_growth_routes(routes, node);
}

void ClusterApi::show(io::HttpResponder responder) {
    node_.view(loop_, [responder = std::move(responder)](const node::ClusterView& view) mutable {
        Json nodes = Json::array();
        for (const auto& [id, node] : view.model.nodes) {
            nodes.push_back(node_json(view, node));
        }
        Json sets = Json::array();
        for (const auto& [group, members] : view.model.groups) {
            sets.push_back(set_json(view, group, members));
        }
        const Json wrong = node::problems_of(view);
        const node::UpgradeStatus upgrade = node::upgrade_status_of(view.model, view.reports);
        responder.respond(ok(Json{{"cluster", view.name},
                                  {"asked", view.self.value()},
                                  {"control_leader", view.control_leader.value()},
                                  {"healthy", wrong.empty()},
                                  {"rules", view.model.active_rules},
                                  {"level", upgrade.level_in_force},
                                  {"upgrade", upgrade_json(upgrade)},
                                  {"replicas", view.model.voters_per_set},
                                  {"nodes", nodes},
                                  {"sets", sets},
                                  {"survives", survival_json(node::survival_of(view))},
                                  {"under_way", under_way(view)},
                                  {"problems", wrong}}));
    });
}

template <typename Then>
void ClusterApi::with_node(Call& call, const JsonFields& body, const std::string& name, Then then) {
    if (refuse_problem(body, call.responder)) {
        return;
    }
    node_.view(loop_, [name, then, responder = std::move(call.responder)](
                          const node::ClusterView& view) mutable {
        if (const NodeId id = find(view, name)) {
            then(view, id, std::move(responder));
        } else {
            responder.respond(error(404, "no such node"));
        }
    });
}

void ClusterApi::transfer(Call& call, JsonFields& body) {
    body.require("set");
    const GroupId group(body.number("set", 0, control::kSetIdMax).value_or(0));
    const std::string name = node_named_in(body);
    with_node(call, body, name, [this, group](const auto& view, NodeId id, io::HttpResponder to) {
        node_.transfer(
            loop_, group, id,
            pass_on_answer(std::move(to), {{"set", group_text(group)}, {"to", noted(view, id)}}));
    });
}

void ClusterApi::drain(Call& call, JsonFields& body) {
    const std::string name = node_named_in(body);
    const bool drains = !body.names("draining") || body.flag("draining");
    with_node(call, body, name, [this, drains](const auto& view, NodeId id, io::HttpResponder to) {
        node_.propose(
            loop_, control::DrainNode{id, drains},
            pass_on_answer(std::move(to),
                           {{"node", noted(view, id)}, {"draining", drains ? "true" : "false"}}));
    });
}

void ClusterApi::move_address(Call& call, JsonFields& body) {
    const std::string name = node_named_in(body);
    const std::string address(body.text("address"));
    if (node::split_address(address).second == 0) {
        body.refuse("address", "must be ADDRESS:PORT where the other nodes can reach it, for example 10.0.0.3:7000");
    }
    with_node(call, body, name,
              [this, address](const auto& view, NodeId id, io::HttpResponder responder) {
                  // One that does not answer may have moved, too.
                  for (const auto& [other, node] : view.model.nodes) {
                      if (other != id && node.address == address && view.reports.contains(other)) {
                          responder.respond(error(kConflict, node.name + " is at this address"));
                          return;
                      }
                  }
                  const std::string& before = view.model.nodes.at(id).address;
                  node_.propose(loop_, control::UpdateNode{id, address},
                                pass_on_answer(std::move(responder), {{"node", noted(view, id)},
                                                                      {"address", address},
                                                                      {"before", before}}));
              });
}

void ClusterApi::finish_upgrade(Call& call, JsonFields& /*body*/) {
    node_.view(loop_, [this, responder =
                                 std::move(call.responder)](const node::ClusterView& view) mutable {
        const node::UpgradeStatus upgrade = node::upgrade_status_of(view.model, view.reports);
        if (upgrade.stage == node::UpgradeStage::kReplacing) {
            std::string why = "level " + std::to_string(upgrade.target_level) + " needs every node";
            for (const std::string& line : upgrade.waits_for) {
                why += "; " + line;
            }
            responder.respond(error(kConflict, why));
        } else if (upgrade.stage != node::UpgradeStage::kReady) {
            responder.respond(ok(Json{{"done", "it is decided already"}}));
        } else {
            node_.propose(
                loop_, control::RaiseLevel{upgrade.target_level, false},
                pass_on_answer(std::move(responder), {{"level", std::to_string(upgrade.target_level)}}));
        }
    });
}

void ClusterApi::remove(Call& call, JsonFields& body) {
    const std::string name = node_named_in(body);
    with_node(call, body, name, [this](const auto& view, NodeId id, io::HttpResponder responder) {
        node_.propose(loop_, control::RemoveNode{id},
                      pass_on_answer(std::move(responder), {{"node", noted(view, id)}}));
    });
}

}  // namespace causeway::api
