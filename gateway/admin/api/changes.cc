#include "gateway/admin/api/changes.h"

#include "core/message/command.h"

namespace causeway::api {

std::string text_under(const Json& json, const char* key) {
    const auto found = json.find(key);
    return found != json.end() && found->is_string() ? found->get<std::string>() : "";
}

std::optional<std::uint64_t> expected_of(const io::HttpRequest& request, const Json& body) {
    const auto read = number(body, "revision", 0, kAnyRevision, kAnyRevision);
    return read ? number_of(request, "revision", *read) : std::nullopt;
}

NamedCredentials take_device_body(Json& device) {
    for (const char* shown :
         {"key", "revision", "last_seen_ms", "online", "client_ids", "missing_nodes"}) {
        device.erase(shown);
    }
    const auto named = [&device](const char* kind) {
        const auto found = device.find(kind);
        if (found != device.end() && found->is_number()) {
            device.erase(found);
            return false;
        }
        return found != device.end();
    };
    NamedCredentials all;
    all.secrets = named("secrets");
    all.passwords = named("passwords");
    all.certificates = named("certificates");
    return all;
}

void take_product_body(Json& product) {
    product.erase("revision");
    const auto registration = product.find("registration");
    if (registration == product.end() || !registration->is_object()) {
        return;
    }
    const auto secrets = registration->find("secrets");
    if (secrets != registration->end() && secrets->is_number()) {
        registration->erase(secrets);
    }
}

void keep_credentials(const auth::Device& held, const NamedCredentials& named,
                      auth::Device& device) {
    if (!named.secrets) {
        device.secrets = held.secrets;
    }
    if (!named.passwords) {
        device.passwords = held.passwords;
    }
    if (!named.certificates) {
        device.certificates = held.certificates;
    }
}

std::optional<std::uint64_t> revision_to_replace(std::uint64_t expected, std::uint64_t read) {
    if (expected == kAnyRevision) {
        return read;
    }
    return read < expected ? std::nullopt : std::optional(expected);
}

}  // namespace causeway::api
