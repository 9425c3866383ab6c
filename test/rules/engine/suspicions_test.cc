// Nothing fails in silence: what is warned of, what is not, and events in tests as they are live.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/engine/check.h"
#include "rules/engine/explain.h"
#include "rules/engine/replay.h"
#include "rules/engine/value.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::shared_ptr<const RuleSet> set_of(const std::string& sql) {
    return compile_or_fail(R"({"id": "r", "actions": [{"queue": {"name": "q"}}], "sql": )" +
                           json_string(sql) + "}");
}

std::vector<std::string> warnings_of(const std::string& sql) {
    const auto set = set_of(sql);
    std::vector<std::string> all;
    for (const Diagnostic& warning : set->warnings()) {
        all.push_back(warning.message);
    }
    EXPECT_EQ(check(*set).hints.size(), all.size()) << sql;
    return all;
}

TEST(Suspicions, AreTold) {
    const std::string messages = "SELECT topic(2) AS unit FROM 'a/+' WHERE ";
    const std::string gone = "SELECT clientid FROM '$events/client/disconnected' WHERE ";
    const std::pair<std::string, const char*> cases[] = {
        {messages + "qos = '1'",
         "a number with text, so <> is always true and all else false. Leave"},
        {messages + "unit > 30", "Read the number from the text with float(x)"},
        {messages + "user_properties.n BETWEEN 'a' AND 2", "text with a number"},
        {messages + "retain IN (true, 1)", "a boolean with a number"},
        {messages + "CASE qos WHEN 'one' THEN true END", "a number with text"},
        {messages + "payload.t > '30'", "'9' is above '10'"},
        {messages + "payload = '0'", "a payload that looks like a number"},
        {messages + "payload.kind = \"device\"", "Write 'device' for the text"},
        {messages + "'a/' + unit = topic", "concat(a, b)"},
        {messages + "unit * 2 > 1", "arithmetic fails the rule on text"},
        {messages + "unit", "this is text, but WHERE needs a boolean"},
        {messages + "md5(payload) = payload.sum", "raw_payload()"},
        {messages + "decode(payload, 'xml') = 1", "unknown format 'xml'"},
        {gone + "event = 'client.disconnected'", "it can be '$events/client/disconnected'"},
        {gone + "reason <> 'takenover'", "reason is never 'takenover'; here it can be 'normal',"},
        {gone + "payload.t > 1", "$events/client/disconnected has no field 'payload'"},
        {"SELECT clientid FROM '$aws/events/presence/connected/+'", "publishes no events there"},
    };
    for (const auto& [sql, told] : cases) {
        EXPECT_THAT(warnings_of(sql), testing::Contains(HasSubstr(told))) << sql;
    }
}

TEST(Suspicions, SpareWhatCanBeMeant) {
    for (const char* sql :
         {"SELECT topic FROM 'a' WHERE payload.t = '5' AND float(topic(1)) > 3 AND qos IN (1, 2)",
          "SELECT topic FROM 'a' WHERE payload = 'on' AND payload.at > '2024-01' AND NOT retain",
          "SELECT md5(raw_payload()), str(payload) FROM 'a' WHERE payload.a + payload.b > 1",
          "SELECT reason, topic FROM 'a', '$events/client/+' WHERE event =~ '$events/+/connected'",
          "SELECT username FROM '$events/message/dropped', '$events/queue/+' WHERE reason = 'x'",
          R"(SELECT 1 AS "a b" FROM 'a' WHERE payload.n = "a b" AND device.tags.site = 'n')"}) {
        EXPECT_THAT(warnings_of(sql), ElementsAre()) << sql;
    }
}

