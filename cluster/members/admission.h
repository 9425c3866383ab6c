// A cluster's answer to a joining node, and its storage (docs/formats/control.md). Deterministic.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/control/machine.h"
#include "core/base/result.h"
#include "core/wal/disk.h"

namespace causeway::node {

struct JoinAdmission {
    NodeId id;
    control::Machine machine;  // The control state, which may predate the join.
};

std::string encode(const JoinAdmission& admission);
// Returns nullopt if the bytes are damaged or of a newer version.
std::optional<JoinAdmission> decode_admission(std::string_view bytes);

// Stores the admission, which makes the data directory that of a member.
Result<> store_admission(wal::Disk& files, const JoinAdmission& admission);

// Returns the control state of a data directory, or nullopt if it is missing or unreadable.
std::optional<control::Machine> read_stored_control_state(wal::Disk& files);

}  // namespace causeway::node
