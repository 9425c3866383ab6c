#include "core/keyed/key.h"

#include <algorithm>
#include <utility>

#include "core/keyed/catalog.h"
#include "core/keyed/panes.h"
#include "core/keyed/row_dates.h"

namespace causeway::keyed {
namespace {

// A deferred run calls once_per() a little late, so the time at which a run last passed once_per()
// is kept this much longer.
constexpr SetMs kOncePerKeptMs = 60'000;
// The own time of a message without a window may be at most this far in the future.
constexpr SetMs kAheadMaxMs = 3'600'000;
// A lookup renews a catalog's expiry only this often, since that rewrites the whole row.
constexpr SetMs kCatalogUseMs = 86'400'000;

bool is_window_function(Function function) { return function >= Function::kCount; }

bool has_state(const Row& row) {
    return !row.cells.empty() || !row.recent_ids_for_deduplication.empty() || row.event_time;
}

bool is_catalog_input(const Observation& observation) {
    return !observation.inputs.empty() && observation.inputs[0].function == Function::kCatalog;
}

// Returns when the period of a held_for() or absent_for() ends; nullopt if none is running.
std::optional<SetMs> end_of_period(const Cell& cell) {
    const bool waits = cell.function == Function::kHeldFor || cell.function == Function::kAbsentFor;
    return waits && cell.condition_or_silence_since && !cell.has_fired
               ? std::optional(*cell.condition_or_silence_since + cell.period)
               : std::nullopt;
}

// Converts a key's event time to the set's time. After the key's last message, event time pauses
// for the rule's LATE period, and then runs with the clock.
SetMs set_time_of(const Row& row, SetMs time) {
    return row.event_time
               ? row.last_message_at + row.window.late + time - std::min(time, *row.event_time)
               : time;
}

struct Timer {
    SetMs at = 0;
    std::size_t cell = 0;
    SetMs period_end = 0;
};

std::optional<Timer> first_timer(const Row& row) {
    if (const auto end = next_window_end(row)) {
        return Timer{date_of_zone_local_time(row.window, *end) + row.window.late, 0, 0};
    }
    std::optional<Timer> first;
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
        const auto end = end_of_period(row.cells[i]);
        if (end && (!first || *end < first->period_end)) {
            first = Timer{set_time_of(row, *end), i, *end};
        }
    }
    return first;
}

SetMs end_of_once_per(const Row& row) {
    return std::max(row.once_per_passed_at + row.once_per + kOncePerKeptMs,
                    row.once_per_kept_until);
}

SetMs next_due(const Row& row, SetMs expires_at) {
    SetMs due = has_state(row) ? expires_at : ~SetMs{0};
    if (const auto timer = first_timer(row)) {
        due = std::min(due, timer->at);
    }
    if (row.once_per != 0) {
        due = std::min(due, end_of_once_per(row));
    }
    return std::max<SetMs>(due, 1);
}

Summary summary_of(const Input& input, SetMs time) {
    if (input.function == Function::kNumericAggregates ||
        input.function == Function::kPercentiles || input.function == Function::kCounter) {
        return summary_of(input.number, input.function == Function::kPercentiles);
    }
    Summary one;
    one.count = 1;
    one.last = input.value;
    if (input.function == Function::kFirstAndLast) {
        one.first = input.value;
        one.first_at = one.last_at = time;
    }
    return one;
}

// Applies the input to the cell of a function without a window. Returns the function's flag.
bool update_cell(Cell& cell, const Input& input, SetMs at) {
    const bool lasted = cell.condition_or_silence_since &&
                        (cell.has_fired || at - *cell.condition_or_silence_since >= cell.period);
    switch (cell.function) {
        case Function::kChanged: {
            const bool changed =
                cell.kept_value.count == 0 ? input.flag : cell.kept_value.last != input.value;
            cell.kept_value = summary_of(input, at);
            return changed;
        }
        case Function::kPrevious:
            cell.kept_value.count = 1;
            cell.kept_value.first = std::exchange(cell.kept_value.last, input.value);
            return false;
        case Function::kCounter:
            cell.kept_value =
                summary_of(input.flag ? input.number : cell.kept_value.sum + input.number, false);
            return false;
        case Function::kHeldFor:
        case Function::kEndedAfter:
            cell.condition_or_silence_since =
                input.flag ? std::optional(cell.condition_or_silence_since.value_or(at))
                           : std::nullopt;
            cell.has_fired = cell.has_fired && input.flag;
            return cell.function == Function::kEndedAfter && !input.flag && lasted;
        default:
            cell.condition_or_silence_since = at;
            cell.has_fired = false;
            return cell.function == Function::kBackAfter && lasted;
    }
}

// Decodes the row of one key, applies a message or timers to it, and produces the Change.
class KeyUpdate {
public:
    KeyUpdate(std::string_view stored, const Name& name, std::string_view key, const Totals& totals,
              const Calendar& calendar)
        : calendar_(calendar),
          name_(name),
          key_(key),
          totals_(totals),
          bytes_before_(stored.empty() ? 0 : key.size() + stored.size()) {
        if (stored.empty() || !decode(stored, row_)) {
            row_ = Row{};
        }
        stored_at_ = row_.last_message_at;
        to_dates(row_, calendar);
    }

