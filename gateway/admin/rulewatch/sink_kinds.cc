#include "gateway/admin/rulewatch/sink_kinds.h"

#include <array>
#include <string>
#include <vector>

#include <absl/strings/str_split.h>

#include "rules/kinds/kinds.h"

namespace causeway::rulewatch {
namespace {

nlohmann::json json_of_setting(const rules::SettingKey& key) {
    // In the order of SettingType.
    constexpr std::array kTypes = {"text", "url",    "secret", "number",
                                   "flag", "choice", "texts",  "topic_maps"};
    const std::vector<std::string> choices =
        absl::StrSplit(std::string(key.choices), ' ', absl::SkipEmpty());
    return {{"name", key.name},        {"type", kTypes.at(static_cast<std::size_t>(key.type))},
            {"help", key.help},        {"required", key.required},
            {"default", key.fallback}, {"choices", choices},
            {"low", key.low},          {"high", key.high}};
}

}  // namespace

nlohmann::json sink_kinds_json() {
    nlohmann::json kinds = nlohmann::json::array();
    for (const rules::SinkKind& kind : rules::sink_kinds()) {
        nlohmann::json one{{"type", kind.name},
                           {"title", kind.title},
                           {"action_keys", nlohmann::json::array()},
                           {"action_map", kind.action_map},
                           {"json_only", kind.json_only},
                           {"batch",
                            {{"max_items", kind.batch.items_max},
                             {"wait_ms", kind.batch.wait_ms},
                             {"max_bytes", kind.batch.bytes_max}}}};
        for (const rules::SettingKey& key : kind.settings) {
            one["settings"].push_back(json_of_setting(key));
        }
        for (const rules::ActionKey& key : kind.action_keys) {
            one["action_keys"].push_back(key.name);
        }
        kinds.push_back(std::move(one));
    }
    return {{"kinds", kinds}};
}

}  // namespace causeway::rulewatch
