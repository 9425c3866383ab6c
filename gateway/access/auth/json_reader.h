// The claims of tokens, and the JSON that products and devices have in common. A problem has its
// path, and never holds a value. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "gateway/access/auth/device.h"
#include "gateway/access/auth/permission.h"
#include "gateway/json/json_fields.h"

namespace causeway::auth {

// Empty: not there, or no text.
inline std::string text_of(const nlohmann::json& object, const char* key) {
    const auto found = object.find(key);
    return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// The member at a path such as "realm_access.roles"; null: there is none. Names with dots exist
// too, such as URLs and the ids of clients.
[[nodiscard]] const nlohmann::json* claim_at(const nlohmann::json& object, const std::string& path);

// Whether `name` is the claim "email" or "phone_number", and the claims do not say that the
// provider has verified it («OpenID Connect Core 1.0» §5.1). It may then be anybody's.
[[nodiscard]] bool is_unverified(const nlohmann::json& claims, const std::string& name);
// The strings of a claim, quoted and shortened for one line of a message; "none" if it is null.
[[nodiscard]] std::string shown_claim(const nlohmann::json* claim);

using api::JsonFields;

// A product, a device or a part of one, for JsonFields to read. `json` must outlive it.
class RegistryJson {
public:
    explicit RegistryJson(const nlohmann::json& json);
    // An object whose only member is `json`.
    RegistryJson(const char* key, const nlohmann::json& json);
    RegistryJson(const RegistryJson&) = delete;
    RegistryJson& operator=(const RegistryJson&) = delete;

    JsonFields& fields() { return fields_; }

private:
    std::string problem_;
    api::JsonView view_;
    JsonFields fields_{view_, {}, problem_, JsonFields::Form::kRegistry};
};

// Each of these leaves `out` alone if the object lacks the key.
void read_flag(JsonFields& fields, std::string_view key, bool& out);
void read_count(JsonFields& fields, std::string_view key, std::uint32_t& out);
// Reads a text without control characters.
void read_line(JsonFields& fields, std::string_view key, std::size_t bytes_max, std::string& out);
using CredentialCheck = std::string_view (*)(std::string_view value);  // "" or what is wrong
void read_credentials(JsonFields& fields, std::string_view key, CredentialCheck check,
                      std::vector<Credential>& out, std::size_t count_max = kLiveCredentialsMax);
// Reads the object {"value", "until"}.
[[nodiscard]] Credential read_credential(JsonFields fields);
void read_permissions(JsonFields& fields, std::vector<Permission>& out);
void read_tags(JsonFields& fields, std::vector<std::pair<std::string, std::string>>& out);
void read_device_limits(JsonFields& fields, DeviceLimits& out);
[[nodiscard]] std::string_view check_secret(std::string_view value);
[[nodiscard]] std::string_view check_fingerprint(std::string_view value);
// These two are in enrolment_json.cc.
void read_enrolment_rules(JsonFields fields, EnrolmentRules& out);
nlohmann::json json_of(const EnrolmentRules& rules);

nlohmann::json json_of(const std::vector<Credential>& credentials, bool shown);
nlohmann::json json_of(const std::vector<Permission>& permissions);

}  // namespace causeway::auth
