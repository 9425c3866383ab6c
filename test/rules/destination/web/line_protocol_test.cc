#include "rules/destination/web/line_protocol.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace causeway::rules {
namespace {

using enum LineDialect;
using testing::HasSubstr;
using Properties = std::vector<HttpHeaderView>;

Record point_record(std::string_view body, Properties properties = {}) {
    properties.push_back({":measurement", "m"});
    return {"0000000000000010-000000000002", 5, {}, body, std::move(properties), {}};
}

// The line without its id and time, or why there is none.
std::string written(std::string_view body, Properties properties = {},
                    LineDialect dialect = kInfluxDb) {
    const std::vector<std::string> integers{"i", "a_i"};
    const auto line =
        point_line(point_record(body, std::move(properties)), {integers, false, dialect});
    return line ? line->text.substr(0, line->text.rfind(' ')) : "! " + line.error().message;
}

std::string time_of(const Record& record) {
    const auto line = point_line(record, {});
    return line ? line->text.substr(line->text.rfind(' ') + 1) : "refused";
}

curl::Reply influx_reply(std::uint32_t status, std::string body) {
    curl::Reply reply;
    reply.status = status;
    reply.body = std::move(body);
    return reply;
}

TEST(LineProtocol, APointHasSortedTagsItsIdAsAFieldAndItsTime) {
    EXPECT_EQ(point_line(point_record(R"({"v":1})", {{"z", "1"}, {"e", ""}, {"a", "2"}}), {})->text,
              "m,a=2,z=1 v=1,delivery_id=\"0000000000000010-000000000002\" 5000018\n");
    EXPECT_THAT(point_line(point_record(R"({"delivery_id":1})"), {}).error().message,
                HasSubstr("twice"));
}

TEST(LineProtocol, FieldsKeepTheirTypes) {
    EXPECT_EQ(written(R"({"f":21,"g":-1.5e-7,"b":true,"s":"21","i":-9223372036854775808})"),
              R"(m f=21,g=-1.5e-7,b=true,s="21",i=-9223372036854775808i)");
    EXPECT_EQ(written(R"({"a":{"i":3.0,"b":{"c":1},"e":{}},"n":null,"l":[1,"x"]})"),
              R"(m a_i=3i,a_b_c=1,l="[1,\"x\"]")");
    for (const char* value : {"1.5", "\"1\"", "true", "9223372036854775808", "1e300"}) {
        EXPECT_THAT(written(std::string(R"({"i":)") + value + "}"), HasSubstr("\"integers\""));
    }
    EXPECT_THAT(written(R"({"a":{"b":1},"a_b":2})"), HasSubstr("'a_b' would be there twice"));
    EXPECT_THAT(written(R"({"n":null})"), HasSubstr("no field"));
    EXPECT_THAT(written("[1]"), HasSubstr("not a JSON object"));
    EXPECT_THAT(written("{"), HasSubstr("! body: "));
}

TEST(LineProtocol, AFieldIsLeftOutOnlyIfATagSaysTheSame) {
    EXPECT_EQ(written(R"({"a":"x","b":7,"c":"y"})", {{"a", "x"}, {"b", "7"}, {"c", "z"}}),
              R"(m,a=x,b=7,c=z c="y")");
    EXPECT_EQ(written(R"({":measurement":"m"})"), R"(m :measurement="m")");
}

TEST(LineProtocol, WhatSeparatesIsEscaped) {
    for (const LineDialect dialect : {kInfluxDb, kOther}) {
        EXPECT_EQ(written(R"({"a, =":"\"\\ ,=\\"})", {{":measurement", "m, =#"}, {"t, =", "\", ="}},
                          dialect),
                  R"(m\,\ =#,t\,\ \=="\,\ \= a\,\ \=="\"\\ ,=\\")");
    }
}

TEST(LineProtocol, NoLineBreakReachesAServerThatWouldEndTheLineThere) {
    EXPECT_EQ(written(R"({"s":"a\nevil v=1\n"})"), "m s=\"a\nevil v=1\n\"");
    EXPECT_EQ(written(R"({"s":"a\nevil v=1\n"})", {}, kOther), R"(m s="a\nevil v=1\n")");
}

TEST(LineProtocol, BackslashesInNamesFollowTheDialect) {
    EXPECT_EQ(written(R"({"v":1})", {{"t", R"(a\\b\c)"}}), R"(m,t=a\\b\c v=1)");
    EXPECT_EQ(written(R"({"v":1})", {{"t", R"(a\,\)"}}, kOther), R"(m,t=a\\\,\\ v=1)");
    for (const char* tag : {"a\\", "a\\,b", "a\\ b", "a\\=b", "a\\\"b", "a\\\\"}) {
        EXPECT_THAT(written(R"({"v":1})", {{"t", tag}}), HasSubstr("backslash")) << tag;
    }
    EXPECT_EQ(written(R"({"a\"b":1})"), "m a\"b=1");
    EXPECT_THAT(written(R"({"a\"b":1})", {}, kOther), HasSubstr("quote"));
}

TEST(LineProtocol, WhatCannotBeSaidIsRefused) {
    for (const char* measurement : {"#m", "", "\tm", "a\nb"}) {
        EXPECT_THAT(written(R"({"v":1})", {{":measurement", measurement}}),
                    HasSubstr("measurement"));
    }
    EXPECT_THAT(written(R"({"v":1})", {{"t", "a\nb"}}), HasSubstr("line break"));
    for (const char* body : {R"({"a\n":1})", R"({"\u0000a":1})", R"({"":1})"}) {
        EXPECT_THAT(written(body), HasSubstr("cannot be written")) << body;
    }
}

