#include "gateway/access/tokens/token.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "core/streaming/model.h"

namespace causeway::access {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kPrefix = "cw_";
constexpr std::string_view kScopedRole = "scoped-";
constexpr std::size_t kHashDigits = 64;
constexpr std::array<std::pair<Area, std::string_view>, 8> kAreas = {{
    {Area::kRules, "rules"},
    {Area::kProducts, "products"},
    {Area::kDevices, "devices"},
    {Area::kBans, "bans"},
    {Area::kQueues, "queues"},
    {Area::kPublish, "publish"},
    {Area::kCluster, "cluster"},
    {Area::kStreams, "streams"},
}};

bool is_hex(std::string_view text, std::size_t digits) {
    return text.size() == digits && std::all_of(text.begin(), text.end(), [](char c) {
               return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
           });
}

bool read_text(const Json& json, const char* key, std::size_t bytes_max, std::string& out) {
    const auto found = json.find(key);
    if (found == json.end()) {
        return true;
    }
    if (!found->is_string() || found->get_ref<const std::string&>().size() > bytes_max) {
        return false;
    }
    out = found->get<std::string>();
    return true;
}

bool read_number(const Json& json, const char* key, std::uint64_t& out) {
    const auto found = json.find(key);
    if (found == json.end()) {
        return true;
    }
    if (!found->is_number_unsigned()) {
        return false;
    }
    out = found->get<std::uint64_t>();
    return true;
}

bool read_names(const Json& json, const char* key, std::vector<std::string>& out) {
    const auto found = json.find(key);
    if (found == json.end()) {
        return true;
    }
    if (!found->is_array() || found->size() > kTokenNamesMax) {
        return false;
    }
    for (const Json& name : *found) {
        if (!name.is_string()) {
            return false;
        }
        out.push_back(name.get<std::string>());
    }
    return true;
}

bool read_areas(const Json& json, std::vector<Area>& out) {
    std::vector<std::string> names;
    if (!read_names(json, "areas", names)) {
        return false;
    }
    for (const std::string& one : names) {
        const auto area = parse_area(one);
        if (!area) {
            return false;
        }
        out.push_back(*area);
    }
    // An empty list would say "any" to us and "none" to whoever wrote it.
    return !json.contains("areas") || !out.empty();
}

// Returns what is wrong. A scope that is misspelled must not pass for none, or for a wider one.
std::string read_scope(const Json& json, Scope& out) {
    constexpr std::size_t kTagBytesMax = 256;
    std::vector<std::string> products;
    std::string tag;
    if (!json.is_object() || !read_names(json, "products", products) ||
        !read_text(json, "tag", kTagBytesMax, tag) || json.size() > (tag.empty() ? 1U : 2U)) {
        return R"(scope: must be like {"products": ["charger"], "tag": "customer=acme"})";
    }
    out = Scope::of(std::move(products), tag);
    const std::string fault = out.fault();
    return fault.empty() ? "" : "scope." + fault;
}

std::string check_scoped_rights(const Token& token) {
    if (token.role == Role::kAdmin || !token.areas.empty()) {
        return "a scope is for the roles read-only, app and operator, and goes with no areas";
    }
    if (!token.streams.write.empty()) {
        return "write_streams: a token with a scope only reads streams";
    }
    return token.role == Role::kReadOnly && !token.topics.empty()
               ? "topics: the role read-only does not publish"
               : "";
}

bool has_lists(const Token& token) { return token.role == Role::kApp || !token.scope.empty(); }

bool is_queue_pattern(std::string_view pattern) {
    if (pattern == "*") {
        return true;
    }
    const bool open = pattern.ends_with('*');
    return is_queue_name(open ? pattern.substr(0, pattern.size() - 1) : pattern);
}

bool is_stream_pattern(std::string pattern) {
    if (pattern.ends_with('*')) {
        pattern.back() = '_';
    }
    return streaming::is_stream_name(pattern);
}

bool is_group_pattern(std::string_view pattern) {
    constexpr std::size_t kBytesMax = 255;
    return !pattern.empty() && pattern.size() <= kBytesMax &&
           pattern.find('*') >= pattern.size() - 1;
}

std::string check_stream_rights(const Token& token) {
    const StreamRights& rights = token.streams;
    if (!has_lists(token) && !rights.empty()) {
        return "read_streams, write_streams and groups are for the role app";
    }
    if (!std::all_of(rights.read.begin(), rights.read.end(), is_stream_pattern)) {
        return "read_streams: a stream's name, one that ends in *, or *";
    }
    if (!std::all_of(rights.write.begin(), rights.write.end(), is_stream_pattern)) {
        return "write_streams: a stream's name, one that ends in *, or *";
    }
    if (!std::all_of(rights.groups.begin(), rights.groups.end(), is_group_pattern)) {
        return "groups: a consumer group's name of 1 to 255 bytes, one that ends in *, or *";
    }
    return "";
}

std::string check_device_rights(const Token& token) {
    const DeviceRights& rights = token.devices;
    if (token.role != Role::kApp && !rights.empty()) {
        return "read_shadows, write_shadows and call_devices are for the role app";
    }
    for (const auto* list : {&rights.read_shadows, &rights.write_shadows, &rights.call}) {
        for (const std::string& pattern : *list) {
            if (!is_group_pattern(pattern) || pattern.find_first_of("/*") == std::string::npos ||
                pattern.find_first_of("+#") != std::string::npos) {
                return "read_shadows, write_shadows and call_devices: PRODUCT/DEVICE, PRODUCT/* or "
                       "*";
            }
        }
    }
    return check_stream_rights(token);
}

bool is_live(const Token& token, std::uint64_t now_s) {
    return token.expires_s == 0 || now_s < token.expires_s;
}

}  // namespace