    [[nodiscard]] SetMs last_message_at() const { return row_.last_message_at; }

    void run_due_timers(SetMs now) {
        close_windows_ahead(now);
        for (auto timer = first_timer(row_); timer && timer->at <= now; timer = first_timer(row_)) {
            fire_timer(*timer);
            row_.once_per_kept_until = row_.once_per == 0 ? 0 : now + kOncePerKeptMs;
        }
        if (has_state(row_) && expires_at() <= now) {
            ++totals_.expired;
            row_.cells.clear();
            row_.recent_ids_for_deduplication.clear();
            row_.event_time.reset();
        }
        if (end_of_once_per(row_) <= now) {
            row_.once_per = row_.once_per_passed_at = row_.once_per_kept_until = 0;
        }
    }

    void apply_message(const Observation& observation, SetMs at) {
        if (is_repeated(observation) || is_late(observation, at)) {
            return;
        }
        const auto event_time =
            observation.window.size == 0 ? observation.event_time : std::nullopt;
        if (event_time) {
            run_own_time_timers(*event_time, at);
        }
        if (observation.rule_edit_closes_windows && is_from_edited_rule(row_, observation)) {
            close_windows_for_edit(observation, at);
        }
        const SetMs kept_period = match_cells(observation);
        DeferredRun run = make_run(at, Occasion::kMessage);
        const bool runs = observation.window.size == 0 ? update_cells(observation, run)
                                                       : add_to_window(observation, run);
        const auto given = [](const Input& input) { return input.has_argument; };
        const bool has_input =
            std::any_of(observation.inputs.begin(), observation.inputs.end(), given);
        if (has_input || observation.identity) {
            record_message_time(at, observation.budget.key_expiry_ms + kept_period);
            row_.event_time = event_time;
        }
        if (has_input) {
            row_.message = observation.message;
            row_.from_event = observation.from_event;
        }
        record_identity(observation);
        if (runs) {
            run.message = observation.message;
            run.from_event = observation.from_event;
            change_.deferred_runs.push_back(std::move(run));
        }
    }

    void apply_catalog(const Observation& observation, SetMs at) {
        const Input& input = observation.inputs[0];
        if (input.flag || at - row_.last_message_at >= kCatalogUseMs) {
            record_message_time(at, observation.budget.key_expiry_ms);
        }
        if (input.flag) {
            row_.cells.assign(input.value.empty() ? 0 : 1, Cell{});
            for (Cell& cell : row_.cells) {
                cell.function = Function::kCatalog;
                cell.kept_value = summary_of(input, at);
            }
            return;
        }
        Result& result =
            defer_message_run(observation, at, Occasion::kMessage).results.emplace_back();
        result.cell = input.cell;
        if (!row_.cells.empty()) {
            result.summary.last = id_map_with_only_ids(row_.cells[0].kept_value.last, input.value);
        }
    }

    void apply_once_per(const Observation& observation) {
        if (row_.once_per != 0 && observation.at < row_.once_per_passed_at + observation.once_per) {
            ++totals_.suppressed_by_once_per;
        } else {
            row_.once_per_passed_at = observation.at;
            change_.deferred_runs.push_back(*observation.run_awaiting_once_per);
            change_.deferred_runs.back().let_through = true;
            change_.deferred_runs.back().from_event = observation.from_event;
        }
        row_.once_per = observation.once_per;
    }

    void refuse(const Observation& observation, SetMs at) {
        ++totals_.refused;
        if (is_catalog_input(observation)) {
            row_.cells.clear();  // An outdated catalog would give wrong answers.
        } else {
            defer_message_run(observation, at, Occasion::kOverBudget);
        }
    }

