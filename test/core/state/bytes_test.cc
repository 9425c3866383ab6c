// Limits in bytes: what one entry sends on, what is in flight to a client, what an inbox holds.
// Each was once counted in messages only, and 256 messages may be 256 MiB.
#include <map>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/state/table/item.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace {

constexpr std::size_t kKiB = 1024;
constexpr std::size_t kMiB = 1024 * kKiB;

class BytesTest : public StateTest {
protected:
    StreamId s = rig.hello(1);

    std::uint64_t open(std::uint64_t nonce, const std::string& client) {
        return rig.open(s, client, nonce);
    }
    static std::string open_command(Rig& to, StreamId stream, std::uint64_t nonce,
                                    const std::string& client) {
        Open command;
        command.client_id = client;
        command.nonce = nonce;
        command.session_expiry_interval_s = 3600;
        return to.numbered(stream, command);
    }
    // "<number>" and bytes behind it.
    static std::string payload(int number, std::size_t bytes) {
        std::string text = std::to_string(number) + ":";
        text.resize(bytes, 'x');
        return text;
    }
    // Bytes of the messages of the last entry; notes their numbers by connection.
    std::size_t take() {
        const StreamOutputs& out = rig.outputs(s);
        for (const Delivery& delivery : out.deliveries) {
            const std::string text = payload_of(out.messages.at(delivery.message).body.view());
            got[delivery.nonce].push_back(std::stoi(text));
            last[delivery.epoch] = delivery.n;
        }
        std::size_t bytes = 0;
        for (const Message& message : out.messages) {
            bytes += message.body.size();
        }
        unread += bytes;
        return bytes;
    }
    // Steps until no work is left; the most bytes of one.
    std::size_t take_rest() {
        std::size_t most = 0;
        for (int i = 0; rig.machine().has_work() && i < 1000; ++i) {
            rig.step();
            most = std::max(most, take());
        }
        EXPECT_FALSE(rig.machine().has_work());
        return most;
    }
    static std::vector<int> numbers(int count) {
        std::vector<int> all;
        for (int i = 0; i < count; ++i) {
            all.push_back(i);
        }
        return all;
    }

    std::map<std::uint64_t, std::vector<int>> got;  // by nonce
    std::map<std::uint64_t, std::uint64_t> last;    // number of the last delivery, by epoch
    std::size_t unread = 0;
};

CAUSEWAY_STATE_TESTS_OF(OfAnEntry, BytesTest);
CAUSEWAY_STATE_TESTS_OF(InFlightToAClient, BytesTest);
CAUSEWAY_STATE_TESTS_OF(OfAnInbox, BytesTest);

TEST_P(OfAnEntry, LargeRetainedMessagesComeInSteps) {
    constexpr int kCount = 24;
    for (int i = 0; i < kCount; ++i) {
        rig.publish("r/" + std::string(1, static_cast<char>('a' + i)), payload(i, kMiB / 2), 1,
                    true);
    }
    const std::uint64_t epoch = open(1, "c");
    rig.subscribe(s, epoch, "#", 0);
    EXPECT_LE(take(), kMiB) << "at once";
    EXPECT_LE(take_rest(), 5 * kMiB);
    EXPECT_EQ(got[1], numbers(kCount));
}

TEST_P(OfAnEntry, WhatWaitsForThoseWhoReturnTogetherComesInSteps) {
    constexpr int kDevices = 16;
    constexpr int kCount = 20;
    for (int i = 0; i < kDevices; ++i) {
        const std::uint64_t epoch = open(1, "c" + std::to_string(i));
        rig.subscribe(s, epoch, "t", 1);
        rig.close(s, epoch);
    }
    for (int i = 0; i < kCount; ++i) {
        rig.publish("t", payload(i, 64 * kKiB));
    }
    std::vector<std::string> commands;
    for (int i = 0; i < kDevices; ++i) {
        commands.push_back(
            open_command(rig, s, 100 + static_cast<std::uint64_t>(i), "c" + std::to_string(i)));
    }
    rig.entry(commands);
    EXPECT_LE(take(), kMiB);
    EXPECT_LE(take_rest(), 5 * kMiB);
    for (int i = 0; i < kDevices; ++i) {
        EXPECT_EQ(got[100 + static_cast<std::uint64_t>(i)], numbers(kCount)) << i;
    }
}

// Live messages go out with their entry, up to what a link can take.
TEST_P(OfAnEntry, AFanOutThatNoLinkCanTakeWaitsInTheInboxes) {
    constexpr int kSessions = 20;
    std::vector<std::string> commands;
    for (int i = 0; i < kSessions; ++i) {
        const std::string topic = "t" + std::to_string(i);
        rig.subscribe(s, open(static_cast<std::uint64_t>(i) + 1, topic), topic, 1);
        commands.push_back(rig.publish_command(topic, payload(0, kMiB), 1));
        commands.push_back(rig.publish_command(topic, payload(1, kMiB), 1));
    }
    rig.entry(commands);
    const std::size_t bytes = take();
    EXPECT_GE(bytes, 32 * kMiB);
    EXPECT_LE(bytes, 34 * kMiB);
    EXPECT_LE(take_rest(), 6 * kMiB);
    for (int i = 0; i < kSessions; ++i) {
        EXPECT_EQ(got[static_cast<std::uint64_t>(i) + 1], numbers(2)) << i;
    }
}

