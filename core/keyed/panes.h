// How the cells of a row hold the values of its windows. Internal to core/keyed. Pure; any thread.
#pragma once

#include "core/keyed/model.h"

namespace causeway::keyed {

// The first cell counts all messages, so it has every pane that another has.
[[nodiscard]] inline bool has_panes(const Row& row) {
    return !row.cells.empty() && !row.cells[0].panes.empty();
}

void add_to_pane(Cell& cell, SetMs end, const Summary& one);
// Effect: forgets the panes that are in no window which ends at `end` or later.
void drop_panes(Row& row, SetMs end);
// Effect: forgets the cells that hold nothing, unless Row::has_all_cells keeps them.
void drop_blank_cells(Row& row);

// Whether the row's open windows lack a function of the observation, or that has no window.
[[nodiscard]] bool is_of_other_rule(const Row& row, const Observation& observation);
// The date at which the recall's window begins.
[[nodiscard]] SetMs start_of(const Recall& recall, const Window& window);

}  // namespace causeway::keyed
