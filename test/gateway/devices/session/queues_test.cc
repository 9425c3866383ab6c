// `$queue/NAME`: a client that consumes an operator queue, from SUBSCRIBE to PUBACK.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <random>

#include "core/message/body.h"
#include "core/queue/attributes.h"
#include "test/gateway/devices/session/device.h"

namespace causeway::session::test {
namespace {

using mqtt::ReasonCode;
using mqtt::Version;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr GroupId kSet{3};

class QueuesEachVersion : public testing::TestWithParam<Version> {
protected:
    void SetUp() override { device.online(GetParam()); }
    [[nodiscard]] bool v5() const { return GetParam() == Version::k5; }
    static mqtt::Subscribe subscribe(std::initializer_list<std::string_view> filters,
                                     std::uint8_t qos = 1) {
        mqtt::Subscribe packet;
        packet.packet_id = 9;
        for (const std::string_view filter : filters) {
            packet.subscriptions.emplace_back().filter = filter;
            packet.subscriptions.back().qos = qos;
        }
        return packet;
    }
    std::vector<ReasonCode> codes() {
        const auto suback = device.take<mqtt::Suback>();
        return {suback.reason_codes.begin(), suback.reason_codes.end()};
    }
    [[nodiscard]] ReasonCode refused(ReasonCode code) const {
        return v5() ? code : ReasonCode::kUnspecifiedError;  // 3.1.1 has one code
    }
    void give(std::uint64_t n, std::string_view payload, std::string_view queue = "jobs") {
        const std::string body = make_body({}, payload);
        QueueMessage message;
        message.n = n;
        message.lease = 100 + n;
        message.sent_at = 5'000;
        message.receive_count = 1;
        message.topic = "plant/7";
        message.key = "k";
        message.body = body;
        device.queue_message(queue, kSet, message);
    }
    mqtt::Publish taken() { return device.take<mqtt::Publish>(); }
    std::vector<std::uint64_t> done() {
        std::vector<std::uint64_t> numbers;
        for (const QueueDelivery& one : std::exchange(device.queue_done, {})) {
            EXPECT_EQ(one.set, kSet);
            EXPECT_EQ(one.receipt.lease, 100 + one.receipt.n);
            EXPECT_EQ(one.queue, "jobs");
            numbers.push_back(one.receipt.n);
        }
        return numbers;
    }