    // Returns the new row and the deferred runs, and updates `totals`.
    Change finish(Totals& totals) {
        drop_empty_cells(row_);
        if (!first_timer(row_)) {
            row_.message = {};
            row_.from_event = false;
        }
        if (has_state(row_) || row_.once_per != 0) {
            const SetMs due = next_due(row_, expires_at()) - calendar_.offset();
            change_.due = static_cast<std::int64_t>(due) > 0 ? due : 1;
            to_set_times(row_, stored_at_, calendar_);
            encode(row_, change_.row);
            ++totals_.keys;
            totals_.bytes += key_.size() + change_.row.size();
        }
        totals_.keys -= bytes_before_ == 0 ? 0 : 1;
        totals_.bytes -= bytes_before_;
        totals = totals_;
        return std::move(change_);
    }

private:
    void record_message_time(SetMs at, SetMs expire) {
        row_.last_message_at = at;
        row_.key_expiry_ms = expire;
        stored_at_ = at - calendar_.offset();
    }

    // Returns when the key expires. Windows that wait out a backward clock step delay that.
    [[nodiscard]] SetMs expires_at() const {
        const SetMs end =
            calendar_.end_of(stored_at_, stored_at_ + row_.key_expiry_ms) + calendar_.offset();
        return row_.window.hop == 0 ? end
                                    : std::max(end, calendar_.repeats_until() + row_.key_expiry_ms);
    }

    // Returns the time for windows. It pauses after a backward clock step, so none reopens.
    [[nodiscard]] SetMs window_time(SetMs at) const {
        return std::max(at, calendar_.repeats_until());
    }

    // After a long backward clock step, closes the windows that now lie in the future.
    void close_windows_ahead(SetMs now) {
        const Window& window = row_.window;
        if (calendar_.changes.empty() || window.hop == 0) {
            return;
        }
        const SetMs reach = end_of_hop(window, window_time(now) + window.late) + 2 * window.hop;
        const SetMs last = has_window_values(row_) ? row_.cells[0].panes.back().end : 0;
        if (std::max(row_.first_open_window_end, last) <= reach) {
            return;
        }
        while (next_window_end(row_)) {
            fire_timer({now, 0, 0});
        }
        row_.first_open_window_end = 0;
    }

    // Closes the open windows now, because their rule was edited. The new rule gets the rest of
    // their time. Windows by the messages' own time cannot be cut, and keep their bounds.
    void close_windows_for_edit(const Observation& observation, SetMs at) {
        const SetMs first_open_window_end = row_.first_open_window_end;
        while (next_window_end(row_)) {
            fire_timer({at, 0, 0});
            if (DeferredRun& part = change_.deferred_runs.back(); row_.window.late == 0) {
                part.window_start = window_start_of(part, row_.window);
                part.window_end = std::max(*part.window_start, std::min(part.window_end, at));
            }
        }
        row_.cells.clear();
        row_.first_open_window_end = first_open_window_end;
        row_.rule_edited_at = observation.event_time ? 0 : at;
    }

    [[nodiscard]] DeferredRun make_run(SetMs at, Occasion occasion) const {
        DeferredRun run;
        run.name = name_;
        run.key = key_;
        run.occasion = occasion;
        run.at = at;
        return run;
    }

    DeferredRun& defer_message_run(const Observation& observation, SetMs at, Occasion occasion) {
        DeferredRun& run = change_.deferred_runs.emplace_back(make_run(at, occasion));
        run.from_event = observation.from_event;
        run.message = observation.run_awaiting_once_per ? observation.run_awaiting_once_per->message
                                                        : observation.message;
        run.payload = observation.payload;
        return run;
    }

    // Fires the timers that are due, by the key's own time, before a message of that time.
    void run_own_time_timers(SetMs time, SetMs at) {
        if (!row_.event_time) {
            return;
        }
        for (auto timer = first_timer(row_); timer && timer->period_end <= time;
             timer = first_timer(row_)) {
            fire_timer({at, timer->cell, timer->period_end});
        }
        // Once a timer has fired, the end of its condition must be reported too, even if delayed
        // messages show that the timer should not have fired.
        for (Cell& cell : row_.cells) {
            const bool ends =
                cell.function == Function::kEndedAfter || cell.function == Function::kBackAfter;
            if (ends && cell.condition_or_silence_since &&
                set_time_of(row_, *cell.condition_or_silence_since + cell.period) <= at) {
                cell.has_fired = true;
            }
        }
    }

