// Where a cluster stands between two format levels, and what its control group's leader does
// next (docs/formats/levels.md). Nothing is remembered: any node comes to the same from the same
// reports. Pure.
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
    kReplacing,  // some do; others are older, or silent
    kReady,      // all do, and the older program can still come back
    kFinishing,  // it cannot any more, and the new level is not in force everywhere yet
};

struct Upgrade {
    UpgradeStage stage = UpgradeStage::kNone;
    std::uint32_t level = 0;   // in force
    std::uint32_t target = 0;  // where it leads
    // kReady: when it finishes by itself; nullopt: it does not.
    std::optional<MonoMs> finish_in_ms;
    // kReplacing, kFinishing: what it waits for, in words.
    std::vector<std::string> waits_for;
};

Upgrade upgrade_of(const control::Model& model, const Reports& reports);

// The command that is due, if any.
std::optional<control::RaiseLevel> raise_due(const control::Model& model, const Reports& reports);

// How a node names the levels it knows in its handshake (docs/formats/wire.md), and the way back.
std::vector<std::string> level_features(std::uint32_t level);
std::uint32_t level_of_features(const std::vector<std::string>& features);

}  // namespace causeway::node
