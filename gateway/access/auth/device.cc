#include "gateway/access/auth/device.h"

#include <algorithm>
#include <array>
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

// Effect: reads the hashes, and the clear password if the caller takes one.
void read_passwords(JsonFields& fields, Device& out, std::string* clear) {
    const auto any = [](std::string_view) { return std::string_view(); };
    read_credentials(fields, "passwords", any, out.passwords);
    for (std::size_t i = 0; i < out.passwords.size(); ++i) {
        if (const auto hash = parse_password_hash(out.passwords[i].value); !hash) {
            fields.refuse("passwords[" + std::to_string(i) + "]", hash.error().message);
        }
    }
    if (clear == nullptr || !fields.names("password")) {
        return;
    }
    read_line(fields, "password", kPasswordBytesMax, *clear);
    if (clear->empty()) {
        fields.refuse("password", "is empty: leave it out for a device that has none");
    } else if (!out.passwords.empty()) {
        fields.refuse("password",
                      "cannot stand beside the hashes of passwords: give one of the two");
    } else if (parse_password_hash(*clear)) {
        fields.refuse("password",
                      "is a hash already: put it into the list passwords, or into a table's column "
                      "password_hash");
    }
}

void read_enrolment_secret(JsonFields& fields, Credential& out) {
    constexpr std::string_view kKey = "enrolment_secret";
    if (!fields.names(kKey)) {
        return;
    }
    const api::JsonView* given = fields.find(kKey);
    out = given != nullptr && given->kind == api::JsonView::Kind::kText
              ? Credential{std::string(given->text)}
              : read_credential(fields.inner(kKey));
    if (const std::string_view wrong = check_secret(out.value); !wrong.empty()) {
        fields.refuse(kKey, wrong);
    }
    out.value = hash_of_enrolment_secret(out.value);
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
    RegistryJson document(json);
    JsonFields& fields = document.fields();
    fields.require("product");
    fields.require("name");
    read_line(fields, "product", kNameBytesMax, device.product);
    read_line(fields, "name", kDeviceNameBytesMax, device.name);
    if (!is_name(device.product)) {
        fields.refuse("product", "must be 1 to 64 of [A-Za-z0-9_.:-]");
    }
    if (!is_device_name(device.name)) {
        fields.refuse("name", "must be 1 to 128 bytes without control characters");
    }
    read_flag(fields, "enabled", device.enabled);
    read_credentials(fields, "secrets", check_secret, device.secrets);
    read_passwords(fields, device, clear_password);
    read_credentials(fields, "certificates", check_fingerprint, device.certificates);
    read_enrolment_secret(fields, device.enrolled.secret);
    read_line(fields, "subject", kSubjectBytesMax, device.subject);
    read_line(fields, "client_id", kClientIdBytesMax, device.client_id);
    read_line(fields, "gateway", kNameBytesMax + 1 + kDeviceNameBytesMax, device.gateway);
    if (!device.gateway.empty() && !parse_device_key(device.gateway)) {
        fields.refuse("gateway", "must be a device's key, PRODUCT/DEVICE");
    }
    read_permissions(fields, device.permissions);
    JsonFields limits = fields.inner("limits");
    read_device_limits(limits, device.limits);
    limits.only({"publish_rate_max", "publish_bytes_rate_max"});
    read_tags(fields, device.tags);
    // The last key is only for a caller that takes a clear password.
    constexpr auto kKeys = std::to_array<std::string_view>(
        {"product", "name", "enabled", "secrets", "passwords", "certificates", "subject",
         "client_id", "gateway", "permissions", "limits", "tags", "enrolment_secret", "password"});
    fields.only_of({kKeys.data(), kKeys.size() - (clear_password == nullptr ? 1 : 0)});
    if (fields.failed()) {
        return fail(fields.problem());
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
    if (!device.gateway.empty()) {
        json["gateway"] = device.gateway;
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
    const bool enrolled = device.enrolled != Enrolled() || !device.gateway.empty();
    const bool has_marks = device.secret_rotated || device.password_rotated || enrolled;
    if (device.incarnation != 0 || has_marks) {
        writer.varint(device.incarnation);
    }
    if (has_marks) {
        writer.u8(device.secret_rotated ? 1 : 0);
        writer.u8(device.password_rotated ? 1 : 0);
    }
    if (enrolled) {
        write_enrolled(writer, device.enrolled);
    }
    if (!device.gateway.empty()) {
        writer.string(device.gateway);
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
    if (!reader.at_end()) {
        device.enrolled = read_enrolled(reader);
    }
    if (!reader.at_end()) {
        device.gateway = reader.string();
    }
    return reader.done() ? std::optional(std::move(device)) : std::nullopt;
}

}  // namespace causeway::auth
