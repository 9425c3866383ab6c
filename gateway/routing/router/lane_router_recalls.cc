// The runs of rules that the state of a set asks for: recalls, and the messages of a redrive.
#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "gateway/routing/router/lane_router.h"
#include "rules/engine/codecs/births.h"
#include "rules/engine/fingerprint.h"
#include "rules/engine/memory/kept_message.h"
#include "rules/engine/memory/state_text.h"

namespace causeway::router {
namespace {

// Whether `active` has an edited form of the former set's rule: one with its id, or a new rule with
// memory that shares a source with it.
bool has_successor(const rules::RuleSet& active, const rules::RuleSet& former,
                   const rules::RuleInfo& rule) {
    return std::ranges::any_of(active.rules(), [&](const rules::RuleInfo& one) {
        return one.enabled &&
               (one.id == rule.id ||
                (one.state &&
                 std::ranges::find_first_of(one.sources, rule.sources) != one.sources.end() &&
                 std::ranges::count(former.rules(), one.id, &rules::RuleInfo::id) == 0));
    });
}

// The newest of the former sets that may go on with the recall. Null: none.
LaneRouter::Set former_for(const keyed::DeferredRun& recall, const rules::RuleSet* active,
                           const std::vector<LaneRouter::Set>& formers) {
    const bool timer = recall.trigger == keyed::RunTrigger::kTimer;
    if (timer && (recall.window_end == 0 || active == nullptr)) {
        return nullptr;
    }
    for (const LaneRouter::Set& former : formers) {
        if (const auto rule = former->rule_for(recall)) {
            return !timer || has_successor(*active, *former, former->rules()[*rule]) ? former
                                                                                     : nullptr;
        }
    }
    return nullptr;
}

// Its payload shows the values, and a redrive makes the result once the rule is back.
void park_window(keyed::DeferredRun recall, std::string& outputs) {
    rules::Original original{recall.name.rule, {}, std::exchange(recall.message, {}), true, {}};
    encode(recall, original.recall);
    append_route_output({.kind = RouteKind::kParked,
                         .target = original.rule,
                         .key = "the rule that filled this window was edited, disabled or removed; "
                                "for its result, bring that version back and redrive",
                         .body = make_body({}, rules::window_json(recall)),
                         .tags = rules::encoded(original)},
                        outputs);
}

}  // namespace

// A message is seen through by the rules that have observed it, and a window by those that have
// filled it. Any other timer is for the rules of today.
std::uint64_t LaneRouter::route_recall(std::string_view bytes, SetMs /*now*/,
                                       std::string& outputs) {
    adopt();
    keyed::DeferredRun recall;
    rules::KeptMessage message;
    if (!decode(bytes, recall) || !rules::read_kept_message(recall.message, message)) {
        return 0;
    }
    if (recall.payload && !recall.payload->empty()) {
        message.view.payload = *recall.payload;
    }
    const bool timer = recall.trigger == keyed::RunTrigger::kTimer;
    message.view.mark = timer ? std::string_view() : message.view.mark;
    for (InUse* one : {&in_charge_of(message.view), &using_}) {
        if (one->set && one->set->rule_for(recall)) {
            return run(*one, message.view, &recall, {recall.at, random_}, outputs);
        }
    }
    std::unique_lock lock(mutex_);
    const Set former = former_for(recall, using_.set.get(), wanted_.formers);
    lock.unlock();
    if (former) {
        if (former_.set != former) {
            former_ = InUse(former);
        }
        return run(former_, message.view, &recall, {recall.at, random_}, outputs);
    }
    untaken_.fetch_add(1, std::memory_order_relaxed);
    if (timer && recall.window_end != 0 && evaluator_.limits().parks) {
        park_window(recall, outputs);
    }
    return 0;
}

std::uint64_t LaneRouter::route_again(std::string_view bytes, std::string_view body, SetMs now,
                                      std::string& outputs) {
    adopt();
    rules::Original original;
    rules::KeptMessage message;
    keyed::DeferredRun recall;
    if (!decode(bytes, original) || !rules::read_kept_message(original.message, message) ||
        (!original.recall.empty() && !decode(original.recall, recall))) {
        return 0;
    }
    if (!original.has_payload) {
        message.view.payload = parse_body(body).payload;
    }
    InUse& rules = in_charge_of(message.view);
    if (original.rejected && rules.set) {
        const rules::MessageView& view = message.view;
        const std::uint64_t version =
            run(rules, view, nullptr, {view.timestamp_ms, random_}, outputs);
        if (!evaluation_.rejected) {  // It is not retained, because a newer one may be.
            append_route_output(
                {RouteKind::kRepublish, view.topic, kReleasedKey, body, 0, view.qos, false, {}},
                outputs);
        }
        return version;
    }
    const auto found = rules::find_enabled(rules.set.get(), original.rule);
    // A rule that asks for no birth any more simply runs.
    const bool recalled = found && !original.recall.empty() && rules.set->rule_for(recall);
    if (!found || (!recalled && !original.recall.empty() &&
                   recall.name.rule != rules::kSparkplugBirthsRuleId)) {
        append_route_output(
            {.kind = RouteKind::kParked,
             .target = original.rule,
             .key = found ? "the rule has another key or other functions with memory by now"
                          : "the active rules have no such rule, or it is disabled",
             .body = {},
             .tags = bytes},
            outputs);
        return 0;
    }
    if (recalled) {
        recall.message = rules::keep_message(message.view, true);
    }
    const rules::RunAgain again{found->index, recalled ? &recall : nullptr, message.view,
                                original.owed, original.names_its_rule};
    return run(rules, message.view, again.recall, {now, random_}, outputs, &again);
}

}  // namespace causeway::router
