// The story of a message, as the API tells it, for a terminal.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "gateway/program/cli/shared/terminal.h"

namespace causeway::root {

[[nodiscard]] std::string trace_tree(const nlohmann::json& story, const Terminal& terminal);

}  // namespace causeway::root
