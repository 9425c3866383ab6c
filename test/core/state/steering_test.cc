// What operators read and change of sessions and retained messages.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "core/message/session_admin.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class SteeringTest : public StateTest {
protected:
    using Kind = session_admin::Query::Kind;
    using Action = session_admin::Command::Action;

    SteeringTest() { rig.limits(at_level(5)); }

    static StateLimits at_level(std::uint32_t level) {
        StateLimits limits;
        limits.level = level;
        limits.inbox.messages_max = 2000;
        return limits;
    }
    RecordsFound ask(const session_admin::Query& query) {
        return rig.machine().read_records({session_admin::record_key_of(query), false, {}, 1});
    }
    session_admin::View read(const session_admin::Query& query) {
        session_admin::View view;
        EXPECT_TRUE(decode(ask(query).records.at(0).value, view));
        return view;
    }
    // The names of a page, and "more" behind them if it stopped early.
    std::vector<std::string> names(const session_admin::Query& query) {
        const session_admin::View view = read(query);
        std::vector<std::string> all;
        all.reserve(query.max + 1);
        for (const session_admin::SessionView& one : view.sessions) {
            all.push_back(one.client_id);
        }
        for (const session_admin::MessageView& one : view.retained) {
            all.push_back(one.topic);
        }
        if (!view.stopped_at.empty()) {
            all.emplace_back("more");
        }
        return all;
    }
    session_admin::SessionView session(const std::string& client) {
        return read({Kind::kSession, client}).sessions.at(0);
    }
    std::uint64_t join(std::string_view client, std::string_view filter = "t") {
        Open open;
        open.client_id = client;
        open.nonce = ++nonce;
        open.session_expiry_interval_s = 3600;
        open.receive_maximum = 2;
        const std::uint64_t epoch = rig.open(s, open).epoch;
        if (!filter.empty()) {
            rig.subscribe(s, epoch, filter, 2);
        }
        return epoch;
    }
    session_admin::Answer perform(const session_admin::Command& command) {
        const CommandResult result = rig.run(0, command);
        session_admin::Answer answer;
        EXPECT_TRUE(result.code == ResultCode::kOk && decode(result.detail, answer));
        return answer;
    }

    StreamId s = rig.hello(1);
    std::uint64_t nonce = 0;
};
CAUSEWAY_STATE_TESTS_OF(Operators, SteeringTest);

TEST_P(Operators, PagesFollowTheClientIds) {
    for (const char* client : {"b2", "c", "b", "a", "b1"}) {
        join(client);
    }
    EXPECT_THAT(names({}), ElementsAre("a", "b", "b1", "b2", "c"));
    EXPECT_THAT(names({Kind::kSessions, "b", "", 2}), ElementsAre("b", "b1", "more"));
    EXPECT_THAT(names({Kind::kSessions, "b", "b", 2}), ElementsAre("b1", "b2"));
    EXPECT_THAT(names({Kind::kSessions, "a", "b"}), IsEmpty());
}

TEST_P(Operators, OnlyWhatWaitsIsABacklog) {
    StateLimits limits = at_level(5);
    limits.inbox.messages_max = 3;
    rig.limits(limits);
    const std::uint64_t epoch = join("here");
    rig.close(s, join("away"));
    rig.publish("t", "1");
    rig.publish("t", "2");
    EXPECT_THAT(names({.backlog = true}), ElementsAre("away"));
    rig.publish("t", "3");
    EXPECT_THAT(names({.backlog = true}), ElementsAre("away", "here"));
    EXPECT_THAT(names({.dropped = true}), IsEmpty());
    rig.publish("t", "4");
    rig.ack(s, {{epoch, 1, 2}});
    EXPECT_THAT(names({.dropped = true}), ElementsAre("away", "here"));
    EXPECT_THAT(names({.backlog = true, .dropped = true}), ElementsAre("away"));
    EXPECT_EQ(perform({Action::kEndSession, session("away").id}).removed, 3U);
    EXPECT_THAT(names({.backlog = true}), IsEmpty());
    EXPECT_THAT(names({.dropped = true}), ElementsAre("here"));
}

