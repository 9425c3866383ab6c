// The sections "auth" and "api.oidc", which say how devices and operators prove who they are.
#include <algorithm>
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
    section.text("jwks_url", out.issuer.jwks_url,
                 "The URL at which [an identity "
                 "provider](../devices/identity-providers.md#devices) publishes its keys, "
                 "instead of `auth.jwks_file`. It must use HTTPS, except on loopback, and needs "
                 "`auth.jwt_issuer` and `auth.jwt_audience`.");
    section.text("jwks_ca_file", out.issuer.ca_file,
                 "A PEM file with the CA of `auth.jwks_url`. By default the system's CAs are "
                 "used.");
    section.seconds("jwks_refresh_s", out.issuer.refresh_ms, 1, 86'400,
                    "How often the keys are fetched from `auth.jwks_url`.");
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

void read_login_limits(Section& section, net::AuthOptions& loop) {
    section.number("password_threads", loop.slow_threads, 0, kPasswordThreadsMax,
                   "The number of threads that check passwords and derive SCRAM keys. 0 means one "
                   "for every two processors that the process may use, but no more than one for "
                   "each 256 MiB of its memory. A [slow "
                   "hash](../devices/passwords.md#when-a-fleet-returns) takes 16 MiB, or up to "
                   "256 MiB if it was imported.");
    section.number("password_queue_max", loop.slow_queue_max, 1, 65'536,
                   "How many logins may wait for the password threads. More are refused with "
                   "0x97. Addresses take turns, and one address may fill half of the queue.");
    section.number("address_failures_max", loop.address_failures.strikes_max, 0, 1'000'000,
                   "An address with more failed logins than this in `auth.failure_window_s` is "
                   "locked out with 0x9F. 0 means no limit. Each loop counts separately, and "
                   "retries with the same token count once. Generated passwords, and devices "
                   "that have logged in with a password from that address before, [can pass a "
                   "lockout](../devices/passwords.md#while-somebody-guesses). A Kafka listener "
                   "counts failures with different passwords, and closes the address's new "
                   "connections without an answer.");
    section.number("identity_failures_max", loop.identity_failures.strikes_max, 0, 1'000'000,
                   "An identity with more failed logins than this from one address in "
                   "`auth.failure_window_s` is locked out at that address with 0x9F. 0 means no "
                   "limit. Failures from other addresses do not count, or anybody could lock a "
                   "device out.");
    section.seconds("failure_window_s", loop.address_failures.window_ms, 1, 86'400,
                    "The time window in which failed logins are counted.");
    section.seconds("failure_out_s", loop.address_failures.out_ms, 1, 86'400,
                    "How long a lockout for failed logins lasts.");
    loop.identity_failures.window_ms = loop.address_failures.window_ms;
    loop.identity_failures.out_ms = loop.address_failures.out_ms;
    section.number("flapping_max", loop.flapping.strikes_max, 0, 1'000'000,
                   "A client id with more CONNECTs than this in `auth.flapping_window_s` is "
                   "locked out with 0x9F. Each loop counts separately. 0 means no limit.");
    section.seconds("flapping_window_s", loop.flapping.window_ms, 1, 86'400,
                    "The time window in which the CONNECTs of a client id are counted.");
    section.seconds("flapping_out_s", loop.flapping.out_ms, 1, 86'400,
                    "How long a lockout for too many CONNECTs lasts.");
}

void read_login_request(Section& section, AuthConfig& out) {
    callout::LoginRequest& request = out.http.request;
    std::size_t method = 0;
    section.word("http_method", method, {"post", "get"},
                 "The method of a request to the login service. With `get` there is no body, so "
                 "put the values into the query of `auth.http_url`.");
    request.get = method == 1;
    const Json* body = section.take(
        "http_body", "object",
        "The members of the JSON body, instead of the usual ones. Each is a text that may hold "
        "[placeholders](../devices/devices.md#the-http-callback), as in "
        "`{\"user\": \"${username}\", \"pass\": \"${password}\"}`.");
    if (body != nullptr && request.get) {
        section.fault("http_body", "a GET has none; put the values into the query of http_url");
    } else if (body != nullptr && (!body->is_object() || body->empty())) {
        section.fault("http_body", R"(must be an object such as {"user": "${username}"})");
    } else if (body != nullptr) {
        for (const auto& [name, value] : body->items()) {
            const std::string text = value.is_string() ? value.get<std::string>() : "";
            const std::string fault =
                value.is_string() ? callout::check_placeholders(text) : "must be a string";
            if (!fault.empty()) {
                section.fault("http_body." + name, fault);
            }
            request.body.emplace_back(name, text);
        }
    }
    if (request.get && out.http.url.find("${") == std::string::npos) {
        section.fault("http_url", "needs a query such as ?username=${username} with a GET");
    }
    section.text("http_headers_file", out.http_headers_file,
                 "A [file with a secret](#files-with-a-secret) that has further headers for the "
                 "login service, one `Name: value` in each line. It is read at the start.");
}

