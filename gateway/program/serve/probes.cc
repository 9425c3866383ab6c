#include "gateway/program/serve/probes.h"

#include <memory>
#include <utility>

#include "cluster/members/problems.h"
#include "gateway/clients/http/json_body.h"
#include "gateway/clients/http/patience.h"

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

class Probes {
public:
    Probes(io::Loop& loop, node::Node& node, net::Gateway& gateway, const ApiServer& api)
        : loop_(loop), node_(node), gateway_(gateway), api_(api) {}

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

    void ready(io::HttpResponder responder) {
        gateway_.status(loop_, [this, responder = std::move(responder)](
                                   const net::ShardStatus& shards) mutable {
            const bool attached = shards.unavailable == 0 && api_.available();
            node_.status(loop_, [this, attached, responder = std::move(responder)](
                                    const node::NodeStatus& status) mutable {
                const auto lines = hindrances_of(status, attached);
                if (!lines.empty() || caught_up_) {
                    responder.respond(ready_answer(lines));
                } else {
                    ask_leaders(status.peers, std::move(responder));
                }
            });
        });
    }

private:
    void ask_leaders(std::vector<node::PeerLink> links, io::HttpResponder responder) {
        node_.view(loop_, [this, links = std::move(links), responder = std::move(responder)](
                              const node::ClusterView& view) mutable {
            const auto lines = arrears_of(view, links);
            caught_up_ = caught_up_ || lines.empty();
            responder.respond(ready_answer(lines));
        });
    }

    io::Loop& loop_;
    node::Node& node_;
    net::Gateway& gateway_;
    const ApiServer& api_;
    // Once since the start is enough: a replica that lags under load must not cost its clients.
    bool caught_up_ = false;
};

}  // namespace

void add_probes(io::Loop& loop, api::Routes& routes, node::Node& node, net::Gateway& gateway,
                const ApiServer& api) {
    const auto probes = std::make_shared<Probes>(loop, node, gateway, api);
    const api::Handler ready = api::with_patience(
        loop, api::kProbePatienceMs, ready_answer({"a thread of this node does not answer"}),
        api::by(probes, &Probes::ready));
    // clang-format off
    routes.add("api.md", {
        {"GET /livez", api::kAnybody, api::by(probes, &Probes::live), "Probe life", "{status!}"},
        {"GET /readyz", api::kAnybody, ready, "Probe readiness", "{status! waits_for!:[text]}"},
    });
    // clang-format on
}

io::HttpResponse answer_before_start(const io::HttpRequest& request, const std::string& why) {
    return request.path == "/livez"    ? alive_answer()
           : request.path == "/readyz" ? ready_answer({why})
                                       : api::error(503, why);
}

std::vector<std::string> arrears_of(const node::ClusterView& view,
                                    const std::vector<node::PeerLink>& links) {
    std::vector<std::string> lines;
    for (const auto& [group, members] : view.model.groups) {
        if (control::is_mirror(view.model, group)) {
            continue;
        }
        const node::GroupReport* leader = node::leading(view.reports, group);
        if (leader == nullptr) {
            lines.push_back(node::group_text(group) + " has no leader that answers");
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

}  // namespace causeway::root
