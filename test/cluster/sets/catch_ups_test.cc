#include "cluster/sets/catch_ups.h"

#include <gtest/gtest.h>

namespace causeway::node::catch_ups_test {

constexpr MonoMs kPatience = SnapshotCatchUps::kStalledFollowerTimeoutMs;

class BehindASnapshot : public ::testing::Test {
protected:
    BehindASnapshot() { all_.add_follower(NodeId(2), Index(100), 0); }
    // How far the log may be compacted then.
    std::uint64_t look(std::uint64_t match, std::uint64_t applied, MonoMs now) {
        raft::PeerStatus peer;
        peer.id = NodeId(2);
        peer.match = Index(match);
        all_.update_progress({&peer, 1}, Index(applied), now);
        return all_.compaction_limit(Index(applied)).value();
    }
    SnapshotCatchUps all_;
};

TEST_F(BehindASnapshot, TheLogIsKeptWhileTheFollowerGains) {
    EXPECT_EQ(look(3, 1000, 10), 100U);
    EXPECT_EQ(look(500, 1100, kPatience), 500U);
    EXPECT_EQ(look(900, 1200, 2 * kPatience), 900U);
    EXPECT_EQ(look(1300, 1300, 3 * kPatience), 1300U);
    EXPECT_TRUE(all_.empty());
}

TEST_F(BehindASnapshot, AFollowerThatFallsBackCannotFillTheDisk) {
    EXPECT_EQ(look(100, 1000, 0), 100U);
    EXPECT_EQ(look(200, 2000, kPatience - 1), 200U);
    EXPECT_EQ(look(300, 3000, kPatience), 3000U);
}

TEST_F(BehindASnapshot, AFollowerThatWasRemovedKeepsNothing) {
    all_.update_progress({}, Index(1000), 0);
    EXPECT_TRUE(all_.empty());
}

}  // namespace causeway::node::catch_ups_test
