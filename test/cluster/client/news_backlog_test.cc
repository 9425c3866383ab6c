#include "cluster/client/news_backlog.h"

#include <gtest/gtest.h>

namespace causeway::node {
namespace {

class Backlog : public ::testing::Test {
protected:
    using Verdict = NewsBacklog::Verdict;
    // What the last look said.
    bool look(std::uint32_t times) {
        bool said = false;
        for (std::uint32_t i = 0; i < times; ++i) {
            said = backlog.look();
        }
        return said;
    }
    GroupId one{1};
    GroupId two{2};
    NewsBacklog backlog;
};

TEST_F(Backlog, QoS0WaitsOnlyForQoS0OfItsSetAndOnlyWhileTheLoopMoves) {
    const NewsBacklog::Weight slice{one, NewsBacklog::kTurnBytes + 1, true};
    backlog.admit({one, NewsBacklog::kHoldBytes}, 1);
    EXPECT_FALSE(backlog.unlogged_waits(one));
    backlog.admit(slice, 1);
    EXPECT_TRUE(backlog.unlogged_waits(one));
    EXPECT_FALSE(backlog.unlogged_waits(two));
    EXPECT_TRUE(look(NewsBacklog::kStillLooks));
    EXPECT_FALSE(backlog.unlogged_waits(one));
    EXPECT_EQ(backlog.bytes(one), 0U);
    EXPECT_TRUE(backlog.taken(slice));
    EXPECT_EQ(backlog.bytes(one), NewsBacklog::kHoldBytes);
}

TEST_F(Backlog, SaysWhenEntriesMayGoOn) {
    backlog.admit({one, NewsBacklog::kHoldBytes + 2}, 1);
    EXPECT_FALSE(backlog.taken({one, 1}));
    EXPECT_TRUE(backlog.taken({one, 1}));
    EXPECT_FALSE(backlog.taken({one, 1}));
}

TEST_F(Backlog, NothingFollowsAGapUntilTheLoopHasAttachedAgain) {
    backlog.admit({one, NewsBacklog::kStillBytesMax + 1}, 1);
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kPass);
    look(NewsBacklog::kStillLooks);
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kCut);
    EXPECT_EQ(backlog.admit({two, 1}, 2), Verdict::kPass);
    backlog.taken({one, NewsBacklog::kStillBytesMax + 1});
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kDrop);
    EXPECT_EQ(backlog.admit({one, 1}, 3), Verdict::kPass);
}

TEST_F(Backlog, IsBoundedInBytesAndInTime) {
    look(NewsBacklog::kGoneLooks);  // a loop that has nothing to take does not stand still
    EXPECT_EQ(backlog.admit({one, NewsBacklog::kBytesMax + 1}, 1), Verdict::kPass);
    EXPECT_EQ(backlog.admit({one, 1}, 1), Verdict::kCut);
    look(NewsBacklog::kGoneLooks);
    EXPECT_EQ(backlog.admit({two, 1}, 2), Verdict::kCut);
}

}  // namespace
}  // namespace causeway::node
