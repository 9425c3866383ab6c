// How the rules of the nodes' own folders (rules_dir) stand among the versions of the cluster
// (docs/decisions/0091-folder-and-versions.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/control/model.h"
#include "core/message/level.h"

namespace causeway::control {

// From this level on a version may be a copy of a folder, and activating 0 returns to the folders.
inline constexpr std::uint32_t kLevelOfFolderRules = kLevelOfWrittenAges;

// The author of a version that is a copy of a folder. No request can name an author.
inline constexpr std::string_view kRulesDirAuthor = "rules_dir";

// Returns whether the version is a copy of a folder. Such a version keeps a folder's permissions.
[[nodiscard]] inline bool is_from_rules_dir(const RuleVersion& rules) {
    return rules.author == kRulesDirAuthor;
}

}  // namespace causeway::control
