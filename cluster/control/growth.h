// What the commands of growth do to the model. Machine calls these, and a node may ask beforehand
// whether a request would be refused. Pure.
#pragma once

#include "cluster/control/machine.h"

namespace causeway::control {

// Returns the code that perform() would return, without changing the model.
Code check(const Grow& command, const Model& model);

// Only kOk changes the model. Precondition: the model is at kLevelOfSplits or above.
Code perform(const Grow& command, Model& model);
Code perform(const CancelGrowth& command, Model& model);
Code perform(const RaiseVoters& command, Model& model);
Code perform(const BeginSplit& command, Model& model);
Code perform(const AdvanceSplit& command, Model& model);
Code perform(const SetWeights& command, Model& model);

// Whether this is a growth command, which a program below kLevelOfSplits cannot read.
bool is_of_growth(const Command& command);

// Effect: no more splits begin, and the parent of a split in progress will be told to abandon it.
void stop_growth(GiveUp why, Growth& growth);

}  // namespace causeway::control
