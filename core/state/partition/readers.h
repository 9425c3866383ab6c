// Knows in each set what the readers of its partitions have not read. A *reader* is a consumer
// group with an offset in the stream, its publishing, or a backfill, and may live in any set. So
// each set tells the others what its own readers lack (docs/decisions/0082-stream-retention.md).
// From level 22 on. Apply thread only.
//
// Invariant: what a set has last told another covers all that its readers have not read. It tells
// all sets of more in the same entry, and the sets with a partition of less within a second.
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
        // What this set's readers have not read now.
        std::function<streaming::Unread(streaming::Id stream)> collect;
        std::function<void(GroupId set, const streaming::Awaited& notice)> tell;
        // unread_from() may have changed for the stream's partitions.
        std::function<void(streaming::Id stream)> changed;
    };

    Readers(Context& context, const Peers& peers, const StreamDefinitions& definitions, Ports ports)
        : context_(context), peers_(peers), definitions_(definitions), ports_(std::move(ports)) {}
    // False: a row is damaged.
    bool load();

    // The first offset that some reader has not read, or Unread::kNothing if there is no reader.
    [[nodiscard]] streaming::Offset unread_from(streaming::PartitionId partition) const;

    // Call when a reader in this set has moved forward.
    void note_progress(streaming::Id stream);
    // Call when one has come, gone or moved back, and when the stream is deleted.
    void note_change(streaming::Id stream);
    void end_entry();
    // Effect: tells a bounded slice of the progress that is due.
    void step();
    [[nodiscard]] SetMs next_timer() const { return due_.empty() ? 0 : due_.begin()->first; }

    void hear(GroupId from, const streaming::Awaited& notice);
    // After a split, both halves count as having all readers of the parent until they say
    // otherwise. The halves call divide(), and the other sets split_observer().
    void divide();
    void split_observer(GroupId parent, GroupId child);
    // For a recovery. Effect: what `other` has told replaces all that was heard from its set.
    void learn(GroupId set, const Readers& other);

private:
    using Key = std::pair<streaming::Id, GroupId>;  // The set 0 is this one.

    [[nodiscard]] UnreadRow own_row(streaming::Id stream) const;
    [[nodiscard]] bool can_tell() const;
    // Effect: `unread` becomes what this set says of its readers. The row keeps its timer.
    void announce(streaming::Id stream, const streaming::Unread& unread);
    // Effect: stores the row, or erases it if it says nothing.
    void put(Key key, UnreadRow row);

    Context& context_;
    const Peers& peers_;
    const StreamDefinitions& definitions_;
    Ports ports_;
    std::map<Key, UnreadRow> rows_;
    std::set<std::pair<SetMs, streaming::Id>> due_;
    std::set<streaming::Id> changed_;  // in this entry
};

}  // namespace causeway::state
