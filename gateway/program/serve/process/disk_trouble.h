// The advice for the operator, and the exit status, when trouble with its files makes the hub exit,
// at the start or later.
#pragma once

#include <string>
#include <string_view>

#include "cluster/node/node.h"

namespace causeway::root {

inline constexpr int kExitConfiguration = 2;
inline constexpr int kExitDisk = 3;
inline constexpr int kExitNotNow = 4;

[[nodiscard]] int exit_status_of(node::OpenFault fault);
// Effect: logs `line` with its remedy, and ends the process at once.
[[noreturn]] void end_process(const std::string& damage_remedy, const std::string& line);

// Returns what to do if `line` says that disk space or file descriptors ran out, and else nothing.
// That is never damage, whichever part met it, and another start may succeed.
[[nodiscard]] std::string remedy_for_shortage(std::string_view line);
// Returns what to do about a failed disk or damaged data.
[[nodiscard]] std::string remedy_for_damage(const std::string& data_dir, bool in_cluster);

}  // namespace causeway::root
