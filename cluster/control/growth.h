// Checks the commands of growth, and applies them to the model for Machine. Pure.
#pragma once

#include "cluster/control/machine.h"

namespace causeway::control {

// Returns the code that applying the command would return, without changing the model.
Code check_grow(const Grow& command, const Model& model);

// Each applies one command. Any result but kOk leaves the model unchanged.
Code apply_growth(const Grow& command, Model& model);
Code apply_growth(const CancelGrowth& command, Model& model);
Code apply_growth(const RaiseVoters& command, Model& model);
Code apply_growth(const BeginSplit& command, Model& model);
Code apply_growth(const AdvanceSplit& command, Model& model);
Code apply_growth(const SetWeights& command, Model& model);

bool is_growth_command(const Command& command);

// Effect: no more splits begin, and the parent of a split in progress will be told to abandon it.
void stop_growth(GiveUp why, Growth& growth);

}  // namespace causeway::control
