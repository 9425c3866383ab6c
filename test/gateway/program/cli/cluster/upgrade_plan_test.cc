#include "gateway/program/cli/cluster/upgrade_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace causeway::root {
namespace {

using Json = nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Nodes n1, n2 … with these versions, all voters of every group; `leaders` from the control group
// on.
Json cluster_of(const std::vector<std::string>& versions, const std::vector<int>& leaders) {
    Json view{{"control_leader", leaders.front()},
              {"problems", Json::array()},
              {"under_way", Json::array()}};
    Json replicas;
    int id = 0;
    for (const std::string& version : versions) {
        ++id;
        view["nodes"].push_back({{"id", id},
                                 {"name", "n" + std::to_string(id)},
                                 {"version", version},
                                 {"alive", true},
                                 {"draining", false},
                                 {"leads", std::count(leaders.begin(), leaders.end(), id)}});
        replicas.push_back({{"node", id}, {"role", "voter"}});
    }
    for (std::size_t set = 0; set < leaders.size(); ++set) {
        view["sets"].push_back({{"set", set}, {"leader", leaders[set]}, {"replicas", replicas}});
    }
    return view;
}

TEST(UpgradePlan, VersionsCompareByNumbers) {
    EXPECT_EQ(newest_version(cluster_of({"1.9.0", "1.10.0"}, {1}), "1.2.0"), "1.10.0");
    EXPECT_EQ(newest_version(cluster_of({"1.9.0"}, {1}), "2.0.0"), "2.0.0");
}

TEST(UpgradePlan, WhoLeadsLeastIsFirstAndTheControlLeaderLast) {
    EXPECT_THAT(nodes_to_replace(cluster_of({"1", "1", "1", "2"}, {1, 2, 2, 2, 3, 3}), "2"),
                ElementsAre("n3", "n2", "n1"));
}

TEST(UpgradePlan, LeadershipsGoToNodesThatAreDoneAndAreSpreadAmongThem) {
    EXPECT_THAT(plan_stop(cluster_of({"1", "1", "2"}, {1, 1, 3}), "n1", "2").handovers,
                ElementsAre(Handover{0, "n3"}, Handover{1, "n3"}));
    EXPECT_THAT(plan_stop(cluster_of({"1", "2", "2"}, {1, 1}), "n1", "2").handovers,
                ElementsAre(Handover{0, "n2"}, Handover{1, "n3"}));
}

TEST(UpgradePlan, SaysWhenNoMajorityIsLeft) {
    Json view = cluster_of({"1", "1", "1"}, {1, 1});
    EXPECT_FALSE(plan_stop(view, "n1", "2").interrupts);
    view["sets"][1]["replicas"][2]["role"] = "learner";
    EXPECT_TRUE(plan_stop(view, "n1", "2").interrupts);
    EXPECT_FALSE(plan_stop(view, "n3", "2").interrupts);
    const StopPlan alone = plan_stop(cluster_of({"1"}, {1, 1}), "n1", "2");
    EXPECT_TRUE(alone.interrupts);
    EXPECT_THAT(alone.handovers, IsEmpty());
}

TEST(UpgradePlan, WaitsForProblemsAndForReplicasThatCatchUp) {
    Json view = cluster_of({"1", "1", "1"}, {1});
    view["problems"] = {"silent"};
    view["under_way"] = {"behind"};
    EXPECT_THAT(plan_stop(view, "", "1").waits_for, ElementsAre("silent", "behind"));
}

TEST(UpgradePlan, SaysWhenTheLevelRises) {
    EXPECT_EQ(level_text(cluster_of({"1"}, {1})), "");
    Json view{{"level", 2}, {"upgrade", {{"stage", "ready"}, {"level", 3}}}};
    EXPECT_THAT(level_text(view), HasSubstr("rises only with: causeway cluster upgrade finish"));
    view["upgrade"]["finishes_in_s"] = 3'000;
    EXPECT_THAT(level_text(view), HasSubstr("rises in 50 minutes"));
}

}  // namespace
}  // namespace causeway::root
