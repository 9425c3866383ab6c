#include "rules/engine/memory/observer.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/digits.h"
#include "core/base/hash.h"
#include "core/keyed/key.h"
#include "core/message/level.h"
#include "core/message/topic.h"
#include "rules/engine/date_text.h"
#include "rules/engine/functions.h"
#include "rules/engine/memory/durations.h"
#include "rules/engine/memory/kept_message.h"
#include "rules/engine/memory/kept_value.h"
#include "rules/engine/memory/zoned_window.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

// Parts are joined by '/', so that "product/device" is in the set of that device.
void append_key_part(std::string_view part, std::string& key) {
    for (const char c : part) {
        key.append(c == '/' ? "%2F" : c == '%' ? "%25" : std::string_view(&c, 1));
    }
}

std::string key_of(Machine& machine, const Keeping& keeping) {
    std::string key;
    for (std::size_t i = 0; i < keeping.key.size(); ++i) {
        const Value part = machine.evaluate(keeping.key[i]);
        std::string text;
        if (part.is(Type::kBytes) && !valid_utf8(part.text())) {
            append_base64(part.text().substr(0, keyed::kKeyBytesMax), text);  // as in JSON
        } else if (part.is(Type::kDecimal) && part.as_wide() == nullptr) {
            text = sql::print_decimal(part.as_decimal());  // as in the keys that are stored
        } else {
            append_text(part, keyed::kKeyBytesMax + 1, text);
        }
        if (keeping.key.size() == 1) {
            key = std::move(text);
        } else {
            append_key_part(text, key.append(i == 0 ? "" : "/"));
        }
        if (part.undefined()) {
            machine.fail_at(keeping.key[i], FailReason::kMissing,
                            "the key is undefined for this message; give it a default with "
                            "coalesce(), or narrow the sources");
        } else if (key.size() > keyed::kKeyBytesMax) {
            machine.fail_at(keeping.key[i], FailReason::kType,
                            "the key is longer than 256 bytes; group by a part or by md5() of it");
        }
    }
    return key;
}

void wrong_type(Machine& machine, std::uint32_t node, std::string_view wanted, const Value& found) {
    const bool sent_as_text = found.text_like() && number_of(found.text()).number();
    machine.fail_at(node, FailReason::kType,
                    std::string(wanted) + " is needed, found " + std::string(name(found.type())) +
                        (sent_as_text ? "; read it with float(x)" : ""));
}

keyed::Number number_for(Machine& machine, std::uint32_t node, const Value& given) {
    const Value value = given.text_like() ? number_of(given.text()) : given;
    if (value.is(Type::kInteger)) {
        return keyed::Number::of(value.as_integer());
    }
    if (!value.number()) {
        wrong_type(machine, node, "a number", given);
    } else if (std::abs(value.as_decimal()) >
               1e290) {  // Or one device could overflow a shared sum.
        machine.fail_at(node, FailReason::kArithmetic, "the number is too large");
    }
    return machine.failed() ? keyed::Number{} : keyed::Number::of(value.as_decimal());
}

bool truth_for(Machine& machine, std::uint32_t node, const Value& value) {
    if (!value.absent() && !value.is(Type::kBoolean)) {
        wrong_type(machine, node, "a condition", value);
    }
    return value.is_true();
}

// 0: the message gives none, and none is `needed`; or the machine has failed.
SetMs period_of(Machine& machine, const Period& period, bool needed) {
    if (!period.node) {
        return period.fixed;
    }
    const Value time = machine.argument(*period.node);
    const SetMs ms = time.text_like() ? parse_duration(time.text()).value_or(0) : 0;
    if (time.absent() && needed) {
        machine.fail_at(
            *period.node, FailReason::kMissing,
            "the time is undefined for this message; give it a default with coalesce()");
    } else if (!time.absent() && ms < kPeriodMinMs) {
        machine.fail_at(
            *period.node, FailReason::kType,
            "this must be " + std::string(kDurationsAre) + " and at least 100ms" +
                (time.number() ? "; give a number its unit, as in concat(x, 's')" : ""));
    }
    return ms;
}

void fill_counter(Machine& machine, const KeptCell& cell, const Value& amount,
                  keyed::FunctionArguments& input) {
    input.condition =
        cell.second && truth_for(machine, *cell.second, machine.argument(*cell.second));
    input.has_argument = input.has_argument || input.condition;
    input.number = amount.absent() || amount.is(Type::kBoolean)
                       ? keyed::Number::of(std::int64_t{amount.is_true() ? 1 : 0})
                       : number_for(machine, *cell.value, amount);
}

