// All backlogs fit the disk together, however the sets use it, and each can use what is free.
#include "cluster/sets/disk_shares.h"

#include <gtest/gtest.h>

#include "cluster/sets/disk_forecast.h"
#include "core/message/level.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::node::disk_shares_test {

constexpr std::uint64_t kMiB = 1U << 20;
constexpr std::uint64_t kGiB = 1U << 30;

StateLimits by_default(std::uint32_t level = kLevel) {
    StateLimits limits;
    limits.level = level;
    limits.inbox.bytes_max = limits.all_inboxes_bytes_max = limits.outbox.bytes_max =
        kLimitFromDiskSize;
    limits.streams_bytes_max = limits.cover_bytes_max = limits.parked_bytes_max =
        kLimitFromDiskSize;
    limits.peer.bytes_max = limits.peer.messages_max = kLimitFromDiskSize;
    return limits;
}

struct Disk {
    Disk(std::uint64_t bytes, std::uint32_t count)
        : plan{.disk_bytes = bytes, .log_and_reserve_bytes = kGiB + 256 * kMiB} {
        for (std::uint32_t set = 1; set <= count; ++set) {
            used(set) = {};
        }
    }
    state::DiskBytes& used(std::uint32_t set) { return sets[GroupId(set)].used; }
    const StateLimits& log(std::uint32_t set, const StateLimits& wanted = by_default()) {
        divide_disk(plan, sets);
        return logged[set] =
                   fill_in_limits_from_disk_share(wanted, logged[set], sets.at(GroupId(set)));
    }
    // Effect: each kind, and each of three sinks and covers, grows by a step if its limit allows.
    bool grow(std::uint32_t set) {
        const std::uint64_t before = total;
        const std::uint64_t step = plan.disk_bytes / 2'000;
        const auto add = [&](std::uint64_t& bytes, std::uint64_t limit) {
            const std::uint64_t more = bytes + step <= limit ? step : 0;
            bytes += more;
            total += more;
            return more;
        };
        const StateLimits& limits = log(set);
        add(used(set).inboxes, limits.all_inboxes_bytes_max);
        add(used(set).streams, limits.streams_bytes_max);
        add(used(set).queues, limits.queues_bytes_max);
        add(used(set).peer_channels, limits.peer.bytes_max);
        for (const int n : {1, 2, 3}) {
            used(set).outboxes += add(each[{set, n}].outboxes, limits.outbox.bytes_max);
            used(set).covers += add(each[{set, n}].covers, limits.cover_bytes_max);
        }
        return total != before;
    }

    NodeDiskBudget plan;
    DiskUsageBySet sets;
    std::map<std::uint32_t, StateLimits> logged;
    std::map<std::pair<std::uint32_t, int>, state::DiskBytes> each;
    std::uint64_t total = 0;
};

TEST(DiskShares, AllFitTogetherWhetherTheSetsFillAtOnceOrInTurn) {
    for (const std::uint64_t bytes : {10 * kGiB, 100 * kGiB}) {
        for (const std::uint32_t sets : {1U, 3U, 16U}) {
            for (const bool in_turn : {false, true}) {
                Disk disk(bytes, sets);
                for (std::uint32_t set = 1, idle = 0; idle < sets;) {
                    idle = disk.grow(set) ? 0 : idle + 1;
                    set = in_turn && idle == 0 ? set : set % sets + 1;
                }
                EXPECT_LE(disk.total + disk.plan.log_and_reserve_bytes, bytes)
                    << sets << " " << in_turn;
                EXPECT_GE(disk.total, bytes / 2) << sets << " " << in_turn;
            }
        }
    }
}

