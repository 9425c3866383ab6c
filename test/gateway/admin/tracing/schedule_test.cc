#include "gateway/admin/tracing/schedule.h"

#include <gtest/gtest.h>

namespace causeway::tracing {
namespace {

void store(const control::PutDocument& put, std::uint64_t revision, control::Documents& all) {
    control::Document& document = all[{put.kind, put.name}];
    document.name = put.name;
    document.text = put.text;
    document.revision = revision;
}

control::Documents one_minute() {
    control::Documents all;
    store({"trace", "0000000000000009", 0,
           R"({"client":"dev7","topic":"a/#","one_in":2,"started_ms":100000,"ends_ms":160000,)"
           R"("running":true})"},
          1, all);
    store({"trace", "000000000000000a", 0, "[]"}, 2, all);
    return all;
}

TEST(Schedule, ATraceRunsItsTimeWhateverTheClockSaysAndIsErased) {
    control::Documents all = one_minute();
    Schedule schedule;
    schedule.update({}, 0, 0);
    schedule.update(all, 1000, 999'999'999);
    schedule.update(all, 2000, 0);
    ASSERT_EQ(schedule.traces(0).size(), 1U);
    EXPECT_TRUE(schedule.traces(60'999)[0].running);
    EXPECT_TRUE(schedule.due(60'999).empty());
    EXPECT_EQ(schedule.next_change(2000), 61'000U);
    EXPECT_FALSE(schedule.traces(61'000)[0].running);
    store(std::get<control::PutDocument>(schedule.due(61'000).at(0)), 3, all);
    schedule.update(all, 61'000, 0);
    EXPECT_EQ(schedule.traces(61'000).at(0).wanted.filter, "a/#");
    EXPECT_TRUE(schedule.due(62'000).empty());
    EXPECT_EQ(std::get<control::DeleteDocument>(schedule.due(61'000 + kEndedKeptMs).at(0)).expected,
              3U);
}

TEST(Schedule, ARestartedNodeEndsItOnlyForItself) {
    Schedule schedule;
    schedule.update(one_minute(), 0, 150'000);
    EXPECT_TRUE(schedule.traces(9999).at(0).running);
    EXPECT_FALSE(schedule.traces(10'000).at(0).running);
    EXPECT_TRUE(schedule.due(10'000).empty());
}

TEST(Schedule, TheOldestOfTooManyEndedTracesGoes) {
    control::Documents all;
    for (std::uint64_t id = 1; id <= kEndedMax + 1; ++id) {
        store(put_trace({{id, "", "", 1}, 0, 0, false}, 0), id, all);
    }
    Schedule schedule;
    schedule.update(all, 0, 0);
    ASSERT_EQ(schedule.due(0).size(), 1U);
    EXPECT_EQ(std::get<control::DeleteDocument>(schedule.due(0)[0]).expected, 1U);
}

}  // namespace
}  // namespace causeway::tracing
