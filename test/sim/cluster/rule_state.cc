#include "test/sim/cluster/rule_state.h"

#include <algorithm>
#include <map>

#include <absl/strings/str_cat.h>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/keyed/offline.h"

namespace causeway::sim {
namespace {

using keyed::StatefulFunction;
using Lines = std::map<std::string, std::vector<std::string>>;  // by rule and key

constexpr keyed::RuleStateLimits kRoomy{1'000, 1U << 30, 3'600'000'000};

// "flags" has timers and once_per(), "window" hops, and "count" has one key for all sets.
std::vector<keyed::Observation> observations_of(const std::string& key, SetMs at, std::int64_t n) {
    std::vector<keyed::Observation> all(3);
    for (keyed::Observation& one : all) {
        one.key = key;
        one.budget = kRoomy;
        one.at = at;
    }
    const auto number = keyed::Number::of(n);
    all[0].name.rule = "flags";
    all[0].inputs = {{1, StatefulFunction::kHeldFor, 150, true, n % 3 != 0, {}, {}},
                     {2, StatefulFunction::kAbsentFor, 250, true, false, {}, {}},
                     {3, StatefulFunction::kChanged, 0, true, true, {}, n % 5 == 0 ? "a" : "b"},
                     {4, StatefulFunction::kCounter, 0, true, false, number, {}}};
    all[1].name.rule = "window";
    all[1].window = {1'000, 500, 0, 0};
    all[1].inputs = {{1, StatefulFunction::kCount, 0, true, false, {}, {}},
                     {2, StatefulFunction::kNumericAggregates, 0, true, false, number, {}}};
    all[2].name.rule = "count";
    all[2].key = "all";
    all[2].runs_rule_for_every_message = true;
    all[2].inputs = {
        {1, StatefulFunction::kCounter, 0, true, false, keyed::Number::of(std::int64_t{1}), {}}};
    return all;
}

// Nothing: the rule fires.
std::optional<keyed::Observation> once_per(const keyed::DeferredRun& recall) {
    if (recall.name.rule != "flags" || recall.passed_once_per_or_window) {
        return std::nullopt;
    }
    keyed::Observation asking;
    asking.name = recall.name;
    asking.key = recall.key;
    asking.budget = kRoomy;
    asking.at = recall.at;
    asking.once_per_period = 200;
    asking.run_awaiting_once_per = recall;
    return asking;
}

std::string line_of(const keyed::DeferredRun& recall) {
    if (recall.name.rule == "count") {
        return std::to_string(recall.results.at(0).summary.sum.integer());
    }
    std::string line = absl::StrCat("at ", recall.at);
    for (const keyed::FunctionResult& result : recall.results) {
        absl::StrAppend(&line, " ", result.boolean_value, "/", result.summary.count, "/",
                        result.summary.sum.integer());
    }
    return line;
}

void add_observation(const keyed::Observation& observation, std::string& outputs) {
    std::string bytes;
    encode(observation, bytes);
    append_route_output({RouteKind::kObservation, observation.key, {}, bytes, 0, 0, false, {}},
                        outputs);
}

void run_offline(keyed::InMemoryRuleState& keys, const std::vector<keyed::DeferredRun>& recalls,
                 Lines& lines) {
    for (const keyed::DeferredRun& recall : recalls) {
        if (const auto asking = once_per(recall)) {
            run_offline(keys, keys.observe(*asking), lines);
        } else {
            lines[recall.name.rule + " " + recall.key].push_back(line_of(recall));
        }
    }
}

Lines offline_lines(const std::vector<state::OutboxItem>& accepted) {
    Lines lines;
    std::map<std::string, keyed::InMemoryRuleState> by_key;
    const auto pass_time = [&](keyed::InMemoryRuleState& keys, SetMs until) {
        while (const auto recalls = keys.advance(until)) {
            run_offline(keys, *recalls, lines);
        }
    };
    for (const state::OutboxItem& item : accepted) {
        ByteReader in(item.request);
        const SetMs at = std::max(in.varint(), item.sent_at);
        for (const auto& observation :
             observations_of(item.key, at, static_cast<std::int64_t>(in.varint()))) {
            keyed::InMemoryRuleState& keys = by_key[observation.key];
            pass_time(keys, at);
            run_offline(keys, keys.observe(observation), lines);
        }
    }
    for (auto& [key, keys] : by_key) {
        pass_time(keys, keys.now() + 5'000);
    }
    return lines;
}

}  // namespace

std::uint64_t RulesWithMemory::route(const Publish& publish, SetMs now, std::string& outputs) {
    if (others_.interested(publish.topic)) {
        others_.route(publish, now, outputs);
    }
    if (!publish.topic.starts_with("d/")) {
        return 1;
    }
    // One of the set that takes the publish, so that its time is known.
    const std::string key(publish.qos == 2 ? publish.client_id : publish.key());
    const std::uint64_t n = hash64(publish.body) % 100;
    std::string accepted;
    ByteWriter(accepted).varint(now);
    ByteWriter(accepted).varint(n);
    append_route_output({RouteKind::kSink, kAccepted, key, accepted, 0, 0, false, {}}, outputs);
    for (const auto& observation : observations_of(key, now, static_cast<std::int64_t>(n))) {
        add_observation(observation, outputs);
    }
    return 1;
}

std::uint64_t RulesWithMemory::route_recall(std::string_view bytes, SetMs, std::string& outputs) {
    keyed::DeferredRun recall;
    CW_CHECK(decode(bytes, recall));
    if (const auto asking = once_per(recall)) {
        add_observation(*asking, outputs);
    } else {
        const std::string whose = recall.name.rule + " " + recall.key;
        const std::string line = line_of(recall);
        append_route_output({RouteKind::kSink, kOutputs, whose, line, 0, 0, false, {}}, outputs);
    }
    return 1;
}

std::string check_rule_state(const std::vector<state::OutboxItem>& accepted,
                             const std::vector<state::OutboxItem>& outputs) {
    Lines made;
    for (const state::OutboxItem& item : outputs) {
        made[item.key].push_back(item.request);
    }
    const Lines wanted = offline_lines(accepted);
    for (const auto& [whose, lines] : wanted) {
        const std::vector<std::string>& got = made[whose];
        const auto [one, other] = std::ranges::mismatch(lines, got);
        if (one != lines.end() || other != got.end()) {
            return absl::StrCat("INV-rule-state: output ", one - lines.begin() + 1, " of ", whose,
                                " is ", other == got.end() ? "missing" : *other, ", and offline ",
                                one == lines.end() ? "missing" : *one);
        }
    }
    return made.size() == wanted.size()
               ? ""
               : "INV-rule-state: there are outputs of a key without messages";
}

}  // namespace causeway::sim
