// Queues, fan-out topics, outboxes and the stream to itself across splits.
#include <set>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "core/keyed/model.h"
#include "core/state/reconcile.h"
#include "core/state/table/queues.h"
#include "test/core/state/queue/queue_app.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

using mq::Fault;
using ::testing::ElementsAre;
using Kind = mq::Query::Kind;

// Set 1 has the slots below 512. It keeps kStays, and gives kMoves to each child in turn.
constexpr std::uint32_t kStays = 0;
constexpr std::uint32_t kMoves = 511;
constexpr std::uint32_t kElsewhere = 1023;

std::string name_in(std::uint32_t slot) {
    for (int i = 0;; ++i) {
        if (std::string name = "q" + std::to_string(i); slot_of(name).value() == slot) {
            return name;
        }
    }
}

class QueuesOfTwoSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    QueuesOfTwoSets() {
        sets.batch_bytes = 4'096;
        sets.rig(1).rise();
        sets.rig(2).rise();
    }
    QueueApp& app(std::uint32_t set, std::uint32_t slot = kMoves) {
        return apps_.emplace_back(sets.rig(set), name_in(slot));
    }
    void settle() {
        sets.cross();
        sets.pump();
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            ASSERT_EQ(sets.rig(set).machine().split().stage, SplitStage::kSettled) << set;
        }
    }
    void split(std::uint32_t parent) {
        sets.split(parent);
        settle();
    }
    ResultCode route(std::uint32_t set, std::string_view body, std::uint32_t slot = kMoves,
                     RouteKind kind = RouteKind::kQueue) {
        std::string outputs;
        append_route_output({.kind = kind, .target = name_in(slot), .key = "k", .body = body},
                            outputs);
        return sets.rig(set).publish(0, {.topic = sets.key_in(set), .outputs = outputs}, "x");
    }
    void owe(std::uint32_t set, std::string_view body) {
        route(set, body, kMoves, RouteKind::kSink);
    }
    std::vector<OutboxItem> outbox(std::uint32_t set) {
        return sets.rig(set).machine().read_outbox(name_in(kMoves), 0, 1'000);
    }
    // What the leaders would give the sink now.
    std::string callable() {
        std::string all;
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            for (const OutboxItem& item : outbox(set)) {
                all += item.request;
            }
        }
        return all;
    }
    void deliver(std::uint32_t set, std::size_t which = 0) {
        sets.lead(set, OutboxDone{name_in(kMoves), outbox(set).at(which).n, true, "", ""});
    }

    Sets sets{2, GetParam()};

private:
    std::deque<QueueApp> apps_;
};
CAUSEWAY_STATE_TESTS_OF(QueueSplit, QueuesOfTwoSets);

TEST_P(QueueSplit, AQueueMovesWholeAndOtherPartsStay) {
    app(1).define({.rewind_s = 60});
    app(1).send("a b");
    app(1).send({.body = "c", .deduplication_id = "id"});
    app(1).must(mq::Prepare{"open", QueueApp::words("d")});
    app(1).must(mq::Decide{"ended", false});
    const mq::Held held = app(1).one();
    route(1, "own", kStays);
    route(1, "foreign", kElsewhere);
    split(1);

    EXPECT_EQ(app(1).counts().sent, 0U);
    EXPECT_EQ(app(3).counts().sent, 3U);
    EXPECT_EQ(app(1).describe().settings.rewind_s, 60U);
    EXPECT_EQ(sets.rig(1).counters().queue.moved, 3U);
    EXPECT_EQ(sets.rig(3).counters().queue.moved, 2U);
    EXPECT_EQ(rows_in(sets.rig(1), Table::kBlock), 2U);
    EXPECT_EQ(rows_in(sets.rig(1), Table::kPrepared), 0U);
    app(3).send({.body = "again", .deduplication_id = "id"});
    app(3).must(mq::Decide{"open", true});
    EXPECT_EQ(app(3).act(mq::Prepare{"ended", QueueApp::words("e")}), Fault::kRolledBack);
    EXPECT_EQ(app(3).drain(), "b c d");
    EXPECT_EQ(app(3).settle(held), Fault::kNone);
    EXPECT_EQ(app(1).drain() + app(3, kStays).drain() + app(3, kElsewhere).drain(), "");
    EXPECT_EQ(app(1, kStays).drain() + app(1, kElsewhere).drain(), "ownforeign");
}

