// The output of the action `shadow`. Inside this module. Pure; any thread.
#pragma once

#include <optional>

#include "rules/engine/evaluation.h"
#include "rules/engine/rule.h"
#include "rules/engine/template.h"

namespace causeway::rules {

// Effect: the body becomes the update of one part of the shadow.
std::optional<RenderError> make_shadow_update(const Action& action, Output& made);

}  // namespace causeway::rules
