#include "core/state/queue/trash.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/state/queue/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr std::array kOwnedTables{
    Table::kBlock,   Table::kDue, Table::kAttempts, Table::kItem,        Table::kMarks,
    Table::kDueList, Table::kKey, Table::kPrepared, Table::kTransaction, Table::kTransactionId};
static_assert(std::is_sorted(kOwnedTables.begin(), kOwnedTables.end()));

}  // namespace

void Trash::load() {
    const std::string prefix = key_of(Table::kTrash);
    kv_.scan(prefix, after_prefix(prefix), [this](std::string_view key, std::string_view from) {
        owners_.emplace(ByteReader(key.substr(1)).key_u64(), from);
        return true;
    });
}

void Trash::add(std::uint64_t owner, std::string_view queue) {
    names_[owner] = queue;
    owners_.try_emplace(owner);
    kv_.put(key_of(Table::kTrash, owner), {});
}

void Trash::erase_some(std::int64_t budget) {
    while (budget > 0 && !owners_.empty()) {
        auto& [owner, from] = *owners_.begin();
        if (erase_rows(owner, from, budget)) {
            kv_.erase(key_of(Table::kTrash, owner));
            names_.erase(owner);
            owners_.erase(owners_.begin());
            budget -= 4 * std::ssize(kOwnedTables);
        } else {
            kv_.put(key_of(Table::kTrash, owner), from);
        }
    }
}

// Rows without a queue's name are not traced after a split: they live on in the other half.
void Trash::note_purged(std::string_view queue, std::string_view key, std::string_view row) const {
    if (!queue.empty() || !context_.half.other) {
        steps::purged(context_, queue, key, row);
    }
}

bool Trash::erase_rows(std::uint64_t owner, std::string& from, std::int64_t& budget) {
    for (const Table table : kOwnedTables) {
        const std::string prefix = key_of(table, owner);
        const std::string end = after_prefix(prefix);
        if (from >= end) {
            continue;
        }
        std::vector<std::pair<std::string, std::string>> rows;
        kv_.scan(std::max(prefix, from), end, [&](std::string_view key, std::string_view row) {
            rows.emplace_back(key, row);
            budget -= 1 + std::ssize(row) / 1024;
            return budget > 0;
        });
        for (const auto& [key, row] : rows) {
            if (table == Table::kBlock) {
                note_purged(names_[owner], key, row);
                blocks_.erase_row(key, row);
            } else {
                kv_.erase_large(key, row.size());
            }
            from = key;
        }
        if (budget <= 0) {
            return false;
        }
    }
    return true;
}

}  // namespace causeway::state