void read_login_service(Section& section, AuthConfig& out) {
    section.text("http_url", out.http.url,
                 "The URL of your [login service](../devices/devices.md#the-http-callback). The "
                 "scheme `http` needs it. Its query may hold placeholders.");
    if (!out.http.url.empty() && !is_http_url(out.http.url)) {
        section.fault("http_url", "must begin with https:// or http:// and name a host");
    }
    if (const std::string fault = callout::check_url_placeholders(out.http.url); !fault.empty()) {
        section.fault("http_url", fault);
    }
    read_login_request(section, out);
    section.text("http_ca_file", out.http.ca_file,
                 "A PEM file with the CA of the login service. By default the system's CAs are "
                 "used.");
    section.number("http_timeout_ms", out.http.timeout_ms, 100, 30'000,
                   "If the login service does not answer within this time, the client is "
                   "refused with 0x88.");
    section.number("http_cache_s", out.http.cache_s, 0, 3600,
                   "How long an answer of the login service is reused for an identical request.");
    section.number("http_requests_max", out.http.requests_max, 1, 10'000,
                   "How many requests to the login service each loop may have in flight. More "
                   "clients are refused with 0x88, but [a reserve](limits.md#shares-of-a-node) "
                   "remains for other addresses and user names.");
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
    Section section(json, "auth");
    section.text(
        "jwks_file", out.jwks_file,
        "A JWKS file with the keys that sign tokens. The scheme `jwt` needs this or "
        "`auth.jwks_url`. It may hold `oct` keys of at least 32 bytes, RSA keys of at "
        "least 2048 bits, EC keys on P-256, P-384 or P-521, and Ed25519 keys. Other keys are "
        "skipped and logged. With an `oct` key it is a [file with a "
        "secret](#files-with-a-secret). The hub can start with `{\"keys\": []}`, and "
        "reads changes within 1 s. A key that the file no longer lists is withdrawn, even "
        "if it was the last. While the file is missing or is no key set, the keys stay.");
    section.text("jwt_issuer", out.settings.jwt.issuer, "If set, a token's `iss` must equal this.");
    section.text(
        "jwt_audience", out.settings.jwt.audience,
        "A token's `aud` must equal or contain this. In a token without `aud`, `client_id` "
        "must equal it. If this is not set, every token with an `aud` is refused.");
    read_jwks_url(section, out);
    section.text(
        "jwt_claim", out.settings.jwt.claim,
        "The claim that holds the device's `PRODUCT/NAME`, or its plain name on a "
        "listener with a `product`. `email` and `phone_number` count only if the token says "
        "that they are verified.");
    section.number("jwt_leeway_s", out.settings.jwt.leeway_s, 0, 3600,
                   "The clock skew that is tolerated when a token's times are checked.");
    section.number("jwt_lifetime_max_s", out.settings.jwt.lifetime_max_s, 0, kSecondsMax,
                   "A token is refused if it stays valid for longer than this plus the leeway. "
                   "0 means no limit.");
    section.number("hmac_age_max_s", out.settings.hmac_age_max_s, 0, kSecondsMax,
                   "A signed user name is refused if its timestamp differs from the current "
                   "time by more than this, or if its expiry is further ahead than this plus 30 "
                   "s. 0 means no limit.");
    read_login_limits(section, shard.auth);
    read_login_service(section, out);
    std::size_t denied = 0;
    section.word("on_denied", denied, {"close", "ignore"},
                 "What happens when an MQTT 3.1.1 client is denied a publish at QoS 1 or 2. "
                 "`close` closes the connection. `ignore` acknowledges the message and drops it.");
    shard.limits.close_denied = denied == 0;
    return section.done();
}

