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
#include "core/streaming/command.h"

namespace causeway::state {

class Partitions {
public:
    Partitions(Context& context, const StreamDefinitions& definitions, Producers& producers,
               streaming::Totals& totals)
        : context_(context), definitions_(definitions), producers_(producers), totals_(totals) {}
    // After the definitions.
    bool load();
    void flush();

    // Null: it is not here, or its stream was deleted.
    [[nodiscard]] Partition* find(streaming::PartitionId id);
    [[nodiscard]] const Partition* find(streaming::PartitionId id) const;
    // The doomed ones too.
    [[nodiscard]] const std::map<streaming::PartitionId, Partition>& all() const { return all_; }
    // Effect: it is made if it is new, and its retention follows its definition.
    Partition& open(streaming::PartitionId id);
    void doom(streaming::Id stream);
    // Effect: the stream's partitions that are another set's count as moved, and steps erase them.
    void give_away(streaming::Id stream);
    // The same for all streams. A partition whose definition is still on its way has no known slot,
    // so both halves keep it until that comes.
    void divide();
    [[nodiscard]] bool has_ghosts() const;

    // Returns the base offset.
    streaming::Offset append(Partition& partition, const streaming::BatchHead& head,
                             std::string_view batch, bool produced);
    streaming::Fault truncate(Partition& partition, streaming::Offset before);
    streaming::Fault compact(Partition& partition, const streaming::Compact& command,
                             std::uint64_t& swapped);
    // Effect: every end rises by `count` at once, as a restore has it below level 15.
    void skip_offsets(std::uint64_t count);
    // Effect: each partition leaps with its next record.
    void plan_leaps(const LostTime& lost);
    // Effect: plans the leaps that are owed, with the set's time as the end of what was lost.
    void plan_owed_leaps();
    // Effect: plans leaps for those that a recovery has made since, in the place of ones that were
    // lost.
    void plan_leaps_of_lost(SetMs now);

    // Effect: visits the batches that end at `from` or later, until `visit` returns false.
    using Visitor = absl::FunctionRef<bool(streaming::Offset last, const BatchRow& row)>;
    void scan(const Partition& partition, streaming::Offset from, Visitor visit) const;

    // Effect: erases a slice of what is due.
    void step();
    [[nodiscard]] SetMs next_timer() const { return due_.empty() ? 0 : due_.begin()->first; }

private:
    using Fate = std::uint64_t streaming::RecordCounts::*;

    // When the oldest batch may go; 0: never, as things are.
    [[nodiscard]] SetMs expiry_of(const Partition& partition) const;
    void give_away(Partition& partition);
    void schedule(Partition& partition);
    void mark(Partition& partition);
    void sweep(Partition& partition, std::uint32_t& budget);
    streaming::Fault swap(Partition& partition, const streaming::Compact::Swap& with);
    void erase_rows(const Partition& partition, streaming::Offset last, std::uint32_t bytes);
    void drop_rows(Partition& partition);
    void count_gone(Partition& partition, Fate fate, std::uint64_t records, std::uint64_t bytes);

    Context& context_;
    const StreamDefinitions& definitions_;
    Producers& producers_;
    streaming::Totals& totals_;
    std::map<streaming::PartitionId, Partition> all_;
    absl::btree_set<std::pair<SetMs, streaming::PartitionId>> due_;
    std::vector<streaming::PartitionId> changed_;
    std::string scratch_;
    bool may_owe_leaps_ = true;
};

}  // namespace causeway::state
