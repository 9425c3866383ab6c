// Holds this set's partitions and their batches. It appends, enforces retention, truncates, and
// swaps in compacted batches. Apply thread only.
//
// Invariants:
// - A partition's batches ascend and do not overlap. Its start and end never fall.
// - Every record that was appended is retained, expired, compacted, deleted or moved.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/partition/definitions.h"
#include "core/state/partition/leaps.h"
#include "core/state/partition/producers.h"
#include "core/state/partition/readers.h"
#include "core/state/partition/stream_bytes.h"
#include "core/streaming/command.h"

namespace causeway::state {

class Partitions {
public:
    Partitions(Context& context, const StreamDefinitions& definitions, const UnreadTracker& readers,
               Producers& producers, StreamDiskUsage& bytes, StreamTotalsRow& totals)
        : context_(context),
          definitions_(definitions),
          unread_tracker_(readers),
          producers_(producers),
          disk_usage_(bytes),
          totals_(totals) {}
    // Call after the stream definitions and the readers are loaded.
    bool load();
    void flush();

    // Returns null if the partition is not in this set, or its stream was deleted.
    [[nodiscard]] Partition* find(streaming::PartitionId id);
    [[nodiscard]] const Partition* find(streaming::PartitionId id) const;
    // Returns all partitions, including the deleted ones whose rows are being erased.
    [[nodiscard]] const std::map<streaming::PartitionId, Partition>& by_id() const {
        return by_id_;
    }
    // Creates the partition if it is new. Its retention follows its stream's definition.
    Partition& find_or_create_partition(streaming::PartitionId id);
    // Call when the stream's readers have moved, or with 0 when the set's limits have changed.
    void refresh_retention(streaming::Id stream);
    void mark_deleted(streaming::Id stream);
    // Marks the stream's partitions that another set owns as moved. Later steps erase them.
    void mark_moved_to_other_set(streaming::Id stream);
    // Marks the other half's partitions as moved, at a split. One whose definition has not arrived
    // has no known slot, so both halves keep it until the definition comes.
    void apply_split();
    [[nodiscard]] bool has_orphaned_rows() const;

    // Appends the batch to the partition, and returns its base offset.
    streaming::Offset append_batch(Partition& partition, const streaming::BatchHead& head,
                                   std::string_view batch, bool produced);
    streaming::Fault truncate(Partition& partition, streaming::Offset before);
    streaming::Fault compact(Partition& partition, const streaming::Compact& command,
                             std::uint64_t& swapped);
    // Raises each partition's end offset by `count` at once, for a restore below level 21.
    void advance_all_end_offsets(std::uint64_t count);
    void plan_offset_leaps(const PeriodLostByRestore& lost);
    // Plans the leaps that partitions owe, with the set's time as the lost period's end.
    void plan_owed_offset_leaps();
    // Plans leaps for the partitions that a recovery has made to replace lost ones.
    void plan_offset_leaps_after_recovery(SetMs now);

    // Visits the batches that end at `from` or later, until `visit` returns false.
    using Visitor = absl::FunctionRef<bool(streaming::Offset last, const BatchRow& row)>;
    void scan_batches(const Partition& partition, streaming::Offset from, Visitor visit) const;

    // Erases a slice of the batches that are due for removal, or that must be evicted.
    void run_retention();
    [[nodiscard]] SetMs next_timer() const;

private:
    using RemovedRecordsCounterField = std::uint64_t streaming::RecordCounts::*;

    void mark_moved_to_other_set(Partition& partition);
    void schedule_retention_check(Partition& partition);
    void mark_changed(Partition& partition);
    // Erases the oldest batches while they are truncated or `expires` returns true.
    void erase_oldest_batches(Partition& partition, std::uint32_t& budget,
                              absl::FunctionRef<bool()> expires);
    // Erases the oldest evictable batches of the stream, or of all if it is 0, until `bytes` are
    // free or `budget` is spent.
    void evict_oldest_batches(streaming::Id stream, std::uint64_t bytes, std::uint32_t budget);
    streaming::Fault replace_batch(Partition& partition, const streaming::Compact::Swap& with);
    void drop_all_batch_rows(Partition& partition);
    void count_removed_records(Partition& partition, RemovedRecordsCounterField counter,
                               std::uint64_t records, std::uint64_t bytes);

    Context& context_;
    const StreamDefinitions& definitions_;
    const UnreadTracker& unread_tracker_;
    Producers& producers_;
    StreamDiskUsage& disk_usage_;
    StreamTotalsRow& totals_;
    std::map<streaming::PartitionId, Partition> by_id_;
    absl::btree_set<std::pair<SetMs, streaming::PartitionId>> retention_timers_;
    std::vector<streaming::PartitionId> ids_with_unwritten_row_;
    std::string batch_buffer_;
    bool may_owe_offset_leaps_ = true;
};

}  // namespace causeway::state
