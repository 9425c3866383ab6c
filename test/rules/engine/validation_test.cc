// JSON Schemas and the action reject. schema_oracle_test.py checks what the keywords mean.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "rules/engine/explain.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules::validation_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::string with_schema(const std::string& source, const std::string& rules = {}) {
    return R"([{"schema": "s", "type": "json", "source": )" + source + "}," + rules + "]";
}

std::string mistakes_of(std::string text) {
    const SourceFile file{"f.json", std::move(text)};
    const auto set = RuleSet::compile({&file, 1});
    std::string all;
    for (const Diagnostic& one : set ? std::vector<Diagnostic>() : set.error()) {
        all += to_string(one) + "\n";
    }
    return all;
}

// What schema_error() says, or the rule's failure.
std::string verdict(const std::string& source, const std::string& payload,
                    const std::string& value = "payload") {
    Bench bench(
        with_schema(source, R"({"id": "r", "sql": "SELECT VALUE schema_error()" + value +
                                R"(, 's') FROM 't'", "actions": [{"queue": {"name": "q"}}]})"));
    const Evaluation& made = bench.run("t", payload);
    return made.outputs.empty() ? made.failures.at(0).error : made.outputs[0].body;
}

TEST(JsonSchema, NamesThePlaceAndTheDemand) {
    const std::string list = R"({"properties": {"list": {"items": {"required": ["t"],
        "properties": {"t": {"maximum": 125}}, "additionalProperties": false}}}})";
    EXPECT_EQ(verdict(list, R"({"list": [{"t": 1}]})"), "null");
    EXPECT_EQ(verdict(list, R"({"list": [{"t": 1}, {"t": 126}]})"),
              "/list/1/t must be at most 125");
    EXPECT_EQ(verdict(list, R"({"list": [{}]})"), "/list/0 must have the member 't'");
    EXPECT_EQ(verdict(list, R"({"list": [{"t": 1, "u": 2}]})"), "/list/0/u is not allowed");
    EXPECT_EQ(verdict(R"({"additionalProperties": {"anyOf": [{"const": 1}, {"const": 2}]}})",
                      R"({"a": 3, "b": 2})"),
              "/a must match a schema of 'anyOf'");
    EXPECT_EQ(verdict("true", "on"), "the value is not JSON");
    EXPECT_EQ(verdict("true", "{}", "payload.none"), "the value is missing");
    EXPECT_EQ(verdict(R"({"required": ["a"]})", "{}", "{'a': payload.none}"),
              "the value must have the member 'a'");
}

TEST(JsonSchema, TrueIsNeverOneAndTextIsNoNumber) {
    EXPECT_EQ(verdict(R"({"uniqueItems": true})", R"([[1], [true], ["1"], [0], [false]])"), "null");
    EXPECT_EQ(verdict(R"({"uniqueItems": true})", R"([{"a": 1, "b": 2}, {"b": 2.0, "a": 1}])"),
              "the value must not have an item twice");
    EXPECT_EQ(verdict(R"({"const": 1})", R"("1")"), "the value must be 1");
}

