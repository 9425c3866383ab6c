#include "core/keyed/key.h"

#include <algorithm>
#include <utility>

namespace causeway::keyed {
namespace {

// A recall asks once_per() a little after its own time, and must still find what was let through.
constexpr SetMs kOncePerKeptMs = 60'000;

bool is_of_window(Function function) { return function >= Function::kCount; }

bool is_blank(const Cell& cell) {
    return !cell.since && cell.held.count == 0 && cell.panes.empty();
}

bool remembers(const Row& row) { return !row.cells.empty() || !row.recent.empty(); }

// The end of the hop in which `time` lies.
SetMs end_of_hop(const Window& window, SetMs time) {
    return time - (time + window.offset) % window.hop + window.hop;
}

struct Timer {
    SetMs at = 0;
    std::size_t cell = 0;
};

std::optional<Timer> first_timer(const Row& row) {
    if (const auto end = next_window_end(row)) {
        return Timer{*end + row.window.late, 0};
    }
    std::optional<Timer> first;
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
        if (const auto at = timer_of(row.cells[i]); at && (!first || *at < first->at)) {
            first = Timer{*at, i};
        }
    }
    return first;
}

SetMs end_of_once_per(const Row& row) {
    return std::max(row.let_through_at + row.once_per + kOncePerKeptMs, row.once_per_kept_until);
}

SetMs next_due(const Row& row) {
    SetMs due = remembers(row) ? row.at + row.expire : ~SetMs{0};
    if (const auto timer = first_timer(row)) {
        due = std::min(due, timer->at);
    }
    if (row.once_per != 0) {
        due = std::min(due, end_of_once_per(row));
    }
    return std::max<SetMs>(due, 1);
}

Summary summary_of(const Input& input, SetMs time) {
    if (input.function == Function::kNumbers || input.function == Function::kSpread ||
        input.function == Function::kCounter) {
        return summary_of(input.number, input.function == Function::kSpread);
    }
    Summary one;
    one.count = 1;
    one.last = input.value;
    if (input.function == Function::kEnds) {
        one.first = input.value;
        one.first_at = one.last_at = time;
    }
    return one;
}

// Effect: the cell of a function without a window takes the input. Result: the function's flag.
bool feed(Cell& cell, const Input& input, SetMs at) {
    const bool lasted = cell.since && at - *cell.since >= cell.period;
    switch (cell.function) {
        case Function::kChanged: {
            const bool changed = cell.held.count == 0 ? input.flag : cell.held.last != input.value;
            cell.held = summary_of(input, at);
            return changed;
        }
        case Function::kPrevious:
            cell.held.count = 1;
            cell.held.first = std::exchange(cell.held.last, input.value);
            return false;
        case Function::kCounter:
            cell.held = summary_of(input.flag ? input.number : cell.held.sum + input.number, false);
            return false;
        case Function::kHeldFor:
        case Function::kEndedAfter:
            cell.since = input.flag ? std::optional(cell.since.value_or(at)) : std::nullopt;
            cell.fired = cell.fired && input.flag;
            return cell.function == Function::kEndedAfter && !input.flag && lasted;
        default:
            cell.since = at;
            return cell.function == Function::kBackAfter && lasted;
    }
}

void add_to_pane(Cell& cell, SetMs end, const Summary& one) {
    auto pane = std::lower_bound(cell.panes.begin(), cell.panes.end(), end,
                                 [](const Pane& other, SetMs time) { return other.end < time; });
    if (pane == cell.panes.end() || pane->end != end) {
        pane = cell.panes.insert(pane, Pane{end, {}});
    }
    merge(pane->summary, one);
}

// Effect: forgets the panes that are in no window which ends at `end` or later.
void drop_panes(Row& row, SetMs end) {
    for (Cell& cell : row.cells) {
        std::erase_if(cell.panes,
                      [&](const Pane& pane) { return pane.end + row.window.size <= end; });
    }
}

// One key, from its stored row to its Change.
class Turn {
public:
    Turn(std::string_view stored, const Name& name, std::string_view key, const Totals& totals)
        : name_(name),
          key_(key),
          totals_(totals),
          bytes_before_(stored.empty() ? 0 : key.size() + stored.size()) {
        if (stored.empty() || !decode(stored, row_)) {
            row_ = Row{};
        }
    }

    [[nodiscard]] SetMs last_message_at() const { return row_.at; }

    void pass_time(SetMs now) {
        for (auto timer = first_timer(row_); timer && timer->at <= now; timer = first_timer(row_)) {
            fire(*timer);
            row_.once_per_kept_until = row_.once_per == 0 ? 0 : now + kOncePerKeptMs;
        }
        if (remembers(row_) && row_.at + row_.expire <= now) {
            ++totals_.expired;
            row_.cells.clear();
            row_.recent.clear();
        }
        if (end_of_once_per(row_) <= now) {
            row_.once_per = row_.let_through_at = row_.once_per_kept_until = 0;
        }
    }

