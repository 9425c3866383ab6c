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

bool is_window_function(StatefulFunction function) { return function >= StatefulFunction::kCount; }

// Returns when the period of a held_for() or absent_for() ends; nullopt if none is running.
std::optional<SetMs> end_of_period(const FunctionState& state) {
    const bool waits = state.function == StatefulFunction::kHeldFor ||
                       state.function == StatefulFunction::kAbsentFor;
    return waits && state.condition_or_silence_since && !state.has_fired
               ? std::optional(*state.condition_or_silence_since + state.period)
               : std::nullopt;
}

// Converts a key's event time to the set's time. After the key's last message, event time pauses
// for the rule's LATE period, and then runs with the clock.
SetMs set_time_of(const KeyState& row, SetMs time) {
    return row.event_time ? row.last_message_at + row.window.allowed_lateness + time -
                                std::min(time, *row.event_time)
                          : time;
}

struct Timer {
    SetMs at = 0;
    std::size_t function_index = 0;
    SetMs period_end = 0;
};

std::optional<Timer> first_timer(const KeyState& row) {
    if (const auto end = next_window_end(row)) {
        return Timer{date_of_zone_local_time(row.window, *end) + row.window.allowed_lateness, 0, 0};
    }
    std::optional<Timer> first;
    for (std::size_t i = 0; i < row.functions.size(); ++i) {
        const auto end = end_of_period(row.functions[i]);
        if (end && (!first || *end < first->period_end)) {
            first = Timer{set_time_of(row, *end), i, *end};
        }
    }
    return first;
}

SetMs end_of_once_per(const KeyState& row) {
    return std::max(row.once_per_passed_at + row.once_per_period + kOncePerKeptMs,
                    row.once_per_kept_until);
}

SetMs next_due(const KeyState& row, SetMs expires_at) {
    SetMs due = row.has_state() ? expires_at : ~SetMs{0};
    if (const auto timer = first_timer(row)) {
        due = std::min(due, timer->at);
    }
    if (row.once_per_period != 0) {
        due = std::min(due, end_of_once_per(row));
    }
    return std::max<SetMs>(due, 1);
}

ValueSummary summary_of(const FunctionArguments& input, SetMs time) {
    if (input.function == StatefulFunction::kNumericAggregates ||
        input.function == StatefulFunction::kPercentiles ||
        input.function == StatefulFunction::kCounter) {
        return summary_of(input.number, input.function == StatefulFunction::kPercentiles);
    }
    ValueSummary one;
    one.count = 1;
    one.last = input.value;
    if (input.function == StatefulFunction::kFirstAndLast) {
        one.first = input.value;
        one.first_at = one.last_at = time;
    }
    return one;
}

// Applies the arguments to a function without a window, and returns its boolean value.
bool update_function(FunctionState& state, const FunctionArguments& input, SetMs at) {
    std::optional<SetMs>& since = state.condition_or_silence_since;
    ValueSummary& kept = state.kept_value;
    const bool lasted = since && (state.has_fired || at - *since >= state.period);
    switch (state.function) {
        case StatefulFunction::kChanged: {
            const bool changed = kept.count == 0 ? input.condition : kept.last != input.value;
            kept = summary_of(input, at);
            return changed;
        }
        case StatefulFunction::kPrevious:
            kept.count = 1;
            kept.first = std::exchange(kept.last, input.value);
            return false;
        case StatefulFunction::kCounter:
            kept = summary_of(input.condition ? input.number : kept.sum + input.number, false);
            return false;
        case StatefulFunction::kHeldFor:
        case StatefulFunction::kEndedAfter:
            since = input.condition ? std::optional(since.value_or(at)) : std::nullopt;
            state.has_fired = state.has_fired && input.condition;
            return state.function == StatefulFunction::kEndedAfter && !input.condition && lasted;
        default:
            since = at;
            state.has_fired = false;
            return state.function == StatefulFunction::kBackAfter && lasted;
    }
}

