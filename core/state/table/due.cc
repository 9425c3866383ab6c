#include "core/state/table/due.h"

#include <iterator>
#include <string>

#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// At most this many rows of 16 bytes are cached. One receive takes fewer, and so reads once.
constexpr std::size_t kHeadMax = 1024;
constexpr std::size_t kReadRows = 64;

std::string row_key(std::string_view prefix, SetMs at, std::uint64_t n) {
    std::string key(prefix);
    ByteWriter(key).key_u64(at);
    ByteWriter(key).key_u64(n);
    return key;
}

}  // namespace

void DueRows::put(Kv& kv, std::string_view prefix, SetMs at, std::uint64_t n,
                  std::string_view value) {
    kv.put(row_key(prefix, at, n), value);
    const Row row{at, n};
    if (row >= known_) {
        return;
    }
    head_.insert(row);
    if (head_.size() > kHeadMax) {
        const auto last = std::prev(head_.end());
        known_ = *last;
        head_.erase(last);
    }
}

void DueRows::erase(Kv& kv, std::string_view prefix, SetMs at, std::uint64_t n) {
    kv.erase(row_key(prefix, at, n));
    head_.erase(Row{at, n});
}

std::string DueRows::take(Kv& kv, std::string_view prefix, const Row& row) {
    std::string value;
    const bool found = kv.get(row_key(prefix, row.at, row.n), value);
    erase(kv, prefix, row.at, row.n);
    return found ? value : std::string();
}

void DueRows::read(Kv& kv, std::string_view prefix, const Row& to, std::size_t max) {
    const std::string end =
        to == kEnd ? after_prefix(std::string(prefix)) : row_key(prefix, to.at, to.n);
    std::size_t found = 0;
    Row next = to;
    kv.scan(row_key(prefix, known_.at, known_.n), end, [&](std::string_view key, std::string_view) {
        ByteReader in(key.substr(prefix.size()));
        Row row;
        row.at = in.key_u64();
        row.n = in.key_u64();
        head_.insert(head_.end(), row);
        if (++found == max) {
            next = Row{row.at, row.n + 1};
            return false;
        }
        return true;
    });
    known_ = next;
}

std::vector<std::uint64_t> DueRows::first(Kv& kv, std::string_view prefix, SetMs until,
                                          std::size_t max) {
    const Row to{until + 1, 0};
    if (head_.size() < max && known_ < to) {
        read(kv, prefix, to, max - head_.size());
    }
    std::vector<std::uint64_t> items;
    for (const Row& row : head_) {
        if (row >= to || items.size() == max) {
            break;
        }
        items.push_back(row.n);
    }
    return items;
}

DueRows::Row DueRows::next(Kv& kv, std::string_view prefix) {
    if (head_.empty() && known_ < kEnd) {
        read(kv, prefix, kEnd, kReadRows);
    }
    return head_.empty() ? Row{} : *head_.begin();
}

}  // namespace causeway::state
