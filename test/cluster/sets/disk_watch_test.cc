#include "cluster/sets/disk_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::node {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr std::uint64_t kMiB = 1U << 20;
constexpr std::uint64_t kPlenty = 1'000 * kMiB;
constexpr MonoMs kMinute = 60'000;

wal::WriterStatus log_with(std::uint64_t ready_bytes, bool stalled, std::string problem = "") {
    wal::WriterStatus log;
    log.log.free_reserve_bytes = ready_bytes;
    log.log.prepare_error = std::move(problem);
    log.stalled = stalled;
    return log;
}

class DiskWatchTest : public ::testing::Test {
protected:
    std::string look(std::optional<std::uint64_t> free_bytes, MonoMs now) {
        return watch.update_free_space(free_bytes, log, now).value_or("");
    }
    DiskWatch watch{256 * kMiB, 64 * kMiB};
    wal::WriterStatus log = log_with(64 * kMiB, false);
};

TEST_F(DiskWatchTest, ALogThatWaitsForItsNextSegmentIsNoLackOfSpace) {
    log = log_with(0, true);
    EXPECT_EQ(look(kPlenty, 1'000), "");
    EXPECT_FALSE(watch.is_disk_low());
}

TEST_F(DiskWatchTest, AStoreThatWaitsForSpaceIsALackOfIt) {
    EXPECT_THAT(watch.update_free_space(kPlenty, log, 1'000, true).value_or(""),
                HasSubstr("quota"));
    EXPECT_TRUE(watch.is_disk_low());
    EXPECT_THAT(look(kPlenty, 1'200), HasSubstr("room on the disk again"));
}

TEST_F(DiskWatchTest, ALogThatCannotGetOneIs) {
    log = log_with(32 * kMiB, false, "allocate wal-prepare.tmp: Disk quota exceeded");
    EXPECT_EQ(look(kPlenty, 1'000), "");
    EXPECT_FALSE(watch.is_disk_low());  // there is still room for what is published
    log.log.free_reserve_bytes = 15 * kMiB;
    EXPECT_THAT(look(kPlenty, 1'200), AllOf(HasSubstr("1000 MiB are free"), HasSubstr("quota")));
    EXPECT_TRUE(watch.is_disk_low());
    log = log_with(32 * kMiB, true, "allocate wal-prepare.tmp: Disk quota exceeded");
    EXPECT_EQ(look(kPlenty, 1'400), "");
    EXPECT_TRUE(watch.is_disk_low());  // a batch that does not fit waits
    log = log_with(64 * kMiB, false);
    EXPECT_THAT(look(kPlenty, 1'600), HasSubstr("room on the disk again"));
    EXPECT_FALSE(watch.is_disk_low());
}

TEST_F(DiskWatchTest, RoomEndsBelowTheReserveAndIsBackAtTwiceAsMuch) {
    EXPECT_EQ(look(256 * kMiB, 0), "");
    EXPECT_FALSE(watch.is_disk_low());
    EXPECT_THAT(look(255 * kMiB, 200),
                AllOf(HasSubstr("255 MiB are free"), HasSubstr("store.disk_reserve_bytes"),
                      HasSubstr("free space on")));
    EXPECT_TRUE(watch.is_disk_low());
    EXPECT_EQ(look(511 * kMiB, 400), "");
    EXPECT_TRUE(watch.is_disk_low());
    EXPECT_THAT(look(512 * kMiB, 600), HasSubstr("512 MiB"));
    EXPECT_FALSE(watch.is_disk_low());
}

TEST_F(DiskWatchTest, ItIsToldOnceAMinuteHoweverOftenItComes) {
    EXPECT_NE(look(0, 0), "");
    EXPECT_EQ(look(0, kMinute - 1), "");
    EXPECT_NE(look(0, kMinute), "");
    EXPECT_NE(look(kPlenty, kMinute + 200), "");
    for (MonoMs now = kMinute + 400; now < 2 * kMinute; now += 400) {
        EXPECT_EQ(look(0, now), "");
        EXPECT_TRUE(watch.is_disk_low());
        EXPECT_EQ(look(kPlenty, now + 200), "");
        EXPECT_FALSE(watch.is_disk_low());
    }
    EXPECT_NE(look(0, 2 * kMinute + 200), "");
}

TEST_F(DiskWatchTest, WhatCannotBeAskedForStaysAsItWas) {
    EXPECT_EQ(look(std::nullopt, 0), "");
    EXPECT_FALSE(watch.is_disk_low());
    EXPECT_NE(look(0, 200), "");
    EXPECT_EQ(look(std::nullopt, 400), "");
    EXPECT_TRUE(watch.is_disk_low());
}

}  // namespace
}  // namespace causeway::node
