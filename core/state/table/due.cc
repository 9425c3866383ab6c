#include "core/state/table/due.h"

#include <iterator>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// At most this many rows of 16 bytes are cached. One receive takes fewer, and so reads once.
constexpr std::size_t kCachedRowsMax = 1024;
constexpr std::size_t kRowsPerRead = 64;

std::string row_key(std::string_view prefix, SetMs at, std::uint64_t n) {
    std::string key(prefix);
    ByteWriter(key).key_u64(at);
    ByteWriter(key).key_u64(n);
    return key;
}

}  // namespace

void DueTimeIndex::put(Kv& kv, std::string_view prefix, SetMs at, std::uint64_t n,
                       std::string_view value) {
    kv.put(row_key(prefix, at, n), value);
    const Row row{at, n};
    if (row >= first_uncached_row_) {
        return;
    }
    cached_rows_.insert(row);
    if (cached_rows_.size() > kCachedRowsMax) {
        const auto last = std::prev(cached_rows_.end());
        first_uncached_row_ = *last;
        cached_rows_.erase(last);
    }
}

void DueTimeIndex::erase(Kv& kv, std::string_view prefix, SetMs at, std::uint64_t n) {
    kv.erase(row_key(prefix, at, n));
    cached_rows_.erase(Row{at, n});
}

std::string DueTimeIndex::take_value(Kv& kv, std::string_view prefix, const Row& row) {
    std::string value;
    const bool found = kv.get(row_key(prefix, row.at, row.n), value);
    erase(kv, prefix, row.at, row.n);
    return found ? value : std::string();
}

void DueTimeIndex::fill_cache(Kv& kv, std::string_view prefix, const Row& to, std::size_t max) {
    const std::string end =
        to == kAfterLastRow ? after_prefix(std::string(prefix)) : row_key(prefix, to.at, to.n);
    std::size_t found = 0;
    Row next = to;
    kv.scan(row_key(prefix, first_uncached_row_.at, first_uncached_row_.n), end,
            [&](std::string_view key, std::string_view) {
                ByteReader in(key.substr(prefix.size()));
                Row row;
                row.at = in.key_u64();
                row.n = in.key_u64();
                cached_rows_.insert(cached_rows_.end(), row);
                if (++found == max) {
                    next = Row{row.at, row.n + 1};
                    return false;
                }
                return true;
            });
    first_uncached_row_ = next;
}

std::vector<std::uint64_t> DueTimeIndex::items_due_by(Kv& kv, std::string_view prefix, SetMs until,
                                                      std::size_t max) {
    const Row to{until + 1, 0};
    if (cached_rows_.size() < max && first_uncached_row_ < to) {
        fill_cache(kv, prefix, to, max - cached_rows_.size());
    }
    std::vector<std::uint64_t> items;
    for (const Row& row : cached_rows_) {
        if (row >= to || items.size() == max) {
            break;
        }
        items.push_back(row.n);
    }
    return items;
}

DueTimeIndex::Row DueTimeIndex::earliest_row(Kv& kv, std::string_view prefix) {
    if (cached_rows_.empty() && first_uncached_row_ < kAfterLastRow) {
        fill_cache(kv, prefix, kAfterLastRow, kRowsPerRead);
    }
    return cached_rows_.empty() ? Row{} : *cached_rows_.begin();
}

}  // namespace causeway::state
