#include "gateway/program/serve/api/probes.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "cluster/members/problems.h"
#include "gateway/http/json_body.h"
#include "gateway/http/patience.h"
#include "gateway/program/serve/api/descriptions.h"

namespace causeway::root {
namespace {

io::HttpResponse alive_answer() { return api::ok({{"status", "alive"}}); }

io::HttpResponse ready_answer(const std::vector<std::string>& waits_for) {
    return api::ok(
        {{"status", waits_for.empty() ? "ready" : "not ready"}, {"waits_for", waits_for}},
        waits_for.empty() ? 200 : 503);
}

// A low disk is not among these: clients must still be able to fetch what fills it.
std::vector<std::string> hindrances_of(const node::NodeStatus& status, bool attached) {
    if (!status.founding.empty()) {
        return {status.founding};
    }
    if (status.stands_by) {
        return {"this campus stands by, and the other one serves"};
    }
    std::vector<std::string> lines;
    for (const node::SetStatus& set : status.sets) {
        if (!set.leader) {
            lines.push_back(node::group_text(set.set) + " has no leader that this node hears");
        } else if (set.stuck) {
            lines.push_back(node::group_text(set.set) + " applies none of the entries that wait");
        }
    }
    if (lines.empty() && !attached) {
        lines.emplace_back("this node does not reach the leader of every set");
    }
    return lines;
}

enum class Strictness : std::uint8_t { kNone, kOnce, kAlways };

class Probes {
public:
    Probes(io::Loop& loop, node::Node& node, net::Gateway& gateway, const ApiServer& api,
           Withdrawn withdrawn)
        : loop_(loop),
          node_(node),
          gateway_(gateway),
          api_(api),
          withdrawn_(std::move(withdrawn)) {}

    // The answer goes through the core loop and every gateway loop, so none comes if one hangs.
    void live(io::HttpResponder responder) {
        node_.ping([this, responder = std::move(responder)]() mutable {
            loop_.post([this, responder = std::move(responder)]() mutable {
                gateway_.status(
                    loop_, [responder = std::move(responder)](const net::ShardStatus&) mutable {
                        responder.respond(alive_answer());
                    });
            });
        });
    }

    void ready(api::Call& call) {
        const std::string strict = call.request.query_value("strict").value_or("false");
        if (!strict.empty() && strict != "true" && strict != "once" && strict != "false") {
            call.responder.respond(api::error(400, "strict must be true, once or false"));
            return;
        }
        if (const std::string why = withdrawn_(); !why.empty()) {
            call.responder.respond(ready_answer({why}));
            return;
        }
        const bool is_lenient = strict == "once" ? was_strictly_ready_ : strict == "false";
        check(is_lenient         ? Strictness::kNone
              : strict == "once" ? Strictness::kOnce
                                 : Strictness::kAlways,
              [to = std::move(call.responder)](const std::vector<std::string>& lines) mutable {
                  to.respond(ready_answer(lines));
              });
    }

    void check(Strictness strictness, TakeHindrances take) {
        gateway_.status(loop_, [this, strictness,
                                take = std::move(take)](const net::ShardStatus& shards) mutable {
            const bool attached = shards.unavailable == 0 && api_.available();
            node_.status(loop_, [this, strictness, attached,
                                 take = std::move(take)](node::NodeStatus status) mutable {
                judge(std::move(status), attached, strictness, std::move(take));
            });
        });
    }

private:
    void judge(node::NodeStatus status, bool attached, Strictness strictness, TakeHindrances take) {
        const bool strict = strictness != Strictness::kNone;
        auto lines = hindrances_of(status, attached || api_.awaits_control_group());
        if (lines.empty() && api_.awaits_control_group()) {
            lines.emplace_back("this node has yet to catch up with the control group");
        }
        if (api_.awaits_bootstrap()) {
            lines.emplace_back("the hub has yet to take the logins of bootstrap_file");
        }
        const bool may_excuse = !strict && status.founding.empty() && !status.stands_by &&
                                !api_.awaits_control_group() && !api_.awaits_bootstrap();
        if (lines.empty() ? !strict && caught_up_ : !may_excuse) {
            take(lines);
            return;
        }
        node_.stored_view(
            loop_, [this, strict, strictness, status = std::move(status), lines = std::move(lines),
                    take = std::move(take)](const node::ClusterView& view) mutable {
                if (lines.empty() || is_as_good_as_any(view, status.sets)) {
                    const bool keeps_up = strict ? is_whole_ : caught_up_;
                    lines = keeps_up ? std::vector<std::string>()
                                     : arrears_of(view, status.peers, strict);
                    caught_up_ = caught_up_ || lines.empty();
                    if (strict && lines.empty()) {
                        lines = lacks_of(view, strictness == Strictness::kOnce);
                        is_whole_ = lines.empty();
                    }
                    was_strictly_ready_ = was_strictly_ready_ || (strict && lines.empty());
                }
                take(lines);
            });
    }

