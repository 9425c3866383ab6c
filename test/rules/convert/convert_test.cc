// Statements and exports of other products: what the converted rules make of messages.
#include "rules/convert/convert.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>
#include <string>
#include <tuple>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/convert/known_calls.h"
#include "rules/engine/json_text.h"
#include "rules/sql/parser.h"
#include "test/checkout.h"
#include "test/rules/convert/converted.h"

namespace causeway::rules {
namespace {

using enum Dialect;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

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

// A line of cases.txt, whose head explains it.
struct TableCase {
    Dialect dialect = kEmqx;
    std::string payload;
    std::string expression;
    std::string expected;
};

std::vector<TableCase> table_cases() {
    std::ifstream file(in_checkout("test/rules/convert/cases.txt"));
    const std::vector<std::string> products = {"[emqx]", "[aws]", "[tencent]", "[aliyun]"};
    std::vector<TableCase> all;
    TableCase next;
    for (std::string line; std::getline(file, line);) {
        const std::size_t blank = line.find(' ');
        const auto product = std::find(products.begin(), products.end(), line.substr(0, blank));
        if (product != products.end()) {
            next.dialect = static_cast<Dialect>(product - products.begin());
            next.payload = line.substr(blank + 1);
        } else if (!line.empty() && line[0] != '#') {
            next.expression = line.substr(0, line.find(" => "));
            next.expected = line.substr(next.expression.size() + 4);
            all.push_back(next);
        }
    }
    return all;
}

void expect_case(const TableCase& one) {
    const bool where = one.expression.starts_with("WHERE ");
    const Converted converted(one.dialect, where ? "SELECT 1 AS v FROM 't/#' " + one.expression
                                                 : "SELECT " + one.expression + " AS v FROM 't/#'");
    const std::string output = converted.run(R"({"topic": "t/7", "payload": )" + one.payload + "}");
    SCOPED_TRACE(one.expression + " gives " + output + converted.made.file);
    ASSERT_EQ(converted.made.complete(), one.expected != "reported");
    if (where && one.expected != "reported") {
        EXPECT_EQ(output, one.expected == "fires" ? R"({"v":1})" : "");
    } else if (one.expected == "any") {
        EXPECT_TRUE(output.starts_with(R"({"v":)"));
    } else if (one.expected != "reported") {
        const auto made = parse_json_text(output);
        const auto wanted =
            parse_json_text(one.expected == "undefined" ? "{}" : R"({"v": )" + one.expected + "}");
        EXPECT_TRUE(made && wanted && same_json(*made, *wanted)) << "wanted " << one.expected;
    }
}

TEST(Convert, ExpressionsMeanTheSameOrAreReported) {
    const std::vector<TableCase> all = table_cases();
    ASSERT_FALSE(all.empty());
    for (const TableCase& one : all) {
        expect_case(one);
    }
}

TEST(Convert, EveryKnownFunctionHasACase) {
    std::set<std::tuple<Dialect, std::string, std::size_t>> calls;
    for (const TableCase& one : table_cases()) {
        const auto query = sql::parse("SELECT " + one.expression + " FROM x", sql::Grammar::kAws);
        if (!query || one.expected == "reported") {
            continue;
        }
        for (const sql::Expr& call : query->nodes) {
            if (call.kind == sql::ExprKind::kCall && call.text == "cast") {
                calls.emplace(one.dialect, "cast_" + lower_case(query->nodes[call.args[1]].text),
                              1);
            } else if (call.kind == sql::ExprKind::kCall) {
                calls.emplace(one.dialect, lower_case(call.text), call.args.size());
            }
        }
    }
    for (const Dialect dialect : {kEmqx, kAws, kTencent, kAliyun}) {
        for (const KnownCall& row : known_calls(dialect)) {
            std::istringstream names{std::string(row.names)};
            for (std::string function; names >> function;) {
                const bool tried = std::any_of(calls.begin(), calls.end(), [&](const auto& call) {
                    return std::get<0>(call) == dialect && std::get<1>(call) == function &&
                           row.takes(function, std::get<2>(call));
                });
                // Those of schemas and Sparkplug have a test of their own.
                EXPECT_TRUE(tried || row.form.starts_with("decode(") ||
                            row.form.starts_with("encode("))
                    << function << "(" << row.arguments << ")";
            }
        }
    }
}

TEST(Convert, EmqxEncodesAndDecodesBySchemasAndSparkplug) {
    const Converted converted(kEmqx, R"hocon(
      schema_registry.schemas {
        count { type = avro, source = "\"long\"" }
        point { type = protobuf, source = "syntax = \"proto3\"; message P { int32 x = 1; }" } }
      rule_engine.rules.r.sql = """SELECT schema_decode('count', schema_encode('count', payload.n)) AS a,
        schema_decode('point', schema_encode('point', payload.p, 'P'), 'P') AS b,
        sparkplug_decode(spb_encode(payload.s)).seq AS c,
        spb_decode(sparkplug_encode(payload.s)).seq AS d FROM "t" """)hocon");
    EXPECT_EQ(
        converted.run(R"({"topic": "t", "payload": {"n": 3, "p": {"x": 4}, "s": {"seq": 5}}})"),
        R"({"a":3,"b":{"x":4},"c":5,"d":5})");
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
            {"SELECT base64_decode(payload.a) AS d, d.x AS x" + from, R"({"a": "eyJ4IjoxfQ=="})",
             R"({"d":"{\"x\":1}","x":1})"},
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
            {"SELECT VALUE a" + from, R"({"a": "red"})", R"("red")"},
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

TEST(Convert, ARuleOnTheDocumentsOfShadowsReadsTheirEvent) {
    const auto change = [](const std::string& topic, const std::string& member) {
        return R"({"event": "$events/shadow/updated", "topic": ")" + topic + R"(", "payload": {")" +
               member + R"(": {"state": {"reported": {"t": 31}}}}})";
    };
    const Converted rule(kAws,
                         "SELECT topic(3) AS thing, current.state.reported.t AS t "
                         "FROM '$aws/things/+/shadow/update/documents'");
    EXPECT_TRUE(rule.made.complete()) << rule.notes;
    EXPECT_EQ(rule.run(change("p/d1/$shadow/update/documents", "current")),
              R"({"thing":"d1","t":31})");
    EXPECT_EQ(rule.run(change("p/d1/$shadow/update/documents", "previous")), "");
    EXPECT_EQ(rule.run(change("p/d1/$shadow/name/n/update/documents", "current")), "");
    EXPECT_EQ(
        Converted(kAws, "SELECT topic() AS a FROM '$aws/things/d1/shadow/name/+/update/documents'")
            .run(change("p/d1/$shadow/name/n/update/documents", "current")),
        R"({"a":"$aws/things/d1/shadow/name/n/update/documents"})");
    expect_reported(
        {{kAws, "SELECT * FROM '$aws/things/+/shadow/update/accepted'", "update/documents"}});
}

