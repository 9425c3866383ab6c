// How the cells of a row hold the values of its windows. Internal to core/keyed. Pure; any thread.
#pragma once

#include "core/keyed/model.h"

namespace causeway::keyed {

// Returns whether any cell has a pane. The first cell counts all messages, so it has them all.
[[nodiscard]] inline bool has_panes(const Row& row) {
    return !row.cells.empty() && !row.cells[0].panes.empty();
}

void add_to_pane(Cell& cell, SetMs end, const Summary& one);
// Forgets the panes that are in no window which ends at `end` or later.
void drop_panes(Row& row, SetMs end);
// Forgets the cells that hold nothing, unless Row::has_all_cells keeps them.
void drop_blank_cells(Row& row);

// Returns whether the observation has no window, or a function that the open windows lack.
[[nodiscard]] bool is_from_edited_rule(const Row& row, const Observation& observation);
// Returns the date at which the run's window begins.
[[nodiscard]] SetMs window_start_of(const DeferredRun& run, const Window& window);

}  // namespace causeway::keyed
