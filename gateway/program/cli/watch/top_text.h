// The overview as the lines of `causeway top`, the most urgent first.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "gateway/program/cli/shared/terminal.h"

namespace causeway::root {

// Sentences are wrapped at `columns`, and tables lose their last columns.
[[nodiscard]] std::vector<std::string> top_lines(const nlohmann::json& overview,
                                                 std::size_t columns, std::size_t reasons_max,
                                                 const Terminal& terminal);

}  // namespace causeway::root
