// The command by which a gateway loop tells a set when devices were last connected
// (docs/decisions/0075-last-seen.md), and what has happened to them (device_history.h). command.cc
// writes and reads it. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/command.h"

namespace causeway {

// From this level on, a set stores which certificate a device has shown last.
inline constexpr std::uint32_t kLevelOfShownCertificates = 22;

struct SeenDevice {
    // The age of a device that was only refused. From kLevelOfDeviceHistory on.
    static constexpr std::uint64_t kNotConnected = UINT64_MAX;

    std::string_view key;
    // How long before the command was made the device was connected. Apply subtracts this from the
    // set's date, so a gateway's wall clock does not matter.
    std::uint64_t age_ms = 0;
};

// The certificate with which a device has connected. It replaces one that was shown earlier.
struct SeenCertificate {
    static constexpr std::size_t kFingerprintBytes = 32;
    // The age of a certificate whose connection was reported before. It replaces no other.
    static constexpr std::uint64_t kLongAgo = UINT64_MAX;

    std::string_view fingerprint;  // SHA-256; empty: it showed none, which changes nothing
    std::uint64_t ends_s = 0;      // since 1970
    std::uint64_t age_ms = 0;      // of the login
};

// A device's date falls only with the set's, so the command may be repeated. A key without a
// record is ignored.
// kMoved: some key belongs to another set, and only the others were noted.
struct DevicesSeen {
    static constexpr std::size_t kDevicesMax = 256;

    std::vector<SeenDevice> devices;
    // None, or one for each device. From kLevelOfShownCertificates on.
    std::vector<SeenCertificate> certificates{};
    // None, or the encoded DeviceEvents of each device. From kLevelOfDeviceHistory on.
    std::vector<std::string_view> events{};
    std::uint64_t clock_ms = 0;  // what the clock of those events showed when the command was made
};

void encode(const CommandHeader& header, const DevicesSeen& command, std::string& out);
bool decode(ByteReader& in, DevicesSeen& out);

}  // namespace causeway
