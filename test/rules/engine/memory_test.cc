// Rules with memory: what is refused, what fails, and what a change of the rule keeps. The examples
// of docs/rules/rules.md are run by manual_test.cc.
#include <gmock/gmock.h>

#include "rules/engine/explain.h"
#include "rules/engine/memory/durations.h"
#include "rules/engine/memory/kept_message.h"
#include "rules/engine/memory/rehearsal.h"
#include "rules/engine/memory/state_text.h"
#include "rules/engine/run_tests.h"
#include "rules/engine/value.h"
#include "rules/sql/parser.h"
#include "rules/sql/printer.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::string rule_with(const std::string& sql, const std::string& more = "") {
    return R"({"id": "r", "actions": [{"queue": {"name": "q"}}], )" + more +
           "\"sql\": " + json_string(sql) + "}";
}

class Remembering {
public:
    explicit Remembering(const std::string& file)
        : set_(compile_or_fail(file)), rehearsal_(*set_) {}

    // Bodies and errors of the message, which comes `after` the one before, and of what was due
    // first.
    std::vector<std::string> send(std::string_view payload, SetMs after = 1,
                                  std::string_view topic = "a/1") {
        std::vector<std::string> lines = wait(after);
        MessageView message = message_on(topic, payload);
        message.timestamp_ms = rehearsal_.keys().now();
        add(rehearsal_.run(message, {.random = random_}), lines);
        return lines;
    }
    std::vector<std::string> wait(SetMs time) {
        std::vector<std::string> lines;
        const SetMs until = rehearsal_.keys().now() + time;
        while (const Evaluation* timer = rehearsal_.next_timer(until, {.random = random_})) {
            add(*timer, lines);
        }
        return lines;
    }
    [[nodiscard]] const RuleCounters& counters() const { return rehearsal_.counters()[0]; }

private:
    static void add(const Evaluation& evaluation, std::vector<std::string>& lines) {
        for (const Output& output : evaluation.outputs) {
            lines.push_back(output.body);
        }
        for (const Failure& failure : evaluation.failures) {
            lines.push_back(failure.error);
        }
    }

    std::shared_ptr<const RuleSet> set_;
    Rehearsal rehearsal_;
    Random random_{1};
};

keyed::Observation observation_for(const std::string& sql,
                                   std::string_view payload = "{\"a\": true}") {
    Bench bench(rule_with(sql));
    keyed::Observation observation;
    EXPECT_TRUE(decode(bench.run("a/1", payload).remembered.at(0).observation, observation));
    return observation;
}

