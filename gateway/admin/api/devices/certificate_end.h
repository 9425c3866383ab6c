// Which certificate of a device counts for lists and alarms. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/encoding.h"
#include "core/shadow/search.h"
#include "gateway/access/auth/device.h"

namespace causeway::api {

// Returns the end, in seconds since 1970, of the issued certificate that the device uses, or else
// of the one that it has shown last. Nothing: the hub knows of neither, or has revoked them.
[[nodiscard]] inline std::optional<std::uint64_t> certificate_end_of(
    const shadow::ExaminedDevice& examined, const auth::Device& device) {
    if (const auth::IssuedCertificate* issued = device.enrolled.in_use()) {
        return issued->ends_s;
    }
    if (device.enrolled.barred ||
        device.enrolled.find(to_hex(examined.certificate_fingerprint)) != nullptr) {
        return std::nullopt;
    }
    return examined.certificate_fingerprint.empty() ? std::nullopt
                                                    : std::optional(examined.certificate_ends_s);
}

}  // namespace causeway::api
