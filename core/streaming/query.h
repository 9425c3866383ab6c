// What is read of streams without a log entry. A query travels as the key of a RecordQuery. The
// first record of the answer is the View, and a fetch has one more for each partition, with its
// batches. A program that knows no streams answers no record. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/streaming/model.h"

namespace causeway::streaming {

// The limits of one fetch from one set. The first batch is returned even if it exceeds them.
inline constexpr std::uint32_t kFetchBytesMax = 4U << 20;
inline constexpr std::uint32_t kFetchBatchesMax = 2'048;

// Asks for one definition. Every set knows all of them, and the stream's home knows it first.
struct FindStream {
    std::string name;
};
// A page of definitions, by name.
struct ListStreams {
    std::string after;
};
// Asks a set for its partitions of one stream, or of all streams if `stream` is 0.
struct ListPartitions {
    Id stream = 0;
};
struct Fetch {
    struct From {
        PartitionId partition;
        Offset offset = 0;
        std::uint32_t bytes_max = kFetchBytesMax;
    };
    std::vector<From> partitions;  // earlier ones are served first
    std::uint32_t bytes_max = kFetchBytesMax;
    bool produced_only = false;  // skips the records that rules made
    bool with_times = false;
};
// Asks what other settings would delete at the set's time. The answer has the set's partitions of
// the stream, whose counts are only of that: `expired` records, the most that would be `compacted`,
// and the `bytes` of both.
struct TrySettings {
    Id stream = 0;
    Settings settings;
};
using Query = std::variant<FindStream, ListStreams, ListPartitions, Fetch, TrySettings>;

struct Fetched {
    Fault fault{};  // kNone, kNotFound or kOutOfRange; a gateway adds its own faults
    Offset start = 0;
    Offset end = 0;
    Offset next = 0;                 // the offset for the next fetch
    std::vector<SetMs> appended_at;  // of each stored batch, if it was asked for
    // Whole batches in a row. The first may begin before the offset. If no record is left between
    // the offset and the end, this is an empty batch that leads a consumer to the end.
    std::string batches;
    Offset leaps_to = 0;  // if a leap is pending; a gateway takes it from View::leaps
};

struct View {
    Fault fault{};
    SetMs now = 0;
    bool more = false;  // ListStreams has a further page
    std::vector<Definition> definitions;
    std::vector<PartitionStatus> partitions;
    std::vector<Fetched> fetched;  // in the order of the Fetch
    // The format cannot add fields to an item of a list, so the leaps of `partitions` and the
    // pending leaps of `fetched` are encoded here.
    struct PlacedLeap {
        PartitionId partition;
        Leap leap;
    };
    std::vector<PlacedLeap> leaps;
};

[[nodiscard]] std::string record_key_of(const Query& query);
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);
// The encoding leaves out Fetched::batches.
void encode(const View& view, std::string& out);
bool decode(std::string_view in, View& out);

}  // namespace causeway::streaming