TEST(Memory, MistakesAreRefusedWithTheirRemedy) {
    const std::vector<std::pair<std::string, std::string>> cases = {
        {"SELECT avg(qos) FROM 'a'", "avg() needs a window"},
        {"SELECT qos FROM 'a' GROUP BY topic", "GROUP BY needs a window"},
        {"SELECT qos FROM 'a' WHERE count(*) > 1 GROUP BY tumbling('1m')", "HAVING chooses"},
        {"SELECT max(qos) AS m FROM 'a' WHERE m > 1 GROUP BY tumbling('1m')", "'m' has memory"},
        {"SELECT changed(qos) FROM 'a' GROUP BY tumbling('1m')", "second rule"},
        {"SELECT changed(previous(qos)) FROM 'a'", "another function with memory"},
        {"SELECT counter() AS n FROM 'a' GROUP BY n", "cannot stand in GROUP BY"},
        {"FOREACH payload INCASE changed(item) FROM 'a'", "FOREACH has no memory"},
        {"SELECT (FOREACH payload DO changed(item)) AS x FROM 'a'", "cannot stand in FOREACH"},
        {"SELECT qos FROM 'a' WHERE retain OR once_per('1m')", "by AND"},
        {"SELECT qos FROM 'a' WHERE once_per('1m') AND once_per('2m')", "stands once"},
        {"SELECT qos FROM 'a' WHERE held_for(retain, 120)", "a time such as"},
        {"SELECT qos FROM 'a' WHERE held_for(retain, '2 minutes')", "a time such as"},
        {"SELECT qos FROM 'a' WHERE held_for(retain, '0s')", "at least 100ms"},
        {"SELECT qos FROM 'a' WHERE held_for('2m')", "held_for(condition, '2m')"},
        {"SELECT qos FROM 'a' HAVING retain", "HAVING needs a window"},
        {"SELECT qos FROM 'a' GROUP BY sliding('1m') TIME BY qos", "tumbling or hopping"},
        {"SELECT qos FROM 'a' GROUP BY hopping('1h', '7m')", "multiple"},
        {"SELECT qos FROM 'a' GROUP BY hopping('1d', '1s')", "longer hop"},
        {"SELECT count(*) FROM 'a' GROUP BY hopping('1d')", "a window is"},
        {"SELECT qos FROM 'a' GROUP BY tumbling('1d', 'Europe/Olso')", "like 'Europe/Berlin'"},
        {"SELECT qos FROM 'a' WHERE once_per('1m') TIME BY qos", "such as held_for()"},
        {"SELECT qos FROM 'a' WHERE held_for(retain, previous(topic))", "cannot stand in the time"},
        {"SELECT qos FROM 'a' GROUP BY tumbling('1d'), sliding('1h')", "one window"},
        {"SELECT tumbling('1d') AS w FROM 'a'", "by itself in GROUP BY"},
        {"SELECT percentile(qos, 101) FROM 'a' GROUP BY tumbling('1d')", "0 to 100"},
        {"SELECT window_start FROM 'a'", "unknown field"}};
    for (const auto& [sql, remedy] : cases) {
        const SourceFile file{"r.json", rule_with(sql)};
        const auto set = RuleSet::compile({&file, 1});
        ASSERT_FALSE(set) << sql;
        EXPECT_THAT(set.error()[0].message, HasSubstr(remedy)) << sql;
    }
}

TEST(Memory, TheNewWordsAreNotReservedAndArePrintedBack) {
    compile_or_fail(
        rule_with("SELECT qos AS group, qos AS time, qos AS having FROM 'a' WHERE time"));
    const std::string text =
        "SELECT count(*) FROM 'a' WHERE retain GROUP BY topic, tumbling('1m') HAVING count(*) > 1 "
        "TIME BY "
        "payload.at LATE '1s' DISTINCT BY payload.id";
    const auto query = sql::parse(text);
    ASSERT_TRUE(query);
    EXPECT_EQ(sql::print(*query), text);
    EXPECT_FALSE(sql::same(*query, *sql::parse(text + "x")));
}

TEST(Memory, Durations) {
    EXPECT_EQ(parse_duration("1h30m5s7ms"), 5'405'007U);
    EXPECT_EQ(duration_text(5'405'007), "1h30m5s7ms");
    for (const char* text : {"", "5", "m", "-1s", "1.5h", "367d", "99999999999s", "1m "}) {
        EXPECT_FALSE(parse_duration(text)) << text;
    }
}

