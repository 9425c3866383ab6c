// What a session may read, for a set to decide who gets a message: the client's permissions to
// subscribe, in their order and with its values in the place of the variables. The gateway makes
// it (gateway/access/auth/acl.h). Pure; any thread.
//
//   filter := { u8 bits, string topic filter }     bits: 0x80 allow, bit n: it applies at QoS n
//
// An empty filter lets everything pass.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/encoding.h"
#include "core/message/topic.h"

namespace causeway {

inline constexpr std::uint8_t kReadRuleAllows = 0x80;
inline constexpr std::uint8_t kReadRuleAnyQos = 0b111;

// `qos`: bit n stands for QoS n. Precondition: the topic filter is valid.
inline void append_read_rule(bool allow, std::uint8_t qos, std::string_view topics,
                             std::string& out) {
    ByteWriter writer(out);
    writer.u8(static_cast<std::uint8_t>((allow ? kReadRuleAllows : 0) | qos));
    writer.string(topics);
}

// As auth::Policy::may_receive(): some QoS from `qos` up is allowed before it is denied.
[[nodiscard]] inline bool read_filter_passes(std::string_view filter, std::string_view topic,
                                             std::uint8_t qos) {
    unsigned open = kReadRuleAnyQos & (unsigned{kReadRuleAnyQos} << qos);
    for (ByteReader in(filter); open != 0 && !in.at_end() && !in.failed();) {
        const unsigned bits = in.u8();
        const std::string_view topics = in.string();
        if ((bits & open) != 0 && topic_matches(topics, topic)) {
            if ((bits & kReadRuleAllows) != 0) {
                return true;
            }
            open &= ~bits;
        }
    }
    return filter.empty();
}

}  // namespace causeway
