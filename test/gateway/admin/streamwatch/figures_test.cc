#include "gateway/admin/streamwatch/figures.h"

#include <gtest/gtest.h>

#include "gateway/streams/client/lag.h"

namespace causeway::streamwatch {
namespace {

TEST(Lag, CountsOnlyRecordsThatAreThere) {
    constexpr streaming::Offset kGap = 1'000'000'000'000;
    streaming::PartitionStatus partition;
    partition.start = 10;
    partition.end = 30;
    partition.counts.retained = 20;
    EXPECT_EQ(streaming::lag_of(partition, 0), 20U);
    EXPECT_EQ(streaming::lag_of(partition, 25), 5U);
    EXPECT_EQ(streaming::lag_of(partition, UINT64_MAX), 0U);
    partition.end += 2 * kGap;
    EXPECT_EQ(streaming::lag_of(partition, 25), 5U);
    EXPECT_EQ(streaming::lag_of(partition, 30), 0U);
    partition.counts.retained = 3;
    EXPECT_EQ(streaming::lag_of(partition, 25), 3U);
}

TEST(Figures, OnlyTheLargestGetSeries) {
    Census census;
    for (streaming::Id id = 1; id <= kSeriesMax + 1; ++id) {
        auto stream = std::make_shared<streaming::Definition>();
        stream->name = "s" + std::to_string(id);
        stream->id = id;
        stream->slots = {Slot(0)};
        census.streams.push_back(std::move(stream));
        streaming::PartitionStatus& partition = census.survey.partitions.emplace_back();
        partition.id = {id, 0};
        partition.end = partition.counts.retained = partition.counts.bytes = id;
        auto& group = census.groups.groups.emplace_back();
        group.name = "\"\n\xff" + std::to_string(id);
        group.positions = {{{id, 0}, 0}, {{9'999, 0}, 0}};
    }
    const Figures figures = figures_of(census, [](Slot) { return GroupId(3); }, 7);
    const auto has = [&](const char* text) {
        return figures.metrics.find(text) != std::string::npos;
    };
    EXPECT_TRUE(has("causeway_streams 501\n"));
    EXPECT_TRUE(has("causeway_stream_retained_bytes{stream=\"s2\"} 2\n"));
    EXPECT_TRUE(has("2\",stream=\"s2\"} 2\n"));
    EXPECT_FALSE(has("\"s1\""));
    EXPECT_FALSE(has("\xff"));
    ASSERT_EQ(figures.state.lag_of_groups.size(), kSeriesMax);
    EXPECT_EQ(figures.state.lag_of_groups.front().second, 501U);
    EXPECT_EQ(figures.state.bytes_of_sets.at(3), 125'751U);
}

}  // namespace
}  // namespace causeway::streamwatch