TEST(Memory, WrongValuesFailTheRuleAndLeaveTheStateAlone) {
    Remembering sum(
        rule_with("SELECT VALUE sum(payload.n) FROM '#' GROUP BY payload.k, sliding('1h')"));
    EXPECT_THAT(sum.send(R"({"k": 1, "n": 2})"), ElementsAre("2"));
    EXPECT_THAT(sum.send(R"({"k": 1, "n": "n/a"})"), ElementsAre(HasSubstr("found string")));
    EXPECT_THAT(sum.send(R"({"k": 1, "n": 1e308})"), ElementsAre(HasSubstr("too large")));
    EXPECT_THAT(sum.send(R"({"n": 3})"), ElementsAre(HasSubstr("the key is undefined")));
    EXPECT_THAT(sum.send("{\"k\": \"" + std::string(257, 'k') + "\"}"),
                ElementsAre(HasSubstr("256 bytes")));
    EXPECT_THAT(sum.send(R"({"k": 1, "n": 9223372036854775807})"),
                ElementsAre(HasSubstr("922337203685477")));
    Remembering large(rule_with("SELECT previous(payload) FROM '#'"));
    for (int i = 0; i < 110; ++i) {
        ASSERT_THAT(large.send(std::string(5'000, 'x')), ElementsAre(HasSubstr("4 KiB")));
    }
    Remembering timed(
        rule_with("SELECT count(*) FROM '#' GROUP BY tumbling('1m') TIME BY payload"));
    EXPECT_THAT(timed.send("1700000000", kTestTimeMs), ElementsAre(HasSubstr("by 1000")));
}

TEST(Memory, ChangedComparesAsEqualsDoes) {
    Remembering rule(rule_with("SELECT VALUE 1 FROM '#' WHERE changed(payload.v)"));
    const std::string large(1'000, 'x');
    EXPECT_EQ(rule.send(R"({"v": {"a": 1, "b": [2.0]}})").size(), 1U);
    EXPECT_THAT(rule.send(R"({"v": {"b": [2], "a": 1.0}})"), IsEmpty());
    EXPECT_THAT(rule.send("{}"), IsEmpty());
    EXPECT_EQ(rule.send(R"({"v": null})").size(), 1U);
    EXPECT_EQ(rule.send(R"({"v": "null"})").size(), 1U);
    EXPECT_EQ(rule.send("{\"v\": \"" + large + "a\"}").size(), 1U);
    EXPECT_THAT(rule.send("{\"v\": \"" + large + "a\"}"), IsEmpty());
    EXPECT_EQ(rule.send("{\"v\": \"" + large + "b\"}").size(), 1U);
    // What changes nothing is not recalled, and the counters add up.
    const RuleCounters& count = rule.counters();
    EXPECT_THAT((std::array{count.matched, count.recalled, count.remembered, count.passed,
                            count.no_result}),
                ElementsAre(8, 5, 7, 5, 1));
}

TEST(Memory, AMessageWithoutTheFieldIsNoAllClear) {
    Remembering rule(rule_with(
        "SELECT payload.t > 5 AS hot FROM '#' WHERE changed(hot, false) OR (NOT hot AND qos = 1)"));
    EXPECT_THAT(rule.send(R"({"t": 9})"), ElementsAre(R"({"hot":true})"));
    EXPECT_THAT(rule.send(R"({"lid": 1})"), IsEmpty());
    EXPECT_THAT(rule.send(R"({"t": 1})"), ElementsAre(R"({"hot":false})"));
}

TEST(Memory, AFailedReadingIsNoAllClear) {
    for (const std::string hot : {"payload.t > 5", "payload.t = 9", "payload.t IN (9)",
                                  "payload.t BETWEEN 8 AND 10", "payload.s LIKE 'h%'"}) {
        Remembering rule(rule_with("SELECT " + hot + " AS hot FROM '#' WHERE changed(hot, false)"));
        EXPECT_THAT(rule.send(R"({"t": 9, "s": "hot"})"), ElementsAre(R"({"hot":true})")) << hot;
        EXPECT_THAT(rule.send(R"({"t": null, "s": null})"), IsEmpty()) << hot;
        EXPECT_THAT(rule.send(R"({"t": 1, "s": "cold"})"), ElementsAre(R"({"hot":false})")) << hot;
    }
}

TEST(Memory, ARuleThatAsksForNullSeesIt) {
    for (const std::string failed :
         {"payload.t IS NULL", "payload.t = NULL", "NULL = payload.t", "payload.t IN (NULL, -1)"}) {
        Remembering rule(rule_with("SELECT VALUE counter(" + failed + ") FROM '#'"));
        EXPECT_THAT(rule.send(R"({"t": 9})"), ElementsAre("0")) << failed;
        EXPECT_THAT(rule.send(R"({"t": null})"), ElementsAre("1")) << failed;
    }
}

TEST(Memory, AFailedReadingHidesNoJump) {
    Remembering rule(
        rule_with("SELECT previous(payload.kg) AS was FROM '#' WHERE abs(payload.kg - was) > 500"));
    EXPECT_THAT(rule.send(R"({"kg": 9000})"), IsEmpty());
    EXPECT_THAT(rule.send(R"({"kg": null})"), IsEmpty());
    EXPECT_THAT(rule.send(R"({"kg": 7000})"), ElementsAre(R"({"was":9000})"));
}

TEST(Memory, WhatCanHardlyBeMeantIsWarnedOf) {
    for (const auto& [sql, words] :
         {std::pair("SELECT qos FROM 'a' WHERE held_for(retain, '1m') AND changed(qos)",
                    "hardly ever"),
          std::pair("SELECT percentile(qos, 0.95) FROM 'a' GROUP BY sliding('1m')",
                    "from 0 to 100"),
          std::pair("SELECT topic(2), count(*) FROM 'a' GROUP BY sliding('1m')",
                    "all messages together")}) {
        const auto set = compile_or_fail(rule_with(sql));
        ASSERT_EQ(set->warnings().size(), 1U) << sql;
        EXPECT_THAT(set->warnings()[0].message, HasSubstr(words));
    }
}

TEST(Memory, ATimerRunsWithTheLastMessageThatSaidSomething) {
    Remembering rule(
        rule_with("SELECT payload.n, timestamp, now_timestamp('millisecond') AS now, "
                  "counter(payload.n) FROM '#' WHERE held_for(payload.on, '1s')"));
    rule.send(R"({"on": true, "n": 1})", 100);
    rule.send(R"({"on": true, "n": 2})", 100);
    rule.send("{}", 100);
    EXPECT_THAT(rule.wait(5'000), ElementsAre(R"({"n":2,"timestamp":200,"now":1100,"counter":3})"));
}

TEST(Memory, AtATimerPreviousIsTheValueBeforeTheLastMessage) {
    Remembering rule(
        rule_with("SELECT VALUE [previous(payload), payload] FROM '#' WHERE absent_for('1s')"));
    rule.send("1");
    rule.send("2");
    EXPECT_THAT(rule.wait(1'000), ElementsAre("[1,2]"));
}

TEST(Memory, WhatIsKeptDoesNotUseUpTheOutputOfOtherRules) {
    Bench bench(
        "[" + rule_with("SELECT payloadlen() FROM '#' WHERE once_per('1m')") +
        R"(, {"id": "all", "sql": "SELECT VALUE payload FROM '#'", "actions": [{"queue": {"name": "q"}}]}])");
    const Evaluation& both = bench.run("a", std::string(200'000, 'x'));
    EXPECT_EQ(both.outputs.size() + both.remembered.size(), 2U);
}

TEST(Memory, AnotherZoneStartsItsOwnWindows) {
    keyed::RuleStateTotals totals;
    const keyed::KeyChange first = keyed::apply_observation(
        {}, observation_for("SELECT count(*) FROM '#' GROUP BY tumbling('1d')"), 1, totals);
    const keyed::KeyChange second = keyed::apply_observation(
        first.encoded_state,
        observation_for("SELECT count(*) FROM '#' GROUP BY tumbling('1d', '+01:00')"), 2, totals);
    EXPECT_EQ(second.next_due_at, 23U * 3'600'000);
}

// Apply may come later than the leader's time stamp. The day that follows here has 23 hours.
TEST(Memory, AMessageThatIsAppliedAfterMidnightFallsIntoTheZonesNextDay) {
    constexpr SetMs kMidnight = 1'711'839'600'000;
    Bench bench(rule_with("SELECT count(*) FROM '#' GROUP BY tumbling('1d', 'Europe/Berlin')"));
    MessageView message = message_on("a", "");
    message.timestamp_ms = kMidnight - 1;
    keyed::Observation observation;
    ASSERT_TRUE(decode(bench.run(message, {.random = bench.random()}).remembered.at(0).observation,
                       observation));
    keyed::RuleStateTotals totals;
    EXPECT_EQ(keyed::apply_observation({}, observation, kMidnight - 1, totals).next_due_at,
              kMidnight);
    EXPECT_EQ(keyed::apply_observation({}, observation, kMidnight, totals).next_due_at,
              kMidnight + SetMs{23} * 3'600'000);
}

TEST(Memory, ShortHopsTakeTheOffsetOfTheirZone) {
    Remembering rule(
        rule_with("SELECT VALUE window_end FROM '#' GROUP BY hopping('2h', '1h', 'Asia/Kolkata')"));
    rule.send("");
    EXPECT_THAT(rule.wait(kDayMs), ElementsAre("1800000", "5400000"));
}

TEST(Memory, OncePerOutlastsTimersThatFireLate) {
    keyed::RuleStateTotals totals;
    const keyed::Observation held =
        observation_for("SELECT qos FROM '#' WHERE held_for(payload.a, '1s')");
    keyed::Observation asking = observation_for("SELECT qos FROM '#' WHERE once_per('1h')");
    const std::string row =
        keyed::apply_observation(keyed::apply_observation({}, held, 0, totals).encoded_state,
                                 asking, 0, totals)
            .encoded_state;
    const keyed::KeyChange late = keyed::fire_due_timers(row, held.name, held.key, kDayMs, totals);
    asking.at = late.deferred_runs.at(0).at;
    EXPECT_THAT(keyed::apply_observation(late.encoded_state, asking, kDayMs, totals).deferred_runs,
                IsEmpty());
}

TEST(Memory, ARehearsalEndsWhenItsWorkIsDone) {
    const auto set =
        compile_or_fail(rule_with("SELECT count(*) FROM '#' GROUP BY hopping('36s', '100ms')"));
    Rehearsal rehearsal(*set, 20);
    Random random(1);
    rehearsal.run(message_on("a", ""), {.random = random});
    while (rehearsal.next_timer(kDayMs, {.random = random}) != nullptr) {
    }
    EXPECT_EQ(rehearsal.counters()[0].passed, 10U);
}

TEST(Memory, ThePayloadIsKeptOnlyIfItIsReadAgain) {
    const auto kept = [](const std::string& sql) {
        const keyed::Observation observation = observation_for(sql);
        KeptMessage message;
        return read_kept_message(observation.message, message) && !message.view.payload.empty();
    };
    EXPECT_FALSE(kept("SELECT topic FROM '#' WHERE held_for(payload.a, '1m')"));
    EXPECT_FALSE(kept("SELECT count(payload.a) FROM '#' WHERE payload.a GROUP BY sliding('1m')"));
    for (const std::string item :
         {"*", "payload.a", "payloadlen()", "strlen(payload)", "previous(qos, payload)"}) {
        EXPECT_TRUE(kept("SELECT " + item + " FROM '#' WHERE changed(qos)")) << item;
    }
    Remembering templated(R"x({"id": "r", "sql": "SELECT qos FROM '#' WHERE changed(qos)",
                              "actions": [{"queue": {"name": "q", "body": "${$.payload}"}}]})x");
    EXPECT_THAT(templated.send("text"), ElementsAre("text"));
}

TEST(Memory, OneRuleFeedsAnotherAndLoopsAreCut) {
    Remembering rules(R"x([
        {"id": "mean", "sql": "SELECT avg(payload) AS mean FROM 'a/#' GROUP BY tumbling('1s')", "actions": [{"republish": {"topic": "b"}}]},
        {"id": "high", "sql": "SELECT VALUE 'high' FROM 'b' WHERE changed(payload.mean > 5, false)", "actions": [{"republish": {"topic": "a/2"}}]}])x");
    rules.send("8");
    EXPECT_THAT(rules.wait(60'000), ElementsAre(R"({"mean":8.0})", "high"));
    EXPECT_EQ(rules.counters().cut, 1U);
}

TEST(Memory, AFullBudgetFailsTheRuleButNeverSuspendsIt) {
    Remembering rule(rule_with("SELECT VALUE counter() FROM '#'",
                               R"("state": {"max_keys": 1, "expire_s": 10},)"));
    EXPECT_THAT(rule.send("", 1, "first"), ElementsAre("1"));
    for (int i = 0; i < 150; ++i) {
        ASSERT_THAT(rule.send("", 1, "second"), ElementsAre(HasSubstr("max_keys")));
    }
    EXPECT_THAT(rule.send("", 1, "first"), ElementsAre("2"));
    EXPECT_THAT(rule.send("", 10'000, "second"), ElementsAre("1"));
}

TEST(Memory, ManyValuesAreRoundedWithinTheirBounds) {
    Remembering day(
        rule_with("SELECT VALUE percentile(payload, 90) FROM '#' GROUP BY hopping('2h', '1h')"));
    Remembering recent(rule_with("SELECT VALUE count(*) FROM '#' GROUP BY sliding('6400ms')"));
    std::vector<std::string> count;
    for (int i = 0; i < 1'200; ++i) {
        day.send(std::to_string(1 + (i * 7 % 1'200) * 0.83));
        count = recent.send("", 10);
    }
    EXPECT_NEAR(std::stod(day.wait(3'600'000).at(0)), 896.65, 896.65 * 0.016);
    EXPECT_NEAR(std::stod(count.at(0)), 640, 640.0 / 128);
}

// Stored state is found by these numbers. If they change, an upgrade loses it.
TEST(Memory, TheSameKeyAndFunctionKeepTheirState) {
    const keyed::Observation one =
        observation_for("SELECT qos FROM '#' WHERE held_for(payload.a AND qos IN (0, 1.5), '2m')");
    EXPECT_EQ(one.name.key_expression_hash, 10543812197678714912U);
    EXPECT_EQ(one.inputs.at(0).function_id, 2047045030128432587U);
    const keyed::Observation same = observation_for(
        "SELECT payload.a AS x, changed(x) FROM 'a/+' WHERE HELD_FOR(x and (qos in (0,1.5)), '3m') "
        "GROUP BY topic");
    EXPECT_EQ(same.name, one.name);
    EXPECT_EQ(same.inputs.at(1).function_id, one.inputs[0].function_id);
    const keyed::Observation other = observation_for(
        "SELECT qos FROM '#' WHERE held_for(payload.a, '1m') OR held_for(payload.a, '2m') GROUP BY "
        "topic(1), topic");
    EXPECT_NE(other.name, one.name);
    EXPECT_EQ(other.key, "a/a%2F1");
    EXPECT_EQ(observation_for("SELECT counter() FROM '#' GROUP BY payload", "\xFF").key, "/w==");
    EXPECT_NE(other.inputs.at(0).function_id, other.inputs.at(1).function_id);
    const keyed::Observation window =
        observation_for("SELECT avg(qos), max(qos) FROM '#' GROUP BY tumbling('1d', '-05:00')");
    ASSERT_EQ(window.inputs.size(), 2U);
    EXPECT_EQ(window.inputs[1].function_id, 9682101206372613604U);
    EXPECT_EQ(window.window.offset, 19U * 3'600'000);
}

std::string reading(std::int64_t seconds, const std::string& more = "") {
    return "{" + more + R"("ts": )" +
           std::to_string(static_cast<std::int64_t>(kTestTimeMs) + seconds * 1000) + "}";
}

// Three minutes of readings come at once. The clock of a test starts 20 s after a full minute.
TEST(Memory, EveryReadingOfABacklogIsInAWindowOrIsRecovered) {
    Remembering rules(R"x([
        {"id": "r", "sql": "SELECT VALUE count(*) FROM 'a/#' GROUP BY topic, tumbling('1m') TIME BY payload.ts",
         "actions": [{"queue": {"name": "q"}}]},
        {"id": "rest", "actions": [{"queue": {"name": "q"}}],
         "sql": "SELECT VALUE -count(*) FROM '$events/rule/failed' WHERE reason = 'late' GROUP BY topic, payload.ts div 60000, tumbling('1s')"}])x");
    rules.wait(kTestTimeMs);
    std::vector<std::string> errors;
    for (int second = -180; second < 0; ++second) {
        std::ranges::move(rules.send(reading(second), 0), std::back_inserter(errors));
    }
    ASSERT_EQ(errors.size(), 100U);
    EXPECT_THAT(errors[0], HasSubstr("time 2023-11-14T22:10:20.000Z is late for its windows up to "
                                     "the one that ended at 2023-11-14T22:11:00.000Z, so it is "
                                     "left out; raise LATE"));
    EXPECT_EQ(rules.counters().failed_by_reason[static_cast<std::size_t>(FailReason::kLate)], 100U);
    EXPECT_THAT(rules.wait(kDayMs), ElementsAre("-40", "-60", "60", "20"));
}

TEST(Memory, WhateverItsTimeKeepsOutOfAWindowIsTold) {
    Remembering rule(
        rule_with("SELECT VALUE count(*) FROM '#' GROUP BY hopping('2m', '1m') TIME BY payload.ts "
                  "LATE '1s'"));
    rule.wait(kTestTimeMs);
    EXPECT_THAT(rule.send(reading(-30)), ElementsAre(HasSubstr("22:13:00.000Z, so only later")));
    EXPECT_THAT(rule.send(reading(61)), ElementsAre(HasSubstr("too far ahead")));
    EXPECT_THAT(rule.wait(kDayMs), ElementsAre("1"));

    // A longer LATE does not open again what is closed.
    const std::string sql =
        "SELECT count(*) FROM '#' GROUP BY tumbling('1m') TIME BY payload LATE ";
    keyed::RuleStateTotals totals;
    keyed::Observation first = observation_for(sql + "'1s'", "70000");
    const std::string row = keyed::apply_observation({}, first, 70'000, totals).encoded_state;
    const keyed::KeyChange then =
        keyed::apply_observation(row, observation_for(sql + "'1h'", "5"), 70'000, totals);
    EXPECT_EQ(then.deferred_runs.at(0).trigger, keyed::RunTrigger::kLate);
    EXPECT_EQ(then.encoded_state, row);
}

constexpr const char* kHeldByDeviceTime =
    "SELECT VALUE [ended_after(payload.on, '10m'), (payload.ts - 1700000000000) div 1000] FROM '#' "
    "WHERE held_for(payload.on, '10m') OR ended_after(payload.on, '10m') TIME BY payload.ts";

TEST(Memory, ABacklogHoldsByItsOwnTime) {
    Remembering rule(rule_with(kHeldByDeviceTime));
    rule.wait(kTestTimeMs);
    EXPECT_THAT(rule.send(reading(-9'000, R"("on": true, )")), IsEmpty());
    EXPECT_THAT(rule.send(reading(-8'401, R"("on": false, )")), IsEmpty());
    EXPECT_THAT(rule.send(reading(-8'402, R"("on": true, )")),
                ElementsAre(HasSubstr("before that of its key's last message")));
    EXPECT_THAT(rule.send(reading(3'700, R"("on": true, )")), ElementsAre(HasSubstr("ahead")));
    EXPECT_THAT(rule.send("{}"), IsEmpty());
    EXPECT_THAT(rule.send(reading(-5'000, R"("on": true, )")), IsEmpty());
    EXPECT_THAT(rule.send(reading(-4'500, R"("on": true, )")), IsEmpty());
    EXPECT_THAT(rule.send(reading(-4'400, R"("on": false, )")),
                ElementsAre("[false,-4500]", "[true,-4400]"));
    EXPECT_THAT(rule.wait(kDayMs), IsEmpty());
}

TEST(Memory, ADevicesTimeRunsOnInItsSilenceAndEachAlarmEnds) {
    Remembering rule(rule_with(std::string(kHeldByDeviceTime) + " LATE '30s'"));
    rule.wait(kTestTimeMs);
    rule.send(reading(-9'000, R"("on": true, )"));
    rule.send(reading(-8'500, R"("on": true, )"));
    EXPECT_THAT(rule.wait(129'999), IsEmpty());
    EXPECT_THAT(rule.wait(1), ElementsAre("[false,-8500]"));
    EXPECT_THAT(rule.send(reading(-8'490, R"("on": true, )")), IsEmpty());
    EXPECT_THAT(rule.send(reading(-8'480, R"("on": false, )")), ElementsAre("[true,-8480]"));
}

TEST(Memory, EachKeyMayHaveItsOwnPeriod) {
    Remembering rule(
        R"([{"table": "doors", "rows": {"a/1": "2m", "a/2": "30d", "a/3": 60}}, )" +
        rule_with(
            "SELECT VALUE topic FROM '#' WHERE held_for(payload.on, lookup('doors', topic))") +
        "]");
    EXPECT_THAT(rule.send(R"({"on": true})", 0, "a/3"), ElementsAre(HasSubstr("concat(x, 's')")));
    EXPECT_THAT(rule.send(R"({"on": true})", 0, "a/4"), ElementsAre(HasSubstr("coalesce()")));
    EXPECT_THAT(rule.send(R"({"on": false})", 0, "a/4"), IsEmpty());
    rule.send(R"({"on": true})", 0, "a/1");
    rule.send(R"({"on": true})", 0, "a/2");
    EXPECT_THAT(rule.wait(119'999), IsEmpty());
    EXPECT_THAT(rule.wait(1), ElementsAre("a/1"));
    EXPECT_THAT(rule.wait(30 * kDayMs), ElementsAre("a/2"));

    // A message that gives no period leaves the one that runs, and the key, alone.
    Remembering kept(
        rule_with("SELECT VALUE counter() FROM '#' WHERE held_for(payload.on, payload.limit)"));
    kept.send(R"({"on": true, "limit": "30d"})");
    kept.send("{}");
    EXPECT_THAT(kept.wait(30 * kDayMs), ElementsAre("2"));

    Remembering rare(
        rule_with("SELECT VALUE 1 FROM '#' WHERE changed(payload.n) AND once_per(payload.gap)"));
    EXPECT_THAT(rare.send(R"({"n": 1, "gap": "1s"})"), ElementsAre("1"));
    EXPECT_THAT(rare.send(R"({"n": 2, "gap": "1s"})", 999), IsEmpty());
    EXPECT_THAT(rare.send(R"({"n": 3, "gap": "1s"})"), ElementsAre("1"));
}

TEST(Memory, IsShownAndExplained) {
    const std::string sql = "SELECT previous(payload.a) FROM '#' WHERE held_for(payload.a, '2s')";
    const auto set = compile_or_fail(rule_with(
        sql, R"("tests": [{"steps": [{"topic": "a", "payload": {"a": true}}, {"wait": "2s"}]}],)"));
    keyed::RuleStateTotals totals;
    EXPECT_EQ(
        key_json(*set, 0, "\xFF",
                 keyed::apply_observation({}, observation_for(sql), 5, totals).encoded_state, true),
        R"x({"key":"/w==","bytes":84,"last_message_at_ms":5,"expires_at_ms":604802005,"functions":[)x"
        R"x({"function":"previous(payload.a)","value":true},)x"
        R"x({"function":"held_for(payload.a, '2s')","since_ms":5,"fires_at_ms":2005}]})x");
    Random random(1);
    EXPECT_THAT(
        explain(*set, message_on("a/1", "{\"a\": true}"), {.random = random}, true).at(0).reason,
        HasSubstr("remembered under the key \"a/1\""));
    EXPECT_THAT(to_text(run_tests(*set)), HasSubstr("step 2, output 1: expected nothing"));
}

}  // namespace
}  // namespace causeway::rules
