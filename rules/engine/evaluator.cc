#include "rules/engine/evaluator.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "rules/engine/bridges.h"
#include "rules/engine/basic_ingest.h"
#include "rules/engine/codecs/births.h"
#include "rules/engine/definitions.h"
#include "rules/engine/machine.h"
#include "rules/engine/memory/kept_message.h"
#include "rules/engine/memory/observer.h"
#include "rules/engine/outputs.h"
#include "rules/engine/parker.h"
#include "rules/engine/rule.h"
#include "rules/engine/witness.h"

namespace causeway::rules {
namespace {

// Of one rule and message that are listed; all are counted.
constexpr std::size_t kFailuresMax = 32;
// It takes about so many clients to suspend a rule, so that a few odd ones harm no others.
constexpr int kSuspendingClientsMin = 8;
// A suspended rule runs for one message of so many, and goes on if that fits its budget.
constexpr std::uint64_t kTriedOneIn = 100;

}  // namespace

struct Evaluator::Impl {
    // A republish that is to be evaluated: everything owned, since outputs move as they grow.
    struct Pending {
        std::string topic;
        std::string payload;
        std::vector<Property> properties;
        std::vector<std::uint64_t> trail;
        std::uint8_t qos = 0;
        bool retain = false;
        std::uint8_t hops = 0;
        std::uint32_t ordinal = 0;  // among all republishes, from 1
    };

    explicit Impl(const EvalLimits& given)
        : limits(given),
          machine({given.steps_per_rule, given.steps, given.scratch_bytes,
                   given.payload_bytes_as_json, given.payload_depth}) {}

    void begin(const RuleSet& rules, const MessageView& message, const EvalContext& given,
               std::span<RuleCounters> counts, Evaluation& evaluation);
    void follow_republishes(const MessageView& first, std::uint64_t at_ms);
    // `named`: the one rule that gets the message, whatever its sources are.
    void message(const MessageView& message, std::optional<std::uint32_t> named = {});
    // Effect: the rules of `matches` that can reject the message run, and leave that list.
    void screen(const MessageView& message, bool names_its_rule);
    // Effect: evaluates one rule alone, and then what it republishes.
    void resume(const RuleRun& run);
    void witnessed_rule(const RuleRun& run);
    // Result: the run has ended with an observation. Else `values` has what the rule made.
    bool run_sql(const RuleRun& run, const keyed::DeferredRun* recall);
    // Effect: lists the machine's failure, with `where` before its words.
    void fail_sql(std::uint32_t index, const std::string& where);
    // Effect: `observation` joins the evaluation. False: there is no room for it.
    bool remember();
    [[nodiscard]] std::optional<SparkplugTopic> sparkplug(const MessageView& message) const;
    void remember_birth(const MessageView& message);
    // Result: the rule waits for what the birth says about the message.
    bool ask_for_birth(const Rule& rule, const MessageView& message);
    void tell_failures(const MessageView& message);
    void rule(const RuleRun& run);
    void run_rule(const RuleRun& run);
    void note_spending(RuleCounters& count, const MessageView& message) const;
    void run_actions(const RuleRun& run, const Value& output, std::uint32_t element);
    void emit(const Action& action, Output&& output, const MessageView& message);
    void fail(std::uint32_t index, const RenderError& error, std::string action,
              std::string resource, std::uint32_t at);
    // Result: there are some, and none has failed.
    bool run_error_actions(std::uint32_t index, const MessageView& message);
    bool is_cut(const Action& action, const MessageView& message);

