// Knows in each set what the readers of its partitions have not read. A *reader* is a consumer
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

class Readers {
public:
    struct Ports {
        // Returns what this set's readers have not read now.
        std::function<streaming::Unread(streaming::Id stream)> collect;
        std::function<void(GroupId set, const streaming::Awaited& notice)> send_to;
        // Is called when unread_from() may have changed for the stream's partitions.
        std::function<void(streaming::Id stream)> changed;
    };

    Readers(Context& context, const Peers& peers, const StreamDefinitions& definitions, Ports ports)
        : context_(context), peers_(peers), definitions_(definitions), ports_(std::move(ports)) {}
    // Returns false if a row is damaged.
    bool load();

    // Returns the first offset that some reader has not read; Unread::kNothing without readers.
    [[nodiscard]] streaming::Offset unread_from(streaming::PartitionId partition) const;

    // Call when a reader in this set has moved forward.
    void note_progress(streaming::Id stream);
    // Call when a reader was added, removed or moved back, and when the stream is deleted.
    void note_change(streaming::Id stream);
    void end_entry();
    // Sends other sets the readers' progress that is due, for a bounded number of streams.
    void step();
    [[nodiscard]] SetMs next_timer() const { return due_.empty() ? 0 : due_.begin()->first; }

    void receive_unread(GroupId from, const streaming::Awaited& notice);
    // After a split, both halves count as having all readers of the parent until they say
    // otherwise. The halves call apply_split(), and the other sets observe_split().
    void apply_split();
    void observe_split(GroupId parent, GroupId child);
    // In a recovery, replaces the offsets received from `set` with those that `other` has stored.
    void copy_unread_offsets(GroupId set, const Readers& other);

private:
    using Key = std::pair<streaming::Id, GroupId>;  // The set 0 is this one.

    [[nodiscard]] UnreadRow own_row(streaming::Id stream) const;
    [[nodiscard]] bool can_broadcast() const;
    // Sends `unread` to the other sets and stores it. The row keeps its timer.
    void send_unread(streaming::Id stream, const streaming::Unread& unread);
    // Stores the row, or erases it if it is empty.
    void put(Key key, UnreadRow row);

    Context& context_;
    const Peers& peers_;
    const StreamDefinitions& definitions_;
    Ports ports_;
    std::map<Key, UnreadRow> rows_;
    std::set<std::pair<SetMs, streaming::Id>> due_;
    std::set<streaming::Id> changed_;  // streams whose readers changed in this entry
};

}  // namespace causeway::state
