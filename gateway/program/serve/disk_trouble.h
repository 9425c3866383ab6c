// What the hub tells the operator to do when its files make it end, at the start or later.
#pragma once

#include <string>
#include <string_view>

namespace causeway::root {

// Returns what to do if `line` says that disk space or file descriptors ran out, and else nothing.
// That is never damage, whichever part met it, and another start may succeed.
[[nodiscard]] std::string remedy_for_shortage(std::string_view line);
// Returns what to do about a failed disk or damaged data.
[[nodiscard]] std::string remedy_for_damage(const std::string& data_dir, bool in_cluster);

}  // namespace causeway::root
