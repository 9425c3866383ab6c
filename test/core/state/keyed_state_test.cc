// The keys of rules with memory in a set: their rows, timers and recalls.
#include <map>

#include <gmock/gmock.h>

#include "core/keyed/offline.h"
#include "core/state/table/tables.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

using keyed::StatefulFunction;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

keyed::Observation door(const std::string& key, bool open, SetMs at) {
    keyed::Observation observation;
    observation.name = {"door", 7};
    observation.key = key;
    observation.budget = {1'000'000, 1U << 30, 60'000};
    observation.at = at;
    observation.inputs = {{1, StatefulFunction::kHeldFor, 2'000, true, open, {}, {}}};
    observation.message = {key, "client", "rest"};
    return observation;
}

std::string as_outputs(const std::vector<keyed::Observation>& observations) {
    std::string outputs;
    for (const keyed::Observation& observation : observations) {
        std::string bytes;
        encode(observation, bytes);
        append_route_output({RouteKind::kObservation, observation.key, {}, bytes, 0, 0, false, {}},
                            outputs);
    }
    return outputs;
}

Publish publish_with(std::string_view topic, std::string_view outputs) {
    Publish publish;
    publish.topic = topic;
    publish.body = std::string_view("\0", 1);
    publish.outputs = outputs;
    return publish;
}

std::size_t rows_of(Rig& rig, Table table) {
    std::size_t rows = 0;
    rig.kv().scan(key_of(table), after_prefix(key_of(table)),
                  [&](auto, auto) { return ++rows != 0; });
    return rows;
}

keyed::RuleStateView view_of(Rig& rig, const keyed::RuleStateQuery& query) {
    keyed::RuleStateView view;
    const RecordsFound found =
        rig.machine().read_records({keyed::record_key_of(query), false, {}, 1});
    EXPECT_TRUE(decode(found.records.at(0).value, view));
    return view;
}

class KeyedStateTest : public StateTest {
protected:
    ResultCode observe(const std::vector<keyed::Observation>& observations) {
        return rig.run(0, publish_with("t", as_outputs(observations))).code;
    }
    // Effect: ends what waits for the rules, as the leader does.
    std::vector<keyed::DeferredRun> take_recalls() {
        std::vector<keyed::DeferredRun> recalls;
        std::vector<std::string> commands;
        for (const SelfItem& item : rig.machine().read_self(0, ~std::uint64_t{0})) {
            EXPECT_TRUE(decode(item.event, recalls.emplace_back()));
            commands.push_back(rig.numbered(0, SelfPublish{item.n, {}, 0}));
        }
        rig.entry(commands);
        return recalls;
    }
    std::vector<std::string> recalled_keys() {
        std::vector<std::string> keys;
        for (const keyed::DeferredRun& recall : take_recalls()) {
            keys.push_back(recall.key);
        }
        return keys;
    }
    std::vector<keyed::Observation> doors(int count) {
        std::vector<keyed::Observation> all;
        all.reserve(count);
        for (int i = 0; i < count; ++i) {
            all.push_back(door("k" + std::to_string(i), true, rig.now()));
        }
        return all;
    }
};
CAUSEWAY_STATE_TESTS_OF(KeyedState, KeyedStateTest);

TEST_P(KeyedState, ATimerFiresOnceAndAClosedDoorLeavesNothing) {
    observe({door("a", true, rig.now()), door("b", true, rig.now())});
    EXPECT_EQ(rig.machine().next_timer(), rig.now() + 2'000);
    rig.pass_s(1);
    observe({door("b", false, rig.now())});
    EXPECT_THAT(recalled_keys(), IsEmpty());
    rig.pass_s(1);
    EXPECT_THAT(recalled_keys(), ElementsAre("a"));
    rig.pass_s(10);
    EXPECT_THAT(recalled_keys(), IsEmpty());
    observe({door("a", false, rig.now())});
    EXPECT_EQ(rows_of(rig, Table::kKeptKey) + rows_of(rig, Table::kKeptTimer), 0U);
    EXPECT_EQ(rig.machine().next_timer(), 0U);
    EXPECT_EQ(view_of(rig, {}).rule_totals.at(0).totals.bytes, 0U);
}

TEST_P(KeyedState, ARefusedPublishIsNotObserved) {
    StateLimits limits;
    limits.outbox.messages_max = 0;
    rig.limits(limits);
    std::string outputs = as_outputs({door("a", true, rig.now())});
    append_route_output({RouteKind::kSink, "full", {}, "x", 0, 0, false, {}}, outputs);
    EXPECT_EQ(rig.run(0, publish_with("t", outputs)).code, ResultCode::kQuotaExceeded);
    EXPECT_EQ(rows_of(rig, Table::kKeptKey), 0U);
}

TEST_P(KeyedState, TheBudgetRefusesNewKeysUntilOthersExpire) {
    std::vector<keyed::Observation> three = doors(3);
    for (keyed::Observation& one : three) {
        one.budget.keys_max = 2;
    }
    EXPECT_EQ(observe(three), ResultCode::kOk);
    const auto refused = take_recalls();
    ASSERT_EQ(refused.size(), 1U);
    EXPECT_EQ(refused[0].trigger, keyed::RunTrigger::kOverBudget);
    EXPECT_EQ(refused[0].message.topic, "k2");
    rig.pass_s(60);
    observe({three[2]});
    const keyed::RuleStateTotals totals = view_of(rig, {}).rule_totals.at(0).totals;
    EXPECT_THAT((std::array{totals.keys, totals.refused_messages, totals.expired_keys,
                            totals.fired_timers}),
                ElementsAre(1, 1, 2, 2));
}

TEST_P(KeyedState, TimersWaitWhileTheRulesAreBehind) {
    observe(doors(4'200));
    rig.pass_s(2);
    rig.settle();
    EXPECT_EQ(rig.machine().next_timer(), 0U);
    EXPECT_EQ(take_recalls().size(), 4'096U);
    rig.settle();
    EXPECT_EQ(take_recalls().size(), 104U);
}

TEST_P(KeyedState, IsListedInPagesAndForgotten) {
    observe(doors(600));
    const keyed::RuleStateView page = view_of(rig, {{"door", 7}, "k59", "k590", 3});
    ASSERT_EQ(page.keys.size(), 3U);
    EXPECT_EQ(page.keys[0].key, "k591");
    EXPECT_TRUE(page.has_more_keys);
    EXPECT_EQ(rig.run(0, Forget{"door", "k1"}).detail, "\1");
    EXPECT_EQ(rig.run(0, Forget{"doo", {}}).detail, std::string(1, '\0'));
    EXPECT_EQ(ByteReader(rig.run(0, Forget{"door", {}}).detail).varint(), 599U);
    observe({door("k5", true, rig.now())});
    rig.pass_s(2);
    rig.settle();
    EXPECT_THAT(recalled_keys(), ElementsAre("k5"));
    EXPECT_EQ(rows_of(rig, Table::kKeptKey) + rows_of(rig, Table::kKeptTimer) +
                  rows_of(rig, Table::kForgotten),
              2U);
}

TEST_P(KeyedState, AKeyOfAnotherSetIsKeptThereOnce) {
    Sets sets(2, GetParam());
    keyed::Observation counted = door(sets.key_in(2), true, sets.rig(1).now());
    counted.inputs = {
        {1, StatefulFunction::kCounter, 0, true, false, keyed::Number::of(std::int64_t{1}), {}}};
    counted.runs_rule_for_every_message = true;
    sets.lead(1, publish_with(sets.key_in(1), as_outputs({counted, counted})));
    sets.send();
    sets.change_leader(1);
    sets.pump();
    EXPECT_EQ(rows_of(sets.rig(1), Table::kKeptKey), 0U);
    const auto items = sets.rig(2).machine().read_self(0, ~std::uint64_t{0});
    ASSERT_EQ(items.size(), 2U);
    keyed::DeferredRun last;
    ASSERT_TRUE(decode(items[1].event, last));
    EXPECT_EQ(last.results.at(0).summary.sum.integer(), 2);
}

keyed::Observation random_observation(Random& random, SetMs at) {
    keyed::Observation one = door("k" + std::to_string(random.below(4)), random.chance(3, 4), at);
    const auto number = keyed::Number::of(static_cast<std::int64_t>(random.below(9)));
    one.budget.key_expiry_ms = 8'000;
    if (random.chance(1, 2)) {
        one.inputs.push_back({2, StatefulFunction::kAbsentFor, 1'500, true, false, {}, {}});
        one.inputs.push_back({3, StatefulFunction::kCounter, 0, true, false, number, {}});
        return one;
    }
    one.name.rule = "window";
    one.window = {2'000, 1'000, 300, 700};
    one.event_time = at + 1'200 - random.below(4'500);
    one.inputs = {{1, StatefulFunction::kCount, 0, true, false, {}, {}},
                  {2, StatefulFunction::kPercentiles, 0, true, false, number, {}}};
    return one;
}

TEST_P(KeyedState, ATimerThatAnEventHasSetMakesNoEvent) {
    StateLimits limits;
    limits.events = mask_of(EventKind::kClientConnected) | mask_of(EventKind::kMessageDelivered);
    rig.limits(limits);
    const StreamId stream = rig.hello(1);
    rig.subscribe(stream, rig.open(stream, "app", 1), "out", 1);
    const auto finish_last = [this](const std::string& outputs) {
        rig.run(0, SelfPublish{rig.machine().read_self(0, ~std::uint64_t{0}).back().n, outputs, 1});
    };
    finish_last(as_outputs({door("a", true, rig.now())}));
    rig.pass_s(2);
    std::string republish;
    append_route_output({RouteKind::kRepublish, "out", {}, make_body({}, "x"), 0, 1, false, {}},
                        republish);
    finish_last(republish);
    EXPECT_EQ(rig.delivered(stream).size(), 1U);
    EXPECT_THAT(rig.out().self_items, IsEmpty());
}

TEST_P(KeyedState, DamagedObservationsKeepTheTablesConsistent) {
    Random random(20);
    for (int i = 0; i < 400; ++i) {
        std::string outputs = as_outputs({random_observation(random, rig.now())});
        char& damaged = outputs[6 + random.below(outputs.size() - 6)];
        damaged = static_cast<char>(damaged ^ (1 << random.below(8)));
        rig.run(0, publish_with("t", outputs));
        rig.pass_s(random.below(2));
        take_recalls();
    }
    std::uint64_t keys = 0;
    for (const keyed::RuleStateView::RuleTotals& kept : view_of(rig, {}).rule_totals) {
        keys += kept.totals.keys;
    }
    EXPECT_GT(keys, 0U);
    EXPECT_EQ(rows_of(rig, Table::kKeptKey), keys);
    EXPECT_EQ(rows_of(rig, Table::kKeptTimer), keys);
}

// Steps come at random, and often much too late.
TEST_P(KeyedState, GivesWhatTheOfflineKeysDo) {
    Random random(19);
    keyed::InMemoryRuleState offline;
    std::map<std::string, std::string> here;
    std::map<std::string, std::string> there;
    const auto note = [](const std::vector<keyed::DeferredRun>& recalls, auto& all) {
        for (const keyed::DeferredRun& recall : recalls) {
            encode(recall, all[recall.name.rule + recall.key]);
        }
    };
    for (int i = 0; i <= 600; ++i) {
        rig.pass_ms(i == 600 ? 20'000 : random.below(random.chance(1, 40) ? 12'000 : 500));
        while (const auto recalls = offline.advance(rig.now())) {
            note(*recalls, there);
        }
        if (i == 600 || random.chance(1, 8)) {
            rig.step();
        } else {
            const keyed::Observation one = random_observation(random, rig.now());
            observe({one});
            note(offline.observe(one), there);
        }
        note(take_recalls(), here);
    }
    EXPECT_EQ(here.size(), 8U);
    EXPECT_TRUE(here == there);
    EXPECT_EQ(rows_of(rig, Table::kKeptKey) + rows_of(rig, Table::kKeptTimer), 0U);
}

}  // namespace
}  // namespace causeway::state
