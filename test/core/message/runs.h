// Runs of publishes for tests.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "core/message/body.h"
#include "core/message/run.h"

namespace causeway {

// The messages of a run with packet ids from 1 on, each with its id as payload. An empty topic is
// that of the message before.
inline std::string run_messages(std::initializer_list<std::string_view> topics,
                                bool retain = false) {
    std::string messages;
    std::uint16_t packet_id = 0;
    for (const std::string_view topic : topics) {
        const std::string body = make_body({}, std::to_string(++packet_id));
        append_run_message({topic, body, 0, packet_id, retain, false}, messages);
    }
    return messages;
}

}  // namespace causeway
