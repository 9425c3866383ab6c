// Payloads as devices send them: JSON with a flaw, repeated keys, and frames that happen to be
// JSON. test/e2e/payloads_test.py damages payloads at random.
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "rules/engine/explain.h"
#include "rules/engine/memory/rehearsal.h"
#include "rules/engine/value.h"
#include "test/rules/engine/fixture.h"

namespace causeway::rules {
namespace payloads_test {

using std::string_literals::operator""s;  // NOLINT(misc-unused-using-decls): it is used
using testing::HasSubstr;

std::string file_of(const std::string& sql, int version = 2, const std::string& body = "${.}") {
    return R"({"id": "r", "sql_version": )" + std::to_string(version) + R"(, "sql": )" +
           json_string(sql) + R"(, "actions": [{"queue": {"name": "q", "body": )" +
           json_string(body) + "}}]}";
}

// The body, the failure, or "nothing".
std::string outcome(const std::string& file, const std::string& payload, EvalLimits limits = {}) {
    Bench bench(file, limits);
    const Evaluation& made = bench.run("t", payload);
    if (!made.failures.empty()) {
        return made.failures[0].error;
    }
    return made.outputs.empty() ? "nothing" : made.outputs[0].body;
}

TEST(Payloads, AClosingZeroIsIgnoredAndWhatIsNotFiniteIsNull) {
    const std::string all = file_of("SELECT VALUE payload FROM 't' WHERE payload.t > 40");
    EXPECT_EQ(outcome(all, "{\"t\":45}\r\n\0\0"s), R"({"t":45})");
    EXPECT_EQ(outcome(all, R"({"t":45,"nan":[nan,-NaN,+inf,-Infinity,"nan \" inf"]})"),
              R"({"t":45,"nan":[null,null,null,null,"nan \" inf"]})");
    EXPECT_EQ(outcome(all, "\xEF\xBB\xBF{\"a\":nan,\"t\":123456789012345678901234}\0"s),
              R"({"a":null,"t":123456789012345678901234})");
    EXPECT_EQ(outcome(file_of("SELECT VALUE payload FROM 't'"), "nan"), "nan");
    EXPECT_EQ(outcome(file_of("SELECT qos FROM 't' WHERE payload > 20"), "21.5\0"s),
              R"({"qos":0})");
}

TEST(Payloads, AnyOtherFlawIsToldWithItsPlace) {
    const std::pair<std::string, const char*> cases[] = {
        {R"({"t":45,"h":4)", "13: it ends too early"},
        {R"({"t":45,"h":05})", "12: expected a JSON value"},
        {R"({"a":nan,"a":-inf,"t" 45})", "22: expected ':'"},
        {R"({"t":4nan})", "6: expected ',' or '}'"},
        {"{\"t\":45,\"u\":\"\xB0\"}", "12: this string is not UTF-8"},
        {"{\"u\":\"a\tb\"}", "7: a string holds a control character"},
        {"{\"t\":45}\0old"s, "8: it should end here"},
        {" [INFO] up", "2: expected a JSON value"},
    };
    for (const auto& [payload, told] : cases) {
        EXPECT_THAT(outcome(file_of("SELECT payload.t FROM 't'"), payload),
                    HasSubstr("the payload is not JSON at its byte "s + told));
    }
    EvalLimits small;
    small.payload_bytes_as_json = 7;
    EXPECT_THAT(outcome(file_of("SELECT payload.t FROM 't'"), R"({"t":45})", small),
                HasSubstr("more than the 7 bytes"));
}

