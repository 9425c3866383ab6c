// What a cluster answers to a node that joins, and what that node keeps of it
// (docs/formats/control.md). Deterministic.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/control/machine.h"
#include "core/base/result.h"
#include "core/wal/disk.h"

namespace causeway::node {

struct Admission {
    NodeId id;
    control::Machine machine;  // may be from before the join: it serves to find the other nodes
};

std::string encode(const Admission& admission);
// nullopt: damaged, or of a newer version.
std::optional<Admission> decode_admission(std::string_view bytes);

// Effect: the data directory is that of a member from now on.
Result<> store_admission(wal::Disk& files, const Admission& admission);

// The control state in a data directory. nullopt: there is none, or it cannot be read.
std::optional<control::Machine> stored_control(wal::Disk& files);

}  // namespace causeway::node
