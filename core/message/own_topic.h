// The topics that are the hub's own. It alone publishes there: no client by PUBLISH or a will, no
// rule, nobody over HTTP. Every other topic that begins with "$" is one like any other, but for
// wildcards (topic_matches): firmware made for other clouds reports to "$thing/...", "$aws/...".
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace causeway {

inline constexpr std::array<std::string_view, 4> kOwnTopics = {"$SYS", "$share", "$queue",
                                                               "$events"};

// Whether the first topic level is one of kOwnTopics.
[[nodiscard]] constexpr bool is_own_topic(std::string_view topic) {
    const std::string_view first = topic.substr(0, topic.find('/'));
    return topic.starts_with('$') &&
           std::find(kOwnTopics.begin(), kOwnTopics.end(), first) != kOwnTopics.end();
}

// The first levels under which other platforms offer services: EMQX, mosquitto, AWS, Azure and
// Tencent. A client that publishes there expects the broker to act.
inline constexpr std::array<std::string_view, 15> kPlatformTopics = {
    "$delayed", "$file", "$CONTROL", "$aws",     "$iothub", "$dps",       "$thing", "$shadow",
    "$rrpc",    "$ota",  "$sys",     "$gateway", "$config", "$broadcast", "$log"};

[[nodiscard]] constexpr bool is_platform_topic(std::string_view topic) {
    return topic.starts_with('$') &&
           std::ranges::count(kPlatformTopics, topic.substr(0, topic.find('/'))) != 0;
}

}  // namespace causeway
