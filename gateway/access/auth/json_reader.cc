#include "gateway/access/auth/json_reader.h"

#include <algorithm>
#include <utility>

#include "core/base/one_line.h"
#include "gateway/access/auth/topic_template.h"

namespace causeway::auth {

using Json = nlohmann::json;

namespace {

constexpr std::uint64_t kSecondsMax = std::uint64_t{1} << 40;
constexpr std::size_t kSecretBytesMin = 16;
constexpr std::size_t kSecretBytesMax = 256;
constexpr std::size_t kTagValueBytesMax = 256;
constexpr int kRegistryDepthMax = 4;  // of a topic of a permission of a product

bool has_control(std::string_view text) {
    return std::any_of(text.begin(), text.end(),
                       [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; });
}

// Lists and objects below `levels` stay empty.
api::JsonView shallow_view(const Json& json, int levels) {
    using Kind = api::JsonView::Kind;
    api::JsonView view;
    if (json.is_string()) {
        view.kind = Kind::kText;
        view.text = json.get_ref<const std::string&>();
    } else if (json.is_boolean()) {
        view.kind = json.get<bool>() ? Kind::kTrue : Kind::kFalse;
    } else if (json.is_number()) {
        view.kind = Kind::kNumber;
        if (json.is_number_unsigned()) {
            view.number = json.get<std::uint64_t>();
        }
    } else if (json.is_structured()) {
        view.kind = json.is_object() ? Kind::kObject : Kind::kList;
        for (auto one = json.begin(); levels > 0 && one != json.end(); ++one) {
            view.items.push_back(shallow_view(*one, levels - 1));
            if (json.is_object()) {
                view.items.back().key = one.key();
            }
        }
    }
    return view;
}

api::JsonView view_under(const char* key, const Json& json) {
    api::JsonView object;
    object.kind = api::JsonView::Kind::kObject;
    object.items.push_back(shallow_view(json, kRegistryDepthMax));
    object.items.back().key = key;
    return object;
}

void read_qos(JsonFields& fields, std::uint8_t& out) {
    if (!fields.names("qos")) {
        return;
    }
    out = 0;
    for (const api::JsonView& level : fields.list("qos", 0, 3)) {
        if (!level.number || *level.number > 2) {
            fields.refuse("qos", "must be an array of 0, 1 and 2");
            return;
        }
        out = static_cast<std::uint8_t>(out | 1U << *level.number);
    }
    if (out == 0) {
        fields.refuse("qos", "must name at least one");
    }
}

void read_topics(JsonFields& fields, std::vector<std::string>& out) {
    for (const api::JsonView& topic : fields.list("topics", 0, kPermissionTopicsMax)) {
        const std::string_view wrong = topic.kind == api::JsonView::Kind::kText
                                           ? check_topic_template(topic.text)
                                           : std::string_view("must be a string");
        if (!wrong.empty()) {
            fields.refuse(api::item_place("topics", out.size()), wrong);
            return;
        }
        out.emplace_back(topic.text);
    }
    if (out.empty()) {
        fields.refuse("topics", "must name at least one");
    }
}

void read_permission(JsonFields fields, Permission& out) {
    std::string effect;
    std::string action;
    read_line(fields, "effect", 8, effect);
    read_line(fields, "action", 16, action);
    fields.require("topics");
    out.allow = effect == "allow";
    if (!out.allow && effect != "deny") {
        fields.refuse("effect", "must be \"allow\" or \"deny\"");
    }
    out.publish = action == "publish" || action == "both";
    out.subscribe = action == "subscribe" || action == "both";
    if (!out.publish && !out.subscribe) {
        fields.refuse("action", "must be \"publish\", \"subscribe\" or \"both\"");
    }
    if (fields.names("retain")) {
        out.retain = fields.flag("retain");
    }
    read_qos(fields, out.qos);
    read_topics(fields, out.topics);
    fields.only({"effect", "action", "topics", "retain", "qos"});
}

}  // namespace

const Json* claim_at(const Json& object, const std::string& path) {
    if (const auto whole = object.find(path); whole != object.end()) {
        return &*whole;
    }
    for (std::size_t dot = path.find('.'); dot != std::string::npos;
         dot = path.find('.', dot + 1)) {
        if (const auto inner = object.find(path.substr(0, dot)); inner != object.end()) {
            return claim_at(*inner, path.substr(dot + 1));
        }
    }
    return nullptr;
}

bool is_unverified(const Json& claims, const std::string& name) {
    if (name != "email" && name != "phone_number") {
        return false;
    }
    const Json* verified = claim_at(claims, name + "_verified");
    // Amazon Cognito's UserInfo has it as a string.
    return verified == nullptr || (*verified != true && *verified != "true");
}

std::string shown_claim(const Json* claim) {
    constexpr std::size_t kShownBytesMax = 100;
    if (claim == nullptr) {
        return "none";
    }
    std::string text;
    for (auto one = claim->begin(); one != claim->end() && text.size() <= kShownBytesMax; ++one) {
        text += text.empty() ? "" : ", ";
        if (claim->is_object()) {
            text += '"' + one.key() + '"';
        } else if (one->is_string()) {
            text += '"' + one->get<std::string>() + '"';
        } else {
            text.append("a JSON ").append(one->type_name());
        }
    }
    return text.empty() ? "none" : first_words(text, kShownBytesMax);
}

RegistryJson::RegistryJson(const Json& json) : view_(shallow_view(json, kRegistryDepthMax)) {}

RegistryJson::RegistryJson(const char* key, const Json& json) : view_(view_under(key, json)) {}

void read_flag(JsonFields& fields, std::string_view key, bool& out) {
    if (fields.names(key)) {
        out = fields.flag(key);
    }
}

void read_count(JsonFields& fields, std::string_view key, std::uint32_t& out) {
    out = fields.number(key, 0, 0xFFFF'FFFF).value_or(out);
}

void read_line(JsonFields& fields, std::string_view key, std::size_t bytes_max, std::string& out) {
    const api::JsonView* value = fields.find(key);
    if (value == nullptr) {
        return;
    }
    if (value->kind != api::JsonView::Kind::kText || value->text.size() > bytes_max ||
        has_control(value->text)) {
        fields.refuse(key, "must be a string of at most " + std::to_string(bytes_max) +
                               " bytes without control characters");
        return;
    }
    out = value->text;
}

std::string_view check_secret(std::string_view value) {
    const bool printable =
        std::all_of(value.begin(), value.end(), [](char c) { return c > 0x20 && c < 0x7F; });
    return printable && value.size() >= kSecretBytesMin && value.size() <= kSecretBytesMax
               ? ""
               : "must be 16 to 256 printable ASCII characters without spaces";
}

std::string_view check_fingerprint(std::string_view value) {
    const bool hex = std::all_of(value.begin(), value.end(), [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    });
    return hex && value.size() == 64
               ? ""
               : "must be a SHA-256 fingerprint, 64 lower-case hexadecimal digits";
}

Credential read_credential(JsonFields fields) {
    Credential credential;
    fields.require("value");
    read_line(fields, "value", 512, credential.value);
    credential.until_s = fields.wide("until", 0, kSecondsMax).value_or(0);
    fields.only({"value", "until"});
    return credential;
}

void read_credentials(JsonFields& fields, std::string_view key, CredentialCheck check,
                      std::vector<Credential>& out, std::size_t count_max) {
    const auto list = fields.list(key, 0, count_max);
    for (std::size_t i = 0; i < list.size(); ++i) {
        Credential credential = list[i].kind == api::JsonView::Kind::kText
                                    ? Credential{std::string(list[i].text)}
                                    : read_credential(fields.item(key, i));
        if (const std::string_view wrong = check(credential.value); !wrong.empty()) {
            fields.refuse(api::item_place(key, i), wrong);
        }
        out.push_back(std::move(credential));
    }
}

void read_permissions(JsonFields& fields, std::vector<Permission>& out) {
    const std::size_t count = fields.list("permissions", 0, kPermissionsMax).size();
    for (std::size_t i = 0; i < count; ++i) {
        read_permission(fields.item("permissions", i), out.emplace_back());
    }
}

void read_tags(JsonFields& fields, std::vector<std::pair<std::string, std::string>>& out) {
    const api::JsonView* tags = fields.find("tags");
    if (tags == nullptr) {
        return;
    }
    if (tags->kind != api::JsonView::Kind::kObject || tags->items.size() > kTagsMax) {
        fields.refuse("tags",
                      "must be an object of at most " + std::to_string(kTagsMax) + " strings");
        return;
    }
    JsonFields each = fields.inner("tags");
    for (const api::JsonView& tag : tags->items) {
        if (!is_name(tag.key)) {
            fields.refuse("tags", "a key must be 1 to 64 of [A-Za-z0-9_.:-]");
        } else if (tag.kind != api::JsonView::Kind::kText) {
            each.refuse(tag.key, "must be a string");
        }
        read_line(each, tag.key, kTagValueBytesMax, out.emplace_back(tag.key, "").second);
    }
}

void read_device_limits(JsonFields& fields, DeviceLimits& out) {
    read_count(fields, "publish_rate_max", out.publish_rate_max);
    read_count(fields, "publish_bytes_rate_max", out.publish_bytes_rate_max);
}

Json json_of(const std::vector<Credential>& credentials, bool shown) {
    if (!shown) {
        return credentials.size();
    }
    Json list = Json::array();
    for (const Credential& credential : credentials) {
        if (credential.until_s == 0) {
            list.push_back(credential.value);
        } else {
            list.push_back({{"value", credential.value}, {"until", credential.until_s}});
        }
    }
    return list;
}

Json json_of(const std::vector<Permission>& permissions) {
    Json list = Json::array();
    for (const Permission& permission : permissions) {
        Json one;
        one["effect"] = permission.allow ? "allow" : "deny";
        one["action"] = !permission.publish     ? "subscribe"
                        : !permission.subscribe ? "publish"
                                                : "both";
        one["topics"] = permission.topics;
        if (permission.qos != 0b111) {
            one["qos"] = Json::array();
            for (unsigned qos = 0; qos < 3; ++qos) {
                if ((permission.qos >> qos & 1U) != 0) {
                    one["qos"].push_back(qos);
                }
            }
        }
        if (permission.retain) {
            one["retain"] = *permission.retain;
        }
        list.push_back(std::move(one));
    }
    return list;
}

}  // namespace causeway::auth
