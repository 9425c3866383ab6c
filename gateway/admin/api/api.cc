#include "gateway/admin/api/api.h"

#include <algorithm>
#include <utility>

#include "gateway/admin/api/audit_api.h"
#include "gateway/admin/api/backup_api.h"
#include "gateway/admin/api/cluster_api.h"
#include "gateway/admin/api/devices_api.h"
#include "gateway/admin/api/documents_api.h"
#include "gateway/admin/api/json_body.h"
#include "gateway/admin/api/memory.h"
#include "gateway/admin/api/queue_json.h"
#include "gateway/admin/api/queues_api.h"
#include "gateway/admin/api/rules_api.h"
#include "gateway/admin/api/sqs_api.h"
#include "gateway/admin/api/topics_api.h"
#include "gateway/admin/api/whole_lists.h"
#include "gateway/clients/auth/repeated_key.h"
#include "gateway/clients/push/pusher.h"

namespace causeway::api {
namespace {

using access::below;

std::vector<std::string> problems_of(const node::NodeStatus& status) {
    std::vector<std::string> lines;
    if (status.disk_low) {
        lines.emplace_back("disk: there is no room, publishes are refused");
    }
    if (!status.founding.empty()) {
        lines.push_back("cluster: " + status.founding);
    }
    for (const node::SetStatus& set : status.sets) {
        if (set.stuck) {
            lines.push_back("set " + std::to_string(set.set.value()) +
                            ": entries wait, and none is applied; see causeway cluster status");
        }
    }
    return lines;
}

Json sets_of(const node::NodeStatus& status) {
    Json sets = Json::array();
    for (const node::SetStatus& set : status.sets) {
        sets.push_back(Json{{"set", set.set.value()},
                            {"leader", set.leader.value()},
                            {"term", set.term},
                            {"commit_index", set.commit_index},
                            {"applied_index", set.applied_index},
                            {"last_index", set.last_index},
                            {"lacks_time", set.lacks_time},
                            {"receives_snapshot", set.receives_snapshot}});
    }
    return sets;
}

}  // namespace

Api::Api(io::Loop& loop, const ApiOptions& options, const ApiParts& parts, MoreMetrics more,
         EvaluatedRules rules)
    : loop_(loop),
      node_(parts.node),
      gateway_(parts.gateway),
      routes_(parts.routes),
      more_(std::move(more)),
      problems_(parts.problems),
      cluster_(std::make_unique<ClusterApi>(loop, parts.node)),
      evaluated_(std::move(rules)),
      lists_(std::make_unique<WholeLists>(loop, parts.node, evaluated_)),
      rules_(std::make_unique<RulesApi>(loop, parts.node, evaluated_, *lists_)),
      log_(parts.log),
      marking_(std::make_unique<Marking>(loop, parts.recorder)),
      guard_(loop, options.access, parts.directory, parts.log),
      documents_(std::make_unique<DocumentsApi>(loop, parts.node, parts.directory, records_)),
      devices_(std::make_unique<DevicesApi>(parts.directory, records_,
                                            offload_to_threads(loop, parts.gateway.shards().size()),
                                            parts.questions)),
      queue_timer_(loop, [this] { queue_client_->calls.on_timer(); }) {}

void Api::attach() {
    submitter_ = node_.link(loop_, *this);
    records_.attach(submitter_.get(), &node_.keys());
    messages_.attach(submitter_.get(), marking_.get());
    queue_client_ =
        std::make_unique<queues::Client>(*submitter_, [this] { return loop_.now_ms(); });
    queue_client_->calls.seal_with(node_.keys());
    queues_ = std::make_unique<QueuesApi>(
        QueuesApi{*queue_client_, *submitter_, guard_, evaluated_.active, *marking_});
    hook_ = loop_.at_turn_end([this] { end_turn(); });
    node_.watch_queues(
        loop_, queue_client_->polls.waiters(),
        [this, alive = std::weak_ptr<bool>(alive_)](const std::vector<std::string>& queues) {
            if (alive.lock()) {
                queue_client_->polls.wake(queues);
            }
        });
}

void Api::start_pushing(const ApiParts& parts) {
    pusher_ = std::make_unique<push::Pusher>(loop_, *queue_client_,
                                             push::JsonWriters{put_message, put_transaction},
                                             parts.warn, parts.recorder);
    node_.watch_queues(
        loop_, pusher_->waiters(),
        [this, alive = std::weak_ptr<bool>(alive_)](const std::vector<std::string>& queues) {
            if (alive.lock()) {
                pusher_->wake(queues);
            }
        });
}

void Api::end_turn() {
    submitter_->flush();
    const MonoMs at = queue_client_->calls.deadline();
    if (at != 0 && (!queue_timer_.active() || at < queue_timer_at_)) {
        queue_timer_at_ = at;
        queue_timer_.start(at - std::min(at, loop_.now_ms()));
    }
}

Api::~Api() = default;

Result<std::unique_ptr<Api>> Api::open(io::Loop& loop, const ApiOptions& options,
                                       const ApiParts& parts, MoreMetrics more,
                                       EvaluatedRules rules) {
    std::unique_ptr<Api> api(new Api(loop, options, parts, std::move(more), std::move(rules)));
    io::HttpServerOptions http;
    http.host = options.host;
    http.port = options.port;
    http.limits.body_bytes_max = options.body_bytes_max;
    http.connections_max = options.connections_max;
    http.use = io::SocketUse::kApi;
    http.tls = options.tls;
    auto server = io::HttpServer::listen(
        loop, http,
        [self = api.get()](io::HttpRequest request, io::HttpResponder responder,
                           std::string_view peer) {
            self->serve(std::move(request), std::move(responder), peer);
        });
    if (!server) {
        return tl::unexpected(server.error());
    }
    api->server_ = std::move(*server);
    if (options.registration) {
        auto registration = RegisterApi::open(loop, *options.registration, parts.directory,
                                              api->records_, api->guard_);
        if (!registration) {
            return tl::unexpected(registration.error());
        }
        api->registration_ = std::move(*registration);
    }
    api->attach();
    api->start_pushing(parts);
    return api;
}

std::uint16_t Api::registration_port() const {
    return registration_ ? registration_->port() : std::uint16_t{0};
}

void Api::set_tls(std::shared_ptr<ssl_ctx_st> api, std::shared_ptr<ssl_ctx_st> registration) {
    if (api) {
        server_->set_tls(std::move(api));
    }
    if (registration && registration_) {
        registration_->set_tls(std::move(registration));
    }
}

void Api::serve(io::HttpRequest request, io::HttpResponder responder, std::string_view peer) {
    if (request.path.starts_with(QueuesApi::kRoot)) {
        responder.time(latencies_.queues);
        queues_->handle(std::move(request), std::move(responder), peer);
        return;
    }
    if (is_topics_path(request.path)) {
        responder.time(latencies_.publish);
        answer_topics(*queues_, std::move(request), std::move(responder), peer);
        return;
    }
    if (sqs::is_for_sqs(request.method, request.path, request.query)) {
        responder.time(latencies_.queues);
        answer_sqs(*queues_, std::move(request), std::move(responder), peer, guard_.tls());
        return;
    }
    responder.time(request.path == "/v1/publish" ? latencies_.publish : latencies_.other);
    if (live_ != nullptr && (request.path == "/v1/session" || request.path == "/v1/stream")) {
        live_->handle(std::move(request), std::move(responder), peer);
        return;
    }
    guard_.admit(
        std::move(request), std::move(responder), peer,
        [this](io::HttpRequest admitted, io::HttpResponder to, const access::Principal& who) {
            handle(std::move(admitted), std::move(to), who);
        });
}

void Api::handle(io::HttpRequest request, io::HttpResponder responder,
                 const access::Principal& who) {
    const std::string_view path = request.path;
    if (path == "*") {  // OPTIONS, of the server as a whole
        responder.respond(not_allowed(request, "GET, POST, PUT, PATCH, DELETE"));
        return;
    }
    // Of an import each line is an object.
    const std::string twice =
        path == "/v1/devices/import" ? std::string() : auth::repeated_key(request.body);
    if (!twice.empty()) {
        responder.respond(error(400, "the key " + twice + " is given twice"));
        return;
    }
    if (const Routes::Handler* handler = routes_.find(path)) {
        (*handler)(request, std::move(responder), who);
        return;
    }
    if (path == "/healthz" || path == "/metrics" || path == "/v1/queues" || path == "/v1/memory") {
        if (request.method != "GET") {
            responder.respond(not_allowed(request, "GET"));
        } else if (path == "/healthz") {
            health(std::move(responder));
        } else if (path == "/metrics") {
            metrics(request, std::move(responder));
        } else if (path == "/v1/memory") {
            memory(std::move(responder));
        } else {
            lists_->queues(std::move(responder));
        }
        return;
    }
    if (path == "/v1/cluster" || path.starts_with("/v1/cluster/")) {
        cluster_->handle(request, std::move(responder));
        return;
    }
    if (path == "/v1/rules" || path.starts_with("/v1/rules/")) {
        rules_->handle(request, std::move(responder), who);
        return;
    }
    if (below(path, "/v1/products")) {
        return documents_->products(request, std::move(responder));
    }
    if (below(path, "/v1/bans")) {
        return documents_->bans(request, std::move(responder));
    }
    if (below(path, "/v1/tokens")) {
        return documents_->tokens(request, std::move(responder));
    }
    if (below(path, "/v1/devices")) {
        return devices_->handle(request, std::move(responder));
    }
    if (below(path, "/v1/audit")) {
        return answer_audit(loop_, log_, request, std::move(responder));
    }
    if (below(path, "/v1/backups")) {
        return answer_backups(loop_, node_, request, std::move(responder));
    }
    if (path == "/v1/publish") {
        messages_.publish(request, std::move(responder), who);
        return;
    }
    responder.respond(error(404, "no such resource; docs/api.md lists them"));
}

void Api::on_room() {
    devices_->on_room();
    messages_.on_room();
    queue_client_->calls.on_room();
}

void Api::on_outputs(const StreamOutputs& outputs) {
    if (live_ != nullptr) {
        live_->events().on_outputs(outputs);
    }
}

void Api::on_home_lost(GroupId home) {
    if (live_ != nullptr) {
        live_->events().on_home_lost(home);
    }
    messages_.on_room();
    queue_client_->calls.on_room();
}

void Api::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    if (tag.slot == RecordClient::kSlot) {
        records_.on_result(tag, code, detail);
    } else if (tag.slot == queues::Calls::kSlot) {
        queue_client_->calls.on_result(tag, code, detail);
    } else if (tag.slot == LivePart::kSlot) {
        live_->events().on_result(tag, code, detail);
    } else {
        messages_.on_result(tag, code);
    }
}

