// The tables of settings as the manual and the console have them.
#pragma once

#include <span>
#include <string>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include "gateway/http/setting_json.h"
#include "rules/kinds/kinds.h"

namespace causeway::formats {

inline std::string values_text(const Setting& setting) {
    const std::string shape = api::shape_of(setting);
    if (shape.find("..") != std::string::npos && !shape.starts_with('{')) {
        return absl::StrCat(setting.range.min, " to ", setting.range.max);
    }
    std::string words;
    if (const auto* choice = std::get_if<Setting::Choice>(&setting.member)) {
        for (const std::string_view word : choice->words.subspan(1)) {
            words.append(words.empty() ? "`" : ", `").append(word).append("`");
        }
    }
    return setting.as<std::optional<std::uint64_t>>() != nullptr ? "`null` is no limit" : words;
}

// The settings have their defaults.
inline std::string manual_table(std::span<const Setting> table) {
    const api::Json defaults = api::json_of_table(table);
    std::string text = "| setting | default | values | meaning |\n|---|---|---|---|\n";
    for (const Setting& setting : table) {
        const std::string key(setting.key);
        const std::string unset(setting.unset);
        const api::Json usual = defaults.value(key, api::Json());
        const bool is_unset = usual.empty() || usual == 0 || usual == api::Json("");
        const bool has_value =
            defaults.contains(key) && !std::holds_alternative<Setting::Choice>(setting.member);
        absl::StrAppend(&text, "| `", key, "` | ", has_value ? "`" + usual.dump() + "`" : unset,
                        has_value && is_unset && !unset.empty() ? ": " + unset : "", " | ",
                        values_text(setting), " | ", std::string(setting.meaning), " |\n");
    }
    return text;
}

inline std::string values_text(const rules::SettingKey& key) {
    switch (key.type) {
        case rules::SettingType::kText:
            return "text";
        case rules::SettingType::kUrl:
            return "URL";
        case rules::SettingType::kSecret:
            return "[secret](sinks.md#secrets)";
        case rules::SettingType::kNumber:
            return absl::StrCat(key.low, " to ", key.high);
        case rules::SettingType::kFlag:
            return "`true`, `false`";
        case rules::SettingType::kChoice:
            return "`" + absl::StrReplaceAll(std::string(key.choices), {{" ", "`, `"}}) + "`";
        case rules::SettingType::kTexts:
            return "list of texts";
        case rules::SettingType::kTopicMaps:
            return "list of topic maps";
    }
    return "";
}

// The settings of one kind of sink, for its page in docs/rules. Blank lines part the table from
// the marks around it, as MkDocs needs.
inline std::string sink_table(std::string_view type) {
    std::string text = "\n| setting | default | values | meaning |\n|---|---|---|---|\n";
    for (const rules::SettingKey& key : rules::find_sink_kind(type)->settings) {
        const std::string usual =
            key.fallback.empty() ? "none" : "`" + std::string(key.fallback) + "`";
        absl::StrAppend(&text, "| `", std::string(key.name), "` | ",
                        key.required ? "required" : usual, " | ", values_text(key), " | ",
                        std::string(key.help), " |\n");
    }
    return text + "\n";
}

inline std::string console_kind(const Setting& setting) {
    const std::string shape = api::shape_of(setting);
    if (setting.number() || setting.as<std::optional<std::uint64_t>>() != nullptr) {
        return setting.key.ends_with("_s")       ? "seconds"
               : setting.key.ends_with("_ms")    ? "ms"
               : setting.key.ends_with("_bytes") ? "bytes"
                                                 : "count";
    }
    return shape == "bool"          ? "flag"
           : shape == "[text]"      ? "lines"
           : shape.starts_with('[') ? "schedule"
           : shape.starts_with('{') ? "json"
                                    : "text";
}

// It ends inside a comment, which the closing mark completes.
inline std::string console_table(std::span<const Setting> table) {
    std::string text;
    for (const Setting& one : table) {
        const auto row =
            api::Json::array({one.key, one.label, console_kind(one), one.unset, one.group});
        absl::StrAppend(&text, "  ", row.dump(), ",\n");
    }
    return text + "  // ";
}

}  // namespace causeway::formats