// Decodes the row of one key, applies a message or timers to it, and produces a KeyChange.
class KeyUpdate {
public:
    KeyUpdate(std::string_view stored, const RuleStateName& name, std::string_view key,
              const RuleStateTotals& totals, const Calendar& calendar)
        : calendar_(calendar),
          name_(name),
          key_(key),
          totals_(totals),
          bytes_before_(stored.empty() ? 0 : key.size() + stored.size()) {
        if (stored.empty() || !decode(stored, row_)) {
            row_ = KeyState{};
        }
        stored_at_ = row_.last_message_at;
        to_dates(row_, calendar);
    }

    [[nodiscard]] SetMs last_message_at() const { return row_.last_message_at; }

    void run_due_timers(SetMs now) {
        close_windows_ahead(now);
        for (auto timer = first_timer(row_); timer && timer->at <= now; timer = first_timer(row_)) {
            fire_timer(*timer);
            row_.once_per_kept_until = row_.once_per_period == 0 ? 0 : now + kOncePerKeptMs;
        }
        if (row_.has_state() && expires_at() <= now) {
            ++totals_.expired_keys;
            row_.functions.clear();
            row_.recent_ids_for_deduplication.clear();
            row_.event_time.reset();
        }
        if (end_of_once_per(row_) <= now) {
            row_.once_per_period = row_.once_per_passed_at = row_.once_per_kept_until = 0;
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
        const SetMs kept_period = match_functions(observation);
        DeferredRun run = make_run(at, RunTrigger::kMessage);
        const bool runs = observation.window.size == 0 ? update_functions(observation, run)
                                                       : add_to_window(observation, run);
        const bool has_input =
            std::ranges::any_of(observation.inputs, &FunctionArguments::has_argument);
        if (has_input || observation.deduplication_id) {
            record_message_time(at, observation.budget.key_expiry_ms + kept_period);
            row_.event_time = event_time;
        }
        if (has_input) {
            row_.message = observation.message;
            row_.from_event = observation.from_event;
        }
        record_deduplication_id(observation);
        if (runs) {
            run.message = observation.message;
            run.from_event = observation.from_event;
            change_.deferred_runs.push_back(std::move(run));
        }
    }

    void apply_catalog(const Observation& observation, SetMs at) {
        const FunctionArguments& input = observation.inputs[0];
        if (input.condition || at - row_.last_message_at >= kCatalogUseMs) {
            record_message_time(at, observation.budget.key_expiry_ms);
        }
        if (input.condition) {
            row_.functions.assign(input.value.empty() ? 0 : 1, FunctionState{});
            for (FunctionState& state : row_.functions) {
                state.function = StatefulFunction::kCatalog;
                state.kept_value = summary_of(input, at);
            }
            return;
        }
        FunctionResult& result =
            defer_message_run(observation, at, RunTrigger::kMessage).results.emplace_back();
        result.function_id = input.function_id;
        if (!row_.functions.empty()) {
            result.summary.last =
                id_map_with_only_ids(row_.functions[0].kept_value.last, input.value);
        }
    }

    void apply_once_per(const Observation& observation) {
        if (row_.once_per_period != 0 &&
            observation.at < row_.once_per_passed_at + observation.once_per_period) {
            ++totals_.suppressed_by_once_per;
        } else {
            row_.once_per_passed_at = observation.at;
            change_.deferred_runs.push_back(*observation.run_awaiting_once_per);
            change_.deferred_runs.back().passed_once_per_or_window = true;
            change_.deferred_runs.back().from_event = observation.from_event;
        }
        row_.once_per_period = observation.once_per_period;
    }

    void refuse(const Observation& observation, SetMs at) {
        ++totals_.refused_messages;
        if (observation.is_for_catalog()) {
            row_.functions.clear();  // An outdated catalog would give wrong answers.
        } else {
            defer_message_run(observation, at, RunTrigger::kOverBudget);
        }
    }

    // Returns the new row and the deferred runs, and updates `totals`.
    KeyChange finish(RuleStateTotals& totals) {
        drop_empty_functions(row_);
        if (!first_timer(row_)) {
            row_.message = {};
            row_.from_event = false;
        }
        if (row_.has_state() || row_.once_per_period != 0) {
            const SetMs due = next_due(row_, expires_at()) - calendar_.offset();
            change_.next_due_at = static_cast<std::int64_t>(due) > 0 ? due : 1;
            to_set_times(row_, stored_at_, calendar_);
            encode(row_, change_.encoded_state);
            ++totals_.keys;
            totals_.bytes += key_.size() + change_.encoded_state.size();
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
        const SetMs reach =
            end_of_hop(window, window_time(now) + window.allowed_lateness) + 2 * window.hop;
        const SetMs last = has_window_values(row_) ? row_.functions[0].panes.back().end : 0;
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
            if (DeferredRun& part = change_.deferred_runs.back();
                row_.window.allowed_lateness == 0) {
                part.window_start = window_start_of(part, row_.window);
                part.window_end = std::max(*part.window_start, std::min(part.window_end, at));
            }
        }
        row_.functions.clear();
        row_.first_open_window_end = first_open_window_end;
        row_.rule_edited_at = observation.event_time ? 0 : at;
    }

    [[nodiscard]] DeferredRun make_run(SetMs at, RunTrigger trigger) const {
        DeferredRun run;
        run.name = name_;
        run.key = key_;
        run.trigger = trigger;
        run.at = at;
        return run;
    }

    DeferredRun& defer_message_run(const Observation& observation, SetMs at, RunTrigger trigger) {
        DeferredRun& run = change_.deferred_runs.emplace_back(make_run(at, trigger));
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
            fire_timer({at, timer->function_index, timer->period_end});
        }
        // Once a timer has fired, the end of its condition must be reported too, even if delayed
        // messages show that the timer should not have fired.
        for (FunctionState& state : row_.functions) {
            const bool ends = state.function == StatefulFunction::kEndedAfter ||
                              state.function == StatefulFunction::kBackAfter;
            if (ends && state.condition_or_silence_since &&
                set_time_of(row_, *state.condition_or_silence_since + state.period) <= at) {
                state.has_fired = true;
            }
        }
    }

