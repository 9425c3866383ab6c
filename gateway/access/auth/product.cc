#include "gateway/access/auth/product.h"

#include <algorithm>
#include <array>

#include "gateway/access/auth/json_reader.h"

namespace causeway::auth {

using Json = nlohmann::json;

namespace {

constexpr std::array<std::string_view, kSchemes> kSchemeNames = {"x509", "psk",  "hmac", "password",
                                                                 "jwt",  "http", "scram"};
constexpr std::size_t kDescriptionBytesMax = 1024;
constexpr std::size_t kClaimBytesMax = 256;

void read_schemes(JsonFields& fields, SchemeSet& out) {
    fields.require("auth");
    for (const api::JsonView& one : fields.list("auth", 0, kSchemes)) {
        const auto scheme = parse_scheme(one.text);
        if (!scheme) {
            fields.refuse("auth", "must name some of x509, psk, hmac, password, jwt, http, scram");
            return;
        }
        out.add(*scheme);
    }
    if (out.empty()) {
        fields.refuse("auth", "must name at least one");
    }
}

void read_registration(JsonFields fields, Registration& out) {
    read_flag(fields, "enabled", out.enabled);
    read_flag(fields, "create", out.create);
    read_credentials(fields, "secrets", check_secret, out.secrets);
    if (out.enabled && out.secrets.empty()) {
        fields.refuse("secrets", "registration needs a secret of the product");
    }
    fields.only({"enabled", "create", "secrets"});
}

void read_limits(JsonFields fields, ProductLimits& out) {
    read_count(fields, "connections_max", out.connections_max);
    read_count(fields, "inflight_bytes_max", out.inflight_bytes_max);
    read_count(fields, "coap_idle_s", out.coap_idle_s);
    read_flag(fields, "refuse_when_full", out.refuse_when_full);
    if (fields.names("sessions_max")) {
        read_count(fields, "sessions_max", out.sessions_max.emplace());
    }
    read_device_limits(fields, out.device);
    fields.only({"connections_max", "inflight_bytes_max", "coap_idle_s", "refuse_when_full",
                 "sessions_max", "publish_rate_max", "publish_bytes_rate_max"});
}

constexpr std::array<std::string_view, 3> kDialects = {"", "aws", "tencent"};

void read_features(JsonFields& fields, shadow::Features& out) {
    read_flag(fields, "shadows", out.shadows);
    read_flag(fields, "commands", out.commands);
    std::string dialect;
    read_line(fields, "dialect", kNameBytesMax, dialect);
    const auto* known = std::ranges::find(kDialects, dialect);
    if (known == kDialects.end()) {
        fields.refuse("dialect", "must be aws or tencent");
    } else if (dialect == "tencent" && !out.shadows && !out.commands) {
        fields.refuse("dialect", R"(needs "shadows": true or "commands": true)");
    } else {
        out.dialect = static_cast<shadow::Dialect>(known - kDialects.begin());
    }
    out.devices_set_desired = out.dialect == shadow::Dialect::kAws;
    read_flag(fields, "devices_set_desired", out.devices_set_desired);
    out.presence_events = out.dialect == shadow::Dialect::kAws;
    read_flag(fields, "presence_events", out.presence_events);
}

void read_certificate_keys(JsonFields& fields, Product& out) {
    read_enrolment_rules(fields.inner("enrolment"), out.enrolment);
    read_flag(fields, "register_on_connect", out.register_on_connect);
    if ((out.enrolment.enabled || out.register_on_connect) && !out.auth.has(Scheme::kX509)) {
        fields.refuse("auth", "must have x509 for enrolment and for register_on_connect");
    }
    if (out.enrolment.create && !out.enrolment.claims.empty() &&
        (out.any_certificate || out.outside_logins)) {
        fields.refuse("enrolment",
                      "with create, a claim could take the name of a client that needs no record: "
                      "turn off create, or any_certificate and outside_logins");
    }
}

// Only what is set, because programs up to 1.17 refuse these keys.
void write_outside_logins(const Product& product, Json& json) {
    if (product.outside_logins) {
        json["outside_logins"] = true;
    }
    if (!product.permissions_claim.empty()) {
        json["permissions_claim"] = product.permissions_claim;
    }
    if (!product.tags_claim.empty()) {
        json["tags_claim"] = product.tags_claim;
    }
}

// Only what is on, because older programs refuse these keys.
void write_features(const shadow::Features& features, Json& json) {
    if (features.shadows) {
        json["shadows"] = true;
    }
    if (features.commands) {
        json["commands"] = true;
    }
    if (features.dialect != shadow::Dialect::kNone) {
        json["dialect"] = kDialects.at(static_cast<std::size_t>(features.dialect));
    }
    if (features.devices_set_desired != (features.dialect == shadow::Dialect::kAws)) {
        json["devices_set_desired"] = features.devices_set_desired;
    }
    if (features.presence_events != (features.dialect == shadow::Dialect::kAws)) {
        json["presence_events"] = features.presence_events;
    }
}

}  // namespace

std::string_view name(Scheme scheme) { return kSchemeNames[static_cast<std::size_t>(scheme)]; }

std::optional<Scheme> parse_scheme(std::string_view text) {
    for (std::size_t i = 0; i < kSchemes; ++i) {
        if (kSchemeNames[i] == text) {
            return static_cast<Scheme>(i);
        }
    }
    return std::nullopt;
}

Result<Product> parse_product(std::string_view text) {
    if (text.size() > kProductJsonBytesMax) {
        return fail("a product is at most 64 KiB of JSON");
    }
    const Json json = Json::parse(text, nullptr, false);
    if (json.is_discarded()) {
        return fail("is not JSON");
    }
    Product product;
    RegistryJson document(json);
    JsonFields& fields = document.fields();
    fields.require("name");
    read_line(fields, "name", kNameBytesMax, product.name);
    if (!is_name(product.name)) {
        fields.refuse("name", "must be 1 to 64 of [A-Za-z0-9_.:-]");
    }
    read_line(fields, "description", kDescriptionBytesMax, product.description);
    read_flag(fields, "enabled", product.enabled);
    read_schemes(fields, product.auth);
    read_flag(fields, "any_client_id", product.any_client_id);
    read_flag(fields, "bind_client_ids", product.bind_client_ids);
    read_flag(fields, "any_certificate", product.any_certificate);
    read_flag(fields, "outside_logins", product.outside_logins);
    read_line(fields, "permissions_claim", kClaimBytesMax, product.permissions_claim);
    read_line(fields, "tags_claim", kClaimBytesMax, product.tags_claim);
    read_flag(fields, "filter_deliveries", product.filter_deliveries);
    read_flag(fields, "standby", product.standby);
    read_certificate_keys(fields, product);
    read_features(fields, product.features);
    read_permissions(fields, product.permissions);
    read_limits(fields.inner("limits"), product.limits);
    read_registration(fields.inner("registration"), product.registration);
    fields.only({"name", "description", "enabled", "auth", "any_client_id", "bind_client_ids",
                 "any_certificate", "outside_logins", "permissions_claim", "tags_claim",
                 "filter_deliveries", "standby", "shadows", "commands", "dialect",
                 "presence_events",
                 "devices_set_desired", "permissions", "limits", "registration", "enrolment",
                 "register_on_connect"});
    if (fields.failed()) {
        return fail(fields.problem());
    }
    return product;
}

std::string to_json(const Product& product, Secrets secrets) {
    Json json;
    json["name"] = product.name;
    json["enabled"] = product.enabled;
    if (!product.description.empty()) {
        json["description"] = product.description;
    }
    json["auth"] = Json::array();
    for (std::size_t i = 0; i < kSchemes; ++i) {
        if (product.auth.has(static_cast<Scheme>(i))) {
            json["auth"].push_back(kSchemeNames[i]);
        }
    }
    if (product.any_client_id) {
        json["any_client_id"] = true;
    }
    if (product.bind_client_ids) {
        json["bind_client_ids"] = true;
    }
    if (product.any_certificate) {
        json["any_certificate"] = true;
    }
    if (product.filter_deliveries) {
        json["filter_deliveries"] = true;
    }
    if (product.standby) {
        json["standby"] = true;
    }
    write_outside_logins(product, json);
    write_features(product.features, json);
    if (!product.permissions.empty()) {
        json["permissions"] = json_of(product.permissions);
    }
    if (product.limits != ProductLimits{}) {
        json["limits"] = {{"connections_max", product.limits.connections_max},
                          {"publish_rate_max", product.limits.device.publish_rate_max},
                          {"publish_bytes_rate_max", product.limits.device.publish_bytes_rate_max}};
    }
    if (product.limits.coap_idle_s != 0) {  // programs up to 1.12 refuse the key
        json["limits"]["coap_idle_s"] = product.limits.coap_idle_s;
    }
    if (product.limits.refuse_when_full) {
        json["limits"]["refuse_when_full"] = true;
    }
    if (product.limits.inflight_bytes_max != 0) {
        json["limits"]["inflight_bytes_max"] = product.limits.inflight_bytes_max;
    }
    if (product.limits.sessions_max) {
        json["limits"]["sessions_max"] = *product.limits.sessions_max;
    }
    if (product.enrolment != EnrolmentRules()) {
        json["enrolment"] = json_of(product.enrolment);
    }
    if (product.register_on_connect) {
        json["register_on_connect"] = true;
    }
    if (product.registration != Registration{}) {
        json["registration"] = {
            {"enabled", product.registration.enabled},
            {"create", product.registration.create},
            {"secrets", json_of(product.registration.secrets, secrets == Secrets::kShown)}};
    }
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

Result<std::vector<Permission>> parse_permissions(std::string_view text) {
    const Json json = text.size() > kProductJsonBytesMax ? Json(Json::value_t::discarded)
                                                         : Json::parse(text, nullptr, false);
    if (json.is_discarded()) {
        return fail("permissions: is not JSON of at most 64 KiB");
    }
    std::vector<Permission> permissions;
    RegistryJson document("permissions", json);
    read_permissions(document.fields(), permissions);
    if (document.fields().failed()) {
        return fail(document.fields().problem());
    }
    return permissions;
}

}  // namespace causeway::auth
