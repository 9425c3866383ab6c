#include <numeric>

#include <gtest/gtest.h>

#include "core/base/digits.h"
#include "test/gateway/admin/tracing/nodes.h"

namespace causeway::tracing {
namespace {

using Ids = std::vector<std::uint64_t>;

void receive(Nodes& nodes, std::uint64_t message) {
    trace::Step step = step_of(Kind::kReceived, 0, {{}, message % 2 == 0 ? "even" : "odd"});
    step.topic = "t/" + std::to_string(message);
    step.wanted = {100 + message % 5};
    nodes.at(message % 3, step, message);
    nodes.everywhere(step_of(Kind::kApplied, message), message);
}

// Effect: the question's cursor is behind all pages.
Ids all_pages(Nodes& nodes, Question& question) {
    Ids ids;
    for (bool more = true; more;) {
        const Page page = nodes.page(question);
        for (const Story& story : page.stories) {
            ids.push_back(story.mark().message);
        }
        question.cursor = parse_cursor(cursor_text(page.next)).value();
        more = page.more;
    }
    return ids;
}

Ids newest(Nodes& nodes, const Filter& filter) {
    Question question{Ask::kNewest, filter, {}, 4};
    return all_pages(nodes, question);
}

TEST(Ring, KeepsItsBoundAndSaysWhatIsGone) {
    Options small;
    small.ring_bytes = 20'000;
    small.otlp_url = "set";
    Nodes nodes(small);
    EXPECT_EQ(nodes.rings[0]->counts().bytes, 0U);
    receive(nodes, 1);
    for (std::uint64_t message = 2; message <= 200; ++message) {
        nodes.at(0, step_of(Kind::kReceived), message);
        ASSERT_LE(nodes.rings[0]->counts().bytes, small.ring_bytes);
    }
    const RingCounts counts = nodes.rings[0]->counts();
    EXPECT_EQ(counts.unexported, counts.overwritten);
    EXPECT_EQ(counts.overwritten + nodes.rings[0]->take_owed(0, 1000).size(), 200U);
    EXPECT_EQ(nodes.story().gaps.at(0).why, "overwritten");
    EXPECT_EQ(nodes.page({}).gaps.at(0).why, "overwritten");
    EXPECT_TRUE(nodes.page({}).stories.at(0).gaps.empty());
    nodes.at(0, step_of(Kind::kApplied, 9));
    EXPECT_EQ(nodes.story().gaps.at(0).why, "overwritten");
}

TEST(Ring, LongStoriesKeepBothEndsAndShortenTheirPage) {
    Nodes nodes;
    for (std::uint64_t message = 1; message <= 3; ++message) {
        nodes.at(0, step_of(Kind::kReceived), message);
        for (int attempt = 1; attempt <= 1030; ++attempt) {
            nodes.at(0,
                     step_of(Kind::kSinkAttempt, 0, {Branch::kSink, "s"}, Outcome::kFailed,
                             std::to_string(attempt)),
                     message);
        }
    }
    const Page page = nodes.page({});
    ASSERT_EQ(page.stories.size(), 2U);
    EXPECT_EQ(page.stories[0].events.size(), kStepsOfMessageMax);
    EXPECT_EQ(page.stories[0].events.back().step.detail, "1030");
    EXPECT_EQ(page.stories[0].gaps.at(0).why, "cut");
    EXPECT_EQ(nodes.page({Ask::kNewest, {}, page.next}).stories.at(0).mark().message, 1U);
}

TEST(Ring, OwesEachStepOnce) {
    Nodes nodes;
    Ring& ring = *nodes.rings[0];
    nodes.at(0, step_of(Kind::kReceived));
    EXPECT_TRUE(ring.take_owed(1, 10).empty());
    EXPECT_EQ(ring.take_owed(0, 10).at(0).after, 0U);
    EXPECT_TRUE(ring.take_owed(0, 10).empty());
    nodes.at(0, step_of(Kind::kAnswered));
    EXPECT_EQ(ring.take_owed(0, 10).at(0).after, 1U);
}

TEST(Gather, PagesHaveEachMessageOnce) {
    Nodes nodes;
    Ids all(20);
    std::iota(all.rbegin(), all.rend(), std::uint64_t{1});
    for (std::uint64_t message = 1; message <= all.size(); ++message) {
        receive(nodes, message);
    }
    EXPECT_EQ(newest(nodes, {}), all);
    EXPECT_EQ(newest(nodes, {.trace_ids = {trace_id_of({{7}, 1})}}), all);
    EXPECT_EQ(newest(nodes, {.trace = 100, .client = "odd"}), (Ids{15, 5}));
    EXPECT_EQ(newest(nodes, {.topic = "+/7"}), Ids{7});
}

TEST(Gather, FollowingOutlastsSilenceAndRestarts) {
    Nodes nodes;
    receive(nodes, 1);
    Question question{Ask::kChanged, {.client = "odd"}, nodes.page({}).changed, 1};
    EXPECT_EQ(all_pages(nodes, question), Ids{});
    receive(nodes, 2);
    receive(nodes, 3);
    EXPECT_EQ(all_pages(nodes, question), Ids{3});
    nodes.at(2, step_of(Kind::kApplied, 9));
    nodes.silent[2] = true;
    EXPECT_EQ(all_pages(nodes, question), Ids{});
    nodes.silent[2] = false;
    EXPECT_EQ(all_pages(nodes, question), Ids{1});
    nodes.start(2);
    nodes.at(2, step_of(Kind::kApplied, 10), 3);
    EXPECT_EQ(all_pages(nodes, question), Ids{3});
}

TEST(Testimony, WhatIsCutShortIsRefused) {
    Nodes nodes;
    receive(nodes, 3);
    const std::string bytes = encode(nodes.rings[0]->answer({Ask::kSteps, {.messages = {3}}}));
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        EXPECT_FALSE(decode_testimony(bytes.substr(0, size)));
    }
    EXPECT_FALSE(parse_cursor(hex_of(1)));
    EXPECT_FALSE(parse_cursor("x"));
}

}  // namespace
}  // namespace causeway::tracing