void Api::on_result_lost(const CommandTag& tag, bool sent) {
    if (tag.slot == RecordClient::kSlot) {
        records_.on_lost(tag, sent);
    } else if (tag.slot == queues::Calls::kSlot) {
        queue_client_->calls.on_result_lost(tag, sent);
    } else if (tag.slot == LivePart::kSlot) {
        live_->events().on_result_lost(tag, sent);
    } else {
        messages_.on_result_lost(tag, sent);
    }
}

// Every set has a leader, and every loop, this one too, has its stream to it. The node alone cannot
// say so: it remembers a leader that has died until it hears of the next.
bool Api::serves(const node::NodeStatus& node, const net::ShardStatus& shards) const {
    return node.serving && shards.unavailable == 0 && submitter_->all_available();
}

void Api::health(io::HttpResponder responder) {
    node_.status(loop_, [this, alive = std::weak_ptr<bool>(alive_),
                         responder = std::move(responder)](node::NodeStatus status) mutable {
        if (!alive.lock()) {
            return;
        }
        gateway_.status(loop_, [this, alive, status = std::move(status),
                                responder = std::move(responder)](net::ShardStatus shards) mutable {
            if (!alive.lock()) {
                return;
            }
            const bool serving = serves(status, shards);
            const std::vector<std::string> of_node = problems_of(status);
            const bool healthy = serving && of_node.empty();
            auto problems = problems_ ? problems_() : std::vector<std::string>{};
            problems.insert(problems.end(), of_node.begin(), of_node.end());
            responder.respond(ok(Json{{"status", healthy ? "ok" : "degraded"},
                                      {"serving", serving},
                                      {"disk_low", status.disk_low},
                                      {"problems", problems},
                                      {"sets", sets_of(status)}},
                                 healthy ? 200 : 503));
        });
    });
}

