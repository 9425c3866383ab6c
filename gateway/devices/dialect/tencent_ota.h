// The firmware updates of Tencent's IoT Hub as the command `firmware`, and back
// (docs/start/from-tencent.md). Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/shadow/model.h"

namespace causeway::dialect::tencent {

// What a device has published to $ota/report. The members are those of shadow::FirmwareReport.
struct OtaReport {
    std::string version;
    shadow::State state{};
    std::string result;
};
// Returns nullopt if the payload is neither a report_version nor a report_progress.
[[nodiscard]] std::optional<OtaReport> read_ota_report(std::string_view payload);

// The update_firmware for a command's request; nullopt if that is no `firmware` with a version, an
// address, an MD5 and a size.
[[nodiscard]] std::optional<std::string> update_firmware(std::string_view request);
// The report_version_rsp for the hub's answer to a report.
[[nodiscard]] std::string report_version_response(std::string_view answer);

}  // namespace causeway::dialect::tencent
