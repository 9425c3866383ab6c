// The backlog of a shared subscription goes to whichever member has room, oldest first.
#include <algorithm>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "core/message/read_filter.h"
#include "test/core/state/sets.h"

namespace causeway::state::shared_backlogs_test {

using ::testing::ElementsAre;

constexpr std::string_view kFilter = "$share/g/p/#";

class BacklogTest : public ::testing::TestWithParam<Rig::Mode> {
protected:
    struct Worker {
        std::string id;
        std::uint64_t epoch = 0;
        std::uint64_t last_number = 0;
        std::vector<int> got{};
    };

    BacklogTest() {
        limits.level = kLevel;
        limits.inbox = {1'000'000, 1U << 30};
        sets.limits(limits);
        sets.batch_bytes = 4096;
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                for (const Delivery& one : stream.deliveries) {
                    Worker& worker = workers.at(one.nonce);
                    worker.last_number = one.n;
                    worker.got.push_back(
                        std::stoi(payload_of(stream.messages[one.message].body.view())));
                }
            }
        };
    }

    // The worker has room for four messages.
    Worker& add_worker(std::uint32_t set, std::string_view readable = {}) {
        const std::uint64_t nonce = workers.size() + 1;
        Worker& worker = workers[nonce] = {sets.key_in(set, static_cast<int>(nonce))};
        Open command{worker.id, {}, nonce, 3600, 4, false, {}};
        command.opener.readable = readable;
        OpenAnswer answer;
        decode(sets.run(set, command).detail, answer);
        worker.epoch = answer.epoch;
        sets.subscribe(worker.id, worker.epoch, kFilter);
        sets.pump();
        return worker;
    }
    void leave(const Worker& worker) {
        sets.run(sets.home(worker.id), Close{worker.epoch, CloseReason::kLost, {}});
        sets.pump();
    }
    void acknowledge(const Worker& worker) {
        sets.run(sets.home(worker.id), Ack{{{worker.epoch, 1, std::max(worker.last_number, 1UL)}}});
        sets.pump();
    }
    void drain(const Worker& worker) {
        for (std::size_t before = 0; before != worker.got.size();) {
            before = worker.got.size();
            acknowledge(worker);
        }
    }
    // The topic belongs to set 1.
    void publish(int count, std::string_view kind = "up") {
        for (int i = 0; i < count; ++i) {
            sets.publish("", 0, sets.key_in(1) + "/" + std::string(kind),
                         std::to_string(published++));
        }
        sets.pump();
    }
    [[nodiscard]] std::vector<int> all_in_order() const {
        std::vector<int> all(static_cast<std::size_t>(published));
        std::iota(all.begin(), all.end(), 0);
        return all;
    }

    Sets sets{3, GetParam()};
    StateLimits limits;
    std::map<std::uint64_t, Worker> workers;
    int published = 0;
};
CAUSEWAY_STATE_TESTS_OF(SharedBacklogs, BacklogTest);

TEST_P(SharedBacklogs, WorkersOfEverySetShareTheBacklogOfAnOutage) {
    leave(add_worker(2));
    publish(60);
    const std::vector<Worker*> added{&add_worker(1), &add_worker(2), &add_worker(3),
                                     &add_worker(3)};
    for (int round = 0; round < 2; ++round) {
        for (const Worker* worker : added) {
            acknowledge(*worker);
        }
    }
    std::vector<int> all;
    for (const Worker* worker : added) {
        EXPECT_EQ(worker->got.size(), 12U) << worker->id;
        all.insert(all.end(), worker->got.begin(), worker->got.end());
    }
    std::ranges::sort(all);
    published = 48;
    EXPECT_EQ(all, all_in_order());
}

TEST_P(SharedBacklogs, OneNewWorkerGetsAllInOrder) {
    for (const std::uint32_t set : {2U, 2U, 3U}) {
        leave(add_worker(set));
    }
    publish(20);
    const Worker& worker = add_worker(1);
    publish(5);
    drain(worker);
    EXPECT_EQ(worker.got, all_in_order());
}

TEST_P(SharedBacklogs, AFastWorkerTakesWhatWaitsForASlowOne) {
    const Worker& slow = add_worker(1);
    publish(30);
    for (const std::uint32_t set : {1U, 2U}) {
        const Worker& fast = add_worker(set);
        drain(fast);
        EXPECT_EQ(fast.got.size(), 26U);
        leave(fast);
        publish(26);
    }
    EXPECT_THAT(slow.got, ElementsAre(0, 1, 2, 3));
}

TEST_P(SharedBacklogs, WhatALostWorkerHadComesFirst) {
    const Worker& lost = add_worker(1);
    const Worker& other = add_worker(1);
    publish(12);
    leave(lost);
    acknowledge(other);
    drain(other);
    std::vector<int> all = other.got;
    std::ranges::sort(all);
    EXPECT_EQ(all, all_in_order());
    EXPECT_EQ(other.got.back(), 11);
}

TEST_P(SharedBacklogs, AWorkerThatNeverCatchesUpStillGetsWhatALostOneHad) {
    const Worker& busy = add_worker(1);
    const Worker& lost = add_worker(1);
    publish(20);
    leave(lost);
    for (int round = 0; round < 6; ++round) {
        publish(5);
        acknowledge(busy);
    }
    EXPECT_THAT(busy.got, ::testing::IsSupersetOf(lost.got));
}

TEST_P(SharedBacklogs, SmallInboxesAreAllFilledBeforeOneDrops) {
    limits.inbox.messages_max = 10;
    sets.limits(limits);
    for (const std::uint32_t set : {2U, 2U, 3U, 3U}) {
        leave(add_worker(set));
    }
    publish(40);
    EXPECT_EQ(sets.rig(2).statistics().inbox_messages + sets.rig(3).statistics().inbox_messages,
              40U);
}

TEST_P(SharedBacklogs, AStuckWorkerHoldsUpNothingThatOnlyOthersMayRead) {
    std::string only_a;
    std::string only_b;
    append_read_rule(true, kReadRuleAnyQos, "p/+/a", only_a);
    append_read_rule(true, kReadRuleAnyQos, "p/+/b", only_b);
    leave(add_worker(1));
    publish(10, "a");
    publish(2, "b");
    publish(2, "c");
    const Worker& stuck = add_worker(1, only_a);
    EXPECT_THAT(add_worker(1, only_b).got, ElementsAre(10, 11));
    EXPECT_THAT(add_worker(2, only_b).got,
                ElementsAre());  // And what it may not read comes to rest.
    const Worker& any = add_worker(3);
    drain(any);
    EXPECT_THAT(any.got, ::testing::IsSupersetOf({12, 13}));
    EXPECT_EQ(stuck.got.size(), 4U);
}

TEST_P(SharedBacklogs, OfflineMembersCostAMessageNothing) {
    for (int i = 0; i < 30; ++i) {
        leave(add_worker(1));
    }
    for (const bool has_worker : {false, true}) {
        if (has_worker) {
            drain(add_worker(1));
        }
        publish(1);
        const std::uint64_t before = sets.rig(1).cost();
        publish(2);
        // After a start, a set looks once for the members that are connected.
        EXPECT_LE(sets.rig(1).cost() - before, GetParam() == Rig::Mode::kLive ? 8U : 8U + 2 * 31);
    }
}

}  // namespace causeway::state::shared_backlogs_test