    Device device;
};

TEST_P(QueuesEachVersion, IsAnsweredHereAndAcknowledgedByPuback) {
    device.packet(subscribe({"$queue/jobs"}));
    EXPECT_THAT(codes(), ElementsAre(ReasonCode::kGrantedQos1));
    EXPECT_TRUE(device.asked.empty());
    ASSERT_EQ(device.session.queues().size(), 1U);
    EXPECT_EQ(device.session.queues()[0].queue, "jobs");
    give(41, "first");
    give(42, "second");
    const auto first = taken();
    EXPECT_EQ(first.topic, "$queue/jobs");
    EXPECT_EQ(first.qos, 1);
    EXPECT_EQ(first.payload, "first");
    if (v5()) {
        std::map<std::string, std::string> properties;
        for (const auto& [name, value] : first.properties.forward.user_properties) {
            properties.emplace(name, value);
        }
        EXPECT_EQ(properties, (std::map<std::string, std::string>{{"topic", "plant/7"},
                                                                  {"key", "k"},
                                                                  {"receive_count", "1"},
                                                                  {"sent_at_ms", "5000"}}));
    }
    const std::uint16_t first_id = first.packet_id;
    const std::uint16_t second_id = taken().packet_id;
    EXPECT_NE(first_id, second_id);
    EXPECT_THAT(done(), IsEmpty());
    device.packet(mqtt::Puback{second_id, ReasonCode::kSuccess, {}});
    EXPECT_THAT(done(), ElementsAre(42));
    device.packet(mqtt::Puback{first_id, ReasonCode::kSuccess, {}});
    device.packet(mqtt::Puback{first_id, ReasonCode::kSuccess, {}});
    EXPECT_THAT(done(), ElementsAre(41));
    EXPECT_THAT(device.take_acknowledged(), IsEmpty()) << "no inbox is concerned";
}

TEST_P(QueuesEachVersion, AtQoS0WhatIsSentIsDone) {
    device.packet(subscribe({"$queue/jobs"}, 0));
    EXPECT_THAT(codes(), ElementsAre(refused(ReasonCode::kImplementationSpecificError)));
    EXPECT_THAT(device.session.queues(), IsEmpty());
    device.limits.cluster.allows_qos0 = [](std::string_view queue) { return queue == "jobs"; };
    device.packet(subscribe({"$queue/jobs"}, 0));
    EXPECT_THAT(codes(), ElementsAre(ReasonCode::kSuccess));
    give(41, "x");
    EXPECT_EQ(taken().qos, 0);
    EXPECT_THAT(done(), ElementsAre(41));
}

TEST_P(QueuesEachVersion, MixedWithOtherFilters) {
    device.packet(subscribe({"a/#", "$queue/jobs", "$queue/", "$queue/a/b", "$queue/+", "b"}, 2));
    ASSERT_EQ(device.asked.size(), 1U);
    EXPECT_EQ(device.asked.front().as<Subscribe>().filters.size(), 2U);
    device.answer(ResultCode::kOk, "\x02\x01");
    EXPECT_THAT(codes(),
                ElementsAre(ReasonCode::kGrantedQos2, ReasonCode::kGrantedQos1,
                            refused(ReasonCode::kTopicFilterInvalid),
                            refused(ReasonCode::kTopicFilterInvalid),
                            refused(ReasonCode::kTopicFilterInvalid), ReasonCode::kGrantedQos1));
    mqtt::Unsubscribe packet;
    packet.packet_id = 10;
    packet.filters = {"$queue/jobs", "a/#", "$queue/other"};
    device.packet(packet);
    ASSERT_EQ(device.asked.front().as<Unsubscribe>().filters.size(), 1U);
    device.answer(ResultCode::kOk, std::string_view("\0", 1));
    const auto unsuback = device.take<mqtt::Unsuback>();
    if (v5()) {
        EXPECT_THAT(unsuback.reason_codes, ElementsAre(ReasonCode::kSuccess, ReasonCode::kSuccess,
                                                       ReasonCode::kNoSubscriptionExisted));
    }
    EXPECT_TRUE(device.session.queues().empty());
    give(41, "late");
    EXPECT_TRUE(device.sent.empty());
    EXPECT_EQ(device.queue_returned.size(), 1U);
}

TEST_P(QueuesEachVersion, NoMoreThanTheClientTakes) {
    Limits limits;
    limits.inflight_max = 3;
    Device narrow(limits);
    narrow.online(GetParam());
    EXPECT_EQ(narrow.session.queue_room(), 0U) << "it consumes nothing";
    narrow.packet(subscribe({"$queue/jobs"}));
    narrow.take<mqtt::Suback>();
    EXPECT_EQ(narrow.session.queue_room(), 3U);
    narrow.deliver("other", 1);
    const std::uint16_t other = narrow.take<mqtt::Publish>().packet_id;
    EXPECT_EQ(narrow.session.queue_room(), 2U);
    // Leased for two while another delivery takes a place: one waits.
    narrow.deliver("other", 1);
    narrow.take<mqtt::Publish>();
    QueueMessage message;
    const std::string body = make_body({}, "x");
    message.body = body;
    for (message.n = 1; message.n <= 2; ++message.n) {
        narrow.queue_message("jobs", kSet, message);
    }
    narrow.take<mqtt::Publish>();
    EXPECT_TRUE(narrow.sent.empty());
    EXPECT_EQ(narrow.session.queue_room(), 0U);
    narrow.packet(mqtt::Puback{other, ReasonCode::kSuccess, {}});
    const std::uint16_t waited = narrow.take<mqtt::Publish>().packet_id;
    narrow.packet(mqtt::Puback{waited, ReasonCode::kSuccess, {}});
    ASSERT_EQ(narrow.queue_done.size(), 1U);
    EXPECT_EQ(narrow.queue_done[0].receipt.n, 2U);
    EXPECT_TRUE(narrow.queue_room_told);
}

INSTANTIATE_TEST_SUITE_P(Versions, QueuesEachVersion, testing::Values(Version::k311, Version::k5),
                         [](const auto& item) {
                             return item.param == Version::k5 ? "v5" : "v311";
                         });

// 5.0 alone can say that it could not do with a message.
TEST(Queues, ARefusedMessageReturnsToItsQueue) {
    Device device;
    device.online(Version::k5);
    mqtt::Subscribe packet;
    packet.packet_id = 9;
    packet.subscriptions.emplace_back().filter = "$queue/jobs";
    packet.subscriptions.back().qos = 1;
    packet.properties.subscription_identifier = 5;
    device.packet(packet);
    device.take<mqtt::Suback>();
    QueueMessage message;
    message.n = 41;
    const std::string body = make_body({}, "x");
    message.body = body;
    device.queue_message("jobs", kSet, message);
    const auto publish = device.take<mqtt::Publish>();
    EXPECT_THAT(publish.properties.subscription_identifiers, ElementsAre(5U));
    device.packet(mqtt::Puback{publish.packet_id, ReasonCode::kUnspecifiedError, {}});
    EXPECT_TRUE(device.queue_done.empty());
    EXPECT_EQ(device.session.queue_room(), 64U);
}

// [MQTT-3.1.2-29] [MQTT-3.9.2-1]
TEST(Queues, TheReasonIsLeftOutForWhoCannotTakeIt) {
    for (const int which : {0, 1, 2}) {
        Device device;
        mqtt::ConnectProperties properties;
        properties.session_expiry_interval_s = 60;
        properties.request_problem_information = which != 1;
        if (which == 2) {
            properties.maximum_packet_size = 60;
        }
        device.online(Version::k5, properties);
        mqtt::Subscribe packet;
        packet.packet_id = 9;
        packet.subscriptions.emplace_back().filter = "$queue/jobs";
        device.packet(packet);
        EXPECT_EQ(device.take<mqtt::Suback>().properties.reason_string.has_value(), which == 0);
        EXPECT_EQ(device.end, End::kNone);
    }
}

class QueuesByQos : public testing::TestWithParam<int> {};

TEST_P(QueuesByQos, AMessageTooLargeForTheClientReturnsToItsQueue) {
    Device device;
    device.limits.cluster.allows_qos0 = [](std::string_view) { return true; };
    mqtt::ConnectProperties properties;
    properties.maximum_packet_size = 100;
    device.online(Version::k5, properties);
    mqtt::Subscribe packet;
    packet.packet_id = 9;
    packet.subscriptions.emplace_back().filter = "$queue/jobs";
    packet.subscriptions.back().qos = static_cast<std::uint8_t>(GetParam());
    device.packet(packet);
    device.take<mqtt::Suback>();
    QueueMessage message;
    const std::string body = make_body({}, std::string(200, 'x'));
    message.body = body;
    device.queue_message("jobs", kSet, message);
    EXPECT_TRUE(device.sent.empty());
    EXPECT_TRUE(device.queue_done.empty());
    EXPECT_EQ(device.counters.deliveries_dropped_too_large, 1U);
}

INSTANTIATE_TEST_SUITE_P(Qos, QueuesByQos, testing::Values(0, 1));

// The answer to OPEN has the queues of the session.
class KeptQueues : public testing::Test {
protected:
    static SessionQueues jobs(std::uint64_t first = 1, std::uint64_t last = 0) {
        return {{{"jobs", 7, 1}}, first, last};
    }
    static std::shared_ptr<const auth::Policy> only(std::string filter) {
        const std::vector<auth::Permission> rules = {
            {true, false, true, 0b111, std::nullopt, {std::move(filter)}}};
        const auth::Policy::List lists[] = {rules};
        return auth::Policy::compile(lists);
    }
    void open(const SessionQueues& kept, std::uint16_t receive_maximum = 100, bool lasts = true) {
        mqtt::Connect connect;
        connect.version = Version::k5;
        connect.client_id = "dev";
        connect.properties.receive_maximum = receive_maximum;
        device.connect(connect);
        std::string detail;
        encode(OpenAnswer{device.epoch, 0, lasts}, detail);
        answer(detail, kept);
        device.take<mqtt::Connack>();
    }
    void answer(std::string detail, const SessionQueues& kept) {
        encode(kept, detail);
        device.answer(ResultCode::kOk, detail);
    }
    void subscribe(std::string_view filter) {
        mqtt::Subscribe packet;
        packet.packet_id = 9;
        packet.subscriptions.emplace_back().filter = filter;
        packet.subscriptions.back().qos = 2;
        device.packet(packet);
    }
    void give() {
        ++leased.message.n;
        leased.message.body = body;
        device.queue_message(leased);
    }
    std::uint16_t sent_id() { return device.take<mqtt::Publish>().packet_id; }
    void puback(std::uint16_t id) { device.packet(mqtt::Puback{id, {}, {}}); }

