// What each stream holds in this set, as a member of its owner in the ledger. Apply thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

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

    [[nodiscard]] bool has_room(const streaming::Definition& stream) const;
    // Whether the holder of a FullShare has room for a hundredth more than it holds, or is gone.
    // With less, the other sets would be told of every batch.
    [[nodiscard]] bool is_relieved(std::string_view holder) const;

private:
    [[nodiscard]] Claim claim_for(const streaming::Definition& stream) const;

    Context& context_;
    const StreamDefinitions& definitions_;
    const streaming::Totals& totals_;
    absl::flat_hash_map<streaming::Id, std::uint64_t> entered_;  // none is 0
};

}  // namespace causeway::state