std::string_view name(Role role) {
    switch (role) {
        case Role::kReadOnly:
            return "read-only";
        case Role::kApp:
            return "app";
        case Role::kOperator:
            return "operator";
        case Role::kAdmin:
            return "admin";
    }
    return "";
}

std::optional<Role> parse_role(std::string_view text) {
    for (const Role role : {Role::kReadOnly, Role::kApp, Role::kOperator, Role::kAdmin}) {
        if (name(role) == text) {
            return role;
        }
    }
    return std::nullopt;
}

std::string_view name(Area area) {
    for (const auto& [one, text] : kAreas) {
        if (one == area) {
            return text;
        }
    }
    return "";
}

std::optional<Area> parse_area(std::string_view text) {
    for (const auto& [one, known] : kAreas) {
        if (known == text) {
            return one;
        }
    }
    return std::nullopt;
}

std::string check_rights(const Token& token) {
    if (std::string wrong = token.scope.empty() ? "" : check_scoped_rights(token); !wrong.empty()) {
        return wrong;
    }
    if (token.role < Role::kOperator && !token.areas.empty()) {
        return "areas are for the roles operator and admin";
    }
    if (!has_lists(token) && !(token.queues.empty() && token.topics.empty())) {
        return "queues and topics are for the role app";
    }
    if (!has_lists(token) && !token.subscribe.empty()) {
        return "subscribe is for the role app";
    }
    if (token.role == Role::kApp && token.queues.empty() && token.topics.empty() &&
        token.subscribe.empty() && token.streams.empty() && token.devices.empty()) {
        return "an app needs queues, topics, subscribe, read_streams, write_streams, read_shadows, "
               "write_shadows or call_devices: without it may do nothing";
    }
    for (const std::string& queue : token.queues) {
        if (!is_queue_pattern(queue)) {
            return "queues: a queue's name, one that ends in *, or *";
        }
    }
    for (const std::string& topic : token.topics) {
        if (!valid_topic_filter(topic)) {
            return "topics: a topic filter, as of a subscription";
        }
    }
    for (const std::string& filter : token.subscribe) {
        if (!valid_topic_filter(filter)) {
            return "subscribe: a topic filter, such as plant/+/up";
        }
    }
    return check_device_rights(token);
}