    EvalLimits limits;
    Machine machine;
    std::vector<std::uint32_t> matches;
    std::vector<Pending> pending;
    std::vector<Value> values;            // what the rule that runs made
    std::vector<std::uint32_t> elements;  // of FOREACH that they were made of, from 1
    std::vector<UserProperty> user_properties;
    keyed::Observation observation;
    // Of the evaluate() that runs.
    const RuleSetImpl* set = nullptr;
    const EvalContext* context = nullptr;
    std::span<RuleCounters> counters;
    Evaluation* out = nullptr;
    OutputBudget budget;
    Parker parker;
    std::uint32_t republishes = 0;
    std::size_t first_failure = 0;     // of the rule that runs
    std::size_t message_failures = 0;  // of the message that is evaluated: the first
};

Evaluator::Evaluator(EvalLimits limits) : impl_(std::make_unique<Impl>(limits)) {}
Evaluator::~Evaluator() = default;

const EvalLimits& Evaluator::limits() const { return impl_->limits; }

void Evaluator::evaluate(const RuleSet& rules, const MessageView& message,
                         const EvalContext& context, std::span<RuleCounters> counters,
                         Evaluation& out) {
    impl_->begin(rules, message, context, counters, out);
    if (const auto ingest = message.event == nullptr && context.level >= kLevelOfBasicIngest
                                ? basic_ingest_of(rules.impl(), message.topic)
                                : std::nullopt) {
        MessageView view = message;
        view.topic = ingest->topic;
        impl_->message(view, ingest->rule);
    } else {
        impl_->message(message);
    }
    impl_->follow_republishes(message, message.timestamp_ms);
}

void Evaluator::recall(const RuleSet& rules, const Recalled& recalled, const EvalContext& context,
                       std::span<RuleCounters> counters, Evaluation& out) {
    impl_->begin(rules, recalled.message, context, counters, out);
    impl_->resume({recalled.rule, recalled.message, &recalled.recall});
}

void Evaluator::run_again(const RuleSet& rules, const RunAgain& again, const EvalContext& context,
                          std::span<RuleCounters> counters, Evaluation& out) {
    impl_->begin(rules, again.message, context, counters, out);
    impl_->resume({again.rule, again.message, again.recall, &again.owed, again.names_its_rule});
}

void Evaluator::Impl::resume(const RuleRun& run) {
    MessageView message = run.message;
    if (run.recall != nullptr && run.recall->name.rule == kSparkplugBirthsRuleId) {
        message.birth = run.recall->results.at(0).summary.last;
    }
    parker.begin(false);
    machine.begin_message(message, *context);
    witnessed_rule({run.index, message, run.recall, run.owed, run.names_its_rule});
    tell_failures(message);
    follow_republishes(message, run.recall != nullptr ? run.recall->at : message.timestamp_ms);
}

void Evaluator::Impl::begin(const RuleSet& rules, const MessageView& message,
                            const EvalContext& given, std::span<RuleCounters> counts,
                            Evaluation& evaluation) {
    CW_CHECK(counts.size() == rules.rules().size());
    evaluation.clear();
    set = &rules.impl();
    context = &given;
    counters = counts;
    out = &evaluation;
    budget.begin(limits, message);
    parker.begin(true);
    republishes = 0;
    pending.clear();
    message_failures = 0;
    machine.refill_steps(message.payload.size());
}

void Evaluator::Impl::follow_republishes(const MessageView& first, std::uint64_t at_ms) {
    // NOLINTNEXTLINE(modernize-loop-convert): the list grows meanwhile
    for (std::size_t i = 0; i < pending.size(); ++i) {
        const Pending next = std::move(pending[i]);
        parker.follow(next.ordinal);
        MessageView view = first;
        view.event = nullptr;
        view.topic = next.topic;
        view.payload = next.payload;
        view.qos = next.qos;
        view.retain = next.retain;
        view.dup = false;
        view.timestamp_ms = at_ms;
        view.properties.content_type.reset();
        view.properties.response_topic.reset();
        view.properties.correlation_data.reset();
        view.properties.payload_is_utf8.reset();
        view.birth.reset();
        view.republished.hops = next.hops;
        view.republished.trail = next.trail;
        user_properties.clear();
        for (const Property& property : next.properties) {
            user_properties.push_back({property.name, property.value});
        }
        view.properties.user = user_properties;
        message(view);
    }
}

void Evaluator::Impl::message(const MessageView& message, std::optional<std::uint32_t> named) {
    ++out->messages;
    machine.begin_message(message, *context);
    matches.clear();
    if (message.event != nullptr) {
        matches = set->of_event[static_cast<std::size_t>(message.event->kind)];
    } else if (named) {
        matches.push_back(*named);
    } else {
        set->trie.match(message.topic, [this](std::uint32_t index) { matches.push_back(index); });
    }
    if (matches.size() > 1) {
        std::sort(matches.begin(), matches.end());
        matches.erase(std::unique(matches.begin(), matches.end()), matches.end());
    }
    if (set->rejects) {
        screen(message, named.has_value());
    }
    if (!out->rejected || message.republished.hops != 0) {
        remember_birth(message);
    }
    for (const std::uint32_t index : matches) {
        if (context->only_rule == EvalContext::kAllRules || context->only_rule == index) {
            witnessed_rule({index, message, nullptr, nullptr, named.has_value()});
        }
    }
    tell_failures(message);
}

// Republishes and requests for shadows are the hub's own business, and are never rejected. Neither
// is the empty message that clears a retained one.
void Evaluator::Impl::screen(const MessageView& message, bool names_its_rule) {
    const bool checked = message.event == nullptr && message.republished.hops == 0 &&
                         (!message.retain || !message.payload.empty()) &&
                         (context->features_of == nullptr ||
                          !shadow::is_reserved(message.topic, *context->features_of));
    for (const std::uint32_t index : matches) {
        if (checked && !out->rejected && set->rules[index].rejects &&
            (context->only_rule == EvalContext::kAllRules || context->only_rule == index)) {
            witnessed_rule({index, message, nullptr, nullptr, names_its_rule});
        }
    }
    std::erase_if(matches, [&](std::uint32_t index) {
        return set->rules[index].rejects || (checked && out->rejected);
    });
}

void Evaluator::Impl::witnessed_rule(const RuleRun& run) {
    if (context->witness != nullptr) {
        context->witness->before(counters[run.index], *out);
    }
    rule(run);
    if (context->witness != nullptr) {
        context->witness->after(run.index, run.message, counters[run.index], *out);
    }
}

// $events/rule/failed: once for each rule that failed with this message, in the same entry. What
// fails then makes no event.
void Evaluator::Impl::tell_failures(const MessageView& message) {
    if (message.event != nullptr && message.event->kind == EventKind::kRuleFailed) {
        return;
    }
    const std::size_t end = out->failures.size();
    if (message_failures == end || (set->events & mask_of(EventKind::kRuleFailed)) == 0) {
        message_failures = end;
        return;
    }
    // The list grows while rules of the event run.
    const std::vector<Failure> failures(
        out->failures.begin() + static_cast<std::ptrdiff_t>(message_failures), out->failures.end());
    const bool has_message = message.event == nullptr || message.event->has_message;
    for (std::size_t first = 0; first < failures.size();) {
        std::size_t last = first;
        while (last < failures.size() && failures[last].rule == failures[first].rule) {
            ++last;
        }
        EventView event;
        event.kind = EventKind::kRuleFailed;
        event.rule = set->rules[failures[first].rule].id;
        event.reason = name(failures[first].reason);
        event.failures = std::span(failures).subspan(first, last - first);
        event.has_message = has_message;
        MessageView view = message;
        view.event = &event;
        this->message(view);
        first = last;
    }
    message_failures = out->failures.size();
}

void Evaluator::Impl::fail_sql(std::uint32_t index, const std::string& where) {
    if (out->failures.size() - first_failure < kFailuresMax) {
        const std::string at =
            " (at byte " + std::to_string(machine.error_offset()) + " of the SQL)";
        fail(index, {machine.reason(), where + machine.error() + at}, "sql", {},
             machine.error_offset());
    }
}

bool Evaluator::Impl::run_sql(const RuleRun& run, const keyed::DeferredRun* recall) {
    const Rule& rule = set->rules[run.index];
    machine.begin_rule(rule.program);
    values.clear();
    elements.clear();
    Observed observed = Observed::kNothing;
    if (!rule.program.keeping) {
        observed = machine.where() ? Observed::kFires : Observed::kNothing;
    } else if (recall == nullptr) {
        observed = observe_message(machine, rule, observation);
    } else {
        observed = observe_recall(machine, rule, *recall, observation);
    }
    if (observed == Observed::kFires) {
        machine.outputs(budget.results_max(), values, [&](const Value& array, std::size_t index) {
            parker.go_through(array);
            const auto element = static_cast<std::uint32_t>(index + 1);
            if (!machine.failed()) {
                elements.push_back(element);
            } else if (const std::uint32_t owed = parker.owed_for(rule, run, element)) {
                parker.miss(element, owed);
                fail_sql(run.index, "element " + std::to_string(element) + ": ");
            }
        });
    }
    if (observed != Observed::kObservation) {
        return false;
    }
    if (run.owed != nullptr) {
        fail_if_late(machine, rule, observation);
    }
    if (!machine.failed() && !remember()) {
        machine.fail_for_others("the rules would keep too much of this message");
    }
    return !machine.failed();
}

bool Evaluator::Impl::remember() {
    // Payloads that are only for parking leave half of the room to what the rules need.
    if (const std::size_t bytes = observation.payload.value_or("").size();
        bytes != 0 && bytes + limits.output_bytes > budget.own_room(OutputBudget::kKept)) {
        observation.payload.reset();
    }
    Remembered remembered{observation.key, {}};
    encode(observation, remembered.observation);
    if (remembered.observation.size() > budget.room(OutputBudget::kKept) ||
        out->remembered.size() >= limits.outputs) {
        return false;
    }
    budget.take(OutputBudget::kKept, remembered.observation.size());
    out->remembered.push_back(std::move(remembered));
    return true;
}

std::optional<SparkplugTopic> Evaluator::Impl::sparkplug(const MessageView& message) const {
    return message.event == nullptr && context->knows_births ? sparkplug_topic(message.topic)
                                                             : std::nullopt;
}

// Whether a rule matches or not: one that comes later needs it, and must not find an outdated one.
void Evaluator::Impl::remember_birth(const MessageView& message) {
    auto topic = is_birth_topic(message.topic) ? sparkplug(message) : std::nullopt;
    if (!topic) {
        return;
    }
    // An entry of the log has room for one such addition.
    const std::size_t own = budget.own_room(OutputBudget::kKept);
    const std::size_t room = own + (message.republished.hops == 0 ? limits.output_bytes : 0);
    observation = birth_observation(std::move(topic->key), message.payload, room);
    observation.at = message.timestamp_ms;
    if (const std::string_view device = message.registry.device.value_or("");
        !device.empty()) {
        observation.device_key.append(message.registry.product.value_or("")).append("/").append(device);
    }
    Remembered& remembered = out->remembered.emplace_back(Remembered{observation.key, {}});
    encode(observation, remembered.observation);
    budget.take(OutputBudget::kKept, std::min(own, remembered.observation.size()));
}

// Also a message that lacks nothing waits, or it would overtake those that do.
bool Evaluator::Impl::ask_for_birth(const Rule& rule, const MessageView& message) {
    if (set->with_births.empty() || !set->with_births.contains(rule.id_hash)) {
        return false;
    }
    auto topic = sparkplug(message);
    if (!topic ||
        (!rule.program.decodes_sparkplug &&
         (!message.registry.product || message.republished.hops != 0 ||
          set->definitions->decoder_of(*message.registry.product) != &sparkplug_codec()))) {
        return false;
    }
    observation = birth_question(std::move(topic->key), message.payload, rule.id_hash);
    observation.at = message.timestamp_ms;
    observation.message = keep_message(message, true);
    return remember();
}

void Evaluator::Impl::rule(const RuleRun& run) {
    const auto& [index, message, recall, owed, names_its_rule] = run;
    RuleCounters& count = counters[index];
    ++(recall == nullptr ? count.matched : count.recalled);
    if (std::ranges::count(message.republished.trail, set->rules[index].id_hash) != 0) {
        ++count.cut;
        ++out->loops_cut;
        return;
    }
    first_failure = out->failures.size();
    parker.begin_rule();
    const std::uint64_t passed = count.passed;
    // One that has asked for its birth was chosen to be tried then.
    const bool tried = (count.matched + count.recalled) % kTriedOneIn == 0 || owed != nullptr ||
                       (recall != nullptr && recall->name.rule == kSparkplugBirthsRuleId);
    // A suspended check would let a few clients have the messages of all others rejected.
    const bool checks = set->rules[index].rejects && context->level >= kLevelOfValidation;
    if (limits.suspend_after != 0 && count.over_budget_in_row >= limits.suspend_after && !tried &&
        !checks) {
        ++count.suspended;
        fail(index, {FailReason::kBudget, "it is suspended, because it kept going over its budget"},
             "sql", {}, 0);
    } else if (owed != nullptr && !is_of_sources(*set, run)) {
        ++count.no_result;
    } else {
        run_rule(run);
    }
    if (out->failures.size() > first_failure) {
        if (out->failures[first_failure].reason != FailReason::kLate) {
            count.lately.note_failure(context->now_ms);
        }
        if (!run_error_actions(index, message) && !checks && is_to_park(run, *context, limits)) {
            parker.park(set->rules[index], run, &out->failures[first_failure], budget, *out);
        }
    } else if (owed != nullptr && out->outputs.empty() && out->remembered.empty()) {
        parker.park(set->rules[index], run, nullptr, budget, *out);
    } else if (count.passed != passed) {
        count.lately.note_success();
    }
    if (checks) {
        parker.conclude_check(set->rules[index], run, context->parks && limits.parks, budget, *out);
    }
}

void Evaluator::Impl::run_rule(const RuleRun& run) {
    const auto& [index, message, recall, owed, names_its_rule] = run;
    RuleCounters& count = counters[index];
    if (recall == nullptr && ask_for_birth(set->rules[index], message)) {
        ++count.remembered;
        return;
    }
    const bool first_run = recall == nullptr || recall->name.rule == kSparkplugBirthsRuleId;
    const bool remembered = run_sql(run, first_run ? nullptr : recall);
    count.not_json += machine.saw_no_json() && first_run ? 1 : 0;
    count.unborn += machine.saw_unborn_metric() && first_run ? 1 : 0;
    count.number_as_text += machine.saw_number_as_text() ? 1 : 0;
    note_spending(count, message);
    if (machine.failed()) {
        out->failures.resize(first_failure);  // Those of single elements would hide it.
        parker.begin_rule();
        fail_sql(index, {});
    }
    if (out->failures.size() > first_failure) {
        ++count.failed;
        ++count.failed_by_reason[static_cast<std::size_t>(out->failures[first_failure].reason)];
    } else if (remembered) {
        ++count.remembered;
        count.lately.note_success();
    } else {
        ++(values.empty() ? count.no_result : count.passed);
    }
    if (!machine.failed()) {
        count.outputs += values.size();
        for (std::size_t i = 0; i < values.size(); ++i) {
            run_actions(run, values[i], elements.empty() ? 0 : elements[i]);
        }
    }
}

void Evaluator::Impl::note_spending(RuleCounters& count, const MessageView& message) const {
    if (!machine.over_own_budget()) {
        count.over_budget_in_row = 0;
        count.over_budget_clients = 0;
        return;
    }
    const std::string_view client = message.clientid.empty() ? message.topic : message.clientid;
    count.over_budget_clients |= std::uint64_t{1} << (hash64(client) % 64);
    const bool many = std::popcount(count.over_budget_clients) >= kSuspendingClientsMin;
    if (count.over_budget_in_row + (many ? 0 : 1) < limits.suspend_after) {
        ++count.over_budget_in_row;
    }
}

// A republish that would be the hop too many, or a message for the bridge that it came by.
bool Evaluator::Impl::is_cut(const Action& action, const MessageView& message) {
    return action.kind == ActionKind::kRepublish ? message.republished.hops >= context->hops_max
                                                 : has_passed_bridge(action, message);
}

void Evaluator::Impl::run_actions(const RuleRun& run, const Value& output, std::uint32_t element) {
    const std::uint32_t index = run.index;
    const MessageView& message = run.message;
    const Rule& rule = set->rules[index];
    const std::uint32_t owed = parker.owed_for(rule, run, element);
    std::uint32_t missed = 0;
    const auto part = values.size() > limits.outputs ? OutputBudget::kMany : OutputBudget::kOutputs;
    if (part == OutputBudget::kMany) {
        constexpr std::size_t kEnvelopeBytes = 16U << 10U;  // beside the payload in base64
        budget.keep_for_errors(
            rule.error_actions.empty() ? 0 : message.payload.size() / 3 * 4 + kEnvelopeBytes);
    }
    for (std::uint32_t i = 0; i < rule.actions.size(); ++i) {
        const Action& action = rule.actions[i];
        ActionCounters& count = counters[index].actions[i];
        if (const bool had_it = (owed >> i & 1U) == 0; had_it || is_cut(action, message)) {
            ++count.cut;
            out->loops_cut += had_it ? 0 : 1;
            continue;
        }
        if (rule.implied) {
            budget.make_room_to_forward(message.payload.size());
        }
        Output made;
        made.rule = index;
        made.action = i;
        const std::size_t room = budget.room(part);
        if (const auto error = make_output(action, {machine, output, rule.id, room, action.missing},
                                           budget, part, made)) {
            ++count.failed;
            fail(index, *error, std::string(name(action.kind)), action.target, i);
            machine.forget_failure();
            missed |= 1U << i;
            continue;
        }
        ++count.sent;
        if (action.of_sink.keeps_original && context->parks) {
            made.original = parker.original_of(rule, run, {element, element, 1U << i}, budget);
        }
        emit(action, std::move(made), message);
    }
    if (missed != 0) {
        parker.miss(element, missed);
    }
}

void Evaluator::Impl::emit(const Action& action, Output&& made, const MessageView& message) {
    if (action.kind == ActionKind::kRepublish) {
        made.hops = static_cast<std::uint8_t>(message.republished.hops + 1);
        made.trail.assign(message.republished.trail.begin(), message.republished.trail.end());
        made.trail.push_back(set->rules[made.rule].id_hash);
        ++republishes;
        if (context->evaluates_here(made.target)) {
            pending.push_back(Pending{made.target, made.body, made.properties, made.trail, made.qos,
                                      made.retain, made.hops, republishes});
        }
    }
    out->outputs.push_back(std::move(made));
}

void Evaluator::Impl::fail(std::uint32_t index, const RenderError& error, std::string action,
                           std::string resource, std::uint32_t at) {
    if (out->failures.size() - first_failure < kFailuresMax) {
        out->failures.push_back(Failure{index, error.reason, std::move(action), std::move(resource),
                                        error.message, false, at});
    }
}

bool Evaluator::Impl::run_error_actions(std::uint32_t index, const MessageView& message) {
    const Rule& rule = set->rules[index];
    if (rule.error_actions.empty()) {
        return false;
    }
    const std::size_t failures = out->failures.size();
    machine.begin_rule(rule.program);
    const Value output =
        error_envelope(machine, rule, std::span(out->failures).subspan(first_failure));
    for (std::uint32_t i = 0; i < rule.error_actions.size(); ++i) {
        const Action& action = rule.error_actions[i];
        ActionCounters& count = counters[index].error_actions[i];
        if (is_cut(action, message)) {
            ++count.cut;
            ++out->loops_cut;
            continue;
        }
        Output made;
        made.rule = index;
        made.action = i;
        made.error_action = true;
        const std::size_t room = budget.room(OutputBudget::kErrors);
        if (const auto error = make_output(action, {machine, output, rule.id, room, action.missing},
                                           budget, OutputBudget::kErrors, made)) {
            ++count.failed;
            out->failures.push_back(Failure{index, error->reason, std::string(name(action.kind)),
                                            action.target, error->message, true, i});
            machine.forget_failure();
            continue;
        }
        ++count.sent;
        emit(action, std::move(made), message);
    }
    return out->failures.size() == failures;
}

}  // namespace causeway::rules
