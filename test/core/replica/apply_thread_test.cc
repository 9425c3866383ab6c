// A set whose entries wait for a gateway loop, beside one that goes on; and a thread that stands
// in.
#include "core/replica/apply_thread.h"

#include <atomic>
#include <future>
#include <thread>

#include <gtest/gtest.h>

#include "test/sim/kv/memory_kv.h"

namespace causeway::replica {
namespace {

constexpr GroupId kSlow{1};
constexpr GroupId kOther{2};

class ParkedSet : public ::testing::Test, public SetSink {
protected:
    void SetUp() override {
        for (const GroupId set : {kSlow, kOther}) {
            auto machine = std::make_unique<state::Machine>(set == kSlow ? slow_kv : other_kv);
            ASSERT_TRUE(machine->load());
            slow = set == kSlow ? machine.get() : slow;
            thread.add(set,
                       std::make_unique<SetState>(set, std::move(machine), *this, RingLimits{}));
            thread.push(set, Serve{true, 1});
            ApplyEntries work;
            for (std::uint64_t index = 1; index <= 5; ++index) {
                work.entries.emplace_back().index = Index(index);
            }
            thread.push(set, std::move(work));
        }
        thread.start();
    }
    void TearDown() override { thread.stop(); }

    // How far the slow set has come when a question to `set` has its turn.
    std::future<Index> ask(GroupId set) {
        std::promise<Index> promise;
        auto answer = promise.get_future();
        thread.ask(set, [this, promise = std::move(promise)](SetState&) mutable {
            promise.set_value(slow->applied());
        });
        return answer;
    }
    void allow(std::uint64_t entries) {
        allowed = entries;
        thread.wake();
    }

    [[nodiscard]] bool entries_wait(GroupId set) const override {
        return set == kSlow && slow->applied().value() >= allowed;
    }
    void on_applied(Applied& applied) override {
        if (applied.group == kOther) {
            reported_on = std::this_thread::get_id();
            reported = applied.index.value();
        }
    }
    void on_opened(GroupId, const Route&, StreamId, Index) override {}
    void on_welcome(GroupId, const Route&, std::uint64_t) override {}
    void on_refused(GroupId, const Route&, AttachRefusal) override {}
    void on_news(GroupId, const Route&, Index, std::shared_ptr<const StreamOutputs>) override {}
    void on_records(GroupId, const Route&, std::uint64_t, RecordsFound) override {}

    std::atomic<std::uint64_t> allowed = 2;
    std::atomic<std::thread::id> reported_on;
    std::atomic<std::uint64_t> reported = 0;
    sim::MemoryKv slow_kv;
    sim::MemoryKv other_kv;
    state::Machine* slow = nullptr;
    ApplyThread thread;
};

TEST_F(ParkedSet, StopsBetweenEntriesAndKeepsItsOrderWhileAnotherGoesOn) {
    auto behind = ask(kSlow);
    EXPECT_EQ(ask(kOther).get(), Index(2));
    allow(4);
    EXPECT_EQ(ask(kOther).get(), Index(4));
    allow(5);
    EXPECT_EQ(behind.get(), Index(5));
}

TEST_F(ParkedSet, ComesBeforeATask) {
    auto parked = ask(kOther);
    std::promise<Index> seen;
    thread.run_there([&] { seen.set_value(slow->applied()); });
    EXPECT_EQ(parked.get(), Index(2));
    allow(5);
    EXPECT_EQ(seen.get_future().get(), Index(5));
    thread.stop();
}

TEST_F(ParkedSet, HoldsUpNoTaskThatRunsApart) {
    bool ran = false;
    thread.run_apart([&ran] { ran = true; });
    EXPECT_EQ(ask(kOther).get(), Index(2));
    EXPECT_TRUE(ran);
}

TEST_F(ParkedSet, IsFinishedAtTheEnd) {
    EXPECT_EQ(ask(kOther).get(), Index(2));
    thread.stop();
    EXPECT_EQ(slow->applied(), Index(5));
}

class StandIn : public ParkedSet {
protected:
    void push_entry(std::size_t bytes = 0) {
        ApplyEntries work;
        raft::Entry& entry = work.entries.emplace_back();
        entry.index = Index(++last);
        entry.payload = SharedBytes::copy(std::string(bytes, 'x'));
        thread.push(kOther, std::move(work));
    }
    // The apply thread may not sleep yet.
    void begin() {
        while (!thread.try_stand_in()) {
            std::this_thread::yield();
        }
    }
    void stand_in() {
        begin();
        push_entry();
        thread.apply_and_stand_down();
        EXPECT_EQ(reported, last);
        EXPECT_EQ(reported_on.load(), std::this_thread::get_id());
    }

    std::uint64_t last = 5;
};

TEST_F(StandIn, AppliesAndReportsAndLeavesStoringToTheThread) {
    stand_in();
    EXPECT_LT(other_kv.applied(), Index(last));
    std::promise<Index> committed;
    thread.run_apart([&] { committed.set_value(other_kv.applied()); });
    EXPECT_EQ(committed.get_future().get(), Index(last));
}

TEST_F(StandIn, IsStoredAtTheEnd) {
    allow(5);
    stand_in();
    thread.stop();
    EXPECT_EQ(other_kv.applied(), Index(last));
}

TEST_F(StandIn, LeavesOtherWorkAndWhatIsBehindItToTheThread) {
    stand_in();
    const std::uint64_t before = last;
    std::promise<std::pair<Index, std::thread::id>> seen;
    begin();
    EXPECT_FALSE(thread.try_stand_in());
    push_entry();
    thread.ask(kOther, [&](SetState& state) {
        seen.set_value({state.machine().applied(), std::this_thread::get_id()});
    });
    push_entry();
    thread.apply_and_stand_down();
    const auto [applied, asked_on] = seen.get_future().get();
    EXPECT_EQ(applied, Index(before + 1));
    EXPECT_NE(asked_on, std::this_thread::get_id());
    thread.stop();
    EXPECT_EQ(other_kv.applied(), Index(last));
}

TEST_F(StandIn, LeavesAReplayToTheThread) {
    begin();
    for (int i = 0; i < 4; ++i) {
        push_entry(ApplyThread::kStandInBytesMax / 2);
    }
    thread.apply_and_stand_down();
    thread.stop();
    EXPECT_NE(reported_on.load(), std::this_thread::get_id());
    EXPECT_EQ(other_kv.applied(), Index(last));
}

TEST_F(StandIn, DoesNotPassWhatIsParked) {
    begin();
    ApplyEntries work;
    work.entries.emplace_back().index = Index(6);
    thread.push(kSlow, std::move(work));
    thread.apply_and_stand_down();
    EXPECT_EQ(ask(kOther).get(), Index(2));
    allow(6);
    EXPECT_EQ(ask(kSlow).get(), Index(6));
}

}  // namespace
}  // namespace causeway::replica