TEST(LineProtocol, LinesAndNamesAreBounded) {
    const auto with_text = [](std::size_t bytes) {
        const std::string body = R"({"s":")" + std::string(bytes, 'x') + "\"}";
        return point_line(point_record(body), {{}, false, kOther});
    };
    const std::size_t room = kLineBytesMax - with_text(0)->text.size();
    EXPECT_TRUE(with_text(room));
    EXPECT_FALSE(with_text(room + 1));
    const std::string name(kFieldNameBytesMax - 2, 'x');
    EXPECT_EQ(written("{\"" + name + R"(":{"a":1}})"), "m " + name + "_a=1");
    EXPECT_THAT(written("{\"" + name + R"(":{"ab":1}})"), HasSubstr("1,024"));
}

TEST(LineProtocol, ATimeInAnotherUnitNeedsItsName) {
    const auto at = [](std::string_view time, TimeUnit unit) {
        const auto line =
            point_line(point_record(R"({"v":1})", {{":time", time}}), {.time_unit = unit});
        return line ? line->text.substr(line->text.rfind(' ') + 1) : line.error().message;
    };
    EXPECT_THAT(at("1700000000", TimeUnit::kNone), HasSubstr("time_unit"));
    EXPECT_THAT(at("1700000000000000", TimeUnit::kNone), HasSubstr("time_unit"));
    EXPECT_EQ(at("20260701120000", TimeUnit::kAuto), "1782907200000000018\n");
    EXPECT_THAT(at("20260701", TimeUnit::kAuto), HasSubstr("digits of a date"));
    EXPECT_EQ(at("20260701", TimeUnit::kSeconds), "20260701000000018\n");
    EXPECT_EQ(at("1700000000.25", TimeUnit::kSeconds), "1700000000250000018\n");
    EXPECT_EQ(at("1700000000000001", TimeUnit::kMicroseconds), "1700000000000001000\n");
    EXPECT_EQ(at("1700000000000000007", TimeUnit::kAuto), "1700000000000000007\n");
}

TEST(LineProtocol, TheIdFillsTheTimeUnlessThatHasAFraction) {
    const auto at = [](std::string_view time) {
        return time_of(point_record(R"({"v":1,"time":7})", {{":time", time}}));
    };
    EXPECT_EQ(at("1700000000000"), "1700000000000000018\n");
    EXPECT_EQ(at("1700000000000.0"), "1700000000000000000\n");
    EXPECT_EQ(at("7.1234567"), "7123456\n");
    EXPECT_EQ(at("9223372036853.999999"), "9223372036853999999\n");
    EXPECT_EQ(at("2023-11-14T23:13:20.25+01:00"), "1700000000250000018\n");
    EXPECT_EQ(at("2023-11-14 22:13:20.000000007"), "1700000000000000007\n");
    for (const char* time : {"1969-12-31T23:59:59Z", "2263-01-01", "2023-02-30", "9223372036854",
                             "-1", "noon", "1.5e3", ".5", "1 2"}) {
        EXPECT_EQ(at(time), "refused") << time;
    }
    EXPECT_THAT(written(R"({"v":1,"time":7})"), HasSubstr("named time"));
    Record last = point_record(R"({"v":1})");
    last.id = "ffffffffffffffff-ffffffffffff";
    EXPECT_EQ(time_of(last), "5262270\n");
}

TEST(LineProtocol, AShapeIsOfNamesAndTypesOnly) {
    const auto shape = [](std::string_view body, Properties tags = {}) {
        return point_line(point_record(body, std::move(tags)), {})->shape;
    };
    EXPECT_EQ(shape(R"({"v":1})"), shape(R"({"v":2.5})", {{"t", "x"}}));
    EXPECT_NE(shape(R"({"v":1})"), shape(R"({"v":"1"})"));
    EXPECT_NE(shape(R"({"v":1})"), shape(R"({"v":1})", {{":measurement", "other"}}));
}

TEST(LineProtocol, TheProbeTellsServersApart) {
    const auto influx = influx_reply(
        400, R"({"error":"unable to parse 'causeway_checks_the_connection': missing fields"})");
    EXPECT_TRUE(has_read_probe(influx));
    EXPECT_EQ(dialect_of(influx), kInfluxDb);
    EXPECT_TRUE(has_read_probe(influx_reply(204, "")));
    EXPECT_EQ(dialect_of(influx_reply(204, "")), kOther);
    EXPECT_FALSE(has_read_probe(influx_reply(400, "unsupported path requested")));
    EXPECT_FALSE(has_read_probe(influx_reply(200, "<html>")));
}

TEST(LineProtocol, AnAnswerKeepsItsReasonBehindALongLine) {
    EXPECT_EQ(influx_words(influx_reply(404, R"({"code":"not found","message":"no \"b\""})")),
              "no \"b\"");
    const std::string words = influx_words(influx_reply(
        400, R"({"error":"unable to parse ')" + std::string(5'000, 'x') + R"(': too long"})"));
    EXPECT_THAT(words, testing::MatchesRegex("unable to parse 'x+\\.\\.\\.x+': too long"));
    EXPECT_LT(words.size() + std::string_view("point: ").size(), kReasonBytesMax);
}

}  // namespace
}  // namespace causeway::rules
