// The key "enrolment" of a product's JSON (docs/devices/certificates.md).
#include <algorithm>
#include <string>

#include "gateway/access/auth/json_reader.h"

namespace causeway::auth {
namespace {

constexpr std::uint32_t kCertificateDaysMax = 36'500;
constexpr std::uint32_t kClaimRateMax = 100'000;
constexpr std::size_t kConfigurationKeysMax = 32;
constexpr std::size_t kConfigurationValueBytesMax = 256;

void read_factory_cas(JsonFields& fields, std::vector<std::string>& out) {
    for (const api::JsonView& one :
         fields.list("factory_cas", 0, EnrolmentRules::kFingerprintsMax)) {
        if (const std::string_view wrong = check_fingerprint(one.text); !wrong.empty()) {
            fields.refuse(api::item_place("factory_cas", out.size()), wrong);
        }
        out.emplace_back(one.text);
    }
}

void read_provisioning(JsonFields& fields, EnrolmentRules& out) {
    read_line(fields, "template", kNameBytesMax, out.template_name);
    read_line(fields, "name_parameter", kNameBytesMax, out.name_parameter);
    read_line(fields, "name_prefix", kNameBytesMax - 1, out.name_prefix);
    for (const auto& [key, text] :
         {std::pair("template", &out.template_name), std::pair("name_prefix", &out.name_prefix)}) {
        if (!text->empty() && !is_name(*text)) {
            fields.refuse(key, "may have only [A-Za-z0-9_.:-]");
        }
    }
    if (out.name_parameter.empty()) {
        fields.refuse("name_parameter", "is empty: name a parameter, or leave the key out");
    }
    for (const api::JsonView& one : fields.members("device_configuration", kConfigurationKeysMax)) {
        JsonFields each = fields.inner("device_configuration");
        read_line(each, one.key, kConfigurationValueBytesMax,
                  out.device_configuration.emplace_back(one.key, "").second);
    }
}

}  // namespace

void read_enrolment_rules(JsonFields fields, EnrolmentRules& out) {
    read_flag(fields, "enabled", out.enabled);
    read_flag(fields, "create", out.create);
    out.days = fields.number("days", 1, kCertificateDaysMax).value_or(out.days);
    out.renew_after_end_days =
        fields.number("renew_after_end_days", 0, kCertificateDaysMax).value_or(0);
    read_factory_cas(fields, out.factory_cas);
    read_credentials(fields, "claims", check_fingerprint, out.claims,
                     EnrolmentRules::kFingerprintsMax);
    for (const Credential& claim : out.claims) {
        if (std::ranges::count(out.claims, claim.value, &Credential::value) > 1) {
            fields.refuse("claims", "has one fingerprint twice");
        }
    }
    out.claim_rate_max =
        fields.number("claim_rate_max", 1, kClaimRateMax).value_or(out.claim_rate_max);
    read_provisioning(fields, out);
    fields.only({"enabled", "create", "days", "renew_after_end_days", "factory_cas", "claims",
                 "claim_rate_max", "template", "name_parameter", "name_prefix",
                 "device_configuration"});
}

nlohmann::json json_of(const EnrolmentRules& rules) {
    const EnrolmentRules defaults;
    nlohmann::json json{{"enabled", rules.enabled},
                        {"create", rules.create},
                        {"days", rules.days},
                        {"renew_after_end_days", rules.renew_after_end_days},
                        {"factory_cas", rules.factory_cas},
                        {"claims", json_of(rules.claims, true)},
                        {"claim_rate_max", rules.claim_rate_max}};
    if (!rules.template_name.empty()) {
        json["template"] = rules.template_name;
    }
    if (rules.name_parameter != defaults.name_parameter) {
        json["name_parameter"] = rules.name_parameter;
    }
    if (!rules.name_prefix.empty()) {
        json["name_prefix"] = rules.name_prefix;
    }
    for (const auto& [key, value] : rules.device_configuration) {
        json["device_configuration"][key] = value;
    }
    return json;
}

}  // namespace causeway::auth
