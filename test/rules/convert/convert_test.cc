// Statements and exports of other products: what the converted rules make of messages.
#include "rules/convert/convert.h"

#include <string>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/engine/replay.h"
#include "rules/engine/run_tests.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace {

using enum Dialect;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

struct Converted {
    Converted(Dialect dialect, const std::string& input) {
        auto result = convert(dialect, input, "r");
        EXPECT_TRUE(result) << result.error().message;
        made = result.value_or(Conversion{"[]", {}});
        set = compile_or_fail(made.file);
        tests = run_tests(*set);
        EXPECT_EQ(tests.failed, 0U) << made.file;
        for (const ConvertedRule& rule : made.rules) {
            for (const Note& note : rule.notes) {
                notes.append(name(note.kind)).append(": ").append(note.text).append("\n");
            }
        }
    }

    // The bodies or, if `whole`, the outputs and failures, between " ; ".
    [[nodiscard]] std::string run(const std::string& message, bool whole = false) const {
        Replay replay(set);
        const Evaluation& evaluation = replay.run(read_captured("", 1, message).value(), 1);
        const std::vector<std::string> lines = replay.lines();
        std::string all;
        for (std::size_t i = 0; i < lines.size(); ++i) {
            const bool body = !whole && i < evaluation.outputs.size();
            all.append(i == 0 ? "" : " ; ").append(body ? evaluation.outputs[i].body : lines[i]);
        }
        return all;
    }

    Conversion made;
    std::shared_ptr<const RuleSet> set;
    TestReport tests;
    std::string notes;
};

struct Case {
    std::string sql;
    std::string payload;
    std::string outputs;
    std::string topic = "t/7";
};

void expect_all(Dialect dialect, std::initializer_list<Case> cases) {
    for (const Case& one : cases) {
        const Converted converted(dialect, one.sql);
        EXPECT_EQ(
            converted.run(R"({"topic": ")" + one.topic + R"(", "payload": )" + one.payload + "}"),
            one.outputs)
            << converted.made.file;
    }
}

TEST(Convert, EmqxStatementsKeepTheirMeaning) {
    const std::string from = R"( FROM "t/#")";
    expect_all(
        kEmqx,
        {
            {"SELECT payload.a, payload.b.c" + from, R"({"a": 1, "b": {"c": 2, "d": 3}})",
             R"({"payload":{"a":1,"b":{"c":2}}})"},
            {"SELECT payload" + from + " WHERE payload.a > 1", R"({"a": "2"})",
             R"({"payload":"{\"a\": \"2\"}"})"},
            {"SELECT payload p, p.a value" + from, R"({"a":1})", R"({"p":"{\"a\":1}","value":1})"},
            {"SELECT payload, 1 AS payload.a.b" + from, R"({"a": {"c": 2}})",
             R"({"payload":{"a":{"c":2,"b":1}}})"},
            {"SELECT payload.1 AS a, payload.'x-y'.2b AS b" + from, R"({"1": 5, "x-y": {"2b": 6}})",
             R"({"a":5,"b":6})"},
            {"SELECT int(payload.a) AS a, int('-1.5') AS b, int(true) AS c" + from,
             R"({"a": -0.5})", R"({"a":-1,"b":-2,"c":1})"},
            {"SELECT split(payload, ',') AS a, bin2hexstr('z') AS b" + from, R"({"text": "1,,2"})",
             R"({"a":["1","2"],"b":"7A"})"},
            {"SELECT 'n' + payload.a AS a, is_null(payload.b) AS b" + from,
             R"({"a": "1", "b": null})", R"({"a":"n1","b":false})"},
            {"SELECT regex_replace(topic, '[0-9]', '<&>') AS a, sprintf('~.1f%', 2.25 * 2) AS b" +
                 from,
             "{}", R"({"a":"t/<7>","b":"4.5%"})"},
            {"SELECT qos" + from + " WHERE payload.a = '5' AND payload.b <> 2 AND qos = '0'",
             R"({"a": 5, "b": "3"})", R"({"qos":0})"},
            {"SELECT qos" + from + " WHERE payload > 30 AND clientid = \"test-client\"", "31",
             R"({"qos":0})"},
            {"SELECT qos" + from + " WHERE payload.on = 'true' AND payload.on <> 'false'",
             R"({"on": true})", R"({"qos":0})"},
            {"SELECT flags.retain, publish_received_at AS at, event" + from, "{}",
             R"({"flags":{"retain":false},"at":1700000000000,"event":"message.publish"})"},
            {"FOREACH payload.a AS x, x.b AS y DO y.n, x.k AS k INCASE y.n > 1" + from +
                 " WHERE length(y) = 2",
             R"({"a": {"k": 0, "b": [{"n": 1}, {"n": 2}]}})", R"({"y":{"n":2},"k":0})"},
        });
}

