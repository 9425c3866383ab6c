// Remembers ids for a fixed time, in the table and not in memory. After the table's letter, the key
// `i` owner id holds a Recollection, `n` number holds that key in order of arrival, and the letter
// alone holds the RecollectionRange. Apply thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/queue/model.h"
#include "core/state/table/context.h"
#include "core/state/table/tables.h"

namespace causeway::state {

class DedupWindow {
public:
    DedupWindow(Context& context, Table table, SetMs window_ms)
        : context_(context), table_(table), window_ms_(window_ms) {}
    void load() { get_row(context_.kv, key_of(table_), range_); }
    void flush();

    // The empty id is never remembered.
    [[nodiscard]] std::optional<Recollection> find(std::uint64_t owner, std::string_view id) const;
    void add(std::uint64_t owner, std::string_view id, std::uint64_t n, std::uint64_t uid);

    // Effect: erases up to `max` ids that have expired.
    void forget(std::uint32_t max);
    [[nodiscard]] SetMs next_timer() const { return range_.timer_at; }
    // Effect: in one slice of the numbers from `from` up to `end`, erases the ids whose owner
    // `is_ghost`. Returns where the next slice begins.
    std::uint64_t erase_ghosts(std::uint64_t from, std::uint64_t end,
                               absl::FunctionRef<bool(std::uint64_t owner)> is_ghost);
    [[nodiscard]] const RecollectionRange& range() const { return range_; }

private:
    void pass_gap();
    [[nodiscard]] std::string key(char kind, std::uint64_t number, std::string_view id = {}) const;

    Context& context_;
    Table table_;
    SetMs window_ms_;
    RecollectionRange range_;
    bool dirty_ = false;
};

}  // namespace causeway::state