TEST(Payloads, EveryWayToAMemberMeetsTheFlaw) {
    const std::string cut = R"({"t":45,)";
    for (const int version : {1, 2}) {
        for (const char* sql :
             {"SELECT payload AS p FROM 't' WHERE p.t > 40", "SELECT (payload).t AS t FROM 't'",
              "SELECT payload().t AS t FROM 't'", "SELECT get(payload, 't') FROM 't'",
              "SELECT nth(1, payload) FROM 't'", "SELECT map_get('t', payload) FROM 't'",
              "SELECT {'p': payload} AS o, o.p.t AS t FROM 't'", "FOREACH payload FROM 't'",
              "FOREACH [payload] DO item.t FROM 't'", "SELECT *, 1 AS payload.n FROM 't'"}) {
            EXPECT_THAT(outcome(file_of(sql, version), cut), HasSubstr("is not JSON")) << sql;
        }
        for (const char* body : {"${payload.t}", "${$.payload.t}"}) {
            EXPECT_THAT(outcome(file_of("SELECT * FROM 't'", version, body), cut),
                        HasSubstr("is not JSON"));
        }
        EXPECT_EQ(outcome(file_of("SELECT VALUE payload FROM 't'", version), cut), cut);
        EXPECT_EQ(
            outcome(file_of("SELECT payload.t FROM 't' WHERE is_json(payload)", version), cut),
            "nothing");
    }
}

TEST(Payloads, ExplainTellsWhatWasMended) {
    Bench bench(file_of("SELECT payload.t FROM 't'"));
    const auto reason = [&](std::string_view payload) {
        return explain(bench.set(), message_on("t", payload), {.random = bench.random()}, true)
            .at(0)
            .reason;
    };
    EXPECT_THAT(reason(R"({"t":nan})"), HasSubstr("not quite JSON"));
    EXPECT_THAT(reason("on"), HasSubstr("not JSON"));
    EXPECT_EQ(reason("{}"), "fired, 1 outputs");
}

TEST(Payloads, ARepeatedKeyOfALargeObjectHasItsLastValue) {
    std::string payload = R"({"t":1)";
    for (int i = 0; i < 200; ++i) {
        payload += ",\"k" + std::to_string(i % 100) + "\":" + std::to_string(i);
    }
    EXPECT_EQ(
        outcome(file_of("SELECT VALUE [map_size(payload), map_values(payload)[1..2]] FROM 't'"),
                payload + R"(,"t":2})"),
        "[101,[2,100]]");
}

TEST(Payloads, EncodersGetThePayloadsOwnBytesInBothVersions) {
    const std::string sql =
        "SELECT VALUE [bin2hexstr(payload), to_hex(payload), base64_encode(payload), "
        "encode(payload, 'base64')] FROM 't'";
    for (const int version : {1, 2}) {
        EXPECT_EQ(outcome(file_of(sql, version), "\x09\x37"), R"(["0937","0937","CTc=","CTc="])");
        EXPECT_EQ(outcome(file_of(sql, version), R"("a")"), R"(["226122","226122","ImEi","ImEi"])");
    }
    EXPECT_EQ(outcome(file_of("SELECT VALUE str(payload) FROM 't'", 1), "\x09\x37"), "7");
}

TEST(Payloads, AggregatesTakeTextThatIsANumber) {
    Bench bench(file_of("SELECT max(payload.t) AS top FROM 't' GROUP BY topic, sliding('1m')"));
    Rehearsal hub(bench.set());
    const EvalContext context{.random = bench.random()};
    hub.run(message_on("t", R"({"t":"10.2"})"), context);
    EXPECT_EQ(hub.run(message_on("t", R"({"t":"9.5"})"), context).outputs.at(0).body,
              R"({"top":10.2})");
}

TEST(Payloads, AStoredRuleWithAContradictoryDateFormatLoadsAndFails) {
    const SourceFile file{"f", file_of("SELECT time_to_epoch(payload, 'YYYY-MM-DD') FROM 't'")};
    const auto refused = RuleSet::compile_new({&file, 1});
    ASSERT_FALSE(refused.has_value());
    EXPECT_THAT(refused.error().at(0).message, HasSubstr("write 'yyyy-MM-dd'"));
    EXPECT_THAT(outcome(file.text, "2026-07-15"), HasSubstr("write 'yyyy-MM-dd'"));
    EXPECT_EQ(compile_or_fail(file.text)->warnings().size(), 1U);
}

}  // namespace payloads_test
}  // namespace causeway::rules