TEST(Convert, JqBecomesSql) {
    const auto jq = [](const std::string& program) {
        return "SELECT jq('" + program + "', payload) AS r FROM \"t/#\"";
    };
    const std::string list = R"({"at": 5, "s": [{"n": "a", "v": [1, 2]}, {"n": "b", "v": [9]}]})";
    expect_all(
        kEmqx,
        {
            {jq(".at, .none, .s[0].n, .s[-1][\"n\"]"), list, R"({"r":[5,null,"a","b"]})"},
            {jq(".at as $at | .s[] | select(.n != \"a\") | {$at, n, top: (.v | max)}"), list,
             R"({"r":[{"at":5,"n":"b","top":9}]})"},
            {jq(".s | map((.v | add) / (.v | length))"), list, R"({"r":[[1.5,9.0]]})"},
            {jq("[.s[].v[]] | length"), list, R"({"r":[3]})"},
            {jq("if .at > 9 then \"late\" elif .none // true then \"n\" + .s[0].n else 0 end"),
             list, R"({"r":["na"]})"},
            {"FOREACH jq('.s[]', payload) DO item.n AS n FROM \"t/#\"", list,
             R"({"n":"a"} ; {"n":"b"})"},
        });
    EXPECT_THAT(Converted(kEmqx, jq("reduce .[] as $x (0; . + $x)")).notes,
                HasSubstr("cannot: the jq program has no equal in SQL from here on: reduce"));
}

TEST(Convert, AwsStatementsKeepTheirMeaning) {
    const std::string from = " FROM 't/+'";
    expect_all(
        kAws,
        {
            {"SELECT a.b, topic, value AS v" + from + " WHERE n > 3 AND s = \"x\"",
             R"({"a": {"b": 1}, "topic": 2, "value": 3, "n": "4", "s": "x"})",
             R"({"b":1,"topic":2,"v":3})"},
            {"SELECT *, topic(2) AS at.unit, 1 AS at.n" + from + " WHERE isUndefined(at)",
             R"({"a": 1})", R"({"a":1,"at":{"unit":"7","n":1}})"},
            {"SELECT a" + from + " WHERE NOT (b > 5)", R"({"a": 1})", ""},
            {"SELECT a" + from + " WHERE NOT (b > 5)", R"({"a": 1, "b": 5})", R"({"a":1})"},
            {"SELECT value - 2 AS a" + from, R"({"value": 3})", R"({"a":1})"},
            {"SELECT value * 2 AS a" + from, R"({"value": 3})", R"({"a":6})"},
            {"SELECT VALUE *" + from, R"({"a": 3})", R"({"a":3})"},
            {"SELECT * AS payload, a" + from, R"({"a": 1})", R"({"payload":{"a":1},"a":1})"},
            {"SELECT (SELECT n AS m FROM s WHERE n > 1) AS a, (SELECT VALUE x.n * k FROM s AS x) "
             "AS b" +
                 from,
             R"({"k": 2, "s": [{"n": 1}, {"n": 2}]})", R"({"a":[{"m":2}],"b":[2,4]})"},
            {"SELECT lpad('a', 2) AS a, log(100) AS b, regexp_replace('ab', '(a)', '$1$1') AS c" +
                 from,
             "{}", R"({"a":"  a","b":2.0,"c":"aab"})"},
            {"SELECT encode(*, 'base64') AS a, decode('WzFd', 'base64') AS b, s[0] AS c" + from,
             R"({"s": [1]})", R"({"a":"eyJzIjogWzFdfQ==","b":[1],"c":1})"},
        });
}

TEST(Convert, TencentAndAliyunReadTheDeviceFromTheTopic) {
    expect_all(kAliyun,
               {{"SELECT deviceName() d, topic(1) AS p, 温度 FROM /pk/+/user/up WHERE 温度 > 1;",
                 R"({"温度": 2})", R"({"d":"dn","p":"pk","温度":2})", "/pk/dn/user/up"}});
    expect_all(kTencent,
               {{"SELECT productId() AS p, deviceName() AS d FROM '$thing/up/property/+/+'", "{}",
                 R"({"p":"P","d":"D"})", "$thing/up/property/P/D"}});
}