    void take(const Observation& observation, SetMs at) {
        if (is_repeated(observation) || is_late(observation, at)) {
            return;
        }
        match_cells(observation);
        Recall recall = recall_at(at, Occasion::kMessage);
        const bool runs = observation.window.size == 0 ? feed_cells(observation, recall)
                                                       : feed_window(observation, recall);
        const auto given = [](const Input& input) { return input.given; };
        const bool heard = std::any_of(observation.inputs.begin(), observation.inputs.end(), given);
        if (heard || observation.identity) {
            row_.at = at;
            row_.expire = observation.budget.expire;
        }
        if (heard) {
            row_.message = observation.message;
            row_.from_event = observation.from_event;
        }
        note_identity(observation);
        if (runs) {
            recall.message = observation.message;
            recall.from_event = observation.from_event;
            change_.recalls.push_back(std::move(recall));
        }
    }

    void ask_once_per(const Observation& observation) {
        if (row_.once_per != 0 && observation.at < row_.let_through_at + observation.once_per) {
            ++totals_.held_back;
        } else {
            row_.let_through_at = observation.at;
            change_.recalls.push_back(*observation.waiting);
            change_.recalls.back().let_through = true;
            change_.recalls.back().from_event = observation.from_event;
        }
        row_.once_per = observation.once_per;
    }

    void refuse(const Observation& observation, SetMs at) {
        ++totals_.refused;
        change_.recalls.push_back(recall_at(at, Occasion::kNoRoom));
        change_.recalls.back().from_event = observation.from_event;
        change_.recalls.back().message =
            observation.waiting ? observation.waiting->message : observation.message;
    }

    // Effect: `totals` are those after the change.
    Change finish(Totals& totals) {
        std::erase_if(row_.cells, is_blank);
        if (!first_timer(row_)) {
            row_.message = {};
            row_.from_event = false;
        }
        if (remembers(row_) || row_.once_per != 0) {
            encode(row_, change_.row);
            change_.due = next_due(row_);
            ++totals_.keys;
            totals_.bytes += key_.size() + change_.row.size();
        }
        totals_.keys -= bytes_before_ == 0 ? 0 : 1;
        totals_.bytes -= bytes_before_;
        totals = totals_;
        return std::move(change_);
    }

private:
    [[nodiscard]] Recall recall_at(SetMs at, Occasion occasion) const {
        Recall recall;
        recall.name = name_;
        recall.key = key_;
        recall.occasion = occasion;
        recall.at = at;
        return recall;
    }

    void fire(const Timer& timer) {
        ++totals_.timers;
        Recall& recall = change_.recalls.emplace_back(recall_at(timer.at, Occasion::kTimer));
        recall.cause = row_.cells[timer.cell].id;
        recall.message = row_.message;
        recall.from_event = row_.from_event;
        if (const auto end = next_window_end(row_)) {
            tell_window(*end, recall);
            row_.open_from = *end + row_.window.hop;
            drop_panes(row_, row_.open_from);
        } else {
            for (Cell& cell : row_.cells) {
                const bool due = timer_of(cell) == timer.at;
                recall.results.push_back({cell.id, due, cell.held});
                // previous() is the value before the message with which the rule runs.
                recall.results.back().summary.last = cell.held.first;
                cell.fired = cell.fired || due;
                cell.since =
                    due && cell.function == Function::kAbsentFor ? std::nullopt : cell.since;
            }
        }
        std::erase_if(row_.cells, is_blank);
    }

    void tell_window(SetMs end, Recall& recall) const {
        recall.window_end = end;
        for (const Cell& cell : row_.cells) {
            recall.results.push_back({cell.id, false, in_window(cell, row_.window, end)});
        }
    }

    bool is_repeated(const Observation& observation) {
        const bool repeated = std::find(row_.recent.begin(), row_.recent.end(),
                                        observation.identity) != row_.recent.end();
        totals_.repeated += repeated ? 1 : 0;
        return repeated;
    }

    void note_identity(const Observation& observation) {
        if (!observation.identity) {
            return;
        }
        if (row_.recent.size() == kRecentMax) {
            row_.recent.erase(row_.recent.begin());
        }
        row_.recent.push_back(*observation.identity);
    }

    // All its windows are closed, or its time lies further ahead than a message may be late.
    bool is_late(const Observation& observation, SetMs at) {
        const Window& window = observation.window;
        const SetMs time = observation.own_time.value_or(at);
        const bool late = window.hop != 0 &&
                          (time > at + std::max(window.late, window.hop) ||
                           end_of_hop(window, time) + window.size - window.hop + window.late <= at);
        totals_.late += late ? 1 : 0;
        return late;
    }

