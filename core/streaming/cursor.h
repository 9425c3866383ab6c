// The background jobs on a stream and their cursors: the command kCursor, its answer and its query
// (docs/formats/cursors.md). A job belongs to one set, and the node that leads the set does it.
//
// One command applies the effects of some records and moves the cursor past them, and only if the
// cursor is where the command expects it. So a record has its effect once, whoever repeats the
// command. The result codes are those of command.h. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/message/command.h"
#include "core/streaming/model.h"

namespace causeway::streaming::cursor {

// An Advance ends with the record that reaches one of these two limits.
inline constexpr std::size_t kAdvanceBytes = 256U << 10;
inline constexpr std::size_t kEffectsMax = 1'024;
// Limits on the backfills of one set.
inline constexpr std::size_t kRunningBackfillsMax = 16;
inline constexpr std::size_t kBackfillsMax = 64;

// The numbers of Kind, State and Outcome are part of the format.
enum class Kind : std::uint8_t { kPublishing, kCompaction, kBackfill };
enum class State : std::uint8_t { kRunning, kDone, kCancelled, kStreamDeleted };
enum class Outcome : std::uint8_t {
    kTaken,    // The record was published, or the rule made something of it.
    kIgnored,  // The rule made nothing of the record.
    kFailed,   // The rule failed on the record.
    kUnfit,    // The record cannot be a message.
};

struct JobId {
    Id stream = 0;
    Kind kind{};
    std::uint64_t number = 0;  // of a backfill

    auto operator<=>(const JobId&) const = default;  // NOLINT(modernize-use-nullptr)
};

struct Cursor {
    std::uint32_t partition = 0;
    Offset next = 0;
    SetMs since = 0;  // of compaction: when the keys before `next` were down to one record
    Offset end = 0;   // of a backfill
};

struct Counts {
    std::uint64_t taken = 0;
    std::uint64_t ignored = 0;
    std::uint64_t failed = 0;
    std::uint64_t unfit = 0;
    std::uint64_t missed = 0;  // offsets that were deleted before the cursor came
    std::uint64_t passed = 0;  // all offsets that the cursors have passed
};

struct Backfill {
    std::string rule;
    std::uint32_t rate = 0;  // records a second
    // The range of the records' timestamps. `until` is not included, and 0 is no limit.
    std::uint64_t since = 0;
    std::uint64_t until = 0;
    std::uint64_t offsets = 0;  // in all its ranges
};

struct Job {
    JobId id;
    std::string stream;
    std::uint64_t version =
        0;  // the definition's revision, or the fingerprint of a backfill's rule
    State state{};
    bool waits = false;  // The last Advance met a full target.
    SetMs started_at = 0;
    SetMs ended_at = 0;
    Counts counts;
    Backfill backfill;
    std::vector<Cursor> cursors;  // ascending; each has a row of its own
};

// What one record leads to.
struct Effect {
    Offset offset = 0;
    Outcome outcome{};
    std::string topic{};
    std::string client_id{};
    std::string body{};     // of publishing
    std::string outputs{};  // For publishing, the leader adds them.
};

// Moves a job's cursor, and answers where it is afterwards. The fault is kConflict if it was not at
// `from`, kFull if a record's target was full, and kNotFound if no job runs in that version.
struct Advance {
    JobId job;
    std::uint64_t version = 0;
    std::string stream;
    std::uint32_t partition = 0;
    Offset from = 0;
    Offset to = 0;
    bool missed = false;  // The offsets from `from` to `to` are gone.
    std::uint8_t qos = 0;
    std::vector<Effect> effects;  // ascending
};
// Starts a backfill in the home set of its stream, and answers its number. While the same rule runs
// on the same stream, the fault is kExists, with the number of that backfill.
struct Start {
    Job job;
};
// Ends a running backfill, or with kRunning lets it go on in another version.
struct Steer {
    JobId job;
    State state{};
    std::uint64_t version = 0;
};
// Sets compaction's cursor, with the present time. With 0, the partition has no tombstones.
struct Mark {
    PartitionId partition;
    Offset next = 0;
};
// Answers the set time. A read knows only that of the last entry.
struct AskTime {};
using Command = std::variant<Advance, Start, Steer, Mark, AskTime>;

struct Answer {
    Fault fault{};
    std::uint64_t number = 0;
};

struct Query {
    Id stream = 0;  // 0: all
    bool with_cursors = false;
};
struct View {
    std::vector<Job> jobs;
};

// How many offsets lie from `from` to `to`, not counting the leaps of 10¹² in old data.
[[nodiscard]] constexpr std::uint64_t offsets_between(Offset from, Offset to) {
    return to > from ? (to - from) % 1'000'000'000'000 : 0;
}
// About how many bytes the effect takes in a command.
[[nodiscard]] inline std::size_t bytes_of(const Effect& effect) {
    return 16 + effect.topic.size() + effect.client_id.size() + effect.body.size() +
           effect.outputs.size();
}
// Whether a leader that is low on disk space refuses the command.
[[nodiscard]] inline bool takes_space(const Command& command) {
    return std::holds_alternative<Advance>(command) || std::holds_alternative<Start>(command);
}
// The result points into `effect`.
[[nodiscard]] Publish publish_of(const Advance& advance, const Effect& effect);

void encode(const CommandHeader& header, const Command& command, std::string& out);
bool decode(ByteReader& in, Command& out);
void encode(const Answer& answer, std::string& out);
bool decode(std::string_view in, Answer& out);
void encode(const Job& job, std::string& out);
bool decode(std::string_view in, Job& out);
void encode(const Cursor& cursor, std::string& out);
bool decode(std::string_view in, Cursor& out);
void encode(const View& view, std::string& out);
bool decode(std::string_view in, View& out);
[[nodiscard]] std::string record_key_of(const Query& query);
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);

}  // namespace causeway::streaming::cursor
