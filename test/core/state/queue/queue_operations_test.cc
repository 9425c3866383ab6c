// Each operation of core/queue/command.h in one set, with what can go wrong in it.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/level.h"
#include "core/trace/context.h"
#include "test/core/state/queue/queue_app.h"

namespace causeway::state {
namespace {

using enum mq::Fault;
using enum mq::Receipt::Action;
using enum mq::JobOrder::Kind;
using Ask = mq::Query::Kind;

class QueueOperations : public StateTest {
protected:
    QueueOperations() { rig.rise(); }

    bool woke(const std::string& name) { return rig.out().ready_queues == std::vector{name}; }
    mq::Fault prepare(std::string_view id, std::string_view text) {
        return q.act(mq::Prepare{id, QueueApp::words(text)});
    }
    mq::Fault commit(std::string_view id) { return q.act(mq::Decide{id, true}); }
    mq::Fault roll_back(std::string_view id) { return q.act(mq::Decide{id, false}); }
    void make_dead_letters(std::string_view text) {
        q.define({.dead_letter = "dead"});
        q.send(text);
        q.drain(kReject);
    }
    void subscribe(std::vector<mq::Subscription> all) {
        topic.must(mq::DefineTopic{kAnyRevision, {std::move(all), {}}});
    }
    mq::Fault publish(const mq::Message& message, std::size_t times = 1) {
        return topic.act(mq::FanOut{std::vector(times, message)});
    }

