#include "gateway/program/serve/access/auth_setup.h"

#include <sys/stat.h>

#include <sstream>
#include <utility>

#include <spdlog/spdlog.h>

#include "certs/watch.h"
#include "core/base/secret_file.h"
#include "core/io/text_file.h"
#include "gateway/access/auth/repeated_key.h"
#include "gateway/access/callout/http_callout.h"
#include "gateway/admin/registry/certificate_documents.h"

namespace causeway::root {

Result<std::shared_ptr<const auth::Settings>> AuthSetup::read(bool empty_too) const {
    auto settings = std::make_shared<auth::Settings>(config_.settings);
    if (config_.jwks_file.empty()) {
        return settings;
    }
    const auto text = io::read_text(config_.jwks_file, auth::kJwksBytesMax);
    if (!text) {
        return tl::unexpected(text.error());
    }
    auto jwks = auth::Jwks::parse(*text);
    if (!jwks && empty_too && auth::is_empty_jwks(*text)) {
        settings->jwks = std::make_shared<auth::Jwks>();
        return settings;
    }
    if (!jwks) {
        return fail(config_.jwks_file + ": " + jwks.error().message);
    }
    struct stat file {};
    if ((*jwks)->holds_secrets() && ::stat(config_.jwks_file.c_str(), &file) == 0) {
        const std::string fault = secret_file_fault(config_.jwks_file, file.st_mode, file.st_uid);
        if (!fault.empty()) {
            return fail(config_.jwks_file + ": holds keys that sign, and " + fault);
        }
    }
    // Only of a file that is taken: another is read again every second.
    if (const std::string twice = auth::repeated_key(*text); !twice.empty()) {
        spdlog::warn("{}: {}: is given twice; the last value counts", config_.jwks_file, twice);
    }
    for (const std::string& line : (*jwks)->passed_over()) {
        spdlog::warn("{}: passed over {}", config_.jwks_file, line);
    }
    settings->jwks = std::move(*jwks);
    return settings;
}

Result<std::shared_ptr<const auth::Settings>> AuthSetup::read_copy() const {
    const auto copies = kept_ == nullptr ? std::nullopt : kept_->copies_of({config_.jwks_file});
    if (!copies) {
        return fail("there is no copy");
    }
    AuthSetup before(*this);
    before.config_.jwks_file = copies->front();
    return before.read(true);
}

bool AuthSetup::drop_withdrawn() {
    auto rest = settings_->jwks->without_withdrawn(
        io::read_text(config_.jwks_file, auth::kJwksBytesMax).value_or(""));
    if (rest == nullptr) {
        return false;
    }
    spdlog::warn("{}: withdraws {} of {} keys", config_.jwks_file,
                 settings_->jwks->keys().size() - rest->keys().size(),
                 settings_->jwks->keys().size());
    if (kept_ != nullptr) {
        warn_unless_kept(kept_->keep_as(config_.jwks_file, rest->to_json()));
    }
    auto settings = std::make_shared<auth::Settings>(config_.settings);
    settings->jwks = std::move(rest);
    settings_ = std::move(settings);
    return true;
}

void AuthSetup::log_refused_file() const {
    spdlog::error("{}; {}", error_,
                  settings_->jwks->keys().empty() ? "no token is taken until that is mended"
                                                  : "the keys before it stay");
}

// libcurl reads it at each handshake.
Result<std::string> AuthSetup::choose_http_ca() {
    if (config_.http.ca_file.empty()) {
        return config_.http.ca_file;
    }
    const auto read = certs::check_pem_authorities(config_.http.ca_file);
    if (read) {
        keep(config_.http.ca_file);
        return config_.http.ca_file;
    }
    const auto copies = kept_ == nullptr ? std::nullopt : kept_->copies_of({config_.http.ca_file});
    if (!copies) {
        return tl::unexpected(read.error());
    }
    spdlog::error("{}; the one before it is used until the next start", read.error().message);
    return copies->front();
}

void AuthSetup::keep(const std::string& file) {
    if (kept_ == nullptr || file.empty()) {
        return;
    }
    warn_unless_kept(kept_->keep({file}));
}

void AuthSetup::follow_issuer(io::Loop& loop, const std::string& data_dir, net::AuthOptions& out,
                              Take take) {
    if (config_.issuer.jwks_url.empty()) {
        return;
    }
    const auto current = [this] {
        auto settings = std::make_shared<auth::Settings>(config_.settings);
        settings->jwks = followed_->issuer().keys();
        return settings;
    };
    followed_ = std::make_shared<FollowedIssuer>(
        loop, config_.issuer, data_dir, "jwks", [current, to = std::move(take)] { to(current()); });
    out.settings = current();
    out.await_keys = std::bind_front(&callout::Issuer::await_keys, &followed_->issuer());
}

std::vector<Standing> AuthSetup::standings() const {
    if (followed_) {
        return {followed_->standing()};
    }
    if (config_.jwks_file.empty()) {
        return {};
    }
    Standing standing{"tokens", error_};
    if (settings_->jwks->keys().empty()) {
        standing.effect = "no key is in force, so all tokens are refused; the log says why";
    }
    return {standing};
}

Result<> AuthSetup::open(const AuthConfig& config, registry::Directory& directory,
                         net::AuthOptions& out, KeptFiles* kept) {
    config_ = config;
    kept_ = kept;
    if (auto good = check_ca_file(config_.issuer); !good) {
        return good;
    }
    seen_ = config_.jwks_file.empty() ? "" : certs::stamps_of({&config_.jwks_file, 1});
    auto settings = read();
    if (settings) {
        keep(config_.jwks_file);
        settings_ = std::move(*settings);
    } else {
        error_ = settings.error().message;
        seen_.clear();  // tried again
        auto old = read_copy();
        if (!old) {
            old = read(true);  // It may get its keys later.
            if (old) {
                keep(config_.jwks_file);
            }
        }
        if (!old) {
            return tl::unexpected(settings.error());
        }
        settings_ = std::move(*old);
        drop_withdrawn();
        log_refused_file();
    }
    out.settings = settings_;
    out.refusals =
        std::make_shared<net::RefusalLog>([](std::string_view line) { spdlog::warn("{}", line); });
    out.make_registry = [&directory](io::Loop& loop, Submitter& submitter) {
        return directory.make(loop, *submitter.records());
    };
    if (config.http.url.empty()) {
        return {};
    }
    const auto ca_file = choose_http_ca();
    if (!ca_file) {
        return tl::unexpected(ca_file.error());
    }
    callout::HttpCalloutOptions http = config.http;
    http.ca_file = *ca_file;
    if (!config.http_headers_file.empty()) {
        const auto text = read_secret_file(config.http_headers_file);
        if (!text) {
            return fail("auth.http_headers_file: " + text.error().message);
        }
        auto headers = callout::parse_headers(*text);
        if (!headers) {
            return fail("auth.http_headers_file: " + config.http_headers_file + ": " +
                        headers.error().message);
        }
        http.request.headers = std::move(*headers);
    }
    http.log = std::make_shared<callout::OutageLog>(
        [](std::string_view line) { spdlog::warn("{}", line); });
    out.make_callout = [http](io::Loop& loop) { return callout::make_http_callout(loop, http); };
    return {};
}

std::shared_ptr<const auth::Settings> AuthSetup::read_again() {
    if (config_.jwks_file.empty()) {
        return nullptr;
    }
    const std::string now = certs::stamps_of({&config_.jwks_file, 1});
    if (now == seen_) {
        return nullptr;
    }
    auto settings = read();
    if (!settings) {
        // Tried again the next time: what failed may have been this process's, not the file's.
        const bool dropped = drop_withdrawn();
        if (dropped || settings.error().message != error_) {
            error_ = settings.error().message;
            log_refused_file();
        }
        return dropped ? settings_ : nullptr;
    }
    // As it was before it was read: a change in between shows up the next time.
    seen_ = now;
    error_.clear();
    keep(config_.jwks_file);
    spdlog::info("{}: read again", config_.jwks_file);
    settings_ = std::move(*settings);
    return settings_;
}

void AuthSetup::refresh(net::Gateway& gateway) {
    if (auto settings = read_again()) {
        gateway.set_auth_settings(settings);
    }
}

std::vector<std::string> without_permissions(const std::vector<ListenerConfig>& listeners) {
    std::vector<std::string> lines;
    for (std::size_t i = 0; i < listeners.size(); ++i) {
        const ListenerConfig& one = listeners[i];
        const bool others = one.policy.schemes.empty() || !one.psk_file.empty();
        if (others && !one.kafka && !one.policy.anonymous && one.policy.of_others() == nullptr) {
            lines.push_back("listeners[" + std::to_string(i) +
                            "]: clients of a certificate or a key of psk_file may publish and "
                            "subscribe nothing here; say what they may: listeners[" +
                            std::to_string(i) + "].permissions");
        }
    }
    return lines;
}

// The name of a copy with the chains of the issuers that are not retired, each ended by a NUL.
constexpr const char* kKeptIssuers = "issuers of the cluster";

bool follow_cluster_trust(const control::Documents& documents, KeptFiles& kept) {
    certs::ClusterTrust trust = registry::cluster_trust_of(documents);
    if (trust == kept.revocations()->cluster_trust()) {
        return false;
    }
    std::string chains;
    for (const certs::ClusterTrust::Issuer& one : trust.issuers) {
        chains += one.retired ? "" : one.chain_pem + '\0';
    }
    warn_unless_kept(kept.keep_as(kKeptIssuers, chains));
    kept.revocations()->set_cluster_trust(std::move(trust));
    return true;
}

void recall_cluster_trust(KeptFiles& kept) {
    certs::ClusterTrust trust;
    std::istringstream chains(kept.kept_as(kKeptIssuers));
    for (std::string chain; std::getline(chains, chain, '\0');) {
        trust.issuers.push_back({chain, false});
    }
    kept.revocations()->set_cluster_trust(std::move(trust));
}

}  // namespace causeway::root
