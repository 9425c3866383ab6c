// Nothing that was acknowledged makes way: it is kept, and later publishes are refused.
// INV-nothing-evicted.
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "core/keyed/model.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

constexpr ResultCode kOk = ResultCode::kOk;
constexpr ResultCode kRefused = ResultCode::kQuotaExceeded;

class BackpressureTest : public ::testing::TestWithParam<Rig::Mode> {
protected:
    BackpressureTest() { sets.limits(limits); }

    std::uint64_t subscribe(const std::string& client, const std::string& filter,
                            std::uint8_t qos = 1) {
        const std::uint64_t epoch = sets.open(client, ++nonce);
        sets.subscribe(client, epoch, filter, qos);
        sets.pump();
        return epoch;
    }
    std::uint64_t subscribe_refusing(const std::string& filter) {
        limits.inbox.messages_max = 2;
        sets.limits(limits);
        Open open;
        open.client_id = in_b;
        open.nonce = ++nonce;
        open.session_expiry_interval_s = 3600;
        open.opener.device = in_b;
        open.opener.refuse_when_full = true;
        const std::uint64_t epoch = b.open(sets.stream(2), open).epoch;
        sets.subscribe(in_b, epoch, filter);
        sets.pump();
        return epoch;
    }
    // Returns how many were accepted before the first refusal, at most 100.
    std::uint64_t fill(const std::string& topic) {
        std::uint64_t accepted = 0;
        while (accepted < 100 && a.publish(topic, std::string(400, 'x')) == kOk) {
            ++accepted;
        }
        return accepted;
    }
    // At QoS 2, which goes to the client's home first.
    ResultCode forward(const std::string& client, const std::string& topic, bool retain = false) {
        Publish command;
        command.topic = topic;
        command.qos = 2;
        command.retain = retain;
        return sets.rig(sets.home(client)).publish(0, command, "x");
    }
    void die_with_will(const std::string& client, const std::string& topic) {
        Open open;
        open.client_id = client;
        open.nonce = ++nonce;
        open.will = WillView{topic, body, 0, 0, 1, true};
        Rig& home = sets.rig(sets.home(client));
        const StreamId stream = sets.stream(sets.home(client));
        home.close(stream, home.open(stream, open).epoch);
    }
    // A publish in set 2 that a rule with memory observes under a key of set 1.
    ResultCode observe(const std::string& rule, std::uint64_t version = 7) {
        keyed::Observation observation;
        observation.name = {rule, 1};
        observation.key = in_a;
        observation.budget = {1'000, 1U << 20, 60'000};
        observation.at = a.now();
        observation.runs_rule_for_every_message = true;
        std::string bytes;
        encode(observation, bytes);
        std::string outputs;
        append_route_output({RouteKind::kObservation, in_a, {}, bytes, 0, 0, false, {}}, outputs);
        Publish command;
        command.topic = in_b;
        command.outputs = outputs;
        command.rule_version = version;
        return b.publish(0, command, "x");
    }
    // The rules make one output of all that waits for them in set 1.
    void run_rules(RouteKind kind) {
        sets.pump();
        std::string outputs;
        RouteOutput output{kind, "target", {}, body, 0, 0, false, {}};
        output.qos = 1;
        append_route_output(output, outputs);
        for (const SelfItem& item : a.machine().read_self(0, ~std::uint64_t{0})) {
            a.run(0, SelfPublish{item.n, outputs, 7});
        }
        sets.pump();
    }

