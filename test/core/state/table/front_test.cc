// What is consumed from the front leaves erased rows there, which a store passes over until it
// compacts. Nobody may pass them again and again: these tests count them, not time.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/core/state/rig.h"

namespace causeway::state {
namespace {

using ::testing::SizeIs;

constexpr int kMany = 5'000;
// Each of these few rows may be passed by this or that command.
constexpr std::uint64_t kFew = 300;

class Front : public ::testing::TestWithParam<std::uint32_t> {
protected:
    Front() { limits(StateLimits{}); }
    void limits(StateLimits limits) {
        limits.level = GetParam();
        rig.limits(limits);
    }
    void send(int count, std::uint32_t delay_s = 0) {
        std::vector<std::string> commands;
        commands.reserve(count);
        for (int i = 0; i < count; ++i) {
            commands.push_back(rig.numbered(0, QueueSend{"q", "", "x", delay_s}));
        }
        rig.entry(commands);
    }
    std::vector<QueueReceipt> receive(std::uint32_t max, std::uint32_t visibility_s) {
        const CommandResult result = rig.run(0, QueueReceive{"q", max, visibility_s});
        ByteReader in(result.detail);
        in.varint();
        std::vector<QueueReceipt> all;
        QueueMessage message;
        while (next_queue_message(in, message)) {
            all.push_back({message.n, message.lease});
        }
        return all;
    }
    std::size_t consume(std::uint32_t visibility_s = 30) {
        const auto receipts = receive(250, visibility_s);
        rig.run(0, QueueAck{"q", receipts});
        return receipts.size();
    }
    void publish(std::string_view topic, int count) {
        std::vector<std::string> commands;
        commands.reserve(count);
        for (int i = 0; i < count; ++i) {
            commands.push_back(rig.publish_command(topic, "x", 1));
        }
        rig.entry(commands);
    }

    Rig rig{Rig::Mode::kLive};
};
INSTANTIATE_TEST_SUITE_P(Levels, Front, ::testing::Values(kLevel));
// Queues lie in items at one level, and in blocks at the other.
class QueueFront : public Front {};
INSTANTIATE_TEST_SUITE_P(Levels, QueueFront, ::testing::Values(0U, kLevel));

TEST_P(QueueFront, OfAQueueIsFoundAtOnceAfterManyAcknowledgements) {
    send(kMany);
    while (consume() != 0) {
        rig.pass_ms(10);
    }
    rig.passed();
    for (int i = 0; i < 20; ++i) {
        rig.pass_ms(2000);  // also when the old leases would have run out
        send(1);
        ASSERT_EQ(consume(), 1U);
    }
    EXPECT_LE(rig.passed(), kFew);
}

// Leases of ten minutes end behind those of thirty seconds: the dead rows of the former lie between
// the latter and what comes next.
TEST_P(QueueFront, IsFoundAmongLeasesOfDifferentLengths) {
    send(10, 3600);
    send(kMany);
    while (consume(600) != 0) {
        rig.pass_ms(10);
    }
    rig.passed();
    for (int i = 0; i < 20; ++i) {
        rig.pass_ms(100);
        send(2);
        ASSERT_THAT(receive(1, 30), SizeIs(1));
        ASSERT_EQ(consume(), 1U);
    }
    EXPECT_LE(rig.passed(), kMany + kFew) << "once, to find the delayed ones";
    for (int i = 0; i < 20; ++i) {
        rig.pass_ms(100);
        send(1);
        ASSERT_EQ(consume(), 1U);
    }
    EXPECT_LE(rig.passed(), kFew);
}

TEST_P(QueueFront, OfManyLeasesIsReadInParts) {
    send(kMany);
    std::size_t held = 0;
    while (const std::size_t got = receive(250, 30).size()) {
        held += got;
        rig.pass_ms(1);
    }
    EXPECT_EQ(held, std::size_t{kMany});
    rig.pass_s(60);
    std::size_t back = 0;
    while (const std::size_t got = consume(600)) {
        back += got;
    }
    EXPECT_EQ(back, std::size_t{kMany});
    EXPECT_LE(rig.passed(), 4 * kMany);
}

TEST_P(QueueFront, OfAQueueWithRetention) {
    QueueDeclare declare;
    declare.queue = "q";
    declare.retention_s = 10;
    rig.run(0, declare);
    send(kMany);
    while (consume() != 0) {
    }
    send(1);
    rig.pass_s(10);
    rig.passed();
    for (int i = 0; i < 20; ++i) {
        send(1);
        rig.pass_s(11);
    }
    EXPECT_EQ(rig.statistics().queues.at(0).messages, 0U);
    EXPECT_LE(rig.passed(), kFew);
}

// A dispatcher looks at its outbox from the front now and then.
TEST_P(Front, OfAnOutbox) {
    RouteOutput output;
    output.kind = RouteKind::kSink;
    output.target = "hook";
    const std::string body = make_body({}, "x");
    output.body = body;
    std::string outputs;
    append_route_output(output, outputs);
    Publish command;
    command.topic = "t";
    command.outputs = outputs;
    for (std::uint64_t n = 1; n <= 1000; ++n) {
        rig.publish(0, command, "x");
        rig.run(0, OutboxDone{"hook", n, true, {}, {}});
    }
    rig.publish(0, command, "x");
    rig.passed();
    for (int i = 0; i < 20; ++i) {
        ASSERT_THAT(rig.machine().read_outbox("hook", 0, 1000), SizeIs(1));
    }
    EXPECT_LE(rig.passed(), kFew);
}

// A session that has consumed much and leaves or ends while something waits.
TEST_P(Front, OfAnInboxInASharedSubscription) {
    const StreamId s = rig.hello(1);
    std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "$share/g/t", 1);
    publish("t", kMany);
    rig.ack(s, {{epoch, 1, kMany}});
    rig.passed();
    for (std::uint64_t nonce = 2; nonce < 22; ++nonce) {
        publish("t", 1);
        rig.close(s, epoch);
        rig.settle();
        epoch = rig.open(s, "c", nonce);
        rig.settle();
    }
    rig.close(s, epoch);
    Open anew;
    anew.client_id = "c";
    anew.nonce = 30;
    anew.clean_start = true;
    rig.open(s, anew);
    rig.settle();
    EXPECT_EQ(rig.statistics().inbox_messages, 0U);
    EXPECT_LE(rig.passed(), kFew);
}

// One message is not acknowledged, thousands behind it were dropped: each connection begins with
// the one and goes on behind the others.
TEST_P(Front, OfAnInboxBehindWhatWasDropped) {
    StateLimits few;
    few.inbox.messages_max = 10;
    limits(few);
    const StreamId s = rig.hello(1);
    std::uint64_t epoch = rig.open(s, "c", 1);
    rig.subscribe(s, epoch, "t", 1);
    publish("t", 1);
    rig.close(s, epoch);
    publish("t", kMany);
    epoch = rig.open(s, "c", 2);
    EXPECT_THAT(rig.delivered(s), SizeIs(10));
    rig.passed();
    for (std::uint64_t nonce = 3; nonce < 23; ++nonce) {
        rig.close(s, epoch);
        epoch = rig.open(s, "c", nonce);
        ASSERT_THAT(rig.delivered(s), SizeIs(10));
    }
    EXPECT_LE(rig.passed(), kFew);
}

}  // namespace
}  // namespace causeway::state
