// Where a cluster stands between two format levels, and what its control group's leader does next
// (docs/formats/levels.md). Stateless: every node gets the same result from the same reports. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/control/command.h"
#include "cluster/members/coordination.h"

namespace causeway::node {

enum class UpgradeStage : std::uint8_t {
    kNone,       // no program that answers knows more than the level in force
    kReplacing,  // some programs know a higher level; others are older, or silent
    kReady,      // all programs know a higher level, and a rollback is still possible
    kFinishing,  // no rollback any more, and the new level is not in force everywhere yet
};

struct UpgradeStatus {
    UpgradeStage stage = UpgradeStage::kNone;
    std::uint32_t level_in_force = 0;
    std::uint32_t target_level = 0;
    // kReady: the time until the upgrade finishes by itself; nullopt: it does not.
    std::optional<MonoMs> finish_in_ms;
    // kReplacing, kFinishing: what the upgrade waits for, in words.
    std::vector<std::string> waits_for;
};

UpgradeStatus upgrade_status_of(const control::Model& model, const Reports& reports);

// Returns the command that raises old data to kLevelServedMin, if it is below. It needs no reports,
// so a majority of the control group is enough (docs/decisions/0092-rise-before-serving.md).
std::optional<control::RaiseLevel> level_raise_before_serving(const control::Model& model);

std::optional<control::RaiseLevel> due_level_raise(const control::Model& model,
                                                   const Reports& reports);

// Convert between a level and the features that name it in a handshake (docs/formats/wire.md).
std::vector<std::string> handshake_features_of(std::uint32_t level);
std::uint32_t level_of_features(const std::vector<std::string>& features);

}  // namespace causeway::node
