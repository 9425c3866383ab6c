// What rules with memory leave in the log and in the store.
#include <string>
#include <vector>

#include "core/keyed/key.h"
#include "core/message/peer.h"
#include "core/state/keyed_state.h"
#include "core/state/table/rows.h"
#include "test/formats/samples.h"

namespace causeway::formats {
namespace {

template <typename Record>
Sample keyed_sample(const std::string& name, const Record& record) {
    return record_sample("keyed/" + name, record);
}

}  // namespace

void add_keyed_samples(std::vector<Sample>& all) {
    keyed::ValueSummary summary = keyed::summary_of(keyed::Number::of(2.5), true);
    summary.first = "sa";
    summary.last = "j7";
    summary.last_at = 300;
    const keyed::SavedMessage message{"t", "c", "rest"};
    const keyed::Window window{600, 300, 5, 6};
    const keyed::DeferredRun recall{{"r", 1}, "k", keyed::RunTrigger::kTimer, true,   300,
                                    2,        3,   {{4, true, summary}},      message};
    const keyed::FunctionArguments input{4,    keyed::StatefulFunction::kHeldFor,   300, true,
                                         true, keyed::Number::of(std::int64_t{-1}), "v"};
    const keyed::FunctionState cell{
        4, keyed::StatefulFunction::kPercentiles, 300, 7, true, {}, {{900, summary}}};
    const keyed::RuleStateTotals totals{1, 2, 3, 4, 5, 6, 7, 8, 300};
    PeerItem item;
    item.kind = PeerItemKind::kObservation;
    item.body = "observation";
    item.from_event = true;
    all.push_back(keyed_sample("recall", recall));
    all.push_back(keyed_sample(
        "observation",
        keyed::Observation{
            {"r", 1}, "k", {1, 2, 3}, 300, true, 8, window, 9, {input}, message, 10, recall}));
    all.push_back(
        keyed_sample("row", keyed::KeyState{300, 1, {cell}, {2, 3}, window, 4, message, 5, 6}));
    keyed::Observation later{{"r", 1}, "k", {1, 2, 3}, 300, false, {}, {}, 9, {}, message, 0, {}};
    later.window.allowed_lateness = 6;
    later.runs_rule_if_late = true;
    all.push_back(keyed_sample("observation_by_own_time", later));
    later.window = {600, 300, 0, 6, {{0, 5}, {300, 7}}};
    later.run_awaiting_once_per.emplace(recall).window_start = 2;
    all.push_back(keyed_sample("observation_in_a_zone", later));
    all.push_back(
        keyed_sample("row_of_level_12",
                     keyed::KeyState{300, 1, {}, {}, later.window, 4, message, 0, 0, 0, false, 9}));
    keyed::Observation parkable{{"r", 1}, "k", {1, 2, 3}, 300,     false, {},
                                {},       {},  {},        message, 0,     recall};
    parkable.rule_edit_closes_windows = parkable.run_awaiting_once_per->covers_all_rule_functions =
        true;
    parkable.payload = "payload";
    parkable.run_awaiting_once_per->payload = "payload";
    all.push_back(keyed_sample("observation_of_level_22", parkable));
    all.push_back(keyed_sample(
        "row_of_level_22",
        keyed::KeyState{300, 1, {}, {}, window, 4, message, 0, 0, 0, false, {}, true, 7}));
    all.push_back(
        keyed_sample("view", keyed::RuleStateView{{{{"r", 1}, totals}}, {{"k", "row"}}, true}));
    all.push_back(keyed_sample("rule", state::RuleStateRow{300, {"r", 1}, totals}));
    all.push_back(keyed_sample("key", state::RuleKeyRow{300, 2, "row"}));
    all.push_back(keyed_sample("peer_item", item));
    all.push_back(command_sample("keyed/forget", Forget{"r", "k"}));
}

}  // namespace causeway::formats
