// How the level of a cluster rises: the control group of three nodes whose programs are replaced.
#include "cluster/members/upgrade.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/members/level_mark.h"
#include "cluster/members/peer_gate.h"
#include "core/base/random.h"
#include "test/cluster/members/control_world.h"

namespace causeway::node::test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr MonoMs kFinishMs = 5'000;

class Upgrading : public World {
public:
    Upgrading() : World(3) {
        start_all();
        EXPECT_TRUE(until([this] { return agreed(); }));
    }
    void replace(std::uint64_t id, std::uint32_t level, MonoMs finish_ms = kFinishMs) {
        node(id).stop();
        node(id).level = level;
        node(id).finish_upgrade_ms = finish_ms;
        node(id).start();
    }
    void replace_all(std::uint32_t level) {
        for (std::uint64_t id = 1; id <= 3; ++id) {
            replace(id, level);
        }
    }
    const control::Model& model() { return node(1).control->model(); }
    bool reaches(std::uint32_t level) {
        return until([&] { return agreed() && model().level == level; });
    }
    UpgradeStatus seen() {
        std::optional<UpgradeStatus> upgrade;
        node(1).control->view([&](const ClusterView& view) {
            upgrade = upgrade_status_of(view.model, view.reports);
        });
        EXPECT_TRUE(until([&] { return upgrade.has_value(); }));
        return upgrade.value_or(UpgradeStatus{});
    }
};

TEST(Upgrade, ANewClusterBeginsAtWhatAllFoundersKnow) {
    for (const auto& [oldest, level] : {std::pair{kLevel + 1, kLevel + 1},
                                        {kLevel, kLevel},
                                        {kLevelServedMin, kLevelServedMin}}) {
        World world(3);
        world.node(1).level = world.node(2).level = kLevel + 1;
        world.node(3).level = oldest;
        world.start_all();
        ASSERT_TRUE(world.until([&] { return world.agreed(); }));
        EXPECT_EQ(world.node(1).control->model().level, level);
        EXPECT_EQ(world.node(1).lane->view().cluster_format_level, level);
    }
}

TEST(Upgrade, FinishesByItselfAWhileAfterTheLastNode) {
    Upgrading world;
    EXPECT_EQ(world.seen().stage, UpgradeStage::kNone);
    world.replace(1, kLevel + 1);
    world.replace(2, kLevel + 1);
    world.run(2 * kFinishMs);
    EXPECT_EQ(world.seen().stage, UpgradeStage::kReplacing);
    EXPECT_THAT(world.seen().waits_for, ElementsAre(HasSubstr("n3 runs")));
    world.replace(3, kLevel + 1);
    world.run(kFinishMs - 500);
    EXPECT_EQ(world.seen().stage, UpgradeStage::kReady);
    EXPECT_EQ(world.model().level_required, kLevel);
    ASSERT_TRUE(world.reaches(kLevel + 1));
    EXPECT_EQ(world.seen().stage, UpgradeStage::kNone);
}

TEST(Upgrade, OneNodeCanKeepTheWayBackOpen) {
    Upgrading world;
    world.replace_all(kLevel + 1);
    world.replace(3, kLevel + 1, 0);
    world.run(3 * kFinishMs);
    EXPECT_EQ(world.seen().stage, UpgradeStage::kReady);
    EXPECT_EQ(world.seen().finish_in_ms, std::nullopt);
}

TEST(Upgrade, ANodeThatIsAwayForTwoLevelsHoldsBothBack) {
    Upgrading world;
    world.node(3).stop();
    for (const std::uint32_t level : {kLevel + 1, kLevel + 2}) {
        world.replace(1, level);
        world.replace(2, level);
        world.run(2 * kFinishMs);
        EXPECT_EQ(world.model().level_required, kLevel);
        EXPECT_THAT(world.seen().waits_for, ElementsAre(HasSubstr("n3 does not answer")));
    }
    world.replace(3, kLevel);
    EXPECT_TRUE(world.reaches(kLevel));
    world.replace(3, kLevel + 2);
    EXPECT_TRUE(world.reaches(kLevel + 2));
}

TEST(Upgrade, IsNotInForceBeforeEveryDiskSaysSo) {
    Upgrading world;
    world.node(2).disk_full = true;
    world.replace_all(kLevel + 1);
    world.run(2 * kFinishMs);
    EXPECT_EQ(world.model().level, kLevel);
    EXPECT_EQ(world.seen().stage, UpgradeStage::kFinishing);
    EXPECT_THAT(world.seen().waits_for, ElementsAre(HasSubstr("n2 has not written")));
    world.node(2).disk_full = false;
    EXPECT_TRUE(world.reaches(kLevel + 1));
}

TEST(Upgrade, NoProgramRunsBelowTheLevelInForceWhateverIsStoppedOrPutBack) {
    int risen_meanwhile = 0;
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Random random(seed);
        Upgrading world;
        std::uint32_t in_force = kLevel;
        for (int step = 0; step < 2'000; ++step) {
            if (random.chance(1, 70)) {
                const std::uint64_t id = 1 + random.below(3);
                world.node(id).disk_full = random.chance(1, 4);
                world.replace(id, random.chance(1, 4) ? kLevel : kLevel + 1, 100);
            }
            world.step();
            for (const auto& node : world.nodes) {
                in_force = std::max(in_force, node->control ? node->control->model().level : 0);
                ASSERT_GE(node->level_marked, in_force);
                ASSERT_TRUE(!node->control || node->level >= in_force);
            }
        }
        risen_meanwhile += in_force > kLevel ? 1 : 0;
        for (const auto& node : world.nodes) {
            node->disk_full = false;
        }
        world.replace_all(kLevel + 1);
        ASSERT_TRUE(world.reaches(kLevel + 1));
    }
    EXPECT_GE(risen_meanwhile, 5);
}

