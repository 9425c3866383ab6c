// A dispatcher that goes by evidence, with its default limits, an outbox and a receiver.
#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <set>

#include "rules/runner/dispatcher.h"

namespace causeway::rules::suspects_test {

using Numbers = std::set<std::uint64_t>;
enum class Order : std::uint8_t { kNone, kByKey, kAll };

struct Refusals : testing::TestWithParam<Order> {
    Refusals() {
        policy.by_evidence = true;
        policy.ordered_by_key = GetParam() == Order::kByKey;
        policy.in_order = GetParam() == Order::kAll;
        policy.max_in_flight = policy.in_order ? 2'000 : 32;
        dispatcher.configure(policy, now);
    }

    void add(std::size_t count) {
        for (; count > 0; --count) {
            owed[++last] = now;
        }
        dispatcher.ready();
    }
    void read(const ReadOutbox& what) {
        std::vector<OwedDelivery> some;
        for (auto at = owed.upper_bound(what.after);
             at != owed.end() && some.size() * request.size() < what.bytes_max; ++at) {
            some.push_back({at->first, at->second, std::to_string(at->first % 8), request});
        }
        read_back += some.size();
        dispatcher.taken(what.id, std::move(some), now, now);
        dispatcher.passed(owed.empty() ? last : owed.begin()->first - 1);
    }
    // Returns when to go on. A round trip takes 10 ms.
    std::optional<MonoMs> turn() {
        for (const auto& [n, taken] : std::exchange(answers, {})) {
            DeliveryOutcome outcome{taken ? OutcomeKind::kDelivered : OutcomeKind::kPermanent, 0,
                                    "no"};
            outcome.doubtful = doubtful && !taken;
            dispatcher.ended(n, outcome, now);
        }
        const DispatchActions actions = dispatcher.poll(now);
        for (const EndDelivery& end : actions.ended) {
            EXPECT_EQ(owed.erase(end.n), 1U);
            (end.delivered ? delivered : given_up).insert(end.n);
        }
        for (const StartDelivery& start : actions.started) {
            answers.emplace_back(start.n, takes(start.n));
        }
        if (actions.read) {
            read(*actions.read);
        }
        EXPECT_LE(dispatcher.deliveries().count(),
                  DispatchLimits().ahead_items + policy.max_in_flight);
        return actions.read || !answers.empty() ? now + 10 : actions.wake_at;
    }
    void run_for(MonoMs ms) {
        for (const MonoMs end = now + ms; now < end;) {
            now = std::min(end, turn().value_or(end));
        }
    }

