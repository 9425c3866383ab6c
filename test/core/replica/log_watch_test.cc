// When a leader's disk holds its group back.
#include "core/replica/log_watch.h"

#include <gtest/gtest.h>

namespace causeway::replica::log_watch_test {

struct Leader {
    // One append. Returns how often the leader is told to hand over meanwhile.
    unsigned append(unsigned own_ticks, unsigned commit_ticks) {
        ++at.appended_seq;
        at.last = at.last.next();
        unsigned told = 0;
        for (unsigned tick = 0; tick <= std::max(own_ticks, commit_ticks); ++tick) {
            at.durable_seq = tick >= own_ticks ? at.appended_seq : at.durable_seq;
            at.commit = tick >= commit_ticks ? at.last : at.commit;
            told += watch.tick(leads, at) ? 1 : 0;
        }
        return told;
    }
    unsigned appends(unsigned count, unsigned own_ticks, unsigned commit_ticks) {
        unsigned told = 0;
        for (; count != 0; --count) {
            told += append(own_ticks, commit_ticks);
        }
        return told;
    }

    LogWatch watch;
    LogWatch::Position at;
    bool leads = true;
};

TEST(LogWatch, ALeaderThatAloneIsSlowHandsOverAfterASecondAndTriesAgainAfterTen) {
    Leader leader;
    EXPECT_EQ(leader.appends(2, 40, 1), 0U);
    EXPECT_EQ(leader.append(40, 1), 1U);
    EXPECT_EQ(leader.appends(20, 40, 1), 0U);
    EXPECT_EQ(leader.appends(10, 40, 1), 1U);
}

TEST(LogWatch, ALeaderWhoseDiskStandsStillTriesEverySecond) {
    EXPECT_EQ(Leader().append(350, 1), 3U);
}

TEST(LogWatch, SingleSlowWritesAndSmallDifferencesAreNoReason) {
    Leader leader;
    for (int i = 0; i < 20; ++i) {
        EXPECT_EQ(leader.append(90, 1) + leader.append(2, 1), 0U);
    }
    EXPECT_EQ(leader.appends(100, 20, 1), 0U);
}

TEST(LogWatch, NobodyHandsOverWhileAllAreSlow) {
    for (const unsigned sync : {40U, 70U, 200U, 3'000U}) {
        EXPECT_EQ(Leader().appends(20, 2 * sync, sync), 0U) << sync;
    }
    Leader uneven;
    for (int i = 0; i < 20; ++i) {
        EXPECT_EQ(uneven.append(100, 150) + uneven.append(120, 10), 0U);
    }
    EXPECT_NE(uneven.appends(30, 120, 1), 0U) << "the others have recovered";
}

TEST(LogWatch, AFollowerHasNothingToHandOver) {
    Leader follower;
    follower.leads = false;
    EXPECT_EQ(follower.append(500, 1), 0U);
    EXPECT_EQ(follower.watch.slow_entry_ticks(), 0U);
}

TEST(LogWatch, SaysHowLongEntriesAndTransfersTake) {
    Leader leader;
    leader.append(1, 71);
    EXPECT_EQ(leader.watch.slow_entry_ticks(), 70U);
    EXPECT_EQ(leader.watch.transfer_ticks(), 280U);
    leader.append(2, 2);
    EXPECT_EQ(leader.watch.slow_entry_ticks(), 0U);
    leader.appends(2'000, 1, 1);
    EXPECT_EQ(leader.watch.transfer_ticks(), 0U);
}

}  // namespace causeway::replica::log_watch_test
