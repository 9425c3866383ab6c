// A set whose entries wait for a gateway loop, beside one that goes on.
#include "core/replica/apply_thread.h"

#include <atomic>
#include <chrono>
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
        if (set == kSlow && long_turns) {
            ++turns;
            std::this_thread::sleep_for(std::chrono::milliseconds(21));
        }
        return set == kSlow && slow->applied().value() >= allowed;
    }
    void on_applied(Applied& applied) override {
        reported = applied.group == kSlow ? applied.index.value() : reported.load();
    }
    void on_opened(GroupId, const Route&, const OpenedStream&) override {}
    void on_welcome(GroupId, const Route&, std::uint64_t) override {}
    void on_refused(GroupId, const Route&, AttachRefusal) override {}
    void on_news(GroupId, const Route&, Index, std::shared_ptr<const StreamOutputs>) override {
        ++news;
    }
    void on_records(GroupId, const Route&, std::uint64_t, RecordsFound) override {}

    std::atomic<std::uint64_t> allowed = 2;
    std::atomic<std::uint64_t> reported = 0;  // by the slow set
    int news = 0;
    bool long_turns = false;
    mutable int turns = 0;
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

TEST_F(ParkedSet, IsLentBehindItsEntriesAndThenHoldsUpOnlyItsOwnWork) {
    std::promise<std::unique_ptr<SetState>> lent;
    thread.lend(kSlow,
                [&lent](std::unique_ptr<SetState> state) { lent.set_value(std::move(state)); });
    auto behind = ask(kSlow);
    allow(5);
    auto state = lent.get_future().get();
    EXPECT_EQ(slow_kv.applied(), Index(5));
    thread.run_there([] {});
    EXPECT_EQ(ask(kOther).get(), Index(5));
    EXPECT_EQ(behind.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
    thread.adopt(kSlow, std::move(state));
    EXPECT_EQ(behind.get(), Index(5));
}

TEST_F(ParkedSet, IsFinishedAtTheEnd) {
    EXPECT_EQ(ask(kOther).get(), Index(2));
    thread.stop();
    EXPECT_EQ(slow->applied(), Index(5));
    EXPECT_EQ(slow_kv.applied(), Index(5));
}

TEST_F(ParkedSet, ABeatPassesALongBacklog) {
    thread.ask(kOther, [](SetState& state) {
        Work route = OpenRoute{Route{{NodeId(1), 0}, 1}, 1};
        state.take(route);
    });
    // The next two are queued while the thread is busy, so they are one batch.
    std::promise<int> beats;
    thread.ask(kOther, [&](SetState&) {
        thread.ask(kOther, [this](SetState&) {
            thread.push(kOther, Beat{});
            std::this_thread::sleep_for(std::chrono::milliseconds(21));
        });
        thread.ask(kOther, [&](SetState&) { beats.set_value(news); });
    });
    EXPECT_EQ(beats.get_future().get(), 1);
}

TEST_F(ParkedSet, HasNoTurnBehindEachItemOfTheOthers) {
    constexpr int kItems = 100;
    std::promise<int> seen;
    thread.ask(kOther, [&](SetState&) {
        thread.ask(kOther, [this](SetState&) {
            long_turns = true;
            std::this_thread::sleep_for(std::chrono::milliseconds(21));
        });
        for (int i = 0; i < kItems; ++i) {
            thread.ask(kOther, [](SetState&) {});
        }
        thread.ask(kOther, [&](SetState&) { seen.set_value(turns); });
    });
    EXPECT_LT(seen.get_future().get(), kItems);
    thread.stop();
}

// A flush is such a task. It would never reach its target if a parked set were left out.
TEST_F(ParkedSet, IsStoredBeforeATaskAsFarAsItHasCome) {
    std::promise<std::pair<Index, Index>> stored;
    thread.run_apart([&] { stored.set_value({slow_kv.applied(), other_kv.applied()}); });
    EXPECT_EQ(stored.get_future().get(), std::pair(Index(2), Index(5)));
}

// A busy set keeps rows that come and go in memory. Measuring must not write them.
TEST_F(ParkedSet, IsStoredByAMeasurementOnlyWhenItHadNoEntriesSinceTheLast) {
    const auto stored = [this] {
        std::promise<Index> seen;
        thread.measure([&](const ApplyThread::Spent&) { seen.set_value(other_kv.applied()); });
        return seen.get_future().get();
    };
    EXPECT_EQ(stored(), Index{});
    EXPECT_EQ(stored(), Index(5));
}

TEST_F(ParkedSet, QuietWorkKeepsItsPlaceAndIsDoneWhenAskedForOrWhenMuchHasGathered) {
    allow(5);
    std::uint64_t last = 5;
    const auto push = [&](int entries) {
        for (int i = 0; i < entries; ++i) {
            ApplyEntries work;
            work.entries.emplace_back().index = Index(++last);
            thread.push_quietly(kSlow, std::move(work));
        }
    };
    const auto await = [this](std::uint64_t index) {
        while (reported < index) {
            std::this_thread::yield();
        }
    };
    allowed = 100;
    push(1);
    EXPECT_EQ(ask(kSlow).get(), Index(6));
    push(1);
    thread.wake_for_queued();
    await(7);
    push(16);
    await(8);
}

}  // namespace
}  // namespace causeway::replica
