// The topics and payloads of AWS IoT Core as the hub's own, and back.
// spoken.h has the contracts, and calls these for the devices of that dialect. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/devices/dialect/spoken.h"

namespace causeway::dialect::aws {

[[nodiscard]] std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic);
[[nodiscard]] std::optional<std::string> own_filter(const Speaker& speaker,
                                                    std::string_view filter);
[[nodiscard]] std::optional<Spoken> spoken(const shadow::Address& address,
                                           std::string_view payload);

// The topic that AWS IoT has for an address under a shadow.
[[nodiscard]] std::string shadow_topic(const shadow::Address& address);

}  // namespace causeway::dialect::aws
