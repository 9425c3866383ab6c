// A set's background jobs on streams, and their cursors (core/streaming/cursor.h). They are only
// rows, and nothing of them is kept in memory. Apply thread only.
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
class Readers;
class StreamDefinitions;

// Applies a publish that a record of a stream leads to.
using PublishEffect = absl::FunctionRef<ResultCode(const Publish& command)>;

class Cursors {
public:
    Cursors(Context& context, const Peers& peers, const StreamDefinitions& definitions,
            Readers& readers)
        : context_(context), peers_(peers), definitions_(definitions), readers_(readers) {}

    // Effect: the set has the jobs that the definition asks for. `ends` has each partition of this
    // set with its end, which is where publishing begins.
    void follow(const streaming::Definition& stream,
                const std::vector<streaming::cursor::Cursor>& ends);
    // Effect: the jobs of a deleted stream end.
    void drop(streaming::Id stream);
    // Effect: at a split, cursors go with their partitions.
    // Backfills stay in the parent, which their ids name.
    void divide();

    // Applies a kCursor command, whose fields are in `in`.
    ResultCode perform(ByteReader& in, PublishEffect publish, std::string& detail);
    // Answers a query for jobs; nullopt if the key is no such query.
    [[nodiscard]] std::optional<std::string> read(std::string_view record_key) const;
    // What the stream's publishing and backfills in this set have still to read.
    [[nodiscard]] streaming::Unread unread(streaming::Id stream) const;

private:
    using Answer = streaming::cursor::Answer;
    using Job = streaming::cursor::Job;

    Answer advance(const streaming::cursor::Advance& command, PublishEffect publish);
    // Returns the cursor's new offset.
    streaming::Offset take_effects(const streaming::cursor::Advance& command, PublishEffect publish,
                                   streaming::cursor::Counts& counts);
    void divide(Job& job);
    Answer start(Job job);
    Answer steer(const streaming::cursor::Steer& command);
    Answer mark(const streaming::cursor::Mark& command);
    // Effect: ends the job and erases its cursors. Only a backfill is remembered.
    void end(Job& job, streaming::cursor::State state);
    // Effect: stores the job, and has the leader look at its jobs again.
    void announce(const Job& job);

    Context& context_;
    const Peers& peers_;
    const StreamDefinitions& definitions_;
    Readers& readers_;
};

}  // namespace causeway::state
