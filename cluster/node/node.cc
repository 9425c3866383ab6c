#include "cluster/node/node.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "cluster/members/sealed_control.h"
#include "cluster/node/lane_outbox.h"
#include "cluster/node/on_loop.h"
#include "cluster/node/runtime.h"
#include "core/state/table/queue_survey.h"

namespace causeway::node {

Node::Node(std::unique_ptr<Runtime> runtime) : runtime_(std::move(runtime)) {}
Node::~Node() = default;

tl::expected<std::unique_ptr<Node>, OpenError> Node::open(NodeOptions options, Clock& clock,
                                                          const Routers& routers, Fatal fatal) {
    if (!options.keys) {
        options.keys = std::make_shared<keyring::Keyring>();
    }
    auto data = std::make_unique<DataDirectory>(std::move(options), std::move(fatal));
    if (const OpenResult opened = data->open(); !opened) {
        data->stop_writing();
        return tl::unexpected(opened.error());
    }
    auto runtime = std::make_unique<Runtime>(std::move(data), clock, routers);
    if (const OpenResult started = runtime->start(); !started) {
        return tl::unexpected(started.error());
    }
    return std::unique_ptr<Node>(new Node(std::move(runtime)));
}

void Node::stop() { runtime_->stop(); }

Clock& Node::clock() const { return runtime_->host.core().clock(); }
std::uint64_t Node::id() const { return runtime_->data.identity().id; }
NodeId Node::self() const { return runtime_->data.options().self; }
const keyring::Keyring& Node::keys() const { return *runtime_->data.options().keys; }
std::vector<GroupId> Node::sets() const { return runtime_->lanes.sets().slots()->sets(); }
SlotMap Node::slots() const { return *runtime_->lanes.sets().slots(); }
std::size_t Node::lanes() const { return runtime_->lanes.options().lanes; }
std::size_t Node::lane_of(GroupId set) const { return runtime_->lanes.options().lane_of(set); }

// --- access for gateway and sink loops ---------------------------------------------------------

std::unique_ptr<Submitter> Node::link(io::Loop& loop, SubmitterEvents& events) {
    Runtime& parts = *runtime_;
    StreamsOptions options;
    options.boot = parts.data.identity().boot;
    options.batcher.beat_ms = parts.data.options().batch_ms;
    options.slots = slots();
    options.sets = options.slots.sets();
    auto link = parts.loops.add_loop([&](wire::LoopId id) {
        options.loop = id;
        return std::make_unique<GatewayLink>(
            loop, options, events,
            [&parts](FrameFromLoop message) { parts.lanes.route_frame_to_set(std::move(message)); },
            [&parts] { parts.lanes.wake_apply_threads(); });
    });
    parts.lanes.to_core([id = options.loop](Core& core) { core.on_new_loop(id); });
    parts.watch_model(
        [&parts, id = options.loop, last = ClientRedirect{}](const SharedModel& model) mutable {
            if (ClientRedirect now = campus::client_redirect_of(model->campus);
                now.server_reference != last.server_reference) {
                last = now;
                parts.loops.send_to_loop(id, std::move(now));
            }
        });
    parts.watch_model(
        [&parts, id = options.loop, last = std::size_t{0}](const SharedModel& model) mutable {
            const auto gateways = static_cast<std::size_t>(std::ranges::count_if(
                model->nodes, [](const auto& node) { return node.second.roles.gateway; }));
            if (std::exchange(last, gateways) != gateways) {
                parts.loops.send_to_loop(id, GatewayCount{gateways});
            }
        });
    return link;
}

std::unique_ptr<Outbox> Node::outbox(io::Loop& loop, GroupId set) {
    return std::make_unique<LaneOutbox>(loop, runtime_->lanes.host_of(set), set);
}

void Node::declare_queues(const std::vector<QueueDeclaration>& queues) {
    runtime_->lanes.to_core([queues](Core& core) {
        core.tell_lanes([queues](Lane& lane) {
            lane.view().declared_queues = queues;
            for (const auto& [id, held] : lane.sets()) {
                if (auto* leadership = held->leadership()) {
                    leadership->config_proposer.propose_declared_queues();
                }
            }
        });
    });
}

void Node::announce(const std::shared_ptr<const std::vector<AlarmAnnouncement>>& all) {
    for (const auto& host : runtime_->lanes.hosts()) {
        host->post([all, owners = runtime_->lanes.sets().slots()](Lane& lane) {
            for (const AlarmAnnouncement& one : *all) {
                // A topic that a split may have moved is announced once the new slots are known.
                SetReplica* set = lane.find_set(owners->set_of(one.topic));
                if (set != nullptr &&
                    (!set->split().divided || owners->count(set->split().child) != 0)) {
                    if (auto* leadership = set->leadership()) {
                        leadership->config_proposer.propose_alarm_if_newer(
                            {one.sequence_number, one.cleared, one.topic, one.body});
                    }
                }
            }
        });
    }
}

void Node::watch_queues(io::Loop& loop, std::shared_ptr<const std::atomic<std::size_t>> waiters,
                        absl::AnyInvocable<void(const std::vector<std::string>&)> ready) {
    runtime_->loops.watch_queues(std::move(waiters), each_call_on_loop(loop, std::move(ready)));
}

void Node::set_link_contexts(std::shared_ptr<ssl_ctx_st> server, std::shared_ptr<ssl_ctx_st> client,
                             bool again) {
    runtime_->loop.post([this, server = std::move(server), client = std::move(client), again] {
        if (link::Links* links = runtime_->host.peers().links()) {
            links->set_contexts(server, client, again);
        }
    });
}

void Node::set_campus_contexts(std::shared_ptr<ssl_ctx_st> server,
                               std::shared_ptr<ssl_ctx_st> client, bool again) {
    if (CampusLink* link = runtime_->campus.link()) {
        link->set_tls_contexts(std::move(server), std::move(client), again);
    }
}

// --- status ------------------------------------------------------------------------------------

void Node::ping(io::Task done) {
    auto ask_links = [this, done = std::move(done)](const std::vector<int>&) mutable {
        link::Links* links = runtime_->host.peers().links();
        links != nullptr ? links->ping(std::move(done)) : done();
    };
    runtime_->lanes.to_core([then = std::move(ask_links)](Core& core) mutable {
        core.ask_lanes([](Lane&) { return 0; }, std::move(then));
    });
}

std::uint64_t Node::apply_pulse(std::size_t lane) {
    const auto& hosts = runtime_->lanes.hosts();
    return hosts[hosts[lane]->has_threads() ? lane : 0]->apply_thread().pulse() +
           runtime_->data.store().pulse();
}

void Node::status(io::Loop& loop, absl::AnyInvocable<void(NodeStatus)> take) {
    runtime_->loop.post([this, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->queries.collect_status(std::move(answer));
    });
}

void Node::queues(io::Loop& loop, absl::AnyInvocable<void(std::vector<SetQueues>)> take) {
    runtime_->loop.post([this, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->queries.collect_queues(std::move(answer));
    });
}

void Node::vitals(io::Loop& loop, absl::AnyInvocable<void(const Vitals&)> take) {
    runtime_->loop.post([this, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->queries.collect_vitals(std::move(answer));
    });
}

void Node::survey_queues(io::Loop& loop, const state::AlarmSurvey& survey, Surveyed take) {
    runtime_->queries.survey_queues(survey, once_on_loop(loop, std::move(take)));
}

// --- the cluster -------------------------------------------------------------------------------

void Node::stored_view(io::Loop& loop, absl::AnyInvocable<void(ClusterView)> take) {
    runtime_->loop.post([this, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->host.control().view(std::move(answer));
    });
}

void Node::view(io::Loop& loop, absl::AnyInvocable<void(ClusterView)> take) {
    stored_view(loop, [ring = runtime_->data.options().keys,
                       take = std::move(take)](ClusterView view) mutable {
        unseal_secrets(*ring, view.model);
        take(std::move(view));
    });
}

void Node::propose(io::Loop& loop, control::Command command,
                   absl::AnyInvocable<void(Answer)> take) {
    seal_secrets(keys(), command);
    runtime_->loop.post([this, command = std::move(command),
                         answer = once_on_loop(loop, std::move(take))]() mutable {
        if (const auto* moved = std::get_if<control::UpdateNode>(&command)) {
            runtime_->host.peers().dial_operator_given_address(*moved);
        }
        runtime_->host.control().propose(command, std::move(answer));
    });
}

void Node::transfer(io::Loop& loop, GroupId set, NodeId to, absl::AnyInvocable<void(Answer)> take) {
    runtime_->loop.post([this, set, to, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->host.control().transfer(set, to, std::move(answer));
    });
}

void Node::watch_rules(io::Loop& loop, absl::AnyInvocable<void(control::RuleVersion)> take) {
    auto opened = [ring = runtime_->data.options().keys,
                   take = std::move(take)](control::RuleVersion rules) mutable {
        unseal_secrets(*ring, rules);
        take(std::move(rules));
    };
    runtime_->watch_model(
        [notify = each_call_on_loop(loop, std::move(opened)),
         last = std::pair<std::uint64_t, std::uint64_t>()](const SharedModel& model) mutable {
            const control::RuleVersion* rules = control::find_rules(*model, model->active_rules);
            // A second campus may get another version under the same number.
            if (rules != nullptr && last != std::pair(rules->version, rules->at_ms)) {
                last = {rules->version, rules->at_ms};
                notify(*rules);
            } else if (rules == nullptr && !model->cluster_id.empty() && last.first != 0) {
                last = {};
                notify(control::RuleVersion{});
            }
        });
}

void Node::watch_documents(io::Loop& loop, absl::AnyInvocable<void(SharedDocuments)> take,
                           absl::AnyInvocable<void()> caught_up) {
    auto opened = [ring = runtime_->data.options().keys,
                   take = std::move(take)](SharedDocuments stored) mutable {
        take(with_unsealed_secrets(*ring, std::move(stored)));
    };
    runtime_->watch_model(
        [notify = each_call_on_loop(loop, std::move(opened)),
         last = std::optional<std::uint64_t>()](const SharedModel& model) mutable {
            // A node with an empty disk does not know yet whether there are documents.
            if (!model->cluster_id.empty() &&
                std::exchange(last, model->documents_revision) != model->documents_revision) {
                notify(SharedDocuments(model, &model->documents));
            }
        });
    if (caught_up) {
        runtime_->loop.post([this, done = once_on_loop(loop, std::move(caught_up))]() mutable {
            runtime_->host.control().waits().await_catch_up_with_leader(std::move(done));
        });
    }
}

void Node::watch_sets(io::Loop& loop, absl::AnyInvocable<void(const std::vector<GroupId>&)> take) {
    runtime_->watch_model([&current = runtime_->lanes.sets(),
                           notify = each_call_on_loop(loop, std::move(take)),
                           last = std::shared_ptr<const SlotMap>()](const SharedModel&) mutable {
        if (const auto now = current.slots(); std::exchange(last, now) != now) {
            notify(now->sets());
        }
    });
}

void Node::watch_level(io::Loop& loop, absl::AnyInvocable<void(std::uint32_t)> take) {
    runtime_->watch_model(
        [notify = each_call_on_loop(loop, std::move(take)),
         last = std::optional<std::uint32_t>()](const SharedModel& model) mutable {
            if (std::exchange(last, model->level) != model->level) {
                notify(model->level);
            }
        });
}

void Node::rules_active(std::uint64_t version) {
    runtime_->loop.post([this, version] { runtime_->host.control().set_rules_active(version); });
}

void Node::answer_nodes(io::Loop& loop,
                        absl::AnyInvocable<void(const std::string&, Reply)> answer) {
    const auto serve = [this, ask = each_call_on_loop(loop, std::move(answer))](
                           const std::string& question, PeerLinks::Reply reply) {
        auto bounded = [reply = std::move(reply)](std::string text) {
            text.size() <= kReplyBytesMax ? reply(std::move(text))
                                          : reply(fail("the answer is too long"));
        };
        ask(question, Reply(once_on_loop(runtime_->loop, std::move(bounded))));
    };
    runtime_->loop.post(
        [this, serve] { runtime_->host.peers().add_call_handler(kAskMethod, serve); });
}

void Node::ask_nodes(io::Loop& loop, std::string question,
                     absl::AnyInvocable<void(std::vector<NodeAnswer>)> take) {
    runtime_->loop.post([this, question = std::move(question),
                         answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->host.control().ask_nodes(question, std::move(answer));
    });
}

// --- the disk ----------------------------------------------------------------------------------

void Node::scrub(io::Loop& loop, std::vector<std::uint64_t> upto,
                 absl::AnyInvocable<void(std::string)> take) {
    runtime_->loop.post(
        [this, upto = std::move(upto), answer = once_on_loop(loop, std::move(take))]() mutable {
            runtime_->scrub.advance(upto, std::move(answer));
        });
}

void Node::backup(io::Loop& loop, const CutRequest& request, CutReplyCallback take) {
    runtime_->loop.post([this, request, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->backup_taker.handle_request(request, std::move(answer));
    });
}

void Node::set_backup_files(const RuleAndAuditFiles& files) {
    runtime_->loop.post([this, files] { runtime_->backup_source.set_rule_and_audit_files(files); });
}

// --- a second campus ---------------------------------------------------------------------------

void Node::campus(io::Loop& loop, const campus::Request& request, campus::AnswerCallback take) {
    runtime_->loop.post([this, request, answer = once_on_loop(loop, std::move(take))]() mutable {
        runtime_->campus.campus().handle_request(request, std::move(answer));
    });
}

void Node::watch_campus(io::Loop& loop, absl::AnyInvocable<void(control::CampusRole)> take) {
    runtime_->watch_model(
        [notify = each_call_on_loop(loop, std::move(take)),
         last = std::optional<control::CampusRole>()](const SharedModel& model) mutable {
            if (std::exchange(last, model->campus.role) != model->campus.role) {
                notify(model->campus.role);
            }
        });
}

}  // namespace causeway::node
