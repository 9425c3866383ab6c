// The thread that reads the record batches for the fetches of one lane, so that apply never waits
// for the disk on behalf of a consumer. It starts with the first fetch.
//
// Only read plans wait here. The bytes of one answer at a time are read, and only while the link to
// its node is not full. A fetch that is dropped is not answered, and its gateway loop asks again.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <utility>

#include "core/replica/set_state.h"

namespace causeway::node {

class BatchReader {
public:
    // The limit on the rows of all waiting plans. A fetch that would exceed it is dropped.
    static constexpr std::size_t kWaitingRowsMax = 256U << 10;
    // Fetches of so few rows have an eighth more, so that consumers which keep up go on beside one
    // that reads a long history.
    static constexpr std::size_t kSmallFetchRowsMax = 128;

    // All are called on the reader's thread.
    struct Calls {
        // As store::Store::read_rows().
        std::function<bool(GroupId, std::span<const std::string>, std::string&)> read_rows;
        std::function<bool(NodeId)> has_room;
        std::function<void(GroupId, const replica::ReadRecords&, RecordsFound)> answer;
        // Called when retention or compaction has removed a batch since the plan was made.
        std::function<void(GroupId, replica::ReadRecords)> plan_again;
    };

    // A fetch that has waited for `patience` is dropped.
    BatchReader(Calls calls, std::chrono::milliseconds patience)
        : calls_(std::move(calls)), patience_(patience) {}
    ~BatchReader() { stop(); }
    BatchReader(const BatchReader&) = delete;
    BatchReader& operator=(const BatchReader&) = delete;

    // Precondition: the rows of the plan are committed. Any thread.
    void add(GroupId set, replica::ReadRecords asked, state::ReadPlan plan);
    // Effect: the thread ends. What waits, or is added later, is dropped.
    void stop();

private:
    struct Fetch {
        GroupId set;
        replica::ReadRecords asked;
        state::ReadPlan plan;
        std::chrono::steady_clock::time_point until;
    };

    // Waits for a fetch that can be answered. nullopt: the thread is to end.
    std::optional<Fetch> take();
    void complete(Fetch& fetch) const;

    const Calls calls_;
    const std::chrono::milliseconds patience_;
    std::mutex mutex_;  // Guards the rest.
    std::condition_variable wake_;
    std::deque<Fetch> waiting_;
    std::size_t waiting_rows_ = 0;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace causeway::node
