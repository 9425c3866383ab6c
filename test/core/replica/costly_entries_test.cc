// While a set applies costly entries, its gateways hear that it lives and other sets go on.
#include <future>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/replica/apply_thread.h"
#include "test/core/state/rig.h"

namespace causeway::replica::costly_entries_test {

constexpr GroupId kBusy{1};
constexpr std::uint64_t kSessions = 256;

// All subscribers are away, so a publish at QoS 0 costs much and delivers nothing.
// Their filter begins with `$`, so they form no audience.
class CostlyEntries : public ::testing::Test, public SetSink {
protected:
    CostlyEntries() {
        rig.rise();
        std::vector<std::string> commands;
        for (std::uint64_t epoch = 1; epoch <= kSessions; ++epoch) {
            const std::string id = std::to_string(epoch);
            Open open;
            open.client_id = id;
            open.nonce = epoch;
            open.session_expiry_interval_s = 60;
            Subscribe subscribe;
            subscribe.epoch = epoch;
            subscribe.filters.emplace_back().filter = "$a";
            commands.push_back(rig.numbered(stream, open));
            commands.push_back(rig.numbered(stream, subscribe));
            commands.push_back(rig.numbered(stream, Close{epoch, CloseReason::kLost, {}}));
        }
        rig.entry(commands);
        begun = rig.machine().applied().value();
    }
    std::unique_ptr<SetState> load(GroupId set, state::Kv& kv) {
        auto machine = std::make_unique<state::Machine>(kv);
        EXPECT_TRUE(machine->load());
        return std::make_unique<SetState>(set, std::move(machine), *this, RingLimits{});
    }
    std::string slice_of_publishes() {
        std::string frames;
        for (std::uint64_t cost = 0; cost < state::kApplyCostPerSlice; cost += kSessions) {
            append_frame(rig.publish_command("$a", "x", 0), frames);
        }
        return frames;
    }
    ApplyEntries two_entries() {
        ApplyEntries work;
        for (const std::uint64_t n : {1U, 2U}) {
            std::string head;
            begin_entry(rig.now(), head);
            raft::Entry& entry = work.entries.emplace_back();
            entry.index = Index(begun + n);
            entry.kind = raft::EntryKind::kCommand;
            entry.payload = SharedBytes::take(head + slice_of_publishes());
        }
        return work;
    }

    void on_applied(Applied&) override {}
    void on_opened(GroupId, const Route&, const OpenedStream&) override {}
    void on_welcome(GroupId, const Route&, std::uint64_t) override {}
    void on_refused(GroupId, const Route&, AttachRefusal) override {}
    void on_records(GroupId, const Route&, std::uint64_t, RecordsFound) override {}
    void on_news(GroupId, const Route&, Index upto, std::shared_ptr<const StreamOutputs>) override {
        said.push_back("beat " + std::to_string(upto.value() - begun));
    }

    state::Rig rig{state::Rig::Mode::kLive};
    StreamId stream = rig.hello(1);
    std::uint64_t begun = 0;
    std::vector<std::string> said;
};

TEST_F(CostlyEntries, ABeatLeavesWithinAnEntryAndNamesTheOneBefore) {
    std::promise<void> done;
    ApplyThread thread;
    thread.add(kBusy, load(kBusy, rig.kv()));
    thread.push(kBusy, Serve{true, 1});
    thread.push(kBusy, OpenRoute{Route{{NodeId(1), 0}, 1}, stream});
    thread.ask(kBusy, [&](SetState&) { thread.push(kBusy, Beat{}); });
    thread.push(kBusy, two_entries());
    thread.ask(kBusy, [&](SetState&) { done.set_value(); });
    thread.start();
    done.get_future().wait();
    thread.stop();
    EXPECT_THAT(said, ::testing::ElementsAre("beat 0"));
}

TEST_F(CostlyEntries, TheSetGivesUpTheThreadBetweenThem) {
    const auto set = load(kBusy, rig.kv());
    Work work = Serve{true, 1};
    set->take(work);
    work = two_entries();
    EXPECT_FALSE(set->try_take(work));
    EXPECT_EQ(set->machine().applied(), Index(begun + 1));
    EXPECT_EQ(rig.kv().applied(), Index(begun + 1)) << "no time has passed, and yet it is stored";
    set->finish();
    EXPECT_TRUE(set->try_take(work));
}

TEST_F(CostlyEntries, QosZeroIsSlicedByItsCostEvenIfNobodyGetsIt) {
    const auto set = load(kBusy, rig.kv());
    Work work = UnloggedFromPeer{SharedBytes::take(slice_of_publishes() + slice_of_publishes())};
    set->take(work);
    EXPECT_TRUE(set->finish());
    EXPECT_FALSE(set->finish());
}

}  // namespace causeway::replica::costly_entries_test
