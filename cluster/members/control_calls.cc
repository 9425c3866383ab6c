// Calls between nodes about the cluster, and the requests of operators. The methods, each with its
// body and answer, are in docs/formats/control.md.
#include <algorithm>
#include <utility>

#include "cluster/control/archives.h"
#include "cluster/control/growth.h"
#include "cluster/members/admission.h"
#include "cluster/members/auto_spread.h"
#include "cluster/members/control.h"
#include "core/base/gather.h"

namespace causeway::control {

void fields(auto& a, flat::Is<Outcome> auto& v) {
    a.field(1, "code", v.code);
    a.field(2, "node", v.node);
    a.field(3, "version", v.version);
}

}  // namespace causeway::control

namespace causeway::node {
namespace {

constexpr MonoMs kAnswerMs = 1'000;
constexpr MonoMs kProposeMs = 5'000;
constexpr std::size_t kForwardedMax = 256;

Answer refuse(std::string why) { return Answer{false, true, {}, std::move(why)}; }

Answer answer_of(const control::Outcome& outcome) {
    const bool ok = outcome.code == control::Code::kOk;
    return Answer{ok, true, outcome, std::string(control::text_of(outcome.code))};
}

}  // namespace

// --- commands ----------------------------------------------------------------------------------

void Control::propose(const control::Command& command, Answered answered) {
    if (founding_.is_rejected_by_cluster()) {
        answered(refuse(founding_.why_not_in_cluster()));
        return;
    }
    if (proposals_.size() >= kForwardedMax) {
        answered(refuse("too many requests wait for the control group"));
        return;
    }
    const std::uint64_t id = next_proposal_++;
    proposals_.emplace(id, Proposal{command, std::move(answered), now() + kProposeMs, 0});
    try_proposal(id);
}

void Control::try_proposals() {
    std::vector<std::uint64_t> waiting;
    std::vector<std::uint64_t> over;
    for (const auto& [id, proposal] : proposals_) {
        if (proposal.until <= now()) {
            over.push_back(id);
        } else if (proposal.again_at <= now()) {
            waiting.push_back(id);
        }
    }
    for (const std::uint64_t id : over) {
        finish(id, Answer{false,
                          false,
                          {},
                          "the control group has no leader, or does not answer: whether this took "
                          "effect is not known"});
    }
    for (const std::uint64_t id : waiting) {
        try_proposal(id);
    }
}

// A command applied twice changes nothing the second time, so one whose fate is not known is
// proposed again.
void Control::try_proposal(std::uint64_t id) {
    const auto found = proposals_.find(id);
    if (found == proposals_.end()) {
        return;
    }
    Proposal& proposal = found->second;
    if (group_.serving()) {
        proposal.again_at = proposal.until;
        decide(proposal.command, [this, id](const std::optional<control::Outcome>& outcome) {
            if (outcome) {
                finish(id, answer_of(*outcome));
            } else if (const auto again = proposals_.find(id); again != proposals_.end()) {
                again->second.again_at = 0;
            }
        });
        return;
    }
    const NodeId to = leader();
    if (!to) {
        return;
    }
    // The answer to an earlier try still counts: on slow disks each takes longer than this.
    proposal.again_at = now() + (kAnswerMs * 2);
    calls_.call(to, "propose", control::encode(proposal.command), kProposeMs,
                [this, id](bool ok, std::string_view body) {
                    control::Outcome outcome;
                    const auto again = proposals_.find(id);
                    if (ok && control::read_tagged(body, outcome)) {
                        finish(id, answer_of(outcome));
                    } else if (again != proposals_.end()) {
                        again->second.again_at = 0;
                    }
                });
}

void Control::finish(std::uint64_t id, Answer answer) {
    auto proposal = proposals_.extract(id);
    if (proposal) {
        proposal.mapped().answered(std::move(answer));
    }
}

// --- steps -------------------------------------------------------------------------------------

namespace {

// On the loop that has the replica. `held`: null if there is none.
Answer perform_order(const Order& order, replica::Replica* held,
                     const std::function<bool(NodeId)>& hears) {
    if (held == nullptr || !held->raft().leads()) {
        return refuse("this node does not lead the set");
    }
    replica::Replica& replica = *held;
    const GroupReport report = report_of(order.step.group, replica, hears);
    if (order.step.kind == placement::StepKind::kTransfer) {
        if (order.step.node == replica.raft().id()) {
            return Answer{true, true, {}, "it leads already"};
        }
        const auto member =
            std::find_if(report.members.begin(), report.members.end(),
                         [&](const auto& one) { return one.id == order.step.node; });
        if (member == report.members.end() || !member->heard || !member->caught_up) {
            return refuse("the node is no voter of the set that is alive and close to its end");
        }
        return replica.transfer_leadership(order.step.node)
                   ? Answer{true, true, {}, "asked"}
                   : refuse("the node cannot take over now");
    }
    if (report.term != order.term || report.configuration_at != order.configuration_at) {
        return refuse("things have changed since");
    }
    const auto to = configuration_after(report, order.step);
    if (!to) {
        return refuse("after this change no majority of the set would be alive");
    }
    return replica.propose_configuration(*to) ? Answer{true, true, {}, "proposed"}
                                              : refuse("another change is under way");
}

}  // namespace

// On the leader of the order's group.
void Control::perform(const Order& order, Answered answered) {
    if (order.step.group == control::kControlGroup) {
        answered(perform_order(order, group_.replica(), core_.heard_now()));
        return;
    }
    const auto on_lane = [order, hears = core_.heard_now()](Lane& lane) {
        SetReplica* set = lane.find_set(order.step.group);
        return perform_order(order, set != nullptr ? &set->replica() : nullptr, hears);
    };
    core_.ask_lane(order.step.group, on_lane, std::move(answered));
}

void Control::transfer(GroupId group, NodeId to, Answered answered) {
    if (!model().groups.contains(group)) {
        answered(refuse(std::string(control::text_of(control::Code::kUnknownGroup))));
        return;
    }
    if (!model().nodes.contains(to)) {
        answered(refuse(std::string(control::text_of(control::Code::kUnknownNode))));
        return;
    }
    const NodeId leads = group == control::kControlGroup ? leader() : core_.leader_of(group).node;
    Order order{leads, {}, {}, {group, placement::StepKind::kTransfer, to}};
    if (!leads) {
        answered(refuse("the set has no leader now"));
    } else if (leads == options_.self) {
        perform(order, std::move(answered));
    } else {
        calls_.call(
            leads, "order", encode(order), kAnswerMs,
            [answered = std::move(answered)](bool ok, std::string_view body) mutable {
                const bool known = ok || !body.empty();
                answered(Answer{
                    ok, known, {}, known ? std::string(body) : "its leader does not answer"});
            });
    }
}

// --- ways to other nodes -----------------------------------------------------------------------

bool Control::links_to(NodeId peer) const {
    const auto is_core = [this](NodeId id, bool if_unknown) {
        const auto node = model().nodes.find(id);
        return node == model().nodes.end() ? if_unknown : node->second.roles.core;
    };
    return is_core(options_.self, options_.roles.core) || is_core(peer, true);
}

// By way of the leader if possible, which has been in touch with every node for a while.
NodeId Control::way_to(NodeId node) const {
    if (links_to(node)) {
        return node;
    }
    if (leader() && core_.hears(leader())) {
        return leader();
    }
    for (const auto& [id, other] : model().nodes) {
        if (other.roles.core && core_.hears(id)) {
            return id;
        }
    }
    return node;
}

// The leader may have joined while this node was away. Then its links are refused here until
// another node tells of it. One is asked each second, and all in turn.
void Control::look_for_state() {
    if (now() < looking_.next_at) {
        return;
    }
    const auto next = looking_.pinged.upper_bound(looking_.asked);
    const NodeId to = next == looking_.pinged.end() ? *looking_.pinged.begin() : *next;
    looking_ = Looking{{}, to, now() + kAnswerMs};
    calls_.call(to, "report", "", kAnswerMs, [this, to](bool ok, std::string_view body) {
        const auto report = ok ? decode_report_of(to, body) : std::nullopt;
        if (report && !leader() && report->control_applied > model().applied) {
            fetch(to);
        }
    });
}

// --- the view ----------------------------------------------------------------------------------

void Control::view(absl::AnyInvocable<void(ClusterView)> take) {
    const auto all =
        gather<ClusterView>(1, [this, told = std::move(take)](ClusterView view) mutable {
            view.self = options_.self;
            view.name = options_.cluster;
            view.hot_load = options_.hot_load;
            view.model = model();
            view.control_leader = leader();
            view.founding = awaits_rise() ? std::string(kAwaitsRise) : founding_.why_not_in_cluster();
            for (const Order& order : steps(view.model, view.reports)) {
                view.under_way.push_back(order.step);
            }
            told(std::move(view));
        });
    for (const auto& [id, node] : model().nodes) {
        if (id == options_.self || !core_.hears(way_to(id))) {
            continue;
        }
        all->expect_another();
        calls_.call(id, "report", "", kAnswerMs,
                    [all, id = id](bool ok, std::string_view body) {
                        auto report = ok ? decode_report_of(id, body) : std::nullopt;
                        if (report) {
                            all->whole.reports.emplace(id, std::move(*report));
                        }
                        all->arrive();
                    });
    }
    own_report([all](NodeReport own) {
        const NodeId self = own.id;
        all->whole.reports.emplace(self, std::move(own));
        all->arrive();
    });
}

void Control::ask_nodes(const std::string& question,
                        absl::AnyInvocable<void(std::vector<NodeAnswer>)> take) {
    const auto all = gather<std::vector<NodeAnswer>>(1, std::move(take));
    for (const auto& [id, node] : model().nodes) {
        if (id == options_.self) {
            continue;
        }
        const std::size_t at = all->whole.size();
        all->whole.push_back(NodeAnswer{id, node.name, std::nullopt, false});
        if (!core_.hears(way_to(id))) {
            continue;
        }
        all->expect_another();
        calls_.call(id, std::string(kAskMethod), question, kAnswerMs,
                    [all, at](bool ok, std::string_view body) {
                        if (ok) {
                            all->whole[at].text = std::string(body);
                        }
                        all->whole[at].refuses = !ok && !body.empty();
                        all->arrive();
                    });
    }
    all->arrive();
}

// --- calls of other nodes ----------------------------------------------------------------------

void Control::reply(std::uint64_t connection, std::uint64_t id, const Answer& answer) {
    control_.reply(connection, wire::Reply{id, answer.ok, answer.message});
}

void Control::on_call(std::uint64_t connection, NodeId from, std::string_view name,
                      std::uint64_t uuid, const wire::Call& call) {
    if (!from) {
        if (call.method == "join") {
            on_join(connection, name, uuid, call);
        } else {
            reply(connection, call.id, refuse("a node that is no member may only join"));
        }
    } else if (!belongs(from, uuid)) {
        reply(connection, call.id, refuse("this node is another one by now"));
    } else if (call.method == "report") {
        own_report([this, connection, id = call.id](const NodeReport& own) {
            control_.reply(connection, wire::Reply{id, true, encode(own)});
        });
    } else if (call.method == "state") {
        control_.reply(connection, wire::Reply{call.id, true, group_.newest().snapshot()});
    } else if (call.method == kClusterExistsMethod) {
        founding_.on_cluster_exists(from);
        control_.reply(connection, wire::Reply{call.id, true, ""});
    } else if (call.method == kRelayMethod) {
        calls_.relay(
            call.body, [this](NodeId to) { return to != options_.self && core_.hears(to); },
            [this, connection, id = call.id](bool ok, std::string_view body) {
                control_.reply(connection, wire::Reply{id, ok, std::string(body)});
            });
    } else if (call.method == "await") {
        on_await(connection, from, call);
    } else if (call.method == "order") {
        const auto order = decode_order(call.body);
        const auto answered = [this, connection, id = call.id](const Answer& answer) {
            reply(connection, id, answer);
        };
        order ? perform(*order, answered) : answered(refuse("a malformed order"));
    } else if (call.method == kSplitMethod) {
        on_split(connection, call);
    } else if (call.method == kSpreadMethod) {
        propose_spread_prefix(core_, model(), std::string(call.body));
        control_.reply(connection, wire::Reply{call.id, true, ""});
    } else if (call.method == "propose") {
        auto command = control::decode_command(call.body);
        if (!command || !group_.serving()) {
            reply(connection, call.id, refuse(command ? "not the leader" : "a malformed command"));
            return;
        }
        decide(*command, [this, connection,
                          id = call.id](const std::optional<control::Outcome>& outcome) {
            control_.reply(connection,
                           wire::Reply{id, outcome.has_value(),
                                       outcome ? control::encode_tagged(*outcome) : "not known"});
        });
    } else {
        reply(connection, call.id, refuse("no such method: " + call.method));
    }
}

// The certificate says the name, the handshake the data directory; the body may not differ.
void Control::on_join(std::uint64_t connection, std::string_view name, std::uint64_t uuid,
                      const wire::Call& call) {
    auto command = control::decode_command(call.body);
    const auto* add = command ? std::get_if<control::AddNode>(&*command) : nullptr;
    if (add == nullptr || add->node.name != name || add->node.uuid != uuid_text(uuid)) {
        reply(connection, call.id, refuse("it says another name than its certificate"));
        return;
    }
    if (model().cluster_id.empty()) {  // the answer must say how many sets there are
        reply(connection, call.id, refuse(founding_.why_not_in_cluster()));
        return;
    }
    propose(*command, [this, connection, id = call.id](const Answer& answer) {
        if (!answer.ok) {
            reply(connection, id, answer);
            return;
        }
        const JoinAdmission admission{answer.outcome.node, group_.newest()};
        control_.reply(connection, wire::Reply{id, true, encode(admission)});
    });
}

}  // namespace causeway::node
