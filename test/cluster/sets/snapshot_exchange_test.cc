// A replica installs at the end of a turn. What it was told of must still be there by then.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/state/table/snapshot.h"
#include "test/cluster/sets/core_world.h"

namespace causeway::node {
namespace {

using ::testing::ElementsAre;

// Node 2 leads, and has sent this node a whole snapshot.
class WholeSnapshot : public CoreTest {
protected:
    void SetUp() override {
        voter_ = NodeId(2);
        lead_the_set();
        send_chunk(1, 40, true);
        lane->find_set(kSet)->snapshots().on_received_chunk_stored(1, 0, true);
        ASSERT_THAT(std::exchange(asked_, {}), ElementsAre("begin"));
    }
    [[nodiscard]] raft::SnapshotMeta meta_at(std::uint64_t index) const {
        return {Index(index), Term(3), raft::Configuration{{options_.self, voter_}, {}}};
    }
    void send_chunk(std::uint64_t transfer, std::uint64_t index, bool last) {
        std::string bytes;
        state::ChunkWriter(bytes, 0, state::kChunkBytesMax).seal();
        wire::Frame frame = wire::SnapshotChunk{
            kSet, meta_at(index), transfer, 0, last, SharedBytes::take(std::move(bytes))};
        core->on_frame(voter_, frame);
    }
    void send_install() {
        wire::Frame frame = wire::RaftFrame{
            kSet, {voter_, options_.self, Term(5), raft::InstallSnapshot{meta_at(40)}}};
        core->on_frame(voter_, frame);
    }
    void take_snapshot(GroupId, bool begin) override {
        asked_.emplace_back(begin ? "begin" : "abandon");
    }
    void install_snapshot(GroupId, const raft::SnapshotMeta&) override {
        asked_.emplace_back("install");
    }

    std::vector<std::string> asked_;
};

TEST_F(WholeSnapshot, IsNotGivenUpInTheTurnOfItsInstallation) {
    for (unsigned tick = 1; tick < replica::SnapshotReceiverOptions{}.give_up_ticks; ++tick) {
        OneLane::tick();
    }
    send_install();
    tick();
    end_turn();
    EXPECT_THAT(asked_, ElementsAre("install"));
}

TEST_F(WholeSnapshot, IsNotReplacedInTheTurnOfItsInstallation) {
    send_install();
    send_chunk(2, 90, false);
    end_turn();
    send_chunk(2, 90, false);
    EXPECT_THAT(asked_, ElementsAre("install", "begin"));
}

}  // namespace
}  // namespace causeway::node