    // Closed windows stay so if only LATE has changed.
    [[nodiscard]] SetMs reopened_from(const Window& window) const {
        return window.hop == row_.window.hop && window.offset == row_.window.offset ? row_.open_from
                                                                                    : 0;
    }

    // Effect: the row has a cell for each input, in their order. Those of an earlier rule go.
    void match_cells(const Observation& observation) {
        std::vector<Cell> cells(observation.inputs.size());
        for (std::size_t i = 0; i < cells.size(); ++i) {
            const Input& input = observation.inputs[i];
            const auto kept = std::find_if(row_.cells.begin(), row_.cells.end(), [&](auto& cell) {
                return cell.id == input.cell && cell.function == input.function;
            });
            if (kept != row_.cells.end()) {
                cells[i] = std::exchange(*kept, Cell{});
            }
            cells[i].id = input.cell;
            cells[i].function = input.function;
            cells[i].period = input.period;
        }
        row_.cells = std::move(cells);
        row_.open_from = reopened_from(observation.window);
        row_.window = observation.window;
    }

    // Result: the rule is to run.
    bool feed_cells(const Observation& observation, Recall& recall) {
        bool runs = observation.always;
        for (std::size_t i = 0; i < row_.cells.size(); ++i) {
            Cell& cell = row_.cells[i];
            const Input& input = observation.inputs[i];
            Result& result = recall.results.emplace_back(Result{cell.id, false, {}});
            if (cell.function == Function::kPrevious) {
                result.summary = cell.held;
            }
            result.flag =
                input.given && !is_of_window(cell.function) && feed(cell, input, recall.at);
            if (cell.function == Function::kCounter) {
                result.summary = cell.held;
            }
            runs = runs || result.flag;
        }
        return runs;
    }

    // The first cell counts all messages, so it has every pane that another has.
    bool feed_window(const Observation& observation, Recall& recall) {
        const Window& window = row_.window;
        const SetMs at = recall.at;
        const SetMs time = observation.own_time.value_or(at);
        SetMs end = window.hop == 0 ? at : end_of_hop(window, time);
        if (window.hop == 0) {
            drop_panes(row_, at);
            if (!row_.cells.empty() && row_.cells[0].panes.size() >= kSlidingPanes) {
                const SetMs newest = row_.cells[0].panes.back().end;
                end = at - newest < window.size / kSlidingPanes ? newest : at;
            }
        } else if (at >= window.late) {
            row_.open_from = std::max(row_.open_from, end_of_hop(window, at - window.late));
        }
        for (std::size_t i = 0; i < row_.cells.size(); ++i) {
            if (const Input& input = observation.inputs[i]; input.given) {
                add_to_pane(row_.cells[i], end, summary_of(input, time));
            }
        }
        if (window.hop == 0) {
            tell_window(at, recall);
        }
        return window.hop == 0;
    }

    const Name& name_;
    std::string_view key_;
    Totals totals_;
    std::size_t bytes_before_;
    Row row_;
    Change change_;
};

// A key that is there may grow beyond the budget: to refuse its message would fire its timers.
bool fits(const Totals& before, const Totals& after, const Budget& budget) {
    if (after.keys > before.keys) {
        return after.keys <= budget.keys_max && after.bytes <= budget.bytes_max;
    }
    return after.bytes <= before.bytes || after.bytes / 2 <= budget.bytes_max;
}

}  // namespace

std::optional<SetMs> timer_of(const Cell& cell) {
    const bool waits = cell.function == Function::kHeldFor || cell.function == Function::kAbsentFor;
    return waits && cell.since && !cell.fired ? std::optional(*cell.since + cell.period)
                                              : std::nullopt;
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

Change observe(std::string_view row, const Observation& observation, SetMs now, Totals& totals) {
    Turn turn(row, observation.name, observation.key, totals);
    const SetMs at = std::max({observation.at, now, turn.last_message_at()});
    if (observation.waiting) {
        turn.ask_once_per(observation);
    } else {
        turn.pass_time(at);
        turn.take(observation, at);
    }
    Totals after;
    Change change = turn.finish(after);
    if (change.row.size() <= kRowBytesMax && fits(totals, after, observation.budget)) {
        totals = after;
        return change;
    }
    Turn refusal(row, observation.name, observation.key, totals);
    refusal.pass_time(at);
    refusal.refuse(observation, at);
    return refusal.finish(totals);
}

Change advance(std::string_view row, const Name& name, std::string_view key, SetMs now,
               Totals& totals) {
    Turn turn(row, name, key, totals);
    turn.pass_time(now);
    return turn.finish(totals);
}

}  // namespace causeway::keyed
