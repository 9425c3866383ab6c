#include "cluster/node/batch_reader.h"

#include <gtest/gtest.h>

#include <atomic>

#include "cluster/client/record_reads.h"

namespace causeway::node::batch_reader_test {

constexpr GroupId kSet{1};
constexpr NodeId kNear{1};
constexpr NodeId kFar{2};

// The value of each row is its key. Only the row "gone" is absent.
class BatchReads : public ::testing::Test {
protected:
    StreamBatchReader::Callbacks calls() {
        StreamBatchReader::Callbacks made;
        made.read_rows = [](GroupId, std::span<const std::string> keys, std::string& out) {
            for (const std::string& key : keys) {
                out += key;
            }
            return keys.back() != "gone";
        };
        made.has_capacity = [this](NodeId to) { return to == kNear || far_has_room_; };
        made.answer = [this](GroupId, const replica::ReadRecords&, const RecordsFound& found) {
            found_ = found;
            tell(found.records[0].value + "|" + found.records[1].value);
        };
        made.replan_after_batch_removed = [this](GroupId, const replica::ReadRecords&) {
            tell("again");
        };
        return made;
    }
    void fetch(NodeId from, std::vector<state::RecordReadPlan::BatchRow> rows) {
        reader_.queue_fetch(kSet, {{{from, 0}, 1}, 1, {}},
                            {{Index(5), false, std::vector<Record>(2)}, std::move(rows)});
    }
    void tell(std::string event) {
        const std::lock_guard lock(mutex_);
        events_.push_back(std::move(event));
        told_.notify_one();
    }
    std::string next() {
        std::unique_lock lock(mutex_);
        told_.wait(lock, [this] { return !events_.empty(); });
        std::string event = events_.front();
        events_.pop_front();
        return event;
    }

    std::atomic<bool> far_has_room_ = false;
    RecordsFound found_;
    std::mutex mutex_;
    std::condition_variable told_;
    std::deque<std::string> events_;
    StreamBatchReader reader_{calls(), std::chrono::hours(1)};
};

TEST_F(BatchReads, AChangedRecordDoesNotOutdateTheAnswer) {
    fetch(kNear, {{0, "a"}, {0, "b"}, {1, "c"}});
    EXPECT_EQ(next(), "ab|c");
    RecordReads reads;
    bool answered = false;
    const auto question =
        reads.add(kSet, Slot(), {}, [&](const RecordsFound*) { answered = true; }, 0);
    reads.take(wire::RecordsChanged{kSet, Index(6), {}});
    EXPECT_FALSE(reads.take(wire::RecordsRead{kSet, 0, 1, question, found_}));
    EXPECT_TRUE(answered);
}

TEST_F(BatchReads, ABatchThatIsGoneLeavesNoGap) {
    fetch(kNear, {{0, "a"}, {1, "gone"}});
    EXPECT_EQ(next(), "again");
}

TEST_F(BatchReads, ACrowdedLinkHoldsOnlyItsOwnFetchesUpToABound) {
    fetch(kFar, {{0, "far"}});
    fetch(kNear,
          std::vector<state::RecordReadPlan::BatchRow>(StreamBatchReader::kQueuedFetchRowsMax));
    fetch(kNear, {{0, "near"}});
    EXPECT_EQ(next(), "near|");
    far_has_room_ = true;
    EXPECT_EQ(next(), "far|");
}

TEST_F(BatchReads, LargeFetchesLeaveRoomForSmallOnes) {
    fetch(kFar,
          std::vector<state::RecordReadPlan::BatchRow>(StreamBatchReader::kQueuedFetchRowsMax));
    fetch(kNear,
          std::vector<state::RecordReadPlan::BatchRow>(StreamBatchReader::kSmallFetchRowsMax + 1));
    fetch(kNear, {{0, "small"}});
    EXPECT_EQ(next(), "small|");
}

}  // namespace causeway::node::batch_reader_test
