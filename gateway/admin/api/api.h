// The HTTP API of a node (docs/reference/api.md): its listener, its guard, and the parts that fill
// its table of routes. Runs on the admin loop, and reaches the core through a Submitter of its own.
// What apps send goes on to the gateway loops. Made before the loops run, and destroyed when they
// have stopped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/node/node.h"
#include "core/base/result.h"
#include "core/io/http_server.h"
#include "core/message/submitter.h"
#include "gateway/admin/api/guard/guard.h"
#include "gateway/admin/api/nodes/evaluated_rules.h"
#include "gateway/admin/api/documents/record_client.h"
#include "gateway/admin/api/devices/register_api.h"
#include "gateway/devices/server/gateway.h"
#include "gateway/http/download_address.h"
#include "gateway/http/routes.h"

namespace causeway::partitions {
struct Client;
}
namespace causeway::push {
class Pusher;
}

namespace causeway::api {

struct ApiOptions {
    std::string version;  // of the program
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

struct Certificates;
class ClusterApi;
class Questions;
class RulesApi;
class WholeLists;
class DocumentsApi;
class DevicesApi;
class Apps;
class DeviceFinder;
class AppLoops;

// What the API works on. All must outlive it; `log` may be null: nothing is recorded.
struct ApiParts {
    node::Node& node;
    net::Gateway& gateway;
    const registry::Directory& directory;
    Routes& routes;
    audit::Log* log = nullptr;
    // Lines for everybody who asks for health: what runs and needs somebody. Empty: none.
    std::function<std::vector<std::string>()> problems = nullptr;
    // Takes lines for the program's log.
    std::function<void(const std::string&)> warn = [](const std::string&) {};
    trace::Recorder* recorder = nullptr;  // null: nothing is traced
    Questions* questions = nullptr;       // null: no device is listed as online
    DownloadAddress downloads{};
};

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
    // Every set can be reached from here, and callers can log in.
    [[nodiscard]] bool available() const {
        return submitter_->all_available() && !awaits_control_group();
    }
    [[nodiscard]] bool awaits_control_group() const { return parts_.directory.is_provisional(); }
    // Effect: new connections get these; those that are there end. Null: as it was.
    void set_tls(std::shared_ptr<ssl_ctx_st> api, std::shared_ptr<ssl_ctx_st> registration);

    // Effect: apps get their answers without waiting, and may ask no more.
    void shut_down();

    // Effect: `live` gets the deliveries to the API's Submitter, and the results with this slot in
    // their tags. Before the loop runs; it must be there for as long as the loop does.
    static constexpr std::uint32_t kLiveSlot = ~7U;
    void set_live(SubmitterEvents& live) { live_ = &live; }
    // Effect: answers on the admin loop, as if the request had come from `peer`.
    void serve(io::HttpRequest request, io::HttpResponder responder, std::string_view peer);
    // The same behind the guard.
    void handle(io::HttpRequest request, io::HttpResponder responder, const access::Principal& who);
    [[nodiscard]] Guard& guard() { return guard_; }
    [[nodiscard]] Submitter& submitter() { return *submitter_; }
    [[nodiscard]] partitions::Client& streams();
    [[nodiscard]] Certificates& certificates() { return *certificates_; }
    [[nodiscard]] Apps& apps() { return *apps_; }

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
    void add_routes(const std::string& version);
    // `serving` in the node's status is as this API sees it.
    void status(absl::AnyInvocable<void(const node::NodeStatus&, const net::ShardStatus&)> take);
    void health(io::HttpResponder responder);
    void metrics(const io::HttpRequest& request, io::HttpResponder responder);
    void memory(io::HttpResponder responder);
    [[nodiscard]] SubmitterEvents& events_of(const CommandTag& tag) const;

    io::Loop& loop_;
    ApiParts parts_;
    SubmitterEvents* live_ = nullptr;
    MoreMetrics more_;
    std::unique_ptr<ClusterApi> cluster_;
    EvaluatedRules evaluated_;
    std::unique_ptr<WholeLists> lists_;
    std::unique_ptr<RulesApi> rules_;
    Guard guard_;
    RecordClient records_;
    std::unique_ptr<DocumentsApi> documents_;
    std::unique_ptr<DevicesApi> devices_;
    std::unique_ptr<Certificates> certificates_;
    std::unique_ptr<Submitter> submitter_;
    std::unique_ptr<Apps> apps_;  // for browsers and what they watch, and for pushing
    std::unique_ptr<DeviceFinder> finder_;
    std::unique_ptr<push::Pusher> pusher_;
    std::unique_ptr<RegisterApi> registration_;
    // These end first, so that no request meets half an API.
    std::unique_ptr<io::HttpServer> server_;
    std::unique_ptr<AppLoops> app_loops_;
};

}  // namespace causeway::api
