// A publish looks only at the filtered subscribers that may read it, and has the same outcome as if
// it had looked at all.
#include "core/state/session/permitted_filter_index.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/read_filter.h"
#include "test/core/state/rig.h"

namespace causeway::state::permitted_filter_index_test {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::string> all_of_levels(const std::vector<std::string>& levels,
                                       bool (*valid)(std::string_view)) {
    std::vector<std::string> all = levels;
    for (std::size_t i = 0; topic_level_count(all[i]) < 3; ++i) {
        for (const std::string& level : levels) {
            all.push_back(all[i] + "/" + level);
        }
    }
    std::erase_if(all, [valid](const std::string& one) { return !valid(one); });
    return all;
}

TEST(CommonFilter, MatchesExactlyWhatBothMatch) {
    const auto filters = all_of_levels({"a", "$", "", "+", "#"}, valid_topic_filter);
    const auto topics = all_of_levels({"a", "$", ""}, valid_topic_name);
    for (const std::string& a : filters) {
        for (const std::string& b : filters) {
            const std::string common = intersect_filters(a, b);
            for (const std::string& topic : topics) {
                ASSERT_EQ(!common.empty() && topic_matches(common, topic),
                          topic_matches(a, topic) && topic_matches(b, topic))
                    << a << " and " << b << " for " << topic;
            }
        }
    }
}

std::string rule(std::string_view topics, bool allow = true) {
    std::string filter;
    append_read_rule(allow, kReadRuleAnyQos, topics, filter);
    return filter;
}

class NarrowedTest : public StateTest {
protected:
    NarrowedTest() { rig.rise(); }
    std::uint64_t open(const std::string& id, const std::string& readable) {
        Open command;
        command.client_id = id;
        command.nonce = ++nonces;
        command.session_expiry_interval_s = 60;
        command.opener.readable = readable;
        return rig.open(s, command).epoch;
    }
    std::vector<std::string> publish(std::string_view topic) {
        rig.publish(topic, "x");
        return rig.delivered(s);
    }
    std::uint64_t cost_of(std::string_view topic) {
        const std::string body = make_body({}, "x");
        Publish message;
        message.topic = topic;
        message.body = body;
        ApplyCostMeter meter;
        Outputs out;
        out.meter = &meter;
        rig.machine().publish_unlogged(message, {}, out);
        return meter.total_cost;
    }

    StreamId s = rig.hello(1);
    std::uint64_t nonces = 0;
};
CAUSEWAY_STATE_TESTS_OF(Narrowing, NarrowedTest);

TEST_P(Narrowing, APublishCostsWhatItsReadersCost) {
    std::vector<std::uint64_t> epochs;
    for (int i = 1; i <= 40; ++i) {
        const std::string id = std::to_string(i);
        epochs.push_back(open(id, rule("u/" + id + "/#") + rule("all/+")));
        rig.subscribe(s, epochs.back(), "#", 0);
    }
    EXPECT_EQ(cost_of("other"), 2U);
    EXPECT_EQ(cost_of("u/7/x"), 3U);
    EXPECT_EQ(cost_of("all/x"), 40U);
    EXPECT_THAT(publish("u/7/x"), ElementsAre("7 n0 q0 u/7/x=x"));
    EXPECT_EQ(rig.machine().take_width_changes(true), (SubscriberCountChanges{{"all/+", 40}}));
    for (const std::uint64_t epoch : epochs) {
        rig.unsubscribe(s, epoch, "#");
    }
    EXPECT_EQ(cost_of("all/x"), 0U);
    EXPECT_THAT(rig.machine().take_width_changes(true), IsEmpty());
}

TEST_P(Narrowing, FollowsEveryChangeOfPermissions) {
    for (const char* first : {"one", "two"}) {  // A publish always looks at the first two.
        rig.subscribe(s, open(first, rule("#", false)), "#", 0);
    }
    const std::uint64_t epoch = open("c", rule("a"));
    rig.subscribe(s, epoch, "#", 0);
    EXPECT_THAT(publish("b"), IsEmpty());
    rig.run(s, Readable{epoch, rule("b")});
    EXPECT_THAT(publish("b"), ElementsAre("3 n0 q0 b=x"));
    EXPECT_THAT(publish("a"), IsEmpty());
    open("c", "");
    EXPECT_THAT(publish("a"), ElementsAre("4 n0 q0 a=x"));
    open("c", rule("c"));
    EXPECT_EQ(cost_of("a"), 2U);
    EXPECT_THAT(publish("c"), ElementsAre("5 n0 q0 c=x"));
}

TEST_P(Narrowing, RulesThatOverlapGiveOneCopyAndThoseThatDenyNone) {
    SubscriptionRequest request;
    request.filter = "#";
    request.identifier = 9;
    rig.subscribe(s, open("c", rule("a/secret", false) + rule("a/+") + rule("+/b")), request);
    EXPECT_THAT(publish("a/b"), ElementsAre("1 n0 q0 a/b=x ids 9"));
    EXPECT_THAT(publish("a/secret"), IsEmpty());
}

TEST_P(Narrowing, ASubscriberThatMayNotReadStillCountsForTheResult) {
    SubscriptionRequest request;
    request.filter = "#";
    request.no_local = true;
    Publish own;
    own.client_id = "c";
    own.topic = "b";
    own.qos = 1;
    own.epoch = open("c", rule("a"));
    rig.subscribe(s, own.epoch, request);
    EXPECT_EQ(rig.publish(s, own, "x"), ResultCode::kNoSubscribers);
    rig.subscribe(s, open("d", rule("a")), request);
    EXPECT_EQ(rig.publish(s, own, "x"), ResultCode::kOk);
}

TEST(PermittedFilterIndex, SubscriptionsTimesRulesTakeBoundedMemory) {
    std::string readable;
    for (int i = 0; i < 200; ++i) {
        readable += rule("d" + std::to_string(i) + "/#");
    }
    Session session;
    PermittedFilterIndex index;
    int held = 0;
    for (int i = 0; i < 200; ++i) {
        held +=
            index.try_add_subscription("+/" + std::to_string(i), MatchTarget{&session}, readable)
                ? 1
                : 0;
    }
    EXPECT_GE(held, 1);
    EXPECT_LT(index.memory_bytes(), 256U << 10);
    EXPECT_TRUE(index.remove_subscription("+/0", session));
    EXPECT_TRUE(index.try_add_subscription("#", MatchTarget{&session}, readable));
}

}  // namespace causeway::state::permitted_filter_index_test
