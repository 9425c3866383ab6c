// The steps of traced messages that belong to an entry. The leader lists their marks in the first
// frame (docs/formats/commands.md), so that a follower looks at one byte of an entry to know that
// its fsync concerns no trace. Deterministic; core loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/raft/types.h"
#include "core/trace/trace.h"

namespace causeway::replica {

// Effect: appends the marks of the messages that a queue command sends. `fields` is what follows
// its header.
void add_marks_of_sends(std::string_view fields, std::vector<trace::Mark>& marks);

class EntrySteps {
public:
    // `recorder` may be null.
    EntrySteps(trace::Recorder* recorder, GroupId set) : recorder_(recorder), set_(set) {}

    // Adds a traced message to the entry that is being filled.
    void add(const trace::Mark& mark) { trace::append_mark(mark, open_); }
    // Effect: lists the added marks in `entry`, and begins the next entry.
    void close(std::string& entry);
    void abandon() { open_.clear(); }

    void proposed(Index index, std::string_view entry) const;
    // The entry goes to the log with the append `seq`.
    void appending(std::uint64_t seq, const raft::Entry& entry);
    void durable(std::uint64_t seq);
    // Records that a traced message was refused and gets into no entry.
    void refused(const trace::Mark& mark, std::string_view why) const;

private:
    struct Unsynced {
        std::uint64_t seq = 0;
        Index index;
        std::string marks;
    };

    void record(trace::StepKind kind, Index index, std::string_view marks) const;

    trace::Recorder* recorder_;
    GroupId set_;
    std::string open_;
    std::vector<Unsynced> unsynced_;  // oldest first; bounded by Raft's limit on entries in flight
};

}  // namespace causeway::replica