TEST(Convert, ARuleOfAwsWithoutASourceTakesBasicIngest) {
    const Converted rule(kAws, "SELECT topic() AS a, t WHERE t > 1");
    EXPECT_EQ(rule.run(R"({"topic": "$aws/rules/r/plant/7", "payload": {"t": 2}})"),
              R"({"a":"plant/7","t":2})");
    EXPECT_EQ(rule.run(R"({"topic": "$aws/rules/other/plant/7", "payload": {"t": 2}})"), "");
}

TEST(Convert, EventsHaveOnlyTheFieldsAndOccasionsOfTheirs) {
    const std::string come = R"({"event": "$events/client/connected"})";
    const std::string gone = R"({"event": "$events/client/disconnected", "reason": "normal"})";
    const Converted emqx(kEmqx, R"(SELECT event, disconnected_at
        FROM "$events/client_connected", "$events/client_disconnected")");
    EXPECT_EQ(emqx.run(come), R"({"event":"client.connected"})");
    EXPECT_EQ(emqx.run(gone), R"({"event":"client.disconnected","disconnected_at":1700000000000})");
    EXPECT_TRUE(emqx.made.complete()) << emqx.notes;

    const Converted aws(kAws,
                        "SELECT disconnectReason AS reason, clientInitiatedDisconnect AS own "
                        "FROM '$aws/events/presence/+/+'");
    EXPECT_EQ(aws.run(come), "{}");
    EXPECT_EQ(aws.run(gone), R"({"reason":"CLIENT_INITIATED_DISCONNECT","own":true})");

    const auto dropped = [](const std::string& source, const std::string& reason) {
        return Converted(kEmqx, "SELECT reason FROM \"$events/" + source + "\"")
            .run(R"({"event": "$events/message/dropped", "reason": ")" + reason + "\"}");
    };
    EXPECT_EQ(dropped("message_dropped", "no_subscribers"), R"({"reason":"no_subscribers"})");
    EXPECT_EQ(dropped("message_dropped", "inbox_full"), "");
    EXPECT_EQ(dropped("delivery_dropped", "no_subscribers"), "");
    EXPECT_EQ(dropped("delivery_dropped", "inbox_full"), R"({"reason":"queue_full"})");
}

