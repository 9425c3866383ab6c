// The command by which a gateway loop tells a set when devices were last connected
// (docs/decisions/0075-last-seen.md). command.cc writes and reads it. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/message/command.h"

namespace causeway {

struct SeenDevice {
    std::string_view key;
    // How long before the command was made the device was connected. Apply subtracts this from the
    // set's date, so a gateway's wall clock does not matter.
    std::uint64_t age_ms = 0;
};

// A device's date falls only with the set's, so the command may be repeated. A key without a
// record is ignored.
// kMoved: some key belongs to another set, and only the others were noted.
struct DevicesSeen {
    static constexpr std::size_t kDevicesMax = 256;

    std::vector<SeenDevice> devices;
};

void encode(const CommandHeader& header, const DevicesSeen& command, std::string& out);
bool decode(ByteReader& in, DevicesSeen& out);

}  // namespace causeway