keyed::FunctionArguments input_of(Machine& machine, const KeptCell& cell) {
    using Function = keyed::StatefulFunction;
    const Value value = cell.value ? machine.argument(*cell.value) : Value::boolean(true);
    const bool takes_null = cell.function == Function::kChanged;
    keyed::FunctionArguments input{cell.id, cell.function, 0, {}, {}, {}, {}};
    input.has_argument = takes_null ? !value.undefined() : !value.absent();
    if (cell.function == Function::kCounter) {
        fill_counter(machine, cell, value, input);
    } else if (!input.has_argument) {
        return input;
    } else if (cell.function == Function::kChanged) {
        input.value = comparable_value(machine, value);
        const Value initial = cell.second ? machine.evaluate(*cell.second) : Value{};
        input.condition = initial.undefined() || comparable_value(machine, initial) != input.value;
    } else if (cell.function == Function::kPrevious || cell.function == Function::kFirstAndLast) {
        input.value = kept_value(machine, value);
    } else if (cell.function == Function::kHeldFor || cell.function == Function::kEndedAfter) {
        input.condition = truth_for(machine, *cell.value, value);
    } else if (cell.function == Function::kNumericAggregates ||
               cell.function == Function::kPercentiles) {
        input.number = number_for(machine, *cell.value, value);
    }
    return input;
}

SetMs own_time_of(Machine& machine, std::uint32_t node) {
    constexpr double kYear9999 = 253'402'300'799'999;
    const Value time = machine.evaluate(node);
    if (!time.number() || time.as_decimal() < 0 || time.as_decimal() > kYear9999) {
        wrong_type(machine, node, "a time in milliseconds since 1970", time);
        return 0;
    }
    const auto ms = static_cast<SetMs>(time.as_decimal());
    if (ms < machine.message().timestamp_ms / 100) {
        machine.fail_at(
            node, FailReason::kType,
            "this time is in 1970; TIME BY takes milliseconds, so multiply seconds by 1000");
    }
    return ms;
}

void address(const Rule& rule, std::string key, SetMs at, keyed::Observation& out) {
    out = keyed::Observation{};
    out.name = {rule.id, rule.program.keeping->grouping};
    out.key = std::move(key);
    out.budget = rule.program.keeping->budget;
    out.at = at;
}

Observed ask_once_per(Machine& machine, const Rule& rule, keyed::DeferredRun waiting,
                      keyed::Observation& out) {
    address(rule, waiting.key, waiting.at, out);
    out.once_per_period = period_of(machine, rule.program.keeping->once_per, true);
    out.run_awaiting_once_per = std::move(waiting);
    return machine.failed() ? Observed::kNothing : Observed::kObservation;
}

void observe_inputs(Machine& machine, const Keeping& keeping, keyed::Observation& out) {
    for (const KeptCell& cell : keeping.cells) {
        keyed::FunctionArguments& input = out.inputs.emplace_back(input_of(machine, cell));
        // A condition that is false starts no period.
        const bool starts = input.condition || cell.function >= keyed::StatefulFunction::kAbsentFor;
        input.period = period_of(machine, cell.period, input.has_argument && starts);
        if (cell.period.node) {
            out.budget.key_expiry_ms =
                std::max(out.budget.key_expiry_ms, keeping.budget.key_expiry_ms + input.period);
        }
    }
}

std::string moment_text(SetMs time) {
    std::string text;
    const Moment moment{static_cast<std::int64_t>(time / 1000),
                        static_cast<std::int64_t>(time % 1000) * 1'000'000};
    static_cast<void>(write_date({"%FT%T.%3NZ"}, moment, text));
    return text;
}

std::string why_late(const Keeping& keeping, const keyed::DeferredRun& recall) {
    const std::string text =
        "the message's time " + moment_text(recall.timer_function_or_event_time);
    if (recall.window_end == 0) {
        return text + " lies too far ahead, so it is left out; set the device's clock";
    }
    const std::string end = moment_text(recall.window_end);
    if (keeping.window.size == 0) {
        return text + " is before that of its key's last message, " + end + ", so it is left out";
    }
    return text + " is late for its windows up to the one that ended at " + end +
           (recall.passed_once_per_or_window ? ", so only later ones count it"
                                             : ", so it is left out") +
           "; raise LATE";
}