TEST(Convert, EventsKeepTheirWords) {
    const std::string taken = R"({"event": "$events/client/disconnected", "reason": "taken_over"})";
    EXPECT_EQ(
        Converted(kEmqx, R"(SELECT event, reason FROM "$events/client_disconnected")").run(taken),
        R"({"event":"client.disconnected","reason":"takenover"})");
    EXPECT_EQ(
        Converted(kAws,
                  "SELECT clientId, eventType, disconnectReason FROM '$aws/events/presence/#'")
            .run(taken),
        R"({"clientId":"test-client","eventType":"disconnected","disconnectReason":"DUPLICATE_CLIENTID"})");
    EXPECT_EQ(Converted(kAws, "SELECT topic() AS a, topic(3) AS b FROM '$aws/events/presence/+/+'")
                  .run(taken),
              R"({"a":"$aws/events/presence/disconnected/test-client","b":"presence"})");
}

TEST(Convert, AsksForACheckWhereTheResultMayDiffer) {
    const std::tuple<Dialect, const char*, const char*> cases[] = {
        {kAws, "SELECT a FROM 't' WHERE NOT (a > 1 OR b > 1)", "NOT holds here also"},
        {kAws, "SELECT *, a AS o.x FROM 't'", "what is selected into o replaces"},
        {kAws, "SELECT reported.t, desired.t FROM 't'", "two items are called t"},
        {kEmqx, R"(SELECT jq('.a + .b', payload) AS r FROM "t")", "unlike in jq"},
        {kAws,
         "resource \"aws_iot_topic_rule\" \"a\" {\nenabled = var.on\nsql = \"SELECT * FROM 't'\" }",
         "Terraform computes whether"}};
    for (const auto& [dialect, input, note] : cases) {
        EXPECT_THAT(Converted(dialect, input).notes, HasSubstr(std::string("check: ") + note));
    }
}

TEST(Convert, LeavesOutActionsThatAreSwitchedOff) {
    const Converted emqx(kEmqx, R"(actions.http.off { enable = false, connector = web }
      rule_engine.rules.r { sql = "SELECT * FROM \"t\"", actions = ["http:off"] })");
    const Converted aliyun(kAliyun,
                           R"({"RuleInfo": {"Name": "up", "Select": "a", "Topic": "/p/+/up"},
        "RuleActionList": {"RuleActionInfo": [
        {"Type": "REPUBLISH", "Status": "STOP", "Configuration": "{\"topic\": \"/p/down\"}"}]}})");
    for (const Converted* one : {&emqx, &aliyun}) {
        ASSERT_EQ(one->set->rules().size(), 1U) << one->made.file;
        EXPECT_TRUE(one->set->rules()[0].actions.empty()) << one->made.file;
        EXPECT_THAT(one->notes, HasSubstr("is switched off there"));
    }
}