    QueueApp q{rig, "q"};
    QueueApp other{rig, "other"};
    QueueApp dead{rig, "dead"};
    QueueApp topic{rig, "topic"};
};

CAUSEWAY_STATE_TESTS_OF(QueueDefinition, QueueOperations);
CAUSEWAY_STATE_TESTS_OF(QueueSending, QueueOperations);
CAUSEWAY_STATE_TESTS_OF(QueueReceiving, QueueOperations);
CAUSEWAY_STATE_TESTS_OF(QueueKeys, QueueOperations);
CAUSEWAY_STATE_TESTS_OF(QueueJob, QueueOperations);
CAUSEWAY_STATE_TESTS_OF(QueueTransaction, QueueOperations);
CAUSEWAY_STATE_TESTS_OF(QueueTopic, QueueOperations);

TEST_P(QueueDefinition, ChangesOnlyFromTheExpectedRevisionAndCanBeRepeated) {
    q.must(mq::Define{0, {.delay_s = 1}});
    const std::uint64_t first = q.last().number;
    q.must(mq::Define{0, {.delay_s = 1}});
    EXPECT_EQ(q.act(mq::Define{0, {.delay_s = 2}}), kConflict);
    q.must(mq::Define{first, {.delay_s = 2}});
    EXPECT_EQ(q.act(mq::Define{first, {.delay_s = 3}}), kConflict);
    rig.run(0, QueueDeclare{.queue = "q", .retention_s = 9});
    EXPECT_EQ(q.describe().settings.retention_s, 9U);
    EXPECT_EQ(q.describe().settings.delay_s, 2U) << "a rule file leaves alone what it cannot say";
}

TEST_P(QueueDefinition, WhatIsRefusedMakesNoQueue) {
    EXPECT_EQ(QueueApp(rig, "no name").send("a"), kInvalid);
    EXPECT_EQ(q.act(mq::Define{0, {.dead_letter = "q"}}), kInvalid);
    EXPECT_EQ(q.act(mq::Defined{}), kInvalid);
    EXPECT_EQ(q.act(mq::Send{QueueApp::words("a"), false}), kNotFound);
    EXPECT_EQ(q.act(mq::Receive{}), kNotFound);
    EXPECT_EQ(prepare("t", ""), kInvalid);
    rig.limits({.queue = {.messages_max = 1}});
    EXPECT_EQ(prepare("t", "a b"), kFull);
    EXPECT_TRUE(rig.statistics().queues.empty());
}

TEST_P(QueueDefinition, NamesThatDifferInCaseAreTwoQueuesWhichKnowOfEachOther) {
    QueueApp capital(rig, "Q");
    q.send("small");
    capital.send("capital");
    EXPECT_EQ(q.drain(), "small");
    EXPECT_EQ(capital.drain(), "capital");
    EXPECT_EQ(q.view(Ask::kAlikeQueues).queues.at(0).name, "Q");
}

TEST_P(QueueDefinition, QueuesAreListedInPages) {
    QueueApp all(rig, "");
    q.define({.called = true});
    other.define({.dead_letter = "dead"});
    EXPECT_TRUE(all.view(Ask::kQueues, {.max = 1}).more);
    const mq::View second = all.view(Ask::kQueues, {.after = "other", .max = 1});
    EXPECT_EQ(second.queues.at(0).name, "q");
    EXPECT_FALSE(second.more);
    EXPECT_EQ(all.view(Ask::kCalledQueues).queues.at(0).name, "q");
    EXPECT_EQ(dead.view(Ask::kSourceQueues).queues.size(), 1U);
}

TEST_P(QueueDefinition, APurgeTakesAllMessagesButNoTransaction) {
    q.define({.ordered = true});
    q.send("a1 a2");
    prepare("t", "a3");
    const mq::Held held = q.one();
    q.must(mq::Purge{});
    EXPECT_EQ(q.last().number, 2U);
    EXPECT_EQ(q.settle(held), kBadReceipt);
    commit("t");
    rig.settle();
    EXPECT_EQ(q.drain(), "a3");
}

TEST_P(QueueDefinition, ADeletedQueueLeavesNoRowAndItsSuccessorKnowsNothingOfIt) {
    const std::size_t rows = rig.kv().committed().size();
    q.define({.rewind_s = 60, .ordered = true});
    q.send("a1 a2 a3");
    prepare("t", "b");
    const mq::Held held = q.one();
    q.settle(held);
    q.settle(q.one(), kRetry);
    q.must(mq::Delete{});
    rig.settle();
    EXPECT_EQ(rig.kv().committed().size(), rows);
    q.send("anew");
    EXPECT_EQ(q.one().n, held.n);
    EXPECT_EQ(q.settle(held), kBadReceipt);
    EXPECT_EQ(commit("t"), kNoTransaction);
}

TEST_P(QueueSending, OfABatchOnlyTheBadMessageFails) {
    q.define({.messages_max = 2, .message_bytes_max = 3});
    const std::string large = make_body("", "four");
    q.act(mq::Send{{{.body = "a"}, {.body = large}, {.body = "b"}, {.body = "c"}}});
    EXPECT_EQ(q.last().outcomes.at(1).fault, kTooLarge);
    EXPECT_EQ(q.last().outcomes.at(3).fault, kFull);
    EXPECT_EQ(q.drain(), "a b");
    EXPECT_EQ(q.send("c"), kNone);
}

TEST_P(QueueSending, AMessagesOwnDelayReplacesThatOfTheQueue) {
    q.define({.delay_s = 10});
    q.must(mq::Send{
        {{.body = "usual"}, {.body = "now", .delay_s = 0}, {.body = "soon", .delay_s = 2}}});
    EXPECT_EQ(q.drain(), "now");
    EXPECT_EQ(q.last().due_in_ms, 2000U);
    rig.pass_s(2);
    EXPECT_TRUE(woke("q"));
    EXPECT_EQ(q.drain(), "soon");
    rig.pass_s(8);
    EXPECT_EQ(q.drain(), "usual");
}

TEST_P(QueueSending, AnIdIsTakenOnceInFiveMinutes) {
    q.define({.messages_max = 1});
    const mq::Message message{.body = "a", .deduplication_id = "id"};
    EXPECT_EQ(q.send(message, 2), kNone) << "though the first has filled the queue";
    EXPECT_TRUE(q.last().outcomes.at(1).duplicate);
    EXPECT_EQ(q.last().outcomes.at(1).uid, q.last().outcomes.at(0).uid);
    EXPECT_EQ(q.drain(), "a");
    rig.pass_ms(mq::kDeduplicationMs - 1);
    q.send(message);
    other.send(message);
    EXPECT_EQ(q.drain(), "");
    EXPECT_EQ(other.drain(), "a");
    rig.pass_ms(1);
    q.send(message);
    EXPECT_EQ(q.drain(), "a");
    rig.pass_s(10);
    q.send(message);
    EXPECT_EQ(q.drain(), "") << "the end of the first window is not that of the second";
}

TEST_P(QueueReceiving, AReceiptOfYesterdayOfAnotherQueueOrUsedTwiceDoesNothing) {
    q.send("a");
    other.send("b");
    const mq::Held yesterday = q.one();
    rig.pass_s(86'400);
    EXPECT_EQ(q.settle(yesterday), kLeaseOver);
    EXPECT_EQ(q.settle(yesterday, kExtend, 60), kLeaseOver);
    const mq::Held today = q.one();
    EXPECT_EQ(q.settle(yesterday, kAcknowledgeLate), kBadReceipt);
    EXPECT_EQ(q.settle(other.one()), kBadReceipt);
    EXPECT_EQ(q.settle({.n = ~std::uint64_t{0}, .lease = today.lease}), kBadReceipt);
    EXPECT_EQ(q.settle(today), kNone);
    EXPECT_EQ(q.settle(today), kBadReceipt);
    EXPECT_EQ(q.counts().acknowledged, 1U);
}

TEST_P(QueueReceiving, EveryLeaseOfAMessageDeletesItButNoneOfAnEarlierQueue) {
    q.send("a unreceived");
    const mq::Held first = q.one();
    rig.pass_s(30);
    mq::Held second = q.one();
    ++second.lease;
    EXPECT_EQ(q.settle(second, kDelete), kBadReceipt);
    EXPECT_EQ(q.act(mq::Settle{{{first.n + 1, first.lease, kDelete, 0, {}}}, {}}), kBadReceipt);
    EXPECT_EQ(q.settle(first, kDelete), kNone);
    EXPECT_EQ(q.peek(), "unreceived");
    q.must(mq::Delete{});
    q.send("another");
    ASSERT_EQ(q.one().n, first.n);
    EXPECT_EQ(q.settle(first, kDelete), kBadReceipt);
    EXPECT_EQ(q.settle(first, kHide), kBadReceipt);
}

TEST_P(QueueReceiving, EveryLeaseOfAMessageHidesItWithoutAReceive) {
    q.send("a");
    const mq::Held first = q.one();
    rig.pass_s(30);
    EXPECT_EQ(q.settle(first, kHide, 5), kNone);
    EXPECT_EQ(q.counts().leased, 1U);
    EXPECT_EQ(q.settle(first), kBadReceipt);
    rig.pass_s(4);
    EXPECT_EQ(q.drain(), "");
    rig.pass_s(1);
    const mq::Held second = q.one();
    EXPECT_EQ(second.receive_count, 2U);
    EXPECT_EQ(q.settle(first, kHide, 100), kNone);
    rig.pass_s(99);
    EXPECT_EQ(q.settle(second, kExtend, 100), kNone);
    EXPECT_EQ(q.settle(first, kHide, 0), kNone);
    EXPECT_TRUE(woke("q"));
    EXPECT_EQ(q.drain(), "a");
}

TEST_P(QueueReceiving, WhatADeadConsumerLeftOfItsBatchComesBack) {
    q.send("done late extended left");
    const auto got = q.receive();
    q.settle(got.at(0));
    q.settle(got.at(2), kExtend, 31);
    rig.pass_s(30);
    EXPECT_TRUE(woke("q"));
    EXPECT_EQ(q.settle(got.at(1), kAcknowledgeLate), kNone);
    EXPECT_EQ(q.drain(), "left");
    rig.pass_s(1);
    EXPECT_EQ(q.drain(), "extended");
}

TEST_P(QueueReceiving, TimeThatJumpsBackRevivesNoLeaseAndAheadLosesNoMessage) {
    q.send("a");
    q.send({.body = "b", .delay_s = 900});
    const mq::Held held = q.one();
    constexpr SetMs kYears = SetMs{86'400'000} * 3650;
    rig.pass_ms(kYears);
    other.send("x");
    rig.pass_ms(-kYears);
    EXPECT_EQ(q.settle(held), kLeaseOver);
    EXPECT_EQ(q.drain(), "a b");
}

TEST_P(QueueReceiving, ByTagLeavesTheOthers) {
    q.must(mq::Send{{{.body = "none"},
                     {.body = "x", .tags = "\1x"},
                     {.body = "yz", .tags = "\1y\1z"},
                     {.body = "z", .tags = "\1z"}}});
    EXPECT_EQ(bodies_of(q.receive({.max = 9, .tags = {"y", "z"}})), "yz z");
    EXPECT_FALSE(q.last().more);
    EXPECT_EQ(q.drain(), "none x");
}

TEST_P(QueueReceiving, RetriesFollowTheScheduleAndTheDeadLetterTellsOfThem) {
    q.define({.receive_count_max = 4, .dead_letter = "dead", .retry_s = {5, 60}});
    q.send("a");
    const std::uint64_t uid = q.last().outcomes.at(0).uid;
    for (const SetMs delay_ms : {5'000, 60'000, 60'000}) {
        q.settle(q.receive({.consumer = "ann"}).at(0), kRetry, 0, "busy");
        EXPECT_EQ(q.drain(), "");
        EXPECT_EQ(q.last().due_in_ms, delay_ms);
        rig.pass_ms(delay_ms);
    }
    q.settle(q.one(), kRelease);
    const mq::Message letter = dead.one().message;
    EXPECT_EQ(letter.uid, uid);
    EXPECT_EQ(letter.source, "q");
    const auto attempts = mq::attempts_of(letter.attempts);
    ASSERT_EQ(attempts.size(), 4U);
    EXPECT_EQ(attempts[0].consumer, "ann");
    EXPECT_EQ(attempts[0].note, "busy");
    EXPECT_EQ(attempts[3].end, mq::Attempt::End::kReleased);
}

TEST_P(QueueReceiving, OnlyTheNewestAttemptsAreKept) {
    q.send("a");
    for (std::size_t i = 0; i <= mq::kAttemptsMax; ++i) {
        q.settle(q.one(), kRelease, 0, std::to_string(i));
    }
    EXPECT_EQ(mq::attempts_of(q.one().message.attempts).at(0).note, "1");
}

TEST_P(QueueReceiving, ADeadLetterWaitsWhileItsQueueIsFull) {
    q.define({.receive_count_max = 1, .dead_letter = "dead"});
    dead.define({.messages_max = 1});
    q.send("a b");
    q.drain(kReject);
    EXPECT_EQ(dead.drain(), "a");
    EXPECT_EQ(q.peek(), "b");
    rig.pass_s(30);
    EXPECT_EQ(q.drain(), "");
    EXPECT_EQ(dead.drain(), "b");
}

TEST_P(QueueReceiving, ALookTakesNothingAndGoesByTimeAndInPages) {
    q.send("a1 b1");
    rig.pass_s(1);
    q.send("a2 b2");
    q.one();
    const mq::View page = q.view(Ask::kMessages, {.max = 3});
    EXPECT_TRUE(page.more);
    EXPECT_EQ(mq::messages_of(page.messages).at(0).lease, 0U);
    EXPECT_EQ(q.peek({.cursor = page.cursor}), "b2");
    EXPECT_EQ(q.peek({.filter = {.sent_from = rig.now()}}), "a2 b2");
    EXPECT_EQ(q.peek({.filter = {.sent_before = rig.now()}}), "a1 b1");
    EXPECT_EQ(q.peek({.filter = {.key = "a"}}), "a1 a2");
    EXPECT_EQ(q.peek({.filter = {.n = 2}}), "b1");
    EXPECT_FALSE(q.view(Ask::kMessages, {.max = 2, .filter = {.key = "a"}}).more);
    EXPECT_EQ(q.drain(), "b1 a2 b2");
}

TEST_P(QueueKeys, OneMessageOfAKeyIsUnderWayEvenWhileItWaitsForARetry) {
    q.define({.ordered = true});
    q.send("a1 a2 b1 b2");
    const auto got = q.receive();
    ASSERT_EQ(bodies_of(got), "a1 b1");
    q.settle(got[0], kRetry);
    q.settle(got[1]);
    EXPECT_TRUE(woke("q"));
    EXPECT_EQ(q.drain(), "b2");
    rig.pass_s(1);
    EXPECT_EQ(q.drain(), "a1 a2");
}

TEST_P(QueueKeys, ARunComesBackInOrderWhenNoneOfItIsLeased) {
    q.define({.ordered = true});
    q.send("a1 a2 a3");
    const auto got = q.receive({.max = 2, .runs = true});
    ASSERT_EQ(bodies_of(got), "a1 a2");
    q.settle(got[0], kRelease);
    EXPECT_EQ(q.drain(), "");
    q.settle(got[1], kRelease);
    EXPECT_TRUE(woke("q"));
    EXPECT_EQ(q.drain(), "a1 a2 a3");
}

TEST_P(QueueKeys, AReceiveOfRunsGetsWhatWasGivenBackUpToTheFirstThatIsLeased) {
    const auto run = [this] { return q.receive({.max = 10, .runs = true}); };
    q.define({.ordered = true});
    q.send("a1 a2 a3 a4");
    const auto got = run();
    q.send("a5");
    q.settle(got.at(1), kRelease);
    q.settle(got.at(3), kRelease);
    EXPECT_EQ(bodies_of(run()), "");
    q.settle(got[0], kExtend, 1);
    rig.pass_s(1);
    const auto again = run();
    ASSERT_EQ(bodies_of(again), "a1 a2");
    q.settle(again[1], kRelease);
    q.settle(again[0]);
    EXPECT_TRUE(woke("q"));
    const auto last = run();
    ASSERT_EQ(bodies_of(last), "a2");
    q.settle(last[0]);
    EXPECT_EQ(bodies_of(run()), "");
    q.settle(got[2]);
    EXPECT_EQ(bodies_of(run()), "a4 a5");
}

TEST_P(QueueKeys, WhatIsRewoundWaitsForAllOfARun) {
    q.define({.rewind_s = 60, .ordered = true});
    q.send("a1 a2 a3");
    const auto got = q.receive({.max = 3, .runs = true});
    q.settle(got.at(0));
    q.settle(got.at(1), kRelease);
    q.must(mq::StartJob{{.id = 1, .kind = kRewind}});
    EXPECT_EQ(bodies_of(q.receive({.max = 3, .runs = true})), "");
    q.settle(got.at(2), kRelease);
    EXPECT_EQ(bodies_of(q.receive({.max = 3, .runs = true})), "a1 a2 a3");
}

// A replica of an older program performs the same entries.
TEST(QueueAtLevel5, TakesNoEarlierReceiptAndKeepsARunTogether) {
    Rig rig(Rig::Mode::kLive);
    rig.run(0, StateLimits{.level = 5});
    QueueApp q(rig, "q");
    q.define({.ordered = true});
    q.send("a1 a2");
    const auto got = q.receive({.max = 2, .runs = true});
    for (const auto action : {kDelete, kHide}) {
        const mq::Settle settle{{receipt_of(got.at(1)), receipt_of(got[0], action)}, {}};
        EXPECT_EQ(rig.run(0, mq::Command{"q", settle}).code, ResultCode::kInvalid);
    }
    q.settle(got[0], kRelease);
    EXPECT_EQ(bodies_of(q.receive({.runs = true})), "");
    rig.rise();
    q.settle(got[1], kDelete);
    EXPECT_EQ(q.drain(), "a1");
}

TEST_P(QueueKeys, ASmallMessageDoesNotPassOneThatFoundNoRoom) {
    q.define({.bytes_max = 100, .ordered = true});
    EXPECT_EQ(q.send(std::string(100, 'a') + " a2 b1"), kFull);
    EXPECT_EQ(q.drain(), "b1");
}

TEST_P(QueueKeys, WhatIsRewoundComesBeforeNewerMessages) {
    q.define({.rewind_s = 60, .ordered = true});
    q.send("a1 a2");
    q.drain();
    q.send("a3 a4");
    q.must(mq::StartJob{{.id = 1, .kind = kRewind}});
    EXPECT_EQ(q.drain(), "a1 a2 a3 a4");
}

TEST_P(QueueJob, ARewindBringsBackWhatWasAcknowledgedSinceForAllOrOne) {
    q.define({});
    EXPECT_EQ(q.act(mq::StartJob{{.id = 1, .kind = kRewind}}), kNoRewind);
    q.define({.rewind_s = 60});
    for (const char* body : {"a", "b", "c"}) {
        q.send(body);
        q.drain();
        rig.pass_s(20);
    }
    EXPECT_EQ(bodies_of(mq::messages_of(q.view(Ask::kKeptMessages).messages)), "b c");
    const mq::StartJob lately{{.id = 1, .kind = kRewind, .ago_ms = 20'000}};
    q.must(lately);
    EXPECT_EQ(q.drain(), "c");
    q.must(lately);
    EXPECT_EQ(q.drain(), "") << "an order that is repeated";
    q.must(mq::StartJob{{.id = 2, .kind = kRewind, .consumer = "ann"}});
    EXPECT_EQ(bodies_of(q.receive({.max = 9, .consumer = "bob"})), "");
    EXPECT_EQ(bodies_of(q.receive({.max = 9, .consumer = "ann"})), "b c");
}

TEST_P(QueueJob, DeadLettersGoBackSinglyByFilterOrAll) {
    make_dead_letters("leased a b1 b2 c d");
    dead.one();
    dead.must(mq::StartJob{{.id = 1, .filter = {.n = 2}}});
    EXPECT_EQ(q.drain(), "a");
    dead.must(mq::StartJob{{.id = 2, .filter = {.key = "b"}, .target = "other"}});
    EXPECT_EQ(other.drain(), "b1 b2");
    dead.must(mq::StartJob{{.id = 3, .kind = kDrop, .filter = {.key = "c"}}});
    dead.must(mq::StartJob{{.id = 4}});
    EXPECT_EQ(q.drain(), "d");
    EXPECT_EQ(dead.job().skipped, 1U);
}

TEST_P(QueueJob, KeepsItsRateEvenAfterAJumpOfTimeAndCanBeCancelled) {
    make_dead_letters("a b c d");
    dead.must(mq::StartJob{{.id = 1, .rate_per_s = 1}});
    EXPECT_EQ(dead.act(mq::StartJob{{.id = 2}}), kBusy);
    rig.pass_s(1);
    EXPECT_EQ(dead.job().done, 2U);
    EXPECT_EQ(dead.job().total, 4U);
    rig.pass_s(3600);
    EXPECT_EQ(dead.act(mq::CancelJob{2}), kNoJob);
    dead.must(mq::CancelJob{1});
    rig.pass_s(9);
    EXPECT_EQ(q.drain(), "a b c");
}

TEST_P(QueueJob, WaitsForRoomAndLeavesWhatDiesAgain) {
    make_dead_letters("a b");
    q.define({.messages_max = 1, .dead_letter = "dead"});
    dead.must(mq::StartJob{{.id = 1}});
    EXPECT_EQ(dead.job().state, mq::Job::State::kTargetFull);
    EXPECT_EQ(q.drain(kReject), "a");
    rig.pass_s(1);
    EXPECT_EQ(dead.job().state, mq::Job::State::kDone);
    EXPECT_EQ(q.drain(), "b");
    EXPECT_EQ(dead.drain(), "a");
}

TEST_P(QueueJob, WhatASinkGaveUpGoesBackToItsOutbox) {
    std::string outputs;
    append_route_output({.kind = RouteKind::kSink, .target = "hook", .body = "request"}, outputs);
    rig.publish(0, Publish{.topic = "t", .outputs = outputs}, "x");
    rig.run(0, OutboxDone{"hook", 1, false, "HTTP 500", "dead"});
    dead.must(mq::StartJob{{.id = 1, .filter = {.reason = "500"}}});
    EXPECT_EQ(rig.machine().read_outbox("hook", 0, 100).at(0).request, "request");
    EXPECT_EQ(dead.drain(), "");
}

TEST_P(QueueTransaction, IsCommittedOnceAlsoByAnotherLeader) {
    q.define({.messages_max = 2});
    EXPECT_EQ(prepare("t", "a b"), kNone);
    EXPECT_EQ(prepare("t", "a b"), kNone);
    EXPECT_EQ(prepare("t", "a c"), kConflict);
    EXPECT_EQ(q.send("c"), kFull) << "it has its room";
    EXPECT_EQ(q.drain(), "");
    rig.new_leader();
    EXPECT_EQ(commit("t"), kNone);
    EXPECT_EQ(prepare("t", "a b"), kCommitted);
    EXPECT_EQ(commit("t"), kNone);
    EXPECT_EQ(roll_back("t"), kCommitted);
    EXPECT_EQ(q.drain(), "a b");
    EXPECT_EQ(q.view(Ask::kTransaction, {.after = "t"}).transactions.at(0).decision,
              mq::Decision::kCommitted);
    rig.pass_ms(mq::kDecisionMs);
    EXPECT_EQ(commit("t"), kNoTransaction);
}

TEST_P(QueueTransaction, ARepeatedPrepareMayHaveAnotherSpan) {
    StateLimits limits = rig.machine().limits();
    limits.level = 5;
    rig.limits(limits);
    const auto prepare_in = [&](std::string_view span, std::string_view payload) {
        std::string properties;
        if (!span.empty()) {
            const std::string parent =
                "00-" + std::string(32, 'a') + "-" + std::string(span) + "-00";
            trace::append_carried({parent, ""}, properties);
        }
        const std::string body = make_body(properties, payload);
        mq::Message message;
        message.body = body;
        return q.act(mq::Prepare{"t", {message}});
    };
    EXPECT_EQ(prepare_in("1111111111111111", "a"), kNone);
    EXPECT_EQ(prepare_in("2222222222222222", "a"), kNone);
    EXPECT_EQ(prepare_in("", "a"), kNone);
    EXPECT_EQ(prepare_in("1111111111111111", "b"), kConflict);
}

TEST_P(QueueTransaction, ARollbackStandsEvenIfItOvertookThePrepare) {
    EXPECT_EQ(roll_back("early"), kNone);
    EXPECT_EQ(prepare("early", "a"), kRolledBack);
    prepare("t", "b");
    EXPECT_EQ(roll_back("t"), kNone);
    EXPECT_EQ(commit("t"), kRolledBack);
    EXPECT_EQ(q.drain(), "");
}

TEST_P(QueueTransaction, ASilentProducerIsAskedAndAtLastRolledBack) {
    q.define({.check_after_s = 10, .checks_max = 2, .transaction_timeout_s = 60});
    prepare("t", "a");
    EXPECT_TRUE(woke("checks:q"));
    for (const std::size_t asked : {0, 1, 0, 1, 0, 0}) {
        rig.pass_s(5);
        q.must(mq::TakeChecks{9});
        EXPECT_EQ(q.last().transactions.size(), asked);
    }
    EXPECT_EQ(q.view(Ask::kTransactions).transactions.at(0).checks, 2U);
    rig.pass_s(30);
    EXPECT_EQ(commit("t"), kRolledBack);
}

TEST_P(QueueTransaction, AnAcknowledgementAndItsSendsAreDoneTogetherOrNotAtAll) {
    other.define({.messages_max = 1});
    q.send("debit");
    const mq::Receipt receipt = receipt_of(q.one());
    const mq::Addressed credit{"other", {.body = "credit"}};
    EXPECT_EQ(q.act(mq::Settle{{receipt}, {credit, credit}}), kFull);
    EXPECT_EQ(q.last().blamed, "other");
    EXPECT_EQ(q.act(mq::Settle{{receipt, receipt}, {credit}}), kInvalid);
    EXPECT_EQ(q.act(mq::Settle{{receipt}, {credit}}), kNone);
    EXPECT_EQ(other.drain(), "credit");
    EXPECT_EQ(q.act(mq::Settle{{receipt}, {credit}}), kBadReceipt);
    EXPECT_EQ(other.drain(), "");
}

TEST(QueueBindingKeys, AStarIsOneWordAndAHashAnyNumber) {
    for (const char* key :
         {"a.b.c", "a.*.c", "*.*.*", "#", "a.#", "#.c", "a.#.b.c.#", "#.#.*", "#.b.#"}) {
        EXPECT_TRUE(mq::binds(key, "a.b.c")) << key;
    }
    for (const char* key :
         {"", "a.b", "A.b.c", "a.*", "a.b.c.*", "#.b", "a#", "a.b.c.", "#.c.#.c"}) {
        EXPECT_FALSE(mq::binds(key, "a.b.c")) << key;
    }
    EXPECT_TRUE(mq::binds("#.a.b", "a.a.b.a.b"));
    EXPECT_TRUE(mq::binds("#", ""));
    EXPECT_FALSE(mq::binds("*", ""));
}

TEST_P(QueueTopic, GivesOneCopyToEachQueueThatWantsIt) {
    subscribe({{"1", "q", {"x"}, {}}, {"2", "q", {}, {"eu.#"}}, {"3", "other", {"x"}, {"*.paid"}}});
    publish({.body = "all", .tags = "\1x", .deduplication_id = "id", .topic = "eu.paid"}, 2);
    publish({.body = "untagged", .topic = "eu.paid"});
    publish({.body = "unwanted", .topic = "us.paid"});
    EXPECT_EQ(q.drain(), "all untagged");
    EXPECT_EQ(other.drain(), "all");
    EXPECT_EQ(topic.view(Ask::kTopic).topics.at(0).unmatched, 1U);
    topic.must(mq::DeleteTopic{});
    EXPECT_EQ(publish({.body = "late"}), kNotFound);
}

TEST_P(QueueTopic, NoQueueGetsWhatOneHasNoRoomFor) {
    subscribe({{.queue = "q"}, {.queue = "other"}});
    other.define({.messages_max = 1});
    EXPECT_EQ(publish({.body = "a"}, 2), kFull);
    EXPECT_EQ(topic.last().blamed, "other");
    EXPECT_EQ(q.drain(), "a");
}

TEST_P(QueueTopic, StoresABodyOnceUntilItsLastCopyIsGone) {
    subscribe({{.queue = "q"}, {.queue = "other"}, {.queue = "dead"}});
    const std::string body(1000, 'x');
    const auto stored = [&] {
        const auto& rows = rig.kv().committed();
        return std::count_if(rows.begin(), rows.end(),
                             [&](const auto& row) { return row.second.size() >= body.size(); });
    };
    publish({.body = body});
    EXPECT_EQ(stored(), 1);
    EXPECT_EQ(q.drain(), body);
    dead.must(mq::Delete{});
    rig.settle();
    EXPECT_EQ(other.drain(), body);
    EXPECT_EQ(stored(), 0);
}

TEST_P(QueueTopic, ABatchEndsWhenItsMatchingMayTakeTooLong) {
    std::string key = "a";
    while (key.size() < 250) {
        key += ".a";
    }
    subscribe({{"1", "q", {}, std::vector(mq::kTagsMax, "#." + key)}});
    EXPECT_EQ(publish({.topic = key}, 100), kFull);
    EXPECT_EQ(topic.last().outcomes.at(0).fault, kNone);
    EXPECT_LT(q.counts().messages, 20U);
}

}  // namespace
}  // namespace causeway::state
