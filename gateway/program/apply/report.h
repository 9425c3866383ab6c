// A plan, and what became of it, for people and as JSON. Pure.
#pragma once

#include <cstddef>
#include <string>

#include "gateway/program/apply/plan.h"

namespace causeway::apply {

// Returns a line for each change and each of its details, and the notes.
[[nodiscard]] std::string plan_text(const Plan& plan);
// Returns a line for each change of a step that was taken.
[[nodiscard]] std::string done_text(const Step& step);
// Returns the counts of a run that has taken the plan's first `taken` steps.
[[nodiscard]] std::string summary_text(const Plan& plan, std::size_t taken);
[[nodiscard]] Json report_json(const Plan& plan, std::size_t taken);

}  // namespace causeway::apply
