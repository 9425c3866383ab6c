// What apply tells of traced messages, and that their marks change nothing else.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/core/state/queue/queue_app.h"
#include "test/core/trace/traced.h"

namespace causeway::state {
namespace {

using trace::Lines;
using trace::marked_body;

class TracedTest : public StateTest {
protected:
    TracedTest() {
        rig.rise();
        letter.body = body;
    }
    Lines told() { return trace::lines_of(rig.out().steps.all()); }
    Lines publish(std::string_view outputs = {}, bool retain = false) {
        Publish command;
        command.topic = "t";
        command.body = body;
        command.outputs = outputs;
        command.retain = retain;
        command.expiry_s = 10;
        rig.run(0, command);
        return told();
    }
    std::string output(RouteKind kind, std::string_view target) {
        std::string bytes;
        append_route_output({kind, target, {}, body, 0, 1, false, {}}, bytes);
        return bytes;
    }
    void absent(std::string_view client) {
        const std::uint64_t epoch = rig.open(s, client, 1);
        rig.subscribe(s, epoch, "t", 1);
        rig.close(s, epoch);
    }

    StreamId s = rig.hello(1);
    std::string body = marked_body(7, std::string(500, 'x'));
    mq::Message letter;
    QueueApp q{rig, "q"};
};

CAUSEWAY_STATE_TESTS_OF(Traced, TracedTest);

TEST_P(Traced, WhatIsRetainedIsTracedNoFurther) {
    EXPECT_EQ(publish({}, true), (Lines{"-applied: nobody has subscribed", "retained t"}));
    rig.subscribe(s, rig.open(s, "a", 1), "t", 1);
    EXPECT_EQ(rig.outputs(s).messages.at(0).body.view(), unmarked(body));
    EXPECT_EQ(told(), Lines{});
}

TEST_P(Traced, EachCopyInAnInboxEndsWithItsReason) {
    StateLimits limits = rig.machine().limits();
    limits.inbox.messages_max = 1;
    rig.limits(limits);
    absent("a");
    absent("b");
    absent("c");
    EXPECT_EQ(publish(), (Lines{"applied", "stored a", "stored b", "stored c"}));
    rig.pass_s(11);
    rig.open(s, "a", 2);
    EXPECT_EQ(told(), Lines{"!expired a: in its inbox"});
    Open anew;
    anew.client_id = "b";
    anew.clean_start = true;
    rig.open(s, anew);
    rig.step();
    EXPECT_EQ(told(), Lines{"!dropped b: its session ended"});
    rig.publish("t", "untraced");
    EXPECT_EQ(told(), Lines{"!dropped c: its inbox is full, and this was the oldest"});
}

TEST_P(Traced, OutputsOfRulesGoOnAndARefusalNamesWhatIsFull) {
    mq::Settings settings;
    settings.bytes_max = 1 + unmarked(body).size() + 32;
    q.define(settings);
    const std::string outputs = output(RouteKind::kQueue, "q") + output(RouteKind::kSink, "web") +
                                output(RouteKind::kRepublish, "u");
    EXPECT_EQ(publish(outputs),
              (Lines{"applied", "queued q: number 1", "owed web", "republished u"}));
    EXPECT_EQ(publish(outputs), Lines{"!applied: the queue q is full"});
    rig.run(0, OutboxDone{"web", 1, false, "http 400", "dead"});
    EXPECT_EQ(told(), (Lines{"!dead web: to the queue dead: http 400", "queued dead: number 1"}));
}

TEST_P(Traced, CopiesOfATopicShareTheBodyAndKeepTheMark) {
    QueueApp topic{rig, "topic"};
    QueueApp r{rig, "r"};
    topic.must(mq::DefineTopic{kAnyRevision, {{{"1", "q", {}, {}}, {"2", "r", {}, {}}}, {}}});
    topic.must(mq::FanOut{{letter}});
    EXPECT_EQ(rows_in(rig, Table::kSharedBody), 1U);
    EXPECT_EQ(q.counts().bytes, unmarked(body).size() + 32);
    const mq::Held held = q.one();
    EXPECT_EQ(held.message.body, body);
    EXPECT_EQ(told(), Lines{"leased q: number 1, attempt 1"});
    rig.pass_s(31);
    EXPECT_EQ(told(), Lines{"released q: its lease ran out"});
    q.settle(q.one());
    EXPECT_EQ(told(), Lines{"settled q: number 1"});
    r.settle(r.one(), mq::Receipt::Action::kReject, 0, "bad");
    EXPECT_EQ(told(),
              (Lines{"released r: rejected: bad", "!dead r: to the queue parked.queue.r: bad",
                     "queued parked.queue.r: number 1"}));
}

TEST_P(Traced, APurgeTellsOnlyOfWhatWasStillThere) {
    q.send(letter, 2);
    q.settle(q.one());
    q.must(mq::Purge{});
    rig.step();
    EXPECT_THAT(told(), ::testing::ElementsAre(::testing::EndsWith("was purged or deleted")));
}

TEST_P(Traced, APrepareCanBeRepeatedWithoutTheMark) {
    q.must(mq::Prepare{"t1", {letter}});
    letter.body = unmarked(body);
    q.must(mq::Prepare{"t1", {letter}});
    q.must(mq::Decide{"t1", false});
    EXPECT_EQ(told(), Lines{"-dropped q: its transaction was rolled back"});
}

}  // namespace
}  // namespace causeway::state
