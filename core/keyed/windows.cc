// What key.h says of the windows of a row.
#include <algorithm>

#include "core/keyed/key.h"

namespace causeway::keyed {

SetMs moment_of(const Window& window, SetMs local) {
    const std::vector<Shift>& shifts = window.shifts;
    for (std::size_t i = 0; i < shifts.size(); ++i) {
        const SetMs time = std::max(shifts[i].from, local - std::min(local, shifts[i].offset));
        if (i + 1 == shifts.size() || time < shifts[i + 1].from) {
            return time;
        }
    }
    return local;
}

std::optional<SetMs> next_window_end(const Row& row) {
    if (row.window.hop == 0 || row.cells.empty() || row.cells[0].panes.empty()) {
        return std::nullopt;
    }
    return std::max(row.open_from, row.cells[0].panes.front().end);
}

Summary in_window(const Cell& cell, const Window& window, SetMs end) {
    Summary all;
    for (const Pane& pane : cell.panes) {
        if (pane.end <= end && pane.end + window.size > end) {
            merge(all, pane.summary);
        }
    }
    return all;
}

}  // namespace causeway::keyed
