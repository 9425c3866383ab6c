#include "cluster/control/growth.h"

#include <algorithm>
#include <functional>

namespace causeway::control {
namespace {

template <typename Kind>
concept GrowthCommand =
    requires(const Kind& command, Model& model) { apply_growth(command, model); };

void give_up(GiveUp why, Splitting& split) {
    if (split.child && !split.divided && split.giving_up == GiveUp::kNone) {
        split.giving_up = why;
    }
}

void record_division(Model& model) {
    Growth& growth = model.growth;
    Splitting& split = growth.split;
    split.divided = true;
    split.giving_up = growth.gave_up = GiveUp::kNone;
    model.slots.divide(split.parent, split.child);
    ++model.sets;
    ++growth.splits;
    growth.failed_tries = 0;
    growth.hot = {};
    growth.wanted = growth.wanted > model.sets ? growth.wanted : 0;
    const std::uint32_t half = (weight_of(model, split.parent) + 1) / 2;
    model.weights.erase(split.parent);
    if (half > 1) {
        model.weights[split.parent] = model.weights[split.child] = half;
    }
}

void record_abandonment(Model& model) {
    Growth& growth = model.growth;
    give_up(GiveUp::kStalled, growth.split);
    growth.gave_up = growth.split.giving_up;
    model.groups.erase(growth.split.child);
    growth.split = {};
    growth.failed_tries += growth.gave_up == GiveUp::kCancelled ? 0 : 1;
    if (growth.failed_tries >= kFailedTriesMax) {
        stop_growth(growth.gave_up, growth);
    }
}

}  // namespace

GroupId next_set(const Model& model) {
    return std::max(model.growth.last_child, GroupId(model.sets)).next();
}

std::uint32_t weight_of(const Model& model, GroupId group) {
    const auto found = model.weights.find(group);
    return found == model.weights.end() ? 1 : found->second;
}

bool is_growth_command(const Command& command) {
    return std::visit([]<typename Kind>(const Kind&) { return GrowthCommand<Kind>; }, command);
}

void stop_growth(GiveUp why, Growth& growth) {
    growth.wanted = 0;
    growth.hot = {};
    give_up(why, growth.split);
}

Code check_grow(const Grow& command, const Model& model) {
    if (model.level_required > model.level) {
        return Code::kUpgrading;
    }
    if (command.sets < model.sets) {
        return Code::kFewerSets;
    }
    if (command.sets > kSetsMax) {
        return Code::kTooManySets;
    }
    if (model.growth.wanted != 0) {
        return command.sets == model.growth.wanted ? Code::kOk : Code::kGrowing;
    }
    if (command.hot && model.slots.count(command.hot) < 2) {
        return Code::kUnknownGroup;
    }
    const std::uint32_t last_id = next_set(model).value() - 1 + command.sets - model.sets;
    return last_id > kSetIdMax ? Code::kNoSetIds : Code::kOk;
}

Code apply_growth(const Grow& command, Model& model) {
    const Code code = check_grow(command, model);
    if (code != Code::kOk || command.sets == model.sets) {
        return code;
    }
    Growth& growth = model.growth;
    growth.bytes_per_s = command.bytes_per_s;
    if (growth.wanted == 0) {
        growth.wanted = command.sets;
        growth.hot = command.hot;
        growth.gave_up = GiveUp::kNone;
        growth.failed_tries = 0;
    }
    return Code::kOk;
}

Code apply_growth(const CancelGrowth& /*command*/, Model& model) {
    stop_growth(GiveUp::kCancelled, model.growth);
    model.growth.gave_up = GiveUp::kNone;
    model.growth.failed_tries = 0;
    return Code::kOk;
}

Code apply_growth(const RaiseVoters& command, Model& model) {
    const std::uint32_t voters = command.voters_per_set;
    if (voters % 2 == 0 || voters > kVotersMax || voters < model.voters_per_set) {
        return Code::kBadVoters;
    }
    model.voters_per_set = voters;
    return Code::kOk;
}

Code apply_growth(const BeginSplit& command, Model& model) {
    Growth& growth = model.growth;
    const std::vector<NodeId>& voters = command.voters;
    if (growth.split.child) {
        const bool again =
            growth.split.child == command.child && growth.split.parent == command.parent;
        return again ? Code::kOk : Code::kStale;
    }
    if (growth.wanted == 0 || command.child < next_set(model)) {
        return Code::kStale;
    }
    if (command.child.value() > kSetIdMax || model.slots.count(command.parent) < 2 ||
        std::adjacent_find(voters.begin(), voters.end(), std::greater_equal<>()) != voters.end() ||
        !std::binary_search(voters.begin(), voters.end(), command.founder)) {
        return Code::kInvalid;
    }
    if (!std::all_of(voters.begin(), voters.end(),
                     [&](NodeId id) { return model.nodes.contains(id); })) {
        return Code::kUnknownNode;
    }
    growth.split = {command.parent, command.child, command.founder, voters, model.applied};
    growth.last_child = command.child;
    model.groups[command.child];
    return Code::kOk;
}

Code apply_growth(const AdvanceSplit& command, Model& model) {
    Splitting& split = model.growth.split;
    if (!split.child || split.child != command.child) {
        return command.child <= model.growth.last_child ? Code::kOk : Code::kUnknownGroup;
    }
    switch (command.to) {
        case AdvanceSplit::To::kGivingUp:
            give_up(command.why, split);
            return Code::kOk;
        case AdvanceSplit::To::kAbandoned:
            if (split.divided) {
                return Code::kStale;
            }
            record_abandonment(model);
            return Code::kOk;
        case AdvanceSplit::To::kDivided:
            if (!split.divided) {
                record_division(model);
            }
            return Code::kOk;
        case AdvanceSplit::To::kEnded:
            if (!split.divided) {
                return Code::kStale;
            }
            split = {};
            return Code::kOk;
    }
    return Code::kInvalid;
}

Code apply_growth(const SetWeights& command, Model& model) {
    for (const auto& [set, weight] : command.weights) {
        if (model.slots.count(set) == 0 || weight == 0 || weight > kWeightMax) {
            return Code::kInvalid;
        }
    }
    model.weights = command.weights;
    return Code::kOk;
}

}  // namespace causeway::control