std::string terraform_rule(const std::string& more) {
    return "resource \"aws_iot_topic_rule\" \"a\" {\nsql = \"SELECT * FROM 't'\"\n" + more + "\n}";
}
std::string aws_rule(const std::string& more) {
    return R"({"sql": "SELECT * FROM 't'", )" + more + "}";
}
std::string emqx_republish(const std::string& items, const std::string& args) {
    return "rule_engine.rules.r { sql = \"SELECT " + items + " FROM 't'\"\n" +
           "actions = [{ function = republish, args { topic = out, " + args + " } }] }\n";
}
std::string emqx_hook(const std::string& connector, const std::string& action) {
    return "connectors.http.web { url = \"https://shop.example\"\n" + connector + " }\n" +
           "actions.http.hook { connector = web\n" + action + " }\n" +
           R"(rule_engine.rules.r { sql = "SELECT qos FROM 't'", actions = ["http:hook"] })";
}

TEST(Convert, ReportsWhatOfEmqxIsLostOrMeansSomethingElse) {
    const std::string gone = R"( FROM "$events/client_disconnected")";
    expect_reported({
        {kEmqx, "SELECT disconnected_at - connected_at AS d" + gone, "no field connected_at"},
        {kEmqx, "SELECT connected_at" + gone + R"(, "$events/client_connected")",
         "connected_at is undefined when"},
        {kEmqx, "SELECT clientid" + gone + " WHERE reason = 'kicked'", "reason is never kicked"},
        {kEmqx, R"(SELECT topic FROM "$SYS/brokers/#")", "nothing is published to"},
        {kEmqx, "SELECT peername" + gone, "without its port"},
        {kEmqx, "SELECT client_attrs.a" + gone, "no field client_attrs"},
        {kEmqx, R"(SELECT id FROM "$events/message_acked")", "no field id"},
        {kEmqx, R"(SELECT clientid FROM "$events/client_connack")", "causes no event"},
        {kEmqx, R"(SELECT qos AS device, client_attrs.a AS a FROM "t")", "device hides the field"},
        {kEmqx, R"(SELECT payload.t AS timestamp, * FROM "t")", "a * behind the item timestamp"},
        {kEmqx, R"([{"id": "a", "sql": null}, {"sql": "SELECT qos FROM t"}])", "not have its SQL"},
        {kEmqx, R"(SELECT retain FROM "t")", "only the hub has retain"},
        {kEmqx, emqx_republish("*", R"(payload = "${.}")"), "* has the fields"},
        {kEmqx, emqx_republish("qos", ""), "does not select ${payload}"},
        {kEmqx, emqx_republish("*", R"(retain = "${flags.retain}")"), "retain cannot come"},
        {kEmqx, emqx_republish("payload, payload.r AS retain", ""), "retain cannot come"},
        {kEmqx, emqx_republish("*, payload.p AS p", R"(user_properties = "${p}")"), "properties"},
        {kEmqx, emqx_republish("*", "direct_dispatch = true"), "direct_dispatch"},
        {kEmqx, emqx_republish("*", "colour = red"), "'colour' of the republish"},
        {kEmqx, emqx_republish("*", "payload = ${?BODY}"), "HOCON computes a part"},
        {kEmqx, emqx_republish("*", "") + "rule_engine.rules.r.colour = red",
         "'colour' of the rule"},
        {kEmqx, emqx_republish("*", "") + "rule_engine.rules.s.enable = true", "not have its SQL"},
        {kEmqx, emqx_republish("*", "") + "schema_validation.validations = [{name = a}]",
         "schema_validation changes"},
        {kEmqx, emqx_republish("*", "") + "bridges.webhook.a.local_topic = t", "local topic"},
        {kEmqx, emqx_hook("", "fallback_actions = [{kind = republish}]"), "the fallback_actions"},
        {kEmqx, emqx_hook("ssl.password = hush", ""), "'password' of the HTTP action's ssl"},
        {kEmqx, emqx_hook(R"(ssl.keyfile = "-----BEGIN hush")", ""), "keyfile is no path"},
        {kEmqx, emqx_hook("oauth2 { enable = true, client_secret = hush }", ""), "'oauth2'"},
        {kEmqx, emqx_hook("headers.Host = other", ""), "the header Host"},
        {kEmqx, R"({"data": [{"sql": "SELECT qos FROM 't'"}], "meta": {"hasnext": true}})",
         "only one page"},
        {kEmqx, R"({"rules": [{"rawsql": "SELECT qos FROM 't'", "actions": [
            {"name": "inspect", "fallbacks": [{"name": "inspect"}]}]}]})",
         "'fallbacks' of the inspect action"},
    });
}

