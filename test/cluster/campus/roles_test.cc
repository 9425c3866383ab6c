#include "cluster/campus/roles.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::campus {
namespace {

using control::SealCause;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::uint64_t kEra = 10;
constexpr std::uint64_t kNewEra = 99;

Cut cut_at(std::uint64_t index) {
    return {.era = kEra, .generation = 1, .sets = {{GroupId(1), Index(index)}}};
}

// What `from` says to `to`.
Heartbeat word_of(const control::Campus& from, const control::Campus& to) {
    return {.name = to.other,
            .role = from.role,
            .seal_cause = from.cause,
            .promotion_generation = from.generation,
            .promoted_by_force = from.forced,
            .era = from.era,
            .era_of_refused_switch = from.refused,
            .era_origin_cut = from.origin};
}

struct Roles : testing::Test {
    static void tell(const control::Campus& from, control::Campus& to) {
        update_role_from_heartbeat(word_of(from, to), kNewEra, to);
    }
    control::Campus east{.role = Role::kFirst, .generation = 1, .era = kEra, .other = "west"};
    control::Campus west{.role = Role::kSecond, .other = "east", .follows = kEra, .cut = cut_at(7)};
};

TEST_F(Roles, AfterASwitchTheFormerFirstFollows) {
    seal(SealCause::kSwitch, east);
    east.cut = cut_at(7);
    promote(false, 5, west);
    EXPECT_EQ(west.generation, 2U);
    tell(west, east);
    EXPECT_EQ(east.role, Role::kSecond);
    EXPECT_EQ(east.follows, 5U);
}

TEST_F(Roles, ACampusThatHasAcknowledgedMoreThanTheOtherHoldsStaysSealed) {
    promote(true, 5, west);
    tell(west, east);
    EXPECT_FALSE(is_fully_sealed(east));
    east.cut = cut_at(8);
    tell(west, east);
    EXPECT_TRUE(is_superseded(east.role, east.cause));
    EXPECT_EQ(east.origin, cut_at(7));
}

TEST_F(Roles, OfTwoThatServeExactlyOneSealsItself) {
    struct Case {
        std::uint64_t generation;
        bool forced;
        std::uint64_t era;
        bool wins;
    };
    for (const Case& rival :
         {Case{2, false, 1, true}, Case{1, true, 1, true}, Case{1, false, 11, true},
          Case{1, false, 9, false}, Case{0, true, 11, false}}) {
        control::Campus one = east;
        control::Campus two{.role = Role::kFirst,
                            .generation = rival.generation,
                            .forced = rival.forced,
                            .era = rival.era};
        tell(two, one);
        tell(east, two);  // The two words cross on the line.
        tell(one, two);
        tell(two, one);
        EXPECT_EQ(control::serves(two), rival.wins);
        EXPECT_EQ(control::serves(one), !rival.wins);
    }
}

TEST_F(Roles, ASwitchIsCalledOffOnlyOnceTheSecondHasRenouncedIt) {
    seal(SealCause::kSwitch, east);
    east.cut = cut_at(8);
    tell(west, east);
    EXPECT_EQ(east.role, Role::kSealed);
    Heartbeat back = word_of(east, west);
    back.requested_action = Heartbeat::RequestedAction::kResume;
    update_role_from_heartbeat(back, kNewEra, west);
    tell(west, east);
    EXPECT_EQ(east.role, Role::kPromoting);
    EXPECT_EQ(east.era, kNewEra);
    EXPECT_EQ(west.role, Role::kSecond);
}

TEST_F(Roles, NeitherAStrangerNorACampusThatWasLetGoSealsAnother) {
    promote(true, 5, west);
    update_role_from_heartbeat(word_of(west, {.other = "north"}), kNewEra, east);
    EXPECT_EQ(east.role, Role::kFirst);
    east.role = Role::kAlone;
    tell(west, east);
    EXPECT_EQ(east.role, Role::kAlone);
}

TEST_F(Roles, ACopyIsNotOverwrittenByACampusOfAnotherHistory) {
    control::Model model;
    model.campus = west;
    Heartbeat first = word_of(east, west);
    EXPECT_EQ(following_obstacle(model, first), "");
    first.era = kNewEra;
    EXPECT_THAT(following_obstacle(model, first), HasSubstr("restored"));
    first.era_origin_cut = cut_at(8);
    EXPECT_EQ(following_obstacle(model, first), "");
    ++first.sets.founding_count;
    EXPECT_THAT(following_obstacle(model, first), HasSubstr("cluster.sets"));
    ++first.format_level;
    EXPECT_THAT(following_obstacle(model, first), HasSubstr("upgrade this campus first"));
}

TEST_F(Roles, ACampusThatServesCannotBePromotedAndACopyCannotBeSealed) {
    EXPECT_DEATH(promote(true, kNewEra, east), "INV-one-campus-serves");
    EXPECT_DEATH(seal(SealCause::kSwitch, west), "have an end to seal");
}

TEST_F(Roles, ACampusHasOneSecondAndOnlyWhileItServes) {
    control::Campus alone;
    ASSERT_TRUE(accept_follower({.name = "west", .promotion_generation = 4}, kNewEra, alone));
    EXPECT_EQ(alone, (control::Campus{
                         .role = Role::kFirst, .generation = 4, .era = kNewEra, .other = "west"}));
    const control::Campus before = east;
    EXPECT_TRUE(accept_follower({.name = "west"}, kNewEra, east));
    EXPECT_FALSE(accept_follower({.name = "north"}, kNewEra, east));
    EXPECT_EQ(east, before);
    EXPECT_FALSE(accept_follower({.name = "east"}, kNewEra, west));
}

TEST_F(Roles, ACampusSealsItsSetsBeforeItFollows) {
    const control::Model model;
    Heartbeat first = word_of(east, west);
    first.sets.founding_count = control::founding_sets(model);
    control::Campus alone;
    ASSERT_TRUE(begin_following(first, model, kNewEra, alone));
    EXPECT_EQ(alone.role, Role::kSealed);
    EXPECT_EQ(alone.cause, SealCause::kFollow);
    EXPECT_EQ(alone.follows, kEra);
    EXPECT_FALSE(begin_following(first, model, kNewEra, east));
    EXPECT_EQ(east.role, Role::kFirst);
    ++first.format_level;
    alone = {};
    EXPECT_FALSE(begin_following(first, model, kNewEra, alone));
    EXPECT_EQ(alone, control::Campus{});
}

// Two campuses that are well, as each of them sees it.
struct Objections : Roles {
    Objections() {
        model.sets = 1;
        at_east.other.offered_or_held_cut = at_west.own.offered_or_held_cut = west.cut;
    }
    control::Model model;
    Status at_east{word_of(east, west), word_of(west, east), "west"};
    Status at_west{word_of(west, east), word_of(east, west), "east"};
};

auto only(const char* words) { return testing::ElementsAre(HasSubstr(words)); }

TEST_F(Objections, ASwitchWaitsForAFreshWordAndAFreshCut) {
    at_east.ms_since_other_heartbeat = at_east.other.progress.lag_ms = 3'000;
    EXPECT_THAT(switch_obstacles(model, at_east), IsEmpty());
    EXPECT_THAT(switch_obstacles(model, at_west), IsEmpty());
    ++at_east.other.progress.lag_ms;
    EXPECT_THAT(switch_obstacles(model, at_east), only("west has not caught up"));
    ++at_east.ms_since_other_heartbeat;
    EXPECT_THAT(switch_obstacles(model, at_east), only("west does not answer"));
}

TEST_F(Objections, ASwitchWaitsForTheChildOfTheLastSplit) {
    ++model.sets;
    EXPECT_THAT(switch_obstacles(model, at_east), only("west has not caught up"));
}

TEST_F(Objections, ClocksThatAreApartPreventASwitchAndAreRemarkedOn) {
    at_west.own.wall_ms = 10'000;
    EXPECT_THAT(switch_obstacles(model, at_west), IsEmpty());
    EXPECT_THAT(operator_warnings(west, at_west), IsEmpty());
    ++at_west.own.wall_ms;
    EXPECT_THAT(switch_obstacles(model, at_west), only("clocks"));
    EXPECT_THAT(operator_warnings(west, at_west), only("10 s apart"));
}

TEST_F(Objections, OnlyAWholeCopyOrAWhollySealedCampusCanBePromoted) {
    EXPECT_THAT(promotion_obstacles(west, at_west, ""), IsEmpty());
    EXPECT_THAT(promotion_obstacles(west, at_west, "set 1 takes no order"), only("set 1"));
    EXPECT_THAT(promotion_obstacles(east, at_east, ""), only("ask the second one"));
    west.cut = {};
    EXPECT_THAT(promotion_obstacles(west, at_west, ""), only("no whole copy"));
    seal(SealCause::kSwitch, east);
    EXPECT_THAT(promotion_obstacles(east, at_east, ""), only("not all sets"));
    east.cut = cut_at(8);
    EXPECT_THAT(promotion_obstacles(east, at_east, ""), IsEmpty());
}

TEST_F(Objections, ForceIsRefusedWhileASwitchWouldLoseNothing) {
    EXPECT_THAT(forced_promotion_obstacles(west, at_west, "", true), only("campus switch"));
    // A first campus that speaks but gives no cuts has lost a set.
    EXPECT_THAT(forced_promotion_obstacles(west, at_west, "", false), IsEmpty());
    at_west.other.role = Role::kAlone;
    EXPECT_THAT(forced_promotion_obstacles(west, at_west, "", false), only("stop it first"));
    at_west.ms_since_other_heartbeat = kHeartbeatTimeoutMs + 1;
    EXPECT_THAT(forced_promotion_obstacles(west, at_west, "", false), IsEmpty());
}

}  // namespace
}  // namespace causeway::campus
