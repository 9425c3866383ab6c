#include "gateway/program/serve/cluster/joining.h"

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <set>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/crypto/crypto.h"
#include "core/io/clock.h"
#include "core/io/signals.h"
#include "gateway/program/serve/api/probes.h"
#include "gateway/program/serve/process/disk_trouble.h"
#include "gateway/program/serve/process/program.h"
#include "gateway/program/serve/process/program_log.h"
#include "gateway/program/serve/tls/api_tls.h"

namespace causeway::root {
namespace {

constexpr std::uint64_t kFounderAsksMs = 5'000;
// After each round the certificates are read again, and the log repeats what is in the way.
constexpr std::uint64_t kJoinRoundMs = 60'000;

bool comes_and_goes(const Config& config) {
    return !config.node.core && config.node.gateways_leave_ms != 0;
}

int refuse_to_join(const std::string& line, int status) {
    end_log();
    std::cerr << "causeway: cannot start: " << line << '\n';
    return status;
}

// The time from the start of the process until the node is a member.
class Joining {
public:
    explicit Joining(const Config& config)
        : config_(config),
          may_found_(!config.node.members.empty()),
          signals_(loop_, {SIGTERM, SIGINT}, [this](int) {
              stopped_ = true;
              loop_.stop();
          }) {}

    std::optional<int> run() {
        spdlog::info("asking cluster.seeds {}",
                     may_found_ ? "whether the cluster exists" : "to let this node join");
        open_probes();
        for (;;) {
            auto options = join_options(config_);
            if (!options && node::kind_of_data(config_.node.data_dir) != node::DataKind::kNew) {
                return std::nullopt;  // the hub may have copies of the files
            }
            if (!options) {
                return refuse_to_join(options.error().message, kExitConfiguration);
            }
            options->limit_ms = may_found_ ? kFounderAsksMs : kJoinRoundMs;
            options->waiting = [this](const std::string& why) { tell(why); };
            told_.clear();
            const auto id = node::join(loop_, *options);
            if (stopped_) {
                spdlog::info("stopped");
                return 0;
            }
            if (id) {
                spdlog::info("this is node {} of cluster {}", id->value(), config_.node.cluster);
                return std::nullopt;
            }
            if (may_found_ && id.error().fault == node::JoinFault::kNotNow) {
                return std::nullopt;
            }
            may_found_ = false;
            if (const auto mended = mend(id.error()); !mended) {
                return refuse_to_join(mended.error().message, kExitNotNow);
            }
        }
    }

private:
    // Error: asking again would not help.
    Result<> mend(const node::JoinError& error) const {
        if (error.fault == node::JoinFault::kRemoved) {
            spdlog::info("this node has left the cluster before, and joins it as a new one");
            return node::forget_membership(config_.node.data_dir);
        }
        return error.fault == node::JoinFault::kDirectory ? Result<>(fail(error.message))
                                                          : Result<>();
    }

    void tell(const std::string& why) {
        why_ = "not joined yet: " + why;
        if (!may_found_ && told_.insert(why).second) {
            spdlog::warn("{}", why_);
        }
    }

    // What keeps this from working is told when the API itself is opened.
    void open_probes() {
        const auto now_s = static_cast<std::int64_t>(io::SystemClock().wall_ms() / 1000);
        if (!config_.api.enabled || !tls_.open(config_, now_s, no_copies_)) {
            return;
        }
        io::HttpServerOptions http;
        http.host = config_.api.bind.host;
        http.port = config_.api.bind.port;
        http.use = io::SocketUse::kApi;
        http.tls = tls_.api();
        auto server = io::HttpServer::listen(
            loop_, http,
            [this](const io::HttpRequest& request, io::HttpResponder responder, std::string_view) {
                responder.respond(answer_before_start(request, why_));
            });
        if (server) {
            server_ = std::move(*server);
        }
    }

    const Config& config_;
    bool may_found_;
    bool stopped_ = false;
    std::string why_ = "not joined yet: asking cluster.seeds";
    std::set<std::string> told_;  // in this round, which has at most one line a second
    io::Loop loop_;
    io::SignalWatcher signals_;
    KeptFiles no_copies_{"", false};
    ApiTls tls_;
    std::unique_ptr<io::HttpServer> server_;
};

}  // namespace

Result<node::JoinOptions> join_options(const Config& config) {
    const auto contexts = certs::make_peer_contexts(config.tls.link);
    if (!contexts) {
        return tl::unexpected(contexts.error());
    }
    const node::NodeOptions& own = config.node;
    node::JoinOptions options;
    options.level = program_level();
    options.data_dir = own.data_dir;
    options.cluster = own.cluster;
    options.name = own.name;
    options.address = Endpoint{own.host, own.port}.text();
    options.gateway = own.gateway;
    options.core = own.core;
    options.random = crypto::random_number();
    options.seeds = own.seeds;
    for (const node::Member& member : own.members) {
        if (member.name != own.name) {
            options.seeds.emplace_back(member.host, member.port);
        }
    }
    options.link_server = contexts->server;
    options.link_client = contexts->client;
    return options;
}

std::optional<int> join_by_itself(const Config& config) {
    if (config.node.seeds.empty()) {
        return std::nullopt;
    }
    const node::DataKind kind = node::kind_of_data(config.node.data_dir);
    // Such a gateway cannot know whether it has been removed since it last ran.
    const bool asks = kind == node::DataKind::kNew ||
                      (kind == node::DataKind::kOfGateway && comes_and_goes(config));
    return asks ? Joining(config).run() : std::nullopt;
}

void leave_and_stop(node::Node& node, const Config& config) {
    io::Loop loop;  // outlives the thread that answers on it
    if (comes_and_goes(config)) {
        node.propose(loop, control::RemoveNode{node.self()}, [&loop](const node::Answer& answer) {
            if (answer.ok) {
                spdlog::info("this gateway has left the cluster");
            } else {
                spdlog::warn("leaving the cluster: {}; it removes a silent gateway by itself",
                             answer.message);
            }
            loop.stop();
        });
        loop.run();
    }
    node.stop();
}

void end_cut_off_gateway(const std::string& line) {
    spdlog::error("stopping: {}", line);
    end_log();
    std::_Exit(kExitNotNow);
}

}  // namespace causeway::root
