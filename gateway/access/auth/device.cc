#include "gateway/access/auth/device.h"

#include <algorithm>
#include <utility>

#include "core/base/encoding.h"
#include "gateway/access/auth/json_reader.h"
#include "gateway/access/auth/password.h"

namespace causeway::auth {

using Json = nlohmann::json;

namespace {

constexpr std::uint8_t kRecordVersion = 1;
constexpr std::size_t kSubjectBytesMax = 1024;
constexpr std::size_t kClientIdBytesMax = 256;

std::string_view check_fingerprint(std::string_view value) {
    const bool hex = std::all_of(value.begin(), value.end(), [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    });
    return hex && value.size() == 64
               ? ""
               : "must be a SHA-256 fingerprint, 64 lower-case hexadecimal digits";
}

// Effect: reads the hashes, and the clear password if the caller takes one.
void read_passwords(ObjectReader& reader, Device& out, std::string* clear) {
    const auto any = [](std::string_view) { return std::string_view(); };
    reader.adopt(read_credentials(reader, "passwords", any, out.passwords));
    for (std::size_t i = 0; i < out.passwords.size(); ++i) {
        if (const auto hash = parse_password_hash(out.passwords[i].value); !hash) {
            reader.fault("passwords[" + std::to_string(i) + "]", hash.error().message);
        }
    }
    if (clear == nullptr || reader.take("password") == nullptr) {
        return;
    }
    reader.text("password", kPasswordBytesMax, *clear);
    if (clear->empty()) {
        reader.fault("password", "is empty: leave it out for a device that has none");
    } else if (!out.passwords.empty()) {
        reader.fault("password",
                     "cannot stand beside the hashes of passwords: give one of the two");
    } else if (parse_password_hash(*clear)) {
        reader.fault("password",
                     "is a hash already: put it into the list passwords, or into a table's column "
                     "password_hash");
    }
}

void put(ByteWriter& writer, const std::vector<Credential>& credentials) {
    writer.varint(credentials.size());
    for (const Credential& credential : credentials) {
        writer.string(credential.value);
        writer.varint(credential.until_s);
    }
}

void get(ByteReader& reader, std::vector<Credential>& out) {
    const std::uint64_t count = reader.varint();
    if (count > kLiveCredentialsMax) {
        reader.fail();
    }
    for (std::uint64_t i = 0; i < count && !reader.failed(); ++i) {
        Credential credential;
        credential.value = reader.string();
        credential.until_s = reader.varint();
        out.push_back(std::move(credential));
    }
}

enum Flag : std::uint8_t { kAllow = 1, kPublish = 2, kSubscribe = 4, kHasRetain = 8, kRetain = 16 };

void put(ByteWriter& writer, const std::vector<Permission>& permissions) {
    writer.varint(permissions.size());
    for (const Permission& one : permissions) {
        writer.u8(static_cast<std::uint8_t>(
            (one.allow ? kAllow : 0) | (one.publish ? kPublish : 0) |
            (one.subscribe ? kSubscribe : 0) | (one.retain ? kHasRetain : 0) |
            (one.retain.value_or(false) ? kRetain : 0)));
        writer.u8(one.qos);
        writer.varint(one.topics.size());
        for (const std::string& topic : one.topics) {
            writer.string(topic);
        }
    }
}

void get(ByteReader& reader, std::vector<Permission>& out) {
    const std::uint64_t count = reader.varint();
    if (count > kPermissionsMax) {
        reader.fail();
    }
    for (std::uint64_t i = 0; i < count && !reader.failed(); ++i) {
        Permission one;
        const std::uint8_t flags = reader.u8();
        one.allow = (flags & kAllow) != 0;
        one.publish = (flags & kPublish) != 0;
        one.subscribe = (flags & kSubscribe) != 0;
        if ((flags & kHasRetain) != 0) {
            one.retain = (flags & kRetain) != 0;
        }
        one.qos = reader.u8();
        const std::uint64_t topics = reader.varint();
        if (topics > kPermissionTopicsMax) {
            reader.fail();
        }
        for (std::uint64_t n = 0; n < topics && !reader.failed(); ++n) {
            one.topics.emplace_back(reader.string());
        }
        out.push_back(std::move(one));
    }
}

}  // namespace

Result<Device> parse_device(std::string_view text, std::string* clear_password) {
    if (text.size() > kDeviceJsonBytesMax) {
        return fail("a device is at most 64 KiB of JSON");
    }
    const Json json = Json::parse(text, nullptr, false);
    if (json.is_discarded()) {
        return fail("is not JSON");
    }
    Device device;
    ObjectReader reader(json, "");
    reader.require("product");
    reader.require("name");
    reader.text("product", kNameBytesMax, device.product);
    reader.text("name", kDeviceNameBytesMax, device.name);
    if (!is_name(device.product)) {
        reader.fault("product", "must be 1 to 64 of [A-Za-z0-9_.:-]");
    }
    if (!is_device_name(device.name)) {
        reader.fault("name", "must be 1 to 128 bytes without control characters");
    }
    reader.flag("enabled", device.enabled);
    reader.adopt(read_credentials(reader, "secrets", check_secret, device.secrets));
    read_passwords(reader, device, clear_password);
    reader.adopt(read_credentials(reader, "certificates", check_fingerprint, device.certificates));
    reader.text("subject", kSubjectBytesMax, device.subject);
    reader.text("client_id", kClientIdBytesMax, device.client_id);
    if (const Json* permissions = reader.take("permissions")) {
        reader.adopt(read_permissions(*permissions, "permissions", device.permissions));
    }
    if (const Json* limits = reader.take("limits")) {
        ObjectReader inner(*limits, "limits");
        read_device_limits(inner, device.limits);
        reader.adopt(inner.done());
    }
    if (const Json* tags = reader.take("tags")) {
        reader.adopt(read_tags(*tags, device.tags));
    }
    if (std::string fault = reader.done(); !fault.empty()) {
        return fail(std::move(fault));
    }
    return device;
}

std::string to_json(const Device& device, Secrets secrets) {
    const bool shown = secrets == Secrets::kShown;
    Json json;
    json["product"] = device.product;
    json["name"] = device.name;
    json["enabled"] = device.enabled;
    if (!device.secrets.empty()) {
        json["secrets"] = json_of(device.secrets, shown);
    }
    if (!device.passwords.empty()) {
        json["passwords"] = json_of(device.passwords, shown);
    }
    if (!device.certificates.empty()) {
        json["certificates"] = json_of(device.certificates, true);
    }
    if (!device.subject.empty()) {
        json["subject"] = device.subject;
    }
    if (!device.client_id.empty()) {
        json["client_id"] = device.client_id;
    }
    if (!device.permissions.empty()) {
        json["permissions"] = json_of(device.permissions);
    }
    if (device.limits != DeviceLimits{}) {
        json["limits"] = {{"publish_rate_max", device.limits.publish_rate_max},
                          {"publish_bytes_rate_max", device.limits.publish_bytes_rate_max}};
    }
    for (const auto& [key, value] : device.tags) {
        json["tags"][key] = value;
    }
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string encode(const Device& device) {
    std::string out;
    ByteWriter writer(out);
    writer.u8(kRecordVersion);
    writer.u8(device.enabled ? 1 : 0);
    put(writer, device.secrets);
    put(writer, device.passwords);
    put(writer, device.certificates);
    writer.string(device.subject);
    writer.string(device.client_id);
    put(writer, device.permissions);
    writer.varint(device.limits.publish_rate_max);
    writer.varint(device.limits.publish_bytes_rate_max);
    writer.varint(device.tags.size());
    for (const auto& [key, value] : device.tags) {
        writer.string(key);
        writer.string(value);
    }
    const bool rotated = device.secret_rotated || device.password_rotated;
    if (device.incarnation != 0 || rotated) {
        writer.varint(device.incarnation);
    }
    if (rotated) {
        writer.u8(device.secret_rotated ? 1 : 0);
        writer.u8(device.password_rotated ? 1 : 0);
    }
    return out;
}

std::optional<Device> decode_device(std::string_view key, std::string_view value) {
    const auto parts = parse_device_key(key);
    ByteReader reader(value);
    if (!parts || reader.u8() != kRecordVersion) {
        return std::nullopt;
    }
    Device device;
    device.product = parts->product;
    device.name = parts->name;
    device.enabled = reader.u8() == 1;
    get(reader, device.secrets);
    get(reader, device.passwords);
    get(reader, device.certificates);
    device.subject = reader.string();
    device.client_id = reader.string();
    get(reader, device.permissions);
    device.limits.publish_rate_max = static_cast<std::uint32_t>(reader.varint());
    device.limits.publish_bytes_rate_max = static_cast<std::uint32_t>(reader.varint());
    const std::uint64_t tags = reader.varint();
    if (tags > kTagsMax) {
        reader.fail();
    }
    for (std::uint64_t i = 0; i < tags && !reader.failed(); ++i) {
        std::string tag(reader.string());
        device.tags.emplace_back(std::move(tag), reader.string());
    }
    device.incarnation = reader.at_end() ? 0 : reader.varint();
    if (!reader.at_end()) {
        device.secret_rotated = reader.u8() == 1;
        device.password_rotated = reader.u8() == 1;
    }
    return reader.done() ? std::optional(std::move(device)) : std::nullopt;
}

}  // namespace causeway::auth