TEST_P(Operators, ClearingLeavesWhatAConnectionHoldsAndDeliveryGoesOn) {
    const std::uint64_t epoch = join("c");
    for (const char* payload : {"1", "2", "3", "4"}) {
        rig.publish("t", payload);
    }
    const session_admin::Answer answer = perform({Action::kClearInbox, session("c").id, 0, 4});
    EXPECT_EQ(answer.removed, 2U);
    EXPECT_EQ(answer.left, 2U);
    rig.ack(s, {{epoch, 1, 2}});
    rig.publish("t", "5");
    EXPECT_THAT(rig.delivered(s), ElementsAre("1 n5 q1 t=5"));
}

TEST_P(Operators, OfAnAbsentClientOnlyABegunQos2ExchangeStays) {
    const std::uint64_t epoch = join("c");
    rig.publish("t", "1", 1);
    rig.publish("t", "2", 2);
    rig.publish("t", "3", 2);
    rig.close(s, epoch);
    EXPECT_EQ(perform({Action::kClearInbox, session("c").id, 0, 3}).removed, 2U);
    join("c", "");
    EXPECT_THAT(rig.delivered(s), ElementsAre("2 n2 q2 t=2 dup"));
}

TEST_P(Operators, ALargeInboxIsClearedInSlicesAndWhatCameLaterStays) {
    rig.close(s, join("c"));
    rig.entry(std::vector<std::string>(1100, rig.publish_command("t", "x", 1)));
    const std::uint64_t id = session("c").id;
    EXPECT_EQ(perform({Action::kClearInbox, id, 0, 1099}).after, 1024U);
    EXPECT_EQ(perform({Action::kClearInbox, id, 1024, 1099}).after, 0U);
    EXPECT_EQ(session("c").inbox.at(0).n, 1100U);
    EXPECT_EQ(rig.counters().inbox.evicted, 1099U);
}

TEST_P(Operators, EndingClosesTheConnectionAndSparesTheNextSession) {
    join("c");
    const session_admin::Command end{Action::kEndSession, session("c").id};
    perform(end);
    EXPECT_EQ(rig.outputs(s).takeovers.size(), 1U);
    EXPECT_EQ(rig.statistics().subscriptions, 0U);
    join("c");
    EXPECT_EQ(rig.run(0, end).code, ResultCode::kNotFound);
}

TEST_P(Operators, SubscribersAreListedOnceWithTheFiltersThatMatch) {
    join("d", "#");
    join("c", "$share/g/t/+");
    join("b", "other");
    const std::uint64_t epoch = join("a", "t/#");
    rig.subscribe(s, epoch, "t/1", 1);
    rig.subscribe(s, epoch, "t/2", 1);
    EXPECT_THAT(names({Kind::kSubscribers, "t/1", "", 1}), ElementsAre("a", "more"));
    EXPECT_THAT(names({Kind::kSubscribers, "t/1", "a", 2}), ElementsAre("c", "d"));
    EXPECT_EQ(read({Kind::kSubscribers, "t/1"}).sessions.at(0).subscriptions.size(), 2U);
    perform({Action::kUnsubscribe, session("c").id, 0, 0, {"$share/g/t/+"}});
    EXPECT_THAT(names({Kind::kSubscribers, "t/1"}), ElementsAre("a", "d"));
}

TEST_P(Operators, APageOfRetainedMessagesStopsWhenItHasLookedAtMuch) {
    rig.publish("r/1/large", std::string(1U << 20, 'x'), 1, true);
    rig.publish("r/2/state", "on", 1, true);
    EXPECT_THAT(names({Kind::kRetained, "r/+/state"}), ElementsAre("more"));
    EXPECT_THAT(names({Kind::kRetained, "r/+/state", "r/1/large"}), ElementsAre("r/2/state"));
    EXPECT_EQ(perform({Action::kForgetRetained, 0, 0, 0, {"r/1/large", "none"}}).removed, 1U);
    EXPECT_THAT(names({Kind::kRetained}), ElementsAre("r/2/state"));
}

TEST_P(Operators, BelowTheLevelASetBehavesLikeAnOlderProgram) {
    join("c");
    const session_admin::Command end{Action::kEndSession, session("c").id};
    rig.limits(at_level(3));
    EXPECT_TRUE(ask({}).records.empty());
    EXPECT_EQ(rig.run(0, end).code, ResultCode::kInvalid);
}

}  // namespace
}  // namespace causeway::state
