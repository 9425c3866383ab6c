// What each partition remembers of idempotent producers, so that a repeated batch is stored once
// and none is stored after a missing one. Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include "core/state/partition/model.h"
#include "core/state/table/context.h"
#include "core/streaming/batch.h"

namespace causeway::state {

class Producers {
public:
    // Pairs of producer and partition in one set. Above it, the longest idle pair is forgotten.
    static constexpr std::size_t kRowsMax = 131'072;

    explicit Producers(Context& context) : context_(context) {}
    bool load();

    struct Verdict {
        streaming::Fault fault{};
        std::optional<streaming::Offset> repeats{};  // of a repeated batch: its first base offset
    };
    // `is_first`: see streaming::Append::is_first.
    [[nodiscard]] Verdict judge(const Partition& partition, const streaming::BatchHead& head,
                                bool is_first) const;
    void note(const Partition& partition, const streaming::BatchHead& head, streaming::Offset base);
    // Effect: forgets producers of the partition while `budget` lasts, and lowers `budget`.
    void forget(const Partition& partition, std::uint32_t& budget);

private:
    using Key = std::pair<std::uint64_t, std::uint64_t>;  // storage, producer id
    void erase(Key key);

    Context& context_;
    absl::btree_map<Key, ProducerRow> rows_;
    absl::btree_set<std::pair<SetMs, Key>> by_age_;
};

}  // namespace causeway::state
