// How the level of a cluster rises: the control group of three nodes whose programs are replaced.
#include "cluster/members/upgrade.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/members/level_mark.h"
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
    Upgrade seen() {
        std::optional<Upgrade> upgrade;
        node(1).control->view(
            [&](const ClusterView& view) { upgrade = upgrade_of(view.model, view.reports); });
        EXPECT_TRUE(until([&] { return upgrade.has_value(); }));
        return upgrade.value_or(Upgrade{});
    }
};

TEST(Upgrade, ANewClusterBeginsAtWhatAllFoundersKnow) {
    for (const auto& [oldest, level] :
         {std::pair{kLevel + 1, kLevel + 1}, {kLevel, kLevel}, {1U, 0U}}) {
        World world(3);
        world.node(1).level = world.node(2).level = kLevel + 1;
        world.node(3).level = oldest;
        world.start_all();
        ASSERT_TRUE(world.until([&] { return world.agreed(); }));
        EXPECT_EQ(world.node(1).control->model().level, level);
        EXPECT_EQ(world.node(1).lane->view().level, level);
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

TEST(Upgrade, LevelsAreNamedInTheHandshakeAsLevelOneDidIt) {
    EXPECT_THAT(level_features(2), ElementsAre("state-edition-1", "state-edition-2"));
    EXPECT_EQ(level_of_features(level_features(12)), 12U);
    EXPECT_EQ(level_of_features({"other"}), 0U);
}

TEST(LevelMark, KeepsOutAProgramThatIsTooOld) {
    EXPECT_EQ(encode_level_mark(4, "1.2.0"), "4 1.2.0\n");
    EXPECT_EQ(*check_level_mark("4 1.2.0\nmore of a later version\n", "d", 4), 4U);
    EXPECT_THAT(check_level_mark("4 1.2.0\n", "d", 2).error().message,
                HasSubstr("too old for the data that version 1.2.0 has written in d: level 4"));
    for (const char* damaged : {"", "4", "x 1", "99999999999 1"}) {
        EXPECT_THAT(check_level_mark(damaged, "d", 4).error().message, HasSubstr("d/level"));
    }
}

}  // namespace
}  // namespace causeway::node::test
