// The flags of a table of settings, and the forms that their values have on the command line.
#pragma once

#include <algorithm>
#include <span>
#include <sstream>
#include <string>
#include <vector>

#include "core/base/setting.h"
#include "gateway/program/cli/shared/verb.h"

namespace causeway::root::queue_cli {

inline std::vector<std::string> between_commas(const std::string& text) {
    std::vector<std::string> parts;
    std::istringstream in(text);
    for (std::string part; std::getline(in, part, ',');) {
        parts.push_back(part);
    }
    return parts;
}

inline bool put_durations(const std::string& text, Json& member) {
    member = Json::array();
    for (const std::string& one : between_commas(text)) {
        if (!put_duration(one, member.emplace_back())) {
            return false;
        }
    }
    return true;
}

inline bool put_endpoint(const std::string& text, Json& member) {
    member = text.empty() ? Json() : Json{{"url", text}};
    return true;
}

inline bool put_span(const std::string& text, Json& member) {
    const auto seconds = seconds_of(text);
    member = std::uint64_t{seconds.value_or(0)} * 1000;
    // A bare number other than 0 is refused: 30, meant as days, must not drop records after 30 s.
    return seconds && (*seconds == 0 || text.find_first_not_of("0123456789") != std::string::npos);
}

// For "unlimited" the member stays null.
template <auto Put>
bool put_limit(const std::string& text, Json& member) {
    return text == "unlimited" || Put(text, member);
}

inline constexpr Form kDuration{"DURATION", "seconds, or a duration such as 90s, 1h30m or 7d",
                                put_duration};
inline constexpr Form kDurations{"DURATION,...", "durations such as 10s,1m,1h", put_durations};
inline constexpr Form kEndpoint{"URL", "", put_endpoint};
inline constexpr Form kSpan{"DURATION", "a duration such as 90s, 1h30m or 7d", put_span};
inline constexpr Form kSpanLimit{"DURATION", "a duration such as 7d, or unlimited",
                                 put_limit<put_span>};
inline constexpr Form kSizeLimit{"UINT", "a whole number, or unlimited", put_limit<put_number>};

inline Form form_of(const Setting& setting) {
    const bool is_span = setting.key.ends_with("_ms");
    if (setting.number()) {
        return is_span ? kSpan : setting.key.ends_with("_s") ? kDuration : kNumber;
    }
    if (setting.as<std::optional<std::uint64_t>>() != nullptr) {
        return is_span ? kSpanLimit : kSizeLimit;
    }
    return setting.as<std::vector<std::uint32_t>>() != nullptr       ? kDurations
           : setting.as<std::vector<std::string>>() != nullptr       ? kItems
           : std::holds_alternative<Setting::Custom>(setting.member) ? kEndpoint
                                                                     : kText;
}

// The setting's flag without its leading dashes. Empty: the setting has no flag.
inline std::string flag_of(const Setting& setting) {
    if (!setting.flag.empty() || std::holds_alternative<Setting::Custom>(setting.member)) {
        return std::string(setting.flag);
    }
    const bool is_time = setting.key.ends_with("_s") || setting.key.ends_with("_ms");
    std::string flag(is_time ? setting.key.substr(0, setting.key.rfind('_')) : setting.key);
    std::ranges::replace(flag, '_', '-');
    return flag;
}

inline std::string help_of(const Setting& setting) {
    std::string help = setting.plain_meaning();
    if (const auto* choice = std::get_if<Setting::Choice>(&setting.member)) {
        for (const std::string_view word : choice->words.subspan(1)) {
            help.append(word == choice->words[1] ? " One of: " : ", ").append(word);
        }
    } else if (setting.as<std::optional<std::uint64_t>>() != nullptr) {
        help.append(" unlimited: ").append(setting.unset);
    } else if (!setting.unset.empty()) {
        help.append(setting.number() ? " 0: " : " '': ").append(setting.unset);
    }
    return help;
}

inline void add_setting_flags(const Verb& verb, std::span<const Setting> table) {
    for (const Setting& setting : table) {
        const std::string name = flag_of(setting);
        const std::string key(setting.key);
        if (setting.as<bool>() != nullptr) {
            verb.toggle(("--" + name).append(",!--no-").append(name), key, help_of(setting));
        } else if (!name.empty()) {
            CLI::Option* option = verb.option("--" + name, key, form_of(setting), help_of(setting));
            if (setting.as<std::vector<std::string>>() != nullptr) {
                const auto clear = [to = verb.call, key] { to->body[key] = Json::array(); };
                verb.app->add_flag_callback("--no-" + name, clear, "Empty that list")
                    ->excludes(option);
            }
        }
    }
}

}  // namespace causeway::root::queue_cli
