// Publishes in a row become runs, and ranges become PUBACKs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/body.h"
#include "core/message/run.h"
#include "test/core/trace/traced.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::session::test::runs_test {
namespace {

using mqtt::ReasonCode;
using mqtt::Version;
using testing::ElementsAre;

// Topics that begin with "far" belong to set 2, and those with "old" to set 3, which takes no runs.
class ThreeSets final : public Submitter {
public:
    [[nodiscard]] GroupId home(std::string_view key) const override {
        return key.starts_with("old") ? sets_[2] : sets_[key.starts_with("far") ? 1 : 0];
    }
    [[nodiscard]] std::size_t run_messages_max(GroupId set) const override {
        return set == sets_[2] ? 0 : room;
    }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return sets_; }
    bool submit_to(GroupId, std::string_view, const CommandTag&) override { return true; }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish&) override { return true; }
    [[nodiscard]] bool has_room(GroupId) const override { return true; }
    [[nodiscard]] bool available(GroupId) const override { return true; }
    [[nodiscard]] bool all_available() const override { return true; }
    [[nodiscard]] bool is_braked(GroupId set) const override { return set == braked; }
    [[nodiscard]] SlowReaders slow_readers() const override { return {{}, 1, wide_filters}; }
    void flush() override {}
    void add_spread(std::string_view prefix) { spread_.add(prefix); }

    std::size_t room = kRunMessagesMax;
    GroupId braked;
    std::string wide_filters;

private:
    std::vector<GroupId> sets_{GroupId(1), GroupId(2), GroupId(3)};
};

class InARow : public testing::TestWithParam<Version> {
protected:
    InARow() {
        const std::vector<auth::Permission> rules = {{true, true, false, 0b111, false, {"#"}}};
        const auth::Policy::List lists[] = {rules};
        LoginGrant nothing_retained;
        nothing_retained.access =
            auth::Access::bind(auth::Policy::compile(lists), auth::Subject{"p/d", "p/d", "", ""});
        device.session.admit(std::move(nothing_retained));
        device.effects().run.core = &core;
        device.online(GetParam());
    }
    [[nodiscard]] bool v5() const { return GetParam() == Version::k5; }
    // In one read, with packet ids from 255 on.
    void send(std::vector<mqtt::Publish> packets) {
        std::string bytes;
        for (mqtt::Publish& packet : packets) {
            packet.packet_id = packet.qos == 0 ? std::uint16_t{0} : next_id++;
            ASSERT_TRUE(mqtt::encode(packet, GetParam(), bytes));
        }
        device.bytes(bytes);
    }
    // Of a run its topics, and of another command "kind" and its number.
    [[nodiscard]] std::vector<std::string> commands() const {
        std::vector<std::string> all;
        for (const Asked& asked : device.asked) {
            std::string& text = all.emplace_back();
            if (asked.kind() != CommandKind::kRun) {
                text = "kind " + std::to_string(static_cast<int>(asked.kind()));
                continue;
            }
            for (RunReader reader(asked.header, asked.as<PublishRun>()); reader.next();) {
                text.append(text.empty() ? "" : " ").append(reader.publish().topic);
            }
        }
        return all;
    }
    void expect_pubacks(std::uint16_t first, std::uint16_t last, ReasonCode code) {
        for (std::uint16_t id = first; id <= last; ++id) {
            const auto puback = device.take<mqtt::Puback>();
            EXPECT_EQ(puback.packet_id, id);
            EXPECT_EQ(puback.reason_code, v5() ? code : ReasonCode::kSuccess);
        }
    }

    ThreeSets core;
    Device device;
    std::uint16_t next_id = 255;
};

mqtt::Publish to(std::string_view topic, std::uint8_t qos = 1, std::string_view payload = "x") {
    return {.topic = topic, .qos = qos, .payload = payload};
}

