// What the control group makes of the sets' loads and sizes.
#include <gmock/gmock.h>

#include "test/cluster/members/growth_world.h"

namespace causeway::node::growing {
namespace {

using testing::HasSubstr;

GrowthAdvice advice_of(const Cluster& cluster) {
    const auto all = advise_growth(cluster.model(), cluster.reports());
    return all.empty() ? GrowthAdvice{} : all.front();
}

void grow_by_itself(Cluster& cluster) {
    cluster.round_ms = 10'000;
    cluster.options.grow_after_ms = 60'000;
    cluster.new_leader();
}

TEST(Advice, AHotLaneGetsTheCommandOnlyIfAnotherIsIdle) {
    Cluster cluster(1, 2);
    cluster.encoded = true;
    cluster.groups.at(kFirst).load = 100;
    cluster.groups.at(kSecond).load = 599;
    EXPECT_FALSE(advice_of(cluster).set);
    cluster.groups.at(kSecond).load = 800;
    EXPECT_EQ(advice_of(cluster).text, "the lane of set 2 on n1 is busy 90 % of the time");
    EXPECT_THAT(advice_of(cluster).remedy, HasSubstr("no lane is idle"));
    EXPECT_EQ(advice_of(cluster).sets, 0U);
    cluster.nodes.at(NodeId(1)).lanes = 2;
    EXPECT_THAT(advice_of(cluster).text, HasSubstr("80 %"));
    EXPECT_EQ(advice_of(cluster).remedy, "run `causeway cluster grow --sets 4`");
}

TEST(Advice, AReplicaThatCatchesUpIsNoSignOfLoad) {
    const control::Model model = Cluster(2).model();
    Reports reports;
    GroupReport& leader = reports[NodeId(1)].groups.emplace_back();
    GroupReport& follower = reports[NodeId(2)].groups.emplace_back();
    leader.group = follower.group = kFirst;
    leader.leads = true;
    leader.commit = Index(9'000);
    follower.applied = Index(1'000);
    follower.load = 950;
    EXPECT_TRUE(advise_growth(model, reports).empty());
    follower.applied = Index(8'900);
    EXPECT_EQ(advise_growth(model, reports).size(), 1U);
}

TEST(Advice, ALargeSetIsNamedWhileItCanStillSplit) {
    for (const std::uint64_t nodes : {3U, 5U}) {
        Cluster cluster(nodes);
        cluster.encoded = true;
        cluster.groups.at(kFirst).bytes = 4'000 * kMiB;
        auto& room = cluster.nodes.at(cluster.groups.at(kFirst).leader).room_bytes;
        room = 8'000 * kMiB;
        EXPECT_FALSE(advice_of(cluster).set);
        room = 7'000 * kMiB;
        EXPECT_EQ(advice_of(cluster).limit, GrowthAdvice::Limit::kDisk);
        EXPECT_EQ(advice_of(cluster).sets, nodes == 5 ? 2U : 0U);
    }
}

TEST(AutomaticGrowth, OnlyALastingLoadSplitsASet) {
    Cluster cluster(3);
    cluster.round_ms = 10'000;
    cluster.groups.at(kFirst).load = 900;
    cluster.run(10);  // It is off.
    grow_by_itself(cluster);
    for (const std::uint32_t load : {900U, 300U, 900U, 300U, 900U}) {
        cluster.groups.at(kFirst).load = load;
        cluster.run(5);
    }
    EXPECT_FALSE(cluster.model().growth.last_child);
    cluster.run(60);
    EXPECT_EQ(cluster.model().sets, 2U);
    EXPECT_FALSE(advice_of(cluster).set);
}

TEST(AutomaticGrowth, ItStopsAtAHotSlot) {
    Cluster cluster(3);
    grow_by_itself(cluster);
    cluster.hot_slot = true;
    cluster.groups.at(kFirst).load = 900;
    cluster.run(150);
    EXPECT_EQ(cluster.model().sets, 4U);
    EXPECT_EQ(cluster.slots.count(kFirst), 128U);
    EXPECT_THAT(advice_of(cluster).remedy, HasSubstr("splitting does not help"));
}

TEST(ByLoad, BusyLeadersPartAndStayWhileLoadsWaver) {
    Cluster cluster(3, 6);
    cluster.round_ms = 30'000;
    for (auto& [id, group] : cluster.groups) {
        group.leader = NodeId(1 + (id.value() + 5) / 2 % 3);
    }
    const auto waver = [&cluster] {
        for (int i = 0; i < 40; ++i) {
            for (const GroupId set : {kFirst, kSecond}) {
                cluster.groups.at(set).load =
                    400 + static_cast<std::uint32_t>(cluster.random.below(100));
            }
            cluster.round();
        }
    };
    waver();
    EXPECT_NE(cluster.groups.at(kFirst).leader, cluster.groups.at(kSecond).leader);
    const int transfers = cluster.transfers;
    const Index applied = cluster.model().applied;
    waver();
    EXPECT_EQ(cluster.transfers, transfers);
    EXPECT_EQ(cluster.model().applied, applied);
}

TEST(ByLoad, LeadersAreSpreadSoonAfterASplit) {
    Cluster cluster(3, 5);
    cluster.apply(control::Grow{6});
    cluster.finish();
    EXPECT_EQ(cluster.transfers, 0);
    cluster.run(20);
    EXPECT_EQ(cluster.transfers, 3);
}

TEST(ByLoad, ABusySetAndALargeOneGetNodesOfTheirOwn) {
    Cluster cluster(6, 3);
    cluster.round_ms = kReweighMs / 10;
    GroupReport& busy = cluster.groups.at(kFirst);
    GroupReport& large = cluster.groups.at(GroupId(3));
    ASSERT_EQ(busy.voters, large.voters);
    busy.load = 650;
    large.bytes = 5'200 * kMiB;
    cluster.run(9);
    EXPECT_EQ(cluster.moves, 0);
    cluster.run(60);
    for (const NodeId id : busy.voters) {
        EXPECT_FALSE(placement::contains(large.voters, id));
    }
    EXPECT_THAT(steps(cluster.model(), cluster.reports()), testing::IsEmpty());
}

}  // namespace
}  // namespace causeway::node::growing