TEST(Suspicions, ANumberSentAsTextIsCountedAndExplained) {
    Bench bench(R"({"id": "r", "sql": "SELECT topic FROM 'a' WHERE payload.t > 30"})");
    for (const char* payload : {R"({"t": 31})", R"({"t": "hot"})", "{}"}) {
        bench.run("a", payload);
    }
    EXPECT_EQ(bench.counters(0).number_as_text, 0U);
    const MessageView message = message_on("a", R"({"t": "31.5"})");
    bench.run(message, {.random = bench.random()});
    EXPECT_EQ(bench.counters(0).number_as_text, 1U);
    EXPECT_THAT(explain(bench.set(), message, {.random = bench.random()}, true).at(0).reason,
                HasSubstr("read it with float(x)"));
}

TEST(Suspicions, TheSearchForLoopsCanBeBounded) {
    const auto set = compile_or_fail(R"([
      {"id": "a", "sql": "SELECT topic FROM 'a'", "actions": [{"republish": {"topic": "b"}}]},
      {"id": "b", "sql": "SELECT topic FROM 'b'", "actions": [{"republish": {"topic": "c"}}]}])");
    EXPECT_EQ(check(*set).edges.size(), 1U);
    EXPECT_EQ(check(*set, 1).edges.size(), 0U);
}

std::string selected(const std::string& items, const std::string& line) {
    Replay replay(set_of("SELECT " + items + " FROM '#', '$events/#'"));
    const auto message = read_captured("f", 1, line);
    return message ? replay.run(*message, 1).outputs.at(0).body : message.error().message;
}

TEST(Captures, AnEventHasTheFieldsOfItsKindAndNoOthers) {
    const std::string items = "username, peerhost, reason, clean_start, payload, device";
    const std::string rest =
        R"(", "username": "u", "peerhost": "::1", "reason": "lost", "payload": 1, "device": "d"})";
    EXPECT_EQ(selected(items, R"({"event": "$events/client/connected)" + rest),
              R"({"username":"u","peerhost":"::1","clean_start":false})");
    EXPECT_EQ(selected(items, R"({"event": "$events/queue/dead_letter)" + rest),
              R"({"reason":"lost","payload":1})");
    EXPECT_EQ(selected("reason", R"({"event": "$events/client/connack"})"),
              R"({"reason":"success"})");
}

TEST(Captures, MayComeFromMosquittoSub) {
    const std::string items = "payload, retain, timestamp, user_properties.k";
    EXPECT_EQ(selected(items, R"({"tst":"2023-11-14T23:13:20.250000Z+0100","topic":"t","qos":1,)"
                              R"("retain":1,"payloadlen":13,"mid":3,"payload":{"text":"x"},)"
                              R"("properties":{"user-properties":{"k":"v"}}})"),
              R"({"payload":{"text":"x"},"retain":true,"timestamp":1700000000250,"k":"v"})");
    EXPECT_EQ(selected(items, R"({"tst":1700000000,"topic":"t","qos":0,"retain":0,"payloadlen":7,)"
                              R"("payload":"{\"a\":1}"})"),
              R"({"payload":{"a":1},"retain":false,"timestamp":1700000000000})");
    EXPECT_THAT(selected(items, R"({"tst":"today","topic":"t"})"), HasSubstr("a time in 'tst'"));
}

TEST(Failures, NameThePlaceholderAndNotTheKeyBesideIt) {
    Bench bench(
        R"([{"sink": "s", "url": "http://a"}, {"id": "r", "sql": "SELECT payload.v FROM 'a'",
      "actions": [{"http": {"sink": "s", "path": "/hush/${v}", "missing": "error"}},
                  {"http": {"sink": "s", "headers": {"X": "hush ${$.payload}"}}}]}])");
    const Evaluation& made = bench.run("a", "\n");
    ASSERT_EQ(made.failures.size(), 2U);
    EXPECT_EQ(made.failures[0].error, "the value of ${v} is missing");
    EXPECT_EQ(made.failures[1].error,
              "the value of ${$.payload} may not stand there: it holds a control character");
}

}  // namespace
}  // namespace causeway::rules
