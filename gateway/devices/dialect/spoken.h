// Translates the topics and payloads of AWS IoT's shadows, and of Tencent's shadows and calls, to
// the hub's own and back (docs/devices/shadows.md, "Devices made for other platforms"). Pure; any
// thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/shadow/topics.h"

namespace causeway::dialect {

// The product and features of the connection's device.
struct Speaker {
    std::string_view product;
    shadow::Features features;
};

// The hub's own name for a topic or filter of the dialect; nullopt: it needs no translation.
[[nodiscard]] std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic);
[[nodiscard]] std::optional<std::string> own_filter(const Speaker& speaker,
                                                    std::string_view filter);

struct Spoken {
    std::string topic;  // empty: the dialect has no such message, so it is left out
    std::string payload;
};
// A message of the hub in the device's dialect; nullopt: the device gets it unchanged.
[[nodiscard]] std::optional<Spoken> spoken(const Speaker& speaker, const shadow::Address& address,
                                           std::string_view payload);

}  // namespace causeway::dialect