    void fire_timer(const Timer& timer) {
        ++totals_.fired_timers;
        DeferredRun& run = change_.deferred_runs.emplace_back(make_run(timer.at, Occasion::kTimer));
        run.cause = row_.cells[timer.cell].id;
        run.message = row_.message;
        run.from_event = row_.from_event;
        if (const auto end = next_window_end(row_)) {
            fill_window_results(*end, run);
            row_.first_open_window_end = *end + row_.window.hop;
            drop_panes_before(row_, row_.first_open_window_end);
        } else {
            for (Cell& cell : row_.cells) {
                const bool due = end_of_period(cell) == timer.period_end;
                run.results.push_back({cell.id, due, cell.kept_value});
                // previous() is the value before the message with which the rule runs.
                run.results.back().summary.last = cell.kept_value.first;
                cell.has_fired = cell.has_fired || due;
                cell.condition_or_silence_since = due && cell.function == Function::kAbsentFor
                                                      ? std::nullopt
                                                      : cell.condition_or_silence_since;
            }
        }
        drop_empty_cells(row_);
    }

    void fill_window_results(SetMs end, DeferredRun& run) const {
        run.window_end = date_of_zone_local_time(row_.window, end);
        if (!row_.window.shifts.empty()) {
            run.window_start =
                date_of_zone_local_time(row_.window, end - std::min(end, row_.window.size));
        }
        if (row_.rule_edited_at > window_start_of(run, row_.window) &&
            row_.rule_edited_at <= run.window_end) {
            run.window_start = row_.rule_edited_at;
        }
        run.covers_all_rule_functions = row_.covers_all_rule_functions;
        for (const Cell& cell : row_.cells) {
            run.results.push_back({cell.id, false, window_summary(cell, row_.window, end)});
        }
    }

    bool is_repeated(const Observation& observation) {
        const bool repeated =
            std::find(row_.recent_ids_for_deduplication.begin(),
                      row_.recent_ids_for_deduplication.end(),
                      observation.identity) != row_.recent_ids_for_deduplication.end();
        totals_.repeated += repeated ? 1 : 0;
        return repeated;
    }

    void record_identity(const Observation& observation) {
        if (!observation.identity) {
            return;
        }
        if (row_.recent_ids_for_deduplication.size() == kRecentMessageIdsMax) {
            row_.recent_ids_for_deduplication.erase(row_.recent_ids_for_deduplication.begin());
        }
        row_.recent_ids_for_deduplication.push_back(*observation.identity);
    }

    // Returns whether the message missed all its windows, precedes the key's last message, or lies
    // in the future. May add a kLate run, also if the message missed only some of its windows.
    bool is_late(const Observation& observation, SetMs at) {
        if (!observation.event_time) {
            return false;
        }
        const Window& window = observation.window;
        const SetMs time = *observation.event_time;
        const SetMs now = window.hop == 0 ? at : window_time(at);
        bool late = time > now + std::max(window.late, window.hop == 0 ? kAheadMaxMs : window.hop);
        SetMs missed = 0;
        if (!late && window.hop == 0) {
            late = time < row_.event_time.value_or(0);
            missed = late ? row_.event_time.value_or(0) : 0;
        } else if (!late) {
            const SetMs first = end_of_hop(window, time);
            // Only a rule that runs for late messages looks at windows that closed too long ago for
            // a longer LATE period to reopen them.
            const SetMs open =
                std::max(now < window.late ? 0 : end_of_hop(window, now - window.late),
                         observation.runs_rule_if_late ? first_open_end(window) : 0);
            late = first + window.size <= open;
            missed = first >= open ? 0
                                   : date_of_zone_local_time(
                                         window, std::min(first + window.size, open) - window.hop);
        }
        totals_.late += late ? 1 : 0;
        if (observation.runs_rule_if_late && (late || missed != 0)) {
            DeferredRun& run = defer_message_run(observation, at, Occasion::kLate);
            run.cause = time;
            run.window_end = missed;
            run.let_through = !late;
        }
        return late;
    }

    // Returns the end of the first open window. Closed windows stay closed if only LATE changed.
    [[nodiscard]] SetMs first_open_end(const Window& window) const {
        const bool same = window.hop == row_.window.hop && window.offset == row_.window.offset &&
                          window.shifts.empty() == row_.window.shifts.empty();
        return same ? row_.first_open_window_end : 0;
    }

    // Gives the row one cell for each input, in order, and drops those of an earlier rule. Returns
    // the longest period that a cell keeps because its input names none.
    SetMs match_cells(const Observation& observation) {
        SetMs kept_period = 0;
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
            if (input.period != 0) {
                cells[i].period = input.period;
            } else {
                kept_period = std::max(kept_period, cells[i].period);
            }
        }
        row_.cells = std::move(cells);
        row_.covers_all_rule_functions =
            observation.rule_edit_closes_windows && observation.window.size != 0;
        row_.first_open_window_end = first_open_end(observation.window);
        // A message without an event time leaves the stored LATE period unchanged.
        const SetMs late = row_.window.late;
        row_.window = observation.window;
        if (row_.window.size == 0 && !observation.event_time) {
            row_.window.late = late;
        }
        return kept_period;
    }

