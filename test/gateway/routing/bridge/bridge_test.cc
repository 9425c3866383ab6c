// The machines of a bridge, with a wire and a core that only note what they are given.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "gateway/devices/mqtt/encode.h"
#include "gateway/routing/bridge/connection.h"
#include "gateway/routing/bridge/discard_watch.h"
#include "gateway/routing/bridge/flight.h"
#include "gateway/routing/bridge/intake.h"
#include "gateway/routing/bridge/subscriptions.h"

namespace causeway::bridge {
namespace {

using mqtt::ReasonCode;
using Lines = std::vector<std::string>;

class NotingWire final : public Wire {
public:
    void send(const mqtt::Packet& packet) override {
        if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
            last_id = publish->packet_id;
            expiry_s = publish->properties.message_expiry_interval_s.value_or(0);
            lines_.push_back(std::string(publish->payload) + "@" + std::to_string(publish->qos));
        } else if (const auto* puback = std::get_if<mqtt::Puback>(&packet)) {
            lines_.push_back("PUBACK " + std::to_string(puback->packet_id));
        } else if (const auto* wanted = std::get_if<mqtt::Subscribe>(&packet)) {
            identifiers.push_back(wanted->properties.subscription_identifier.value_or(0));
            lines_.push_back("+" + std::string(wanted->subscriptions[0].filter));
        } else if (const auto* unwanted = std::get_if<mqtt::Unsubscribe>(&packet)) {
            lines_.push_back("-" + std::string(unwanted->filters[0]));
        } else {
            lines_.emplace_back(mqtt::name(mqtt::type_of(packet)));
        }
    }
    std::uint64_t ping() override {
        lines_.emplace_back("PINGREQ");
        return ++pings;
    }
    Lines sent() { return std::exchange(lines_, {}); }

    std::vector<std::uint32_t> identifiers;
    std::uint16_t last_id = 0;
    std::uint32_t expiry_s = 0;
    std::uint64_t pings = 0;

private:
    Lines lines_;
};

TEST(Subscribing, ACoveredFilterIsUsedOnlyWhileItsCoverIsRefused) {
    NotingWire wire;
    Subscriptions subscriptions(std::vector<rules::TopicWay>{
        {"", "a/b", "", "a/b"}, {"", "a/+", "", "a/+"}, {"", "a/#", "", "a/#"}});
    const auto answer = [&](std::uint16_t packet_id, ReasonCode code) {
        mqtt::Suback suback{.packet_id = packet_id};
        suback.reason_codes.push_back(code);
        subscriptions.take(suback, wire);
        return wire.sent();
    };
    subscriptions.ask(wire, {}, {});
    EXPECT_EQ(wire.sent(), Lines{"+a/#"});
    EXPECT_EQ(answer(3, ReasonCode::kNotAuthorized), (Lines{"+a/b", "+a/+"}));
    answer(1, ReasonCode{});
    answer(2, ReasonCode::kNotAuthorized);
    EXPECT_TRUE(subscriptions.answered() && subscriptions.refusal());
    subscriptions.ask(wire, {}, {});
    EXPECT_EQ(answer(3, ReasonCode{}), (Lines{"+a/#", "-a/b", "-a/+"}));
    EXPECT_FALSE(subscriptions.refusal());
}

TEST(Subscribing, OnlyTheCopyForAnotherSubscriptionIsPassedOver) {
    NotingWire wire;
    Subscriptions subscriptions(std::vector<rules::TopicWay>{
        {"", "a/+", "", "a/+"}, {"", "+/b", "", "+/b"}, {"", "c/d", "", "c/d"}});
    subscriptions.ask(wire, {.subscription_identifiers = true}, {});
    const std::uint32_t first = wire.identifiers.at(0);
    const std::uint32_t second = wire.identifiers.at(1);
    EXPECT_EQ(wire.identifiers.at(2), 0U);
    const auto further = [&](std::string_view payload, std::uint32_t identifier, std::uint8_t qos) {
        mqtt::Publish publish{.topic = "a/b", .qos = qos, .payload = payload};
        publish.properties.subscription_identifiers.push_back(identifier);
        return subscriptions.is_further_copy(publish);
    };
    EXPECT_FALSE(further("x", first, 1));
    EXPECT_TRUE(further("x", second, 1));
    EXPECT_FALSE(further("x", second, 1)) << "an equal message of its own";
    EXPECT_FALSE(further("y", first, 0));
    EXPECT_FALSE(further("y", second, 1)) << "the first copy was not durable";
    EXPECT_FALSE(further("y", 1, 1)) << "by a filter that is gone";
}

class Sending : public testing::Test {
protected:
    // Its topic is the first letter of its payload.
    void add(std::string_view payload, std::string_view qos) {
        records.push_back(
            {"id", 0, {}, payload, {{":topic", payload.substr(0, 1)}, {":qos", qos}}, {}});
    }
    Lines send(Flight& flight, std::uint64_t wall_ms = 0) {
        flight.send(wire, offer, wall_ms);
        return wire.sent();
    }
    // A letter for each: delivered, retry, permanent.
    static std::string outcomes(Flight& flight) {
        std::string letters;
        for (const auto& outcome : flight.outcomes(rules::to_retry("rest"))) {
            letters += std::string_view("drp").at(static_cast<std::size_t>(outcome.kind));
        }
        return letters;
    }

