// The client over two sets whose answers the test gives by hand.
#include "gateway/queues/client/client.h"

#include <deque>
#include <optional>

#include <gtest/gtest.h>

namespace causeway::queues {
namespace {

struct TwoSets final : Submitter, Records {
    [[nodiscard]] GroupId home(std::string_view) const override { return home_set; }
    bool submit_to(GroupId set, std::string_view, const CommandTag& tag) override {
        asked.push_back(set.value());
        commands.push_back(tag);
        return true;
    }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return ids; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish&) override { return true; }
    [[nodiscard]] bool has_room(GroupId) const override { return true; }
    [[nodiscard]] bool available(GroupId set) const override { return set != silent; }
    [[nodiscard]] bool all_available() const override { return silent == GroupId(); }
    Records* records() override { return this; }
    void flush() override {}
    void find(std::string_view, Take) override {}
    void read(GroupId, const RecordQuery&, Take take) override { reads.push_back(std::move(take)); }
    void watch(Changed) override {}
    void watch_splits(SplitWatcher&& watcher) override { watchers.push_back(std::move(watcher)); }
    // Effect: set 3 is the home of every name.
    void split() {
        home_set = ids.emplace_back(3);
        for (SplitWatcher& watcher : watchers) {
            watcher(ids.front(), home_set);
        }
    }

    std::vector<GroupId> ids{GroupId(1), GroupId(2)};
    GroupId home_set{1};
    GroupId silent;
    std::vector<SplitWatcher> watchers;
    std::vector<std::uint32_t> asked;
    std::deque<CommandTag> commands;
    std::deque<Take> reads;
};

class QueueClient : public ::testing::Test {
protected:
    // Effect: no set that answers has anything. Returns the number of commands.
    int answer_with_nothing() {
        mq::View view;
        view.fault = mq::Fault::kNotFound;
        RecordsFound found;
        mq::encode(view, found.records.emplace_back().value);
        for (; !sets.reads.empty(); sets.reads.pop_front()) {
            sets.reads.front()(&found);
        }
        client.sets.on_timer();
        std::string empty;
        mq::encode(mq::Answer{}, empty);
        int commands = 0;
        for (; !sets.commands.empty(); sets.commands.pop_front(), ++commands) {
            client.sets.on_result(sets.commands.front(), ResultCode::kOk, empty);
        }
        return commands;
    }
    void answer(const mq::Answer& said) {
        std::string bytes;
        mq::encode(said, bytes);
        client.sets.on_result(sets.commands.at(0), ResultCode::kOk, bytes);
        sets.commands.pop_front();
    }
    void poll(const std::string& queue) {
        client.polls.receive(queue, {}, 30'000, [this](GroupId, const mq::Answer&) { ++ended; });
    }

    MonoMs now = 1'000;
    int ended = 0;
    TwoSets sets;
    SetClient set_client{sets, [this] { return now; }};
    Client client{set_client};
};

TEST_F(QueueClient, NothingIsCreatedOrDeniedWhileASetMayHideTheQueue) {
    sets.silent = GroupId(2);
    std::vector<mq::Fault> faults;
    client.catalog.change(
        "q", [](Definition&) { return true; },
        [&](const Definition& made) { faults.push_back(made.fault); });
    client.catalog.erase("q", [&](mq::Fault fault) { faults.push_back(fault); });
    EXPECT_EQ(answer_with_nothing(), 0);
    EXPECT_EQ(faults, std::vector<mq::Fault>(2, mq::Fault::kUnavailable));
}

TEST_F(QueueClient, WhatHasMovedIsRepeatedAtTheHomeButNotForEver) {
    mq::Answer moved;
    moved.fault = mq::Fault::kMoved;
    mq::Answer told;
    client.calls.call({"q", mq::Send{}}, [&](const mq::Answer& last) { told = last; });
    sets.split();
    answer(moved);
    answer(moved);
    EXPECT_EQ(sets.asked, (std::vector<std::uint32_t>{1, 3}));
    EXPECT_EQ(told.set, GroupId(3));
    EXPECT_EQ(told.fault, mq::Fault::kUnavailable);
}

TEST_F(QueueClient, WhoAsksEverySetAsksAChildThatCameMeanwhile) {
    std::size_t views = 0;
    client.calls.read_all({}, [&](const std::vector<mq::View>& all) { views = all.size(); });
    client.calls.call_all({"q", mq::Purge{}}, [this](const mq::Answer&) { ++ended; });
    sets.split();
    EXPECT_EQ(answer_with_nothing(), 3);
    EXPECT_EQ(views, 3U);
    EXPECT_EQ(ended, 1);
}

TEST_F(QueueClient, APollThatWaitsLooksIntoANewSetAtOnce) {
    poll("q");
    EXPECT_EQ(answer_with_nothing(), 2);
    sets.split();
    EXPECT_EQ(answer_with_nothing(), 3);
    EXPECT_EQ(sets.asked.back(), 3U);
}

TEST_F(QueueClient, NewsSendsOneOfManyPollsToLook) {
    for (int i = 0; i < 100; ++i) {
        poll("q");
    }
    EXPECT_EQ(answer_with_nothing(), 200);
    client.polls.wake({"other", "q"});
    EXPECT_EQ(answer_with_nothing(), 2);
    EXPECT_EQ(ended, 0);
    now += 30'000;
    answer_with_nothing();
    EXPECT_EQ(ended, 100);
    EXPECT_EQ(client.sets.deadline(), 0U);
}

TEST_F(QueueClient, NewsDuringAQuestionIsNotMissed) {
    poll("q");
    client.polls.wake({"q"});
    EXPECT_EQ(answer_with_nothing(), 4);
}

TEST_F(QueueClient, ManyIdleQueuesAreLookedAtLessOften) {
    for (int i = 0; i < 2'000; ++i) {
        poll(std::to_string(i));
    }
    answer_with_nothing();
    now += 7'999;
    EXPECT_EQ(answer_with_nothing(), 0);
    now += 1;
    EXPECT_EQ(answer_with_nothing(), 4'000);
}

}  // namespace
}  // namespace causeway::queues
