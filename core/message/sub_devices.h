// The command by which a gateway device's connection tells its session's set which sub-devices are
// online (docs/decisions/0100-sub-devices.md), and the side records by which a gateway's devices
// are found. command.cc writes and reads the command. Pure; any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/hash.h"
#include "core/message/command.h"

namespace causeway {

// From this level on, a device's record may name its gateway.
inline constexpr std::uint32_t kLevelOfSubDevices = 22;
inline constexpr std::size_t kSubDevicesOnlineMax = 10'000;  // through one connection
// The session of a gateway may have so many subscriptions more than others.
inline constexpr std::size_t kSubDeviceSubscriptionsMax = 8 * kSubDevicesOnlineMax;

// All sub-devices go offline when the connection ends. kStale: it is not from the session's owner.
struct SubDeviceChanges {
    static constexpr std::size_t kChangesMax = 256;
    struct Change {
        std::string_view device;          // its key
        std::string_view offline_reason;  // empty: the device is online
    };

    std::uint64_t epoch = 0;
    std::string_view gateway;  // its key
    std::vector<Change> changes;
};

void encode(const CommandHeader& header, const SubDeviceChanges& command, std::string& out);
bool decode(ByteReader& in, SubDeviceChanges& out);

// A binding record says that a device may be bound to a gateway. Only the device's record decides.
inline constexpr std::string_view kBindingRecordPrefix = "~gateway:";
inline constexpr std::size_t kBindingPrefixBytes = kBindingRecordPrefix.size() + 16;

// Returns what the keys of all binding records of this gateway begin with.
[[nodiscard]] inline std::string binding_prefix(std::string_view gateway) {
    return concat(kBindingRecordPrefix, hex_of(hash64(gateway)));
}

// A side record's key has no slash, so a blank stands for it. No product's name has a blank.
[[nodiscard]] inline std::string binding_key(std::string_view gateway, std::string device) {
    std::ranges::replace(device, '/', ' ');
    return binding_prefix(gateway) + device;
}

[[nodiscard]] inline std::string device_of_binding(std::string_view key) {
    std::string device(key.substr(std::min(key.size(), kBindingPrefixBytes)));
    if (const std::size_t blank = device.find(' '); blank != std::string::npos) {
        device[blank] = '/';
    }
    return device;
}

}  // namespace causeway
