// Keeps the values of a row's windows in panes. Internal to core/keyed. Pure; any thread.
#pragma once

#include "core/keyed/model.h"

namespace causeway::keyed {

// Returns whether any function has a pane. The first counts all messages, so it has them all.
[[nodiscard]] inline bool has_window_values(const KeyState& row) {
    return !row.functions.empty() && !row.functions[0].panes.empty();
}

// Returns the end of the hop in which `time` lies, on the window's clocks.
[[nodiscard]] SetMs end_of_hop(const Window& window, SetMs time);
void add_to_pane(FunctionState& state, SetMs end, const ValueSummary& one);
// Forgets the panes that are in no window which ends at `end` or later.
void drop_panes_before(KeyState& row, SetMs end);
// Forgets the function states that hold nothing, unless covers_all_rule_functions keeps them.
void drop_empty_functions(KeyState& row);

// Returns whether the observation has no window, or a function that the open windows lack.
[[nodiscard]] bool is_from_edited_rule(const KeyState& row, const Observation& observation);
[[nodiscard]] SetMs window_start_of(const DeferredRun& run, const Window& window);

}  // namespace causeway::keyed
