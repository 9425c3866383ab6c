#include <random>
#include <set>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "gateway/admin/tracing/otlp.h"
#include "gateway/admin/tracing/story_text.h"
#include "gateway/admin/tracing/verdict.h"
#include "test/gateway/admin/tracing/nodes.h"

namespace causeway::tracing {
namespace {

constexpr trace::Copy kApp{Branch::kSubscriber, "app"};
constexpr trace::Copy kQueue{Branch::kQueue, "q"};
constexpr trace::Copy kSink{Branch::kSink, "ops"};
constexpr const char* kUsualWay =
    "received proposed durable applied answered stored delivered acknowledged queued ";

// n0 has the publisher, n1 leads, and n2 has the subscriber.
void publish(Nodes& nodes) {
    nodes.at(0, step_of(Kind::kReceived));
    nodes.at(1, step_of(Kind::kProposed, 5));
    nodes.everywhere(step_of(Kind::kDurable, 5));
    nodes.everywhere(step_of(Kind::kApplied, 5));
    nodes.everywhere(step_of(Kind::kStored, 5, kApp));
    nodes.everywhere(step_of(Kind::kQueued, 5, kQueue));
    nodes.at(0, step_of(Kind::kAnswered));
    nodes.at(2, step_of(Kind::kDelivered, 0, kApp));
    nodes.at(2, step_of(Kind::kAcknowledged, 0, kApp));
}

std::string way_of(const Story& story) {
    std::string names;
    for (std::size_t at = 0; at < story.events.size(); ++at) {
        const Event& event = story.events[at];
        EXPECT_TRUE(!event.cause || *event.cause < at);
        EXPECT_GE(story.delay_us(event), 0);
        EXPECT_GE(event.at_us, story.began_us);
        names.append(name_of(event.step.kind)).append(" ");
    }
    return names;
}

std::string gaps_in(const Story& story) {
    std::string all;
    for (const Gap& gap : story.gaps) {
        all.append(gap.node).append(":").append(gap.why).append(" ");
    }
    return all;
}

TEST(Story, ReplicasAreMerged) {
    Nodes nodes;
    publish(nodes);
    const Story story = nodes.story();
    EXPECT_EQ(way_of(story), kUsualWay);
    EXPECT_EQ(story.first(Kind::kDurable)->seen.size(), 3U);
    EXPECT_EQ(story.first(Kind::kDurable)->seen.front().node, "n1");
    EXPECT_EQ(story.delay_us(*story.first(Kind::kApplied)), 300);
    EXPECT_EQ(judge(story).text, "acknowledged; 1 of 1 subscriber has it; waits in queue q");
    EXPECT_EQ(judge(story).state, "waiting");
    nodes.everywhere(step_of(Kind::kQueueAcknowledged, 6, kQueue));
    EXPECT_EQ(judge(nodes.story()).state, "done");
}

TEST(Story, ClocksApartChangeNoOrder) {
    for (const std::int64_t apart_us : {-3'600'000'000L, -1500L, 1500L, 7'000'000L}) {
        Nodes nodes;
        publish(nodes);
        nodes.ahead_us = {0, apart_us, -apart_us};
        const Story story = nodes.story();
        EXPECT_EQ(way_of(story), kUsualWay);
        EXPECT_LT(story.ended_us - story.began_us, 4 * Nodes::kOneWayUs);
        EXPECT_EQ(story.delay_us(*story.first(Kind::kAcknowledged)), 100);
        EXPECT_EQ(story.notes.size(), std::abs(apart_us) > 1500 ? 2U : 0U);
        EXPECT_EQ(gaps_in(story), "");
    }
}

TEST(Story, ANewLeaderProposesAgain) {
    Nodes nodes;
    nodes.at(0, step_of(Kind::kReceived));
    nodes.at(1, step_of(Kind::kProposed, 5));
    nodes.at(1, step_of(Kind::kDurable, 5));
    EXPECT_EQ(judge(nodes.story()).text, "not known to be accepted, not yet acknowledged");
    nodes.at(2, step_of(Kind::kProposed, 6));
    nodes.everywhere(step_of(Kind::kDurable, 6));
    nodes.everywhere(step_of(Kind::kApplied, 6));
    const Story story = nodes.story();
    EXPECT_EQ(way_of(story), "received proposed durable proposed durable applied ");
    EXPECT_EQ(story.events.back().cause, 4U);
    EXPECT_EQ(story.notes.at(0), "the leader of set 1 changed from n1 to n2");
}

TEST(Story, WhatANodeCannotTellIsSaid) {
    Nodes nodes;
    publish(nodes);
    nodes.silent[2] = true;
    EXPECT_EQ(gaps_in(nodes.story()), "n2:silent ");
    EXPECT_EQ(judge(nodes.story()).state, "unknown");
    EXPECT_NE(judge(nodes.story()).text.find("was last seen waiting for app"), std::string::npos);
    nodes.silent[2] = false;
    nodes.start(0);
    EXPECT_EQ(gaps_in(nodes.story()), ":beginning n0:restarted ");
    EXPECT_EQ(judge(nodes.story()).answer, "none");
}

TEST(Story, AReplayedStepKeepsItsPlace) {
    Nodes nodes;
    nodes.at(0, step_of(Kind::kReceived));
    nodes.at(0, step_of(Kind::kAnswered));
    nodes.now_us += 60'000'000;
    trace::Step again = step_of(Kind::kApplied, 5);
    again.replayed = true;
    nodes.at(1, again);
    const Story story = nodes.story();
    EXPECT_EQ(way_of(story), "received applied answered ");
    EXPECT_EQ(story.ended_us - story.began_us, 100);
}

TEST(Verdict, ARefusalHasItsReason) {
    Nodes nodes;
    nodes.at(0, step_of(Kind::kReceived));
    nodes.everywhere(step_of(Kind::kApplied, 5, {}, Outcome::kFailed, "full"));
    nodes.at(0, step_of(Kind::kAnswered, 0, {}, Outcome::kFailed, "0x97"));
    EXPECT_EQ(judge(nodes.story()).text, "refused (full)");
    EXPECT_EQ(judge(nodes.story()).answer, "refused");
}

TEST(Verdict, ItIsOnItsWayUntilTheOtherSetHasIt) {
    Nodes nodes;
    publish(nodes);
    nodes.everywhere(step_of(Kind::kForwarded, 5, {{}, "2"}));
    EXPECT_TRUE(judge(nodes.story()).text.ends_with("q; on its way to set 2"));
    for (trace::Step step : {step_of(Kind::kApplied, 3), step_of(Kind::kForwarded, 3, {{}, "1"})}) {
        step.set = 2;
        nodes.everywhere(step);
    }
    EXPECT_TRUE(judge(nodes.story()).text.ends_with("q; on its way to set 1"));
    nodes.everywhere(step_of(Kind::kApplied, 6));
    EXPECT_TRUE(judge(nodes.story()).text.ends_with("waits in queue q"));
}

TEST(Verdict, EachCopyCounts) {
    Nodes nodes;
    nodes.at(0, step_of(Kind::kReceived));
    nodes.at(0, step_of(Kind::kAnswered));
    nodes.everywhere(step_of(Kind::kSinkQueued, 5, kSink));
    nodes.everywhere(step_of(Kind::kSinkQueued, 5, kSink));
    nodes.at(1, step_of(Kind::kSinkAttempt, 0, kSink));
    nodes.at(1, step_of(Kind::kSinkAttempt, 0, kSink, Outcome::kFailed, "503"));
    EXPECT_EQ(judge(nodes.story()).text, "acknowledged; waits for sink ops (503)");
    nodes.everywhere(step_of(Kind::kDeadLettered, 6, kSink, Outcome::kFailed, "400"));
    EXPECT_EQ(judge(nodes.story()).text, "acknowledged; dead-lettered for sink ops (400)");
    EXPECT_EQ(judge(nodes.story()).state, "failed");
}

TEST(Verdict, WhatIsSentBackAndArrivesHasNotFailed) {
    constexpr trace::Copy kDead{Branch::kQueue, "dead"};
    Nodes nodes;
    nodes.at(0, step_of(Kind::kReceived));
    nodes.at(0, step_of(Kind::kAnswered));
    nodes.everywhere(step_of(Kind::kSinkQueued, 5, kSink));
    for (const std::uint64_t index : {6U, 8U}) {
        nodes.everywhere(
            step_of(Kind::kDeadLettered, index, kSink, Outcome::kFailed, "to the queue dead: 400"));
        nodes.everywhere(step_of(Kind::kQueued, index, kDead));
        EXPECT_EQ(judge(nodes.story()).state, "failed");
        nodes.everywhere(step_of(Kind::kSinkQueued, index + 1, kSink));
        nodes.everywhere(
            step_of(Kind::kDropped, index + 1, kDead, Outcome::kSkipped, trace::kMovedOnByRedrive));
        EXPECT_EQ(judge(nodes.story()).state, "waiting");
    }
    nodes.at(1, step_of(Kind::kSinkAttempt, 0, kSink));
    EXPECT_EQ(judge(nodes.story()).text,
              "acknowledged; sent back from queue dead; delivered to sink ops");
    EXPECT_EQ(judge(nodes.story()).state, "done");
}

TEST(Verdict, ARecordWaitsUntilItIsAppended) {
    constexpr trace::Copy kStream{Branch::kStream, "plant"};
    Nodes nodes;
    nodes.at(0, step_of(Kind::kReceived));
    nodes.at(0, step_of(Kind::kAnswered));
    nodes.everywhere(step_of(Kind::kForwarded, 5, kStream, Outcome::kOk, "to set 2"));
    EXPECT_EQ(judge(nodes.story()).text, "acknowledged; waits for stream plant");
    nodes.everywhere(step_of(Kind::kAppended, 6, kStream, Outcome::kOk, "partition 1, offset 7"));
    EXPECT_EQ(judge(nodes.story()).text,
              "acknowledged; appended to stream plant (partition 1, offset 7)");
    EXPECT_EQ(judge(nodes.story()).state, "done");
    nodes.everywhere(step_of(Kind::kDropped, 7, kStream, Outcome::kFailed, "it is full"));
    EXPECT_EQ(judge(nodes.story()).text, "acknowledged; dropped for stream plant (it is full)");
}

TEST(Story, AnyStepsMakeATreeAndJson) {
    for (unsigned seed = 1; seed <= 60; ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        Nodes nodes;
        for (int count = 0; count < 30; ++count) {
            const auto kind = static_cast<Kind>(1 + random() % 22);
            const auto branch = static_cast<Branch>(kind < Kind::kStored ? 0 : 1 + random() % 4);
            trace::Step step = step_of(kind, random() % 3, {branch, std::to_string(random() % 2)},
                                       static_cast<Outcome>(random() % 3), "\"\xff\x1b");
            step.set = random() % 2;
            step.replayed = random() % 5 == 0;
            nodes.at(random() % 3, step);
        }
        const Story story = nodes.story();
        way_of(story);
        std::string text;
        put_story(story, text);
        EXPECT_TRUE(nlohmann::json::accept(text)) << text;
    }
}

TEST(Otlp, StepsAreChildrenOfTheMessage) {
    Nodes nodes;
    publish(nodes);
    nodes.everywhere(step_of(Kind::kQueued, 5, kQueue));
    const Story story = nodes.story();
    Spans spans;
    for (const Event& event : story.events) {
        spans.add(story, event);
    }
    const auto body = nlohmann::json::parse(spans.body());
    std::set<std::string> ids;
    for (const auto& resource : body.at("resourceSpans")) {
        for (const auto& span : resource.at("scopeSpans").at(0).at("spans")) {
            ids.insert(span.value("spanId", ""));
            EXPECT_EQ(span.value("traceId", ""), "07000000000000000000000000000000");
            EXPECT_EQ(span.value(span.at("name") == "publish" ? "spanId" : "parentSpanId", ""),
                      "0000000000000001");
            EXPECT_EQ(span.value("startTimeUnixNano", "").size(), 19U);
        }
    }
    EXPECT_EQ(ids.size(), 10U);
}

}  // namespace
}  // namespace causeway::tracing