// A stopped cluster whose control state and data directories are at an old level.
class OldData : public Upgrading {
public:
    explicit OldData(std::uint32_t level) {
        run(3'000);
        EXPECT_TRUE(until([this] { return agreed(); }));
        control::CreateCluster creation;
        creation.cluster_id = "test";
        creation.sets = model().sets;
        creation.voters_per_set = model().voters_per_set;
        creation.level = level;
        for (const auto& [id, member] : model().nodes) {
            creation.founders.push_back(
                {member.uuid, member.name, member.address, member.roles, ""});
        }
        control::Machine machine;
        EXPECT_EQ(machine.apply(model().applied, control::encode(creation)).code,
                  control::Code::kOk);
        for (const auto& one : nodes) {
            one->stop();
            one->image = ControlImage{true, machine.model().applied, "", machine.snapshot()};
            one->level_marked = level;
        }
    }
    bool has_risen(std::uint64_t id) {
        const Control& own = *node(id).control;
        return own.model().level == kLevelServedMin && own.admits_entries() && !own.awaits_rise();
    }
};

TEST(Rise, NeedsAMajorityAndNoMore) {
    for (const std::uint32_t level : {0U, 5U, 12U}) {
        SCOPED_TRACE("level " + std::to_string(level));
        OldData world(level);
        world.node(1).start();
        world.run(5'000);
        EXPECT_EQ(world.model().level, level);
        EXPECT_TRUE(world.node(1).control->awaits_rise());
        EXPECT_FALSE(world.node(1).control->admits_entries());
        world.node(2).start();
        ASSERT_TRUE(world.until([&] { return world.has_risen(1) && world.has_risen(2); }));
        world.node(3).start();
        world.node(3).mind_level();
        EXPECT_FALSE(world.node(3).control->admits_entries()) << "it was missing";
        EXPECT_TRUE(world.until([&] { return world.has_risen(3); }));
    }
}

TEST(Rise, ANodeTakesNoEntriesOfSetsBeforeItsDiskRefusesOlderPrograms) {
    OldData world(12);
    world.node(2).disk_full = true;
    world.start_all();
    ASSERT_TRUE(world.reaches(kLevelServedMin));
    EXPECT_FALSE(world.node(2).control->admits_entries());
    world.node(2).disk_full = false;
    EXPECT_TRUE(world.until([&] { return world.has_risen(2); }));
}

TEST(Rise, EndsWhoeverIsKilledDuringIt) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Random random(seed);
        OldData world(5);
        world.node(1).start();
        world.node(2).start();
        for (int kills = 0; kills < 5; ++kills) {
            world.until([&] { return world.leader() != nullptr; });
            world.run(10 * random.below(4));
            world.replace(1 + random.below(2), kLevel);
        }
        ASSERT_TRUE(world.until([&] { return world.has_risen(1) && world.has_risen(2); }));
        EXPECT_EQ(world.model().level_required, kLevelServedMin);
    }
}

TEST(Rise, NoProgramIsLinkedThatWouldServeTheOldLevel) {
    OldData world(12);
    TestNode& first = world.node(1);
    first.start();
    PeerGate gate(*first.core, *first.control, "2.0");
    const auto refusal = [&](std::uint32_t level) {
        return gate.why_refused({NodeId(3), "n3", world.node(3).uuid, 9, level, ""}).value_or("");
    };
    EXPECT_THAT(refusal(12), HasSubstr("stop all nodes, install version 2.0"));
    EXPECT_THAT(refusal(kLevelServedMin), HasSubstr("stop all nodes"));
    EXPECT_EQ(refusal(kLevel), "");
    world.node(2).start();
    ASSERT_TRUE(world.until([&] { return world.has_risen(1); }));
    EXPECT_THAT(refusal(12), HasSubstr("stop all nodes"));
    EXPECT_EQ(refusal(kLevelServedMin), "");
    gate.on_connected(NodeId(3), world.node(3).uuid, 12);
    EXPECT_TRUE(gate.is_untrusted(NodeId(3))) << "it is sent no entries";
}

TEST(Upgrade, LevelsAreNamedInTheHandshakeAsReleasedProgramsDoIt) {
    EXPECT_THAT(handshake_features_of(2), ElementsAre("state-edition-1", "state-edition-2"));
    EXPECT_EQ(level_of_features(handshake_features_of(12)), 12U);
    EXPECT_EQ(level_of_features({"other"}), 0U);
}

TEST(LevelMark, KeepsOutAProgramThatIsTooOld) {
    EXPECT_EQ(encode_level_file(4, "1.2.0"), "4 1.2.0\n");
    EXPECT_EQ(*check_level_file("4 1.2.0\nmore of a later version\n", "d", 4), 4U);
    EXPECT_THAT(check_level_file("4 1.2.0\n", "d", 2).error().message,
                HasSubstr("too old for the data that version 1.2.0 has written in d: level 4"));
    for (const char* damaged : {"", "4", "x 1", "99999999999 1"}) {
        EXPECT_THAT(check_level_file(damaged, "d", 4).error().message, HasSubstr("d/level"));
    }
}

}  // namespace
}  // namespace causeway::node::test
