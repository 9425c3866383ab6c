#include "cluster/client/notification_backlog.h"

#include <gtest/gtest.h>

namespace causeway::node {
namespace {

class Backlog : public ::testing::Test {
protected:
    using Verdict = NotificationBacklog::Verdict;
    // What the last look said.
    bool look(std::uint32_t times) {
        bool said = false;
        for (std::uint32_t i = 0; i < times; ++i) {
            said = backlog.check_for_new_stall();
        }
        return said;
    }
    GroupId one{1};
    GroupId two{2};
    NotificationBacklog backlog;
};

TEST_F(Backlog, QoS0WaitsOnlyForQoS0OfItsSetAndOnlyWhileTheLoopMoves) {
    const NotificationBacklog::NotificationSize slice{
        one, NotificationBacklog::kBytesPerLoopTurn + 1, true};
    backlog.admit({one, NotificationBacklog::kPauseApplyBytes}, 1);
    EXPECT_FALSE(backlog.must_pause_qos0(one));
    backlog.admit(slice, 1);
    EXPECT_TRUE(backlog.must_pause_qos0(one));
    EXPECT_FALSE(backlog.must_pause_qos0(two));
    EXPECT_TRUE(look(NotificationBacklog::kChecksUntilStalled));
    EXPECT_FALSE(backlog.must_pause_qos0(one));
    EXPECT_EQ(backlog.bytes(one), 0U);
    EXPECT_TRUE(backlog.on_taken_by_loop(slice));
    EXPECT_EQ(backlog.bytes(one), NotificationBacklog::kPauseApplyBytes);
}

TEST_F(Backlog, SaysWhenEntriesMayGoOn) {
    backlog.admit({one, NotificationBacklog::kPauseApplyBytes + 2}, 1);
    EXPECT_FALSE(backlog.on_taken_by_loop({one, 1}));
    EXPECT_TRUE(backlog.on_taken_by_loop({one, 1}));
    EXPECT_FALSE(backlog.on_taken_by_loop({one, 1}));
}

TEST_F(Backlog, NothingFollowsAGapUntilTheLoopHasAttachedAgain) {
    backlog.admit({one, NotificationBacklog::kStalledBytesMax + 1}, 1);
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kPass);
    look(NotificationBacklog::kChecksUntilStalled);
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kCut);
    EXPECT_EQ(backlog.admit({two, 1}, 2), Verdict::kPass);
    backlog.on_taken_by_loop({one, NotificationBacklog::kStalledBytesMax + 1});
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kDrop);
    EXPECT_EQ(backlog.admit({one, 1}, 3), Verdict::kPass);
}

TEST_F(Backlog, IsBoundedInBytesAndInTime) {
    look(NotificationBacklog::kChecksUntilLoopAbandoned);  // a loop that has nothing to take does
                                                           // not stand still
    EXPECT_EQ(backlog.admit({one, NotificationBacklog::kBytesMax + 1}, 1), Verdict::kPass);
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kCut);
    look(NotificationBacklog::kChecksUntilLoopAbandoned);
    EXPECT_EQ(backlog.admit({two, 1}, 2), Verdict::kCut);
}

}  // namespace
}  // namespace causeway::node
