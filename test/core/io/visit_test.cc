// Turns that another thread takes in a loop's place.
#include <chrono>
#include <future>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/io/loop.h"
#include "core/io/mailbox.h"
#include "core/io/timer.h"

namespace causeway::io {
namespace {

using namespace std::chrono_literals;

class Visits : public testing::Test {
protected:
    void start() {
        thread_ = std::thread([this] { loop_.run_with_visitors(); });
    }
    void stop() {
        if (thread_.joinable()) {
            loop_.stop();
            thread_.join();
        }
    }
    void TearDown() override { stop(); }
    void visit(absl::FunctionRef<void()> work) {
        while (!loop_.visit(work)) {
            std::this_thread::yield();
        }
    }

    Loop loop_;
    std::thread thread_;
};

TEST_F(Visits, AreRefusedByALoopThatDoesNotRunOrIsInATurn) {
    EXPECT_FALSE(loop_.visit([] { FAIL(); }));
    start();
    std::promise<void> entered;
    std::promise<void> tried;
    loop_.post([&] {
        entered.set_value();
        tried.get_future().wait();
    });
    entered.get_future().wait();
    EXPECT_FALSE(loop_.visit([] { FAIL(); }));
    tried.set_value();
    stop();
    EXPECT_FALSE(loop_.visit([] { FAIL(); }));
}

TEST_F(Visits, EndWithTheHooksOnTheVisitorsThread) {
    bool worked = false;
    std::thread::id ended_on;
    const TurnHook hook = loop_.at_turn_end([&] {
        if (std::exchange(worked, false)) {
            ended_on = std::this_thread::get_id();
        }
    });
    start();
    visit([&] { worked = true; });
    stop();
    EXPECT_EQ(ended_on, std::this_thread::get_id());
}

TEST_F(Visits, DoNotOvertakeWhatWasPosted) {
    start();
    int posted = 0;
    for (int round = 1; round <= 500; ++round) {
        loop_.post([&] { ++posted; });
        visit([&] { EXPECT_EQ(posted, round); });
    }
    stop();
}

TEST_F(Visits, WakeTheLoopForATimerAndForAnotherTurn) {
    std::promise<void> fired;
    std::promise<void> turned;
    Timer timer(loop_, [&] { fired.set_value(); });
    int turns_left = 0;
    const TurnHook hook = loop_.at_turn_end([&] {
        if (turns_left != 0 && --turns_left == 0) {
            turned.set_value();
        }
    });
    start();
    visit([&] { timer.start(5, 0); });
    EXPECT_EQ(fired.get_future().wait_for(60s), std::future_status::ready);
    visit([&] {
        turns_left = 2;
        loop_.again();
    });
    EXPECT_EQ(turned.get_future().wait_for(60s), std::future_status::ready);
    stop();
}

TEST_F(Visits, AndWakeUpsTogetherLoseNothingAndKeepEachSendersOrder) {
    constexpr int kEach = 5'000;
    std::vector<int> next(3);
    int missing = kEach * static_cast<int>(next.size());
    std::promise<void> done;
    Mailbox<std::pair<std::size_t, int>> mailbox(loop_, [&](auto& items) {
        for (const auto& [sender, number] : items) {
            EXPECT_EQ(number, next[sender]++);
            if (--missing == 0) {
                done.set_value();
            }
        }
    });
    start();
    std::vector<std::jthread> senders;
    senders.reserve(next.size());
    for (std::size_t sender = 0; sender < next.size(); ++sender) {
        senders.emplace_back([&, sender] {
            for (int number = 0; number < kEach; ++number) {
                mailbox.push_quietly({sender, number});
                if (!loop_.visit([&] { mailbox.drain(); })) {
                    mailbox.signal();
                }
            }
        });
    }
    EXPECT_EQ(done.get_future().wait_for(60s), std::future_status::ready);
    senders.clear();
    stop();
}

}  // namespace
}  // namespace causeway::io
