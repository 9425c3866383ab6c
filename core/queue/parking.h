// Parking queues, which the hub makes for what a sink or a consumer has given up and what a rule
// has failed on (docs/decisions/0066-parking.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "core/queue/name.h"

namespace causeway {

inline constexpr std::string_view kParkedPrefix = "parked.";
// The value of StateLimits::parked_bytes_max by which the operator chooses dropping over parking.
inline constexpr std::uint64_t kNoParking = 1;

// The queue of a topic's endpoint has this prefix and, unless somebody changes it, this retention.
inline constexpr std::string_view kEndpointPrefix = "push.";
inline constexpr std::uint32_t kEndpointRetentionS = 86'400;

// `kind` is "sink", "rule" or "queue". A name that would be too long ends in a hash of the id.
[[nodiscard]] inline std::string parking_queue(std::string_view kind, std::string_view id) {
    std::string name = std::string(kParkedPrefix).append(kind).append(".").append(id);
    if (name.size() > kQueueNameMax) {
        const std::string hash = "-" + std::to_string(hash64(id));
        name.resize(kQueueNameMax - hash.size());
        name += hash;
    }
    return name;
}

// An original is what a rule needs to run again (rules/engine/original.h). It waits among the
// events of its set, and neither an event nor a recall begins with this byte.
inline constexpr std::uint8_t kOriginalMark = 0x81;
[[nodiscard]] inline bool is_original(std::string_view event) {
    return event.starts_with(static_cast<char>(kOriginalMark));
}

}  // namespace causeway
