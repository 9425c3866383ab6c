// Tracks when the leased and delayed items of one queue become visible, and caches the first rows
// of its due table. An acknowledged lease leaves an erased row at the front, which the store must
// skip until it compacts. Without the cache, each search for the next item would skip all recent
// acknowledgements. The cache is rebuilt after a start and affects no result: every replica gives
// the same answers, whatever it has cached.
//
// Apply thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_set.h>

#include "core/message/command.h"
#include "core/state/table/kv.h"

namespace causeway::state {

class DueTimeIndex {
public:
    struct Row {
        SetMs at = 0;
        std::uint64_t n = 0;
        auto operator<=>(const Row&) const = default;  // NOLINT(modernize-use-nullptr): no pointer
    };

    // Stores a row. `prefix` begins the keys of all rows, and must be the same in every call.
    void put(Kv& kv, std::string_view prefix, SetMs at, std::uint64_t n,
             std::string_view value = {});
    void erase(Kv& kv, std::string_view prefix, SetMs at, std::uint64_t n);
    std::string take_value(Kv& kv, std::string_view prefix, const Row& row);

    // Returns the first items that are visible by `until`, at most `max` of them, by time.
    [[nodiscard]] std::vector<std::uint64_t> items_due_by(Kv& kv, std::string_view prefix,
                                                          SetMs until, std::size_t max);
    // Returns the earliest row, or zeros if there is none.
    [[nodiscard]] Row earliest_row(Kv& kv, std::string_view prefix);
    [[nodiscard]] std::size_t cached_row_count() const { return cached_rows_.size(); }

private:
    static constexpr Row kAfterLastRow{std::numeric_limits<SetMs>::max(),
                                       std::numeric_limits<std::uint64_t>::max()};

    // Caches up to `max` more rows, all before `to`.
    void fill_cache(Kv& kv, std::string_view prefix, const Row& to, std::size_t max);

    absl::btree_set<Row> cached_rows_;  // The cache has every row before `first_uncached_row_`.
    Row first_uncached_row_;
};

}  // namespace causeway::state
