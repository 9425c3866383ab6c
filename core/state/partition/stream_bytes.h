// Tracks the bytes of each stream in this set, in its tenant's ledger account, and which of its
// records may be evicted when capacity is needed. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include "core/state/partition/definitions.h"
#include "core/state/partition/model.h"
#include "core/state/table/budgets.h"

namespace causeway::state {

[[nodiscard]] inline std::string ledger_key_of(const streaming::Definition& stream) {
    return stream.settings.holder + "/" + stream.name;
}

class StreamDiskUsage {
public:
    StreamDiskUsage(Context& context, const StreamDefinitions& definitions,
                    const streaming::Totals& totals)
        : context_(context), definitions_(definitions), totals_(totals) {}

    // Updates the ledger after a change of the partition, which counts while its stream has it.
    void update_ledger(Partition& partition);
    // If the stream is full, has the other sets notified at the end of the entry.
    void announce_if_full(streaming::Id id);

    // Returns whether the stream may grow. Evictable records count as free, as appends evict them.
    [[nodiscard]] bool has_capacity(const streaming::Definition& stream) const;
    // Returns whether a tenant or stream that was announced as full can grow by a hundredth, or is
    // gone. With a smaller margin, every batch would cause a notice to the other sets.
    [[nodiscard]] bool has_capacity_again(std::string_view ledger_key) const;

    [[nodiscard]] bool is_at_quota(streaming::Id id) const;

    [[nodiscard]] std::uint64_t evictable_bytes() const { return evictable_bytes_; }
    // Estimates the evictable bytes. Returns 0 exactly if the oldest batch is not evictable.
    [[nodiscard]] std::uint64_t evictable_bytes_of(const Partition& partition) const;
    // Returns the partition with the oldest evictable batch, of one stream or of all if `id` is 0.
    // The result's stream is 0 if there is none.
    [[nodiscard]] streaming::PartitionId oldest_evictable_partition(streaming::Id id) const;

private:
    void set_evictable_bytes(Partition& partition, std::uint64_t bytes);
    // Returns whether the claim may grow by `need`, if necessary by evicting records.
    [[nodiscard]] bool fits_budget_after_eviction(const BudgetClaim& claim, std::uint64_t need,
                                                  streaming::Id id) const;
    [[nodiscard]] BudgetClaim budget_claim_for(const streaming::Definition& stream) const;

    Context& context_;
    const StreamDefinitions& definitions_;
    const streaming::Totals& totals_;
    absl::flat_hash_map<streaming::Id, std::uint64_t> ledger_bytes_by_stream_;  // No value is 0.
    // Each partition with evictable records is here under its stream's id, and under 0.
    absl::btree_set<std::tuple<streaming::Id, SetMs, streaming::PartitionId>> evictable_partitions_;
    std::uint64_t evictable_bytes_ = 0;
};

}  // namespace causeway::state
