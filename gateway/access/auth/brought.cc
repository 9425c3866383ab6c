#include "gateway/access/auth/brought.h"

#include <algorithm>

#include "gateway/access/auth/json_reader.h"

namespace causeway::auth {

using Json = nlohmann::json;

namespace {

// Whether an entry of EMQX with "eq TOPIC" may stand for the filter TOPIC. An exact subscription
// with wildcards brings the same messages as that filter, but nothing else is the same.
bool is_as_filter(const Json& permission, std::string_view topic) {
    return topic.find("${") == std::string_view::npos &&
           (topic.find_first_of("+#") == std::string_view::npos ||
            (text_of(permission, "effect") == "allow" &&
             text_of(permission, "action") == "subscribe"));
}

// Gives an entry of EMQX's list our keys. What is wrong with it stays wrong.
void respell(Json& entry) {
    if (!entry.is_object() || !entry.contains("permission") || entry.contains("effect") ||
        entry.contains("topics")) {
        return;
    }
    entry["effect"] = text_of(entry, "permission");
    if (text_of(entry, "action") == "all") {
        entry["action"] = "both";
    }
    std::string topic = text_of(entry, "topic");
    if (topic.starts_with("eq ")) {
        topic = is_as_filter(entry, topic) ? topic.substr(3) : "";
    }
    entry["topics"] = Json::array({topic});
    entry.erase("permission");
    entry.erase("topic");
}

// EMQX's older form, {"pub": […], "sub": […], "all": […]}, as its list. Null: it is not that.
Json list_of_older(const Json& object) {
    Json list = Json::array();
    for (const auto& [key, topics] : object.items()) {
        const char* action = key == "pub" ? "publish" : key == "sub" ? "subscribe" : key.c_str();
        if (!topics.is_array()) {
            return nullptr;
        }
        for (const Json& topic : topics) {
            list.push_back({{"permission", "allow"}, {"action", action}, {"topic", topic}});
        }
    }
    return list;
}

// Copying JSON recurses, so what is deeper than permissions can be is refused first.
bool is_shallow(const Json& json, int levels) {
    return !json.is_structured() ||
           (levels > 0 && std::all_of(json.begin(), json.end(), [levels](const Json& inner) {
                return is_shallow(inner, levels - 1);
            }));
}

bool read_any_permissions(const Json& json, std::vector<Permission>& out) {
    if (!is_shallow(json, 3)) {
        return false;
    }
    Json list = json.is_object() ? list_of_older(json) : json;
    for (Json& entry : list) {
        respell(entry);
    }
    RegistryJson document("permissions", list);
    read_permissions(document.fields(), out);
    return !document.fields().failed();
}

bool read_brought_tags(const Json& json, Brought& out) {
    RegistryJson document("tags", json);
    read_tags(document.fields(), out.tags);
    return !document.fields().failed();
}

// Null: it is not named, not there, or null.
const Json* member(const Json& all, const std::string& path) {
    const Json* found = path.empty() ? nullptr : claim_at(all, path);
    return found == nullptr || found->is_null() ? nullptr : found;
}

}  // namespace

bool reads_login(const Product& product, Scheme scheme) {
    return (scheme == Scheme::kJwt || scheme == Scheme::kHttp) &&
           (product.outside_logins || !product.permissions_claim.empty());
}

tl::expected<Brought, std::string_view> read_brought(const Product& product, Scheme scheme,
                                                     std::string_view json) {
    const bool token = scheme == Scheme::kJwt;
    const Json all = Json::parse(json, nullptr, false);
    Brought brought;
    const Json* permissions = member(all, token ? product.permissions_claim : "acl");
    // Some languages write an empty list as null, which therefore must not allow everything.
    if (permissions == nullptr &&
        (!product.permissions_claim.empty() || (!token && all.contains("acl")))) {
        return tl::unexpected<std::string_view>(
            token ? "its token lacks the claim that permissions_claim of its product names"
                  : "`acl` from auth.http_url is null, or is missing though its product has "
                    "permissions_claim");
    }
    if (permissions != nullptr &&
        !read_any_permissions(*permissions, brought.permissions.emplace())) {
        return tl::unexpected<std::string_view>(
            token ? "its token's permissions_claim is no list of up to 64 valid permissions"
                  : "`acl` from auth.http_url is no list of up to 64 valid permissions");
    }
    const Json* tags = member(all, token ? product.tags_claim : "client_attrs");
    if (tags != nullptr && !read_brought_tags(*tags, brought)) {
        return tl::unexpected<std::string_view>(
            token ? "its token's tags_claim is no object of up to 50 valid tags"
                  : "`client_attrs` from auth.http_url is no object of up to 50 valid tags");
    }
    if (const Json* end = member(all, token ? "" : "expire_at")) {
        constexpr std::uint64_t kEndMaxS = std::uint64_t{1} << 40U;
        if (!end->is_number_unsigned() || end->get<std::uint64_t>() > kEndMaxS) {
            return tl::unexpected<std::string_view>(
                "`expire_at` from auth.http_url is not in whole seconds since 1970");
        }
        brought.expires_s = end->get<std::uint64_t>();
    }
    return brought;
}

}  // namespace causeway::auth
