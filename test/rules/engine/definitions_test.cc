// What rule files define for their SQL, SQL version 2, and the device of a message.
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/device_facts.h"
#include "rules/engine/run_tests.h"
#include "rules/engine/value.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::string rule_of(const std::string& sql, int version = 2) {
    return R"({"id": "r", "sql_version": )" + std::to_string(version) + R"(, "sql": )" +
           json_string(sql) + R"(, "actions": [{"queue": {"name": "q"}}]})";
}

// The output, "nothing", or the failure.
std::string outcome(Bench& bench, const MessageView& message) {
    const Evaluation& made = bench.run(message, {.random = bench.random()});
    if (!made.failures.empty()) {
        return made.failures[0].error;
    }
    return made.outputs.empty() ? "nothing" : made.outputs[0].body;
}

std::string value_of(const std::string& expression, const std::string& payload,
                     const std::string& definitions = "", int version = 2) {
    Bench bench("[" + rule_of("SELECT VALUE " + expression + " FROM '#'", version) + "," +
                definitions + "]");
    return outcome(bench, message_on("t", payload));
}

TEST(SqlVersion, OnlyTheSecondReadsAllTextFromTheBytes) {
    struct Case {
        const char* expression;
        const char* payload;
        const char* first;
        const char* second;
    };
    for (const Case& one :
         {Case{"concat(payload, '!')", "[1.10, 2]", "[1.1,2]!", "[1.10, 2]!"},
          Case{"base64_encode(payload)", "[ ]", "WyBd", "WyBd"},
          Case{"encode(payload(), 'base64')", "[ ]", "WyBd", "WyBd"},
          Case{"upper(payload)", R"("on")", "ON", R"("ON")"},
          Case{"strlen(payload)", "[1, 2]", "2", "6"}, Case{"length(payload)", "[1, 2]", "2", "2"},
          Case{"payload = 'true'", "true", "false", "true"},
          Case{"payload IN ('1', '2')", "2.0", "true", "false"},
          Case{"payload LIKE '{%'", "{}", "false", "true"},
          Case{"payload > 5", "6", "true", "true"}, Case{"payload", "[1.10]", "[1.1]", "[1.1]"},
          Case{"json_encode(payload)", "[ ]", "[]", "[]"}}) {
        EXPECT_EQ(value_of(one.expression, one.payload, "", 1), one.first) << one.expression;
        EXPECT_EQ(value_of(one.expression, one.payload, "", 2), one.second) << one.expression;
    }
}

TEST(SqlVersion, AnAliasOfThePayloadIsThePayloadAndAnotherValueOfThatNameIsNot) {
    Bench alias(rule_of("SELECT payload AS p, md5(p) = md5('[ ]') AS same FROM '#'"));
    EXPECT_EQ(outcome(alias, message_on("t", "[ ]")), R"({"p":[],"same":true})");
    Bench hidden(rule_of("SELECT 'x' AS payload, upper(payload) AS u FROM '#'"));
    EXPECT_EQ(outcome(hidden, message_on("t", "y")), R"({"payload":"x","u":"X"})");
    EXPECT_EQ(value_of("(FOREACH ['x'] AS payload DO upper(payload))", "y"), R"(["X"])");
}

