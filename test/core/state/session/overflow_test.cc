// Who yields when the inboxes of a set are full together.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/readers.h"
#include "test/core/state/rig.h"

namespace causeway::state::overflow_test {

constexpr std::uint64_t kKiB = 1U << 10;
constexpr std::uint64_t kLimit = 1'600 * kKiB;

class OverflowTest : public StateTest {
protected:
    OverflowTest() {
        limits.level = kLevel;
        limits.inbox = {1'000'000, 1U << 30};
        limits.all_inboxes_bytes_max = kLimit;
        rig.limits(limits);
    }

    std::uint64_t connect(const std::string& client, std::string_view filter,
                          std::string_view device = {}) {
        Open command;
        command.client_id = client;
        command.session_expiry_interval_s = 86'400;
        command.receive_maximum = 1;
        command.opener = {.device = device, .own_id = !device.empty()};
        const std::uint64_t epoch = rig.open(stream, command).epoch;
        rig.subscribe(stream, epoch, filter, 1);
        return epoch;
    }
    void away(const std::string& client, std::string_view filter, std::string_view device = {}) {
        rig.close(stream, connect(client, filter, device));
    }
    // Publishes messages of 16 KiB, and returns how many were accepted.
    int publish(std::string_view topic, int count) {
        int accepted = 0;
        for (int i = 0; i < count; ++i) {
            accepted += rig.publish(topic, std::string(16 * kKiB, 'x')) == ResultCode::kOk ? 1 : 0;
        }
        return accepted;
    }
    std::uint64_t stored() { return rig.machine().disk_use().inboxes; }
    // The clients that have lost something, in a row.
    std::string losers() {
        std::string names;
        for (const LossRow& row : rig.statistics().losses.rows) {
            names += row.whose;
        }
        return names;
    }
    bool is_slowed(std::string_view topic) {
        return any_would_receive(rig.out().slow_readers, topic);
    }