    void fire_timer(const Timer& timer) {
        ++totals_.fired_timers;
        DeferredRun& run =
            change_.deferred_runs.emplace_back(make_run(timer.at, RunTrigger::kTimer));
        run.timer_function_or_event_time = row_.functions[timer.function_index].id;
        run.message = row_.message;
        run.from_event = row_.from_event;
        if (const auto end = next_window_end(row_)) {
            fill_window_results(*end, run);
            row_.first_open_window_end = *end + row_.window.hop;
            drop_panes_before(row_, row_.first_open_window_end);
        } else {
            for (FunctionState& state : row_.functions) {
                const bool due = end_of_period(state) == timer.period_end;
                run.results.push_back({state.id, due, state.kept_value});
                // previous() is the value before the message with which the rule runs.
                run.results.back().summary.last = state.kept_value.first;
                state.has_fired = state.has_fired || due;
                if (due && state.function == StatefulFunction::kAbsentFor) {
                    state.condition_or_silence_since.reset();
                }
            }
        }
        drop_empty_functions(row_);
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
        for (const FunctionState& state : row_.functions) {
            run.results.push_back({state.id, false, window_summary(state, row_.window, end)});
        }
    }

    bool is_repeated(const Observation& observation) {
        const auto& recent = row_.recent_ids_for_deduplication;
        const bool repeated =
            std::find(recent.begin(), recent.end(), observation.deduplication_id) != recent.end();
        totals_.duplicate_messages += repeated ? 1 : 0;
        return repeated;
    }

