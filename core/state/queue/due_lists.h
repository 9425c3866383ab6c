// A due list is a list of (time, number) in the table, by which a queue finds its next block or
// transaction. `prefix_id`, a part's id or storage id, begins the keys of its rows. The fronts of
// the lists are cached (due.h), which affects no result. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/state/table/due.h"

namespace causeway::state {

enum class DueList : std::uint64_t {
    kUnacknowledged = 1,  // blocks with unacknowledged messages, by the time they were sent
    kKeptForRewind,  // blocks with messages that a rewind can restore, by the time they were sent
    kDue,            // blocks by when their first lease, delay or keeping for a rewind ends
    kPrepared,       // transactions by age
    kCheckBacks,     // transactions by their next check-back
    kReady,          // blocks with messages that anybody may receive, by number
    kReadyWithLeasedSuccessors,  // blocks with a returned message whose key has later ones leased
};
// Returns the list of ready messages reserved for `consumer` that have `tag`. Both may be empty.
[[nodiscard]] DueList ready_list(std::string_view consumer, std::string_view tag);

class DueLists {
public:
    using Row = DueTimeIndex::Row;

    explicit DueLists(Kv& kv) : kv_(kv) {}

    void add_row(std::uint64_t prefix_id, DueList list, Row row);
    void erase_row(std::uint64_t prefix_id, DueList list, Row row);
    // Returns the first row of the list. Its number is 0 if the list is empty.
    [[nodiscard]] Row first_row(std::uint64_t prefix_id, DueList list);
    [[nodiscard]] std::vector<Row> rows_after(std::uint64_t prefix_id, DueList list, Row row,
                                              std::size_t max);

private:
    void with_cached_list_head(std::uint64_t prefix_id, DueList list, auto use);

    Kv& kv_;
    // Caches the fronts of lists in two generations. One unused for a whole generation is dropped.
    using CachedListHeads = absl::flat_hash_map<std::pair<std::uint64_t, DueList>, DueTimeIndex>;
    CachedListHeads new_cache_generation_;
    CachedListHeads old_cache_generation_;
    std::size_t new_generation_row_count_ = 0;
};

}  // namespace causeway::state