    StateLimits limits;
    StreamId stream = rig.hello(1);
};

CAUSEWAY_STATE_TESTS_OF(FullInboxes, OverflowTest);

TEST_P(FullInboxes, ASharedBodyCountsOnceUntilItsLastReaderHasIt) {
    std::vector<std::uint64_t> epochs;
    epochs.reserve(20);
    for (int i = 0; i < 20; ++i) {
        epochs.push_back(connect("d" + std::to_string(i), "all"));
    }
    publish("all", 1);
    for (const std::uint64_t epoch : epochs) {
        EXPECT_EQ(stored() / kKiB, 16U);
        rig.ack(stream, {{epoch, 1, 1}});
    }
    EXPECT_EQ(stored(), 0U);
}

TEST_P(FullInboxes, ABodyFromAnEarlierLevelCountsOnceAfterTheRise) {
    Rig old(GetParam());
    StateLimits before = limits;
    before.level = kLevelOfOnePool - 1;
    old.limits(before);
    const StreamId own = old.hello(1);
    for (const char* client : {"a", "b", "c"}) {
        old.subscribe(own, old.open(own, client, 1), "all", 1);
    }
    old.publish("all", std::string(16 * kKiB, 'x'));
    EXPECT_EQ(old.machine().disk_use().inboxes / kKiB, 48U);
    old.limits(limits);
    EXPECT_EQ(old.machine().disk_use().inboxes / kKiB, 16U);
}

TEST_P(FullInboxes, TheLargestMakesWayUntilItIsNoLargerThanTheOthers) {
    away("large", "a");
    away("small", "b");
    EXPECT_EQ(publish("a", 110) + publish("b", 45), 155);
    EXPECT_EQ(losers(), "large");
    EXPECT_LE(stored(), kLimit);
    EXPECT_GT(stored(), kLimit - 17 * kKiB);
}

TEST_P(FullInboxes, TheLargestOwnerSuffersFirst) {
    away("apps/one", "app", "apps/one");
    publish("app", 30);
    for (int i = 0; i < 8; ++i) {
        const std::string device = "fleet/" + std::to_string(i);
        away(device, device, device);
        EXPECT_EQ(publish(device, 10), 10);
    }
    EXPECT_NE(losers(), "");
    EXPECT_EQ(losers().find("apps"), std::string::npos);
}

TEST_P(FullInboxes, WhoeverKeepsSharedBodiesOnTheDiskAnswersForThem) {
    away("apps/small", "own", "apps/small");
    away("x/gone", "all", "x/gone");
    std::vector<std::uint64_t> epochs;
    epochs.reserve(9);
    for (int i = 0; i < 9; ++i) {
        epochs.push_back(connect("d" + std::to_string(i), "all"));
    }
    publish("own", 20);
    for (std::uint64_t n = 1; n <= 90; ++n) {
        publish("all", 1);
        std::vector<AckRange> ranges;
        ranges.reserve(epochs.size());
        for (const std::uint64_t epoch : epochs) {
            ranges.push_back({epoch, n, n});
        }
        rig.ack(stream, ranges);
    }
    EXPECT_EQ(losers(), "x/gone");
    EXPECT_LE(stored(), kLimit);
}

TEST_P(FullInboxes, AReaderSlowsItsPublishersAndRefusesThoseThatGoOn) {
    const std::uint64_t epoch = connect("slow", "a/#");
    away("small", "b");
    publish("a/1", 99);
    EXPECT_FALSE(is_slowed("a/1"));
    publish("a/1", 1);
    EXPECT_TRUE(is_slowed("a/1"));
    EXPECT_FALSE(is_slowed("b"));
    EXPECT_EQ(publish("a/1", 20), 7);
    EXPECT_EQ(publish("b", 1), 1);
    for (std::uint64_t n = 1; n <= 10; ++n) {
        rig.ack(stream, {{epoch, n, n}});
    }
    EXPECT_FALSE(is_slowed("a/1"));
    EXPECT_EQ(publish("a/1", 1), 1);
    EXPECT_EQ(losers(), "");
}

TEST_P(FullInboxes, ASmallerReaderThatFallsBehindIsWaitedForToo) {
    connect("slow", "a");
    connect("small", "b");
    publish("a", 100);
    publish("b", 2);
    EXPECT_FALSE(is_slowed("b"));
    EXPECT_EQ(publish("b", 2), 2);
    EXPECT_TRUE(is_slowed("b"));
}

TEST_P(FullInboxes, AClientThatAcknowledgesNothingForAMinuteCountsAsAbsent) {
    const std::uint64_t epoch = connect("stuck", "a");
    publish("a", 104);
    rig.pass_s(50);
    rig.ack(stream, {{epoch, 1, 1}});
    EXPECT_EQ(rig.machine().next_timer(), rig.now() + 60'000);
    rig.pass_s(59);
    EXPECT_EQ(losers(), "");
    rig.pass_s(1);
    EXPECT_EQ(losers(), "stuck");
    EXPECT_FALSE(is_slowed("a"));
}

TEST_P(FullInboxes, NothingDropsForAnotherKind) {
    limits.inboxes_yield = false;
    rig.limits(limits);
    away("absent", "a");
    EXPECT_EQ(publish("a", 120), 107);
    EXPECT_EQ(losers(), "");
}

TEST_P(FullInboxes, ManySmallOnesStayWithinTheReserve) {
    limits.all_inboxes_bytes_max = 160 * kKiB;
    rig.limits(limits);
    int accepted = 0;
    for (int i = 0; i < 30; ++i) {
        const std::string name = std::to_string(i);
        away(name, name);
        accepted += rig.publish(name, std::string(10 * kKiB, 'x')) == ResultCode::kOk ? 1 : 0;
    }
    EXPECT_EQ(accepted, 18);
    connect("keeps up", "live");
    EXPECT_EQ(rig.publish("live", "x"), ResultCode::kOk);
    EXPECT_EQ(losers(), "");
}

TEST_P(FullInboxes, ALoweredLimitIsReachedInSteps) {
    away("absent", "a");
    rig.entry(std::vector(900, rig.publish_command("a", std::string(kKiB, 'x'), 1)));
    limits.all_inboxes_bytes_max = 100 * kKiB;
    rig.limits(limits);
    EXPECT_GT(rig.statistics().inbox_messages, 600U);
    rig.settle();
    EXPECT_EQ(stored() / (2 * kKiB), 49U);
}

}  // namespace causeway::state::overflow_test
