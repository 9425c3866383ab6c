// Changes the state of one key by a message or by time. This defines every function in
// docs/rules/rules.md, "Rules with memory". A set's state machine and the offline tools both call
// this, and differ only in where they keep the rows. What comes out does not depend on when
// fire_due_timers() is called, because apply_observation() first does what was due before its
// message. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/calendar.h"
#include "core/keyed/model.h"

namespace causeway::keyed {

struct KeyChange {
    std::string encoded_state;  // empty: nothing is left of the key
    SetMs next_due_at = 0;      // fire_due_timers() has nothing to do before this time
    std::vector<DeferredRun> deferred_runs;
};

// Applies a message to a key. `row` is what the last KeyChange of this key gave, or empty. `totals`
// are those of its rule. A message counts at its own time stamp or at `now`, whichever is later. If
// the budget refuses it, the key stays as it was, and there is a deferred run with
// RunTrigger::kOverBudget. `now` and `next_due_at` are set times, and all other times are dates.
[[nodiscard]] KeyChange apply_observation(std::string_view row, const Observation& observation,
                                          SetMs now, RuleStateTotals& totals,
                                          const Calendar& calendar = {});
[[nodiscard]] KeyChange fire_due_timers(std::string_view row, const RuleStateName& name,
                                        std::string_view key, SetMs now, RuleStateTotals& totals,
                                        const Calendar& calendar = {});
// Returns the row with dates in the place of its set times, as the functions below take it.
[[nodiscard]] std::string with_dates(std::string_view row, const Calendar& calendar);

// Returns when the function's held_for() or absent_for() fires, unless a message comes first.
[[nodiscard]] std::optional<SetMs> timer_due_at(const KeyState& row, const FunctionState& state);
// Returns the end of the row's first open window that has a message. A sliding one has none.
[[nodiscard]] std::optional<SetMs> next_window_end(const KeyState& row);
// Returns the date at which the clocks of the window's zone show `local`, such as a window's end.
[[nodiscard]] SetMs date_of_zone_local_time(const Window& window, SetMs local);
[[nodiscard]] ValueSummary window_summary(const FunctionState& state, const Window& window,
                                          SetMs end);

}  // namespace causeway::keyed
