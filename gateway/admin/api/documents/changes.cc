#include "gateway/admin/api/documents/changes.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "core/message/command.h"

namespace causeway::api {
namespace {

// Beside each of its limits. Leaving out any other key of a product allows nothing more.
constexpr std::array kRestrictingProductKeys = {"enabled", "permissions", "permissions_claim",
                                                "bind_client_ids"};
// Not "enabled", since a null from a script's mistake would let the device in.
constexpr std::array kNullableKeys = {"permissions", "permissions_claim", "bind_client_ids",
                                      "limits",      "subject",           "client_id",
                                      "certificates", "devices_set_desired", "gateway"};

// An outer value that is no object, such as null, names all of its keys.
bool names_inner_key(const Json& body, const char* outer, const std::string& key) {
    const auto found = body.find(outer);
    return found != body.end() && (!found->is_object() || found->contains(key));
}

// Like keep_expiries(), for lists in JSON.
void keep_secret_expiries(const Json& held, Json& named) {
    const auto value_of = [](const Json& one) {
        return one.is_object() ? one.value("value", Json()) : one;
    };
    for (std::size_t i = 0; named.is_array() && i < named.size(); ++i) {
        for (const Json& had : held) {
            if (!named[i].contains("until") && value_of(named[i]) == value_of(had)) {
                named[i] = had;
            }
        }
    }
}

void keep_credentials(const Json& held, const char* outer, const char* key, Json& body) {
    const Json credentials = held.value(outer, Json::object()).value(key, Json::array());
    if (credentials.empty()) {
        return;
    }
    if (!names_inner_key(body, outer, key)) {
        body[outer][key] = credentials;
    } else if (body[outer].contains(key)) {
        keep_secret_expiries(credentials, body[outer][key]);
    }
}

}  // namespace

std::optional<std::uint64_t> expected_of(const io::HttpRequest& request, const Json& body) {
    const auto read = number(body, "revision", 0, kAnyRevision, kAnyRevision);
    return read ? number_of(request, "revision", *read) : std::nullopt;
}

bool is_based_on(const io::HttpRequest& request, std::uint64_t revision) {
    return number_of(request, "revision", revision) == revision;
}

void take_device_body(Json& device) {
    for (const char* shown : {"key", "revision", "last_seen_ms", "certificate_ends_s", "online",
                              "client_ids", "missing_nodes", "warning", "barred",
                              "issued_certificates"}) {
        device.erase(shown);
    }
    for (const char* kind : {"secrets", "passwords", "certificates"}) {
        if (const auto found = device.find(kind); found != device.end() && found->is_number()) {
            device.erase(found);
        }
    }
}

void take_product_body(Json& product) {
    product.erase("revision");
    product.erase("warning");
    const auto registration = product.find("registration");
    if (registration == product.end() || !registration->is_object()) {
        return;
    }
    const auto secrets = registration->find("secrets");
    if (secrets != registration->end() && secrets->is_number()) {
        registration->erase(secrets);
    }
}

Json without_nulls(Json body) {
    for (const char* key : kNullableKeys) {
        if (const auto found = body.find(key); found != body.end() && found->is_null()) {
            body.erase(found);
        }
    }
    if (const auto limits = body.find("limits"); limits != body.end() && limits->is_object()) {
        for (auto limit = limits->begin(); limit != limits->end();) {
            limit = limit->is_null() ? limits->erase(limit) : std::next(limit);
        }
    }
    return body;
}

void keep_unnamed(const auth::Device& held, const Json& body, auth::Device& device) {
    const auto keep = [&](const char* key, auto member) {
        if (!body.contains(key)) {
            device.*member = held.*member;
        }
    };
    keep("enabled", &auth::Device::enabled);
    keep("secrets", &auth::Device::secrets);
    keep("passwords", &auth::Device::passwords);
    keep("certificates", &auth::Device::certificates);
    keep("subject", &auth::Device::subject);
    keep("client_id", &auth::Device::client_id);
    keep("gateway", &auth::Device::gateway);
    keep("permissions", &auth::Device::permissions);
    if (!names_inner_key(body, "limits", "publish_rate_max")) {
        device.limits.publish_rate_max = held.limits.publish_rate_max;
    }
    if (!names_inner_key(body, "limits", "publish_bytes_rate_max")) {
        device.limits.publish_bytes_rate_max = held.limits.publish_bytes_rate_max;
    }
}

void keep_expiries(const auth::Device& held, const Json& body, auth::Device& device) {
    const auto keep = [&](const char* kind, auto member) {
        const Json named = body.value(kind, Json::array());
        for (std::size_t i = 0; auth::Credential & one : device.*member) {
            const auto had = std::ranges::find(held.*member, one.value, &auth::Credential::value);
            const bool names_until = i < named.size() && named[i].contains("until");
            if (had != (held.*member).end() && !names_until) {
                one.until_s = had->until_s;
            }
            ++i;
        }
    };
    keep("secrets", &auth::Device::secrets);
    keep("passwords", &auth::Device::passwords);
    keep("certificates", &auth::Device::certificates);
}

void keep_unnamed_of_product(const Json& held, Json& body) {
    if (!held.is_object()) {
        return;
    }
    for (const char* key : kRestrictingProductKeys) {
        if (held.contains(key)) {
            body.emplace(key, held[key]);
        }
    }
    // With the dialect aws, the default of this key is the one that allows more.
    if (!held.value("devices_set_desired", true)) {
        body.emplace("devices_set_desired", false);
    }
    const Json limits = held.value("limits", Json::object());
    for (const auto& limit : limits.items()) {
        if (!names_inner_key(body, "limits", limit.key())) {
            body["limits"][limit.key()] = limit.value();
        }
    }
    keep_credentials(held, "registration", "secrets", body);
    keep_credentials(held, "enrolment", "claims", body);
}

std::optional<std::uint64_t> revision_to_replace(std::uint64_t expected, std::uint64_t read) {
    if (expected == kAnyRevision) {
        return read;
    }
    return read < expected ? std::nullopt : std::optional(expected);
}

}  // namespace causeway::api
