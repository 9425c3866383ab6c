// Which messages get a mark, how many steps they get, and the context that is passed on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/command.h"
#include "core/trace/context.h"
#include "core/trace/marker.h"
#include "test/core/trace/traced.h"

namespace causeway::trace {
namespace {

class MarkerTest : public ::testing::Test {
protected:
    int marks(const Newcomer& message, int times = 1, MonoMs now = 0) {
        int count = 0;
        for (int i = 0; i < times; ++i) {
            count += marker.mark(message, now, notes) ? 1 : 0;
        }
        return count;
    }
    KeptSteps kept;
    Marker marker{&kept, 1};
    Notes notes;
};

TEST_F(MarkerTest, AMessageMustMeetAllThatATraceNames) {
    EXPECT_FALSE(marker.looks(true));
    kept.select({{{1, "a", "t/#"}, {2, "", "t/1"}}});
    EXPECT_EQ(marks({"b", "t/2"}) + marks({"a", "u"}) + marks({"b", "u", kSampled}), 0);
    ASSERT_EQ(marks({"a", "t/1"}), 1);
    EXPECT_THAT(notes.all().at(0).wanted, ::testing::ElementsAre(1, 2));
    kept.select({});
    EXPECT_EQ(marks({"a", "t/1"}), 0);
}

TEST_F(MarkerTest, SamplesAndFollows) {
    kept.select({{}, 0, true});
    EXPECT_EQ(marks({"a", "t", kUnsampled}) + marks({"a", "t", "00-nonsense"}), 0);
    ASSERT_EQ(marks({"a", "t", kSampled}), 1);
    EXPECT_EQ(notes.all().at(0).parent, 255U);
    EXPECT_TRUE(traceparent_of(notes.all().at(0).mark).starts_with(kSampled.substr(0, 36)));
    kept.select({{}, 100});
    EXPECT_NEAR(marks({"a", "t"}, 20'000), 200, 60);
}

TEST_F(MarkerTest, ClientsWhoSampleEverythingDoNotStarveATrace) {
    kept.select({{{1, "a", ""}}, 0, true, 5});
    EXPECT_EQ(marks({"b", "t", kSampled}, 9), 5);
    EXPECT_EQ(marks({"a", "t"}, 9), 5);
    EXPECT_EQ(kept.passed, 8);
    EXPECT_EQ(marks({"a", "t"}, 1, 1'000), 1);
}

TEST_F(MarkerTest, TheStepsOfAMessageStayBoundedAmongManyOthers) {
    std::uint32_t noted = 0;
    for (std::uint64_t other = 2; other < 10'000; ++other) {
        noted += notes.add(Mark{{}, 1}, StepKind::kSinkAttempt, {}, {}, Outcome::kFailed) != nullptr
                     ? 1
                     : 0;
        notes.add(Mark{{}, other}, StepKind::kStored);
    }
    EXPECT_EQ(noted, kStepsOfKindMax);
    EXPECT_NE(notes.add(Mark{{}, 1}, StepKind::kSinkAttempt), nullptr);
}

TEST(MarkedBody, HasItsBytesAndTheContentOfTheUnmarkedOne) {
    const std::string plain = marked_body(0, "x");
    const std::string marked = marked_body(0x0102, "x");
    EXPECT_EQ(marked, std::string("\x80\0\xAB", 3) + std::string(21, '\0') + "\1\2" + plain);
    Publish first;
    first.packet_id = 1;
    first.body = plain;
    Publish again = first;
    again.body = marked;
    EXPECT_EQ(mark_of(first).content, mark_of(again).content);
}

TEST(CarriedContext, IsPassedOnOnlyIfItIsFitForAHeader) {
    EXPECT_EQ(checked_context("01" + std::string(kSampled.substr(2)) + "-\r\nA: b", "").parent, "");
    EXPECT_EQ(checked_context(kSampled, "a=b\r\nA: b").state, "");
    std::string carried;
    append_carried(checked_context(kUnsampled, "a=b"), carried);
    EXPECT_EQ(without_carried(carried), "");
    EXPECT_EQ(onward_context(marked_body(0, "x", carried)).parent, kUnsampled);
    const Context traced = onward_context(marked_body(7, "x", carried));
    EXPECT_EQ(traced.parent, "00-ab000000000000000000000000000000-0000000000000007-01");
    EXPECT_EQ(traced.state, "a=b");
    std::vector<std::pair<std::string, std::string>> headers{{"TraceParent", "own"}};
    add_onward_headers(marked_body(7, "x", carried), headers);
    EXPECT_EQ(headers.size(), 1U);
}

}  // namespace
}  // namespace causeway::trace
