// Keeps a set's background jobs on streams, and their cursors (core/streaming/cursor.h). They are
// only rows, and nothing of them is kept in memory. Apply thread only.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "core/state/table/context.h"
#include "core/streaming/cursor.h"

namespace causeway::state {

class Peers;
class UnreadTracker;
class StreamDefinitions;

// Applies a publish that a record of a stream leads to.
using RecordPublisher = absl::FunctionRef<ResultCode(const Publish& command)>;

class StreamJobs {
public:
    StreamJobs(Context& context, const Peers& peers, const StreamDefinitions& definitions,
               UnreadTracker& readers)
        : context_(context), peers_(peers), definitions_(definitions), unread_tracker_(readers) {}

    // Starts and ends the stream's jobs as its definition asks. `ends` has each partition of this
    // set with its end offset, where publishing begins.
    void start_or_end_jobs_by_definition(const streaming::Definition& stream,
                                         const std::vector<streaming::cursor::Cursor>& ends);
    void end_jobs_of_deleted_stream(streaming::Id stream);
    // At a split, moves the cursors with their partitions. Backfills stay in the parent set.
    void apply_split();

    // Applies a kCursor command, whose fields are in `in`.
    ResultCode apply(ByteReader& in, RecordPublisher publish, std::string& detail);
    // Answers a query for jobs; nullopt if the key is no such query.
    [[nodiscard]] std::optional<std::string> answer_query(std::string_view record_key) const;
    // Returns the first offsets that this set's publishing and backfills have not read.
    [[nodiscard]] streaming::Unread unread_offsets(streaming::Id stream) const;

private:
    using Answer = streaming::cursor::Answer;
    using Job = streaming::cursor::Job;

    Answer advance_cursor(const streaming::cursor::Advance& command, RecordPublisher publish);
    // Publishes the command's effects in order until one is refused. Returns the new offset.
    streaming::Offset publish_records_to_mqtt(const streaming::cursor::Advance& command,
                                              RecordPublisher publish,
                                              streaming::cursor::Counts& counts);
    void apply_split(Job& job);
    Answer start_backfill(Job job);
    Answer update_or_end_backfill(const streaming::cursor::Steer& command);
    Answer record_compaction_progress(const streaming::cursor::Mark& command);
    // Ends the job and erases its cursors. Only a backfill is remembered.
    void end_job(Job& job, streaming::cursor::State state);
    void store_and_wake_leader(const Job& job);

    Context& context_;
    const Peers& peers_;
    const StreamDefinitions& definitions_;
    UnreadTracker& unread_tracker_;
};

}  // namespace causeway::state