    std::vector<rules::Record> records;
    Terms terms;
    Offer offer;
    NotingWire wire;
};

TEST_F(Sending, KeepsToTheReceiveMaximumAndCountsQos0AfterARoundTrip) {
    add("a", "1");
    add("b", "0");
    add("c", "2");
    offer = {.receive_maximum = 1, .qos_max = 1};
    Flight flight(records, terms);
    EXPECT_EQ(send(flight), (Lines{"a@1", "b@0", "PINGREQ"}));
    flight.take(mqtt::Puback{.packet_id = 1}, wire);
    EXPECT_EQ(send(flight), Lines{"c@1"});
    flight.take(mqtt::Puback{.packet_id = 2}, wire);
    EXPECT_FALSE(flight.over());
    EXPECT_EQ(outcomes(flight), "drd");
    flight.take_pongs(1);
    EXPECT_TRUE(flight.over());
    EXPECT_EQ(outcomes(flight), "ddd");
}

TEST_F(Sending, NothingOfItsTopicPassesAMessageThatIsNotReleased) {
    add("a1", "2");
    add("b", "1");
    add("a2", "1");
    Flight flight(records, terms);
    EXPECT_EQ(send(flight), (Lines{"a1@2", "b@1"}));
    flight.take(mqtt::Pubrec{.packet_id = 1}, wire);
    EXPECT_EQ(send(flight), (Lines{"PUBREL", "a2@1"}));
    EXPECT_EQ(outcomes(flight), "rrr");
}

TEST_F(Sending, AQuotaIsRetriedWithWhatHasPassedItOnItsTopic) {
    for (const char* payload : {"x", "a1", "b", "a2", "c"}) {
        add(payload, "1");
    }
    offer.receive_maximum = 4;
    Flight flight(records, terms);
    send(flight);
    flight.take(mqtt::Puback{1, ReasonCode::kNotAuthorized}, wire);
    flight.take(mqtt::Puback{2, ReasonCode::kQuotaExceeded}, wire);
    flight.take(mqtt::Puback{.packet_id = 4}, wire);
    flight.take(mqtt::Puback{.packet_id = 3}, wire);
    flight.take(mqtt::Puback{.packet_id = 77}, wire);
    EXPECT_EQ(send(flight), Lines{});
    EXPECT_TRUE(flight.over());
    EXPECT_EQ(outcomes(flight), "prdrr");
}

TEST_F(Sending, OnlyTheMessageThatClosesConnectionsByItselfIsRefused) {
    for (const char* payload : {"a", "b", "c", "d"}) {
        add(payload, "1");
    }
    Flight flight(records, terms);
    send(flight);
    flight.closed("reset");
    EXPECT_EQ(send(flight), Lines{"a@1"});
    flight.closed("by chance");
    EXPECT_EQ(send(flight), Lines{"a@1"});
    flight.take(mqtt::Puback{.packet_id = wire.last_id}, wire);
    for (int strike = 0; strike < Flight::kStrikesMax; ++strike) {
        EXPECT_EQ(outcomes(flight), "drrr");
        EXPECT_EQ(send(flight), Lines{"b@1"});
        flight.closed("reset");
    }
    EXPECT_EQ(outcomes(flight), "dprr");
    EXPECT_EQ(send(flight), (Lines{"c@1", "d@1"}));
}

TEST_F(Sending, TheTimeInTheOutboxCountsTowardsExpiry) {
    add("a", "1");
    add("b", "1");
    records[0].properties.push_back({rules::kBridgedExpiry, "60"});
    records[1].properties.push_back({rules::kBridgedExpiry, "61"});
    Flight flight(records, terms);
    EXPECT_EQ(send(flight, 60'000), Lines{"b@1"});
    EXPECT_EQ(wire.expiry_s, 1U);
    EXPECT_EQ(outcomes(flight), "pr");
    EXPECT_TRUE(flight.outcomes({}).front().certain);
}

TEST_F(Sending, SilenceIsADiscardOnlyBehindAPongAndIfAnswersWereQuicker) {
    DiscardWatch watch;
    watch.begin(0);
    EXPECT_FALSE(watch.discards(wire, 0, 20'000));
    watch.begin(20'000);
    watch.answered(21'000);
    EXPECT_FALSE(watch.discards(wire, 0, 24'999));
    EXPECT_EQ(wire.sent(), Lines{});
    EXPECT_FALSE(watch.discards(wire, 0, 25'000));
    EXPECT_FALSE(watch.discards(wire, 0, 50'000));
    EXPECT_EQ(wire.sent(), Lines{"PINGREQ"});
    EXPECT_FALSE(watch.discards(wire, 1, 50'000));
    EXPECT_FALSE(watch.discards(wire, 1, 53'999));
    EXPECT_TRUE(watch.discards(wire, 1, 54'000));
}

class NotingCore final : public Submitter {
public:
    [[nodiscard]] GroupId home(std::string_view /*key*/) const override { return sets_[0]; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return sets_; }
    bool submit_to(GroupId /*set*/, std::string_view /*command*/, const CommandTag& tag) override {
        tokens.push_back(tag.token);
        return true;
    }
    bool withdraw(std::string_view /*key*/, const CommandTag& /*tag*/) override { return false; }
    void acknowledge(std::string_view /*id*/, const AckRange& /*range*/, bool /*urgent*/) override {
    }
    bool submit_unlogged(std::string_view /*key*/, const Publish& /*one*/) override { return true; }
    [[nodiscard]] bool has_room(GroupId /*set*/) const override { return room; }
    [[nodiscard]] bool available(GroupId /*set*/) const override { return true; }
    [[nodiscard]] bool all_available() const override { return true; }
    void flush() override {}

    std::vector<std::uint64_t> tokens;
    bool room = true;

private:
    std::vector<GroupId> sets_{GroupId(1)};
};

class Receiving : public testing::Test {
protected:
    using Tokens = std::vector<std::uint64_t>;

    // Its token is its packet id.
    void come(std::string_view topic, std::string_view payload = {}) {
        intake.take({.topic = topic, .packet_id = ++count, .qos = 1, .payload = payload}, 0);
    }
    Tokens step(MonoMs now = 0) {
        intake.step(&wire, now);
        return std::exchange(core.tokens, {});
    }

    NotingCore core;
    Here here{core};
    IntakeCounts counts;
    Intake intake{
        here,
        1,
        {{{"client_id", "c"}, {"host", "h"}, {"port", "1"}}, {}, {{"in", {{"#", "", ""}}}}},
        counts};
    NotingWire wire;
    std::uint16_t count = 0;
};

TEST_F(Receiving, AcknowledgesInOrderAndOnlyWhatIsDurable) {
    come("a");
    come("$SYS/a");
    come("b");
    EXPECT_EQ(step(), (Tokens{1, 3}));
    intake.on_result(3, ResultCode::kOk, 0);
    step();
    EXPECT_EQ(wire.sent(), Lines{});
    intake.on_result(1, ResultCode::kNoSubscribers, 0);
    step();
    EXPECT_EQ(wire.sent(), (Lines{"PUBACK 1", "PUBACK 2", "PUBACK 3"}));
    EXPECT_EQ(std::pair(counts.taken, counts.dropped), std::pair(2UL, 1UL));
}

TEST_F(Receiving, WhatFailsGoesAgainBeforeTheRestOfItsTopic) {
    for (const char* topic : {"a", "b", "a", "c"}) {
        come(topic);
    }
    step();
    intake.on_result(1, ResultCode::kQuotaExceeded, 0);
    intake.on_result(2, ResultCode::kOk, 0);
    intake.on_result(3, ResultCode::kOk, 0);
    intake.on_result(4, std::nullopt, 0);
    EXPECT_EQ(step(Intake::kPauseMs - 1), Tokens{});
    EXPECT_TRUE(intake.refused());
    EXPECT_EQ(wire.sent(), Lines{});
    for (const std::uint64_t token : {1U, 3U, 4U}) {
        EXPECT_EQ(step(Intake::kPauseMs), Tokens{token});
        intake.on_result(token, ResultCode::kOk, Intake::kPauseMs);
    }
    come("a");
    come("a");
    EXPECT_EQ(step(Intake::kCarefulMs), (Tokens{5, 6}));
    EXPECT_EQ(counts.taken, 4U);
}

TEST_F(Receiving, IsFullAtItsLimitsAndIgnoresResultsOfWhatItHasForgotten) {
    come("a");
    EXPECT_EQ(step(), Tokens{1});
    core.room = false;
    while (count < Intake::kMessagesMax) {
        ASSERT_FALSE(intake.full());
        come("a");
    }
    EXPECT_TRUE(intake.full());
    EXPECT_EQ(step(), Tokens{});
    intake.clear();
    come("a", std::string(Intake::kBytesMax, 'x'));
    intake.on_result(1, ResultCode::kOk, 0);
    step();
    EXPECT_TRUE(intake.full());
    EXPECT_EQ(wire.sent(), Lines{});
}

TEST(HeadOfPublish, IsKnownAsSoonAsItsPacketIdIsThere) {
    const std::string payload(300, 'x');
    std::string bytes;
    ASSERT_TRUE(mqtt::encode(
        mqtt::Publish{.topic = "\xff#", .packet_id = 258, .qos = 2, .payload = payload},
        mqtt::Version::k5, bytes));
    for (std::size_t size = 1; size <= bytes.size(); ++size) {
        const auto over = head_of_publish({bytes.data(), size});
        ASSERT_EQ(over.has_value(), size >= 9) << size;
        if (over) {
            EXPECT_EQ(std::tuple(over->size, over->head.topic, over->head.packet_id),
                      std::tuple(bytes.size(), "\xff#", 258));
        }
    }
    using namespace std::string_view_literals;
    for (const auto broken :
         {"\x32\xff\xff\xff\xff\x01"sv, "\x32\x03\0\5a"sv, "\x36\x04\0\0\0\1"sv}) {
        EXPECT_EQ(head_of_publish(broken).value_or(PassedOver{{}, 1}).size, 0U);
    }
}

}  // namespace
}  // namespace causeway::bridge
