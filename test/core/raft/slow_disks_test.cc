// Elections and transfers among machines whose fsyncs take many ticks: INV-slow-disks.
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "test/core/raft/network.h"

namespace causeway::raft::test::slow_disks_test {

// Messages take a tick. A disk writes all that waits in one batch, and like a log that other groups
// share, it is always in the middle of one.
class SlowGroup {
public:
    SlowGroup(const std::vector<unsigned>& sync_ticks, std::uint64_t seed)
        : network(Options{.seed = seed}) {
        Configuration members;
        Random random(seed);
        for (const unsigned ticks : sync_ticks) {
            members.voters.emplace_back(members.voters.size() + 1);
            disks_[members.voters.back()] = {ticks, static_cast<unsigned>(random.below(ticks)), 0};
        }
        network.apply_at_once = true;
        for (const NodeId id : members.voters) {
            network.add_node(id, members);
        }
    }

    void tick() {
        for (std::size_t count = network.in_flight().size(); count != 0; --count) {
            network.deliver(0);
        }
        for (auto& [id, disk] : disks_) {
            if (!network.alive(id)) {
                continue;
            }
            if (++disk.elapsed >= disk.ticks) {
                for (; disk.batch != 0; --disk.batch) {
                    network.fsync(id);
                }
                disk = {disk.ticks, 0, network.node(id).appends.size()};
            }
            network.raft(id).tick();
            network.drain(id);
        }
    }
    // Returns the node that takes commands within so many ticks.
    std::optional<NodeId> elect(unsigned ticks) {
        for (; ticks != 0; --ticks) {
            tick();
            if (const auto id = network.leader(); id && network.raft(*id).takes_commands()) {
                return id;
            }
        }
        return std::nullopt;
    }
    void recover() {
        for (auto& [id, disk] : disks_) {
            disk.ticks = 1;
        }
    }

    Network network;

private:
    struct Disk {
        unsigned ticks = 1;
        unsigned elapsed = 0;
        std::size_t batch = 0;
    };
    std::map<NodeId, Disk> disks_;
};

TEST(SlowDisks, AnElectionEndsAfterAFewWrites) {
    const std::vector<std::vector<unsigned>> groups{{20, 20, 20},
                                                    {70, 70, 70},
                                                    {200, 200, 200},
                                                    {900, 900, 900},
                                                    {200, 200},
                                                    {1, 200, 200},
                                                    {30, 200, 200},
                                                    {70, 70, 70, 70, 70},
                                                    {1, 1, 200, 200, 200},
                                                    {150, 170, 190, 210, 230}};
    for (const std::vector<unsigned>& disks : groups) {
        for (std::uint64_t seed = 1; seed <= 20; ++seed) {
            SlowGroup group(disks, seed);
            EXPECT_TRUE(group.elect(300 + (24 * disks.back())))
                << testing::PrintToString(disks) << ", seed " << seed;
            EXPECT_EQ(group.network.checker.failure, "");
        }
    }
}

TEST(SlowDisks, QuickDisksDoNotWaitForASlowOne) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        SlowGroup group({1, 1, 900}, seed);
        EXPECT_TRUE(group.elect(400)) << "seed " << seed;  // The votes may be divided.
    }
}

TEST(SlowDisks, TheTimeoutsAreShortAsSoonAsTheDisksRecover) {
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        SlowGroup group({900, 900, 900}, seed);
        group.elect(static_cast<unsigned>(100 * seed));  // amid the election, or after it
        group.recover();
        group.network.crash(group.network.leader().value_or(NodeId(1 + (seed % 3))));
        EXPECT_TRUE(group.elect(200)) << "seed " << seed;
    }
}

TEST(SlowDisks, ATransferWaitsForTheDisksButNotForADeadNode) {
    SlowGroup group({70, 70, 70}, 1);
    const NodeId first = group.elect(2'000).value_or(NodeId(1));
    const NodeId heir(1 + (first.value() % 3));
    ASSERT_TRUE(group.network.raft(first).propose(SharedBytes::take(std::string("a"))));
    ASSERT_TRUE(group.network.raft(first).transfer_leadership(heir, 4 * 140));
    ASSERT_EQ(group.elect(2'000), heir);

    Raft& leader = group.network.raft(heir);
    group.network.crash(first);
    ASSERT_TRUE(leader.transfer_leadership(first, 4 * 140));
    group.tick();
    leader.report_disconnected(first);
    EXPECT_EQ(group.elect(Options{}.election_ticks_min), heir);
}

// The votes of a term in which it has led would make it lead that term a second time.
TEST(SlowDisks, LateVotesDoNotCountAfterARestart) {
    SlowGroup group({1, 1, 1}, 1);
    const NodeId id = group.elect(200).value_or(NodeId(1));
    group.network.crash(id);
    group.network.start(id);
    Raft& raft = group.network.raft(id);
    raft.campaign();
    for (const NodeId voter : raft.configuration().voters) {
        raft.step({voter, id, raft.term(), VoteResponse{.pre = false, .granted = true}});
    }
    EXPECT_FALSE(raft.leads());
}

}  // namespace causeway::raft::test::slow_disks_test