// A gateway closes who has more than limits.output_bytes_max unread; the next connection would be
// sent the same again.
TEST_P(InFlightToAClient, IsLimitedAndGoesOnWithTheAcknowledgements) {
    constexpr int kCount = 12;
    const std::uint64_t first = open(1, "c");
    rig.subscribe(s, first, "t", 1);
    rig.close(s, first);
    for (int i = 0; i < kCount; ++i) {
        rig.publish("t", payload(i, kMiB));
    }
    const std::uint64_t epoch = open(2, "c");
    take();
    take_rest();
    for (int i = 0; i < kCount && got[2].size() < kCount; ++i) {
        EXPECT_GE(unread, 2 * kMiB);
        EXPECT_LE(unread, 3 * kMiB);
        unread = 0;
        rig.ack(s, {{epoch, 1, last[epoch]}});
        take();
        take_rest();
    }
    EXPECT_EQ(got[2], numbers(kCount));
}

TEST_P(InFlightToAClient, AMessageAboveTheLimitGoesAlone) {
    const std::uint64_t epoch = open(1, "c");
    rig.subscribe(s, epoch, "t", 1);
    rig.publish("t", payload(0, 3 * kMiB));
    take();
    rig.publish("t", payload(1, 3 * kMiB));
    take();
    EXPECT_EQ(got[1], numbers(1));
    rig.ack(s, {{epoch, 1, 1}});
    take();
    EXPECT_EQ(got[1], numbers(2));
}

// PUBREC frees the bytes, though the number stays in the window.
TEST_P(InFlightToAClient, AtQosTwoUntilItIsReceived) {
    const std::uint64_t epoch = open(1, "c");
    rig.subscribe(s, epoch, "t", 2);
    for (int i = 0; i < 3; ++i) {
        rig.publish("t", payload(i, 2 * kMiB), 2);
        take();
    }
    EXPECT_EQ(got[1], numbers(1));
    rig.run(s, Received{epoch, 1});
    rig.ack(s, {{epoch, 1, 1}});
    take();
    EXPECT_EQ(got[1], numbers(2));
    rig.run(s, Received{epoch, 2});
    rig.close(s, epoch);
    open(2, "c");
    EXPECT_THAT(rig.delivered(s), ::testing::SizeIs(2)) << "PUBREL for 2, and 3";
}

TEST_P(OfAnInbox, CountAMessageThatOthersShare) {
    StateLimits limits;
    limits.inbox.bytes_max = 4 * kMiB;
    rig.limits(limits);
    for (const char* client : {"a", "b"}) {
        const std::uint64_t epoch = open(1, client);
        rig.subscribe(s, epoch, "t", 1);
        rig.close(s, epoch);
    }
    for (int i = 0; i < 10; ++i) {
        rig.publish("t", payload(i, kMiB));
    }
    EXPECT_EQ(rig.statistics().bodies, 3U);
    EXPECT_EQ(rig.statistics().inbox_messages, 6U);
    EXPECT_EQ(rig.counters().inbox.evicted, 14U);
    open(2, "a");
    take();
    take_rest();
    EXPECT_EQ(got[2].front(), 7);
}

// Nothing makes way for what is turned away all the same.
TEST_P(OfAnInbox, KeepWhatWaitsWhenAMessageFitsInNoCase) {
    StateLimits limits;
    limits.inbox.bytes_max = 4 * kMiB;
    rig.limits(limits);
    const std::uint64_t epoch = open(1, "a");
    rig.subscribe(s, epoch, "t", 1);
    rig.publish("t", payload(0, 2 * kMiB));
    take();
    rig.publish("t", payload(1, kMiB));
    take();
    EXPECT_EQ(got[1], numbers(1)) << "the other waits for the acknowledgement";
    rig.publish("t", payload(2, 2 * kMiB));
    rig.publish("t", payload(3, 5 * kMiB));
    EXPECT_EQ(rig.statistics().inbox_messages, 2U);
    EXPECT_EQ(rig.counters().inbox.evicted, 2U);
    rig.ack(s, {{epoch, 1, 1}});
    take();
    take_rest();
    EXPECT_EQ(got[1], numbers(2));
}

TEST(Items, OfOlderVersionsDoNotSayHowLargeASharedMessageIs) {
    std::string record;
    ByteWriter writer(record);
    writer.u8(0x21);   // QoS 1, a body id
    writer.varint(0);  // subscription identifiers
    writer.varint(7);
    Item item;
    ASSERT_TRUE(decode(record, item));
    EXPECT_EQ(item.body_id, 7U);
    EXPECT_EQ(held_bytes(item, record), record.size());
    std::string again;
    encode(item, again);
    EXPECT_EQ(again, record);
    item.body_bytes = 1'000'000;
    item.from_event = true;
    item.published = true;
    again.clear();
    encode(item, again);
    Item other;
    ASSERT_TRUE(decode(again, other));
    EXPECT_TRUE(other.from_event);
    EXPECT_TRUE(other.published);
    EXPECT_EQ(held_bytes(other, again), 1'000'000 + again.size());
}

}  // namespace
}  // namespace causeway::state
