// The file `level` of a data directory: which level a program must know to open it. It is read
// before anything else, and its form never changes (docs/formats/levels.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/control/model.h"
#include "core/base/result.h"

namespace causeway::node {

inline constexpr std::string_view kLevelMarkFile = "level";

// `version`: of the program that writes it.
std::string encode_level_mark(std::uint32_t level, std::string_view version);

// Returns the file's level. Error, one line with the remedy: it is above `known`, or is no mark.
Result<std::uint32_t> check_level_mark(std::string_view text, const std::string& data_dir,
                                       std::uint32_t known);

// Why a program of level `known` may not work with `what`.
std::string too_old_for(std::string_view what, std::uint32_t required, std::uint32_t known);

// The level that the data directory of `self`, which is marked with `marked`, is to be marked with.
// A member that lags answers a join with a state from before it. The level in such a state may be
// long past, and its mark would admit entries that need a later one.
[[nodiscard]] std::uint32_t level_to_mark(const control::Model& model, NodeId self,
                                          std::uint32_t marked);

}  // namespace causeway::node
