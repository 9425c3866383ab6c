// Lets a half of a split find the rows that now belong to the other half. Apply thread only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/table/context.h"
#include "core/state/table/tables.h"

namespace causeway::state {

// Scans one slice of the table from `cursor` on, and calls erase(key) for each orphaned row. The
// name that decides a row's half begins at byte `name_at` of its key. Returns true at the end.
bool erase_rows_moved_by_split(Context& context, Table table, std::size_t name_at,
                               std::string& cursor, auto erase) {
    constexpr std::size_t kSliceRows = 1'024;
    constexpr std::size_t kSliceBytes = 4U << 20;
    const std::string from = std::max(cursor, key_of(table));
    std::vector<std::string> orphans;
    std::size_t rows = 0;
    std::size_t bytes = 0;
    bool done = true;
    context.kv.scan(from, after_prefix(key_of(table)),
                    [&](std::string_view key, std::string_view value) {
                        if (rows++ == kSliceRows || bytes >= kSliceBytes) {
                            cursor = key;
                            done = false;
                        } else if (context.is_ghost(key.substr(name_at))) {
                            orphans.emplace_back(key);
                        }
                        bytes += key.size() + value.size();
                        return done;
                    });
    for (const std::string_view key : orphans) {
        erase(key);
    }
    return done;
}

}  // namespace causeway::state
