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

class StreamBatchReader {
public:
    // The limit on the rows of all waiting plans. A fetch that would exceed it is dropped.
    static constexpr std::size_t kQueuedFetchRowsMax = 256U << 10;
    // Fetches of at most this many rows may exceed that limit by an eighth, so that a consumer that
    // reads a long history does not block those that keep up.
    static constexpr std::size_t kSmallFetchRowsMax = 128;

    // The reader calls all of these on its own thread.
    struct Callbacks {
        // Appends the values of the rows to the string, and returns false if a row is gone.
        std::function<bool(GroupId, std::span<const std::string>, std::string&)> read_rows;
        std::function<bool(NodeId)> has_capacity;
        std::function<void(GroupId, const replica::ReadRecords&, RecordsFound)> answer;
        std::function<void(GroupId, replica::ReadRecords)> replan_after_batch_removed;
    };

    // A fetch that has waited for `timeout` is dropped.
    StreamBatchReader(Callbacks calls, std::chrono::milliseconds timeout)
        : callbacks_(std::move(calls)), fetch_timeout_(timeout) {}
    ~StreamBatchReader() { stop(); }
    StreamBatchReader(const StreamBatchReader&) = delete;
    StreamBatchReader& operator=(const StreamBatchReader&) = delete;

    // Queues a fetch. The rows of the plan must be committed. Any thread may call this.
    void queue_fetch(GroupId set, replica::ReadRecords asked, state::RecordReadPlan plan);
    // Ends the thread. Fetches that are queued, or are added later, get no answer.
    void stop();

private:
    struct Fetch {
        GroupId set;
        replica::ReadRecords request;
        state::RecordReadPlan plan;
        std::chrono::steady_clock::time_point deadline;
    };

    // Returns the next fetch that can be answered, or nullopt when the thread is to end.
    std::optional<Fetch> wait_for_fetch();
    void read_and_answer(Fetch& fetch) const;

    const Callbacks callbacks_;
    const std::chrono::milliseconds fetch_timeout_;
    std::mutex mutex_;  // Guards the rest.
    std::condition_variable work_available_;
    std::deque<Fetch> waiting_fetches_;
    std::size_t waiting_rows_ = 0;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace causeway::node