TEST_P(QueueSplit, WhatNeedsTheHomeIsNotPerformedAtTheParent) {
    app(1).define({});
    app(1).must(mq::DefineTopic{});
    app(1).send("a");
    sets.split(1);
    const auto words = QueueApp::words("x");
    for (const mq::Action& action : std::vector<mq::Action>{
             mq::Define{}, mq::Delete{}, mq::Send{words}, mq::Prepare{"t", words},
             mq::Decide{"t", false}, mq::TakeChecks{}, mq::DefineTopic{}, mq::DeleteTopic{},
             mq::FanOut{words}, mq::StartJob{{.filter = {.n = 1}}}}) {
        EXPECT_EQ(app(1).act(action), Fault::kMoved) << action.index();
    }
    for (const Kind kind :
         {Kind::kTransaction, Kind::kTransactions, Kind::kTopic, Kind::kMessages}) {
        EXPECT_EQ(app(1).view(kind, {.filter = {.n = 1}}).fault, Fault::kMoved);
    }
    settle();
    EXPECT_EQ(app(1).drain() + app(3).drain(), "a");
}

TEST_P(QueueSplit, AReceiptFindsItsOwnMessageAfterTwoSplits) {
    app(1).send("old");
    const mq::Held old = app(1).one();
    split(1);
    split(3);
    route(1, "new");
    const mq::Held fresh = app(1).one();
    mq::Settle both{{receipt_of(old), receipt_of(fresh)}, {{"next", {.body = "x"}}}};
    EXPECT_EQ(app(1).act(both), Fault::kMoved);
    EXPECT_FALSE(QueueApp(sets.rig(1), "next").exists());
    EXPECT_EQ(app(1).settle({.n = old.n, .lease = fresh.lease}), Fault::kBadReceipt);

    both.sends.clear();
    QueueApp& parent = app(1);
    EXPECT_EQ(parent.act(both), Fault::kMoved);
    EXPECT_EQ(parent.last().outcomes.at(1).fault, Fault::kNone);
    ByteReader in(parent.last().messages);
    mq::Command rest;
    ASSERT_TRUE(decode(in, rest));
    EXPECT_EQ(app(3).act(rest.action), Fault::kMoved);
    app(4).must(rest.action);
    EXPECT_EQ(app(1).counts().messages + app(4).counts().messages, 0U);
}

TEST_P(QueueSplit, UidsAndRanksStayAndNoneIsGivenTwice) {
    app(1).send("old");
    const std::uint64_t uid = app(1).one().message.uid;
    split(1);
    split(3);
    std::vector<std::uint32_t> ranks;
    std::set<std::uint64_t> uids{uid};
    for (const std::uint32_t set : {1, 3, 4}) {
        route(set, "new");
        const mq::View view = app(set).view(Kind::kMessages);
        ranks.push_back(view.rank.value());
        for (const mq::Held& held : mq::messages_of(view.messages)) {
            EXPECT_EQ(uids.insert(held.message.uid).second, held.message.body == "new");
        }
    }
    EXPECT_THAT(ranks, ElementsAre(3, 4, 1));
}

TEST_P(QueueSplit, ALoneSetKeepsItsUidsInBothHalves) {
    Rig parent(GetParam());
    Rig child(GetParam());
    parent.rise();
    std::vector<std::uint64_t> uids;
    for (const std::uint32_t slot : {kStays, kElsewhere}) {
        QueueApp queue(parent, name_in(slot));
        queue.send("m");
        uids.push_back(queue.last().outcomes.at(0).uid);
    }
    parent.run(0, Split{Split::Action::kPrepare, GroupId(1), GroupId(2)});
    child.mirror(parent, GroupId(2));
    parent.run(0, Split{Split::Action::kDivide, GroupId(1), GroupId(2)});
    child.follow(parent);
    EXPECT_THAT(uids, ElementsAre(QueueApp(parent, name_in(kStays)).one().message.uid,
                                  QueueApp(child, name_in(kElsewhere)).one().message.uid));
}

