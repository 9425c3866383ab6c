// Reading partitions from any sets, with long polls. SetClient has the rules for callbacks.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "gateway/calls/notifications.h"
#include "gateway/streams/client/calls.h"

namespace causeway::partitions {

struct FetchRequest {
    streaming::Fetch fetch;   // gets at most streaming::kFetchBytesMax
    std::vector<Slot> slots;  // of each of its partitions
    std::uint32_t bytes_min = 1;
    MonoMs wait_ms = 0;
};

class Fetches {
public:
    using Done = absl::AnyInvocable<void(std::vector<streaming::Fetched> partitions)>;
    // The first record at or after a time. Without one, `offset` is the end and `timestamp` is -1.
    using Found =
        absl::AnyInvocable<void(Fault fault, streaming::Offset offset, std::int64_t timestamp)>;

    Fetches(Calls& calls, Notifications& news) : calls_(calls), news_(news) {}

    // Effect: answers when there are `bytes_min` bytes, when a partition is kNotFound or
    // kOutOfRange, or after `wait_ms`. A set that has no leader or lags behind the others gives
    // kUnavailable for its own partitions only. kOutOfRange is certain. Returns a number for
    // cancel().
    std::uint64_t fetch(FetchRequest request, Done done);
    // Effect: `done` is never called.
    void cancel(std::uint64_t fetch);

    void seek(Slot slot, streaming::PartitionId partition, std::uint64_t timestamp, Found found);

private:
    struct Poll {
        FetchRequest request;
        Done done;
        MonoMs until = 0;
        std::vector<streaming::Fetched> fetched{};
        std::uint64_t round = 0;
        std::size_t missing = 0;  // answers of this round
        std::uint64_t wait = 0;   // the wait for a notification; 0: one has come
        SetClient::Alarm alarm{};
        std::size_t sets = 0;  // how many there were when this round began
    };
    // What one round of a poll asks of one set.
    struct Part {
        std::uint64_t poll = 0;
        std::uint64_t round = 0;
        std::uint32_t bytes_max = 0;
        std::vector<std::size_t> places{};
    };
    struct Line {
        std::deque<Part> waiting;
        std::size_t bytes = 0;  // the most that the reads in flight may bring
    };

    // Null: that round of the poll has ended.
    Poll* current(std::uint64_t id, std::uint64_t round);
    void look(std::uint64_t id);
    void read_next(GroupId set);
    void take(const Part& part, streaming::View view);
    void confirm_end(std::uint64_t id, Poll& poll, std::size_t place);
    void count_answer(std::uint64_t id, Poll& poll);
    void end_round(std::uint64_t id);
    void seek_from(Slot slot, streaming::Fetch::From from, std::uint64_t timestamp, Found found);

    Calls& calls_;
    Notifications& news_;
    std::uint64_t last_ = 0;
    std::map<std::uint64_t, Poll> polls_;
    std::map<GroupId, Line> lines_;
};

}  // namespace causeway::partitions
