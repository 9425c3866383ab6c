// The settings of one sink that writes to a destination, as its kind names them (kinds.h).
// Pure; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::rules {

// A list that the rule set gives to each sink for a database: the fields that its rules send.
inline constexpr std::string_view kFieldsSetting = "fields";

// A topic map of a bridge. A topic is `local_prefix` + X in the hub and `remote_prefix` + X at the
// other broker, where X matches `filter`.
struct TopicMap {
    std::string filter;
    std::string local_prefix;
    std::string remote_prefix;
    std::uint8_t qos_max = 2;

    friend bool operator==(const TopicMap&, const TopicMap&) = default;
};

// Every setting of the kind is there, with its default if the file has none. Secrets are empty
// until rules/runner has read them. Asking for a name that the kind lacks is a mistake.
struct SinkSettings {
    template <typename T>
    using ByName = std::map<std::string, T, std::less<>>;

    ByName<std::string> values;  // numbers in decimal, flags as "true" or "false"
    ByName<std::vector<std::string>> lists;
    ByName<std::vector<TopicMap>> maps;

    [[nodiscard]] const std::string& text(std::string_view name) const;
    [[nodiscard]] std::uint32_t number(std::string_view name) const;
    [[nodiscard]] bool flag(std::string_view name) const { return text(name) == "true"; }
    [[nodiscard]] const std::vector<std::string>& list(std::string_view name) const;
    [[nodiscard]] const std::vector<TopicMap>& topic_maps(std::string_view name) const;

    friend bool operator==(const SinkSettings&, const SinkSettings&) = default;
};

}  // namespace causeway::rules
