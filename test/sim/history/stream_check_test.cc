// A good history passes, and each small change to it breaks the rule that is there for it.
#include "test/sim/history/stream_check.h"

#include <gtest/gtest.h>

namespace causeway::sim::stream_check_test {

constexpr StreamHistory::Partition kPart{1, 0};

class StreamJudge : public ::testing::Test {
protected:
    StreamJudge() {
        h.streams[1] = {"s", 5};
        write(10) = write(11) = {{1, 2}, "producer", "key"};
        h.placements = {{kPart, 0, 10, 2}, {kPart, 1, 11, 2}};
        h.reads = {{kPart, {3, 4}, 0, 2, false, 0, 2, {{0, 10}, {1, 11}}}};
        h.grants = {{"g", 1, "a", {0}, 1}, {"g", 2, "b", {0}, 8}};
        h.commits = {{"g", kPart, {4, 5}, 1, 1}, {"g", kPart, {6, 9}, 2, 1}};
        h.resumptions = {{"g", kPart, 7, 1, 0}};
        EXPECT_EQ(broken(), "");
    }
    StreamHistory::Write& write(std::uint64_t id) { return h.writes[{"s", id}]; }
    [[nodiscard]] std::string broken() const {
        std::string rules;
        for (const std::string& violation : check_streams(h)) {
            rules += violation.substr(0, violation.find(':'));
        }
        return rules;
    }

    StreamHistory h;
};

TEST_F(StreamJudge, AnOffsetHasOneRecordAndARecordOneOffset) {
    h.placements.push_back({kPart, 1, 10, 9});
    EXPECT_EQ(broken(), "reused");
    h.placements.back().offset = 2;
    EXPECT_EQ(broken(), "twice");
    write(10).once = false;
    EXPECT_EQ(broken(), "");
}

TEST_F(StreamJudge, RecordsWereWrittenAndKeepTheirOrder) {
    h.placements.push_back({kPart, 2, 9, 9});
    EXPECT_EQ(broken(), "phantom");
    write(9).flow = "producer";
    EXPECT_EQ(broken(), "order");
    write(9).refused = true;
    EXPECT_EQ(broken(), "phantom");
    write(9) = {.out_of_sequence = true};
    EXPECT_EQ(broken(), "sequence");
}

TEST_F(StreamJudge, RecordsGoOnlyForAReason) {
    h.reads[0].start = 1;
    EXPECT_EQ(broken(), "lost");
    h.truncated[kPart] = 1;
    write(12).owed = true;
    EXPECT_EQ(broken(), "");
    write(12).span.done = 3;
    EXPECT_EQ(broken(), "lost");
}

TEST_F(StreamJudge, CompactionKeepsTheNewestAndTakesATombstoneLast) {
    h.reads[0].ids.erase(0);
    EXPECT_EQ(broken(), "lost");
    h.streams[1].compacts = true;
    EXPECT_EQ(broken(), "");
    h.reads[0].ids.clear();
    EXPECT_EQ(broken(), "compacted");
    write(11).tombstone = true;
    EXPECT_EQ(broken(), "");
    h.reads[0].ids[0] = 10;
    EXPECT_EQ(broken(), "compacted");
}

TEST_F(StreamJudge, AnOldEndMayBeToldButNotReliedOn) {
    h.reads.push_back({kPart, {5, 6}, 0, 1});
    EXPECT_EQ(broken(), "");
    h.reads[1].from = 2;
    EXPECT_EQ(broken(), "beyond");
    h.reads[1] = {kPart, {5, 6}, 0, 1, true};
    EXPECT_EQ(broken(), "bounds");
}

TEST_F(StreamJudge, ANamesakeInheritsNothing) {
    h.deletions = {{"s", 1, 4}, {"s", 3, 6}};
    EXPECT_EQ(broken(), "");
    h.deletions[0].call = 3;
    EXPECT_EQ(broken(), "namesake");
}

TEST_F(StreamJudge, AGenerationFencesTheOneBefore) {
    h.grants[1].at = 5;
    EXPECT_EQ(broken(), "generation");
    h.grants[1].generation = 1;
    EXPECT_EQ(broken(), "generation");
}

TEST_F(StreamJudge, AGroupResumesAtItsLastCommit) {
    h.resumptions[0].call = 10;
    EXPECT_EQ(broken(), "offset");
    h.resumptions[0] = {"g", kPart, 10, 2, 1};
    EXPECT_EQ(broken(), "");
    h.commits[1].refused = true;
    EXPECT_EQ(broken(), "offset");
}

}  // namespace causeway::sim::stream_check_test
