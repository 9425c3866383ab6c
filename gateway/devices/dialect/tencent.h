// The topics and payloads of Tencent's IoT Hub as the hub's own, and back
// (docs/start/from-tencent.md). spoken.h has the contracts of the first three functions, and calls
// them for the devices of that dialect. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/devices/dialect/spoken.h"

namespace causeway::dialect::tencent {

[[nodiscard]] std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic);
[[nodiscard]] std::optional<std::string> own_filter(const Speaker& speaker,
                                                    std::string_view filter);
[[nodiscard]] std::optional<Spoken> spoken(const shadow::Address& address,
                                           std::string_view payload);

// A product's broadcasts are the messages of the topic PRODUCT/$broadcast.
inline constexpr std::string_view kBroadcastEnd = "/$broadcast";
// The message as the device with this key gets it; nullopt if it is no broadcast of its product.
[[nodiscard]] std::optional<Spoken> broadcast(std::string_view device, std::string_view topic,
                                              std::string_view payload);

// Whether a topic or filter is that of a request for the time, or of its answer.
[[nodiscard]] bool is_time_topic(std::string_view topic);
// Returns nullopt if the topic is not that of a request for the time.
[[nodiscard]] std::optional<Spoken> time_answer(std::string_view topic, std::uint64_t now_ms);

}  // namespace causeway::dialect::tencent