// Whether WHERE may be true although no function's flag is. Most messages end in apply if not.
bool may_fire_without_a_flag(Machine& machine, const Keeping& keeping) {
    const bool holds = machine.where() || machine.failed();
    machine.forget_failure();  // The next run meets it again, and the state is changed meanwhile.
    return holds || machine.read_kept_value() || keeping.uses_chance;
}

}  // namespace

Observed observe_message(Machine& machine, const Rule& rule, keyed::Observation& out) {
    const Keeping& keeping = *rule.program.keeping;
    const MessageView& message = machine.message();
    const bool only_once_per = keeping.cells.empty() && !keeping.distinct;
    if (machine.failed() || ((keeping.window.size != 0 || only_once_per) && !machine.where())) {
        return Observed::kNothing;
    }
    address(rule, key_of(machine, keeping), message.timestamp_ms, out);
    out.window = keeping.window;
    observe_inputs(machine, keeping, out);
    if (const Value id = keeping.distinct ? machine.evaluate(*keeping.distinct) : Value{};
        !id.absent()) {
        out.deduplication_id = hash64(comparable_value(machine, id));
    }
    const bool says_something =
        out.deduplication_id ||
        std::any_of(out.inputs.begin(), out.inputs.end(),
                    [](const keyed::FunctionArguments& input) { return input.has_argument; });
    if (keeping.time && says_something) {
        out.event_time = own_time_of(machine, *keeping.time);
        out.runs_rule_if_late = true;
    }
    if (machine.failed()) {
        return Observed::kNothing;
    }
    if (keeping.zone != nullptr) {
        follow_zone(*keeping.zone, out.at, out.window);
    }
    out.message = keep_message(message, keeping.needs_payload);
    out.rule_edit_closes_windows = machine.context().level >= kLevelOfKeptFailures;
    const bool parks = out.rule_edit_closes_windows && machine.context().parks;
    const std::string_view payload = keeping.needs_payload ? "" : message.payload;
    if (only_once_per) {
        const Observed asked = ask_once_per(
            machine, rule,
            {out.name, out.key, keyed::RunTrigger::kMessage, false, out.at, 0, 0, {}, out.message},
            out);
        out.payload = parks ? std::optional(payload) : std::nullopt;
        return asked;
    }
    out.payload = parks ? std::optional(payload) : std::nullopt;
    out.runs_rule_for_every_message =
        keeping.window.size == 0 && may_fire_without_a_flag(machine, keeping);
    return says_something || out.runs_rule_for_every_message ? Observed::kObservation
                                                             : Observed::kNothing;
}

void fail_if_late(Machine& machine, const Rule& rule, const keyed::Observation& observation) {
    keyed::RuleStateTotals totals;
    const keyed::KeyChange change =
        keyed::apply_observation({}, observation, machine.context().now_ms, totals);
    if (totals.late_messages != 0 && !change.deferred_runs.empty()) {
        const Keeping& keeping = *rule.program.keeping;
        machine.fail_at(keeping.time.value_or(0), FailReason::kLate,
                        why_late(keeping, change.deferred_runs.back()));
    }
}

Observed observe_recall(Machine& machine, const Rule& rule, const keyed::DeferredRun& recall,
                        keyed::Observation& out) {
    const Keeping& keeping = *rule.program.keeping;
    if (recall.trigger == keyed::RunTrigger::kOverBudget) {
        machine.fail_for_others(
            "the rule's state has no room for this message; raise \"max_keys\" or \"max_bytes\" in "
            "its \"state\", or lower \"expire_s\"");
        return Observed::kNothing;
    }
    if (recall.trigger == keyed::RunTrigger::kLate) {
        machine.fail_at(keeping.time.value_or(0), FailReason::kLate, why_late(keeping, recall));
        return Observed::kNothing;
    }
    machine.recall(&recall);
    if (recall.passed_once_per_or_window) {
        return Observed::kFires;
    }
    const bool holds = keeping.window.size == 0
                           ? machine.where()
                           : !keeping.having || machine.holds(*keeping.having, "HAVING");
    if (!holds) {
        return Observed::kNothing;
    }
    return keeping.once_per.given() ? ask_once_per(machine, rule, recall, out) : Observed::kFires;
}

}  // namespace causeway::rules