    io::Loop& loop_;
    node::Node& node_;
    net::Gateway& gateway_;
    const ApiServer& api_;
    Withdrawn withdrawn_;
    // Once since the start is enough: a replica that lags under load must not cost its clients.
    bool caught_up_ = false;
    bool was_strictly_ready_ = false;
    bool is_whole_ = false;  // It has caught up since it last lacked a replica or room.
};

}  // namespace

CheckReadiness add_probes(io::Loop& loop, api::Routes& routes, node::Node& node,
                          net::Gateway& gateway, const ApiServer& api, Withdrawn withdrawn) {
    const auto probes = std::make_shared<Probes>(loop, node, gateway, api, std::move(withdrawn));
    const api::Handler ready = api::with_patience(
        loop, api::kProbePatienceMs, ready_answer({"a thread of this node does not answer"}),
        api::by(probes, &Probes::ready));
    // clang-format off
    routes.describe(kProbeDescriptions);
    routes.add("reference/monitoring-api.md", {
        {"GET /livez", api::kAnybody, api::by(probes, &Probes::live), "Probe life", "{status!}"},
        {"GET /readyz?strict:true|once|false", api::kAnybody, ready, "Probe readiness",
         "{status! waits_for!:[text]}"},
    });
    // clang-format on
    return std::bind_front(&Probes::check, probes, Strictness::kNone);
}

io::HttpResponse answer_before_start(const io::HttpRequest& request, const std::string& why) {
    return request.path == "/livez"    ? alive_answer()
           : request.path == "/readyz" ? ready_answer({why})
                                       : api::error(503, why);
}

std::vector<std::string> arrears_of(const node::ClusterView& view,
                                    const std::vector<node::PeerLink>& links, bool strict) {
    std::vector<std::string> lines;
    for (const auto& [group, members] : view.model.groups) {
        if (control::is_mirror(view.model, group)) {
            continue;
        }
        const node::GroupReport* leader = node::leading(view.reports, group);
        if (leader == nullptr) {
            if (strict) {
                lines.push_back(node::group_text(group) + " has no leader that answers");
            }
            continue;
        }
        for (const node::MemberReport& member : leader->members) {
            if (member.id == view.self && !(member.heard && member.caught_up)) {
                lines.push_back("this node's replica of " + node::group_text(group) +
                                " is catching up");
            }
        }
    }
    // A node that runs may still have this one's former address from its resolver.
    for (const node::PeerLink& link : links) {
        const auto peer = view.model.nodes.find(link.node);
        if (link.out && !link.in && peer != view.model.nodes.end() && peer->second.roles.core) {
            lines.push_back(link.name + " has not found this node yet");
        }
    }
    return lines;
}

std::vector<std::string> lacks_of(const node::ClusterView& view, bool excuses_full_cluster) {
    std::vector<std::string> lines;
    for (const auto& [group, members] : view.model.groups) {
        const node::GroupReport* leader = node::leading(view.reports, group);
        if (leader == nullptr || control::is_mirror(view.model, group) ||
            std::ranges::count(leader->voters, view.self) == 0) {
            continue;
        }
        const node::GroupReport* own = node::replica_of(view.reports, view.self, group);
        const auto seen = std::ranges::find(leader->members, view.self, &node::MemberReport::id);
        if (own == nullptr || !own->applied || (seen != leader->members.end() && seen->refilled)) {
            lines.push_back("this node's replica of " + node::group_text(group) +
                            " is being refilled");
        }
    }
    const bool some_have_room = std::ranges::any_of(view.reports, [&view](const auto& report) {
        const auto member = view.model.nodes.find(report.first);
        return member != view.model.nodes.end() && member->second.roles.core &&
               !report.second.disk_low;
    });
    const auto own = view.reports.find(view.self);
    if (own != view.reports.end() && own->second.disk_low &&
        (some_have_room || !excuses_full_cluster)) {
        lines.emplace_back("this node is low on disk space");
    }
    return lines;
}

// Nodes that this one does not hear may be serving the sets that it lacks. They can be better only
// if they are the majority, and have more of the sets.
bool is_as_good_as_any(const node::ClusterView& view, const std::vector<node::SetStatus>& sets) {
    std::size_t served = 0;
    for (const node::SetStatus& set : sets) {
        const node::GroupReport* leader = node::leading(view.reports, set.set);
        if (set.leader && !set.stuck) {
            ++served;
        } else if (leader != nullptr && leader->delay.stuck_ms < node::kTroubleMs) {
            return false;
        }
    }
    std::size_t cores = 0;
    std::size_t heard = 0;
    for (const auto& [id, member] : view.model.nodes) {
        cores += member.roles.core ? 1 : 0;
        heard += member.roles.core && view.reports.contains(id) ? 1 : 0;
    }
    return served != 0 && served < sets.size() && (2 * served >= sets.size() || 2 * heard >= cores);
}

}  // namespace causeway::root
