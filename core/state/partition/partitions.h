// The partitions of this set and their batches: appending, retention, truncation and the swaps of
// compaction. Apply thread only.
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
    Partitions(Context& context, const StreamDefinitions& definitions, const Readers& readers,
               Producers& producers, StreamBytes& bytes, StreamTotalsRow& totals)
        : context_(context),
          definitions_(definitions),
          readers_(readers),
          producers_(producers),
          bytes_(bytes),
          totals_(totals) {}
    // Call after the stream definitions and the readers are loaded.
    bool load();
    void flush();

    // Null: the partition is not in this set, or its stream was deleted.
    [[nodiscard]] Partition* find(streaming::PartitionId id);
    [[nodiscard]] const Partition* find(streaming::PartitionId id) const;
    // Includes the doomed partitions, whose rows are being erased.
    [[nodiscard]] const std::map<streaming::PartitionId, Partition>& all() const { return all_; }
    // Effect: creates the partition if it is new. Its retention follows its stream's definition.
    Partition& open(streaming::PartitionId id);
    // Call when the stream's readers have moved, or with 0 when the set's limits have changed.
    void review(streaming::Id stream);
    void doom(streaming::Id stream);
    // Effect: the stream's partitions that are another set's count as moved, and steps erase them.
    void give_away(streaming::Id stream);
    // Effect: give_away() for all streams, at a split. A partition whose definition has not arrived
    // has no known slot, so both halves keep it until the definition comes.
    void divide();
    [[nodiscard]] bool has_ghosts() const;

    // Returns the base offset.
    streaming::Offset append(Partition& partition, const streaming::BatchHead& head,
                             std::string_view batch, bool produced);
    streaming::Fault truncate(Partition& partition, streaming::Offset before);
    streaming::Fault compact(Partition& partition, const streaming::Compact& command,
                             std::uint64_t& swapped);
    // Effect: each partition's end offset rises by `count` at once, for a restore below level 15.
    void skip_offsets(std::uint64_t count);
    // Effect: each partition leaps with its next record.
    void plan_leaps(const LostTime& lost);
    // Effect: plans the leaps that partitions owe, with the set's time as the lost period's end.
    void plan_owed_leaps();
    // Effect: plans leaps for the partitions that a recovery has made to replace lost ones.
    void plan_leaps_of_lost(SetMs now);

    // Effect: visits the batches that end at `from` or later, until `visit` returns false.
    using Visitor = absl::FunctionRef<bool(streaming::Offset last, const BatchRow& row)>;
    void scan(const Partition& partition, streaming::Offset from, Visitor visit) const;

    // Effect: erases a slice of the batches that are due for removal, or that must give way.
    void step();
    [[nodiscard]] SetMs next_timer() const;

private:
    using Fate = std::uint64_t streaming::RecordCounts::*;

    void give_away(Partition& partition);
    void schedule(Partition& partition);
    void mark(Partition& partition);
    // Effect: erases the oldest batches while they are truncated or `expires` says so of them.
    void sweep(Partition& partition, std::uint32_t& budget, absl::FunctionRef<bool()> expires);
    // Effect: erases the oldest spare batches of the stream, or of all if it is 0, until so many
    // bytes are free or `budget` is spent.
    void give_way(streaming::Id stream, std::uint64_t bytes, std::uint32_t budget);
    streaming::Fault swap(Partition& partition, const streaming::Compact::Swap& with);
    void drop_rows(Partition& partition);
    void count_gone(Partition& partition, Fate fate, std::uint64_t records, std::uint64_t bytes);

    Context& context_;
    const StreamDefinitions& definitions_;
    const Readers& readers_;
    Producers& producers_;
    StreamBytes& bytes_;
    StreamTotalsRow& totals_;
    std::map<streaming::PartitionId, Partition> all_;
    absl::btree_set<std::pair<SetMs, streaming::PartitionId>> due_;
    std::vector<streaming::PartitionId> changed_;
    std::string scratch_;
    bool may_owe_leaps_ = true;
};

}  // namespace causeway::state