TEST_P(QueueSplit, SendsForBothHalvesArriveOnceAndInOrder) {
    for (const std::uint32_t slot : {kStays, kMoves}) {
        app(1, slot).define({.ordered = true});
    }
    sets.pump();
    const auto send = [this](std::string_view body) {
        route(2, body, kStays);
        route(2, body, kMoves);
    };
    send("1");
    sets.split(1);
    send("2");
    app(2, kElsewhere).define({.rewind_s = 7});
    settle();
    send("3");
    sets.pump();
    EXPECT_EQ(app(1, kStays).drain(), "1 2 3");
    EXPECT_EQ(app(3).drain(), "1 2 3");
    for (const std::uint32_t half : {1, 3}) {
        EXPECT_EQ(app(half, kElsewhere).describe().settings.rewind_s, 7U);
    }
}

TEST_P(QueueSplit, TheNewHomeOfAFullQueueSaysWhenItHasRoom) {
    app(1).define({.messages_max = 1, .ordered = true});
    sets.pump();
    route(2, "1");
    sets.pump();
    split(1);
    EXPECT_EQ(route(1, "2"), ResultCode::kQuotaExceeded);
    EXPECT_EQ(app(3).drain(), "1");
    sets.pump();
    EXPECT_EQ(route(1, "2"), ResultCode::kOk);
    EXPECT_EQ(route(2, "3"), ResultCode::kOk);
}

TEST_P(QueueSplit, ATopicMovesAndASharedBodyServesBothHalves) {
    const std::string body(200, 'b');
    const mq::FanOut publish{{{.body = body, .deduplication_id = "id"}}};
    app(1).must(
        mq::DefineTopic{0, {{{"a", name_in(kStays), {}, {}}, {"b", name_in(kMoves), {}, {}}}, {}}});
    app(1).must(publish);
    split(1);
    app(3).must(publish);
    EXPECT_EQ(app(1, kStays).drain(), body);
    EXPECT_EQ(app(3).drain(), body);
    EXPECT_EQ(rows_in(sets.rig(1), Table::kTopic), 0U);
    EXPECT_EQ(rows_in(sets.rig(1), Table::kSharedBody) + rows_in(sets.rig(3), Table::kSharedBody),
              0U);
}

TEST_P(QueueSplit, AJobGoesOnInOneHalf) {
    app(1).send("a b c");
    app(1).must(mq::StartJob{{.id = 1, .rate_per_s = 1, .target = name_in(kStays)}});
    split(1);
    for (int i = 0; i < 4; ++i) {
        sets.pass_s(1);
    }
    EXPECT_TRUE(app(1).describe().jobs.empty());
    EXPECT_EQ(app(3).job().done, 3U);
    EXPECT_EQ(app(1, kStays).drain() + " " + app(3, kStays).drain(), "a b c");
}

TEST_P(QueueSplit, EachHalfKeepsOnlyTheIdsOfItsQueuesAndForgetsThemInTime) {
    std::deque<std::string> ids;
    mq::Send send;
    for (int i = 0; i < 520; ++i) {
        send.messages.push_back({.deduplication_id = ids.emplace_back(std::to_string(i))});
    }
    for (const std::uint32_t slot : {kStays, kMoves}) {
        app(1, slot).must(send);
        app(1, slot).must(mq::Purge{});
    }
    split(1);
    for (const std::uint32_t half : {1, 3}) {
        Rig& rig = sets.rig(half);
        EXPECT_EQ(rows_in(rig, Table::kDeduplication), 2 + 2 * ids.size());
        rig.pass_s(302);
        rig.settle();
        EXPECT_EQ(rows_in(rig, Table::kDeduplication), 1U);
    }
}

TEST_P(QueueSplit, ASinkThatIsDownHoldsUpNoSplitAndThenGetsAllInOrder) {
    owe(1, "a");
    split(1);
    EXPECT_EQ(rows_in(sets.rig(3), Table::kItem), 0U);
    split(3);  // It holds nothing itself.
    owe(4, "b");
    split(4);
    owe(5, "c");
    owe(1, "x");
    split(1);
    owe(6, "y");
    owe(1, "z");
    deliver(1, 2);
    sets.pump();
    EXPECT_EQ(callable(), "ax");
    std::vector<std::uint32_t> woken;
    sets.on_outputs = [&](std::uint32_t set, const Outputs& out) {
        woken.insert(woken.end(), out.ready_sinks.size(), set);
    };
    for (const auto& [set, then] : {std::pair(1, "xb"), std::pair(4, "xc"), std::pair(1, "cy")}) {
        deliver(set);
        sets.pump();
        EXPECT_EQ(callable(), then);
    }
    EXPECT_THAT(woken, ElementsAre(4, 5, 6));
}