TEST(JsonSchema, RefusesWhatItWouldNotCheck) {
    EXPECT_THAT(mistakes_of(with_schema(R"({"requierd": []})")),
                HasSubstr("f.json:1:45: 'requierd' is no keyword"));
    for (const auto& [source, words] : std::initializer_list<std::pair<const char*, const char*>>{
             {R"({"$ref": "other.json#/a"})", "nothing is fetched"},
             {R"({"$ref": "#/definitions/none"})", "must point to a part"},
             {R"({"anyOf": [{"not": {"$ref": "#"}}]})", "in a circle"},
             {R"({"items": {"$ref": "#", "minimum": 1}})", "ignores 'minimum'"},
             {R"x({"pattern": "a(?=b)"})x", "bad pattern"},
             {R"x({"patternProperties": {"(a)\\1": true}})x", "bad pattern"},
             {R"({"$schema": "https://json-schema.org/draft/2020-12/schema"})", "only draft 7"},
             {R"({"type": "float"})", "a type is"},
             {R"({"type": []})", "a type is"},
             {R"({"exclusiveMinimum": true})", "must be a number"},
             {R"({"multipleOf": 0})", "above 0"},
             {R"({"maxLength": -1})", "an integer from 0 on"},
             {R"({"required": true})", "must be of type array"},
             {R"({"properties": {"a": "string"}})", "must be of type object"},
             {R"({"oneOf": []})", "at least one"}}) {
        EXPECT_THAT(mistakes_of(with_schema(source)), HasSubstr(words)) << source;
    }
    EXPECT_EQ(compile_or_fail(with_schema(R"({"format": "date", "x-a": 1})"))->warnings().size(),
              1U);
}

TEST(JsonSchema, KeepsToTheBudgetOfItsRule) {
    const std::string deep = std::string(60, '[') + std::string(60, ']');
    EXPECT_THAT(verdict(R"({"allOf": [{"items": {"$ref": "#"}}, {"items": {"$ref": "#"}}]})", deep),
                HasSubstr("too many steps"));
    std::string chain = R"({"$ref": "#/definitions/0", "definitions": {"1000": true)";
    for (int i = 0; i < 1000; ++i) {
        chain += ",\"" + std::to_string(i) + R"(": {"$ref": "#/definitions/)" +
                 std::to_string(i + 1) + "\"}";
    }
    EXPECT_THAT(verdict(chain + "}}", "1"), HasSubstr("nested too deeply"));
    EXPECT_THAT(verdict(R"({"pattern": "^(a+)+$"})", '"' + std::string(500'000, 'a') + "b\""),
                HasSubstr("must match"));
    std::string many = "[0";
    for (int i = 1; i < 50'000; ++i) {
        many += "," + std::to_string(i);
    }
    EXPECT_EQ(
        verdict(R"({"uniqueItems": true, "items": {"type": "integer", "minimum": 0}})", many + "]"),
        "null");
}

constexpr const char* kRules = R"([
    {"id": "store", "sql": "SELECT topic FROM '#'", "actions": [{"queue": {"name": "q"}}]},
    {"id": "check", "sql": "SELECT payload.t AS t FROM '#' WHERE t * 2 > 200",
     "actions": [{"reject": {"reason": "${t} is\ntoo hot"}}, {"republish": {"topic": "told"}}]}])";

const Evaluation& run(Bench& bench, std::string_view payload, std::uint32_t level = kLevel) {
    return bench.run(message_on("t", payload),
                     {.random = bench.random(), .level = level, .parks = true});
}

TEST(Reject, ComesBeforeOtherRulesAndParks) {
    Bench bench(kRules);
    EXPECT_THAT(Bench::lines(run(bench, R"({"t": 1})")), ElementsAre(R"(queue q {"topic":"t"})"));
    const Evaluation& made = run(bench, R"({"t": 101})");
    EXPECT_TRUE(made.rejected);
    EXPECT_THAT(Bench::lines(made),
                ElementsAre("reject  101 is too hot", R"(republish told {"t":101})",
                            R"(queue q {"topic":"told"})"));
    ASSERT_EQ(made.parked.size(), 1U);
    EXPECT_EQ(made.parked[0].cause, "reject: 101 is too hot");
    Original original;
    EXPECT_TRUE(decode(made.parked[0].original, original) && original.rejected);
    EXPECT_THAT(
        explain(bench.set(), message_on("t", R"({"t": 101})"), {.random = bench.random()}, true)[0]
            .reason,
        HasSubstr("the rule check rejects this message first"));
    bench.expect_sums();
}

TEST(Reject, AlsoTakesWhatItsRuleFailsOn) {
    Bench bench(kRules);
    const Evaluation& made = run(bench, R"({"t": [1]})");
    EXPECT_THAT(Bench::lines(made), ElementsAre("reject  the rule check could not check it"));
    ASSERT_EQ(made.parked.size(), 1U);
    EXPECT_THAT(made.parked[0].cause, HasSubstr("sql: "));
}

TEST(Reject, FailsBelowItsLevel) {
    Bench bench(kRules);
    EXPECT_TRUE(bench.set().novelty(kLevelOfValidation - 1));
    const Evaluation& made = run(bench, R"({"t": 101})", kLevelOfValidation - 1);
    EXPECT_FALSE(made.rejected);
    EXPECT_EQ(made.failures.size(), 1U);
    EXPECT_EQ(made.parked.size(), 1U);
}

TEST(Reject, IsRefusedWhereItWouldComeTooLate) {
    EXPECT_THAT(
        mistakes_of(
            R"({"id": "r", "sql": "SELECT * FROM 't'", "error_actions": [{"reject": {}}]})"),
        HasSubstr("no error action"));
    for (const char* sql : {"SELECT * FROM '$events/client/connected'",
                            "SELECT * FROM 't' WHERE changed(payload.a)"}) {
        EXPECT_THAT(
            mistakes_of(std::string(R"({"id": "r", "actions": [{"reject": {}}], "sql": ")") + sql +
                        "\"}"),
            HasSubstr("neither memory nor events"));
    }
}

}  // namespace
}  // namespace causeway::rules::validation_test
