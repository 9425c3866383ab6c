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
        next_key_to_erase_by_owner_id_.emplace(ByteReader(key.substr(1)).key_u64(), from);
        return true;
    });
}

void Trash::schedule_erasure(std::uint64_t owner_id, std::string_view queue) {
    queue_names_by_id_[owner_id] = queue;
    next_key_to_erase_by_owner_id_.try_emplace(owner_id);
    kv_.put(key_of(Table::kTrash, owner_id), {});
}

void Trash::erase_rows_within_budget(std::int64_t budget) {
    while (budget > 0 && !next_key_to_erase_by_owner_id_.empty()) {
        auto& [owner_id, from] = *next_key_to_erase_by_owner_id_.begin();
        if (erase_rows_with_owner_id(owner_id, from, budget)) {
            kv_.erase(key_of(Table::kTrash, owner_id));
            queue_names_by_id_.erase(owner_id);
            next_key_to_erase_by_owner_id_.erase(next_key_to_erase_by_owner_id_.begin());
            budget -= 4 * std::ssize(kOwnedTables);
        } else {
            kv_.put(key_of(Table::kTrash, owner_id), from);
        }
    }
}

// Rows without a queue's name are not traced after a split: they live on in the other half.
void Trash::trace_purged_block(std::string_view queue, std::string_view key,
                               std::string_view row) const {
    if (!queue.empty() || !context_.half.other) {
        steps::trace_purged(context_, queue, key, row);
    }
}

bool Trash::erase_rows_with_owner_id(std::uint64_t owner_id, std::string& from,
                                     std::int64_t& budget) {
    for (const Table table : kOwnedTables) {
        const std::string prefix = key_of(table, owner_id);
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
                trace_purged_block(queue_names_by_id_[owner_id], key, row);
                blocks_.erase_block_row(key, row);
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