TEST(SqlVersion, OnlyTheSecondCompletesTheEventOfATest) {
    for (const auto& [version, body] : {std::pair("1", "{}"), {"2", R"({"reason": "normal"})"}}) {
        std::string file = R"({"id": "r", "sql": "SELECT reason FROM '$events/client/#'",
            "actions": [{"queue": {"name": "q"}}], "tests": [{"event": "$events/client/disconnected",
            "expect": [{"action": "queue", "body": )";
        file.append(body).append(R"(}]}], "sql_version": )").append(version).append("}");
        const TestReport report = run_tests(*compile_or_fail(file));
        EXPECT_EQ(report.results.size(), 1U);
        EXPECT_EQ(report.failed, 0U) << version;
    }
}

TEST(Tables, GiveTheRowOfAKey) {
    const std::string table = R"({"table": "t", "rows": {"a": {"max": 30}, "7": [1]}})";
    EXPECT_EQ(value_of("lookup('t', payload.k).max", R"({"k": "a"})", table), "30");
    EXPECT_EQ(value_of("lookup('t', payload.k)", R"({"k": 7})", table), "[1]");
    EXPECT_EQ(value_of("lookup('t', payload.k) IS UNDEFINED", R"({"k": "b"})", table), "true");
    EXPECT_EQ(value_of("lookup('t', payload.k, 5)", "{}", table), "5");
}

TEST(Devices, AreReadInSqlAndTemplatesAndTheFirstVersionKeepsItsStar) {
    const std::pair<std::string, std::string> tags[] = {{"line", "2"}, {"site", "north"}};
    const std::string facts = encode_device_facts("pump", "p7", tags);
    MessageView message = message_on("t", "{}");
    message.registry.product = "pump";
    message.registry.device = "p7";
    message.registry.tags = decode_device_facts(facts).tags;
    Bench bench(R"({"id": "r", "actions": [{"republish": {"topic": "site/${$.device.tags.site}"}}],
      "sql": "SELECT device, product.name, device.tags FROM 't' WHERE device.tags.line = '2'"})");
    EXPECT_THAT(Bench::lines(bench.run(message, {.random = bench.random()})),
                ElementsAre(R"(republish site/north {"device":"p7","name":"pump",)"
                            R"("tags":{"line":"2","site":"north"}})"));
    EXPECT_EQ(outcome(bench, message_on("t", "{}")), "nothing") << "no registered device";
    Bench first(rule_of("SELECT * FROM 't'", 1));
    EXPECT_THAT(outcome(first, message), testing::Not(HasSubstr("p7")));
    Bench second(rule_of("SELECT * FROM 't'"));
    EXPECT_THAT(outcome(second, message), HasSubstr(R"("product":"pump","device":"p7")"));
}

TEST(Decoders, ReadThePayloadsOfTheirProductOnlyAndNotWhatRulesRepublish) {
    Bench bench(R"([{"product": "pump", "decoder": "frame"},
      {"schema": "frame", "type": "struct", "format": ">Bh", "fields": ["kind", "t"]},
      {"id": "a", "sql": "SELECT payload.t, to_hex(raw_payload()) AS raw FROM 'in'",
       "actions": [{"republish": {"topic": "out"}}]},
      {"id": "b", "sql": "SELECT VALUE payload.t FROM 'out'", "actions": [{"queue": {"name": "q"}}]}])");
    MessageView message = message_on("in", "\x01\xff\xce");
    message.registry.product = "pump";
    EXPECT_THAT(Bench::lines(bench.run(message, {.random = bench.random()})),
                ElementsAre(R"(republish out {"t":-50,"raw":"01ffce"})", "queue q -50"));
    message.payload = "\x01";
    EXPECT_THAT(outcome(bench, message), HasSubstr("they end too early"));
    message.registry.product = "valve";
    EXPECT_EQ(outcome(bench, message), R"({"raw":"01"})");
}

TEST(Schemas, CsvHasColumnsAndLines) {
    const std::string csv =
        R"({"schema": "s", "type": "csv", "separator": ";", "columns": ["id", "t"], "lines": true})";
    EXPECT_EQ(value_of("decode(payload, 's')", "a;1.5\r\n\r\nb;2\r\n", csv),
              R"([{"id":"a","t":1.5},{"id":"b","t":2}])");
    EXPECT_EQ(value_of("encode(payload, 's')", R"([{"t": 1, "id": "a;b"}])", csv), "\"a;b\";1\n");
    EXPECT_THAT(value_of("decode(payload, 's')", "a", csv), HasSubstr("1 fields, not 2"));
}

std::string avro(const std::string& source) {
    return R"({"schema": "s", "type": "avro", "source": )" + source + "}";
}

// The first three encodings are the examples of the specification.
TEST(Schemas, AvroIsReadAndWritten) {
    struct Case {
        const char* schema;
        const char* json;
        std::string hex;
    };
    for (const Case& one :
         {Case{R"({"type": "record", "name": "test", "fields": [{"name": "a", "type": "long"},
                      {"name": "b", "type": "string"}]})",
               R"({"a":27,"b":"foo"})", "3606666f6f"},
          Case{R"({"type": "array", "items": "long"})", "[3,27]", "04063600"},
          Case{R"({"type": "array", "items": ["null", "string"]})", R"([null,"a"])",
               "040002026100"},
          Case{R"({"type": "map", "values": {"type": "enum", "name": "E", "symbols": ["x", "y"]}})",
               R"({"k":"y"})", "02026b0200"},
          Case{R"({"type": "record", "name": "a.L", "fields": [{"name": "v", "type": "float"},
                      {"name": "next", "type": ["null", "a.L"]}]})",
               R"({"v":21.1,"next":{"v":-2.0,"next":null}})", "cdcca84102000000c000"}}) {
        EXPECT_EQ(value_of("decode(hexstr2bin(payload), 's')", one.hex, avro(one.schema)),
                  one.json);
        EXPECT_EQ(value_of("to_hex(encode(payload, 's'))", one.json, avro(one.schema)), one.hex);
    }
}