    StateLimits limits{.peer = {.bytes_max = 10'000}, .level = kLevelServedMin};
    Sets sets{3, GetParam()};
    Rig& a = sets.rig(1);
    Rig& b = sets.rig(2);
    Rig& c = sets.rig(3);
    std::string in_a = sets.key_in(1);
    std::string in_b = sets.key_in(2);
    std::string in_c = sets.key_in(3);
    std::string body = make_body({}, "x");
    std::uint64_t nonce = 0;
};
CAUSEWAY_STATE_TESTS_OF(Backpressure, BackpressureTest);

TEST_P(Backpressure, AFullWayRefusesOnlyWhatNeedsItAndKeepsWills) {
    subscribe(in_b, in_a + "/b/#");
    subscribe(in_c, in_a + "/c/#");
    const std::uint64_t accepted = fill(in_a + "/b");
    EXPECT_THAT(accepted, ::testing::AllOf(::testing::Gt(15U), ::testing::Lt(25U)));
    EXPECT_EQ(a.publish(in_a + "/c", "x"), kOk);
    EXPECT_EQ(a.publish(in_a + "/nobody", "x"), ResultCode::kNoSubscribers);
    die_with_will(in_a, in_a + "/b/will");
    sets.pump();
    EXPECT_EQ(b.statistics().inbox_messages, accepted + 1);
    EXPECT_EQ(a.counters().peer.evicted, 0U);
    EXPECT_EQ(a.publish(in_a + "/b", "x"), kOk);
}

// INV-fair-share.
TEST_P(Backpressure, AFullWayHasAReserveForThoseWithLittle) {
    limits.peer.bytes_max = 1'000'000;
    sets.limits(limits);
    subscribe(in_b, in_a + "/#");
    std::uint64_t accepted = 0;
    const auto flood = [&](const std::string& client, std::uint64_t most = 1'000,
                           std::size_t bytes = 1'000) {
        Publish command;
        command.client_id = client;
        command.topic = in_a;
        const std::uint64_t before = accepted;
        while (accepted - before < most && a.publish(0, command, std::string(bytes, 'x')) == kOk) {
            ++accepted;
        }
        return accepted - before;
    };
    for (int outage = 0; outage < 2; ++outage) {
        EXPECT_GE(flood("red/d1", 1'000, 50'000), 18U);
        EXPECT_GT(flood("red/d1"), 10U);
        EXPECT_EQ(flood("red/d2", 5), 5U);
        for (int device = 0; device < 70; ++device) {
            flood("red/n" + std::to_string(device), 1);
        }
        EXPECT_EQ(flood("red/newcomer"), 0U) << "its product has had half of the reserve";
        EXPECT_EQ(flood("blue/d1", 5), 5U);
        EXPECT_EQ(flood("red/d1"), 0U);
        for (int product = 0; product < 40; ++product) {
            flood(std::to_string(product) + "/d1");
        }
        EXPECT_LE(a.machine().peers().at(0).bytes, 1'125'000U);
        sets.pump();
        EXPECT_EQ(b.statistics().inbox_messages, accepted);
    }
}

TEST_P(Backpressure, ASetWithAFullWayIsForwardedALittleOfEachClient) {
    limits.peer.bytes_max = 100'000;
    sets.limits(limits);
    subscribe(in_b, in_a + "/#");
    while (fill(in_a) != 0) {
    }
    const PeerBatch notice = a.machine().read_peer(GroupId(3), 0, 1U << 20);
    sets.lead(3, PeerItems{GroupId(1), notice.first, notice.items});
    int accepted = 0;
    while (accepted < 100 && forward(in_c, in_a) == kOk) {
        ++accepted;
    }
    EXPECT_THAT(accepted, ::testing::AllOf(::testing::Gt(5), ::testing::Lt(15)));
}

TEST_P(Backpressure, TheWaysOfASetShareTheirBound) {
    subscribe(in_b, in_a + "/b");
    subscribe(in_c, "$share/g/" + in_a + "/c");
    EXPECT_LT(fill(in_a + "/b") + fill(in_a + "/c"), 25U);
}

TEST_P(Backpressure, ALowDiskRefusesCopiesForItsSetAlsoInANewOne) {
    subscribe(in_b, "#");
    StateLimits low = limits;
    low.disk_low = true;
    b.limits(low);
    sets.pump();
    EXPECT_EQ(a.publish(in_a, "x"), kRefused);
    const std::uint32_t child = sets.split(3);
    sets.cross();
    sets.pump();
    EXPECT_EQ(sets.rig(child).publish(sets.key_in(child), "x"), kRefused);
    b.limits(limits);
    sets.pump();
    EXPECT_EQ(a.publish(in_a, "x"), kOk);
    EXPECT_EQ(sets.rig(child).publish(sets.key_in(child), "x"), kOk);
}

TEST_P(Backpressure, CopiesWantedAtQos0GiveWayUntilSomebodyAsksForMore) {
    subscribe(in_b, "#", 0);
    EXPECT_EQ(fill(in_a), 100U);
    EXPECT_LT(a.machine().peer(GroupId(2)).bytes, 6'000U);
    sets.pump();
    subscribe(sets.key_in(2, 1), "#", 1);
    subscribe(sets.key_in(2, 2), "#", 0);
    const std::uint64_t accepted = fill(in_a);
    sets.pump();
    EXPECT_LT(accepted, 100U);
    EXPECT_EQ(b.statistics().inbox_messages, accepted);
}

TEST_P(Backpressure, AFullTableRetainsWhatWasAcknowledgedAndOtherSetsRefuse) {
    limits.retained.messages_max = 1;
    sets.limits(limits);
    a.publish(in_a + "/1", "x", 1, true);
    EXPECT_EQ(forward(in_b, in_a + "/2", true), kOk);
    die_with_will(in_c, in_a + "/3");
    sets.pump();
    EXPECT_EQ(a.statistics().retained_messages, 3U);
    EXPECT_EQ(forward(in_b, in_a + "/4", true), kRefused);
    EXPECT_EQ(forward(in_b, in_a + "/4", false), kOk);
    a.publish(in_a + "/1", "", 1, true);
    a.publish(in_a + "/2", "", 1, true);
    sets.pump();
    EXPECT_EQ(forward(in_b, in_a + "/3", true), kOk);
}

TEST_P(Backpressure, ARuleWithMemoryOverfillsItsQueueAndAloneIsRefused) {
    limits.queue.messages_max = 1;
    sets.limits(limits);
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(observe("door"), kOk);
    }
    run_rules(RouteKind::kQueue);
    EXPECT_EQ(a.statistics().queues.at(0).messages, 3U);
    EXPECT_EQ(observe("door"), kRefused);
    EXPECT_EQ(observe("window"), kOk);
    EXPECT_EQ(observe("door", 8), kOk) << "a new version may have another target";
    limits.queue.messages_max = 10;
    sets.limits(limits);
    sets.pump();
    EXPECT_EQ(observe("door"), kOk);
}

TEST_P(Backpressure, OutputsOfWillsExceedAnOutboxDownToTheDisksReserve) {
    limits.outbox.messages_max = 1;
    sets.limits(limits);
    die_with_will(in_a, in_a);
    die_with_will(in_a, in_a);
    run_rules(RouteKind::kSink);
    EXPECT_EQ(a.statistics().outboxes.at(0).messages, 2U);
    limits.disk_low = true;
    a.limits(limits);
    die_with_will(in_a, in_a);
    run_rules(RouteKind::kSink);
    EXPECT_EQ(a.counters().sink_evicted, 1U);
}

TEST_P(Backpressure, AnInboxThatRefusesDropsNothing) {
    const std::uint64_t epoch = subscribe_refusing("+/+/up");
    for (int i = 0; i < 4; ++i) {
        EXPECT_EQ(a.publish(in_a + "/up", "x"), kOk);
    }
    sets.pump();
    EXPECT_EQ(b.statistics().inbox_messages, 4U);
    EXPECT_EQ(a.publish(in_a + "/up", "x"), kRefused);
    EXPECT_EQ(b.publish(in_b + "/up", "x"), kRefused);
    EXPECT_EQ(forward(in_c, in_a + "/up"), kRefused);
    EXPECT_EQ(a.publish(in_a + "/other", "x"), ResultCode::kNoSubscribers);
    b.ack(sets.stream(2), {{epoch, 1, 4}});
    sets.pump();
    EXPECT_EQ(a.publish(in_a + "/up", "x"), kOk);
}

TEST_P(Backpressure, ARuleWithMemoryIsRefusedWhileItsRepublishWouldBe) {
    const std::uint64_t epoch = subscribe_refusing("target");
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(observe("door"), kOk);
        run_rules(RouteKind::kRepublish);
    }
    EXPECT_EQ(observe("door"), kRefused);
    b.ack(sets.stream(2), {{epoch, 1, 3}});
    sets.pump();
    EXPECT_EQ(observe("door"), kOk);
}

TEST_P(Backpressure, AFullMemberThatIsAwayRefusesOnlyWithoutAnother) {
    const std::uint64_t epoch = subscribe_refusing(in_b);
    sets.subscribe(in_b, epoch, "$share/g/" + in_a);
    b.close(sets.stream(2), epoch);
    b.publish(in_b, "1");
    b.publish(in_b, "2");
    sets.pump();
    EXPECT_EQ(a.publish(in_a, "x"), kRefused);
    subscribe(in_c, "$share/g/" + in_a);
    EXPECT_EQ(a.publish(in_a, "x"), kOk);
}

TEST_P(Backpressure, AStartFindsWillsWithoutReadingTheBacklog) {
    subscribe(in_b, in_a + "/#");
    fill(in_a);
    die_with_will(in_a, in_b + "/will");
    a.read_bytes();
    a.restart();
    EXPECT_LT(a.read_bytes(), 2'000U);
    Open open;
    open.client_id = in_a;
    open.nonce = 99;
    EXPECT_EQ(sets.run(1, open).code, ResultCode::kLater);
}

TEST(BackpressureOfEvents, MoreWaitThanAnOlderLevelKept) {
    constexpr std::uint64_t kEvents = 66'000;
    Rig rig(Rig::Mode::kLive);
    rig.limits({.events = mask_of(EventKind::kMessageDropped), .level = kLevelServedMin});
    rig.entry(std::vector(kEvents, rig.publish_command("t", "x", 1)));
    EXPECT_EQ(rig.counters().self_made, kEvents);
}

}  // namespace
}  // namespace causeway::state
