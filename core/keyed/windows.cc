// Implements the functions of key.h and panes.h that deal with a row's windows.
#include <algorithm>

#include "core/keyed/key.h"
#include "core/keyed/panes.h"

namespace causeway::keyed {
namespace {

// Returns the highest local time reached by `time`. It stands still during a repeated hour.
SetMs local_time(const Window& window, SetMs time) {
    const std::vector<ZoneShift>& shifts = window.shifts;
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
    const std::vector<ZoneShift>& shifts = window.shifts;
    for (std::size_t i = 0; i < shifts.size(); ++i) {
        const SetMs time = std::max(shifts[i].from, local - std::min(local, shifts[i].offset));
        if (i + 1 == shifts.size() || time < shifts[i + 1].from) {
            return time;
        }
    }
    return local;
}

std::optional<SetMs> next_window_end(const Row& row) {
    if (row.window.hop == 0 || !has_window_values(row)) {
        return std::nullopt;
    }
    return std::max(row.first_open_window_end, row.cells[0].panes.front().end);
}

Summary window_summary(const Cell& cell, const Window& window, SetMs end) {
    Summary all;
    for (const Pane& pane : cell.panes) {
        if (pane.end <= end && pane.end + window.size > end) {
            merge(all, pane.summary);
        }
    }
    return all;
}

void add_to_pane(Cell& cell, SetMs end, const Summary& one) {
    auto pane = std::lower_bound(cell.panes.begin(), cell.panes.end(), end,
                                 [](const Pane& other, SetMs time) { return other.end < time; });
    if (pane == cell.panes.end() || pane->end != end) {
        pane = cell.panes.insert(pane, Pane{end, {}});
    }
    merge(pane->summary, one);
}

void drop_panes_before(Row& row, SetMs end) {
    for (Cell& cell : row.cells) {
        std::erase_if(cell.panes,
                      [&](const Pane& pane) { return pane.end + row.window.size <= end; });
    }
}

void drop_empty_cells(Row& row) {
    if (!row.covers_all_rule_functions || !has_window_values(row)) {
        std::erase_if(row.cells, [](const Cell& cell) {
            return !cell.condition_or_silence_since && cell.kept_value.count == 0 &&
                   cell.panes.empty();
        });
    }
}

bool is_from_edited_rule(const Row& row, const Observation& observation) {
    const auto is_new = [&](const Input& input) {
        return std::ranges::find(row.cells, input.cell, &Cell::id) == row.cells.end();
    };
    return row.covers_all_rule_functions && has_window_values(row) &&
           (observation.window.size == 0 || std::ranges::any_of(observation.inputs, is_new));
}

SetMs window_start_of(const DeferredRun& run, const Window& window) {
    return run.window_start.value_or(run.window_end - std::min(run.window_end, window.size));
}

}  // namespace causeway::keyed
