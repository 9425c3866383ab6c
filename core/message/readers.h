// Describes subscribers by the topics that reach them, so that other sets and gateway loops can
// tell which publishes would add to their inboxes. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/message/read_filter.h"
#include "core/message/topic.h"

namespace causeway {

// `filters` has a string for each.
[[nodiscard]] inline bool any_filter_matches(std::string_view filters, std::string_view topic) {
    for (ByteReader in(filters); !in.at_end() && !in.failed();) {
        if (topic_matches(in.string(), topic)) {
            return true;
        }
    }
    return false;
}

// `filters` is a string for each subscription above QoS 0, and `readable` a read filter.
[[nodiscard]] inline bool would_receive(std::string_view filters, std::string_view readable,
                                        std::string_view topic) {
    return any_filter_matches(filters, topic) && read_filter_passes(readable, topic, 1);
}

// A list of readers has these two strings for each. Two lists in a row are one list.
inline void append_reader(std::string_view filters, std::string_view readable, std::string& list) {
    ByteWriter writer(list);
    writer.string(filters);
    writer.string(readable);
}

[[nodiscard]] inline bool any_would_receive(std::string_view list, std::string_view topic) {
    for (ByteReader in(list); !in.at_end() && !in.failed();) {
        const std::string_view filters = in.string();
        if (would_receive(filters, in.string(), topic)) {
            return true;
        }
    }
    return false;
}

}  // namespace causeway
