// What a session does with what it may not: each answer in each version, a change while it is
// connected, credentials that end.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/shadow/model.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::session::test {
namespace {

using mqtt::ReasonCode;
using mqtt::Version;
using testing::ElementsAre;
using testing::IsEmpty;

std::shared_ptr<const auth::Policy> policy(std::string publish, std::string subscribe) {
    const std::vector<auth::Permission> rules = {
        {true, true, false, 0b111, std::nullopt, {std::move(publish)}},
        {true, false, true, 0b111, std::nullopt, {std::move(subscribe)}}};
    const auth::Policy::List lists[] = {rules};
    return auth::Policy::compile(lists);
}

LoginGrant admission(MonoMs expires_at = 0) {
    LoginGrant one;
    one.access = auth::Access::bind(policy("up/${device}", "down/#"),
                                    auth::Subject{"thermo/d1", "thermo/d1", "", ""});
    one.credentials_expire_at = expires_at;
    return one;
}

class PermissionsEachVersion : public testing::TestWithParam<Version> {
protected:
    void SetUp() override {
        device.session.admit(admission());
        device.online(GetParam());
    }
    [[nodiscard]] bool v5() const { return GetParam() == Version::k5; }
    Device device;
};

TEST(Requests, ATranslatorIsToldThatTheAnswerIsLost) {
    Limits limits;
    limits.features_of = [](std::string_view) { return shadow::Features{.shadows = true}; };
    ClientTransport peer{"192.0.2.1", true};
    peer.is_translated_to_mqtt = true;
    Device device(limits, peer);
    LoginGrant own;
    own.access = auth::Access::bind(policy("#", "#"), {"thermo/d1", "thermo/d1", "", ""});
    device.session.admit(std::move(own));
    device.online(Version::k5);
    device.publish("thermo/d1/$shadow/update", 1, 4, R"({"state": {}, "version": 7})");
    device.answer(ResultCode::kOk);
    shadow::Answer answer;
    ASSERT_TRUE(decode(device.take<mqtt::Publish>().payload, answer));
    EXPECT_EQ(answer.status, 504);
}

TEST_P(PermissionsEachVersion, WhatIsAllowedGoesOn) {
    device.publish("up/d1", 1, 4);
    ASSERT_EQ(device.asked.size(), 1U);
    EXPECT_EQ(device.asked.front().as<Publish>().topic, "up/d1");
    device.answer();
    device.take<mqtt::Puback>();
    device.deliver("down/x", 0);
    EXPECT_EQ(device.take<mqtt::Publish>().topic, "down/x");
}

TEST_P(PermissionsEachVersion, Qos0IsDroppedAndCounted) {
    device.publish("up/d2", 0, 0);
    EXPECT_TRUE(device.quiet());
    EXPECT_THAT(device.unlogged, IsEmpty());
    EXPECT_EQ(device.counters.denied.publishes, 1U);
    EXPECT_EQ(device.end, End::kNone);
    EXPECT_TRUE(device.balanced());
}

TEST_P(PermissionsEachVersion, Qos1And2AreAnsweredOrTheConnectionEnds) {
    device.publish("up/d2", 1, 4);
    if (!v5()) {
        EXPECT_EQ(device.end, End::kFlush);
        EXPECT_EQ(device.counters.denied.publishes, 1U);
        return;
    }
    EXPECT_EQ(device.take<mqtt::Puback>().reason_code, ReasonCode::kNotAuthorized);
    device.publish("up/d2", 2, 5);
    EXPECT_EQ(device.take<mqtt::Pubrec>().reason_code, ReasonCode::kNotAuthorized);
    EXPECT_TRUE(device.quiet());
    EXPECT_TRUE(device.balanced());
}

TEST_P(PermissionsEachVersion, FiltersAreRefusedOneByOne) {
    mqtt::Subscribe packet;
    packet.packet_id = 9;
    for (const char* filter : {"#", "down/+", "$queue/jobs", "$share/g/up/#"}) {
        packet.subscriptions.emplace_back().filter = filter;
    }
    device.packet(packet);
    ASSERT_EQ(device.asked.size(), 1U);
    EXPECT_EQ(device.asked.front().as<Subscribe>().filters.size(), 1U);
    device.answer(ResultCode::kOk, std::string_view("\0", 1));
    const ReasonCode no = v5() ? ReasonCode::kNotAuthorized : ReasonCode::kUnspecifiedError;
    EXPECT_THAT(device.take<mqtt::Suback>().reason_codes,
                ElementsAre(no, ReasonCode::kSuccess, no, no));
    EXPECT_EQ(device.counters.denied.filters, 3U);
}

TEST_P(PermissionsEachVersion, DenialsAreReportedWithinBounds) {
    device.publish("$SYS/" + std::string(1'000, 'x'), 0, 0);
    ASSERT_EQ(device.denials.size(), 1U);
    EXPECT_EQ(device.denials[0].objection.kind, auth::Objection::Kind::kHubTopic);
    EXPECT_EQ(device.denials[0].topic.size(), 129U);
    mqtt::Subscribe packet;
    packet.packet_id = 9;
    for (int i = 0; i < 100; ++i) {
        packet.subscriptions.emplace_back().filter = "#";
    }
    device.packet(packet);
    ASSERT_EQ(device.denials.size(), 4U);
    EXPECT_EQ(device.denials[0].cause, Cause::kSubscribeDenied);
    EXPECT_EQ(device.denials[0].matched, "down/#");
}

TEST_P(PermissionsEachVersion, APublishThatFindsTheHubFullIsReported) {
    device.publish("up/d1", 1, 4);
    device.answer(ResultCode::kQuotaExceeded);
    ASSERT_EQ(device.denials.size(), 1U);
    EXPECT_EQ(device.denials[0].cause, Cause::kNotStored);
}

// Of a subscription that an earlier connection made, or that was permitted then.
TEST_P(PermissionsEachVersion, ADeliveryThatIsDeniedIsDoneWith) {
    device.deliver("up/d1", 1, 41);
    device.deliver("down/x", 1, 42);
    EXPECT_EQ(device.take<mqtt::Publish>().topic, "down/x");
    EXPECT_THAT(device.take_acknowledged(), ElementsAre(41U));
    EXPECT_EQ(device.counters.denied.deliveries, 1U);
}

INSTANTIATE_TEST_SUITE_P(Each, PermissionsEachVersion, testing::ValuesIn(kVersions),
                         [](const auto& each) { return version_name(each); });

TEST(Permissions, IgnoredWhere311IsToGoOn) {
    Limits limits;
    limits.close_denied = false;
    Device device(limits);
    device.session.admit(admission());
    device.online(Version::k311);
    device.publish("up/d2", 1, 4);
    EXPECT_EQ(device.take<mqtt::Puback>().packet_id, 4);
    device.publish("up/d2", 2, 5);
    EXPECT_EQ(device.take<mqtt::Pubrec>().packet_id, 5);
    device.publish("$SYS/x", 1, 6);
    EXPECT_EQ(device.take<mqtt::Puback>().packet_id, 6);
    EXPECT_TRUE(device.quiet());
    EXPECT_EQ(device.counters.publishes_refused, 3U);
    EXPECT_TRUE(device.balanced());
}

TEST(Permissions, TheWillIsCheckedAtConnect) {
    Device device;
    device.session.admit(admission());
    mqtt::Connect packet;
    packet.version = Version::k5;
    packet.client_id = "thermo/d1";
    packet.will.emplace().topic = "up/d2";
    device.connect(packet);
    EXPECT_EQ(device.take<mqtt::Connack>().reason_code, ReasonCode::kNotAuthorized);
    EXPECT_TRUE(device.asked.empty());
}

// Asks nothing; its client is in, or not, at once.
class AtOnce final : public AuthMethods {
public:
    [[nodiscard]] std::unique_ptr<AuthExchange> begin(std::string_view) const override {
        class Exchange final : public AuthExchange {
            Step next(std::string_view) override { return {Outcome::kSuccess, {}, {}}; }
        };
        return std::make_unique<Exchange>();
    }
};

TEST(Permissions, TheWillIsCheckedBehindTheProof) {
    for (const char* topic : {"up/d1", "up/d2"}) {
        Device device;
        LoginGrant one = admission();
        one.enhanced_auth_methods = std::make_unique<AtOnce>();
        device.session.admit(std::move(one));
        mqtt::Connect packet;
        packet.version = Version::k5;
        packet.client_id = "thermo/d1";
        packet.properties.authentication_method = "ASK";
        packet.will.emplace().topic = topic;
        device.connect(packet);
        if (topic == std::string_view("up/d1")) {
            EXPECT_EQ(device.asked.front().as<Open>().will->topic, topic);
        } else {
            EXPECT_EQ(device.take<mqtt::Connack>().reason_code, ReasonCode::kNotAuthorized);
            EXPECT_TRUE(device.quiet());
        }
    }
}

TEST(Permissions, AWillThatIsForbiddenLaterIsDropped) {
    Device device;
    device.session.admit(admission());
    mqtt::Connect packet;
    packet.version = Version::k5;
    packet.client_id = "thermo/d1";
    packet.will.emplace().topic = "up/d1";
    device.connect(packet);
    device.answer_open({device.epoch, 0, false});
    device.take<mqtt::Connack>();
    device.policy(policy("up/#", "down/#"));
    EXPECT_TRUE(device.quiet());
    device.policy(policy("other", "down/#"));
    EXPECT_EQ(device.take<mqtt::Disconnect>().reason_code, ReasonCode::kNotAuthorized);
    ASSERT_EQ(device.asked.size(), 1U);
    EXPECT_EQ(device.asked.front().as<Close>().reason, CloseReason::kNormal);
}

// What the core sends it from then on would be lost to the others.
TEST(Permissions, AMemberThatMayNotBeOneLeavesTheGroup) {
    Device device;
    device.session.admit(admission());
    device.online(Version::k5);
    const auto subscribe = [&](std::string_view filter) {
        mqtt::Subscribe packet;
        packet.packet_id = 9;
        packet.subscriptions.emplace_back().filter = filter;
        device.packet(packet);
        device.answer(ResultCode::kOk, std::string_view("\0", 1));
        device.take<mqtt::Suback>();
    };
    subscribe("$share/g/down/a");
    subscribe("$share/g/down/b");
    subscribe("$share/g/down/c");
    mqtt::Unsubscribe packet;
    packet.packet_id = 10;
    packet.filters = {"$share/g/down/c"};
    device.packet(packet);
    device.answer(ResultCode::kOk, std::string_view("\0", 1));
    device.take<mqtt::Unsuback>();
    device.policy(policy("up/d1", "down/+"));
    EXPECT_TRUE(device.quiet());
    device.policy(policy("up/d1", "down/b"));
    EXPECT_EQ(device.take<mqtt::Disconnect>().reason_code, ReasonCode::kNotAuthorized);
    ASSERT_EQ(device.asked.size(), 2U);
    EXPECT_THAT(device.asked[0].as<Unsubscribe>().filters, ElementsAre("$share/g/down/a"));
    EXPECT_EQ(device.asked[1].as<Close>().reason, CloseReason::kLost);
    device.answer(ResultCode::kOk, std::string_view("\0", 1));
    device.answer();
    EXPECT_TRUE(device.session.finished());
}

// It joined in an earlier connection, and lost the right while it was away.
TEST(Permissions, AMemberThatComesBackWithoutTheRightLeavesTheGroup) {
    Device device;
    device.session.admit(admission());
    mqtt::ConnectProperties properties;
    properties.session_expiry_interval_s = 100;
    device.online(Version::k5, properties, false);
    mqtt::Subscribe packet;
    packet.packet_id = 9;
    packet.subscriptions.emplace_back().filter = "$share/g/other";
    device.packet(packet);
    EXPECT_THAT(device.take<mqtt::Suback>().reason_codes, ElementsAre(ReasonCode::kNotAuthorized));
    ASSERT_EQ(device.asked.size(), 1U);
    EXPECT_THAT(device.asked[0].as<Unsubscribe>().filters, ElementsAre("$share/g/other"));
    device.answer(ResultCode::kOk, std::string_view("\0", 1));
    EXPECT_TRUE(device.quiet()) << "it did not ask";
}

TEST(Permissions, ASessionMayHaveToEndWithItsConnection) {
    Device device;
    LoginGrant one = admission();
    one.forces_zero_session_expiry = true;
    device.session.admit(std::move(one));
    mqtt::Connect packet;
    packet.version = Version::k5;
    packet.client_id = "thermo/d1/2";
    packet.properties.session_expiry_interval_s = 100;
    device.connect(packet);
    EXPECT_EQ(device.asked.front().as<Open>().session_expiry_interval_s, 0U);
    device.answer_open({device.epoch, 0, false});
    EXPECT_EQ(device.take<mqtt::Connack>().properties.session_expiry_interval_s, 0U);
}

TEST(Permissions, AnAdmissionMayNameTheSession) {
    Device device;
    LoginGrant renamed = admission();
    renamed.client_id = "thermo/d1";
    device.session.admit(std::move(renamed));
    mqtt::Connect packet;
    packet.version = Version::k5;
    packet.client_id = "x|timestamp=1|";
    device.connect(packet);
    ASSERT_EQ(device.asked.size(), 1U);
    EXPECT_EQ(device.asked.front().as<Open>().client_id, "thermo/d1");
}

TEST(Permissions, AChangeHoldsFromTheNextPacketOn) {
    Device device;
    device.session.admit(admission());
    device.online(Version::k5);
    Effects effects;
    device.session.on_policy(policy("other", "$queue/jobs"), effects);
    EXPECT_EQ(effects.end, End::kNone);
    device.publish("up/d1", 1, 4);
    EXPECT_EQ(device.take<mqtt::Puback>().reason_code, ReasonCode::kNotAuthorized);
    mqtt::Subscribe packet;
    packet.packet_id = 9;
    packet.subscriptions.emplace_back().filter = "$queue/jobs";
    packet.subscriptions.back().qos = 1;
    device.packet(packet);
    device.take<mqtt::Suback>();
    ASSERT_EQ(device.session.queues().size(), 1U);
    device.session.on_policy(policy("other", "elsewhere"), effects);
    EXPECT_TRUE(effects.queues.changed);
    EXPECT_TRUE(device.session.queues().empty());
    // One that needs what this client does not have.
    const std::vector<auth::Permission> deny = {
        {false, true, true, 0b111, std::nullopt, {"u/${username}"}}};
    const auth::Policy::List lists[] = {deny};
    device.session.on_policy(auth::Policy::compile(lists), effects);
    EXPECT_EQ(effects.end, End::kFlush);
}

class PermissionsHeld : public testing::Test {
protected:
    void SetUp() override {
        device.session.admit(admission());
        change("down/#");
        mqtt::ConnectProperties properties;
        properties.receive_maximum = 1;
        device.online(Version::k5, properties);
    }
    void change(std::string subscribe) {
        Effects effects;
        device.session.on_policy(policy("up/${device}", std::move(subscribe)), effects);
    }
    void subscribe(std::string_view filter) {
        mqtt::Subscribe packet;
        packet.packet_id = 9;
        packet.subscriptions.emplace_back().filter = filter;
        packet.subscriptions.back().qos = 1;
        device.packet(packet);
        EXPECT_EQ(device.take<mqtt::Suback>().reason_codes[0], ReasonCode::kGrantedQos1);
    }
    void queue_message(std::uint64_t n) {
        const std::string body = make_body({}, "x");
        QueueMessage message;
        message.n = n;
        message.body = body;
        device.queue_message("jobs", GroupId{3}, message);
    }
    void puback() { device.packet(mqtt::Puback{device.take<mqtt::Publish>().packet_id, {}, {}}); }
    Device device;
};

TEST_F(PermissionsHeld, WhatWaitsIsDroppedAndCounted) {
    for (const char* topic : {"down/1", "down/2", "down/3", "other"}) {
        if (topic == std::string_view("other")) {
            change("other");
        }
        device.deliver(topic, 1);
    }
    puback();
    EXPECT_EQ(device.take<mqtt::Publish>().topic, "other");
    EXPECT_EQ(device.counters.denied.deliveries, 2U);
    EXPECT_TRUE(device.take_acknowledged().empty()) << "the core has no number for these";
    EXPECT_TRUE(device.quiet());
}

TEST_F(PermissionsHeld, ANarrowerQosHoldsForWhatWasSubscribed) {
    const std::vector<auth::Permission> only_0 = {
        {true, false, true, 0b001, std::nullopt, {"down/#"}}};
    const auth::Policy::List lists[] = {only_0};
    Effects effects;
    device.session.on_policy(auth::Policy::compile(lists), effects);
    device.deliver("down/1", 1);
    device.deliver("down/2", 0);
    EXPECT_EQ(device.take<mqtt::Publish>().topic, "down/2");
    EXPECT_EQ(device.counters.denied.deliveries, 1U);
}

TEST_F(PermissionsHeld, QueueMessagesGoBack) {
    change("$queue/jobs");
    subscribe("$queue/jobs");
    queue_message(1);
    queue_message(2);  // waits
    change("down/#");
    device.deliver("down/1", 1);  // and so does this
    puback();
    EXPECT_EQ(device.take<mqtt::Publish>().topic, "down/1");
    ASSERT_EQ(device.queue_done.size(), 1U) << "only what the client has";
    EXPECT_EQ(device.queue_done[0].receipt.n, 1U);
}

TEST(Permissions, CredentialsEnd) {
    Device device;
    device.session.admit(admission(device.now + 30'000));
    device.online(Version::k5);
    device.advance(29'000);
    EXPECT_TRUE(device.sent.empty());
    device.advance(1'000);
    EXPECT_EQ(device.take<mqtt::Disconnect>().reason_code, ReasonCode::kNotAuthorized);
    EXPECT_EQ(device.counters.denied.credentials_expired, 1U);
}

TEST(Permissions, CredentialsEndWhileAClientIsHeldBack) {
    Device device;
    LoginGrant slow = admission(device.now + 2'000);
    slow.publish_bytes_rate_max = 10;
    device.session.admit(std::move(slow));
    device.online(Version::k5);
    device.publish("up/d1", 0, 0, std::string(1'000, 'x'));  // paid for after 100 s
    ASSERT_FALSE(device.session.takes_packets());
    EXPECT_EQ(device.session.deadline(), device.now + 2'000);
    device.advance(2'000);
    EXPECT_EQ(device.take<mqtt::Disconnect>().reason_code, ReasonCode::kNotAuthorized);
    EXPECT_EQ(device.counters.denied.credentials_expired, 1U);
}

TEST(Permissions, ADevicesOwnRateHoldsItBack) {
    Device device;
    LoginGrant slow = admission();
    slow.publish_rate_max = 2;
    device.session.admit(std::move(slow));
    device.online(Version::k5);
    for (std::uint16_t id = 1; id <= 4; ++id) {
        device.publish("up/d1", 1, id);
    }
    EXPECT_EQ(device.counters.limits.publish_rate, 1U);
    EXPECT_FALSE(device.session.takes_packets());
}

}  // namespace
}  // namespace causeway::session::test
