// Implements the functions of key.h and panes.h that deal with a row's windows.
#include <algorithm>

#include "core/keyed/key.h"
#include "core/keyed/panes.h"

namespace causeway::keyed {
namespace {

// Returns the highest local time reached by `time`. It stands still during a repeated hour.
SetMs local_time(const Window& window, SetMs time) {
    const std::vector<TimeZoneShift>& shifts = window.shifts;
    SetMs local = shifts.empty() ? time : 0;
    for (std::size_t i = 0; i < shifts.size() && shifts[i].from <= time; ++i) {
        const SetMs last = i + 1 == shifts.size() ? time : std::min(time, shifts[i + 1].from - 1);
        local = std::max(local, last + shifts[i].offset);
    }
    return local;
}

}  // namespace

SetMs end_of_hop(const Window& window, SetMs time) {
    const SetMs local = local_time(window, time);
    return local - (local + window.offset) % window.hop + window.hop;
}

SetMs date_of_zone_local_time(const Window& window, SetMs local) {
    const std::vector<TimeZoneShift>& shifts = window.shifts;
    for (std::size_t i = 0; i < shifts.size(); ++i) {
        const SetMs time = std::max(shifts[i].from, local - std::min(local, shifts[i].offset));
        if (i + 1 == shifts.size() || time < shifts[i + 1].from) {
            return time;
        }
    }
    return local;
}

std::optional<SetMs> next_window_end(const KeyState& row) {
    if (row.window.hop == 0 || !has_window_values(row)) {
        return std::nullopt;
    }
    return std::max(row.first_open_window_end, row.functions[0].panes.front().end);
}

ValueSummary window_summary(const FunctionState& state, const Window& window, SetMs end) {
    ValueSummary all;
    for (const Pane& pane : state.panes) {
        if (pane.end <= end && pane.end + window.size > end) {
            merge(all, pane.summary);
        }
    }
    return all;
}

void add_to_pane(FunctionState& state, SetMs end, const ValueSummary& one) {
    auto pane = std::lower_bound(state.panes.begin(), state.panes.end(), end,
                                 [](const Pane& other, SetMs time) { return other.end < time; });
    if (pane == state.panes.end() || pane->end != end) {
        pane = state.panes.insert(pane, Pane{end, {}});
    }
    merge(pane->summary, one);
}

void drop_panes_before(KeyState& row, SetMs end) {
    for (FunctionState& state : row.functions) {
        std::erase_if(state.panes,
                      [&](const Pane& pane) { return pane.end + row.window.size <= end; });
    }
}

void drop_empty_functions(KeyState& row) {
    if (!row.covers_all_rule_functions || !has_window_values(row)) {
        std::erase_if(row.functions, [](const FunctionState& state) {
            return !state.condition_or_silence_since && state.kept_value.count == 0 &&
                   state.panes.empty();
        });
    }
}

bool is_from_edited_rule(const KeyState& row, const Observation& observation) {
    const auto is_new = [&](const FunctionArguments& input) {
        return std::ranges::find(row.functions, input.function_id, &FunctionState::id) ==
               row.functions.end();
    };
    return row.covers_all_rule_functions && has_window_values(row) &&
           (observation.window.size == 0 || std::ranges::any_of(observation.inputs, is_new));
}

SetMs window_start_of(const DeferredRun& run, const Window& window) {
    return run.window_start.value_or(run.window_end - std::min(run.window_end, window.size));
}

}  // namespace causeway::keyed
