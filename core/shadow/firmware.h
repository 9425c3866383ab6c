// The names under which a device's FirmwareReport is made and answered (docs/formats/shadows.md).
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace causeway::shadow {

inline constexpr std::uint32_t kLevelOfFirmwareReports = 22;

// This is the name of the command, the key of the version in a shadow's reported state, and the
// topic of reports below $commands.
inline constexpr std::string_view kFirmware = "firmware";
// The answers follow below that topic. So the filter $commands/+/request/# takes just them and the
// requests, and is not the same subscription as $commands/+/request.
inline constexpr std::string_view kFirmwareAccepted = "request/accepted";
inline constexpr std::string_view kFirmwareRejected = "request/rejected";

}  // namespace causeway::shadow
