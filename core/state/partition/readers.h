// Tracks in each set what the readers of its partitions have not read. A *reader* is a consumer
// group with an offset in the stream, its publishing, or a backfill, and may live in any set. So
// each set sends the others its readers' unread offsets (docs/decisions/0082-stream-retention.md).
// From level 22 on. Apply thread only.
//
// Invariant: a set's last notice to another covers all that its readers have not read. It reports
// more unread records in the same entry, and progress within a second.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/state/partition/definitions.h"
#include "core/state/partition/model.h"
#include "core/state/table/peers.h"
#include "core/streaming/command.h"

namespace causeway::state {

[[nodiscard]] bool can_send_to_other_sets(const Context& context, const Peers& peers);

class UnreadTracker {
public:
    struct Ports {
        std::function<streaming::Unread(streaming::Id stream)> unread_by_local_readers;
        std::function<void(GroupId set, const streaming::Awaited& notice)> send_unread_offsets_to;
        // Is called when first_unread_offset() may have changed for the stream's partitions.
        std::function<void(streaming::Id stream)> recheck_stream_retention;
    };

    UnreadTracker(Context& context, const Peers& peers, const StreamDefinitions& definitions,
                  Ports ports)
        : context_(context), peers_(peers), definitions_(definitions), ports_(std::move(ports)) {}
    // Returns false if a row is damaged.
    bool load();

    // Returns the first offset that some reader has not read; Unread::kNothing without readers.
    [[nodiscard]] streaming::Offset first_unread_offset(streaming::PartitionId partition) const;

    void on_local_reader_advanced(streaming::Id stream);
    // Call when a reader was added, removed or moved back, and when the stream is deleted.
    void on_readers_changed(streaming::Id stream);
    void end_entry();
    // Sends other sets the readers' progress that is due, for a bounded number of streams.
    void send_due_reader_progress();
    [[nodiscard]] SetMs next_timer() const {
        return send_reader_progress_timers_.empty() ? 0
                                                    : send_reader_progress_timers_.begin()->first;
    }

    void receive_unread_offsets(GroupId from, const streaming::Awaited& notice);
    // After a split, both halves count as having all readers of the parent until they say
    // otherwise. The halves call apply_split(), and the other sets on_other_set_split().
    void apply_split();
    void on_other_set_split(GroupId parent, GroupId child);
    // In a recovery, replaces the offsets received from `set` with those that `other` has stored.
    void copy_unread_offsets(GroupId set, const UnreadTracker& other);

private:
    using Key = std::pair<streaming::Id, GroupId>;  // The set 0 is this one.

    [[nodiscard]] UnreadOffsetsRow unread_row_of_local_readers(streaming::Id stream) const;
    // Sends `unread` to the other sets and stores it. The row keeps its timer.
    void send_unread_offsets(streaming::Id stream, const streaming::Unread& unread);
    // Stores the row, or erases it if it is empty.
    void store_unread_row(Key key, UnreadOffsetsRow row);

    Context& context_;
    const Peers& peers_;
    const StreamDefinitions& definitions_;
    Ports ports_;
    std::map<Key, UnreadOffsetsRow> unread_rows_;
    std::set<std::pair<SetMs, streaming::Id>> send_reader_progress_timers_;
    std::set<streaming::Id> streams_with_changed_readers_;  // It covers the current entry.
};

}  // namespace causeway::state
