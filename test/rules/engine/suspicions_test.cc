// Nothing fails in silence: what is warned of, what is not, and events in tests as they are live.
#include <fstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/engine/check.h"
#include "rules/engine/constants.h"
#include "rules/engine/replay.h"
#include "rules/engine/value.h"
#include "rules/sql/parser.h"
#include "rules/sql/printer.h"
#include "test/checkout.h"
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
        {messages + "qos = 'one'", "a number with text, so <> is always true and all else false"},
        {messages + "qos BETWEEN 'a' AND 2", "a number with text"},
        {messages + "retain IN (true, 1)", "a boolean with a number"},
        {messages + "CASE qos WHEN 'one' THEN true END", "a number with text"},
        {messages + "payload = 'true'", "the payload true is JSON"},
        {messages + "payload.kind = \"device\"", "Write 'device' for the text"},
        {messages + "'a/' + unit = topic", "concat(a, b)"},
        {messages + "unit * 2 > 1", "arithmetic fails the rule on text"},
        {messages + "unit", "this is text, but WHERE needs a boolean"},
        {messages + "md5(payload) = payload.sum", "raw_payload()"},
        {messages + "decode(payload, 'xml') = 1", "unknown format 'xml'"},
        {messages + "payload.DS18B20-1.Temperature > 30",
         "asks a number for a member, so it is always undefined. If the minus belongs to a name, "
         "write payload['DS18B20-1'].Temperature"},
        {messages + "payload.a.ch-01[2] > 30", "write payload.a['ch-01']"},
        {messages + "payload.sensor-id = 3", "write payload['sensor-id']"},
        {messages + "unit.a = 1", "asks text for a member"},
        {messages + "split(topic, '/').a = 1", "asks an array for a member"},
        {messages + "payload.a[0] = 1", "elements count from 1"},
        {messages + "topic(0) = 'a'", "topic() counts from 1"},
        {messages + "flag('retained')", "flag() knows 'retain' and 'dup'"},
        {messages + "topic =~ 'a/#/b'", "not a topic filter"},
        {messages + "contains_topic_match(['a', 'b+'], topic)", "not a topic filter"},
        {gone + "event = 'client.disconnected'", "it can be '$events/client/disconnected'"},
        {gone + "reason <> 'takenover'", "reason is never 'takenover'; here it can be 'normal',"},
        {"SELECT clientid FROM '$events/client/connack' WHERE reason = 'no'",
         "client_identifier_not_valid"},
        {gone + "payload.t > 1", "$events/client/disconnected has no field 'payload'"},
        {"SELECT clientid FROM '$aws/events/presence/connected/+'", "publishes no events there"},
    };
    for (const auto& [sql, told] : cases) {
        EXPECT_THAT(warnings_of(sql), testing::Contains(HasSubstr(told))) << sql;
    }
}

TEST(Suspicions, AConstantThatFailsEveryMessageIsToldOnce) {
    const std::pair<std::string, const char*> cases[] = {
        {"parse_time('HH', timestamp, 'Europe/Berln')",
         "parse_time() fails for every message: the time zone"},
        {"parse_time(payload.f, timestamp, concat('Europe/', 'Berln'))", "the time zone"},
        {"format_date('second', zone, '%H', payload.t)", "the time zone"},
        {"format_date('second', payload.zone, '%H %Q')", "'%Q' cannot be used"},
        {"upper(format_date('seconds', 'Z', '%H'))", "the unit must be"},
        {"date_to_unix_ts('second', '%G', payload.t)", "'%G' cannot be used"},
        {"time_to_epoch(payload.t, 'yyyy-MM-ddTHH')", "'T' cannot be used"},
        {"time_to_epoch('2023-02-29', 'yyyy-MM-dd')", "no date of this format"},
        {"timezone_to_offset_seconds('local')", "the time zone"},
        {"now_timestamp('ms')", "the unit must be"},
        {"rfc3339_to_unix_ts(payload.t, 'ms')", "the unit must be"},
        {"sprintf('%d %q', payload.a, payload.b)", "does not know this directive"},
        {"sprintf('~s ~s', payload.a)", "too few arguments"},
        {"round(payload.t, 16)", "0 to 15 places"},
        {"substr(payload.t, '1')", "an integer is needed"},
        {"cast(payload.t AS timestamp)", "cast() knows"},
        {"hmac('sha3', payload.k, payload.t)", "the digest must be"},
        {"split(payload.t, ',', 'all')", "split() knows"},
        {"regexp_replace(payload.t, '(a)', '\\2')", "bad replacement"},
        {"unpack('hh', payload)", "must begin with >"},
        {"pack('>hh', payload.t)", "more values than were given"},
        {"subbits(payload, payload.at, 12, 'float')", "32 or 64 of a float"},
        {"array_filter(payload.a, 'k', '==', 1)", "array_filter() knows"},
        {"json_decode('{')", "not JSON"},
        {"decode(payload, 'xml')", "unknown format"},
        {"payload.t / (2 - 2)", "this fails for every message: division by zero"},
        {"payload.t % 2.5", "need integers"},
    };
    for (const auto& [call, told] : cases) {
        EXPECT_THAT(warnings_of("SELECT 'Mars/Olympus' AS zone, " + call + " AS v FROM 'a'"),
                    ElementsAre(HasSubstr(told)))
            << call;
    }
    const auto set = compile_or_fail(
        R"([{"schema": "s", "type": "protobuf", "source": "message A {} message B {}"},
            {"id": "r", "sql": "SELECT decode(payload, 's', 'A') AS a, decode(payload, 's', 'C') AS c FROM 'a'"}])");
    ASSERT_EQ(set->warnings().size(), 1U);
    EXPECT_THAT(set->warnings()[0].message, HasSubstr("no message of this name"));
}