    void record_deduplication_id(const Observation& observation) {
        if (!observation.deduplication_id) {
            return;
        }
        auto& recent = row_.recent_ids_for_deduplication;
        if (recent.size() == kRecentMessageIdsMax) {
            recent.erase(recent.begin());
        }
        recent.push_back(*observation.deduplication_id);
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
        const SetMs lateness = window.allowed_lateness;
        bool late = time > now + std::max(lateness, window.hop == 0 ? kAheadMaxMs : window.hop);
        SetMs missed = 0;
        if (!late && window.hop == 0) {
            late = time < row_.event_time.value_or(0);
            missed = late ? row_.event_time.value_or(0) : 0;
        } else if (!late) {
            const SetMs first = end_of_hop(window, time);
            // Only a rule that runs for late messages looks at windows that closed too long ago for
            // a longer LATE period to reopen them.
            const SetMs open = std::max(now < lateness ? 0 : end_of_hop(window, now - lateness),
                                        observation.runs_rule_if_late ? first_open_end(window) : 0);
            late = first + window.size <= open;
            missed = first >= open ? 0
                                   : date_of_zone_local_time(
                                         window, std::min(first + window.size, open) - window.hop);
        }
        totals_.late_messages += late ? 1 : 0;
        if (observation.runs_rule_if_late && (late || missed != 0)) {
            DeferredRun& run = defer_message_run(observation, at, RunTrigger::kLate);
            run.timer_function_or_event_time = time;
            run.window_end = missed;
            run.passed_once_per_or_window = !late;
        }
        return late;
    }

    // Returns the end of the first open window. Closed windows stay closed if only LATE changed.
    [[nodiscard]] SetMs first_open_end(const Window& window) const {
        const bool same = window.hop == row_.window.hop && window.offset == row_.window.offset &&
                          window.shifts.empty() == row_.window.shifts.empty();
        return same ? row_.first_open_window_end : 0;
    }

    // Gives the row one state for each input, in order, and drops those of an earlier rule. Returns
    // the longest period that a function keeps because its input names none.
    SetMs match_functions(const Observation& observation) {
        SetMs kept_period = 0;
        std::vector<FunctionState> functions(observation.inputs.size());
        for (std::size_t i = 0; i < functions.size(); ++i) {
            const FunctionArguments& input = observation.inputs[i];
            const auto kept = std::ranges::find_if(row_.functions, [&](auto& state) {
                return state.id == input.function_id && state.function == input.function;
            });
            if (kept != row_.functions.end()) {
                functions[i] = std::exchange(*kept, FunctionState{});
            }
            functions[i].id = input.function_id;
            functions[i].function = input.function;
            if (input.period != 0) {
                functions[i].period = input.period;
            } else {
                kept_period = std::max(kept_period, functions[i].period);
            }
        }
        row_.functions = std::move(functions);
        row_.covers_all_rule_functions =
            observation.rule_edit_closes_windows && observation.window.size != 0;
        row_.first_open_window_end = first_open_end(observation.window);
        // A message without an event time leaves the stored LATE period unchanged.
        const SetMs late = row_.window.allowed_lateness;
        row_.window = observation.window;
        if (row_.window.size == 0 && !observation.event_time) {
            row_.window.allowed_lateness = late;
        }
        return kept_period;
    }

    // Updates the functions without a window. Returns whether the rule must run.
    bool update_functions(const Observation& observation, DeferredRun& run) {
        bool runs = observation.runs_rule_for_every_message;
        for (std::size_t i = 0; i < row_.functions.size(); ++i) {
            FunctionState& state = row_.functions[i];
            const FunctionArguments& input = observation.inputs[i];
            FunctionResult& result = run.results.emplace_back(FunctionResult{state.id, false, {}});
            if (state.function == StatefulFunction::kPrevious) {
                result.summary = state.kept_value;
            }
            result.boolean_value =
                input.has_argument && !is_window_function(state.function) &&
                update_function(state, input, observation.event_time.value_or(run.at));
            if (state.function == StatefulFunction::kCounter) {
                result.summary = state.kept_value;
            }
            runs = runs || result.boolean_value;
        }
        return runs;
    }