TEST_P(InARow, TheyAreOneCommandThatKeepsWhatEachSaid) {
    mqtt::Publish second = to("a", 1, "two");
    second.duplicate = true;
    second.properties.message_expiry_interval_s = 30;
    send({to("a"), second, to("b")});
    ASSERT_THAT(commands(), ElementsAre("a a b"));
    RunReader reader({}, device.asked[0].as<PublishRun>());
    ASSERT_TRUE(reader.next() && reader.next());
    const Publish& publish = reader.publish();
    EXPECT_EQ(publish.epoch, device.epoch);
    EXPECT_EQ(publish.peer_host, "192.0.2.1");
    EXPECT_EQ(parse_body(publish.body).payload, "two");
    EXPECT_EQ(publish.packet_id, v5() ? 256 : 0);
    EXPECT_EQ(publish.resent, v5());
    EXPECT_EQ(publish.expiry_s, v5() ? 30U : 0U);
}

TEST_P(InARow, EachRangeBecomesItsPubacks) {
    send({to("a"), to("a"), to("a"), to("b"), to("b")});
    device.answer_range(3, ResultCode::kOk);
    EXPECT_FALSE(device.session.answered());
    device.answer_range(2, ResultCode::kNoSubscribers);
    expect_pubacks(255, 257, ReasonCode::kSuccess);
    expect_pubacks(258, 259, ReasonCode::kNoMatchingSubscribers);
    EXPECT_TRUE(device.quiet() && device.session.answered() && device.balanced());
}

TEST_P(InARow, ARefusedRangeIsRefusedOneByOneOrEndsTheConnection) {
    send({to("a"), to("a"), to("a"), to("a")});
    device.answer_range(1, ResultCode::kOk);
    device.answer_range(3, ResultCode::kQuotaExceeded);
    expect_pubacks(255, 255, ReasonCode::kSuccess);
    if (v5()) {
        expect_pubacks(256, 258, ReasonCode::kQuotaExceeded);
    }
    EXPECT_EQ(device.end, v5() ? End::kNone : End::kFlush);
    EXPECT_TRUE(device.sent.empty() && device.balanced());
}

TEST_P(InARow, WhateverComesBetweenEndsTheRun) {
    send({to("a"), to("a"), to("a", 0), to("a"), to("a", 2), to("a"), to("old"), to("a"), to("far"),
          to("far"), to("far/2")});
    EXPECT_THAT(commands(),
                ElementsAre("a a", "a", "kind 5", "a", "kind 5", "a", "far", "far far/2"));
}

TEST_P(InARow, TheSameTopicIsCheckedAgainIfItIsRetained) {
    mqtt::Publish retained = to("a");
    retained.retain = true;
    send({to("a"), to("a"), retained, to("a"), to("$SYS/x"), to("$SYS/x")});
    if (v5()) {
        EXPECT_THAT(commands(), ElementsAre("a a", "a"));
        expect_pubacks(257, 257, ReasonCode::kNotAuthorized);
        expect_pubacks(259, 260, ReasonCode::kNotAuthorized);
    } else {
        EXPECT_THAT(commands(), ElementsAre("a a", "kind 4"));
        device.answer_range(2, ResultCode::kOk);
        device.answer();
        EXPECT_TRUE(device.session.finished());
    }
}

TEST_P(InARow, ARunHasBounds) {
    const std::string half(kRunBytesMax / 2, 'x');
    send({to("a", 1, half), to("a", 1, half), to("a")});
    core.room = 2;
    send({to("b"), to("b"), to("b")});
    EXPECT_THAT(commands(), ElementsAre("a a", "a", "b b", "b"));
}

TEST_P(InARow, EachCountsForTheReceiveMaximum) {
    device.limits.receive_maximum = 4;
    send({to("a"), to("a"), to("a"), to("a")});
    device.answer_range(4, ResultCode::kOk);
    send({to("a"), to("a"), to("a"), to("a"), to("b")});
    if (v5()) {
        EXPECT_THAT(commands(), ElementsAre("a a a a", "kind 4"));
    } else {
        EXPECT_THAT(commands(), ElementsAre("a a a a"));
        device.answer_range(2, ResultCode::kOk);
        EXPECT_THAT(commands(), ElementsAre("a a a a", "b"));
    }
}

