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

}  // namespace causeway