    Device device;
    std::string body = make_body({}, "x");
    LeasedMessage leased{"jobs", kSet, {}};
};

TEST_F(KeptQueues, AreConsumedOnlyWhenTheCoreHasThem) {
    open({});
    subscribe("$queue/jobs");
    answer("\x97", {});
    EXPECT_THAT(device.take<mqtt::Suback>().reason_codes, ElementsAre(ReasonCode::kQuotaExceeded));
    subscribe("$queue/jobs");
    EXPECT_EQ(device.asked.front().as<Subscribe>().filters[0].qos, 1);
    EXPECT_EQ(device.session.queue_room(), 0U);
    answer("\1", jobs(1, 65'534));
    EXPECT_THAT(device.take<mqtt::Suback>().reason_codes, ElementsAre(ReasonCode::kGrantedQos1));
    give();
    EXPECT_EQ(sent_id(), 65'535) << "the only one that the inbox leaves";
}

TEST_F(KeptQueues, AnUnsubscribeBeatsALateSuback) {
    open({});
    subscribe("$queue/jobs");
    mqtt::Unsubscribe packet;
    packet.packet_id = 10;
    packet.filters = {"$queue/jobs"};
    device.packet(packet);
    ASSERT_EQ(device.asked.size(), 2U);
    std::swap(device.asked[0], device.asked[1]);
    device.answer(ResultCode::kOk, std::string_view("\0", 1));
    answer("\1", jobs());
    EXPECT_TRUE(device.session.queues().empty());
}

TEST_F(KeptQueues, RestWithoutThePermission) {
    LoginGrant admission;
    admission.access = auth::Access::bind(only("#"), auth::Subject{"p/d", "p/d", "", ""});
    device.session.admit(std::move(admission));
    open(jobs());
    EXPECT_TRUE(device.session.queues().empty());
    device.policy(only("$queue/jobs"));
    give();
    EXPECT_THAT(device.take<mqtt::Publish>().properties.subscription_identifiers, ElementsAre(7U));
    device.policy(only("#"));
    EXPECT_TRUE(device.session.queues().empty());
}

TEST_F(KeptQueues, ACleanSessionMayShareASubscriptionToo) {
    open({}, 100, false);
    subscribe("$queue/jobs");
    device.take<mqtt::Suback>();
    give();
    const std::uint16_t of_queue = sent_id();
    subscribe("$share/g/t");
    device.answer(ResultCode::kOk, "\2");
    device.take<mqtt::Suback>();
    device.deliver("t", 1, 1);
    puback(sent_id());
    EXPECT_THAT(device.take_acknowledged(), ElementsAre(1));
    EXPECT_TRUE(device.queue_done.empty());
    puback(of_queue);
    EXPECT_EQ(device.queue_done.size(), 1U);
}

// Their PUBLISH or PUBREL may come at any time, or wait behind a smaller Receive Maximum.
TEST_F(KeptQueues, LeaveTheIdsOfTheLastConnectionAlone) {
    open(jobs(101, 65'535 + 96));
    ASSERT_EQ(device.session.queue_room(), 2U);
    for (int i = 0; i < 3; ++i) {
        give();
    }
    EXPECT_THAT((std::vector{sent_id(), sent_id()}), testing::UnorderedElementsAre(98, 99));
    EXPECT_EQ(device.queue_returned.size(), 1U);
    device.release(101);
    device.deliver("t", 1, 65'535 + 96);
    EXPECT_EQ(device.session.queue_room(), 0U);
    device.packet(mqtt::Pubcomp{101, {}, {}});
    EXPECT_EQ(device.session.queue_room(), 64U);
}

TEST_F(KeptQueues, TheInboxWaitsInOrderForAnIdThatAQueueMessageHas) {
    open(jobs());
    give();
    const std::uint16_t id = sent_id();
    device.deliver("t", 2, 65'535 + id);
    device.deliver("t", 1, 65'536 + id);
    EXPECT_TRUE(device.sent.empty());
    puback(id);
    EXPECT_EQ(sent_id(), id);
    EXPECT_EQ(sent_id(), id + 1);
    EXPECT_THAT(device.take_acknowledged(), IsEmpty());
}

TEST_F(KeptQueues, WhatExpiresBehindAQueueMessageLeavesTheInboxUnlessItWasSentBefore) {
    open(jobs(), 2);
    give();
    give();
    Delivery delivery;
    delivery.epoch = device.epoch;
    delivery.qos = 2;
    for (delivery.n = 1; delivery.n <= 2; ++delivery.n) {
        delivery.dup = delivery.n == 1;
        device.deliver(delivery, message_of("t", "x", {}, device.set_now + 10));
    }
    device.advance(20);
    puback(sent_id());
    puback(sent_id());
    EXPECT_EQ(sent_id(), 1);
    EXPECT_THAT(device.take_acknowledged(), ElementsAre(2));
}

// The numbers leap, as behind evictions, and aim at ids that are in use.
TEST_F(KeptQueues, NoIdIsUsedTwiceAndTheReceiveMaximumHolds) {
    constexpr std::size_t kWindow = 5;
    open(jobs(), kWindow);
    std::mt19937 random(1);
    std::vector<std::uint16_t> at_client;
    std::vector<std::uint64_t> in_flight;
    std::uint64_t n = 0;
    for (int step = 0; step < 4'000 || !at_client.empty(); ++step) {
        const auto what = step < 4'000 ? random() % 4 : 3;
        const std::uint16_t some = at_client.empty() ? 1 : at_client[random() % at_client.size()];
        const std::uint64_t next =
            n + 1 + (random() % 3 == 0 ? (some + 65'535 - packet_id_of(n + 1)) % 65'535 : 0);
        if (what == 0 && device.session.queue_room() != 0) {
            give();
        } else if (what == 1 && in_flight.size() < kWindow &&
                   (in_flight.empty() || next - in_flight[0] < 65'535)) {
            in_flight.push_back(n = next);
            device.deliver("t", 1, n);
        } else if (what >= 2 && std::erase(at_client, some) != 0) {
            puback(some);
        }
        while (!device.sent.empty()) {
            const std::uint16_t id = sent_id();
            ASSERT_EQ(std::count(at_client.begin(), at_client.end(), id), 0) << step;
            at_client.push_back(id);
        }
        ASSERT_LE(at_client.size(), kWindow) << step;
        for (const std::uint64_t done : device.take_acknowledged()) {
            ASSERT_EQ(std::erase(in_flight, done), 1U) << step;
        }
    }
    EXPECT_THAT(in_flight, IsEmpty());
    EXPECT_EQ(device.queue_done.size(), leased.message.n);
    EXPECT_GT(leased.message.n, 300U);
    EXPECT_GT(n, 10 * 65'535U);
}

TEST_F(KeptQueues, WhatIsSentOrWaitsGoesBackAtTheEnd) {
    open(jobs(), 1);
    give();
    give();
    device.packet(mqtt::Pubrec{sent_id(), {}, {}});
    EXPECT_EQ(device.take<mqtt::Disconnect>().reason_code, ReasonCode::kProtocolError);
    give();
    EXPECT_EQ(device.queue_returned.size(), 3U);
    EXPECT_TRUE(device.queue_done.empty());
}

TEST_F(KeptQueues, AClientStandsBackWhileItsUnansweredMessageReturns) {
    open(jobs());
    leased.lease_ends_at = 50'000;
    give();
    EXPECT_FALSE(device.session.stands_back("jobs", 49'000));
    EXPECT_TRUE(device.session.stands_back("jobs", 50'000));
    EXPECT_FALSE(device.session.stands_back("other", 50'000));
    EXPECT_FALSE(device.session.stands_back("jobs", 53'000)) << "there may be nobody else";
    puback(sent_id());
    EXPECT_FALSE(device.session.stands_back("jobs", 50'000));
}

TEST_F(KeptQueues, TagsAndAttributesAreUserProperties) {
    open(jobs());
    const std::string too_long(70'000, 'x');
    std::string attributes;
    mq::append(mq::Attribute{"text", "String", "a\nb"}, attributes);
    mq::append(mq::Attribute{"long", "String", too_long}, attributes);
    mq::append(mq::Attribute{"bytes", "Binary.gz", "\xff"}, attributes);
    mq::append(mq::Attribute{"clientid", "String", "another"}, attributes);
    mq::append(mq::Attribute{"AWS.TraceHeader", "String", "x"}, attributes);
    leased.attributes = attributes;
    leased.message.tags = "\2eu\3new";
    leased.message.key = std::string_view("\0", 1);
    give();
    const mqtt::UserProperties expected{{"text", "a b"},        {"bytes", "/w=="},
                                        {"receive_count", "0"}, {"sent_at_ms", "0"},
                                        {"tag", "eu"},          {"tag", "new"}};
    EXPECT_TRUE(device.take<mqtt::Publish>().properties.forward.user_properties == expected);
}

}  // namespace
}  // namespace causeway::session::test
