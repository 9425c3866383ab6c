// A partner covers a set, and hands back what it has held. INV-cover-fence, INV-late-marked.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/message/cover.h"
#include "core/queue/attributes.h"
#include "test/core/state/queue/queue_app.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Action = CoverOrder::Action;

constexpr std::uint32_t kAway = 1;
constexpr std::uint32_t kPartner = 2;
constexpr std::uint32_t kThird = 3;

// An app at home in the covered set has subscribed to all, and `got` has what it was sent.
class CoversTest : public ::testing::TestWithParam<Rig::Mode> {
protected:
    CoversTest() {
        limits.level = kLevel;
        sets.limits(limits);
        const std::string app = sets.key_in(kAway, 1);
        sets.subscribe(app, sets.open(app, 1), "#");
        epoch = sets.open(device, 2);
        sets.pump();
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                for (const Delivery& delivery : stream.deliveries) {
                    const BodyView body = parse_body(stream.messages[delivery.message].body.view());
                    const bool late = body.properties.find(kLateProperty) != std::string::npos;
                    got.push_back(std::string(body.payload) + (late ? " late" : ""));
                }
            }
        };
    }

    CoverNumber ask(Action action, std::uint32_t partner = kPartner) {
        return ByteReader(sets.run(partner, CoverOrder{action, GroupId(kAway)}).detail).varint();
    }
    void begin() {
        sets.pass_ms(3'000);
        cover = ask(Action::kBegin);
    }
    ResultCode hold(std::string_view payload, Publish command = {}) {
        const std::string body = make_body({}, payload);
        command.client_id = device;
        command.epoch = epoch;
        command.topic = topic;
        command.body = body;
        command.cover = cover;
        return sets.run(kPartner, command).code;
    }
    // `refuser` refuses a publish. The client loses the answer, and will repeat it as returned.
    Publish lose_refusal(std::uint32_t refuser, std::uint16_t packet_id,
                         std::string_view body = {}) {
        Publish publish;
        publish.client_id = device;
        publish.epoch = epoch;
        publish.topic = topic;
        publish.body = body.empty() ? refused_body : body;
        publish.qos = 1;
        publish.packet_id = packet_id;
        const Refused refused{ResultCode::kQuotaExceeded, epoch, 0, publisher_of(publish),
                              mark_of(publish)};
        EXPECT_EQ(sets.run(refuser, refused).code, ResultCode::kQuotaExceeded);
        publish.resent = true;
        return publish;
    }
    static Publish later() {
        Publish publish;
        publish.qos = 1;
        publish.packet_id = 9;
        return publish;
    }
    void publish_later_at_the_set() {
        const std::string body = make_body({}, "second");
        Publish publish = later();
        publish.client_id = device;
        publish.epoch = epoch;
        publish.topic = topic;
        publish.body = body;
        EXPECT_EQ(sets.run(kAway, publish).code, ResultCode::kOk);
    }
    void serve_anyway() {
        sets.pass_ms(3'000);
        sets.run(kAway, CoverOrder{Action::kReturn, GroupId(kPartner), cover});
    }
    std::string retained() {
        got.clear();
        const std::string reader = sets.key_in(kAway, 2);
        sets.subscribe(reader, sets.open(reader, 9, 0), topic);
        return got.at(0);
    }

    QueueApp queue(mq::Settings settings) {
        std::string name = "q";
        while (sets.home(name) != kAway) {
            name += 'q';
        }
        QueueApp app(sets.rig(kAway), name);
        settings.standby = true;
        app.define(settings);
        sets.pump();
        return app;
    }
    mq::Outcome send(const QueueApp& to, std::string_view body, std::string_view id = {},
                     std::uint32_t partner = kPartner) {
        mq::Send command{QueueApp::words(body), true, cover};
        command.messages[0].deduplication_id = id;
        QueueApp there(sets.rig(partner), to.name());
        there.must(command);
        EXPECT_EQ(there.last().number, partner);
        return there.last().outcomes.at(0);
    }
    static std::vector<std::string> held_in(QueueApp& app) {
        std::vector<std::string> all;
        const mq::View view = app.view(mq::Query::Kind::kMessages);
        for (const mq::Held& held : mq::messages_of(view.messages)) {
            const bool late = !mq::attribute_of(held.message.attributes, kLateProperty).empty();
            all.push_back(std::string(held.message.body) + (late ? " late" : ""));
        }
        return all;
    }

    Sets sets{3, GetParam()};
    StateLimits limits;
    std::string device = sets.key_in(kAway);
    std::string topic = device + "/up";
    std::string refused_body = make_body({}, "first");
    std::uint64_t epoch = 0;
    CoverNumber cover = 0;
    std::vector<std::string> got;
};

CAUSEWAY_STATE_TESTS_OF(Covers, CoversTest);

TEST_P(Covers, HoldUntilTheSetAcknowledgesAndRefuseBehindTheMark) {
    EXPECT_EQ(ask(Action::kAsk), 0U);
    begin();
    EXPECT_EQ(ask(Action::kAsk), cover);
    EXPECT_EQ(hold("a"), ResultCode::kOk);
    EXPECT_EQ(hold("b"), ResultCode::kOk);
    EXPECT_THAT(got, IsEmpty());
    sets.pump();
    EXPECT_THAT(got, ElementsAre("a", "b"));
    EXPECT_EQ(hold("c"), ResultCode::kMoved);
    EXPECT_THAT(sets.rig(kPartner).machine().covers().held, IsEmpty());
    EXPECT_THAT(sets.rig(kAway).machine().covers().over,
                ElementsAre(CoverStatus::With{GroupId(kPartner), cover}));
    EXPECT_GT(ask(Action::kBegin), cover);
    EXPECT_EQ(hold("d"), ResultCode::kMoved) << "it names the cover before";
}

// The client has lost the refusal with its connection, and repeats the publish at the set.
TEST_P(Covers, ARefusedPublishThatAHeldOneHasOvertakenIsRefusedAgain) {
    for (const std::uint32_t refuser : {kPartner, kAway}) {
        const Publish repeat = lose_refusal(refuser, static_cast<std::uint16_t>(refuser));
        begin();
        ASSERT_EQ(hold("second", later()), ResultCode::kOk);
        sets.pump();
        EXPECT_EQ(sets.run(kAway, repeat).code, ResultCode::kQuotaExceeded) << refuser;
    }
    EXPECT_THAT(got, ElementsAre("second", "second"));
}

TEST_P(Covers, WhatThePartnerRefusedIsRefusedAgainIfOvertakenAfterTheReturn) {
    for (const std::uint32_t level : {12U, kLevelServedMin}) {
        limits.level = level;
        sets.limits(limits);
        begin();
        const Publish repeat = lose_refusal(kPartner, static_cast<std::uint16_t>(level));
        sets.pump();
        publish_later_at_the_set();
        EXPECT_EQ(sets.run(kAway, repeat).code,
                  level < kLevelServedMin ? ResultCode::kOk : ResultCode::kQuotaExceeded);
    }
}

// Either set may have refused the older use of the packet id, whose refusal the client heard.
TEST_P(Covers, ARefusalIsNotHiddenByAnotherWithItsPacketId) {
    std::uint16_t packet_id = 100;
    for (const std::uint32_t refuser : {kAway, kPartner}) {
        begin();
        lose_refusal(refuser == kAway ? kPartner : kAway, ++packet_id, make_body({}, "heard"));
        const Publish repeat = lose_refusal(refuser, packet_id);
        sets.pump();
        publish_later_at_the_set();
        EXPECT_EQ(sets.run(kAway, repeat).code, ResultCode::kQuotaExceeded);
    }
}

// The client loses its connection once more, so the partner takes the repeat twice.
TEST_P(Covers, AnOvertakenRepeatThatThePartnerHasAcknowledgedIsLate) {
    for (const std::uint32_t level : {12U, kLevelServedMin}) {
        limits.level = level;
        sets.limits(limits);
        const Publish repeat = lose_refusal(kAway, 1);
        publish_later_at_the_set();
        got.clear();
        begin();
        ASSERT_EQ(hold("first", repeat), ResultCode::kOk);
        ASSERT_EQ(hold("first", repeat), ResultCode::kOk);
        ASSERT_EQ(hold("third", later()), ResultCode::kOk);
        sets.pump();
        const std::string first = level < kLevelServedMin ? "first" : "first late";
        EXPECT_THAT(got, ElementsAre(first, first, "third"));
    }
}

TEST_P(Covers, ARepeatThatNothingHasOvertakenKeepsItsPlace) {
    const Publish held = lose_refusal(kAway, 1);
    begin();
    ASSERT_EQ(hold("first", held), ResultCode::kOk);
    const Publish direct = lose_refusal(kPartner, 2);
    sets.pump();
    EXPECT_EQ(sets.run(kAway, direct).code, ResultCode::kOk);
    EXPECT_THAT(got, ElementsAre("first", "first"));
}

TEST_P(Covers, NeedTheirLevel) {
    limits.level = 5;
    sets.limits(limits);
    EXPECT_EQ(sets.run(kPartner, CoverOrder{Action::kBegin, GroupId(kAway)}).code,
              ResultCode::kInvalid);
}

TEST_P(Covers, ServeSinksAndQueuesWithoutOrderAtOnce) {
    QueueApp ordered = queue({.messages_max = 1, .ordered = true});
    std::string outputs;
    const std::string republished = make_body({}, "again");
    append_route_output({RouteKind::kSink, "hook", {}, "request", 0, 0, false, {}}, outputs);
    append_route_output({RouteKind::kQueue, "plain", {}, "now", 0, 0, false, {}}, outputs);
    append_route_output({RouteKind::kQueue, ordered.name(), {}, "later", 0, 0, false, {}}, outputs);
    append_route_output({RouteKind::kRepublish, topic, {}, republished, 0, 1, false, {}}, outputs);
    begin();
    hold("a", {.outputs = outputs});
    hold("b", {.outputs = outputs});
    EXPECT_EQ(sets.rig(kPartner).machine().read_outbox("hook", 0, 1'000).size(), 2U);
    EXPECT_EQ(QueueApp(sets.rig(kPartner), "plain").peek(), "now now");
    sets.pump();
    EXPECT_THAT(got, ElementsAre("again", "a", "again", "b"));
    EXPECT_EQ(ordered.peek(), "later later") << "what was acknowledged goes beyond the limit";
    EXPECT_THAT(sets.rig(kAway).machine().read_outbox("hook", 0, 1'000), IsEmpty());
}

TEST_P(Covers, HaveABoundOfTheirOwn) {
    limits.peer.messages_max = 2;
    limits.cover_bytes_max = 4'096;
    sets.limits(limits);
    begin();
    sets.publish("", 0, sets.key_in(kPartner), "of the partner's own");
    std::size_t held = 0;
    while (hold(std::string(200, 'x')) == ResultCode::kOk) {
        ++held;
    }
    EXPECT_THAT(held, ::testing::AllOf(::testing::Gt(10U), ::testing::Lt(20U)));
    sets.pump();
    EXPECT_EQ(got.size(), held + 1);
    EXPECT_EQ(sets.rig(kPartner).machine().peers().at(0).covered_bytes, 0U);
}

TEST_P(Covers, AMessageExpiresFromWhenItWasTaken) {
    begin();
    hold("brief", {.expiry_s = 5});
    hold("lasting", {.expiry_s = 60});
    sets.pass_ms(10'000);
    sets.pump();
    EXPECT_THAT(got, ElementsAre("lasting"));
    EXPECT_EQ(sets.rig(kAway).counters().peer.expired, 1U);
}

TEST_P(Covers, AllIsLateOnceTheSetHasServedWithoutTheMark) {
    begin();
    hold("old", {.retain = true});
    serve_anyway();
    sets.publish(device, epoch, topic, "new", 1, true);
    sets.pump();
    EXPECT_THAT(got, ElementsAre("new", "old late"));
    EXPECT_EQ(sets.rig(kAway).counters().cover_late, 1U);
    EXPECT_EQ(retained(), "new");
}

TEST_P(Covers, TheLastLateMessageIsRetainedIfNoneIsNewer) {
    sets.publish(device, epoch, topic, "before", 1, true);
    begin();
    hold("one", {.retain = true});
    hold("two", {.retain = true});
    serve_anyway();
    sets.pump();
    EXPECT_EQ(retained(), "two late");
}

TEST_P(Covers, AReturnBehindTheMarkMakesNothingLate) {
    begin();
    sets.pump();
    serve_anyway();
    begin();
    hold("a");
    sets.pump();
    EXPECT_THAT(got, ElementsAre("a"));
}

TEST_P(Covers, WhatAnEarlierConnectionHasPublishedIsLate) {
    begin();
    hold("a");
    sets.open(device, 3);
    sets.pump();
    EXPECT_THAT(got, ElementsAre("a late"));
}

TEST_P(Covers, SoItIsOfAClientThatIsAtHomeElsewhere) {
    for (const bool forgotten : {false, true}) {
        got.clear();
        device = sets.key_in(kThird);
        epoch = sets.open(device, 3);
        begin();
        hold("old");
        sets.pass_ms(100);
        sets.publish(device, sets.open(device, 4), topic, "new");
        if (forgotten) {
            sets.pass_ms(60'000);
            const std::string other = sets.key_in(kThird, 1);
            sets.publish(other, sets.open(other, 5), topic, "new");
            got.pop_back();
        }
        sets.pump();
        EXPECT_THAT(got, ElementsAre("new", "old late")) << forgotten;
    }
}

TEST_P(Covers, SendsWaitForTheHomeOnlyIfTheyNeedIt) {
    QueueApp plain = queue({});
    begin();
    EXPECT_NE(send(plain, "now").n, 0U);
    EXPECT_EQ(send(plain, "later", "id").n, 0U);
    EXPECT_EQ(QueueApp(sets.rig(kPartner), plain.name()).peek(), "now");
    sets.pump();
    EXPECT_EQ(plain.peek(), "later");
    EXPECT_EQ(sets.run(kPartner, mq::Command{plain.name(), mq::Send{{}, true, cover}}).code,
              ResultCode::kMoved);
}

TEST_P(Covers, DeduplicationGoesByTheTimeOfSending) {
    QueueApp ordered = queue({.ordered = true});
    mq::Message first = QueueApp::words("a")[0];
    first.deduplication_id = "of a";
    ordered.send(first);
    begin();
    EXPECT_FALSE(send(ordered, "a", "of a").duplicate) << "only the home knows";
    EXPECT_FALSE(send(ordered, "b", "twice").duplicate);
    EXPECT_TRUE(send(ordered, "b", "twice").duplicate);
    sets.pass_ms(mq::kDeduplicationMs + 1);
    EXPECT_FALSE(send(ordered, "c", "twice").duplicate);
    sets.batch_bytes = 1U << 20;
    sets.pump();
    EXPECT_THAT(held_in(ordered), ElementsAre("a", "b", "c"));
}

TEST_P(Covers, ASendIsLateBehindOneThatTheHomeHasTakenSince) {
    QueueApp ordered = queue({.ordered = true});
    begin();
    send(ordered, "a");
    sets.pass_ms(100);
    ordered.send("b");
    sets.pump();
    EXPECT_THAT(held_in(ordered), ElementsAre("b", "a late"));
}

TEST_P(Covers, OrBehindOneOfAnotherPartner) {
    QueueApp ordered = queue({.ordered = true});
    begin();
    const CoverNumber first = std::exchange(cover, ask(Action::kBegin, kThird));
    send(ordered, "a", {}, kThird);
    cover = first;
    sets.pass_ms(5'000);
    send(ordered, "b");
    sets.batch_bytes = 1U << 20;
    sets.pump();
    EXPECT_THAT(held_in(ordered), ElementsAre("b", "a late"));
}

TEST_P(Covers, OrBehindOneThatWasLateItself) {
    QueueApp ordered = queue({.ordered = true});
    begin();
    const CoverNumber first = cover;
    const CoverNumber second = ask(Action::kBegin, kThird);
    sets.pass_ms(5'000);
    for (const std::string_view body : {"a", "b"}) {
        send(ordered, body);
    }
    cover = second;
    send(ordered, "c", {}, kThird);
    cover = first;
    sets.batch_bytes = 1;
    sets.pump();
    EXPECT_THAT(held_in(ordered), ElementsAre("a", "c late", "b late"));
}

TEST_P(Covers, APartnerDoesNotSplitBeforeItHasHandedBack) {
    begin();
    const Split prepare{Split::Action::kPrepare, GroupId(kPartner), GroupId(4)};
    const Split divide{Split::Action::kDivide, GroupId(kPartner), GroupId(4)};
    sets.lead(kPartner, prepare);
    sets.lead(kPartner, divide);
    EXPECT_EQ(sets.rig(kPartner).machine().split().stage, SplitStage::kPrepared);
    sets.pump();
    sets.lead(kPartner, divide);
    EXPECT_EQ(sets.rig(kPartner).machine().split().stage, SplitStage::kHalf);
}

TEST_P(Covers, WhatASplitOfTheCoveredSetHasMovedComesOnceAndLate) {
    SlotMap halves = SlotMap::even(GroupId(1), 3);
    halves.divide(GroupId(kAway), GroupId(4));
    for (int which = 3; halves.set_of(topic) != GroupId(4); ++which) {
        topic = sets.key_in(kAway, which);
    }
    begin();
    hold("a");
    sets.split(kAway);
    sets.cross();
    sets.pump();
    EXPECT_THAT(got, ElementsAre("a late"));
}

// The partner alone, with backlogs of several batches.
class Rounds : public ::testing::Test {
protected:
    Rounds() {
        sets.limits({.level = kLevel});
        const CommandResult begun = sets.run(kPartner, CoverOrder{Action::kBegin, GroupId(kAway)});
        publish.cover = ByteReader(begun.detail).varint();
        publish.topic = topic;
    }
    void hold(std::size_t count) {
        std::vector<std::string> commands;
        while (commands.size() < count) {
            commands.push_back(partner.numbered(sets.stream(kPartner), publish));
        }
        partner.entry(commands);
    }
    bool goes_on_with(std::uint64_t left) {
        const PeerStatus before = partner.machine().peers().at(0);
        sets.lead(kPartner, PeerAcked{GroupId(kAway), before.made - left});
        return partner.machine().peers().at(0).covered;
    }

    Sets sets{2, Rig::Mode::kLive};
    Rig& partner = sets.rig(kPartner);
    std::string topic = sets.key_in(kAway);
    Publish publish;
};

TEST_F(Rounds, GoOnUntilLittleIsLeft) {
    hold(9'000);
    EXPECT_TRUE(goes_on_with(8'000));
    hold(4'000);
    EXPECT_TRUE(goes_on_with(4'000));
    EXPECT_TRUE(goes_on_with(2'049));
    EXPECT_FALSE(goes_on_with(2'048));
}

TEST_F(Rounds, EndWhenAsMuchComesInAsGoesBack) {
    hold(5'000);
    EXPECT_TRUE(goes_on_with(4'000));
    hold(4'000);
    EXPECT_TRUE(goes_on_with(4'001));
    EXPECT_FALSE(goes_on_with(4'000));
}

}  // namespace
}  // namespace causeway::state
