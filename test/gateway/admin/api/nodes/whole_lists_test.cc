#include "gateway/admin/api/nodes/whole_lists.h"

#include <gtest/gtest.h>

namespace causeway::api {
namespace {

const std::vector<GroupId> kSets = {GroupId(1), GroupId(2), GroupId(3)};

std::string queue(const std::string& name, int messages) {
    return R"({"name":")" + name + R"(","messages":)" + std::to_string(messages) + "}";
}

std::string led(int number, int term, const std::string& queues) {
    return R"({"set":)" + std::to_string(number) + R"(,"leads":true,"term":)" +
           std::to_string(term) + R"(,"queues":[)" + queues + "]}";
}

std::string followed(int number, int applied, const std::string& queues) {
    return R"({"set":)" + std::to_string(number) + R"(,"leads":false,"term":99,"applied_index":)" +
           std::to_string(applied) + R"(,"queues":[)" + queues + "]}";
}

Part part(const std::string& name, const std::string& text) {
    return {NodeId(1), name, text, false};
}

TEST(WholeLists, QueuesAreTheSumOfTheirSets) {
    const Json whole = whole_queues(
        {part("", R"({"sets":[)" + led(1, 4, queue("jobs", 2) + "," + queue("b", 1)) + "]}"),
         part("n2", R"({"sets":[)" + led(2, 1, queue("jobs", 3)) + "," + led(3, 1, queue("a", 5)) +
                        "]}")},
        kSets);
    Json expected = Json::parse(R"({"queues":[{"name":"a","messages":5},{"name":"b","messages":1},
                                    {"name":"jobs","messages":5}],"missing_sets":[],
                                    "stale_sets":[]})");
    for (Json& one : expected["queues"]) {
        one.update(Json::parse(R"({"leased":0,"bytes":0,"sent":0,"acknowledged":0,"expired":0,
                                   "dead_lettered":0})"));
    }
    EXPECT_EQ(whole, expected);
}

TEST(WholeLists, ASetIsCountedOnceAndOneThatNobodyLeadsIsNamed) {
    // n2 has not heard yet that it leads set 1 no longer; n3 says nothing.
    const Json whole =
        whole_queues({part("", R"({"sets":[)" + led(1, 5, queue("jobs", 2)) + "]}"),
                      part("n2", R"({"sets":[)" + led(1, 4, queue("jobs", 9)) + "]}"),
                      Part{NodeId(3), "n3", std::nullopt, false}},
                     kSets);
    EXPECT_EQ(whole["queues"][0]["messages"], 2);
    EXPECT_EQ(whole["missing_sets"], Json({2, 3}));
}

TEST(WholeLists, WithoutItsLeaderASetIsWhatTheBestReplicaKnows) {
    const Json whole =
        whole_queues({part("", R"({"sets":[)" + followed(1, 7, queue("jobs", 2)) + "," +
                                   followed(2, 5, queue("jobs", 10)) + "]}"),
                      part("n2", R"({"sets":[)" + followed(1, 8, queue("jobs", 3)) + "," +
                                     led(2, 1, queue("jobs", 20)) + "]}"),
                      part("n3", R"({"sets":[)" + followed(1, 6, queue("jobs", 1)) + "]}")},
                     kSets);
    EXPECT_EQ(whole["queues"][0]["messages"], 23);
    EXPECT_EQ(whole["stale_sets"], Json({1}));
    EXPECT_EQ(whole["missing_sets"], Json({3}));
}

TEST(WholeLists, OtherActionsUnderTheSameIdAreNotAddedUp) {
    const Json whole = whole_rules(
        {part("", R"({"rules":[{"id":"hot","actions":[{"kind":"queue","sent":2}]}]})"),
         part("n2", R"({"rules":[{"id":"hot","actions":[{"kind":"http","sent":5}]}]})")});
    EXPECT_EQ(whole["rules"][0]["actions"],
              Json::parse(R"([{"kind":"queue","sent":2},{"kind":"http","sent":5}])"));
}

TEST(WholeLists, RulesAreTheSumOfWhatTheNodesCounted) {
    const std::string one = R"({"rules":[{"id":"hot","matched":3,"failed_by_reason":{"type":1},
                                "actions":[{"kind":"queue","sent":2}]},{"id":"here","matched":1}]})";
    const std::string two = R"({"rules":[{"id":"hot","matched":4,"failed_by_reason":{"type":2},
                                "actions":[{"kind":"queue","sent":5}]}]})";
    const Json whole = whole_rules({part("", one), part("n2", two),
                                    Part{NodeId(3), "n3", std::nullopt, false}, part("n4", "{}")});
    EXPECT_EQ(whole, Json::parse(R"({"rules":[{"id":"hot","matched":7,"failed_by_reason":{"type":3},
                                     "actions":[{"kind":"queue","sent":7}]},{"id":"here","matched":1}],
                                     "missing_nodes":["n3","n4"]})"));
}

TEST(WholeLists, WhatIsNoAnswerIsTakenForNone) {
    for (const char* text : {"", "[]", "{\"sets\":3}", "{\"sets\":[7,\"x\",{\"set\":\"1\"}]}"}) {
        EXPECT_EQ(whole_queues({part("", text)}, kSets)["missing_sets"], Json({1, 2, 3})) << text;
    }
}

}  // namespace
}  // namespace causeway::api
