// What a change of the active rules is based on, what it would end, and the version that keeps the
// rules of a folder. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "gateway/admin/api/nodes/whole_lists.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

using RuleIds = std::set<std::string>;

// What the author of a change had seen. What is not given is not checked.
struct Basis {
    std::optional<std::uint64_t> active{};  // 0: the nodes ran their rules_dir
    std::optional<std::uint64_t> canary{};  // 0: none ran
};

// Why activating `wanted` would undo what somebody has done since `basis`; empty: it would not.
// `wanted` is nothing for a version that is yet to be made.
[[nodiscard]] std::string conflict_with(const Basis& basis, const control::Model& model,
                                        std::optional<std::uint64_t> wanted);
// Returns the command that activates `version`. It has `base` only if the format level allows that.
[[nodiscard]] control::ActivateRules activation_of(std::uint64_t version,
                                                   std::optional<std::uint64_t> base,
                                                   std::uint32_t level);

// `folders` are the nodes' answers to kFolderPart in all three functions.

// The enabled rules that `wanted` lacks. They are those of the active version, or if there is
// none, those of any folder.
[[nodiscard]] RuleIds rules_ended_by(const rules::RuleSet& wanted, const control::Model& model,
                                     const std::vector<Part>& folders);
// The enabled rules of the active version that the folder of some node with the role core lacks.
// A silent node may lack any.
[[nodiscard]] RuleIds rules_ended_by_folders(const node::ClusterView& view,
                                             const std::vector<Part>& folders);
// Why the nodes cannot return to their folders; empty: they can.
[[nodiscard]] std::string obstacle_in_folders(const std::vector<Part>& folders);

// Such as "the running rules a, b". Only the first of many are named. Empty: there are none.
[[nodiscard]] std::string running_rules_text(const RuleIds& ids);

// Whether both have the same names and texts, in any order.
[[nodiscard]] bool same_files(const control::RuleVersion& one, const control::RuleVersion& other);

// A version without number and time. Nothing: the files are more than a version can hold.
[[nodiscard]] std::optional<control::RuleVersion> version_of_folder(
    std::span<const rules::SourceFile> files, const node::ClusterView& view);

}  // namespace causeway::api
