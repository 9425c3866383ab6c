// The records that reserve client ids for devices (gateway/admin/api/devices/client_ids.h). They
// share the table of devices, but a set does not count them as devices, and a scan does not return
// them.
#pragma once

#include <string_view>

namespace causeway {

// No product's name begins with this, and it sorts behind all of them.
inline constexpr std::string_view kClientIdRecordPrefix = "~client-id:";

[[nodiscard]] constexpr bool is_client_id_record(std::string_view key) {
    return key.starts_with(kClientIdRecordPrefix);
}

}  // namespace causeway
