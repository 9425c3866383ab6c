// Node 2 has 8,000 bytes of room when it begins to send a table of 10,000 bytes.
#include "cluster/members/transfer_pace.h"

#include <gtest/gtest.h>

namespace causeway::node {
namespace {

class PacedTransfer : public testing::Test {
protected:
    PacedTransfer() {
        set().group = GroupId(1);
        set().bytes = 10'000;
        set().members.emplace_back().refilled = true;
        EXPECT_FALSE(is_braked(0, 8'000));
    }
    GroupReport& set() {
        reports_[NodeId(2)].groups.resize(1);
        return reports_[NodeId(2)].groups.front();
    }
    bool is_braked(std::uint64_t sent, std::uint64_t room, MonoMs after_ms = 500) {
        set().mirror.copied_bytes = 70'000 + sent;
        reports_[NodeId(2)].room_bytes = room;
        now_ += after_ms;
        return pace_.nodes_to_throttle(reports_, now_).contains(NodeId(2));
    }

    Reports reports_;
    SnapshotTransferThrottle pace_;
    MonoMs now_ = 100'000;
};

TEST_F(PacedTransfer, SpendsTheRoomInStepAndNeverAllOfIt) {
    EXPECT_FALSE(is_braked(0, 7'000));
    EXPECT_TRUE(is_braked(0, 6'900));
    EXPECT_FALSE(is_braked(5'000, 4'600));
    EXPECT_TRUE(is_braked(5'000, 4'400));
    EXPECT_TRUE(is_braked(10'000, 1'900));
    EXPECT_FALSE(is_braked(20'000, 1'100));
    EXPECT_TRUE(is_braked(20'000, 900));
}

TEST_F(PacedTransfer, BrakesNobodyWhileItStandsStillAndThenBeginsWithTheRoomThatIsLeft) {
    EXPECT_TRUE(is_braked(1'000, 4'000));
    EXPECT_FALSE(is_braked(1'000, 4'000, SnapshotTransferThrottle::kStalledMs));
    EXPECT_FALSE(is_braked(1'000, 2'000));
    EXPECT_FALSE(is_braked(1'100, 1'800));
    EXPECT_TRUE(is_braked(1'200, 1'500));
}

TEST_F(PacedTransfer, IsForgottenSoonAfterItsEnd) {
    EXPECT_TRUE(is_braked(10'000, 1'000));
    set().members.clear();
    EXPECT_TRUE(is_braked(10'000, 1'000));
    EXPECT_TRUE(pace_.should_request_reports(0, 1'000'000, now_));
    EXPECT_FALSE(is_braked(10'000, 1'000, SnapshotTransferThrottle::kStalledMs));
    EXPECT_FALSE(pace_.should_request_reports(100, 1'000'000, now_));
    EXPECT_TRUE(pace_.should_request_reports(10'000, 1'000'000, now_));
}

}  // namespace
}  // namespace causeway::node
