// Side records share the table of devices, but are none: the reservations of client ids
// (gateway/admin/api/devices/client_ids.h), and what enrolment keeps beside the devices. A set does
// not count them as devices, and no search returns them. A scan returns them only if its prefix is
// that of side records, so a change of the sealing key passes them by: store them unsealed. Their
// keys have no slash, because what stands before one is an owner. Pure; any thread.
#pragma once

#include <string_view>

namespace causeway {

// No product's name begins with this, and it sorts behind all of them.
inline constexpr std::string_view kSideRecordPrefix = "~";
inline constexpr std::string_view kClientIdRecordPrefix = "~client-id:";

[[nodiscard]] constexpr bool is_side_record(std::string_view key) {
    return key.starts_with(kSideRecordPrefix);
}

}  // namespace causeway