TEST(Schemas, AnAvroUnionTakesTheBranchThatKeepsTheValue) {
    const std::string cents =
        R"({"type": "bytes", "logicalType": "decimal", "precision": 4, "scale": 2})";
    const auto written = [](const std::string& json, const std::string& schema) {
        return value_of("to_hex(encode(payload, 's'))", json, avro(schema));
    };
    EXPECT_EQ(written("0.1", R"(["float", "double"])"), "029a9999999999b93f");
    EXPECT_EQ(written("16777217", R"(["float", "double", "long"])"), "0482808010");
    EXPECT_EQ(written("1.5", R"(["null", "float"])"), "020000c03f");
    EXPECT_EQ(written(R"("a")", R"(["bytes", "string"])"), "020261");
    EXPECT_EQ(written("19.99", R"(["float", )" + cents + "]"), "020407cf");
    EXPECT_THAT(written("19.995", R"(["null", )" + cents + "]"), HasSubstr("round() it"));
    EXPECT_THAT(written("100", cents), HasSubstr("too many digits"));
}

TEST(Schemas, AnAvroUnionOfRecordsTakesTheOneThatLosesNoMember) {
    const std::string schema = avro(R"([
        {"type": "record", "name": "T", "fields": [{"name": "t", "type": ["null", "double"]}]},
        {"type": "record", "name": "Door", "fields": [{"name": "open", "type": "boolean"}]},
        {"type": "record", "name": "Wide", "fields": [{"name": "t", "type": "double"},
            {"name": "all", "type": {"type": "array", "items": "int"}}]},
        {"type": "map", "values": "string"}])");
    for (const char* json : {R"({"t":1.5})", R"({"open":true})", R"({"t":1.5,"all":[1]})",
                             R"({"t":"warm"})", R"({"open":"wide"})"}) {
        EXPECT_EQ(value_of("decode(encode(payload, 's'), 's')", json, schema), json);
    }
}

TEST(Schemas, ProtobufKeepsLargeIntegersAlsoAsKeys) {
    const std::string schema = R"({"schema": "s", "type": "protobuf", "source":
        "syntax = 'proto3'; message M { map<uint64, fixed64> m = 1; double d = 2; }"})";
    const std::string json = R"({"m":{"18446744073709551615":18446744073709551614},"d":0.1})";
    EXPECT_EQ(value_of("decode(encode(payload, 's'), 's')", json, schema), json);
    EXPECT_THAT(value_of("encode(payload, 's')", R"({"d": 1e400})", schema),
                HasSubstr("out of range"));
}

// What `path` gives of the metric, after it was sent. Sending that again gives the same bytes.
std::string of_metric(const std::string& path, const std::string& metric) {
    const std::string sent = "encode({'metrics': [payload]}, 'sparkplug')";
    const std::string read = "decode(" + sent + ", 'sparkplug')";
    EXPECT_EQ(value_of("encode(" + read + ", 'sparkplug') = " + sent, metric), "true") << metric;
    return value_of(read + ".metrics[1]." + path, metric);
}

TEST(Sparkplug, IntegersHaveTheSignOfTheirType) {
    EXPECT_EQ(of_metric("value", R"({"datatype": 2, "int_value": 65524})"), "-12");
    EXPECT_EQ(of_metric("value", R"({"datatype": 7, "int_value": 4294967284})"), "4294967284");
    EXPECT_EQ(of_metric("int_value", R"({"datatype": 3, "int_value": -12})"), "4294967284");
    EXPECT_EQ(of_metric("value", R"({"datatype": 4, "long_value": -12})"), "-12");
    EXPECT_EQ(of_metric("value IS NULL", R"({"datatype": 3, "is_null": true, "int_value": 0})"),
              "true");
    EXPECT_THAT(
        value_of("encode({'metrics': [{'datatype': 1, 'int_value': -129}]}, 'sparkplug')", ""),
        HasSubstr("does not fit its datatype"));
}

TEST(Sparkplug, DataSetsTemplatesAndPropertiesAreReadByName) {
    const std::string data_set =
        R"({"name": "log", "datatype": 16, "dataset_value": {"columns": ["t", "on"],
        "types": [3, 11], "rows": [{"elements": [{"int_value": 4294967284}, {"boolean_value": true}]},
                                   {"elements": [{}]}]}})";
    EXPECT_EQ(of_metric("value.records", data_set), R"([{"t":-12,"on":true},{"t":null}])");
    EXPECT_EQ(of_metric("value.rows[1].elements[1].int_value", data_set), "4294967284");
    const std::string motor = R"({"datatype": 19, "template_value": {
        "parameters": [{"name": "min", "type": 1, "int_value": 255}],
        "metrics": [{"alias": 7}, {"name": "t", "datatype": 3, "int_value": 4294967284},
                    {"name": "inner", "template_value": {"metrics": [)" +
                              data_set + "]}}]}}";
    EXPECT_EQ(of_metric("value.by_name", motor),
              R"({"t":-12,"inner":{"log":[{"t":-12,"on":true},{"t":null}]}})");
    EXPECT_EQ(of_metric("value.parameters[1].value", motor), "-1");
    EXPECT_EQ(of_metric("properties.by_name",
                        R"({"properties": {"keys": ["low", "none", "sets", "odd"], "values": [
        {"type": 3, "int_value": 4294967256}, {"type": 3, "is_null": true},
        {"type": 21, "propertysets_value": {"propertyset": [{"keys": ["a"], "values": [
          {"type": 20, "propertyset_value": {"keys": ["b"], "values": [{"type": 12, "string_value": "c"}]}}]}]}}]}})"),
              R"({"low":-40,"none":null,"sets":[{"a":{"b":"c"}}]})");
}

