// The HTTP API of a node: queues for cloud apps, health and metrics. JSON in, JSON out
// (docs/api.md). Runs on the admin loop; reaches the core through a Submitter of its own, like a
// gateway loop. Made and destroyed while the loop does not run, or on its thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/node/node.h"
#include "core/base/result.h"
#include "core/io/http_server.h"
#include "core/message/submitter.h"
#include "gateway/admin/api/guard.h"
#include "gateway/admin/api/messages_api.h"
#include "gateway/admin/api/metrics.h"
#include "gateway/admin/api/record_client.h"
#include "gateway/admin/api/register_api.h"
#include "gateway/admin/api/routes.h"
#include "gateway/clients/net/gateway.h"
#include "rules/engine/rule_set.h"
#include "rules/runner/reach.h"

namespace causeway::push {
class Pusher;
}
namespace causeway::queues {
struct Client;
}

namespace causeway::api {

struct ApiOptions {
    std::string host = "127.0.0.1";
    std::uint16_t port = 8080;
    std::size_t body_bytes_max = 2U << 20;  // of a request
    std::size_t connections_max = 16'384;
    std::shared_ptr<ssl_ctx_st> tls;  // null: in the clear
    AccessOptions access;
    std::optional<RegisterOptions> registration;  // none: devices cannot register
};

// Adds what the root knows beyond the core and the gateway (rules, sinks) to GET /metrics, in the
// Prometheus text format. Admin loop.
using MoreMetrics = std::function<std::string()>;

// The rules this node evaluates. The functions are called on the admin loop.
struct EvaluatedRules {
    std::function<std::shared_ptr<const rules::RuleSet>()> active;  // null: none
    std::function<std::vector<rules::RuleStatistics>()> statistics;
    rules::SinkReach reach;  // what rules that come by the API may name on this node
    std::function<std::vector<rules::SourceFile>()> own_files;  // of rules_dir, named below it
};

class ClusterApi;
class Questions;
class RulesApi;
class WholeLists;
class DocumentsApi;
class DevicesApi;
struct QueuesApi;

// Answers /v1/session and /v1/stream, and asks the guard itself (gateway/admin/live). It gets the
// deliveries to the API's Submitter, and the results of its own commands.
class LivePart {
public:
    static constexpr std::uint32_t kSlot = ~7U;  // in the tags of its commands

    virtual ~LivePart() = default;
    virtual void handle(io::HttpRequest request, io::HttpResponder responder,
                        std::string_view peer) = 0;
    virtual SubmitterEvents& events() = 0;
};

// What the API works on. All must outlive it; `log` may be null: nothing is recorded.
struct ApiParts {
    node::Node& node;
    net::Gateway& gateway;
    const registry::Directory& directory;
    const Routes& routes;
    audit::Log* log = nullptr;
    // Lines for everybody who asks for health: what runs and needs somebody. Empty: none.
    std::function<std::vector<std::string>()> problems = nullptr;
    // Takes lines for the program's log.
    std::function<void(const std::string&)> warn = [](const std::string&) {};
    trace::Recorder* recorder = nullptr;  // null: nothing is traced
    Questions* questions = nullptr;       // null: no device is listed as online
};

// Large because it owns one handler for each family of routes.
class Api final : public SubmitterEvents {
public:
    // Errors: the address cannot be bound. All must outlive the API.
    static Result<std::unique_ptr<Api>> open(io::Loop& loop, const ApiOptions& options,
                                             const ApiParts& parts, MoreMetrics more,
                                             EvaluatedRules rules);
    ~Api() override;

    [[nodiscard]] std::uint16_t port() const { return server_->port(); }
    // Of the listener devices register at; 0: there is none.
    [[nodiscard]] std::uint16_t registration_port() const;
    // Every set can be reached from here.
    [[nodiscard]] bool available() const { return submitter_->all_available(); }
    // Effect: new connections get these; those that are there end. Null: as it was.
    void set_tls(std::shared_ptr<ssl_ctx_st> api, std::shared_ptr<ssl_ctx_st> registration);

    // Before the loop runs; it must be there for as long as the loop does.
    void set_live(LivePart& live) { live_ = &live; }
    // Effect: answers as if the request had come from `peer`.
    void serve(io::HttpRequest request, io::HttpResponder responder, std::string_view peer);
    // The same behind the guard, and without queues and their topics.
    void handle(io::HttpRequest request, io::HttpResponder responder, const access::Principal& who);
    [[nodiscard]] Guard& guard() { return guard_; }
    [[nodiscard]] Submitter& submitter() { return *submitter_; }

    // SubmitterEvents.
    void on_result(const CommandTag& tag, ResultCode code, std::string_view detail) override;
    void on_result_lost(const CommandTag& tag, bool sent) override;
    void on_outputs(const StreamOutputs& outputs) override;
    void on_room() override;
    void on_home_lost(GroupId home) override;

private:
    Api(io::Loop& loop, const ApiOptions& options, const ApiParts& parts, MoreMetrics more,
        EvaluatedRules rules);
    // Last: from here on the core sends to this object until it has stopped.
    void attach();
    void end_turn();
    void start_pushing(const ApiParts& parts);
    [[nodiscard]] bool serves(const node::NodeStatus& node, const net::ShardStatus& shards) const;
    void health(io::HttpResponder responder);
    void metrics(const io::HttpRequest& request, io::HttpResponder responder);
    void memory(io::HttpResponder responder);

    io::Loop& loop_;
    node::Node& node_;
    net::Gateway& gateway_;
    const Routes& routes_;
    LivePart* live_ = nullptr;
    MoreMetrics more_;
    std::function<std::vector<std::string>()> problems_;
    std::unique_ptr<ClusterApi> cluster_;
    EvaluatedRules evaluated_;
    std::unique_ptr<WholeLists> lists_;
    std::unique_ptr<RulesApi> rules_;
    audit::Log* log_;
    std::unique_ptr<Marking> marking_;
    Guard guard_;
    RecordClient records_;
    std::unique_ptr<DocumentsApi> documents_;
    std::unique_ptr<DevicesApi> devices_;
    std::unique_ptr<Submitter> submitter_;
    std::unique_ptr<queues::Client> queue_client_;
    io::Timer queue_timer_;
    MonoMs queue_timer_at_ = 0;
    std::unique_ptr<QueuesApi> queues_;
    io::TurnHook hook_;
    std::unique_ptr<push::Pusher> pusher_;
    std::unique_ptr<RegisterApi> registration_;
    MessagesApi messages_;
    ApiLatencies latencies_;
    std::unique_ptr<io::HttpServer> server_;  // ends first, so that no request meets half an API
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace causeway::api