TEST_P(QueueSplit, ARangeClearsAChildOnlyWithAllThatCameBeforeTheSplit) {
    owe(1, "a");
    owe(1, "b");
    owe(1, "c");
    split(1);
    owe(3, "y");
    owe(1, "d");
    owe(1, "e");
    const std::uint64_t first = outbox(1).front().n;
    sets.lead(1, OutboxDone{name_in(kMoves), first + 2, true, "", "", 2});
    sets.pump();
    EXPECT_EQ(callable(), "ab");
    sets.lead(1, OutboxDone{name_in(kMoves), first, true, "", "", 4});
    sets.pump();
    EXPECT_EQ(callable(), "y");
}

TEST_P(QueueSplit, TheWordOfAGrandparentClearsNoOutbox) {
    owe(1, "a");
    split(1);
    owe(3, "b");
    deliver(1);
    split(3);
    owe(4, "c");
    EXPECT_EQ(callable(), "b");
}

TEST_P(QueueSplit, ARecoveryThatHasLostTheWordClearsTheOutbox) {
    owe(1, "a");
    split(1);
    owe(3, "b");
    sets.rig(3).kv().flush();
    deliver(1);
    sets.pump();
    sets.rig(3).crash();
    EXPECT_EQ(callable(), "");
    const SlotMap slots = sets.rig(1).machine().layout()->slots;
    reconcile_recovered_sets(
        {&sets.rig(1).machine(), &sets.rig(2).machine(), &sets.rig(3).machine()}, 1, &slots);
    EXPECT_EQ(callable(), "b");
}

TEST_P(QueueSplit, AnySetTakesThePlainSendsOfAQueueThatSpreads) {
    app(1).define({.spread = true});
    sets.pump();
    EXPECT_EQ(app(2).send("plain"), Fault::kNone);
    EXPECT_EQ(app(2).send({.deduplication_id = "id"}), Fault::kMoved);
    app(1).define({.ordered = true, .spread = true});
    sets.pump();
    EXPECT_EQ(app(2).send("ordered"), Fault::kMoved);
    EXPECT_EQ(app(1).drain() + app(2).drain(), "plain");

    Rig older(GetParam());
    older.run(0, StateLimits{.level = 5});
    EXPECT_EQ(older.run(0, mq::Command{"q", mq::Define{0, {.spread = true}}}).code,
              ResultCode::kInvalid);
}

// The numbers of the items that one half keeps, when set 1 of two gives birth to set 3.
std::vector<std::uint64_t> self_items_kept(bool child) {
    sim::MemoryKv kv;
    Context context{.kv = kv};
    Items items(context);
    Queues queues(context, items);
    Queue& self = queues.open(QueueKind::kSelf, "self");
    for (const std::string& client :
         {name_in(kStays), name_in(kMoves), name_in(kElsewhere), std::string()}) {
        queues.send(self, {.message = {.client_id = client}}, 0);
    }
    for (const std::uint32_t slot : {kStays, kMoves}) {
        std::string recall;
        encode(keyed::DeferredRun{.key = name_in(slot)}, recall);
        const std::string client = name_in(kMoves - slot);
        Item item;
        item.message.client_id = client;
        item.event = recall;
        queues.send(self, item, 0);
    }
    SetLayout layout{GroupId(child ? 3 : 1), SlotMap::even(GroupId(1), 2)};
    layout.slots.divide(GroupId(1), GroupId(3));
    context.layout.set(layout, kv);
    context.half = {.other = GroupId(child ? 1 : 3), .child = child};
    queues.divide();
    std::vector<std::uint64_t> kept;
    queues.read(self, 0, UINT64_MAX, [&](std::uint64_t n, const Item&) { kept.push_back(n); });
    EXPECT_EQ(context.counters().self_made, kept.size());
    return kept;
}

TEST(SelfStreamSplit, WillsAndEventsFollowTheirClientAndRecallsTheirKey) {
    EXPECT_THAT(self_items_kept(false), ElementsAre(1, 3, 4, 5));
    EXPECT_THAT(self_items_kept(true), ElementsAre(2, 6));
}

}  // namespace
}  // namespace causeway::state