TEST(Convert, ReportsWhatOfTheCloudsIsLostOrMeansSomethingElse) {
    expect_reported({
        {kAws, R"({"rules": [{"ruleName": "a", "topicPattern": "t"}]})", "not have its SQL"},
        {kAws, "SELECT reported.t, desired.t FROM 't'", "two items are called t"},
        {kAws, "SELECT (SELECT *, a FROM s) AS s FROM 't'", "* beside other items"},
        {kAws, "SELECT principalIdentifier FROM '$aws/events/presence/#'", "is the user name"},
        {kAws, terraform_rule("enabled = var.on"), "Terraform computes whether"},
        {kAws, terraform_rule("count = var.on ? 1 : 0"), "whether and how often"},
        {kAws, terraform_rule("dynamic \"sqs\" { for_each = var.queues }"), "a dynamic block"},
        {kAws, terraform_rule("for_each = toset([])"), "whether and how often"},
        {kAws, terraform_rule("republish {\ntopic = \"a\"\nqos = var.qos\n}"), "the QoS of"},
        {kAws, terraform_rule("republish { topic = \"%{ if a }b%{ endif }\" }"), "computes a part"},
        {kAws, aws_rule(R"("actions": [{"sqs": {"queueUrl": "https://a.example/1/q"}},
                                       {"sqs": {"queueUrl": "https://b.example/2/q"}}])"),
         "are both the queue 'q'"},
        {kAws, aws_rule(R"("ruleDisabled": "perhaps")"), "neither true nor false"},
        {kAws, aws_rule(R"("actions": [{"sqs": {"queueUrl": "q", "useBase64": true}}])"), "base64"},
        {kAws, aws_rule(R"("actions": [{"http": {"url": "https://${a}/b"}}])"), "host of a sink"},
        {kAws, aws_rule(R"("actions": [{"republish": {"topic": "$$aws/things/a/shadow/update"}}])"),
         "no service of the hub"},
        {kAws, aws_rule(R"("actions": [{"Fn::If": ["c", {"sqs": {}}, {"Ref": "AWS::NoValue"}]}])"),
         "an action is computed"},
        {kAws, "functions:\n  f:\n    events:\n      - iot:\n          sql: SELECT * FROM 't'\n",
         "no lambda action"},
        {kTencent, aws_rule(R"("actions": [{"forward": {"api": "http://a.example"}}])"),
         "envelope"},
    });
}

TEST(Convert, AsksForACheckWhereOnlySomeValuesDiffer) {
    const std::tuple<Dialect, std::string, const char*> cases[] = {
        {kEmqx, emqx_hook("", ""), "the sink verifies"},
        {kEmqx, R"([{"type": "mysql", "sql": "insert into t"}, {"sql": "SELECT qos FROM t"}])",
         "these are no rules, and are not converted: the SQL of a database action"},
        {kEmqx, R"(SELECT trim('a\n') AS a FROM "t")", "a backslash"},
        {kEmqx, R"(SELECT payload.qos AS qos, qos AS q FROM "t")", "if the item qos is missing"},
        {kEmqx, R"(SELECT jq('.a | keys', payload) AS r FROM "t")", "unlike in jq"},
        {kEmqx, R"(SELECT jq('4 / 2 | tostring', payload) AS r FROM "t")", "unlike in jq"},
        {kAws, "SELECT topic() AS t, * FROM 't'", "an item before *"},
        {kAws, "SELECT a / 10 AS a FROM 't'", "two integers are divided"},
        {kAws, terraform_rule("") + R"(
            resource "report" "b" { sql = "SELECT 1" }
            module "more" { names = { for k, v in var.all : k => [for x in v : x.name] } })",
         "these are no rules, and are not converted: module more, report"},
        {kEmqx, emqx_republish("*", "") + "actions.mysql.store.parameters.sql = \"INSERT\"",
         "no rule calls the action store"},
        {kAws, "SELECT a FROM 't' WHERE a > 1 OR b > 1", "OR holds only if"},
        {kAws, "SELECT *, a AS o.x FROM 't'", "what is selected into o replaces"},
        {kAws, "SELECT upper(a) AS a FROM 't'", "upper(): it changes only ASCII"},
        {kEmqx, R"(SELECT * FROM "t")", "* has the fields"},
        {kEmqx, R"(SELECT qos FROM "t" WHERE payload.t > 1)", "null, booleans"},
        {kEmqx, R"(SELECT payload.t * 2 AS t FROM "t")", "where EMQX fails"},
        {kEmqx, R"(SELECT jq('.a + .b', payload) AS r FROM "t")", "unlike in jq"}};
    for (const auto& [dialect, input, note] : cases) {
        const Converted converted(dialect, input);
        EXPECT_THAT(converted.notes, HasSubstr(std::string("check: ") + note));
        EXPECT_TRUE(converted.made.complete()) << converted.notes;
    }
}

TEST(Convert, ARepublishOfEmqxTakesQosAndRetainFromTheOutput) {
    const std::string usual = R"(qos = "${qos}", retain = "${retain}", mqtt_properties {},
        user_properties = "${user_properties}", direct_dispatch = false)";
    const std::tuple<std::string, std::string, const char*> cases[] = {
        {"*", usual, R"("qos":1,"body")"},
        {"payload", usual, R"("qos":0,"body")"},
        {"payload", "", R"("qos":0,"body")"},
        {"payload, 2 AS qos", "", R"("qos":2,"body")"},
        {"payload, qos, true AS retain", usual, R"("qos":1,"retain":true,"body")"}};
    for (const auto& [items, args, output] : cases) {
        const Converted converted(kEmqx, emqx_republish(items, args));
        EXPECT_THAT(
            converted.run(R"({"topic": "t", "qos": 1, "retain": true, "payload": 5})", true),
            HasSubstr(output))
            << converted.made.file;
        EXPECT_TRUE(converted.made.complete()) << converted.notes;
    }
    const Converted event(kEmqx,
                          R"(rule_engine.rules.r { sql = "SELECT * FROM '$events/client_connected'"
        actions = [{ function = republish, args { topic = out, payload = "${clientid}" } }] })");
    EXPECT_EQ(event.run(R"({"event": "$events/client/connected"})"), "test-client");
}