namespace {

void read_scoped_list(Section& section, const char* key, std::vector<std::string>& out,
                      const char* meaning) {
    const Json* list = section.take(key, "list", meaning);
    if (list == nullptr) {
        return;
    }
    if (!list->is_array() || list->size() > access::kTokenNamesMax ||
        !std::all_of(list->begin(), list->end(), [](const Json& one) { return one.is_string(); })) {
        section.fault(key, "must be a list of at most 64 strings");
        return;
    }
    list->get_to(out);
}

std::string read_scoped_roles(const Json& json, access::OidcPolicy& policy) {
    access::ScopedRoles& scoped = policy.scoped;
    access::Token& rights = scoped.rights;
    Section section(json, "api.oidc.scoped");
    if (const Json* roles = section.take(
            "roles", "object",
            "Required. Like `api.oidc.roles`, for the people who are held to a scope. A role is "
            "`read-only` or `operator`. These values go before those of `api.oidc.roles`.")) {
        section.adopt(read_roles(*roles, "api.oidc.scoped.roles", scoped.roles));
    }
    section.text("claim", scoped.claim,
                 "Required. The claim that names a person's customer. Its value stands for "
                 "`${claim}` in the following keys. Somebody without it is refused.");
    std::vector<std::string> products;
    read_scoped_list(section, "products", products, "Required. The products of the scope.");
    std::string tag;
    section.text("tag", tag, "The tag of the scope's devices, such as `customer=${claim}`.");
    rights.scope = access::Scope::of(std::move(products), tag);
    read_scoped_list(section, "subscribe", rights.subscribe,
                     "Filters of the topics that they may read.");
    read_scoped_list(section, "topics", rights.topics,
                     "Filters of the topics to which an operator may publish.");
    read_scoped_list(section, "queues", rights.queues,
                     "The queues that they see, and that an operator may consume. A name may end "
                     "in `*`, as in `${claim}.*`.");
    read_scoped_list(section, "read_streams", rights.streams.read,
                     "The streams that they may read, in the same form.");
    read_scoped_list(section, "groups", rights.streams.groups,
                     "Their consumer groups, in the same form.");
    if (std::string fault = section.done(); !fault.empty()) {
        return fault;
    }
    for (const auto& [value, role] : scoped.roles) {
        if (role == access::Role::kAdmin || policy.roles.contains(value)) {
            section.fault("roles." + value,
                          "must be read-only or operator, and must not be in api.oidc.roles too");
        }
    }
    if (scoped.roles.empty() || scoped.claim.empty()) {
        section.fault(scoped.roles.empty() ? "roles" : "claim",
                      "is required; docs/operate/scopes.md has an example");
    }
    if (const std::string fault = scoped.fault(); !fault.empty()) {
        section.fault("", fault);
    }
    return section.done();
}

}  // namespace

std::string read_oidc(const Json& json, ApiAccessConfig& out) {
    access::OidcPolicy& policy = out.oidc;
    Section section(json, "api.oidc");
    section.text("issuer", policy.issuer,
                 "Required. The provider's URL, exactly as its tokens have it in `iss`. It must "
                 "use HTTPS, except on loopback.");
    section.text("client_id", policy.client_id,
                 "Required. The name by which the provider knows the hub.");
    section.text("client_secret_file", out.client_secret_file,
                 "A [file with the client secret](#files-with-a-secret), which is read at the "
                 "start. Without it, the hub is a public client.");
    policy.audience = policy.client_id;
    section.text("audience", policy.audience,
                 "What `aud` must contain in the tokens that the API accepts. By default it is "
                 "`api.oidc.client_id`.");
    section.text("scope", policy.scope, "The scopes that a sign-in requests.");
    section.text("name_claim", policy.name_claim,
                 "The claim with the name for the audit log. If a token lacks it, `sub` is used.");
    section.text("role_claim", policy.role_claim,
                 "The claim with a person's roles or groups. Dots select nested objects, as in "
                 "`realm_access.roles`. It may be [a list, an object or "
                 "`scope`](../devices/identity-providers.md#roles).");
    if (const Json* roles = section.take(
            "roles", "object",
            "Required. The hub's role for each value of the role claim, such as "
            "`{\"hub-admins\": \"admin\"}`. A role is `read-only`, `operator` or `admin`.")) {
        section.adopt(read_roles(*roles, "api.oidc.roles", policy.roles));
    }
    if (const Json* scoped = section.take(
            "scoped", "object", "Holds some people to [a scope](../operate/scopes.md#sign-ins).")) {
        section.adopt(read_scoped_roles(*scoped, policy));
    }
    section.number("sign_in_s", policy.sign_in_s, 60, access::kSignInS,
                   "How long a sign-in lasts.");
    section.text("ca_file", out.issuer.ca_file,
                 "A PEM file with the provider's CA. By default the system's CAs are used.");
    section.seconds("refresh_s", out.issuer.refresh_ms, 1, 86'400,
                    "How often the provider's keys are fetched.");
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
    if (policy.roles.empty() && policy.scoped.roles.empty()) {
        section.fault("roles",
                      R"(say which values of role_claim give which role: {"iot-admins": "admin"})");
    }
    return section.done();
}

}  // namespace causeway::root
