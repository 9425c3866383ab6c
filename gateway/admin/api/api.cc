#include "gateway/admin/api/api.h"

#include <functional>
#include <utility>

#include "gateway/admin/api/audit/audit_api.h"
#include "gateway/admin/api/certificates/certificates.h"
#include "gateway/admin/api/certificates/est.h"
#include "gateway/admin/api/cluster/backup_api.h"
#include "gateway/admin/api/cluster/cluster_api.h"
#include "gateway/admin/api/descriptions.h"
#include "gateway/admin/api/devices/devices_api.h"
#include "gateway/admin/api/devices/listing_finder.h"
#include "gateway/admin/api/documents/documents_api.h"
#include "gateway/admin/api/documents/folders_api.h"
#include "gateway/admin/api/metrics/memory.h"
#include "gateway/admin/api/metrics/metrics.h"
#include "gateway/admin/api/rules/rules_api.h"
#include "gateway/admin/api/cluster/spread_api.h"
#include "gateway/admin/api/nodes/whole_lists.h"
#include "gateway/apps/app_loops.h"
#include "gateway/http/json_body.h"
#include "gateway/http/openapi.h"
#include "gateway/http/patience.h"
#include "gateway/queues/api/queue_json.h"
#include "gateway/queues/push/pusher.h"