Result<Token> parse_token(std::string_view text) {
    const Json json = Json::parse(text, nullptr, false);
    if (!json.is_object()) {
        return fail("a token must be a JSON object");
    }
    Token token;
    std::string role;
    constexpr std::size_t kShort = 64;
    const bool sound =
        read_text(json, "id", kTokenIdBytes, token.id) && is_hex(token.id, kTokenIdBytes) &&
        read_text(json, "description", kTokenDescriptionBytesMax, token.description) &&
        read_text(json, "role", kShort, role) &&
        read_text(json, "sha256", kHashDigits, token.sha256) && is_hex(token.sha256, kHashDigits) &&
        read_number(json, "created_s", token.created_s) &&
        read_number(json, "expires_s", token.expires_s) &&
        read_names(json, "queues", token.queues) && read_names(json, "topics", token.topics) &&
        read_names(json, "subscribe", token.subscribe) && read_areas(json, token.areas) &&
        read_names(json, "read_streams", token.streams.read) &&
        read_names(json, "write_streams", token.streams.write) &&
        read_names(json, "groups", token.streams.groups) &&
        read_names(json, "read_shadows", token.devices.read_shadows) &&
        read_names(json, "write_shadows", token.devices.write_shadows) &&
        read_names(json, "call_devices", token.devices.call) &&
        read_text(json, "user", kUserNameBytesMax, token.user) &&
        read_text(json, "sqs_secret", kShort, token.sqs_secret);
    if (const auto scope = json.find("scope"); scope != json.end()) {
        if (const std::string wrong = read_scope(*scope, token.scope); !wrong.empty()) {
            return fail(wrong);
        }
        role.erase(0, role.starts_with(kScopedRole) ? kScopedRole.size() : 0);
    }
    const auto parsed = parse_role(role);
    if (!sound || !parsed) {
        return fail("not a token's document");
    }
    token.role = *parsed;
    if (const std::string wrong = check_rights(token); !wrong.empty()) {
        return fail(wrong);
    }
    return token;
}

std::string to_json(const Token& token, bool hash) {
    Json json{{"id", token.id}, {"role", name(token.role)}, {"created_s", token.created_s}};
    if (!token.description.empty()) {
        json["description"] = token.description;
    }
    if (!token.user.empty()) {
        json["user"] = token.user;
    }
    if (token.expires_s != 0) {
        json["expires_s"] = token.expires_s;
    }
    for (const auto& [key, list] :
         {std::pair("queues", &token.queues), std::pair("topics", &token.topics),
          std::pair("subscribe", &token.subscribe), std::pair("read_streams", &token.streams.read),
          std::pair("write_streams", &token.streams.write),
          std::pair("groups", &token.streams.groups),
          std::pair("read_shadows", &token.devices.read_shadows),
          std::pair("write_shadows", &token.devices.write_shadows),
          std::pair("call_devices", &token.devices.call)}) {
        if (!list->empty()) {
            json[key] = *list;
        }
    }
    for (const Area area : token.areas) {
        json["areas"].push_back(name(area));
    }
    if (const Scope& scope = token.scope; !scope.empty()) {
        json["role"] = std::string(hash ? kScopedRole : "").append(name(token.role));
        json["scope"]["products"] = scope.products;
        if (!scope.tag.empty()) {
            json["scope"]["tag"] = scope.tag + "=" + scope.value;
        }
    }
    if (hash) {
        json["sha256"] = token.sha256;
    }
    if (!token.sqs_secret.empty() && hash) {
        json["sqs_secret"] = token.sqs_secret;
    } else if (!token.sqs_secret.empty()) {
        json["sqs"] = true;
    }
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string token_text(std::string_view id, std::string_view secret) {
    return std::string(kPrefix).append(id).append("_").append(to_base64url(secret));
}

std::string hash_of(std::string_view text) { return to_hex(crypto::sha256(text)); }

bool is_token_id(std::string_view text) { return is_hex(text, kTokenIdBytes); }

void Tokens::add(Token token) {
    auto& held = tokens_[token.id];
    held = std::make_shared<const Token>(std::move(token));
}

const Token* Tokens::find(std::string_view text, std::uint64_t now_s) const {
    const std::size_t head = kPrefix.size() + kTokenIdBytes;
    constexpr std::size_t kTextMax = 128;
    if (!text.starts_with(kPrefix) || text.size() <= head || text.size() > kTextMax ||
        text[head] != '_') {
        return nullptr;
    }
    const auto found = tokens_.find(std::string(text.substr(kPrefix.size(), kTokenIdBytes)));
    if (found == tokens_.end()) {
        return nullptr;
    }
    const Token& token = *found->second;
    const bool lasts = is_live(token, now_s);
    return crypto::equal_secrets(hash_of(text), token.sha256) && lasts ? &token : nullptr;
}

const Token* Tokens::live(const std::string& id, std::uint64_t now_s) const {
    const auto found = tokens_.find(id);
    return found != tokens_.end() && is_live(*found->second, now_s) ? found->second.get() : nullptr;
}

const Token* Tokens::signer(const std::string& id, std::uint64_t now_s) const {
    const Token* token = live(id, now_s);
    return token != nullptr && !token->sqs_secret.empty() ? token : nullptr;
}

}  // namespace causeway::access
