#include "cluster/members/upgrade.h"

#include <algorithm>
#include <limits>

#include "core/base/seeded_bug.h"
#include "core/message/level.h"

namespace causeway::node {
namespace {

// Combines the format levels that the nodes report. A silent node may return with any program.
struct Levels {
    std::uint32_t in_force = 0;
    std::uint32_t required = 0;
    std::uint32_t known_by_any = 0;
    std::uint32_t known_by_all = std::numeric_limits<std::uint32_t>::max();
    std::uint32_t marked_by_all = std::numeric_limits<std::uint32_t>::max();
    std::optional<MonoMs> finish_in_ms = 0;
};

Levels levels_of(const control::Model& model, const Reports& reports) {
    Levels levels{.in_force = model.level, .required = model.level_required};
    const NodeReport silent;
    for (const auto& [id, node] : model.nodes) {
        const auto found = reports.find(id);
        const NodeReport& report = found == reports.end() ? silent : found->second;
        levels.known_by_any = std::max(levels.known_by_any, report.level);
        levels.known_by_all = std::min(levels.known_by_all, report.level);
        levels.marked_by_all = std::min(levels.marked_by_all, report.level_marked);
        levels.required = std::max(levels.required, report.level_marked);
        levels.finish_in_ms = levels.finish_in_ms && report.finish_in_ms
                                  ? std::max(levels.finish_in_ms, report.finish_in_ms)
                                  : std::nullopt;
        // A set may be at a higher format level than the control state says yet.
        for (const GroupReport& group : report.groups) {
            levels.in_force = std::max(levels.in_force, group.level);
        }
    }
    levels.known_by_all = std::min(levels.known_by_all, levels.known_by_any);
    return levels;
}

void name_late_nodes(const control::Model& model, const Reports& reports, UpgradeStatus& upgrade) {
    for (const auto& [id, node] : model.nodes) {
        const auto report = reports.find(id);
        if (report == reports.end()) {
            upgrade.waits_for.push_back(
                node.name +
                " does not answer: start it, or give it up with causeway cluster repair " +
                node.name);
        } else if (report->second.level < upgrade.target_level) {
            upgrade.waits_for.push_back(node.name + " runs " + report->second.version +
                                        " of level " + std::to_string(report->second.level) +
                                        ": replace its program");
        } else if (upgrade.stage == UpgradeStage::kFinishing &&
                   report->second.level_marked < upgrade.target_level) {
            upgrade.waits_for.push_back(
                node.name +
                " has not written the level to its disk yet: if that lasts, see its log");
        }
    }
}

std::string level_feature(std::uint32_t level) { return "state-edition-" + std::to_string(level); }

}  // namespace

UpgradeStatus upgrade_status_of(const control::Model& model, const Reports& reports) {
    const Levels levels = levels_of(model, reports);
    UpgradeStatus upgrade;
    upgrade.level_in_force = upgrade.target_level = levels.in_force;
    const bool sets_follow =
        control::serves(model.campus) &&
        std::any_of(model.groups.begin(), model.groups.end(), [&](const auto& group) {
            const GroupReport* report = leading(reports, group.first);
            return report != nullptr && report->level < model.level &&
                   !control::is_mirror(model, group.first);
        });
    if (levels.required > model.level || sets_follow) {
        upgrade.stage = UpgradeStage::kFinishing;
        upgrade.target_level = levels.required;
        name_late_nodes(model, reports, upgrade);
    } else if (levels.known_by_all > levels.in_force) {
        upgrade.stage = UpgradeStage::kReady;
        upgrade.target_level = levels.known_by_all;
        upgrade.finish_in_ms = levels.finish_in_ms;
    } else if (levels.known_by_any > levels.in_force) {
        upgrade.stage = UpgradeStage::kReplacing;
        upgrade.target_level = levels.known_by_any;
        name_late_nodes(model, reports, upgrade);
    }
    return upgrade;
}

std::optional<control::RaiseLevel> level_raise_before_serving(const control::Model& model) {
    if (model.level >= kLevelServedMin) {
        return std::nullopt;
    }
    return control::RaiseLevel{kLevelServedMin, true};
}

std::optional<control::RaiseLevel> due_level_raise(const control::Model& model,
                                                   const Reports& reports) {
    const Levels levels = levels_of(model, reports);
    if (levels.required > model.level) {
        if (levels.known_by_all < levels.required) {
            return std::nullopt;
        }
        return control::RaiseLevel{levels.required, levels.marked_by_all >= levels.required ||
                                                        CAUSEWAY_BUG(kLevelBeforeMarks)};
    }
    const UpgradeStatus upgrade = upgrade_status_of(model, reports);
    if (upgrade.stage == UpgradeStage::kReady && upgrade.finish_in_ms == MonoMs{0}) {
        return control::RaiseLevel{upgrade.target_level, false};
    }
    return std::nullopt;
}

std::vector<std::string> handshake_features_of(std::uint32_t level) {
    std::vector<std::string> features;
    for (std::uint32_t known = 1; known <= level; ++known) {
        features.push_back(level_feature(known));
    }
    return features;
}

std::uint32_t level_of_features(const std::vector<std::string>& features) {
    std::uint32_t level = 0;
    while (std::find(features.begin(), features.end(), level_feature(level + 1)) !=
           features.end()) {
        ++level;
    }
    return level;
}

}  // namespace causeway::node
