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

void PurgedRowEraser::load() {
    load_rows_with_prefix(kv_, key_of(Table::kTrash), [this](auto key, auto from) {
        resume_key_by_prefix_id_.emplace(ByteReader(key.substr(1)).key_u64(), from);
        return true;
    });
}

void PurgedRowEraser::schedule_erasure(std::uint64_t prefix_id, std::string_view queue) {
    queue_names_for_traces_[prefix_id] = queue;
    resume_key_by_prefix_id_.try_emplace(prefix_id);
    kv_.put(key_of(Table::kTrash, prefix_id), {});
}

void PurgedRowEraser::erase_rows_within_budget(std::int64_t budget) {
    while (budget > 0 && !resume_key_by_prefix_id_.empty()) {
        auto& [prefix_id, from] = *resume_key_by_prefix_id_.begin();
        if (erase_rows_with_key_prefix(prefix_id, from, budget)) {
            kv_.erase(key_of(Table::kTrash, prefix_id));
            queue_names_for_traces_.erase(prefix_id);
            resume_key_by_prefix_id_.erase(resume_key_by_prefix_id_.begin());
            budget -= 4 * std::ssize(kOwnedTables);
        } else {
            kv_.put(key_of(Table::kTrash, prefix_id), from);
        }
    }
}

bool PurgedRowEraser::erase_rows_with_key_prefix(std::uint64_t prefix_id, std::string& from,
                                                 std::int64_t& budget) {
    for (const Table table : kOwnedTables) {
        const std::string prefix = key_of(table, prefix_id);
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
                // Nameless rows are not traced after a split: they live on in the other half.
                const std::string& queue = queue_names_for_traces_[prefix_id];
                if (!queue.empty() || !context_.half.other) {
                    steps::trace_purged(context_, queue, key, row);
                }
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
