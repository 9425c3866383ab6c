// The file `level` of a data directory: which level a program must know to open it. It is read
// before anything else, and its form never changes (docs/formats/levels.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/control/model.h"
#include "core/base/result.h"

namespace causeway::node {

inline constexpr std::string_view kLevelFileName = "level";

// Returns the text of the file. `version` is that of the program that writes it.
std::string encode_level_file(std::uint32_t level, std::string_view version);

// Returns the file's level. Fails with a remedy if that is above `known` or the file is malformed.
Result<std::uint32_t> check_level_file(std::string_view text, const std::string& data_dir,
                                       std::uint32_t known);

std::string program_too_old_message(std::string_view what, std::uint32_t required,
                                    std::uint32_t known);

// Returns the level to write to the file of node `self`, which now holds `marked`. A state that
// lacks the node is ignored: a lagging member may answer a join with such a state, and marking its
// outdated level would admit entries that need a later one.
[[nodiscard]] std::uint32_t level_for_level_file(const control::Model& model, NodeId self,
                                                 std::uint32_t marked);

}  // namespace causeway::node
