// Tracks the idempotent producers of each partition, so that a repeated batch is stored once
// and none is stored after a missing one. Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>

#include "core/state/partition/model.h"
#include "core/state/table/context.h"
#include "core/streaming/batch.h"

namespace causeway::state {

class Producers {
public:
    // Limits the pairs of producer and partition in one set. Beyond it, the longest idle pair is
    // forgotten; from level 21 on, in the stream with most pairs of the tenant with most pairs.
    static constexpr std::size_t kProducerRowsMax = 131'072;
    // A pair that was idle this long is forgotten first, as in Kafka. Otherwise long-ended
    // producers would crowd out the running ones of a large tenant.
    static constexpr SetMs kIdleProducerExpiryMs = 86'400'000;

    explicit Producers(Context& context) : context_(context) {}
    bool load();

    struct SequenceCheck {
        streaming::Fault fault{};
        std::optional<streaming::Offset> duplicate_base_offset{};
    };
    // Checks the batch's epoch and sequence. streaming::Append explains `is_first`.
    [[nodiscard]] SequenceCheck check_sequence(const Partition& partition,
                                               const streaming::BatchHead& head,
                                               bool is_first) const;
    // Remembers an appended batch of a producer. `tenant` owns the partition's stream.
    void record_batch(const Partition& partition, const streaming::BatchHead& head,
                      streaming::Offset base, std::string_view tenant = {});
    // Forgets producers of the partition while `budget` lasts, and lowers `budget`.
    void erase_producers_of_partition(const Partition& partition, std::uint32_t& budget);

private:
    using Key = std::pair<std::uint64_t, std::uint64_t>;  // storage, producer id

    // Ranks the children of each parent by their producer rows, such as the streams of a tenant.
    class ProducerCountRanking {
    public:
        void adjust_row_count(std::uint64_t parent, std::uint64_t child, bool added);
        // Precondition: a child of this parent has a producer row.
        [[nodiscard]] std::uint64_t child_with_most_rows(std::uint64_t parent) const;

    private:
        absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, std::int64_t> row_counts_;
        // Each entry has the parent, the negated count and the child.
        absl::btree_set<std::tuple<std::uint64_t, std::int64_t, std::uint64_t>>
            children_by_row_count_;
    };

    [[nodiscard]] Key next_row_to_evict() const;
    void update_last_append_indexes(Key key, const ProducerRow& row, bool added);
    void update_tenant_rankings(const ProducerRow& row, bool added);
    void erase_producer_row(Key key);

    Context& context_;
    absl::btree_map<Key, ProducerRow> producer_rows_;
    absl::btree_set<std::pair<SetMs, Key>> rows_by_last_append_;
    // Each entry has the tenant, the stream, the time of the last append, and the row's key.
    absl::btree_set<std::tuple<std::uint64_t, streaming::Id, SetMs, Key>>
        rows_by_tenant_and_last_append_;
    ProducerCountRanking tenants_by_producer_count_;  // All tenants have the parent 0.
    ProducerCountRanking streams_by_producer_count_;  // The parents are the tenants.
};

}  // namespace causeway::state
