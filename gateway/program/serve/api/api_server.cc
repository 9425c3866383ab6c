#include "gateway/program/serve/api/api_server.h"

#include <filesystem>
#include <string>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/message/usage.h"
#include "core/crypto/crypto.h"
#include "gateway/access/tokens/token.h"
#include "gateway/admin/api/certificates/certificates.h"
#include "gateway/admin/api/rules/rule_notes.h"
#include "gateway/files/store/reader.h"
#include "gateway/http/system.h"
#include "gateway/program/serve/api/listeners_api.h"
#include "gateway/program/serve/process/data_folder.h"
#include "gateway/program/serve/process/program.h"

namespace causeway::root {

tl::expected<std::unique_ptr<ApiServer>, audit::OpenError> ApiServer::open(
    io::Loop& loop, const Config& config, ApiTls& tls, api::ApiParts parts, api::MoreMetrics more,
    api::EvaluatedRules rules) {
    std::unique_ptr<ApiServer> server(new ApiServer(config, tls));
    if (auto opened = server->open_log(); !opened) {
        return tl::unexpected(opened.error());
    }
    api::ApiOptions options;
    options.version = program_version();
    options.host = config.api.bind.host;
    options.port = config.api.bind.port;
    options.connections_max = config.api.connections_max;
    // A payload as large as a packet, in base64, and the JSON around it.
    constexpr std::size_t kAround = 64U << 10;
    const std::size_t body_bytes_max =
        (std::size_t{config.gateway.shard.limits.packet_bytes_max} / 3 * 4) + kAround;
    parts.routes.limit_bodies(body_bytes_max);
    options.body_bytes_max = std::max<std::size_t>(body_bytes_max, files::kBlockBytes);
    options.access.required = config.api.access.required;
    options.access.is_own_user = std::bind_front(&ApiServer::is_own_user, server.get());
    std::error_code unknown;
    options.access.data_dir = std::filesystem::absolute(config.node.data_dir, unknown);
    options.access.operators = config.api.access.operators;
    if (!config.api.access.oidc.issuer.empty()) {
        server->provider_ = std::make_unique<FollowedIssuer>(loop, config.api.access.issuer,
                                                             config.node.data_dir, "oidc");
        options.access.oidc = config.api.access.oidc;
        options.access.issuer = &server->provider_->issuer();
    }
    if (auto written = server->write_token(options.access); !written) {
        return tl::unexpected(audit::OpenError{written.error()});
    }
    options.tls = tls.api();
    options.access.tls = options.tls != nullptr;
    if (config.registration.bind.port != 0 || config.registration.enabled) {
        api::RegisterOptions registration;
        registration.host = config.registration.bind.host;
        registration.port = config.registration.bind.port;
        registration.address_rate_max = config.registration.address_rate_max;
        registration.tls = tls.registration();
        registration.plaintext = config.registration.plaintext;
        options.registration = std::move(registration);
    }
    parts.log = server->log_.get();
    parts.downloads = download_address(config, parts.gateway.ports());
    parts.warn = [](const std::string& line) { spdlog::warn("{}", line); };
    auto api = api::Api::open(loop, options, parts, std::move(more), std::move(rules));
    if (!api) {
        return tl::unexpected(audit::OpenError{api.error()});
    }
    server->api_ = std::move(*api);
    server->port_ = server->api_->port();
    server->write_socket_inode();
    server->refresh_issuers(true);
    if (!config.api.access.required && !io::has_sock_diag()) {
        spdlog::warn("requests without a token are slow, because sock_diag does not answer: add "
                     "AF_NETLINK to the unit's RestrictAddressFamilies, or set api.auth to required");
    }
    server->stream_watch_ = std::make_unique<streamwatch::Watch>(
        server->api_->submitter(), server->api_->streams(), [config] {
            return node::limits_of_sole_set(config.node.limits, disk_plan_of(config)).streams_bytes_max;
        });
    if (config.bootstrap.content) {
        server->bootstrap_ =
            std::make_unique<Bootstrap>(loop, *server->api_, parts, *config.bootstrap.content);
    }
    return server;
}

tl::expected<void, audit::OpenError> ApiServer::open_log() {
    audit::LogOptions options = config_.audit;
    options.directory = config_.node.data_dir + "/audit";
    options.node = config_.node.name;
    auto log = audit::Log::open(options);
    if (!log) {
        return tl::unexpected(log.error());
    }
    log_ = std::move(*log);
    return {};
}

// The first token of a cluster has to be made with something: who can read this file can read
// everything else the node has, too. It ends with the process.
Result<> ApiServer::write_token(api::AccessOptions& access) const {
    const std::string path = config_.node.data_dir + "/api-token";
    const std::string text = access::token_text(std::string(access::kTokenIdBytes, '0'),
                                                crypto::random_bytes(access::kTokenSecretBytes));
    if (auto written = write_private(path, text + "\n"); !written) {
        if (access.required) {
            return written;
        }
        spdlog::warn("there is no token for backups until the next start: {}",
                     written.error().message);
        return {};
    }
    access.local_token_sha256 = access::hash_of(text);
    return {};
}

// By this file the command line knows the one server to which it may send the token.
void ApiServer::write_socket_inode() const {
    const std::string path = config_.node.data_dir + "/api-socket";
    const auto listener = io::find_listening_socket({config_.api.bind.host, port_});
    const auto written =
        listener ? write_private(path, std::to_string(listener->inode) + "\n")
                 : fail("the kernel does not say who owns a socket");
    if (!written) {
        std::error_code ignored;
        std::filesystem::remove(path, ignored);
        spdlog::warn("{}; commands may need --token @{}/api-token", written.error().message,
                     config_.node.data_dir);
    }
}

bool ApiServer::is_own_user(std::string_view peer) const {
    const auto from = parse_endpoint(std::string(peer));
    const auto socket =
        from ? io::find_connected_socket({from->host, from->port}, {config_.api.bind.host, port_})
             : std::nullopt;
    return socket && (socket->user == 0 || socket->user == own_user_);
}

void ApiServer::record_own_rules(std::span<const rules::SourceFile> before,
                                 std::span<const rules::SourceFile> after) {
    if (auto notes = api::rule_notes(before, after); !notes.empty()) {
        log_->append({"rules_dir", "", "READ " + config_.rules_dir, 200, 0, std::move(notes)},
                     [](std::uint64_t) {});
    }
}

std::string ApiServer::public_url() const {
    if (!config_.api.public_url.empty()) {
        return config_.api.public_url;
    }
    const bool any = config_.api.bind.host == "0.0.0.0" || config_.api.bind.host == "::";
    return (api_->guard().tls() ? "https://" : "http://") +
           Endpoint{any ? config_.node.host : config_.api.bind.host, port()}.text();
}

std::vector<Standing> ApiServer::standings() const {
    std::vector<Standing> all;
    if (provider_) {
        all.push_back(provider_->standing());
    }
    api::Issuers& issuers = api_->certificates().issuers;
    Standing issuer{"issuer", issuer_files_.fault()};
    if (issuer.fault.empty()) {
        issuer.effect = issuer.fault = issuers.fault();
    }
    const registry::IssuerBook::Entry* current = issuers.book().find(issuers.book().current.id);
    issuer.ends_s = current == nullptr ? Standing::kNoEnd : current->facts.ends_s;
    if (!config_.registration.issuer_dir.empty()) {
        all.push_back(std::move(issuer));
    }
    return all;
}

void ApiServer::refresh_issuers(bool always) {
    if (auto issuers = issuer_files_.refresh(always)) {
        api_->certificates().issuers.set_own(std::move(*issuers));
    }
}

decltype(net::AuthOptions::enrol) way_to_enroller(io::Loop& admin,
                                                  const std::unique_ptr<ApiServer>& server) {
    return [&admin, &server](io::Loop& loop, auth::EnrolmentRequest request,
                             auth::TakeEnrolment take) {
        auto back = [&loop, told = std::move(take)](auth::EnrolmentOutcome outcome) mutable {
            loop.post([tell = std::move(told), result = std::move(outcome)]() mutable {
                tell(std::move(result));
            });
        };
        admin.post([&server, asked = std::move(request), answer = std::move(back)]() mutable {
            if (server) {
                server->served().certificates().enroller.submit(std::move(asked), std::move(answer));
            }
        });
    };
}

decltype(net::AuthOptions::rebind) way_to_rebind(io::Loop& admin,
                                                 const std::unique_ptr<ApiServer>& server) {
    return [&admin, &server](io::Loop& loop, auto rebinding, std::function<void()> done) {
        admin.post([&admin, &server, &loop, asked = std::move(rebinding), done = std::move(done)] {
            if (!server) {
                loop.post(done);
                return;
            }
            io::HttpRequest request;
            request.method = "POST";
            request.path = concat("/v1/devices/", owner_in(asked.device), "/");
            append_percent_encoded(member_in(asked.device), request.path);
            request.path += asked.binds ? "/bind" : "/unbind";
            request.body = api::compact_json(
                asked.binds ? api::Json{{"gateway", asked.gateway}, {"move", false}}
                            : api::Json{{"gateway", asked.gateway}});
            api::Api& served = server->served();
            served.guard().change(
                {admin,
                 std::move(request),
                 io::HttpResponder::local([&loop, done](const io::HttpResponse&) { loop.post(done); }),
                 asked.host,
                 {"device:" + asked.gateway, access::Role::kOperator, {}, {}}},
                [&served](api::Call& call) {
                    served.handle(std::move(call.request), std::move(call.responder), call.who);
                });
        });
    };
}

void ApiServer::refresh_tls(bool always) {
    refresh_issuers(always);
    ApiTls::Fresh fresh = tls_.refresh(static_cast<std::int64_t>(api::now_s()), always);
    if (fresh.api || fresh.registration) {
        api_->set_tls(std::move(fresh.api), std::move(fresh.registration));
    }
}

}  // namespace causeway::root
