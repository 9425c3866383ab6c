#include "rules/engine/parker.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/one_line.h"
#include "rules/engine/memory/kept_message.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kCauseBytesMax = 256;
constexpr std::size_t kHashedBytesMax = 16U << 20U;
constexpr std::size_t kParkedFramingBytes = 192;  // with the rule's id

std::string original_bytes(const Rule& rule, const RuleRun& run, OwedOutputs owed,
                           bool with_payload, bool rejected = false) {
    Original original{
        rule.id, std::move(owed), keep_message(run.message, with_payload), with_payload, {}};
    original.names_its_rule = run.names_its_rule;
    original.rejected =
        rejected && !original.names_its_rule;  // Nobody else is owed such a message.
    // A message that the rule's state has turned away begins anew.
    if (run.recall != nullptr && !run.recall->is_late_or_refused()) {
        keyed::DeferredRun bare = *run.recall;
        bare.message = {};
        encode(bare, original.recall);
    }
    return encoded(original);
}

std::string cause_of(const Failure* why) {
    if (why == nullptr) {
        return "filtered out: in a redrive, the rule made nothing of it";
    }
    return first_words(
        why->action + (why->resource.empty() ? "" : " " + why->resource) + ": " + why->error,
        kCauseBytesMax);
}

}  // namespace

bool is_of_sources(const RuleSetImpl& set, const RuleRun& run) {
    if (run.recall != nullptr && run.recall->name.rule != keyed::kSparkplugBirthsRuleId) {
        return true;  // The rule's state has taken it already.
    }
    if (const EventView* event = run.message.event) {
        return std::ranges::binary_search(set.of_event[static_cast<std::size_t>(event->kind)],
                                          run.index);
    }
    bool found = run.names_its_rule;
    set.trie.match(run.message.topic,
                   [&](std::uint32_t index) { found = found || index == run.index; });
    return found;
}

bool is_to_park(const RuleRun& run, const EvalContext& context, const EvalLimits& limits) {
    // Where open windows have counted a late message, a redrive would count it twice.
    if (run.recall != nullptr && run.recall->is_late_or_refused() &&
        (run.recall->passed_once_per_or_window || context.level < kLevelOfKeptFailures)) {
        return false;
    }
    return run.owed != nullptr || (context.parks && limits.parks);
}

std::uint64_t Parker::array_hash() {
    if (std::string json; missing_.array == 0 && array_.is(Type::kArray)) {
        append_json(array_, kHashedBytesMax, json);
        missing_.array = hash64(json);
    }
    return missing_.array;
}

void Parker::park(const Rule& rule, const RuleRun& run, const Failure* why, OutputBudget& budget,
                  Evaluation& out) {
    missing_.finish(rule);
    const bool as_before = missing_.ranges.empty() && run.owed != nullptr;
    const bool rejected = rule.rejects && out.rejected && run.owed == nullptr;
    Parked parked{run.index, cause_of(why),
                  original_bytes(rule, run, as_before ? *run.owed : missing_, false, rejected),
                  republish_};
    parked.filtered = why == nullptr;
    std::size_t bytes = parked.cause.size() + parked.original.size() + kParkedFramingBytes;
    if (republish_ == 0 && !in_entry_) {
        // Such an entry has no packet, and so has room for one.
        parked.payload = run.message.payload;
        bytes += std::exchange(copied_, true) ? run.message.payload.size() : 0;
    }
    const bool lacks_payload =
        run.recall != nullptr && run.recall->is_late_or_refused() && !run.recall->payload;
    if (lacks_payload || !budget.take_to_park(bytes)) {
        out.unparked_rule = run.index;
        ++out.unparked;
        return;
    }
    out.parked.push_back(std::move(parked));
}

// What could not be checked must not pass for checked.
void Parker::conclude_check(const Rule& rule, const RuleRun& run, bool parks, OutputBudget& budget,
                            Evaluation& out) {
    const auto said = std::ranges::find(out.outputs, ActionKind::kReject, &Output::kind);
    const auto failed = std::ranges::find(out.failures, run.index, &Failure::rule);
    Failure why{run.index, FailReason::kType, "reject", {}, {}};
    if (said != out.outputs.end()) {
        why.error = said->body;
    } else if (failed != out.failures.end()) {
        why = *failed;
        Output& made = out.outputs.emplace_back();
        made.kind = ActionKind::kReject;
        made.rule = run.index;
        made.body = "the rule " + rule.id + " could not check it";
    } else {
        return;
    }
    out.rejected = true;
    if (parks) {
        begin_rule();
        park(rule, run, &why, budget, out);
    }
}

// It leaves half of what is for error actions to those, and to what is parked.
std::string Parker::original_of(const Rule& rule, const RuleRun& run, OwedOutputs::Range made,
                                OutputBudget& budget) {
    const std::size_t room = budget.own_room(OutputBudget::kErrors);
    const std::size_t kept = EvalLimits{}.output_bytes;
    if (room < kept + run.message.payload.size()) {
        return {};
    }
    OwedOutputs owed{{}, {made}, array_hash()};
    owed.finish(rule);
    std::string bytes = original_bytes(rule, run, std::move(owed), true);
    if (room < kept + bytes.size()) {
        return {};
    }
    budget.take(OutputBudget::kErrors, bytes.size());
    return bytes;
}

}  // namespace causeway::rules