    // Updates the cells of the functions without a window. Returns whether the rule must run.
    bool update_cells(const Observation& observation, DeferredRun& run) {
        bool runs = observation.runs_rule_for_every_message;
        for (std::size_t i = 0; i < row_.cells.size(); ++i) {
            Cell& cell = row_.cells[i];
            const Input& input = observation.inputs[i];
            Result& result = run.results.emplace_back(Result{cell.id, false, {}});
            if (cell.function == Function::kPrevious) {
                result.summary = cell.kept_value;
            }
            result.flag = input.has_argument && !is_window_function(cell.function) &&
                          update_cell(cell, input, observation.event_time.value_or(run.at));
            if (cell.function == Function::kCounter) {
                result.summary = cell.kept_value;
            }
            runs = runs || result.flag;
        }
        return runs;
    }

    // Adds the message to its pane in each cell. Returns whether the rule must run now.
    bool add_to_window(const Observation& observation, DeferredRun& run) {
        const Window& window = row_.window;
        const SetMs at = window.hop == 0 ? run.at : window_time(run.at);
        const SetMs time = observation.event_time.value_or(at);
        SetMs end = window.hop == 0 ? at : end_of_hop(window, time);
        if (window.hop == 0) {
            drop_panes_before(row_, at);
            if (!row_.cells.empty() && row_.cells[0].panes.size() >= kSlidingPanesMax) {
                const SetMs newest = row_.cells[0].panes.back().end;
                end = at - newest < window.size / kSlidingPanesMax ? newest : at;
            }
        } else if (at >= window.late) {
            row_.first_open_window_end =
                std::max(row_.first_open_window_end, end_of_hop(window, at - window.late));
        }
        for (std::size_t i = 0; i < row_.cells.size(); ++i) {
            if (const Input& input = observation.inputs[i]; input.has_argument) {
                add_to_pane(row_.cells[i], end, summary_of(input, time));
            }
        }
        if (window.hop == 0) {
            fill_window_results(at, run);
        }
        return window.hop == 0;
    }

    const Calendar& calendar_;
    const Name& name_;
    std::string_view key_;
    Totals totals_;
    std::size_t bytes_before_;
    Row row_;
    SetMs stored_at_ = 0;  // the set time of its last message
    Change change_;
};

// Returns whether a change fits the rule's budget. An existing key may exceed the budget, since
// refusing its messages would make its timers fire.
bool fits_budget(const Totals& before, const Totals& after, const Budget& budget) {
    if (after.keys > before.keys) {
        return after.keys <= budget.keys_max && after.bytes <= budget.bytes_max;
    }
    return after.bytes <= before.bytes || after.bytes / 2 <= budget.bytes_max;
}

}  // namespace

std::optional<SetMs> timer_due_at(const Row& row, const Cell& cell) {
    const auto end = end_of_period(cell);
    return end ? std::optional(set_time_of(row, *end)) : std::nullopt;
}

Change observe(std::string_view row, const Observation& observation, SetMs now, Totals& totals,
               const Calendar& calendar) {
    KeyUpdate update(row, observation.name, observation.key, totals, calendar);
    const SetMs at = std::max({observation.at, now + calendar.offset(), update.last_message_at()});
    if (observation.run_awaiting_once_per) {
        update.apply_once_per(observation);
    } else if (is_catalog_input(observation)) {
        update.run_due_timers(at);
        update.apply_catalog(observation, at);
    } else {
        update.run_due_timers(at);
        update.apply_message(observation, at);
    }
    Totals after;
    Change change = update.finish(after);
    if (change.row.size() <= kRowBytesMax && fits_budget(totals, after, observation.budget)) {
        totals = after;
        return change;
    }
    KeyUpdate refusal(row, observation.name, observation.key, totals, calendar);
    refusal.run_due_timers(at);
    refusal.refuse(observation, at);
    return refusal.finish(totals);
}

Change advance(std::string_view row, const Name& name, std::string_view key, SetMs now,
               Totals& totals, const Calendar& calendar) {
    KeyUpdate update(row, name, key, totals, calendar);
    update.run_due_timers(now + calendar.offset());
    return update.finish(totals);
}

}  // namespace causeway::keyed
