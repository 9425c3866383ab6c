// The control group's side of splits: requests, each step, and what goes wrong at it.
#include <gmock/gmock.h>

#include <array>

#include "cluster/members/problems.h"
#include "test/cluster/members/growth_world.h"

namespace causeway::node::growing {
namespace {

using control::Code;
using control::Grow;
using testing::HasSubstr;

constexpr std::array kStages{GrowthStage::kWaiting,  GrowthStage::kPreparing,
                             GrowthStage::kFounding, GrowthStage::kCopying,
                             GrowthStage::kDividing, GrowthStage::kSettling};

TEST(Growth, SixteenSetsAreEvenAndNoReplicaIsCopiedTwice) {
    Cluster cluster(5);
    cluster.apply(Grow{16});
    cluster.finish();
    cluster.run(20);
    std::map<NodeId, int> led;
    for (std::uint32_t set = 1; set <= 16; ++set) {
        EXPECT_EQ(cluster.slots.count(GroupId(set)), 64U);
        ++led[cluster.groups.at(GroupId(set)).leader];
    }
    for (const auto& [id, node] : cluster.nodes) {
        EXPECT_THAT(led[id], testing::AnyOf(3, 4));
    }
    EXPECT_EQ(cluster.moves, 0);
    EXPECT_EQ(control::founding_sets(cluster.model()), 1U);
}

TEST(Growth, EachRoundMayHaveANewLeaderThatKnowsOnlyTheSnapshot) {
    for (const std::uint64_t nodes : {1U, 3U}) {
        Cluster cluster(nodes, 2);
        cluster.encoded = true;
        cluster.apply(Grow{4, 1'000});
        for (int i = 0; i < 50; ++i) {
            const control::Model before = cluster.model();
            ASSERT_TRUE(cluster.machine.restore(cluster.machine.snapshot()));
            ASSERT_TRUE(cluster.model() == before);
            cluster.new_leader();
            cluster.round();
        }
        EXPECT_EQ(cluster.model().sets, 4U);
    }
}

TEST(Growth, RequestsAreRefusedWithTheRemedy) {
    Cluster cluster(3, 2);
    const auto refusal = [&](std::uint32_t sets, Code code) {
        const GrowthPlan plan = plan_growth(cluster.model(), cluster.reports(), sets, 0);
        EXPECT_EQ(plan.refusal_code, code);
        EXPECT_EQ(cluster.code(Grow{sets}), code);
        return plan.refusal;
    };
    EXPECT_THAT(refusal(1, Code::kFewerSets), HasSubstr("has 2 sets: sets never merge"));
    EXPECT_THAT(refusal(257, Code::kTooManySets), HasSubstr("at most 256"));
    EXPECT_EQ(refusal(2, Code::kOk), "");
    EXPECT_FALSE(control::is_growing(cluster.model()));
    EXPECT_EQ(refusal(4, Code::kOk), "");
    EXPECT_EQ(cluster.code(Grow{4, 77}), Code::kOk);
    EXPECT_EQ(cluster.model().growth.bytes_per_s, 77U);
    EXPECT_THAT(refusal(8, Code::kGrowing), HasSubstr("--cancel"));
    cluster.apply(control::RaiseLevel{kLevel + 1, false});
    EXPECT_THAT(refusal(4, Code::kUpgrading), HasSubstr("upgrade"));
    EXPECT_EQ(cluster.progress().waits_for, "an upgrade is finishing");

    control::test::Rig older;
    older.apply(control::test::create(3));
    older.apply(control::RaiseLevel{5, true});
    EXPECT_EQ(older.code(Grow{8}), Code::kUpgrading);
    EXPECT_EQ(older.code(control::RaiseVoters{5}), Code::kUpgrading);
}

TEST(Growth, TheLastSetAndTheLastIdFitTheSnapshot) {
    Cluster cluster(1, control::kSetsMax - 2);
    cluster.groups.at(kFirst).split.child = GroupId(control::kSetIdMax - 2);
    cluster.apply(Grow{control::kSetsMax});
    cluster.finish();
    EXPECT_EQ(cluster.slots.sets().back().value(), control::kSetIdMax);
    EXPECT_TRUE(cluster.machine.restore(cluster.machine.snapshot()));

    Cluster spent(1);
    spent.groups.at(kFirst).split.child = GroupId(control::kSetIdMax - 1);
    spent.apply(Grow{2});
    spent.finish();
    EXPECT_EQ(spent.code(Grow{3}), Code::kNoSetIds);
}

TEST(Growth, ACancelAtAnyRoundEndsAsTheParentSays) {
    std::set<std::uint32_t> outcomes;
    for (int rounds = 0; rounds < 13; ++rounds) {
        Cluster cluster(3);
        cluster.apply(Grow{8});
        cluster.run(rounds);
        const std::size_t sets = cluster.slots.sets().size();
        cluster.apply(control::CancelGrowth{});
        cluster.finish();
        EXPECT_EQ(cluster.model().sets, sets);
        outcomes.insert(cluster.model().sets);
    }
    EXPECT_THAT(outcomes, testing::ElementsAre(1, 2));
}

TEST(Growth, AnyNodeCanDieAndBeRemovedAtEachStage) {
    for (const GrowthStage stage : kStages) {
        for (NodeId id(1); id <= NodeId(4); id = id.next()) {
            SCOPED_TRACE(testing::Message() << growth_stage_name(stage) << " n" << id.value());
            Cluster cluster(4);
            cluster.apply(Grow{2});
            ASSERT_TRUE(cluster.reach(stage));
            cluster.down.insert(id);
            cluster.apply(control::DrainNode{id});
            for (int i = 0; i < 40 && cluster.code(control::RemoveNode{id}) != Code::kOk; ++i) {
                cluster.round();
            }
            EXPECT_FALSE(cluster.model().nodes.contains(id));
            cluster.finish();
            EXPECT_EQ(cluster.model().sets, 2U);
        }
    }
}

TEST(Growth, AFullDiskGivesTheTryUpAndUsesNoMoreIdsUntilThereIsRoom) {
    Cluster cluster(3);
    cluster.groups.at(kFirst).bytes = 100 * kMiB;
    cluster.apply(Grow{2});
    ASSERT_TRUE(cluster.reach(GrowthStage::kCopying));
    NodeReport& full = cluster.nodes.at(NodeId(3));
    full.disk_low = true;
    const control::Growth before = cluster.model().growth;
    cluster.run(20);
    EXPECT_FALSE(cluster.groups.at(kFirst).split.kept_from);
    EXPECT_THAT(growth_log_line(before, cluster.model()),
                HasSubstr("disk space; it will be tried"));
    EXPECT_THAT(cluster.progress().waits_for, HasSubstr("n3 is low on disk"));
    full.disk_low = false;
    full.room_bytes = 110 * kMiB;
    cluster.run(20);
    EXPECT_THAT(cluster.progress().waits_for, HasSubstr("n3 needs 126 MiB"));
    full.room_bytes = 126 * kMiB;
    cluster.finish();
    EXPECT_THAT(cluster.slots.sets(), testing::ElementsAre(kFirst, GroupId(3)));
    EXPECT_TRUE(control::is_abandoned(cluster.model(), kSecond));
}

TEST(Growth, ASilentFounderIsWaitedForAndThenReplaced) {
    Cluster cluster(4);
    cluster.round_ms = 1'000;
    cluster.apply(Grow{2});
    ASSERT_TRUE(cluster.reach(GrowthStage::kFounding));
    ClusterView view;
    view.model = cluster.model();
    view.reports = cluster.reports();
    EXPECT_THAT(problems_of(view), testing::IsEmpty());
    cluster.down.insert(cluster.model().growth.split.founder);
    cluster.run(25);
    EXPECT_EQ(cluster.progress().stage, GrowthStage::kFounding);
    cluster.finish();
    EXPECT_THAT(cluster.slots.sets(), testing::ElementsAre(kFirst, GroupId(3)));
}

TEST(Growth, AVoterMaySleepThroughTheDivision) {
    Cluster cluster(3);
    cluster.apply(Grow{2});
    ASSERT_TRUE(cluster.reach(GrowthStage::kDividing));
    cluster.down.insert(cluster.model().growth.split.founder);
    cluster.finish();
    EXPECT_THAT(cluster.slots.sets(), testing::ElementsAre(kFirst, kSecond));
}

TEST(Growth, AMirrorThatNeverFollowsEndsGrowthAfterTenTries) {
    Cluster cluster(1);
    cluster.round_ms = 10'000;
    cluster.follows = false;
    cluster.apply(Grow{2});
    cluster.finish();
    EXPECT_TRUE(cluster.progress().failed);
    EXPECT_EQ(cluster.model().growth.last_child, GroupId(11));
    cluster.follows = true;
    cluster.apply(Grow{2});
    cluster.finish();
    EXPECT_EQ(cluster.model().sets, 2U);
}

TEST(Growth, AMirrorThatGainsSlowlyIsWaitedForButAStrandedOneIsNot) {
    Cluster cluster(1);
    cluster.round_ms = 10'000;
    cluster.follows = false;
    cluster.apply(Grow{2});
    ASSERT_TRUE(cluster.reach(GrowthStage::kCatchingUp));
    for (std::uint64_t i = 1; i < 20; ++i) {
        cluster.groups.at(kSecond).split.followed = Index(101 * i);
        cluster.round();
    }
    EXPECT_EQ(cluster.progress().stage, GrowthStage::kCatchingUp);
    cluster.groups.at(kSecond).mirror.stranded = true;
    cluster.encoded = true;
    EXPECT_EQ(cluster.progress().stage, GrowthStage::kGivingUp);
}

TEST(Growth, ARestoredClusterKeepsItsSetsAndReleasesAPreparedParent) {
    Cluster cluster(3);
    cluster.apply(Grow{3});
    ASSERT_TRUE(cluster.reach(GrowthStage::kSettling));
    ASSERT_TRUE(cluster.reach(GrowthStage::kCopying));
    cluster.machine.forget_cluster();
    EXPECT_EQ(cluster.code(control::test::create(3, 1)), Code::kOk);
    EXPECT_EQ(cluster.code(control::test::create(3, 1)), Code::kOk);
    cluster.run(2);
    cluster.finish();
    EXPECT_EQ(cluster.model().sets, 2U);
    EXPECT_EQ(control::next_set(cluster.model()), GroupId(4));
}

void disturb(Cluster& cluster) {
    const NodeId id(1 + cluster.random.below(5));
    switch (cluster.random.below(60)) {
        case 0:
            cluster.apply(control::CancelGrowth{});
            break;
        case 1:
            cluster.down = {id};
            break;
        case 2:
            cluster.apply(control::DrainNode{NodeId(1), cluster.random.chance(1, 2)});
            break;
        case 3:
        case 4:
            cluster.down.clear();
            cluster.new_leader();
            break;
        default:
            cluster.apply(Grow{4});
    }
}

TEST(Growth, LostLateAndDoubledMessagesDoNoHarm) {
    for (std::uint64_t seed = 1; seed <= 12 && !HasFailure(); ++seed) {
        SCOPED_TRACE(testing::Message() << "seed " << seed);
        Cluster cluster(5, 1, seed);
        cluster.round_ms = 2'000;
        cluster.unreliable = true;
        for (int i = 0; i < 100; ++i) {
            disturb(cluster);
            cluster.round();
        }
        cluster.down.clear();
        cluster.apply(Grow{4});
        cluster.finish();
        EXPECT_EQ(cluster.model().sets, 4U);
    }
}

TEST(Growth, VotersRiseWhenEveryConfigurationSaysSoEvenDuringASplit) {
    Cluster cluster(5);
    cluster.encoded = true;
    for (const std::uint32_t wrong : {0U, 1U, 4U, 9U}) {
        EXPECT_EQ(cluster.code(control::RaiseVoters{wrong}), Code::kBadVoters);
    }
    cluster.apply(Grow{2});
    for (auto& [id, node] : cluster.nodes) {
        EXPECT_EQ(cluster.model().voters_per_set, 3U);
        node.voters_per_set = 5;
        cluster.round();
    }
    cluster.finish();
    cluster.run(10);
    for (const auto& [id, members] : cluster.model().groups) {
        EXPECT_EQ(members.voters.size(), 5U);
    }
}

TEST(Growth, ThePlanIsWhatHappensAndProgressCountsDown) {
    Cluster cluster(3, 2);
    cluster.encoded = true;
    cluster.groups.at(kFirst).bytes = 10 * kMiB;
    cluster.groups.at(kSecond).bytes = 40 * kMiB;
    const GrowthPlan plan = plan_growth(cluster.model(), cluster.reports(), 5, kMiB);
    EXPECT_EQ(plan.bytes_to_copy, kMiB * 3 * (40 + 10 + 20));
    EXPECT_EQ(plan.estimated_duration_ms, 219'000U);
    SlotMap planned = cluster.slots;
    for (const PlannedSplit& split : plan.splits) {
        planned.divide(split.parent, split.child);
    }
    cluster.apply(Grow{5, kMiB});
    ASSERT_TRUE(cluster.reach(GrowthStage::kCopying));
    cluster.groups.at(GroupId(3)).mirror.copied_bytes = 55 * kMiB;
    EXPECT_EQ(cluster.progress().split_copied_bytes, 55 * kMiB);
    EXPECT_EQ(cluster.progress().bytes_left_to_copy, plan.bytes_to_copy - 55 * kMiB);
    cluster.finish();
    EXPECT_TRUE(cluster.slots == planned);
    cluster.down = {NodeId(3)};
    cluster.round();
    EXPECT_THAT(plan_growth(cluster.model(), cluster.reports(), 6, 0).first_split_blockers,
                testing::ElementsAre(HasSubstr("n3 does not answer")));
}

}  // namespace
}  // namespace causeway::node::growing