TEST(Convert, ATemplateReadsTheElementOfAForeachWithoutDo) {
    const Converted converted(kEmqx, R"(rule_engine.rules.r { sql = "FOREACH payload.s FROM 't'"
        actions = [{ function = republish, args { topic = "out/${item.n}", payload = "${item}" } }] })");
    EXPECT_THAT(converted.run(R"({"topic": "t", "payload": {"s": [{"n": 4}]}})", true),
                HasSubstr(R"("topic":"out/4","qos":0,"body":{"n":4})"));
    EXPECT_TRUE(converted.made.complete()) << converted.notes;
}

TEST(Convert, AnHttpActionKeepsItsTlsFiles) {
    const Converted five(kEmqx,
                         emqx_hook(R"(pool_size = 8, ssl { enable = true, verify = verify_peer
        cacertfile = "/c/ca.pem", certfile = "/c/me.pem", keyfile = "/c/me.key"
        depth = 10, partial_chain = false })",
                                   "parameters.max_retries = 2, fallback_actions = []"));
    const auto& tls = five.set->find_sink("hook")->tls;
    EXPECT_EQ(std::tie(tls.ca_file, tls.cert_file, tls.key_file, tls.verify),
              std::make_tuple("/c/ca.pem", "/c/me.pem", "/c/me.key", true));
    EXPECT_TRUE(five.made.complete()) << five.notes;

    const Converted four(kEmqx,
                         R"({"rules": [{"id": "r", "rawsql": "SELECT qos FROM 't'", "actions": [
        {"name": "data_to_webserver", "fallbacks": [], "args": {"$resource": "w"}}]}],
        "resources": [{"id": "w", "config": {"url": "https://shop.example", "method": "PUT",
                                             "verify": false, "headers": {"x-site": "north"}}}]})");
    EXPECT_THAT(four.made.file, AllOf(HasSubstr(R"("x-site": "north"}, "tls": {"verify": false})"),
                                      HasSubstr(R"("method": "PUT")")));
}

