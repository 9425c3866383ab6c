// What an action makes of one result of its rule. Internal to rules/engine.
#pragma once

#include <optional>

#include "rules/engine/evaluation.h"
#include "rules/engine/output_budget.h"
#include "rules/engine/rule.h"
#include "rules/engine/template.h"

namespace causeway::rules {

// Effect: fills `made` by the action's templates, and takes its room from that part of `budget`.
// After an error the budget is unchanged.
[[nodiscard]] std::optional<RenderError> make_output(const Action& action,
                                                     const RenderContext& render_context,
                                                     OutputBudget& budget, OutputBudget::Part part,
                                                     Output& made);

// What the templates of the rule's error actions read about the machine's message.
[[nodiscard]] Value error_envelope(Machine& machine, const Rule& rule,
                                   std::span<const Failure> failures);

}  // namespace causeway::rules
