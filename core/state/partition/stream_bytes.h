// Tracks the bytes of each stream in this set, in its tenant's ledger account, and which of its
// records are *spare*: they are evicted when capacity is needed. Apply thread only.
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

class StreamBytes {
public:
    StreamBytes(Context& context, const StreamDefinitions& definitions,
                const streaming::Totals& totals)
        : context_(context), definitions_(definitions), totals_(totals) {}

    // Updates the ledger after a change of the partition, which counts while its stream has it.
    void update_ledger(Partition& partition);
    // If the stream is full, has the other sets notified at the end of the entry.
    void note_if_full(streaming::Id id);

    // Returns whether the stream may grow. Spare records count as free, as appends evict them.
    [[nodiscard]] bool has_capacity(const streaming::Definition& stream) const;
    // Returns whether the tenant or stream of a FullShare can grow by a hundredth, or is gone. With
    // a smaller margin, every batch would cause a notice to the other sets.
    [[nodiscard]] bool has_headroom(std::string_view ledger_key) const;

    [[nodiscard]] bool is_at_quota(streaming::Id id) const;

    [[nodiscard]] std::uint64_t spare_bytes() const { return spare_bytes_; }
    // Estimates the partition's spare bytes. Returns 0 exactly if its oldest batch is not spare.
    [[nodiscard]] std::uint64_t spare_bytes_of(const Partition& partition) const;
    // Returns the partition with the oldest spare batch, in one stream or in all if `id` is 0. Its
    // stream is 0 if there is none.
    [[nodiscard]] streaming::PartitionId oldest_spare(streaming::Id id) const;

private:
    void set_spare_bytes(Partition& partition, std::uint64_t bytes);
    // Returns whether the claim may grow by `need`, if necessary by evicting spare records.
    [[nodiscard]] bool fits(const Claim& claim, std::uint64_t need, streaming::Id id) const;
    [[nodiscard]] Claim claim_for(const streaming::Definition& stream) const;

    Context& context_;
    const StreamDefinitions& definitions_;
    const streaming::Totals& totals_;
    absl::flat_hash_map<streaming::Id, std::uint64_t> ledger_bytes_;  // by stream; no value is 0
    // Each partition with spare records is here under its stream's id, and under 0.
    absl::btree_set<std::tuple<streaming::Id, SetMs, streaming::PartitionId>> spare_;
    std::uint64_t spare_bytes_ = 0;
};

}  // namespace causeway::state
