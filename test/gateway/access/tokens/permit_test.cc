// Who may what: every role against every need. test/e2e/routes_test.py has the routes.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "gateway/access/tokens/permit.h"

namespace causeway::access {
namespace {

Principal of(Role role) { return {"token:x", role, {"alarms", "plant-*"}, {"plant/+/cmd"}}; }

std::string who_may(const RequestNeed& need) {
    std::string who;
    for (const auto& [role, letter] : {std::pair(Role::kReadOnly, 'r'),
                                       {Role::kApp, 'a'},
                                       {Role::kOperator, 'o'},
                                       {Role::kAdmin, 'A'}}) {
        if (may(of(role), need)) {
            who.push_back(letter);
        }
    }
    return who;
}

TEST(Permit, EveryRoleAndNeed) {
    EXPECT_EQ(who_may({Need::kKnown, {}}), "raoA");
    EXPECT_EQ(who_may({Need::kRead, {}}), "roA");
    EXPECT_EQ(who_may({Need::kPublish, {}}), "aoA");
    EXPECT_EQ(who_may({Need::kOperate, {}}), "oA");
    EXPECT_EQ(who_may({}), "A");
    EXPECT_EQ(who_may({Need::kQueue, "alarms"}), "aoA");
    EXPECT_EQ(who_may({Need::kQueue, "plant-7"}), "aoA");
    for (const char* other : {"alarms2", "plan", ""}) {
        EXPECT_EQ(who_may({Need::kQueue, other}), "oA") << other;
    }
}

// Areas only ever take away; reading is in none.
TEST(Permit, ATokenKeepsToItsAreas) {
    for (const Role role : {Role::kOperator, Role::kAdmin}) {
        for (const Area area : {Area::kRules, Area::kQueues, Area::kPublish, Area::kCluster}) {
            const Principal who{"token:x", role, {}, {}, {area}};
            EXPECT_EQ(may_see_rule_files(who), area == Area::kRules);
            EXPECT_EQ(may(who, {Need::kQueue, "q", Area::kQueues}), area == Area::kQueues);
            EXPECT_EQ(may(who, {Need::kPublish, {}, Area::kPublish}), area == Area::kPublish);
            EXPECT_EQ(may(who, {Need::kAdmin, {}, Area::kCluster}),
                      area == Area::kCluster && role == Role::kAdmin);
            EXPECT_TRUE(may(who, {Need::kRead, {}}));
            EXPECT_FALSE(may(who, {}));
        }
    }
    EXPECT_TRUE(may_see_rule_files(of(Role::kOperator)));
    EXPECT_FALSE(may_see_rule_files(of(Role::kReadOnly)));
}

TEST(Permit, AnAppPublishesToItsTopics) {
    EXPECT_TRUE(may_publish(of(Role::kApp), "plant/7/cmd"));
    EXPECT_FALSE(may_publish(of(Role::kApp), "plant/7/up"));
    EXPECT_FALSE(may_publish(of(Role::kApp), "plant/7/8/cmd"));
    EXPECT_FALSE(may_publish(of(Role::kReadOnly), "plant/7/cmd"));
    EXPECT_TRUE(may_publish(of(Role::kOperator), "any/topic"));
    Principal none = of(Role::kApp);
    none.topics.clear();
    none.queues.clear();
    EXPECT_FALSE(may(none, {Need::kPublish, {}}));
    EXPECT_FALSE(may(none, {Need::kQueue, "alarms"}));
}

}  // namespace
}  // namespace causeway::access
