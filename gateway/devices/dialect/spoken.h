// The topics and payloads of AWS IoT's shadows, and of Tencent's shadows and calls, as ours and
// back (docs/shadows.md, "Devices made for other platforms"). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/shadow/topics.h"

namespace causeway::dialect {

// Whose connection it is.
struct Speaker {
    std::string_view product;
    shadow::Features features;
};

// Of both, nothing: it means what it says.
[[nodiscard]] std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic);
[[nodiscard]] std::optional<std::string> own_filter(const Speaker& speaker,
                                                    std::string_view filter);

struct Spoken {
    std::string topic;  // empty: the dialect has no such message, so it is left out
    std::string payload;
};
// Nothing: the device gets it as it is.
[[nodiscard]] std::optional<Spoken> spoken(const Speaker& speaker, const shadow::Address& address,
                                           std::string_view payload);

}  // namespace causeway::dialect
