// Remembers ids for a fixed time, in the table and not in memory. After the table's letter, the key
// `i` scope id holds a DedupEntry, `n` number holds that key in order of arrival, `t` scope holds
// a DedupUsage, and the letter alone holds the DedupRange. Apply thread only.
//
// From level 21 on the ids count as Budget::kQueueBytes until they are forgotten, even if
// their queue is deleted before.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/queue/model.h"
#include "core/state/table/context.h"
#include "core/state/table/tables.h"

namespace causeway::state {

class DedupWindow {
public:
    // The queue or topic within which an id is unique.
    struct Scope {
        std::uint64_t id = 0;
        std::string_view tenant;
        std::string_view name;

        static Scope of(const Part& part) { return {part.id, part.settings().holder, part.name}; }
    };

    DedupWindow(Context& context, Table table, SetMs window_ms)
        : context_(context), table_(table), window_ms_(window_ms) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    // Returns the id's entry, unless it has expired. The empty id is never remembered.
    [[nodiscard]] std::optional<DedupEntry> find(std::uint64_t scope, std::string_view id) const;
    // Returns whether the tenant's share and quota allow remembering the id.
    [[nodiscard]] bool has_capacity(const Scope& scope, std::string_view id) const;
    void add(const Scope& scope, std::string_view id, std::uint64_t n, std::uint64_t uid);

    // Erases up to `max` ids that have expired.
    void erase_expired(std::uint32_t max);
    [[nodiscard]] SetMs next_timer() const { return range_.timer_at; }
    // Erases the ids of orphaned scopes in one slice of the numbers from `from` up to `end`.
    // Returns where the next slice begins.
    std::uint64_t erase_orphaned_rows(std::uint64_t from, std::uint64_t end,
                                      absl::FunctionRef<bool(std::uint64_t scope)> is_orphaned);
    [[nodiscard]] const DedupRange& range() const { return range_; }

private:
    void skip_missing_rows();
    [[nodiscard]] DedupUsage usage_of(std::uint64_t scope) const;
    DedupUsage& mutable_usage(std::uint64_t scope);
    void charge(const Scope& scope, std::string_view id);
    void refund(std::string_view by_id);
    void set_bytes(DedupUsage& usage, std::uint64_t bytes);
    [[nodiscard]] std::string key(char kind, std::uint64_t number, std::string_view id = {}) const;

    Context& context_;
    Table table_;
    SetMs window_ms_;
    DedupRange range_;
    bool dirty_ = false;
    std::map<std::uint64_t, DedupUsage> changed_;  // by scope, since the last flush()
};

}  // namespace causeway::state