namespace causeway::api {
namespace {

std::vector<std::string> problems_of(const node::NodeStatus& status) {
    std::vector<std::string> lines;
    if (status.disk_low) {
        lines.emplace_back("disk: there is no room, publishes are refused");
    }
    if (!status.founding.empty()) {
        lines.push_back("cluster: " + status.founding);
    }
    if (status.stands_by) {
        lines.emplace_back("campus: the other one serves; see causeway campus status");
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

io::HttpResponse health_answer(const node::NodeStatus& node, std::vector<std::string> problems) {
    const std::vector<std::string> of_node = problems_of(node);
    const bool healthy = node.serving && of_node.empty();
    problems.insert(problems.end(), of_node.begin(), of_node.end());
    return ok(Json{{"status", healthy ? "ok" : "degraded"},
                   {"serving", node.serving},
                   {"disk_low", node.disk_low},
                   {"problems", problems},
                   {"sets", sets_of(node)}},
              healthy ? 200 : 503);
}

}  // namespace

Api::Api(io::Loop& loop, const ApiOptions& options, const ApiParts& parts, MoreMetrics more,
         EvaluatedRules rules)
    : loop_(loop),
      parts_(parts),
      more_(std::move(more)),
      cluster_(std::make_unique<ClusterApi>(loop, parts.node, parts.routes)),
      evaluated_(std::move(rules)),
      lists_(std::make_unique<WholeLists>(loop, parts.node, evaluated_)),
      rules_(std::make_unique<RulesApi>(loop, parts.node, evaluated_, *lists_, parts.routes,
                                        std::bind_front(&Api::apps, this))),
      guard_(loop, options.access, parts.directory, parts.log,
             {&parts.gateway.counts(), &parts.gateway.rates(), options.connections_max},
             scopes::Hub{loop, parts.routes, std::bind_front(&RecordClient::find, &records_),
                         std::bind_front(&registry::Directory::shared_tokens, &parts.directory),
                         options.access.oidc.scoped.rights.scope.tag}),
      documents_(std::make_unique<DocumentsApi>(loop, parts.node, parts.directory, records_,
                                                parts.routes)),
      devices_(std::make_unique<DevicesApi>(parts.directory, records_,
                                            offload_to_threads(loop, parts.gateway.shards().size()),
                                            parts.routes, parts.questions, &guard_)),
      certificates_(std::make_unique<Certificates>(
          CertificateParts{loop, parts.node, parts.directory, records_,
                           offload_to_threads(loop, (parts.gateway.shards().size() + 1) / 2),
                           parts.questions},
          parts.routes, parts.log,
          [warn = parts.warn](std::string_view line) { warn(std::string(line)); })) {
    add_routes(options.version);
}

void Api::add_routes(const std::string& version) {
    const auto describe = [this, version](Call& call) {
        io::HttpResponse file;
        file.body = openapi_text(parts_.routes, registration_ ? &registration_->routes() : nullptr,
                                 version);
        call.responder.respond(std::move(file));
    };
    const Handler show_health = with_patience(loop_, kProbePatienceMs,
                                              health_answer({}, {"node: a thread does not answer"}),
                                              by(this, &Api::health));
    // clang-format off
    parts_.routes.describe(kNodeDescriptions);
    parts_.routes.add("reference/monitoring-api.md", {
        {"GET /healthz", kAnybody, show_health, "Show health",
         "{status! serving!:bool disk_low!:bool problems!:[text] sets!:[{}]}"},
        {"GET /metrics?old_names:bool", kReader, by(this, &Api::metrics), "Show metrics",
         "text/plain"},
        {"GET /v1/memory", kReader, by(this, &Api::memory), "Show memory",
         "{resident_bytes!:int parts!:[{part! count:int bytes!:int}]}"},
        {"GET /v1/openapi.json", {access::Need::kKnown}, describe, "Describe the API",
         "{openapi! info!:{} paths!:{}}"},
    });
    parts_.routes.add("reference/queue-api.md", {
        {"GET /v1/queues?limit", kReader, by(lists_.get(), &WholeLists::queues), "List queues",
         "{queues!:[{name!}] missing_sets!:[int]}"},
    });
    // clang-format on
    add_folder_routes(parts_.routes, parts_.node, parts_.directory);
    add_audit_routes(parts_.routes, parts_.log);
    add_backup_routes(parts_.routes, parts_.node);
}

void Api::attach() {
    node::Node& node = parts_.node;
    submitter_ = node.link(loop_, *this);
    const AppParts shared{
        guard_,
        node.keys(),
        parts_.recorder,
        evaluated_.active,
        std::bind_front(&node::Node::watch_queues, &node),
        std::bind_front(&registry::Directory::shared_catalogue, &parts_.directory),
        parts_.downloads,
        parts_.routes.body_bytes_max()};
    apps_ = std::make_unique<Apps>(loop_, *submitter_, shared, parts_.routes);
    records_.attach(&apps_->client().sets, &node.keys());
    finder_ = std::make_unique<ListingFinder>(loop_, parts_.directory, apps_->client().sets,
                                              node.keys(), parts_.questions);
    add_job_routes(apps_->fleet(), *finder_, parts_.routes);
    add_spread_routes(parts_.routes, apps_->client().sets);
    app_loops_ = std::make_unique<AppLoops>(*server_, parts_.gateway, shared);
    pusher_ = std::make_unique<push::Pusher>(loop_, apps_->client(),
                                             push::JsonWriters{put_message, put_transaction},
                                             parts_.warn, parts_.recorder);
    node.watch_queues(loop_, pusher_->waiters(),
                      [this](const std::vector<std::string>& queues) { pusher_->wake(queues); });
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
    // Probes and operators get in whatever apps do. Live streams can take 256 of these.
    constexpr std::size_t kSpareConnections = 512;
    http.connections_spare = kSpareConnections + CallerShares{.connections_max = options.connections_max}.reserve();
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
        add_est_routes(*api->registration_, parts.directory, api->certificates_->issuers,
                       api->certificates_->enroller);
    }
    api->attach();
    return api;
}

std::uint16_t Api::registration_port() const {
    return registration_ ? registration_->port() : std::uint16_t{0};
}

void Api::set_tls(std::shared_ptr<ssl_ctx_st> api, std::shared_ptr<ssl_ctx_st> registration) {
    if (api) {
        app_loops_->set_tls(api);
        server_->set_tls(std::move(api));
    }
    if (registration && registration_) {
        registration_->set_tls(std::move(registration));
    }
}

void Api::shut_down() { app_loops_->shut_down(); }

partitions::Client& Api::streams() { return apps_->streams(); }

void Api::serve(io::HttpRequest request, io::HttpResponder responder, std::string_view peer) {
    parts_.routes.serve(guard_,
                        {loop_, std::move(request), std::move(responder), std::string(peer)});
}

void Api::handle(io::HttpRequest request, io::HttpResponder responder,
                 const access::Principal& who) {
    parts_.routes.handle({loop_, std::move(request), std::move(responder), {}, who});
}

void Api::on_room() {
    devices_->on_room();
    apps_->on_room();
}

void Api::on_outputs(const StreamOutputs& outputs) {
    if (live_ != nullptr) {
        live_->on_outputs(outputs);
    }
}

void Api::on_home_lost(GroupId home) {
    if (live_ != nullptr) {
        live_->on_home_lost(home);
    }
    apps_->on_home_lost(home);
}

SubmitterEvents& Api::events_of(const CommandTag& tag) const {
    return tag.slot == kLiveSlot ? *live_ : *apps_;
}

void Api::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    events_of(tag).on_result(tag, code, detail);
}

void Api::on_result_lost(const CommandTag& tag, bool sent) {
    events_of(tag).on_result_lost(tag, sent);
}

// Every set has a leader, and every loop, this one too, has its stream to it. The node alone cannot
// say so: it remembers a leader that has died until it hears of the next.
void Api::status(absl::AnyInvocable<void(const node::NodeStatus&, const net::ShardStatus&)> take) {
    parts_.node.status(loop_, [this, take = std::move(take)](node::NodeStatus node) mutable {
        parts_.gateway.status(loop_, [this, node = std::move(node), take = std::move(take)](
                                         const net::ShardStatus& shards) mutable {
            node.serving = node.serving && shards.unavailable == 0 && available();
            take(node, shards);
        });
    });
}

void Api::health(io::HttpResponder responder) {
    status([this, to = std::move(responder)](const node::NodeStatus& node, const auto&) mutable {
        to.respond(
            health_answer(node, parts_.problems ? parts_.problems() : std::vector<std::string>{}));
    });
}

void Api::metrics(const io::HttpRequest& request, io::HttpResponder responder) {
    const std::string asked = request.query_value("old_names").value_or("true");
    if (asked != "true" && asked != "false") {
        responder.respond(error(400, "old_names must be true or false"));
        return;
    }
    status([this, old_names = asked == "true", to = std::move(responder)](
               const node::NodeStatus& node, const net::ShardStatus& shards) mutable {
        io::HttpResponse page;
        page.content_type = "text/plain; version=0.0.4";
        page.body = render_metrics(node, shards) + (old_names ? render_old_names(node) : "") +
                    render_push(pusher_->status()) +
                    render_access(guard_.refused(),
                                  registration_ ? registration_->counters() : RegisterCounters{},
                                  certificates_->enroller.counters()) +
                    (more_ ? more_() : std::string{});
        app_loops_->add_latencies(
            loop_, parts_.routes.latencies(),
            [page = std::move(page), to = std::move(to)](const ApiLatencies& sum) mutable {
                page.body += render_api(sum);
                to.respond(std::move(page));
            });
    });
}

void Api::memory(io::HttpResponder responder) {
    status([to = std::move(responder)](const auto& node, const auto& shards) mutable {
        io::HttpResponse response;
        response.body = memory_json(io::heap_status(), node, shards);
        to.respond(std::move(response));
    });
}

}  // namespace causeway::api
