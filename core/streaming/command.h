// What changes a stream: the command kStreaming with its answer, and what sets tell each other.
//
// The result is kOk with an Answer as its detail. It is kQuotaExceeded on a low disk, and kMoved
// if the name or the partition is another set's. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/message/command.h"
#include "core/streaming/model.h"

namespace causeway::streaming {

// --- for the home of the name ---

// Creates or changes a stream. `expected`: its revision, or 0 to create. Answers the revision.
struct Define {
    std::string_view name;
    std::uint64_t expected = 0;
    Settings settings;
};
// Deletes a stream with all its records.
struct Delete {
    std::string_view name;
};

// --- for any set ---

// The home makes the stream, or gives it these settings without lowering its partitions. Another
// set passes this on if it does not know the stream, so that it comes before any Wanted.
struct Declare {
    std::string_view name;
    Settings settings;
    // From level 22 on, a stream that exists keeps these settings: see declared_over().
    std::uint32_t left_out = 0;
    // Nobody has looked at what the settings would delete. From level 22 on, a stream that exists
    // then takes none by which it keeps less.
    bool unconfirmed = false;
};
// Answers a producer id that no set has given before, also in a hub that a restore has replaced.
struct NewProducer {};

// --- for the set of the partition ---

// Appends one batch that passed check_batch(). Answers its base offset; for a repeat, the original.
struct Append {
    PartitionId partition;
    std::string_view batch;
    // No earlier batch of its producer is in flight or was refused on its connection. A partition
    // that has lost track of the producer then takes any sequence.
    bool is_first = false;
};
// Answers only the partition's bounds. Unlike a read, it cannot be answered by a deposed leader.
// With a timestamp, no record before the answered offset is that late. Without one, the answered
// offset is the target of a pending leap, or 0.
struct Locate {
    PartitionId partition;
    std::optional<std::uint64_t> timestamp{};
};
// Deletes the records before the offset, or all records if there is no offset.
struct Truncate {
    PartitionId partition;
    std::optional<Offset> before{};
};
// Replaces each stored batch that still has `count` records: a batch only ever loses records, so
// their number tells its versions apart. A batch that is gone is skipped, and one that has changed
// ends the command with kConflict. Answers how many were replaced.
struct Compact {
    struct Swap {
        Offset last = 0;
        std::uint32_t count = 0;  // of the stored batch
        std::string_view batch;   // the same base and last offset, with fewer records; empty: none
    };
    PartitionId partition;
    std::vector<Swap> swaps;
    Offset clean = 0;                 // PartitionStatus::clean rises to this
    std::uint64_t cleaned_bytes = 0;  // if `clean` rises, dirty_bytes falls by this
};
inline constexpr std::size_t kSwapsMax = 1'024;

using Command =
    std::variant<Define, Delete, Declare, NewProducer, Append, Locate, Truncate, Compact>;

struct Answer {
    Fault fault{};
    std::uint64_t number = 0;
    // The bounds of the command's partition afterwards.
    Offset start = 0;
    Offset end = 0;
};

// --- between sets ---

struct Erased {
    std::string_view name;
    std::uint64_t revision = 0;
};
// Records wait for this stream. The home makes it with defaults if there is none.
struct Wanted {
    std::string_view name;
};
// What rules made in one entry for the partitions of one set.
struct Forwarded {
    struct Traced {
        std::uint32_t record = 0;  // its place in the batch
        std::string mark;          // the trace mark, as a body without content
    };
    struct Batch {
        PartitionId partition;
        std::string_view name;  // of the stream, for traces
        std::string_view bytes;
        std::vector<Traced> traced;
    };
    std::vector<Batch> batches;
};
// The streams of the sending set have reached their limit of bytes, or are below it again.
struct Crowded {
    bool full = false;
};
// What the readers in the sending set have not read. It replaces that set's earlier notice.
struct Awaited {
    Id stream = 0;
    Unread unread;
};
using Notice = std::variant<Definition, Erased, Declare, Wanted, Forwarded, Crowded, Awaited>;

// Whether a leader that is low on disk space refuses the command.
[[nodiscard]] inline bool takes_space(const Command& command) {
    return std::holds_alternative<Append>(command);
}

void encode(const CommandHeader& header, const Command& command, std::string& out);
bool decode(ByteReader& in, Command& out);
void encode(const Answer& answer, std::string& out);
bool decode(std::string_view in, Answer& out);
void encode(const Notice& notice, std::string& out);
bool decode(std::string_view in, Notice& out);
// Without their owner.
[[nodiscard]] std::size_t encoded_size(Settings settings);

}  // namespace causeway::streaming
