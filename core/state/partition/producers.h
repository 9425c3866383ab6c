// What each partition remembers of idempotent producers, so that a repeated batch is stored once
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
    static constexpr std::size_t kRowsMax = 131'072;
    // A pair that was idle this long is forgotten first, as in Kafka. Otherwise long-ended
    // producers would crowd out the running ones of a large tenant.
    static constexpr SetMs kEndedAfterMs = 86'400'000;

    explicit Producers(Context& context) : context_(context) {}
    bool load();

    struct Verdict {
        streaming::Fault fault{};
        std::optional<streaming::Offset> repeats{};  // of a repeated batch: its first base offset
    };
    // Checks the batch's epoch and sequence. streaming::Append explains `is_first`.
    [[nodiscard]] Verdict check_sequence(const Partition& partition,
                                         const streaming::BatchHead& head, bool is_first) const;
    // Remembers an appended batch of a producer. `tenant` owns the partition's stream.
    void record_batch(const Partition& partition, const streaming::BatchHead& head,
                      streaming::Offset base, std::string_view tenant = {});
    // Forgets producers of the partition while `budget` lasts, and lowers `budget`.
    void forget(const Partition& partition, std::uint32_t& budget);

private:
    using Key = std::pair<std::uint64_t, std::uint64_t>;  // storage, producer id

    // Counts the pairs of each member of a group.
    class Ranking {
    public:
        void count(std::uint64_t group, std::uint64_t member, bool added);
        // Returns the group's member with the most pairs. Precondition: the group has a pair.
        [[nodiscard]] std::uint64_t largest(std::uint64_t group) const;

    private:
        absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, std::int64_t> counts_;
        // Each entry has the group, the negated count and the member.
        absl::btree_set<std::tuple<std::uint64_t, std::int64_t, std::uint64_t>> by_count_;
    };

    [[nodiscard]] Key next_to_forget() const;
    // Both functions add the row to their indexes, or remove it.
    void index_age(Key key, const ProducerRow& row, bool added);
    void index_tenant(const ProducerRow& row, bool added);
    void erase(Key key);

    Context& context_;
    absl::btree_map<Key, ProducerRow> rows_;
    absl::btree_set<std::pair<SetMs, Key>> by_age_;
    // Each entry has the tenant, the stream, the time of the last append, and the row's key.
    absl::btree_set<std::tuple<std::uint64_t, streaming::Id, SetMs, Key>> by_tenant_and_age_;
    Ranking tenants_;  // all in group 0
    Ranking streams_;  // grouped by tenant
};

}  // namespace causeway::state
