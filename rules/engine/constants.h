// What can be known of a query's constants before a message comes. A function is the only judge of
// its arguments, so calls are tried: as they are if all is constant, and else with stand-ins for
// what a message will bring. Internal to rules/engine.
#pragma once

#include <vector>

#include "rules/engine/other_dialect.h"
#include "rules/engine/program.h"

namespace causeway::rules {

// The calls and operations that fail for every message. Takes at most the steps of one evaluation.
// Effect: the time zones that the program names are read, so that no message waits for that.
[[nodiscard]] std::vector<OtherMeaning> check_constants(const Program& program);

}  // namespace causeway::rules