// The calls that work in the tables of cases, with each choice of arguments taken from a message.
TEST(Suspicions, SpareEveryCallThatCanWork) {
    std::ifstream in(in_checkout("test/rules/engine/cases/functions.txt"));
    std::size_t tried = 0;
    for (std::string line; std::getline(in, line);) {
        const std::size_t arrow = line.find(" ==> ");
        auto query = sql::parse("SELECT VALUE " + line.substr(0, arrow) + " FROM 'a'");
        if (!query || arrow == std::string::npos || line.find("==> fail") != std::string::npos) {
            continue;
        }
        const sql::Expr& call = query->nodes[query->items[0].expr];
        for (std::size_t mask = 0;
             call.kind == sql::ExprKind::kCall && mask < 8 && mask >> call.args.size() == 0;
             ++mask) {
            std::string text = call.text + "(";
            for (std::size_t i = 0; i < call.args.size(); ++i) {
                text += i == 0 ? "" : ", ";
                text += (mask >> i % 3 & 1U) != 0 ? "payload.x" : sql::print(*query, call.args[i]);
            }
            const auto changed = sql::parse("SELECT VALUE " + text + ") FROM 'a'");
            if (const auto program = compile_query(changed.value())) {
                ++tried;
                const auto found = check_constants(*program);
                EXPECT_TRUE(found.empty()) << text << "): " << found[0].message;
            }
        }
    }
    EXPECT_GE(tried, 1000U);
}

TEST(Suspicions, AMinusInANameIsExplainedAlsoWhereItIsAnError) {
    for (const auto& [path, form] : {std::pair("payload.room-temp", "payload['room-temp']"),
                                     {"payload.DS18B20-1A.T", "payload['DS18B20-1A'].T"},
                                     {"payload.PM2.5", "payload['PM2.5']"},
                                     {"payload.28-0316.T", "payload['28-0316'].T"}}) {
        const SourceFile file{
            "f", std::string(R"({"id": "r", "sql": "SELECT )") + path + R"( AS v FROM 'a'"})"};
        const auto set = RuleSet::compile({&file, 1});
        ASSERT_FALSE(set.has_value());
        EXPECT_THAT(set.error()[0].message, HasSubstr(form));
    }
}

TEST(Suspicions, SpareWhatCanBeMeant) {
    for (const char* sql :
         {"SELECT topic FROM 'a' WHERE payload.t = '5' AND float(topic(1)) > 3 AND qos IN (1, 2)",
          "SELECT to_hex(payload) FROM 'a' WHERE qos = '1' AND topic(1) > 3 AND payload.t > '30'",
          "SELECT payload.n-1 AS m FROM 'a'",
          "SELECT topic FROM 'a' WHERE format_date('second', 'Europe/Oslo', '%F') > '2000-01'",
          "SELECT topic FROM 'a' WHERE payload = 'on' AND payload.at > '2024-01' AND NOT retain",
          "SELECT md5(raw_payload()), str(payload) FROM 'a' WHERE payload.a + payload.b > 1",
          "SELECT reason, topic FROM 'a', '$events/client/+' WHERE event =~ '$events/+/connected'",
          "SELECT username FROM '$events/message/dropped', '$events/queue/+' WHERE reason = 'x'",
          R"(SELECT 1 AS "a b" FROM 'a' WHERE payload.n = "a b" AND device.tags.site = 'n')"}) {
        EXPECT_THAT(warnings_of(sql), ElementsAre()) << sql;
    }
}

TEST(Suspicions, ANumberSentAsTextIsCounted) {
    Bench bench(R"({"id": "r", "sql": "SELECT topic FROM 'a' WHERE payload.t > 30"})");
    for (const char* payload : {R"({"t": 31})", R"({"t": "hot"})", "{}"}) {
        bench.run("a", payload);
    }
    EXPECT_EQ(bench.counters(0).number_as_text, 0U);
    const MessageView message = message_on("a", R"({"t": "31.5"})");
    bench.run(message, {.random = bench.random()});
    EXPECT_EQ(bench.counters(0).number_as_text, 1U);
    EXPECT_EQ(bench.counters(0).passed, 2U);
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
              R"({"username":"u","peerhost":"::1","clean_start":false,"device":"d"})");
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
