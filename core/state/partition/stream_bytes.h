// What each stream holds in this set, as a member of its owner in the ledger, and which of its
// records are *spare*: they give way when room is needed. Apply thread only.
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

[[nodiscard]] inline std::string holder_of(const streaming::Definition& stream) {
    return stream.settings.holder + "/" + stream.name;
}

class StreamBytes {
public:
    StreamBytes(Context& context, const StreamDefinitions& definitions,
                const streaming::Totals& totals)
        : context_(context), definitions_(definitions), totals_(totals) {}

    // Call after each change of the partition. It counts while its stream's definition has it.
    void enter(Partition& partition);
    // Effect: if the stream has no room left, the other sets are told at the end of the entry.
    void note_if_full(streaming::Id id);

    // Spare records count as room, since an append beyond the limit deletes as many bytes of them.
    [[nodiscard]] bool has_room(const streaming::Definition& stream) const;
    // Whether the holder of a FullShare has room for a hundredth more than it holds, or is gone.
    // With less, the other sets would be told of every batch.
    [[nodiscard]] bool is_relieved(std::string_view holder) const;

    [[nodiscard]] bool is_at_quota(streaming::Id id) const;

    [[nodiscard]] std::uint64_t spare_bytes() const { return spare_bytes_; }
    // About how many of its bytes are spare. It is 0 exactly if its oldest batch is not.
    [[nodiscard]] std::uint64_t spare_of(const Partition& partition) const;
    // The partition with the oldest spare batch, in one stream or in all if `id` is 0. Its stream
    // is 0 if there is none.
    [[nodiscard]] streaming::PartitionId oldest_spare(streaming::Id id) const;

private:
    void enter_spare(Partition& partition, std::uint64_t bytes);
    // Whether the claimant may have `need` more, if need be in place of spare records.
    [[nodiscard]] bool fits(const Claim& claim, std::uint64_t need, streaming::Id id) const;
    [[nodiscard]] Claim claim_for(const streaming::Definition& stream) const;

    Context& context_;
    const StreamDefinitions& definitions_;
    const streaming::Totals& totals_;
    absl::flat_hash_map<streaming::Id, std::uint64_t> entered_;  // none is 0
    // Each partition with spare records is here under its stream's id, and under 0.
    absl::btree_set<std::tuple<streaming::Id, SetMs, streaming::PartitionId>> spare_;
    std::uint64_t spare_bytes_ = 0;
};

}  // namespace causeway::state