TEST(DiskShares, EachKindAloneGetsMostOfTheRoom) {
    for (const std::uint64_t bytes : {2 * kGiB, 20 * kGiB, 4'000 * kGiB}) {
        Disk disk(bytes, 16);
        const StateLimits& limits = disk.log(1);
        for (const std::uint64_t limit :
             {limits.all_inboxes_bytes_max, limits.outbox.bytes_max, limits.streams_bytes_max,
              limits.queues_bytes_max, limits.cover_bytes_max, limits.parked_bytes_max,
              limits.peer.bytes_max}) {
            EXPECT_GE(limit, (bytes - disk.plan.log_and_reserve_bytes) / 100 * 74) << bytes;
        }
    }
}

TEST(DiskShares, AFullKindLeavesAReserveAndYieldsAsTheOthersGrow) {
    Disk disk(64 * kGiB, 1);
    const std::uint64_t pool = disk.used(1).queues = disk.log(1).queues_bytes_max;
    EXPECT_GE(disk.log(1).streams_bytes_max, pool / 10);
    disk.used(1).streams = disk.log(1).streams_bytes_max;
    EXPECT_LT(disk.log(1).queues_bytes_max, pool - pool / 12);
    EXPECT_GE(disk.log(1).all_inboxes_bytes_max, pool / 70);
}

TEST(DiskShares, AFullOutboxLeavesRoomForTheOtherSinks) {
    Disk disk(256 * kGiB, 1);
    disk.used(1).outboxes = disk.log(1).outbox.bytes_max;
    EXPECT_GE(disk.log(1).outbox.bytes_max, 6 * kGiB);
}

TEST(DiskShares, NoInboxDropsForAnotherKind) {
    Disk disk(64 * kGiB, 1);
    disk.log(1);
    disk.used(1).inboxes = 20 * kGiB;
    disk.used(1).outboxes = 34 * kGiB;
    EXPECT_GT(disk.log(1).all_inboxes_bytes_max, 20 * kGiB);
    EXPECT_FALSE(disk.log(1).inboxes_yield);
    disk.used(1).inboxes = disk.used(1).outboxes + 1;
    EXPECT_TRUE(disk.log(1).inboxes_yield);
}

TEST(DiskShares, TheSetWithTheLargestInboxesMakesWayForAnother) {
    Disk disk(64 * kGiB, 2);
    const std::uint64_t pool = disk.used(1).inboxes = disk.log(1).all_inboxes_bytes_max;
    for (int tick = 0; tick < 100 && disk.used(2).inboxes < pool / 3; ++tick) {
        disk.used(2).inboxes = disk.log(2).all_inboxes_bytes_max;
        EXPECT_FALSE(disk.log(2).inboxes_yield);
        EXPECT_TRUE(disk.log(1).inboxes_yield);
        disk.used(1).inboxes = std::min(disk.used(1).inboxes, disk.logged[1].all_inboxes_bytes_max);
    }
    EXPECT_GE(disk.used(2).inboxes, pool / 3);
}

TEST(DiskShares, SpareRecordsTakeNothingFromOthersAndGiveWay) {
    Disk disk(64 * kGiB, 2);
    const std::uint64_t pool = disk.log(1).streams_bytes_max;
    disk.used(1) = {.streams = pool, .deletable_stream_bytes = pool};
    EXPECT_EQ(disk.log(1).streams_bytes_max, pool);
    EXPECT_EQ(disk.log(2).queues_bytes_max, pool);
    disk.used(2).queues = pool / 4 * 3;
    EXPECT_GE(disk.log(1).streams_bytes_max, pool / 4 - pool / 50);
    EXPECT_LE(disk.log(1).streams_bytes_max, pool / 4 + pool / 50);
}

TEST(DiskShares, ADiskThatOthersHaveFilledHoldsBackOnlyWhatCanRefuse) {
    Disk disk(64 * kGiB, 1);
    disk.plan.scarce_disk_backlog_bytes_max = kGiB;
    const StateLimits& limits = disk.log(1);
    EXPECT_EQ(limits.queues_bytes_max, kGiB);
    EXPECT_EQ(limits.streams_bytes_max, kGiB);
    EXPECT_GT(limits.all_inboxes_bytes_max, 40 * kGiB);
}

TEST(DiskShares, OrdinaryTrafficChangesNoLimit) {
    Disk disk(2 * kGiB, 3);
    const StateLimits idle = disk.log(1);
    disk.used(1) = {.inboxes = 9'000,
                    .outboxes = 500,
                    .streams = 900,
                    .peer_channels = 70,
                    .deletable_stream_bytes = 800};
    disk.used(2).queues = kMiB;
    EXPECT_EQ(disk.log(1), idle);
}

TEST(DiskForecast, TheRoomLastsByTheGrowthOfTheLastTwoMinutes) {
    DiskForecast forecast;
    MonoMs now = 0;
    state::DiskBytes held{.queues = 100 * kMiB};
    const auto pass = [&](int seconds, std::uint64_t bytes_a_second, std::uint64_t free_bytes) {
        for (int i = 0; i < seconds; ++i) {
            held.queues += bytes_a_second;
            forecast.add_sample(held, 1'000 * kMiB, free_bytes, now += 1'000);
        }
        return forecast.capacity().until_full_ms;
    };
    EXPECT_EQ(pass(600, 0, kGiB), std::nullopt);
    EXPECT_NEAR(pass(200, kMiB, kGiB).value_or(0), 700'000, 1);
    EXPECT_NEAR(pass(1, kMiB, 10 * kMiB).value_or(0), 10'000, 1);
    EXPECT_EQ(pass(130, 0, kGiB), std::nullopt);
}

TEST(DiskShares, TheCopyThatASplitMakesTakesNothingFromTheParent) {
    Disk disk(256 * kGiB, 1);
    const std::uint64_t alone = disk.log(1).all_inboxes_bytes_max;
    disk.used(1).inboxes = 20 * kGiB;
    disk.sets[GroupId(2)] = {.used = disk.used(1), .duplicates_other_set = true};
    EXPECT_EQ(disk.log(1).all_inboxes_bytes_max, alone);
}

TEST(DiskShares, WhatIsConfiguredStays) {
    Disk disk(kGiB, 4);
    const StateLimits given{.level = kLevel, .queues_bytes_max = kMiB};
    EXPECT_EQ(disk.log(1, given), given);
}

using LoggedShares = CoreTest;
TEST_F(LoggedShares, TheLeaderLogsThemWhenTheyChange) {
    lane->view().configured_limits = by_default(0);
    lane->view().disk_budget.disk_bytes = 64 * kGiB;
    lead_beside_another();
    run(100);
    EXPECT_EQ(state_->machine().limits().peer.bytes_max, 50 * kGiB);
    applied_.clear();
    for (std::uint64_t more = 0; more < 10; ++more) {
        lane->find_set(kSet)->on_disk().allowed.peer_channels = kGiB + more * kMiB;
        run(100);
    }
    EXPECT_EQ(state_->machine().limits().peer.bytes_max, kGiB);
    EXPECT_EQ(applied_, std::vector{CommandKind::kSetLimits});
}

}  // namespace causeway::node::disk_shares_test
