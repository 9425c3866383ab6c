// Where the messages of queues lie: what blocks cost, how the items of level 0 become blocks, and
// what travels between sets.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "test/core/state/queue/queue_app.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

class QueueBlocks : public ::testing::Test {
protected:
    QueueBlocks() { rig.rise(); }

    Rig rig{Rig::Mode::kLive};
    QueueApp q{rig, "q"};
};

TEST_F(QueueBlocks, SixtyMessagesOfAnEntryTakeAsManyWritesAsOne) {
    q.define({});
    const auto writes_for = [&](std::size_t count) {
        rig.written();
        rig.entry(std::vector(count, rig.numbered(0, QueueSend{"q", "", "x", 0})));
        EXPECT_EQ(q.drain().size(), 2 * count - 1);
        return rig.written();
    };
    EXPECT_EQ(writes_for(60), writes_for(1));
    EXPECT_EQ(rows_in(rig, Table::kBlock), 0U);
}

TEST_F(QueueBlocks, ABacklogLargerThanTheCacheIsReadFromTheTable) {
    const SlotMap slots = SlotMap::even(GroupId(1), 16);  // each has 2 MiB then
    rig.run(0, SetLayout{slots.set_of("q"), slots});
    const std::string body(100'000, 'x');
    q.send({.body = body}, 60);
    rig.read_bytes();
    q.peek({.filter = {.n = 60}});
    EXPECT_EQ(rig.read_bytes(), 0U) << "the newest are in memory";
    mq::Settle all{{}, {{"next", {.body = "done"}}}};
    for (auto got = q.receive(); !got.empty(); got = q.receive()) {
        for (const mq::Held& held : got) {
            all.receipts.push_back(receipt_of(held));
            EXPECT_TRUE(held.n == all.receipts.size() && held.message.body == body);
        }
    }
    EXPECT_GT(rig.read_bytes(), 35 * body.size());
    q.must(all);
    EXPECT_GT(rig.read_bytes(), 70 * body.size()) << "not even one command holds them all";
    EXPECT_EQ(rows_in(rig, Table::kBlock), 1U);
}

TEST_F(QueueBlocks, SharedBodiesCountForTheSliceOfAJob) {
    QueueApp topic(rig, "topic");
    topic.must(mq::DefineTopic{0, {{{.queue = "q"}, {.queue = "r"}}, {}}});
    const std::string body(1U << 20, 'x');
    topic.must(mq::FanOut{std::vector(6, mq::Message{.body = body})});
    q.must(mq::StartJob{{.id = 1, .target = "next"}});
    EXPECT_LT(q.job().done, 6U);
    rig.settle();
    EXPECT_EQ(q.job().done, 6U);
}

TEST_F(QueueBlocks, TheErasedRowsOfAKeyAreNotPassedAgain) {
    q.define({.ordered = true});
    q.send({.body = "x", .key = "k"}, 100);
    rig.passed();
    q.drain();
    EXPECT_EQ(q.counts().acknowledged, 100U);
    EXPECT_LE(rig.passed(), 100U);
}

TEST_F(QueueBlocks, APurgeIsErasedInSteps) {
    const std::string body(100'000, 'x');
    q.send({.body = body}, 30);
    q.must(mq::Purge{});
    rig.step();
    EXPECT_GT(rows_in(rig, Table::kBlock), 0U);
    rig.restart();
    rig.settle();
    EXPECT_EQ(rows_in(rig, Table::kBlock), 0U);
}

// Level 0 has left messages 1 to 600, and 601 with a delay of 100 s. 1 and 2 are leased for 30 s.
class QueueItems : public StateTest {
protected:
    QueueItems() {
        rig.limits({.level = 0});
        rig.run(0, QueueDeclare{.queue = "q", .retention_s = 1000});
        std::vector<std::string> sends;
        for (int n = 1; n <= 601; ++n) {
            sends.push_back(
                rig.numbered(0, QueueSend{"q", "", std::to_string(n), n == 601 ? 100U : 0U}));
        }
        rig.entry(sends);
        const CommandResult result = rig.run(0, QueueReceive{"q", 2, 30});
        ByteReader in(result.detail);
        in.varint();
        QueueMessage message;
        EXPECT_TRUE(next_queue_message(in, message));
        first = {.n = message.n, .lease = message.lease};
        EXPECT_EQ(rig.run(0, mq::Command{"q", mq::Purge{}}).code, ResultCode::kInvalid);
        rig.rise();
    }

    QueueApp q{rig, "q"};
    mq::Held first;
};
CAUSEWAY_STATE_TESTS_OF(QueueMigration, QueueItems);

TEST_P(QueueMigration, KeepsOrderLeasesAndDelaysWithoutWaitingForSteps) {
    EXPECT_EQ(q.settle(first), mq::Fault::kNone);
    q.send("new");
    std::string older;
    for (int n = 3; n <= 600; ++n) {
        older += std::to_string(n) + " ";
    }
    EXPECT_EQ(q.drain(), older + "new");
    rig.pass_s(30);
    EXPECT_EQ(q.one().receive_count, 2U);
    EXPECT_EQ(q.drain(), "");
    rig.pass_s(70);
    EXPECT_EQ(q.drain(), "2 601");
}

TEST_P(QueueMigration, GoesInStepsAndKeepsTheAgeOfMessages) {
    rig.pass_s(10);
    EXPECT_EQ(q.view(mq::Query::Kind::kMessages).fault, mq::Fault::kUpgrading);
    rig.settle();
    EXPECT_EQ(rows_in(rig, Table::kItem), 0U);
    EXPECT_EQ(q.counts().leased, 2U);
    EXPECT_EQ(q.counts().delayed, 1U);
    rig.pass_s(990);
    rig.settle();
    EXPECT_EQ(q.counts().expired, 601U);
}

TEST_P(QueueMigration, APurgeInTheMiddleTakesTheItemsToo) {
    q.one();
    q.must(mq::Purge{});
    EXPECT_EQ(q.last().number, 601U);
    rig.settle();
    EXPECT_EQ(rows_in(rig, Table::kItem) + rows_in(rig, Table::kBlock), 0U);
}

// One queue, whose home is set 1. Set 2 begins at level 0.
class QueueInTwoSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    QueueInTwoSets() {
        sets.rig(1).rise();
        sets.rig(2).limits({.level = 0});
    }
    std::string name() {
        std::string text = "q";
        while (sets.home(text) != 1) {
            text += 'q';
        }
        return text;
    }
    void define(const mq::Settings& settings) {
        home.define(settings);
        sets.pump();
    }
    // A publish in set 2, of which a rule makes a message.
    ResultCode route(std::string_view body, std::string outputs = {}) {
        append_route_output(
            {.kind = RouteKind::kQueue, .target = home.name(), .key = "k", .body = body}, outputs);
        return sets.rig(2).publish(0, Publish{.topic = sets.key_in(2), .outputs = outputs}, "x");
    }

    Sets sets{2, GetParam()};
    QueueApp home{sets.rig(1), name()};
    QueueApp away{sets.rig(2), name()};
};
CAUSEWAY_STATE_TESTS_OF(QueueHome, QueueInTwoSets);

TEST_P(QueueHome, ItsDefinitionRaisesAnotherSetWhoseMessagesStayThere) {
    route("before");
    define({.rewind_s = 5});
    sets.rig(2).limits({.level = 0});
    EXPECT_EQ(sets.rig(2).machine().limits().level, 3U);
    EXPECT_EQ(away.describe().settings.rewind_s, 5U);
    route("after");
    EXPECT_EQ(away.drain(), "before after");
    EXPECT_EQ(away.act(mq::Delete{}), mq::Fault::kInvalid);
    home.must(mq::Delete{});
    sets.pump();
    EXPECT_FALSE(away.exists());
}

TEST_P(QueueHome, GetsOrderedMessagesOnceAndInOrderOverABadLink) {
    define({.ordered = true});
    Random random(1);
    for (const char* body : {"1", "2", "3", "4", "5", "6"}) {
        route(body);
        sets.send();
        sets.deliver_any(random);
        sets.change_leader(2);
    }
    sets.pump();
    EXPECT_EQ(away.drain(), "");
    EXPECT_EQ(home.drain(), "1 2 3 4 5 6");
}

TEST_P(QueueHome, FindsTheDuplicatesOfAllSets) {
    define({});
    home.send({.body = "first", .deduplication_id = "id"});
    away.send({.body = "second", .deduplication_id = "id"});
    sets.pump();
    EXPECT_EQ(home.counts().duplicates, 1U);
    EXPECT_EQ(home.drain() + away.drain(), "first");
}

TEST_P(QueueHome, TakesWhatIsUnderWayWhenItIsFullAndStopsTheOthers) {
    define({.messages_max = 1, .ordered = true});
    route("1");
    route("2");
    sets.pump();
    EXPECT_EQ(route("3"), ResultCode::kQuotaExceeded);
    EXPECT_EQ(home.drain(), "1 2");
    sets.pump();
    EXPECT_EQ(route("3"), ResultCode::kOk);
}

TEST_P(QueueHome, ASetThatBecomesTheHomeDecidesWhetherItIsFull) {
    define({.messages_max = 1, .ordered = true});
    route("1");
    sets.pump();
    sets.lead(2, SetLayout{GroupId(2), SlotMap::even(GroupId(2), 1)});
    sets.lead(2, SetLayout{GroupId(2), SlotMap::even(GroupId(1), 2)});
    EXPECT_EQ(route("2"), ResultCode::kOk);
}

TEST_P(QueueHome, GetsTheOutputOfAPublishWhoseRepublishHasFilledTheWay) {
    define({.ordered = true});
    const std::string client = sets.key_in(1);
    const std::string topic = sets.key_in(2, 1);
    sets.subscribe(client, sets.open(client, 1), topic);
    sets.pump();
    sets.rig(2).limits({.peer = {.messages_max = 1}});
    std::string outputs;
    append_route_output(
        {.kind = RouteKind::kRepublish, .target = topic, .body = make_body("", "x"), .qos = 1},
        outputs);
    EXPECT_EQ(route("accepted", outputs), ResultCode::kOk);
    EXPECT_EQ(route("refused"), ResultCode::kQuotaExceeded);
    sets.pump();
    EXPECT_EQ(home.drain(), "accepted");
}

}  // namespace
}  // namespace causeway::state