TEST(Convert, KeepsCommentsAndWritesTestsThatFireAndDoNot) {
    const Converted converted(kEmqx,
                              "-- hot ones\nSELECT clientid, -- who\n payload.t AS t FROM \"a/+\"\n"
                              "WHERE payload.t > 30 AND payload.on = true; SELECT qos FROM \"b\"");
    EXPECT_THAT(converted.made.file,
                HasSubstr(R"("-- hot ones\nSELECT clientid, -- who\npayload.t AS t FROM)"));
    EXPECT_THAT(converted.made.file,
                AllOf(HasSubstr(R"({"on": true, "t": 31})"), HasSubstr(R"("expect": [])")));
    EXPECT_EQ(converted.set->rules().size(), 2U);
    EXPECT_EQ(converted.tests.results.size(), 3U);
}

TEST(Convert, SaysWhatItCannotDoAndKeepsTheOtherRules) {
    const Converted converted(kEmqx, R"(SELECT keepalive, clientid FROM "$events/client_connected";
        SELECT getenv('A') AS a FROM "t"; SELECT qos FROM "t" WHERE proto_ver = 5;
        SELECT qos FROM "$events/auth/check_authn_complete"; SELECT FROM "t")");
    EXPECT_EQ(converted.set->rules().size(), 1U);
    EXPECT_THAT(converted.notes,
                AllOf(HasSubstr("no field keepalive, so the output lacks it"),
                      HasSubstr("no function getenv(); keep"), HasSubstr("no field proto_ver"),
                      HasSubstr("no source $events/auth"), HasSubstr("column 9 of the SQL")));
    EXPECT_THAT(convert(kAws, "{\"a\": [1", "r").error().message, HasSubstr("line 1: expected"));
    EXPECT_THAT(convert(kAws, "{}", "r").error().message,
                HasSubstr("nothing in it has the key 'sql'"));
}

TEST(Convert, ReadsTheConfigurationOfEmqx) {
    const Converted converted(kEmqx, R"(
      connectors.http.web { url = "https://shop.example/api", headers { x-tenant = seven, X-Site = south } }
      actions { http { hook { connector = web
        parameters { path = "/hot/${clientid}", method = put, body = "${payload.t}"
                     headers { Authorization = "Bearer hush", "x-site" = north } } } } }
      schema_registry.schemas.point { type = avro, source = """"long"""" }
      rule_engine { rules {
        # comment
        hot { enable = true
          sql = """~
            SELECT * FROM "t/#"~"""
          actions = ["http:hook", "kafka_producer:archive",
                     { function = republish, args { topic = "out/${topic}", qos = 1, payload = "${payload}" } }] }
        avro { enable = false, sql = "SELECT schema_decode('point', payload) AS n FROM \"p\"" } } })");
    EXPECT_THAT(
        converted.run(R"({"topic": "t/1", "payload": {"t": 5}})", true),
        AllOf(HasSubstr(R"("sink":"hook","method":"PUT","path":"/hot/test-client","body":5})"),
              HasSubstr(R"("action":"queue","name":"archive")"),
              HasSubstr(R"("topic":"out/t/1","qos":1,"body":{"t": 5}})")));
    EXPECT_EQ(converted.set->find_sink("hook")->url.text, "https://shop.example/api");
    EXPECT_THAT(converted.made.file,
                AllOf(Not(HasSubstr("hush")), HasSubstr(R"("x-tenant": "seven")"),
                      Not(HasSubstr("south")), HasSubstr("CAUSEWAY_SINK_HOOK_AUTHORIZATION")));
    EXPECT_THAT(converted.notes, HasSubstr("cannot: the hub has no kafka_producer action"));
    ASSERT_EQ(converted.set->rules().size(), 2U);
    EXPECT_FALSE(converted.set->rules()[1].enabled);
}

TEST(Convert, ReadsARuleOfAwsAsJsonAndAsTerraform) {
    const std::string json =
        R"json({"rule": {"ruleName": "hot", "sql": "SELECT t FROM 'in/+'", "actions": [
        {"republish": {"topic": "out/${topic(2)}", "qos": 1}}, {"sqs": {"queueUrl": "https://sqs.example/1/alarms"}}],
        "errorAction": {"sqs": {"queueUrl": "https://sqs.example/1/errors"}}}})json";
    const std::string terraform = R"tf(
      resource "aws_sqs_queue" "alarms" { tags = merge(local.tags, { a = "}" }) }
      resource "aws_iot_topic_rule" "hot" {
        name        = "hot"
        sql_version = "2016-03-23"
        sql         = <<-SQL
          SELECT t FROM 'in/+'
        SQL
        republish {
          topic = "out/$${topic(2)}"
          qos   = 1
        }
        sqs {
          queue_url = aws_sqs_queue.alarms.url
        }
        error_action {
          sqs { queue_url = "${aws_sqs_queue.errors.id}" }
        }
      })tf";
    for (const std::string& input : {json, terraform}) {
        const Converted converted(kAws, input);
        EXPECT_EQ(converted.run(R"({"topic": "in/7", "payload": {"t": 5}})", true),
                  R"({"rule":"hot","action":"republish","topic":"out/7","qos":1,"body":{"t":5}} ; )"
                  R"({"rule":"hot","action":"queue","name":"alarms","body":{"t":5}})")
            << converted.made.file;
        EXPECT_THAT(converted.made.file, HasSubstr(R"({"queue": {"name": "errors"}})"));
    }
    EXPECT_THAT(
        Converted(kAws, R"(resource "aws_iot_topic_rule" "a" { sql = "SELECT * FROM '${var.t}'" })")
            .notes,
        HasSubstr("cannot: Terraform computes the SQL"));
}

TEST(Convert, ReadsTheRulesOfTencentAndAliyun) {
    const Converted tencent(kTencent, R"({"RuleName": "on", "TopicRulePayload": {
      "Sql": "U0VMRUNUIGEgRlJPTSAnUC8rL2V2ZW50Jw==",
      "Actions": "[{\"republish\": {\"topic\": \"${productId}/${deviceName}/control\"}}]"}})");
    EXPECT_EQ(tencent.run(R"({"topic": "P/D/event", "payload": {"a": 1}})", true),
              R"({"rule":"on","action":"republish","topic":"P/D/control","qos":0,"body":{"a":1}})");
    const Converted aliyun(kAliyun, R"({"RuleInfo": {"Id": 4, "Name": "up", "Select": "a AS to",
        "Topic": "/pk/+/up", "Where": "a > 0"}, "RuleActionList": {"RuleActionInfo": [
        {"Type": "REPUBLISH", "Configuration": "{\"topic\": \"/pk/${to}/down\"}"}]}})");
    EXPECT_EQ(aliyun.run(R"({"topic": "/pk/d/up", "payload": {"a": 1}})", true),
              R"({"rule":"up","action":"republish","topic":"/pk/1/down","qos":0,"body":{"to":1}})");
}

}  // namespace
}  // namespace causeway::rules
