// Conditions as operators write them, on one shadow.
#include "core/shadow/search.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/shadow/reading.h"
#include "core/shadow/tree.h"

namespace causeway::shadow::search_test {
namespace {

using Values = std::vector<std::string>;

constexpr const char* kReport = R"({
    "text": "2.0", "number": 2.0, "old": "2.9", "word": "unknown", "empty": "", "on": true,
    "cold": -3.5, "serial": 8944500102198304826, "a.b": 1, "said": "a \"b\" *", "温": "度",
    "net": {"wifi": {"rssi": -71}}, "none": [],
    "list": ["a,b", "c\"]", 7, [8], {"k": 9}, "last"]})";

std::optional<Values> found_in(const std::string& reported, const Values& texts) {
    const auto change = read_update(R"({"state": {"reported": )" + reported + "}}").change;
    const std::string state = merged({}, change.value_or(""), 1);
    std::vector<Condition> conditions;
    for (const std::string& text : texts) {
        const auto condition = parse_condition(text);
        EXPECT_TRUE(condition.has_value()) << text;
        conditions.push_back(condition.value_or(Condition()));
    }
    return matched_values(part_of(state, kReported), conditions);
}

void expect_matches(const Values& matching, const Values& others) {
    for (const std::string& text : matching) {
        EXPECT_TRUE(found_in(kReport, {text}).has_value()) << text;
    }
    for (const std::string& text : others) {
        EXPECT_FALSE(found_in(kReport, {text}).has_value()) << text;
    }
}

TEST(ShadowSearch, ABareValueFindsStringsAndNumbers) {
    expect_matches({"text=2.0", "number=2.0", "number=2", "number=2e0", "text==2.0", " text = 2.0 ",
                    "on=true", "empty=", "温=度", "serial=8944500102198304826"},
                   {"text=2", "text=2.00", "number=2.1", "on=1", "word=Unknown",
                    "text=", "missing=", "number=nan", "serial=8944500102198304827"});
}

TEST(ShadowSearch, AQuotedValueFindsOnlyStrings) {
    expect_matches({R"(text="2.0")", R"(said="a "b" *")", R"(number!="2")"},
                   {R"(number="2")", R"(on="true")", R"(text="2.*")"});
}

TEST(ShadowSearch, AStarEndsAPrefix) {
    expect_matches({"text=2.*", "word=*", "text!=3*"}, {"text=2.1*", "missing=*", "text!=2*"});
}

TEST(ShadowSearch, AMissingValueIsUnequalAndHasNoOrder) {
    expect_matches({"text!=2.1", "missing!=2.0", "!missing", "text", "net", "none", "!text.x"},
                   {"text!=2.0", "number!=2.0", "missing", "!text", "missing<1", "missing>=1"});
}

TEST(ShadowSearch, NumbersAreOrderedAsNumbersAndStringsAsVersions) {
    expect_matches(
        {"old<2.10", "old>2.8.5", "old<=2.9", "old>=2.9", "old<2.9.1", "number<10", "number<2.0.1",
         "cold<-3", "cold>-4", "cold<1", "word>a", "serial<8944500102198304827"},
        {"old>2.10", "old<2.9", "number>2", "cold>=-3.25", "word>2.0", "word<2.0", "empty<1",
         "net>a"});
}

TEST(ShadowSearch, APathLeadsIntoObjects) {
    expect_matches({"net.wifi.rssi<-70", R"(a\.b=1)"}, {"a.b=1", "net.rssi", "net={*"});
}

TEST(ShadowSearch, AnArrayMatchesByAnyOfItsElements) {
    expect_matches({"list=a,b", R"(list=c"])", "list=7", "list=last", "list>6", "list!=8"},
                   {"list=a", "list=8", "list=9", "list=k", "list!=7", "none=", "none=*"});
}

TEST(ShadowSearch, AllConditionsMustHoldAndTheirValuesAreReturned) {
    EXPECT_EQ(found_in(kReport, {"text=2.0", "!missing", "net.wifi"}),
              (Values{R"("2.0")", "null", R"({"rssi":-71})"}));
    EXPECT_FALSE(found_in(kReport, {"text=2.0", "on=false"}).has_value());
    EXPECT_EQ(found_in(R"({"long": ")" + std::string(300, 'x') + R"("})", {"long=x*"}),
              Values{R"({"omitted_bytes":302})"});
}

TEST(ShadowSearch, AMistakeIsRefused) {
    const Values mistakes{"",
                          "=1",
                          "!",
                          "a..b=1",
                          "a.=1",
                          "a!1",
                          "a=>1",
                          "a<>1",
                          "a=~x",
                          "a~x",
                          "!a=1",
                          "a<",
                          "a<2*",
                          "a=\"",
                          "a=\"x",
                          "a=\xFF",
                          "1.2.3.4.5.6.7.8.9",
                          "a=" + std::string(kConditionBytesMax, 'x')};
    for (const std::string& text : mistakes) {
        EXPECT_FALSE(parse_condition(text).has_value()) << text;
    }
}

// The previous release must find no query of its own in the key.
TEST(ShadowSearch, TravelsUnderAKeyOfItsOwn) {
    const Search asked{"p/", "p/a", 9, "n", {parse_condition(R"(a.b!="1")").value_or(Condition())}};
    const std::string key = record_key_of(asked);
    EXPECT_EQ(key, std::string("\0*\2p/\3p/a\x09\1n\1\2\1a\1b\1\1"
                               "1\1\1",
                               23));
    EXPECT_EQ(record_key_of(search_of(key).value_or(Search())), key);
    EXPECT_FALSE(search_of(key.substr(0, key.size() - 1)).has_value());
}

}  // namespace
}  // namespace causeway::shadow::search_test