TEST_P(InARow, ATracedMessageGoesAlone) {
    trace::KeptSteps kept;
    kept.select({{}, 1});
    device.effects().marker = trace::Marker(&kept, 1);
    send({to("a"), to("a")});
    EXPECT_THAT(commands(), ElementsAre("kind 5", "kind 5"));
}

TEST_P(InARow, UnderASpreadPrefixTheyGoHomeInRunsOfTheirOwn) {
    core.add_spread("far/x");
    send({to("far/x/1"), to("far/x/2"), to("a"), to("far/x/1"), to("far/y")});
    ASSERT_THAT(commands(), ElementsAre("far/x/1 far/x/2", "a", "far/x/1", "far/y"));
    for (std::size_t i = 0; i < 4; ++i) {
        EXPECT_EQ(device.asked[i].as<PublishRun>().at_home, i % 2 == 0) << i;
        EXPECT_EQ(device.asked[i].set, GroupId(i == 3 ? 2U : 1U)) << i;
    }
}

TEST_P(InARow, WhatIsNoRunGoesHomeToo) {
    core.add_spread("far/x");
    core.room = 0;
    send({to("far/x/1"), to("far/x/1", 2), to("far/y"), to("far/x/1", 0), to("far/y", 0)});
    ASSERT_THAT(commands(), ElementsAre("kind 5", "kind 5", "kind 5"));
    for (std::size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(device.asked[i].as<causeway::Publish>().at_home, i < 2) << i;
        EXPECT_EQ(device.asked[i].topic, i < 2 ? "" : "far/y") << "without a key it goes home";
    }
    EXPECT_TRUE(device.unlogged.at(0).at_home);
    EXPECT_FALSE(device.unlogged.at(1).at_home);
}

// The client may do everything. It is at home in set 1, and set 2 has spread far/x.
class InTurnAtHome : public testing::Test {
protected:
    InTurnAtHome() {
        core.add_spread("far/x");
        device.effects().run.core = &core;
        device.online(Version::k5);
    }
    // As the driver does. False: the packet is kept for later.
    bool offer(const mqtt::Packet& packet) {
        const bool goes = device.session.has_its_turn(packet, core, device.effects());
        if (goes) {
            device.packet(packet);
        }
        return goes;
    }
    bool offer_publish(std::uint8_t qos, bool retain = false) {
        mqtt::Publish packet = to("far/x/1", qos);
        packet.packet_id = qos == 0 ? std::uint16_t{0} : ++last_id;
        packet.retain = retain;
        return offer(packet);
    }

    ThreeSets core;
    Device device;
    std::uint16_t last_id = 0;
};

TEST(RefusedAtHome, AnOldClientTakesNothingMoreAndIsClosedBehindItsEarlierAnswers) {
    ThreeSets core;
    core.add_spread("far/x");
    Device device;
    device.effects().run.core = &core;
    device.online(Version::k311);
    for (const std::uint16_t id : {std::uint16_t{1}, std::uint16_t{2}}) {
        mqtt::Publish packet = to("far/x/1");
        packet.packet_id = id;
        device.packet(packet);
    }
    const std::uint64_t token = make_token(Ticket::kPublish, 0);
    Effects& out = device.effects();
    device.session.on_result(token, ResultCode::kQuotaExceeded, {"\2\0", 2}, out);
    EXPECT_FALSE(device.session.takes_packets());
    EXPECT_EQ(out.end, End::kNone);
    device.session.on_result(token, ResultCode::kOk, {"\1\0", 2}, out);
    EXPECT_EQ(out.bytes, std::string("\x40\2\0\1", 4));
    EXPECT_EQ(out.end, End::kFlush);
}

TEST_F(InTurnAtHome, EveryQosHasOneRouteAndNeedsNoBarrier) {
    for (const int qos : {2, 1, 0, 2}) {
        EXPECT_TRUE(offer_publish(static_cast<std::uint8_t>(qos))) << qos;
    }
}