TEST(Schemas, HostileAvroCostsNoMoreThanTheBudget) {
    const std::string read = "decode(hexstr2bin(payload), 's')";
    EXPECT_THAT(value_of(read, "feffffffffffffff7f", avro(R"({"type": "array", "items": "null"})")),
                HasSubstr("too many steps"));
    EXPECT_THAT(value_of(read, "feffffffffffffff7f", avro(R"("string")")),
                HasSubstr("end too early"));
    EXPECT_THAT(value_of(read, "08", avro(R"(["null", "int"])")), HasSubstr("no such branch"));
    const std::string endless =
        avro(R"({"type": "record", "name": "A", "fields": [{"name": "a", "type": "A"}]})");
    EXPECT_THAT(value_of(read, "", endless), HasSubstr("nested too deeply"));
    EXPECT_THAT(value_of("encode(payload, 's')", R"({"a": {}})", endless),
                HasSubstr("'a' of the Avro"));
}

TEST(Schemas, ProtobufShowsTheZerosThatAreNotSent) {
    const std::string schema = R"({"schema": "s", "type": "protobuf", "source": )" +
                               json_string(R"(syntax = "proto3"; package p;
      message A { int32 a = 1; string b = 2; B inner = 3; } message B { repeated sint32 n = 1; })") +
                               "}";
    const std::string read = "decode(hexstr2bin(payload), 's', 'A')";
    EXPECT_EQ(value_of(read, "089601", schema), R"({"a":150,"b":""})");
    EXPECT_EQ(value_of(read, "1a040a020102", schema), R"({"a":0,"b":"","inner":{"n":[-1,1]}})");
    EXPECT_THAT(value_of(read, "0896", schema), HasSubstr("no Protobuf message p.A"));
    EXPECT_THAT(value_of("decode(payload, 's')", "", schema), HasSubstr("several messages"));
    EXPECT_THAT(value_of("encode({'c': 1}, 's', 'p.A')", "", schema), HasSubstr("no field 'c'"));
    EXPECT_THAT(value_of("encode({'a': 3000000000}, 's', 'A')", "", schema),
                HasSubstr("does not fit a"));
}

std::string protobuf(const std::string& source) {
    return R"({"schema": "s", "type": "protobuf", "message": "M", "source": )" +
           json_string(R"(syntax = "proto2"; )" + source) + "}";
}

TEST(Schemas, ProtobufOptionsOfAnyDepthAreIgnored) {
    std::string deep = "{";
    for (int i = 0; i < 20'000; ++i) {
        deep += "a<";
    }
    const std::string schema = protobuf(
        R"(import "google/protobuf/descriptor.proto"; message M { optional M a = 1;
           repeated int32 n = 2 [(unknown) = 1, packed = true]; }
           extend google.protobuf.FileOptions { optional M o = 50000; } option (o) = )" +
        deep + std::string(20'000, '>') + "};");
    EXPECT_EQ(value_of("to_hex(encode({'n': [1, 2]}, 's'))", "", schema), "12020102");
}

TEST(Schemas, ProtobufMessagesArePaidForBeforeTheyAreMade) {
    std::string wide;
    for (int i = 1; i <= 400; ++i) {
        wide += "optional double f" + std::to_string(i) + " = " + std::to_string(i) + ";";
    }
    const std::string schema = protobuf("message I {" + wide + "} message M { repeated I i = 1; " +
                                        "repeated group G = 2 { optional I i = 1; } }");
    const auto read = [&](const std::string& hex) {
        return value_of("decode(hexstr2bin(" + hex + "), 's')", "", schema);
    };
    EXPECT_EQ(read("'130a00140a00'"), R"({"i":[{}],"g":[{"i":{}}]})");
    // The damage at the end would be the failure if the library had come so far.
    EXPECT_THAT(read("concat(repeat('0a00', 500), 'ff')"), HasSubstr("steps"));
    EXPECT_THAT(read("concat(repeat('130a0014', 500), 'ff')"), HasSubstr("steps"));
}

}  // namespace
}  // namespace causeway::rules
