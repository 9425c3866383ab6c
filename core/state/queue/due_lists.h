// A due list is a list of (time, number) in the table, by which a queue finds its next block or
// transaction. Their fronts are cached (due.h), which affects no result. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/state/table/due.h"

namespace causeway::state {

enum class DueList : std::uint64_t {
    kLive = 1,  // blocks with messages that are still owed, by the time they were sent
    kKept,      // blocks with messages that are kept for a rewind, by the time they were sent
    kDue,       // blocks by when their first lease, delay or keeping for a rewind ends
    kPrepared,  // transactions by age
    kChecks,    // transactions by their next check-back
    kReady,     // blocks with messages that anybody may receive, by number
    kAhead,     // blocks with ready messages that are Mark::ahead, which no other list offers
};
// Returns the list of ready messages reserved for `consumer` that have `tag`. Both may be empty.
[[nodiscard]] DueList ready_list(std::string_view consumer, std::string_view tag);

class DueLists {
public:
    using Row = DueRows::Row;

    explicit DueLists(Kv& kv) : kv_(kv) {}

    void put(std::uint64_t owner, DueList list, Row row);
    void erase(std::uint64_t owner, DueList list, Row row);
    // Returns the first row of the list. Its number is 0 if the list is empty.
    [[nodiscard]] Row first(std::uint64_t owner, DueList list);
    [[nodiscard]] std::vector<Row> rows_after(std::uint64_t owner, DueList list, Row row,
                                              std::size_t max);

private:
    void with_front(std::uint64_t owner, DueList list, auto use);

    Kv& kv_;
    // Caches the fronts of lists in two generations. One unused for a whole generation is dropped.
    using Fronts = absl::flat_hash_map<std::pair<std::uint64_t, DueList>, DueRows>;
    Fronts young_;
    Fronts old_;
    std::size_t young_rows_ = 0;
};

}  // namespace causeway::state