TEST(Convert, ReadsHoconAsEmqxDoes) {
    const Converted converted(kEmqx, R"hocon(
      actions.mysql.store.parameters.sql = "INSERT INTO t VALUES (${qos})"
      rule_engine.rules.actions { sql = "SELECT payload.t AS t FROM 't'", actions = [{ function = republish
        args { topic = out, payload = """~
          a
            ${t}~""" } }] }
      rule_engine.rules.off { sql = "SELECT qos FROM 't'", enable = true }
      rule_engine.rules.off.enable = false // for now
      )hocon");
    ASSERT_EQ(converted.made.rules.size(), 2U);
    EXPECT_EQ(converted.run(R"({"topic": "t", "payload": {"t": 5}})"), "a\n  5");
    EXPECT_TRUE(converted.made.complete()) << converted.notes;
    EXPECT_THAT(
        convert(kEmqx, "include \"more.conf\"\n" + emqx_republish("*", ""), "r").error().message,
        HasSubstr("line 1: expected the included text"));
}

TEST(Convert, ARuleOfTerraformWithCountZeroDoesNotRun) {
    for (const std::string count : {"0", "1"}) {
        const Converted converted(kAws, terraform_rule("count = " + count + " // a comment"));
        ASSERT_EQ(converted.set->rules().size(), 1U);
        EXPECT_EQ(converted.set->rules()[0].enabled, count == "1");
        EXPECT_TRUE(converted.made.complete()) << converted.notes;
    }
    const Converted state(kAws, R"({"resources": [{"instances": [{"attributes": {"name": "a",
        "sql": "SELECT * FROM 't'", "sql_version": "2016-03-23", "kafka": [], "sqs": [{"queue_url": "q/one"}],
        "error_action": [{"kafka": [], "sqs": [{"queue_url": "q/two"}]}]}}]}]})");
    EXPECT_THAT(state.made.file,
                AllOf(HasSubstr(R"("name": "one")"), HasSubstr(R"("name": "two")")));
    EXPECT_TRUE(state.made.complete()) << state.notes;
}

