// The HTTP API as `causeway serve` runs it: its listeners with their certificates, the audit log,
// and the token for whoever may read the data directory. Admin loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/local_socket.h"
#include "core/io/timer.h"
#include "gateway/admin/api/api.h"
#include "gateway/admin/audit/log.h"
#include "gateway/admin/streamwatch/watch.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/tls/api_tls.h"
#include "gateway/program/serve/tls/issuer_files.h"
#include "gateway/program/serve/api/bootstrap.h"
#include "gateway/program/serve/access/issuer_setup.h"

namespace causeway::root {

class ApiServer {
public:
    // Errors: one line that says what to fix; `damaged` is the audit log. All must outlive it; the
    // log of `parts` is its own.
    static tl::expected<std::unique_ptr<ApiServer>, audit::OpenError> open(
        io::Loop& loop, const Config& config, ApiTls& tls, api::ApiParts parts,
        api::MoreMetrics more, api::EvaluatedRules rules);

    [[nodiscard]] std::uint16_t port() const { return port_; }
    // Where browsers reach it.
    [[nodiscard]] std::string public_url() const;
    [[nodiscard]] api::Api& served() { return *api_; }
    [[nodiscard]] streamwatch::Watch& stream_watch() { return *stream_watch_; }
    // 0: there is no listener for devices that register.
    [[nodiscard]] std::uint16_t registration_port() const { return api_->registration_port(); }
    [[nodiscard]] audit::Log* audit_log() const { return log_.get(); }
    [[nodiscard]] std::vector<Standing> standings() const;
    // Effect: the audit log tells what the files of rules_dir have changed, if anything.
    void record_own_rules(std::span<const rules::SourceFile> before,
                          std::span<const rules::SourceFile> after);
    // Every set can be reached, and the hub has what `bootstrap_file` gives it.
    [[nodiscard]] bool available() const {
        return api_->available() && !awaits_bootstrap();
    }
    [[nodiscard]] bool awaits_bootstrap() const { return bootstrap_ && !bootstrap_->done(); }
    [[nodiscard]] bool awaits_control_group() const { return api_->awaits_control_group(); }
    // Effect: certificates, issuers and revocation lists that changed, or all, are read again. An error
    // leaves those in force and is logged.
    void refresh_tls(bool always);

private:
    ApiServer(const Config& config, ApiTls& tls) : config_(config), tls_(tls), issuer_files_(config) {}
    void refresh_issuers(bool always);
    tl::expected<void, audit::OpenError> open_log();
    Result<> write_token(api::AccessOptions& access) const;
    void write_socket_inode() const;
    [[nodiscard]] bool is_own_user(std::string_view peer) const;

    const Config& config_;
    ApiTls& tls_;
    IssuerFiles issuer_files_;
    const std::optional<std::uint32_t> own_user_ = io::distinct_own_user();
    std::uint16_t port_ = 0;  // written before the loops run
    std::unique_ptr<audit::Log> log_;
    std::unique_ptr<FollowedIssuer> provider_;  // null: there is no api.oidc
    std::unique_ptr<api::Api> api_;
    std::unique_ptr<streamwatch::Watch> stream_watch_;
    std::unique_ptr<Bootstrap> bootstrap_;  // null: there is no such file
};

// The way from a gateway loop to the enroller of `server`, which is made later and lives on `admin`.
// Both must outlive the gateway's loops.
[[nodiscard]] decltype(net::AuthOptions::enrol) way_to_enroller(
    io::Loop& admin, const std::unique_ptr<ApiServer>& server);
// The same for a gateway that binds or unbinds a device. The audit log names it as the actor.
[[nodiscard]] decltype(net::AuthOptions::rebind) way_to_rebind(
    io::Loop& admin, const std::unique_ptr<ApiServer>& server);

}  // namespace causeway::root
