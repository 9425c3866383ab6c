#include "gateway/admin/api/changes.h"

#include "core/message/command.h"

namespace causeway::api {
namespace {

void add(std::string& all, const std::string& one) { all += (all.empty() ? "" : ", ") + one; }

// Objects of ours are three deep at most: parse_json() and the readers of gateway/clients/auth see
// to it.
void compare(const Json& before, const Json& after, const std::string& at, std::string& all) {
    for (const auto& [key, value] : after.items()) {
        const auto old = before.find(key);
        if (old != before.end() && *old == value) {
            continue;
        }
        if (value.is_object()) {
            const bool object = old != before.end() && old->is_object();
            compare(object ? *old : Json::object(), value, at + key + ".", all);
        } else {
            const bool plain = value.is_boolean() || value.is_number();
            add(all, at + key + (plain ? "=" + value.dump() : ""));
        }
    }
    for (const auto& [key, value] : before.items()) {
        if (!after.contains(key)) {
            add(all, at + key + " removed");
        }
    }
}

}  // namespace

std::optional<std::uint64_t> expected_of(const io::HttpRequest& request, const Json& body) {
    const auto read = number(body, "revision", 0, kAnyRevision, kAnyRevision);
    return read ? number_of(request, "revision", *read) : std::nullopt;
}

NamedCredentials take_device_body(Json& device) {
    device.erase("key");
    device.erase("revision");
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

std::string changes_of(const Json& before, const Json& after) {
    if (!before.is_object()) {
        return "new";
    }
    std::string all;
    compare(before, after, "", all);
    return all.empty() ? "nothing" : all;
}

}  // namespace causeway::api
