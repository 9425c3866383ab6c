#include "core/state/queue/due_lists.h"

#include <algorithm>

#include "core/base/hash.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// These limits keep each generation of the cache at about 8 MiB.
constexpr std::size_t kFrontsMax = 50'000;
constexpr std::size_t kFrontRowsMax = 400'000;

std::string due_list_key(std::uint64_t prefix_id, DueList list) {
    return key_of(Table::kDueList, prefix_id, static_cast<std::uint64_t>(list));
}

}  // namespace

DueList ready_list(std::string_view consumer, std::string_view tag) {
    constexpr std::uint64_t kNamed = std::uint64_t{1} << 63;
    return consumer.empty() && tag.empty() ? DueList::kReady
                                           : DueList{hash64(tag, hash64(consumer)) | kNamed};
}

void DueLists::with_cached_list_head(std::uint64_t prefix_id, DueList list, auto use) {
    if (new_cache_generation_.size() >= kFrontsMax || new_generation_row_count_ >= kFrontRowsMax) {
        old_cache_generation_ = std::exchange(new_cache_generation_, {});
        new_generation_row_count_ = 0;
    }
    const auto [at, fresh] = new_cache_generation_.try_emplace({prefix_id, list});
    new_generation_row_count_ -= at->second.cached_row_count();
    if (const auto known =
            fresh ? old_cache_generation_.find(at->first) : old_cache_generation_.end();
        known != old_cache_generation_.end()) {
        at->second = std::move(known->second);
        old_cache_generation_.erase(known);
    }
    use(at->second, due_list_key(prefix_id, list));
    new_generation_row_count_ += at->second.cached_row_count();
}

void DueLists::add_row(std::uint64_t prefix_id, DueList list, Row row) {
    with_cached_list_head(prefix_id, list, [&](DueTimeIndex& rows, const auto& key) {
        rows.put(kv_, key, row.at, row.n);
    });
}

void DueLists::erase_row(std::uint64_t prefix_id, DueList list, Row row) {
    with_cached_list_head(prefix_id, list, [&](DueTimeIndex& rows, const auto& key) {
        rows.erase(kv_, key, row.at, row.n);
        // Advance the cached front now, or the next lookup would scan all the erased rows.
        static_cast<void>(rows.earliest_row(kv_, key));
    });
}

DueLists::Row DueLists::first_row(std::uint64_t prefix_id, DueList list) {
    Row row;
    with_cached_list_head(prefix_id, list, [&](DueTimeIndex& rows, const auto& key) {
        row = rows.earliest_row(kv_, key);
    });
    return row;
}

std::vector<DueLists::Row> DueLists::rows_after(std::uint64_t prefix_id, DueList list, Row row,
                                                std::size_t max) {
    std::vector<Row> rows;
    const Row front = first_row(prefix_id, list);
    if (front.n == 0) {
        return rows;
    }
    const Row from = std::max(front, Row{row.at, row.n + 1});
    const std::string prefix = due_list_key(prefix_id, list);
    std::string begin = prefix;
    ByteWriter(begin).key_u64(from.at);
    ByteWriter(begin).key_u64(from.n);
    kv_.scan(begin, after_prefix(prefix), [&](std::string_view key, std::string_view) {
        ByteReader in(key.substr(prefix.size()));
        rows.push_back(Row{in.key_u64(), in.key_u64()});
        return rows.size() < max;
    });
    return rows;
}

}  // namespace causeway::state