    MonoMs now = 1'000'000;
    SinkPolicy policy;
    Dispatcher dispatcher{1};
    SharedBytes request = SharedBytes::copy(std::string(200, 'r'));
    std::function<bool(std::uint64_t)> takes = [](std::uint64_t) { return false; };
    bool doubtful = false;
    std::uint64_t last = 0;
    std::map<std::uint64_t, SetMs> owed;
    std::vector<std::pair<std::uint64_t, bool>> answers;
    Numbers delivered;
    Numbers given_up;
    std::size_t read_back = 0;
};

INSTANTIATE_TEST_SUITE_P(, Refusals, testing::Values(Order::kNone, Order::kByKey, Order::kAll));

TEST_P(Refusals, IfAllAreRefusedTheyWaitCheaplyAndGoInByThemselves) {
    add(20'000);
    run_for(3'600'000);
    EXPECT_EQ(owed.size(), 20'000U);
    EXPECT_TRUE(dispatcher.suspects().any());
    EXPECT_LE(dispatcher.counters().sent, 20'000 + 130 * Suspects::kProbes);
    const std::size_t in_a_read = DispatchLimits().read_bytes / request.size();
    EXPECT_LE(read_back, 20'000 + 8 * in_a_read * dispatcher.suspects().rounds());
    takes = [](std::uint64_t n) { return n % 5'000 != 1; };
    run_for(100'000);
    EXPECT_EQ(given_up, (Numbers{1, 5'001, 10'001, 15'001}));
    EXPECT_TRUE(owed.empty());
    EXPECT_FALSE(dispatcher.suspects().any());
}

TEST_P(Refusals, DoubtfulOnesNeedEvidenceAlsoWithAQueueForDeadLetters) {
    policy.by_evidence = false;
    policy.dead_letter = "dead";
    dispatcher.configure(policy, now);
    doubtful = true;
    add(100);
    run_for(600'000);
    EXPECT_EQ(owed.size(), 100U);
    takes = [](std::uint64_t n) { return n != 7; };
    run_for(100'000);
    add(1);  // Without an order, those that went in may all have passed the odd one.
    run_for(1'000);
    EXPECT_EQ(given_up, Numbers{7});
    EXPECT_TRUE(owed.empty());
}

TEST_P(Refusals, DoubtfulOnesKeepToALimitOfAttempts) {
    policy.by_evidence = false;
    policy.attempts_max = 3;
    dispatcher.configure(policy, now);
    doubtful = true;
    takes = [](std::uint64_t n) { return n != 7; };
    add(100);
    run_for(100'000);
    EXPECT_EQ(given_up, Numbers{7});
    EXPECT_EQ(dispatcher.counters().sent, 102U);
}

TEST_P(Refusals, OddOnesAmongOthersAreGivenUpAfterFewAttempts) {
    takes = [](std::uint64_t n) { return n % 10 != 3; };
    add(10'000);
    run_for(30'000);
    EXPECT_EQ(delivered.size(), 9'000U);
    EXPECT_GE(given_up.size(), 990U);  // The last may lack one that came behind them.
    EXPECT_LE(dispatcher.counters().sent, 12'000U);
    add(1);
    run_for(1'000);
    EXPECT_EQ(given_up.size(), 1'000U);
}

TEST_P(Refusals, MoreBadOnesInARowThanMemoryHoldsDelayTheNextBySeconds) {
    takes = [](std::uint64_t n) { return n > 6'000; };
    add(6'020);
    run_for(20'000);
    EXPECT_EQ(delivered.size(), 20U);
    add(1);
    run_for(10'000);
    EXPECT_EQ(given_up.size(), 6'000U);
}

TEST_P(Refusals, OutagesThatComeAndGoBlameNobody) {
    Random random(3);
    bool works = true;
    takes = [&](std::uint64_t) { return works; };
    for (int turns = 0; turns < 60; ++turns, works = !works) {
        for (std::uint64_t left = 20 + random.below(30); left > 0; --left) {
            add(random.below(10));
            run_for(10);
        }
    }
    run_for(10'000);
    EXPECT_EQ(given_up, Numbers{});
    EXPECT_TRUE(owed.empty());
}

TEST_P(Refusals, ASecondOutageWhileTheyGoInBlamesNobody) {
    add(20'000);
    run_for(60'000);
    takes = [&](std::uint64_t) { return delivered.size() < 3'000; };
    run_for(200'000);
    EXPECT_GE(delivered.size(), 3'000U);
    EXPECT_EQ(given_up, Numbers{});
}

TEST_P(Refusals, ALateAnswerFromBeforeTheOutageIsNoEvidence) {
    add(5);
    turn();
    turn();
    ASSERT_EQ(answers.size(), 5U);
    answers.erase(answers.begin());
    answers.emplace_back(1, true);
    run_for(100'000);
    EXPECT_EQ(delivered, Numbers{1});
    EXPECT_EQ(given_up, Numbers{});
}

TEST_P(Refusals, OneThatPassesOnAnotherConnectionAsTheOutageBeginsIsNoEvidence) {
    takes = [&](std::uint64_t n) { return n == 8 && GetParam() != Order::kAll; };
    add(8);
    run_for(100'000);
    EXPECT_EQ(delivered.size(), GetParam() == Order::kAll ? 0U : 1U);
    EXPECT_EQ(given_up, Numbers{});
}

TEST_P(Refusals, GoodOnesBehindMoreBadOnesThanAreProbedGoInWithoutNewTraffic) {
    add(1'000);
    run_for(60'000);
    takes = [](std::uint64_t n) { return n > 200; };
    run_for(3'600'000);
    EXPECT_EQ(delivered.size(), 800U);
    EXPECT_EQ(given_up.size(), 200U);
}

TEST_P(Refusals, ProbesThatAreUnderWayWhenAGoodOneGoesInAreGivenUpToo) {
    for (int turns = 0; turns < 12; ++turns) {
        const std::size_t bad = turns < 6 ? 100 : 1;
        takes = [good = last + bad + 1](std::uint64_t n) { return n == good; };
        add(bad);
        for (int left = 1'000; left > 0 && dispatcher.suspects().rounds() == 0; --left) {
            now = turn().value_or(now);
        }
        for (int i = 0; i < turns % 6; ++i) {
            now = std::min(now + 10, turn().value_or(now));
        }
        add(1);
        run_for(600'000);
        ASSERT_EQ(owed.size(), 0U) << turns;
    }
}

TEST(Suspects, TheOnlyOneKeepsEvidenceThatComesWhileItIsProbed) {
    Suspects suspects;
    suspects.add(1, 1);
    suspects.probe_at(0);
    suspects.plan(0);
    const std::uint64_t probe = suspects.recall()->probe;
    suspects.recall()->after = 1;
    suspects.end_recall();
    suspects.delivered({2});
    suspects.add(1, 3, probe);
    suspects.plan(0);
    EXPECT_TRUE(suspects.recall() != nullptr && suspects.recall()->trial != 0);
}

TEST(Suspects, QuickRefusalsDoNotOutrunSlowDeliveries) {
    Suspects suspects;
    for (std::uint64_t n = 1; n < 8 && suspects.recall() == nullptr; n += 2) {
        suspects.add(n + 2, n + 2);
        suspects.delivered({n + 1});
        suspects.plan(0);
    }
    ASSERT_NE(suspects.recall(), nullptr);
    EXPECT_NE(suspects.recall()->trial, 0U);
    EXPECT_EQ(suspects.recall()->until, 3U);
}

TEST_P(Refusals, AnOperatorHasAllTriedAndNoneBlamed) {
    add(1'000);
    run_for(60'000);
    takes = [](std::uint64_t n) { return n == 1'000; };
    dispatcher.retry_now(now);
    for (const MonoMs end = now + 2'000; delivered.empty() && now < end; now += 10) {
        turn();
    }
    EXPECT_EQ(delivered, Numbers{1'000});
    EXPECT_EQ(given_up, Numbers{});
}

TEST_P(Refusals, AgeAndAQueueForDeadLettersEndThem) {
    add(5'000);
    run_for(policy.age_max_ms / 2);
    add(5'000);
    run_for(policy.age_max_ms / 2 + 2 * policy.backoff_max_ms);
    EXPECT_EQ(given_up.size(), 5'000U);
    policy.by_evidence = false;
    dispatcher.configure(policy, now);
    run_for(10'000);
    EXPECT_TRUE(owed.empty());
    EXPECT_FALSE(dispatcher.suspects().any());
}

TEST_P(Refusals, WhatCanNeverGoNeedsNoEvidence) {
    add(1);
    turn();
    turn();
    dispatcher.ended(1, {.kind = OutcomeKind::kPermanent, .reason = "expired", .certain = true},
                     now);
    EXPECT_EQ(dispatcher.poll(now).ended.size(), 1U);
}

}  // namespace causeway::rules::suspects_test