    // Adds the message to its pane in each function. Returns whether the rule must run now.
    bool add_to_window(const Observation& observation, DeferredRun& run) {
        const Window& window = row_.window;
        const SetMs at = window.hop == 0 ? run.at : window_time(run.at);
        const SetMs time = observation.event_time.value_or(at);
        SetMs end = window.hop == 0 ? at : end_of_hop(window, time);
        if (window.hop == 0) {
            drop_panes_before(row_, at);
            if (!row_.functions.empty() && row_.functions[0].panes.size() >= kSlidingPanesMax) {
                const SetMs newest = row_.functions[0].panes.back().end;
                end = at - newest < window.size / kSlidingPanesMax ? newest : at;
            }
        } else if (at >= window.allowed_lateness) {
            row_.first_open_window_end = std::max(row_.first_open_window_end,
                                                  end_of_hop(window, at - window.allowed_lateness));
        }
        for (std::size_t i = 0; i < row_.functions.size(); ++i) {
            if (const FunctionArguments& input = observation.inputs[i]; input.has_argument) {
                add_to_pane(row_.functions[i], end, summary_of(input, time));
            }
        }
        if (window.hop == 0) {
            fill_window_results(at, run);
        }
        return window.hop == 0;
    }

    const Calendar& calendar_;
    const RuleStateName& name_;
    std::string_view key_;
    RuleStateTotals totals_;
    std::size_t bytes_before_;
    KeyState row_;
    SetMs stored_at_ = 0;  // the set time of its last message
    KeyChange change_;
};

// Returns whether a change fits the rule's budget. An existing key may exceed the budget, since
// refusing its messages would make its timers fire.
bool fits_budget(const RuleStateTotals& before, const RuleStateTotals& after,
                 const RuleStateLimits& budget) {
    if (after.keys > before.keys) {
        return after.keys <= budget.keys_max && after.bytes <= budget.bytes_max;
    }
    return after.bytes <= before.bytes || after.bytes / 2 <= budget.bytes_max;
}

}  // namespace

std::optional<SetMs> timer_due_at(const KeyState& row, const FunctionState& state) {
    const auto end = end_of_period(state);
    return end ? std::optional(set_time_of(row, *end)) : std::nullopt;
}

KeyChange apply_observation(std::string_view row, const Observation& observation, SetMs now,
                            RuleStateTotals& totals, const Calendar& calendar) {
    KeyUpdate update(row, observation.name, observation.key, totals, calendar);
    const SetMs at = std::max({observation.at, now + calendar.offset(), update.last_message_at()});
    if (observation.run_awaiting_once_per) {
        update.apply_once_per(observation);
    } else if (observation.is_for_catalog()) {
        update.run_due_timers(at);
        update.apply_catalog(observation, at);
    } else {
        update.run_due_timers(at);
        update.apply_message(observation, at);
    }
    RuleStateTotals after;
    KeyChange change = update.finish(after);
    if (change.encoded_state.size() <= kRowBytesMax &&
        fits_budget(totals, after, observation.budget)) {
        totals = after;
        return change;
    }
    KeyUpdate refusal(row, observation.name, observation.key, totals, calendar);
    refusal.run_due_timers(at);
    refusal.refuse(observation, at);
    return refusal.finish(totals);
}

KeyChange fire_due_timers(std::string_view row, const RuleStateName& name, std::string_view key,
                          SetMs now, RuleStateTotals& totals, const Calendar& calendar) {
    KeyUpdate update(row, name, key, totals, calendar);
    update.run_due_timers(now + calendar.offset());
    return update.finish(totals);
}

}  // namespace causeway::keyed