void Api::metrics(const io::HttpRequest& request, io::HttpResponder responder) {
    const std::string asked = request.query_value("old_names").value_or("true");
    if (asked != "true" && asked != "false") {
        responder.respond(error(400, "old_names must be true or false"));
        return;
    }
    node_.status(loop_, [this, old_names = asked == "true", alive = std::weak_ptr<bool>(alive_),
                         responder = std::move(responder)](node::NodeStatus node) mutable {
        if (!alive.lock()) {
            return;
        }
        gateway_.status(loop_, [this, old_names, alive, node = std::move(node),
                                responder = std::move(responder)](net::ShardStatus shards) mutable {
            if (!alive.lock()) {
                return;
            }
            node.serving = serves(node, shards);
            io::HttpResponse response;
            response.content_type = "text/plain; version=0.0.4";
            response.body =
                render_metrics(node, shards) + (old_names ? render_old_names(node) : "") +
                render_api(latencies_) + render_push(pusher_->status()) +
                render_access(guard_.refused(),
                              registration_ ? registration_->counters() : RegisterCounters{}) +
                (more_ ? more_() : std::string{});
            responder.respond(std::move(response));
        });
    });
}

void Api::memory(io::HttpResponder responder) {
    node_.status(loop_, [this, alive = std::weak_ptr<bool>(alive_),
                         responder = std::move(responder)](node::NodeStatus node) mutable {
        if (!alive.lock()) {
            return;
        }
        gateway_.status(loop_, [node = std::move(node), responder = std::move(responder)](
                                   const net::ShardStatus& shards) mutable {
            io::HttpResponse response;
            response.content_type = "application/json";
            response.body = memory_json(io::heap_status(), node, shards);
            responder.respond(std::move(response));
        });
    });
}

}  // namespace causeway::api
