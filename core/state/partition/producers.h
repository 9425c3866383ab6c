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
    // Pairs of producer and partition in one set. Above it, the longest idle pair is forgotten.
    // From kLevelOfOwners on, it is that of the largest owner's largest stream, by their pairs.
    static constexpr std::size_t kRowsMax = 131'072;
    // A pair that was idle so long goes first, whoever has it. Kafka forgets it then too. Otherwise
    // the producers that have ended over the years would crowd out a large owner's running ones.
    static constexpr SetMs kEndedAfterMs = 86'400'000;

    explicit Producers(Context& context) : context_(context) {}
    bool load();

    struct Verdict {
        streaming::Fault fault{};
        std::optional<streaming::Offset> repeats{};  // of a repeated batch: its first base offset
    };
    // `is_first`: see streaming::Append::is_first.
    [[nodiscard]] Verdict judge(const Partition& partition, const streaming::BatchHead& head,
                                bool is_first) const;
    // `owner` is that of the partition's stream.
    void note(const Partition& partition, const streaming::BatchHead& head, streaming::Offset base,
              std::string_view owner = {});
    // Effect: forgets producers of the partition while `budget` lasts, and lowers `budget`.
    void forget(const Partition& partition, std::uint32_t& budget);

private:
    using Key = std::pair<std::uint64_t, std::uint64_t>;  // storage, producer id

    // Counts the pairs of each member of a group.
    class Ranking {
    public:
        void count(std::uint64_t group, std::uint64_t member, bool comes);
        // Precondition: the group has a pair.
        [[nodiscard]] std::uint64_t largest(std::uint64_t group) const;

    private:
        absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, std::int64_t> counts_;
        // group, the count negated, member
        absl::btree_set<std::tuple<std::uint64_t, std::int64_t, std::uint64_t>> by_count_;
    };

    [[nodiscard]] Key next_to_forget() const;
    // Effect of both: the row comes into those indexes, or leaves them.
    void index_age(Key key, const ProducerRow& row, bool comes);
    void index_user(const ProducerRow& row, bool comes);
    void erase(Key key);

    Context& context_;
    absl::btree_map<Key, ProducerRow> rows_;
    absl::btree_set<std::pair<SetMs, Key>> by_age_;
    // owner, stream, last append at
    absl::btree_set<std::tuple<std::uint64_t, streaming::Id, SetMs, Key>> by_user_and_age_;
    Ranking owners_;   // all in group 0
    Ranking streams_;  // grouped by owner
};

}  // namespace causeway::state
