// The events that a set keeps of a registered device (docs/decisions/0105-lasting-history.md).
// Gateways report them in DevicesSeen, and the API reads them through the Records port. Views live
// as long as the bytes that they were decoded from. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/flat.h"

namespace causeway {

inline constexpr std::uint32_t kLevelOfDeviceHistory = 22;
inline constexpr std::uint64_t kDeviceHistoryMs = 30 * 86'400'000ULL;
// Followed by a device's key, this finds one record with its DeviceEvents, whose times are dates.
inline constexpr std::string_view kDeviceHistoryQuery{"\0H", 2};
// The cause of the one event that a set notes by itself.
inline constexpr std::string_view kNodeLostCause = "node_lost";

// A connect, disconnect, refusal or denial, with its repeats.
struct DeviceEvent {
    // An event that repeats within this time is only counted.
    static constexpr std::uint64_t kFoldMs = 300'000;

    enum class Kind : std::uint8_t { kConnected, kDisconnected, kRefused, kDenied };
    // An event displaces only events of its own ring.
    enum class Ring : std::uint8_t { kConnections, kDenials, kUnproven };

    Kind kind{};
    bool is_proven = true;  // false: the client has only claimed to be the device
    std::string_view cause{};
    std::string_view client_id{};
    std::string_view address{};
    std::string_view details{};  // the rest, which only gateways read
    // Each gateway loop numbers its reports upwards from a random start. 0: it was in no report.
    std::uint64_t report = 0;
    std::uint64_t last_ms = 0;
    std::uint64_t span_ms = 0;  // since the first repeat
    std::uint64_t count = 1;
    std::uint64_t first_epoch = 0;
    std::uint64_t epoch = 0;

    [[nodiscard]] Ring ring() const {
        if (!is_proven) {
            return Ring::kUnproven;
        }
        return kind == Kind::kDenied ? Ring::kDenials : Ring::kConnections;
    }
};
// The one that was added or repeated last is the last.
using DeviceEvents = std::vector<DeviceEvent>;

// Effect: appends the event, or counts it with one that it repeats. Returns false, and changes
// nothing, if that one has this report already.
bool add_event(DeviceEvents& events, const DeviceEvent& event);
// Effect: the ring has at most `count_max` events. That of connections drops the oldest. The others
// drop the oldest of their most frequent cause, so that a flood displaces its own kind.
void trim_ring(DeviceEvents& events, DeviceEvent::Ring ring, std::size_t count_max);

[[nodiscard]] std::string encode_events(std::span<const DeviceEvent> events);
// Effect: appends the events up to the first that is malformed.
void decode_events(std::string_view bytes, DeviceEvents& out);

void fields(auto& a, flat::Is<DeviceEvent> auto& v) {
    a.packed(flat::bits<0x03>("kind (connected, disconnected, refused, denied)", v.kind),
             flat::bits<0x04>("the device has proven itself", v.is_proven));
    a.string("cause", v.cause);
    a.string("client id", v.client_id);
    a.string("address", v.address);
    a.string("details", v.details);
    a.fixed("number of its last report", v.report);
    a.varint("time of the last repeat in ms", v.last_ms);
    a.varint("ms since the first", v.span_ms);
    a.varint("count", v.count);
    a.varint("first epoch", v.first_epoch);
    a.varint("last epoch", v.epoch);
}

}  // namespace causeway
