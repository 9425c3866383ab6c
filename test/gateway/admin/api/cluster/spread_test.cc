// How the views of all sets become the answer to GET /v1/cluster/spread.
#include <gtest/gtest.h>

#include "gateway/admin/api/cluster/spread_api.h"

namespace causeway::api::spread_test {

Json prefixes_of(const Gathered<SpreadView>& all) {
    return spread_json(all, [](std::string_view) { return GroupId(2); }).at("prefixes");
}

TEST(SpreadList, APrefixIsSpreadOnlyWhenEverySetSaysSo) {
    Gathered<SpreadView> all;
    all.parts = {{{"a/b", "c/d"}, 1, "the end of a split"}, {{"a/b"}, 1}};
    all.answered = {GroupId(1), GroupId(2)};
    EXPECT_EQ(prefixes_of(all), Json::parse(R"([
        {"prefix": "a/b", "state": "spread", "owner": 2, "waits_for": [], "hints": []},
        {"prefix": "c/d", "state": "pending", "owner": 2, "hints": [], "waits_for":
         ["set 1 waits for the end of a split", "set 2 waits for the news of the prefix"]}])"));
    all.missing = {GroupId(3)};
    EXPECT_EQ(prefixes_of(all)[0]["state"], "pending");
    EXPECT_EQ(prefixes_of(all)[0]["waits_for"], Json::array({"set 3 does not answer"}));
    EXPECT_EQ(prefixes_of({}), Json::array());
}

TEST(SpreadList, HintsAreSummedAndTheWidestComeFirst) {
    Gathered<SpreadView> all;
    all.parts = {{{"a/b", "c"}, 2, "", {{"a/b/+/cmd", 7}, {"a/b/1", 1}, {"c/#", 1}}},
                 {{"a/b", "c"}, 2, "", {{"a/b/#", 1}, {"a/b/+/cmd", 2}}}};
    all.answered = {GroupId(1), GroupId(2)};
    EXPECT_EQ(prefixes_of(all)[0]["hints"], Json::parse(R"([{"filter": "a/b/#", "filters": 1},
        {"filter": "a/b/+/cmd", "filters": 9}, {"filter": "a/b/1", "filters": 1}])"));
    EXPECT_EQ(prefixes_of(all)[1]["hints"].size(), 1U);
}

}  // namespace causeway::api::spread_test