TEST(Convert, ReadsCloudFormationAsYamlAndAsJson) {
    const std::string yaml = R"yaml(# Rules
Parameters:
  Site: {Type: String, Default: north}
  Sql: {Type: String}
Resources:
  Hot:
    Type: AWS::IoT::TopicRule
    Properties:
      TopicRulePayload:
        RuleDisabled: False
        Sql: !Sub >-
          SELECT t FROM '${Site}/+'
          WHERE t > 3
        Actions:
          - Republish: &usual
              Topic: !Sub "${Site}-out/${!topic(2)}"
              RoleArn: !GetAtt Role.Arn
          - Republish:
              <<: *usual
              Qos: 1
          - Http: {Url: !Join ["", ["https://", !Ref Site, ".example"]]}
  Open:
    Type: AWS::IoT::TopicRule
    Properties:
      TopicRulePayload:
        Sql: !Ref Sql
  Perhaps:
    Type: AWS::IoT::TopicRule
    Condition: Live
    Properties: {TopicRulePayload: {Sql: SELECT a FROM 'other'}}
)yaml";
    const std::string json = R"json({
      "Parameters": {"Site": {"Default": "north"}, "Sql": {"Type": "String"}},
      "Resources": {
        "Hot": {"Type": "AWS::IoT::TopicRule", "Properties": {"TopicRulePayload": {
          "Sql": {"Fn::Sub": ["SELECT t FROM '${S}/+' WHERE t > 3", {"S": {"Ref": "Site"}}]},
          "Actions": [{"Republish": {"Topic": "north-out/${topic(2)}"}},
                      {"Republish": {"Topic": "north-out/${topic(2)}", "Qos": 1}},
                      {"Http": {"Url": "https://north.example"}}]}}},
        "Open": {"Type": "AWS::IoT::TopicRule", "Properties": {"TopicRulePayload": {"Sql": {"Fn::Sub": "${Sql}"}}}},
        "Perhaps": {"Type": "AWS::IoT::TopicRule", "Condition": "Live",
                    "Properties": {"TopicRulePayload": {"Sql": "SELECT a FROM 'other'"}}}}})json";
    for (const std::string& input : {yaml, json}) {
        const Converted converted(kAws, input);
        EXPECT_EQ(converted.made.rules.size(), 3U);
        EXPECT_THAT(converted.run(R"({"topic": "north/7", "payload": {"t": 5}})", true),
                    AllOf(HasSubstr(R"("Hot","action":"republish","topic":"north-out/7","qos":0)"),
                          HasSubstr(R"("topic":"north-out/7","qos":1)")));
        EXPECT_EQ(converted.run(R"({"topic": "north/7", "payload": {"t": 3}})"), "");
        EXPECT_THAT(converted.made.file, HasSubstr(R"("url": "https://north.example")"));
        EXPECT_THAT(converted.notes,
                    AllOf(HasSubstr("check: the parameter Site is taken to have its default"),
                          HasSubstr("cannot: CloudFormation computes the SQL"),
                          HasSubstr("differs: CloudFormation decides whether")));
    }
}

TEST(Convert, RefusesYamlThatIsBrokenOrGrowsWithoutEnd) {
    std::string doubling = "a0: &a0 " + std::string(std::size_t{1} << 20, 'x') + "\n";
    for (int i = 1; i < 40; ++i) {
        doubling += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [*a" +
                    std::to_string(i - 1) + ", *a" + std::to_string(i - 1) + "]\n";
    }
    const std::pair<std::string, const char*> cases[] = {
        {"a: 1\nsql: \"SELECT", "line 2 of the YAML"},
        {"a: *b", "no anchor"},
        {"a: " + std::string(100, '['), "less nesting"},
        {doubling, "too large"}};
    for (const auto& [input, error] : cases) {
        const auto made = convert(kAws, input, "r");
        ASSERT_FALSE(made) << error;
        EXPECT_THAT(made.error().message, HasSubstr(error));
    }
}

TEST(Convert, RefusesMoreValuesThanARuleFileMayHave) {
    for (const std::string_view begin : {"[", "all:\n  - ["}) {
        std::string input(begin);
        for (int i = 0; i < 400'001; ++i) {
            input += "0,";
        }
        EXPECT_THAT(convert(kAws, input + "0]", "r").error().message, HasSubstr("200,000 values"));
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
                AllOf(HasSubstr(R"({"on": "true", "t": 31})"), HasSubstr(R"("expect": [])")));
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
              HasSubstr(R"("action":"stream","name":"archive")"),
              HasSubstr(R"("topic":"out/t/1","qos":1,"body":{"t": 5}})")));
    EXPECT_EQ(converted.set->find_sink("hook")->url.text, "https://shop.example/api");
    EXPECT_THAT(converted.made.file,
                AllOf(Not(HasSubstr("hush")), HasSubstr(R"("x-tenant": "seven")"),
                      Not(HasSubstr("south")), HasSubstr("CAUSEWAY_SINK_HOOK_AUTHORIZATION")));
    EXPECT_THAT(converted.notes, HasSubstr("the input lacks the settings of archive"));
    ASSERT_EQ(converted.set->rules().size(), 2U);
    EXPECT_FALSE(converted.set->rules()[1].enabled);
}

TEST(Convert, ActionsThatFillALogFillAStream) {
    const std::string message = R"({"topic": "t/1", "payload": {"t": 5}})";
    const Converted emqx(kEmqx, R"(
      actions.pulsar.out.parameters { pulsar_topic = plant, sync_query_timeout = 3s
        strategy = roundrobin, message { key = "${.clientid}", value = "${.payload.t}" } }
      rule_engine.rules.r { sql = "SELECT * FROM \"t/#\"", actions = ["pulsar:out"] })");
    EXPECT_THAT(emqx.run(message, true),
                HasSubstr(R"("action":"stream","name":"plant","key":"test-client","body":5})"));
    EXPECT_THAT(emqx.notes, AllOf(HasSubstr("differs: the output stays in the hub's stream"),
                                  HasSubstr("strategy"), Not(HasSubstr("sync_query_timeout"))));
    const Converted aws(kAws, R"j({"sql": "SELECT t FROM 't/#'", "actions": [
      {"kinesis": {"streamName": "a", "partitionKey": "${topic(2)}", "roleArn": "r"}},
      {"firehose": {"deliveryStreamName": "c"}}]})j");
    EXPECT_THAT(aws.run(message, true),
                AllOf(HasSubstr(R"("stream","name":"a","key":"1","body":{"t":5}})"),
                      HasSubstr(R"("queue","name":"c")")));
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