TEST_F(InTurnAtHome, ItIsTheHomeThatBrakes) {
    core.braked = GroupId(2);
    EXPECT_TRUE(offer_publish(1));
    core.braked = GroupId(1);
    EXPECT_FALSE(offer_publish(1));
}

TEST_F(InTurnAtHome, OnePublishAtATimeIsUnderWayToAWideTopic) {
    ByteWriter(core.wide_filters).string("far/x/+");
    EXPECT_TRUE(offer_publish(1));
    EXPECT_TRUE(offer_publish(0));
    EXPECT_FALSE(offer_publish(1));
    EXPECT_FALSE(device.session.takes_packets());
    device.answer_range(1, ResultCode::kOk);
    EXPECT_TRUE(offer_publish(1));
    mqtt::Publish narrow = to("far/x/1/up");
    narrow.packet_id = 99;
    EXPECT_TRUE(offer(narrow));
}

TEST_F(InTurnAtHome, APublishWaitsForASubackEvenInsideTheHome) {
    mqtt::Subscribe subscribe;
    subscribe.packet_id = 9;
    subscribe.subscriptions.push_back({.filter = "a"});
    EXPECT_TRUE(offer(subscribe));
    EXPECT_FALSE(offer(to("a", 0)));
    device.answer(ResultCode::kOk, std::string(1, '\0'));
    EXPECT_TRUE(offer(to("a", 0)));
}

TEST_F(InTurnAtHome, ASubscribeWaitsForWhatTheHomeHasForwarded) {
    EXPECT_TRUE(offer_publish(1));
    device.answer_range(1, ResultCode::kOk);
    mqtt::Subscribe subscribe;
    subscribe.packet_id = 9;
    subscribe.subscriptions.push_back({.filter = "far/x/#"});
    EXPECT_FALSE(offer(subscribe));
    ASSERT_EQ(device.effects().submissions.size(), 1U);
    EXPECT_EQ(ticket_of(device.effects().submissions[0].token), Ticket::kBarrier);
    EXPECT_EQ(device.effects().submissions[0].set, GroupId(1));
}

class BehindASubscribe : public InTurnAtHome {
protected:
    void subscribe(std::string_view filter) {
        mqtt::Subscribe packet;
        packet.packet_id = 9;
        packet.subscriptions.push_back({.filter = filter});
        ASSERT_TRUE(offer(packet));
        device.answer(ResultCode::kOk, std::string(1, '\0'));
    }
    // The sets at which a publish at QoS 0 waits for barriers, in that order.
    std::vector<std::uint32_t> barriers_before(std::string_view topic) {
        std::vector<std::uint32_t> sets;
        Effects& out = device.effects();
        while (!offer(to(topic, 0)) && out.submissions.size() == 1) {
            const std::uint64_t token = out.submissions[0].token;
            sets.push_back(out.submissions[0].set.value());
            out.submissions.clear();
            device.session.on_result(token, ResultCode::kOk, {}, out);
        }
        return sets;
    }
};

TEST_F(BehindASubscribe, OnlyAMatchingPublishWaitsForTheRetainedMessages) {
    subscribe("far/y/state/#");
    EXPECT_THAT(barriers_before("far/y/data"), ElementsAre(1));
    EXPECT_THAT(barriers_before("far/y/state/door"), ElementsAre(2));
    EXPECT_THAT(barriers_before("far/y/state/door"), ElementsAre());
}

TEST_F(BehindASubscribe, AnEarlyWildcardMatchesEveryTopicOfItsSet) {
    subscribe("far/y/+");
    EXPECT_THAT(barriers_before("a"), ElementsAre());
    EXPECT_THAT(barriers_before("far/y/data"), ElementsAre(1, 2));
}

TEST_F(BehindASubscribe, APublishUnderASpreadPrefixWaitsToo) {
    subscribe("far/x/+");
    EXPECT_THAT(barriers_before("far/x/1"), ElementsAre(1, 2));
}

INSTANTIATE_TEST_SUITE_P(Versions, InARow, testing::Values(Version::k311, Version::k5),
                         version_name<testing::TestParamInfo<Version>>);

}  // namespace
}  // namespace causeway::session::test::runs_test
