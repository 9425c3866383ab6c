// What the control group makes of the sets' loads and sizes.
#include <gmock/gmock.h>

#include "cluster/members/auto_spread.h"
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
    cluster.options.split_overloaded_after_ms = 60'000;
    cluster.new_leader();
}

TEST(Advice, AHotLaneGetsTheCommandOnlyIfAnotherIsIdle) {
    Cluster cluster(1, 2);
    cluster.encoded = true;
    cluster.groups.at(kFirst).load = 100;
    cluster.groups.at(kSecond).load = 599;
    EXPECT_FALSE(advice_of(cluster).set);
    cluster.groups.at(kSecond).load = 800;
    EXPECT_EQ(advice_of(cluster).problem_text, "the lane of set 2 on n1 is busy 90 % of the time");
    EXPECT_THAT(advice_of(cluster).remedy, HasSubstr("no lane is idle"));
    EXPECT_EQ(advice_of(cluster).advised_set_count, 0U);
    cluster.nodes.at(NodeId(1)).lanes = 2;
    EXPECT_THAT(advice_of(cluster).problem_text, HasSubstr("80 %"));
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
        EXPECT_EQ(advice_of(cluster).bottleneck, GrowthAdvice::Bottleneck::kDisk);
        EXPECT_EQ(advice_of(cluster).advised_set_count, nodes == 5 ? 2U : 0U);
    }
}

TEST(Advice, ABusyPrefixIsNamedBeforeItsSetIsHot) {
    for (const std::uint32_t sets : {1U, 2U}) {
        Cluster cluster(3, sets);
        cluster.encoded = true;
        std::vector<PrefixLoad>& prefixes = cluster.groups.at(kFirst).prefixes;
        prefixes = {{"a/slow", 1'999, 30, 64}, {"a/few", 3'000, 60, 63}};
        EXPECT_FALSE(advice_of(cluster).set);
        prefixes = {{"$thing/up", 2'000, 40, 64}};
        EXPECT_EQ(advice_of(cluster).prefix, "$thing/up");
        EXPECT_EQ(advice_of(cluster).remedy,
                  std::string("run `causeway cluster spread '$thing/up'`") +
                      (sets == 1 ? ", and then `causeway cluster grow --sets 2`" : ""));
    }
}

TEST(Advice, NoSplitIsAdvisedWhileOnePrefixHasMostMessages) {
    Cluster cluster(3);
    cluster.groups.at(kFirst).load = 900;
    std::vector<PrefixLoad>& prefixes = cluster.groups.at(kFirst).prefixes;
    prefixes = {{"a/b", 5'000, 90, 64}};
    EXPECT_EQ(advise_growth(cluster.model(), cluster.reports()).size(), 1U);
    EXPECT_EQ(advice_of(cluster).prefix, "a/b");
    prefixes = {{"a/b", 500, 90, 16}};
    EXPECT_EQ(advice_of(cluster).prefix, "a/b");
    EXPECT_EQ(advice_of(cluster).advised_set_count, 0U);
    prefixes = {{"a/b", 5'000, 90, 15}};
    EXPECT_THAT(advice_of(cluster).remedy, HasSubstr("neither splitting nor spreading helps"));
    EXPECT_EQ(advice_of(cluster).advised_set_count, 0U);
    prefixes = {{"a/b", 5'000, 50, 64}};
    EXPECT_EQ(advice_of(cluster).advised_set_count, 2U);
    EXPECT_EQ(advise_growth(cluster.model(), cluster.reports()).back().prefix, "a/b");
}

TEST(AutomaticGrowth, ItWaitsUntilThePrefixIsSpread) {
    Cluster cluster(3);
    grow_by_itself(cluster);
    cluster.groups.at(kFirst).load = 900;
    for (const std::uint32_t clients : {64U, 1U}) {
        cluster.groups.at(kFirst).prefixes = {{"a/b", 5'000, 90, clients}};
        cluster.run(30);
        EXPECT_FALSE(cluster.model().growth.last_child);
    }
    cluster.groups.at(kFirst).prefixes.clear();
    cluster.run(60);
    EXPECT_EQ(cluster.model().sets, 2U);
}

TEST(AutomaticSpread, OnlyALastingLoadFromManyClientsIsSpread) {
    Cluster cluster(3, 2);
    AutoSpread spread(30'000);
    const auto due = [&](MonoMs now, std::uint32_t per_s) {
        cluster.groups.at(kSecond).prefixes = {{"a/b", per_s, 20, 64}, {"a/few", 9'000, 80, 63}};
        return spread.prefixes_to_spread(cluster.model(), cluster.reports(), now).size();
    };
    EXPECT_EQ(due(0, 2'000), 0U);
    EXPECT_EQ(due(20'000, 1'999), 0U);
    EXPECT_EQ(due(30'000, 2'000), 0U);
    EXPECT_EQ(due(60'000, 2'000), 1U);
    EXPECT_EQ(due(60'500, 2'000), 0U);
    EXPECT_EQ(due(90'000, 2'000), 1U) << "an order may be lost";
    spread = AutoSpread(0);
    EXPECT_EQ(due(100'000, 2'000), 0U);
    EXPECT_EQ(due(900'000, 2'000), 0U);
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
    cluster.round_ms = kStaleSetWeightsMsMax / 10;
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
