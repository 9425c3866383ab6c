// The sections "auth" and "api.oidc", which say how devices and operators prove who they are.
#include <limits>

#include "core/curl/url.h"
#include "gateway/program/config/config_section.h"

namespace causeway::root {
namespace {

constexpr std::uint64_t kSecondsMax = std::numeric_limits<std::uint32_t>::max();
constexpr const char* kNeedsHttps =
    "must begin with https://, or with http:// on loopback: whoever can change the keys on their "
    "way can log in as anybody";

// As libcurl takes it: without a scheme it is http.
bool is_http_url(const std::string& text) {
    return curl::parse_url(text.find("://") == std::string::npos ? "http://" + text : text)
        .has_value();
}

void read_jwks_url(Section& section, AuthConfig& out) {
    section.text("jwks_url", out.issuer.jwks_url);
    section.text("jwks_ca_file", out.issuer.ca_file);
    section.seconds("jwks_refresh_s", out.issuer.refresh_ms, 1, 86'400);
    if (out.issuer.jwks_url.empty()) {
        return;
    }
    if (!callout::is_protected_url(out.issuer.jwks_url)) {
        section.fault("jwks_url", kNeedsHttps);
    }
    if (!out.jwks_file.empty()) {
        section.fault("jwks_url", "give only one of jwks_url and jwks_file");
    }
    if (out.settings.jwt.issuer.empty() || out.settings.jwt.audience.empty()) {
        section.fault("jwks_url",
                      "needs jwt_issuer and jwt_audience, because a provider signs the tokens of "
                      "other services with the same keys");
    }
}

}  // namespace

// {"alice": "admin", "*": "read-only"}
std::string read_roles(const Json& json, const std::string& path,
                       std::map<std::string, access::Role>& out) {
    if (!json.is_object()) {
        return path + ": must be an object of names and roles";
    }
    for (const auto& [name, role] : json.items()) {
        const auto parsed =
            access::parse_role(role.is_string() ? role.get<std::string>() : std::string());
        if (!parsed || *parsed == access::Role::kApp) {
            return std::string(path).append(".").append(name).append(
                ": must be one of: read-only, operator, admin");
        }
        out[name] = *parsed;
    }
    return "";
}

std::string read_auth(const Json& json, AuthConfig& out, net::ShardOptions& shard) {
    net::AuthOptions& loop = shard.auth;
    Section section(json, "auth");
    section.text("jwks_file", out.jwks_file);
    section.text("jwt_issuer", out.settings.jwt.issuer);
    section.text("jwt_audience", out.settings.jwt.audience);
    read_jwks_url(section, out);
    section.text("jwt_claim", out.settings.jwt.claim);
    section.number("jwt_leeway_s", out.settings.jwt.leeway_s, 0, 3600);
    section.number("jwt_lifetime_max_s", out.settings.jwt.lifetime_max_s, 0, kSecondsMax);
    section.number("hmac_age_max_s", out.settings.hmac_age_max_s, 0, kSecondsMax);
    section.number("password_threads", loop.slow_threads, 1, 64);
    section.number("password_queue_max", loop.slow_queue_max, 1, 65'536);
    section.number("address_failures_max", loop.address_failures.strikes_max, 0, 1'000'000);
    section.number("identity_failures_max", loop.identity_failures.strikes_max, 0, 1'000'000);
    section.seconds("failure_window_s", loop.address_failures.window_ms, 1, 86'400);
    section.seconds("failure_out_s", loop.address_failures.out_ms, 1, 86'400);
    loop.identity_failures.window_ms = loop.address_failures.window_ms;
    loop.identity_failures.out_ms = loop.address_failures.out_ms;
    section.number("flapping_max", loop.flapping.strikes_max, 0, 1'000'000);
    section.seconds("flapping_window_s", loop.flapping.window_ms, 1, 86'400);
    section.seconds("flapping_out_s", loop.flapping.out_ms, 1, 86'400);
    section.text("http_url", out.http.url);
    if (!out.http.url.empty() && !is_http_url(out.http.url)) {
        section.fault("http_url", "must begin with https:// or http:// and name a host");
    }
    section.text("http_ca_file", out.http.ca_file);
    section.number("http_timeout_ms", out.http.timeout_ms, 100, 30'000);
    section.number("http_cache_s", out.http.cache_s, 0, 3600);
    section.number("http_requests_max", out.http.requests_max, 1, 10'000);
    std::size_t denied = 0;
    section.word("on_denied", denied, {"close", "ignore"});
    shard.limits.close_denied = denied == 0;
    return section.done();
}

std::string read_oidc(const Json& json, ApiAccessConfig& out) {
    access::OidcPolicy& policy = out.oidc;
    Section section(json, "api.oidc");
    section.text("issuer", policy.issuer);
    section.text("client_id", policy.client_id);
    section.text("client_secret_file", out.client_secret_file);
    policy.audience = policy.client_id;
    section.text("audience", policy.audience);
    section.text("scope", policy.scope);
    section.text("name_claim", policy.name_claim);
    section.text("role_claim", policy.role_claim);
    if (const Json* roles = section.take("roles")) {
        section.adopt(read_roles(*roles, "api.oidc.roles", policy.roles));
    }
    section.number("sign_in_s", policy.sign_in_s, 60, access::kSignInS);
    section.text("ca_file", out.issuer.ca_file);
    section.seconds("refresh_s", out.issuer.refresh_ms, 1, 86'400);
    out.issuer.issuer = policy.issuer;
    if (std::string fault = section.done(); !fault.empty()) {
        return fault;
    }
    if (!callout::is_protected_url(policy.issuer)) {
        section.fault("issuer", kNeedsHttps);
    }
    if (policy.client_id.empty() || policy.audience.empty()) {
        section.fault(policy.client_id.empty() ? "client_id" : "audience",
                      "must be the name by which the provider knows this hub");
    }
    if (policy.roles.empty()) {
        section.fault("roles",
                      R"(say which values of role_claim give which role: {"iot-admins": "admin"})");
    }
    return section.done();
}

}  // namespace causeway::root
