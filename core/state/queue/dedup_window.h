// Remembers ids for a fixed time, in the table and not in memory. After the table's letter, the key
// `i` scope id holds a DedupEntry, `n` number holds that key in order of arrival, `t` scope holds
// a DedupScopeBytes, and the letter alone holds the DedupArrivalNumbers. Apply thread only.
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

        static Scope of(const QueuePart& part) {
            return {part.id, part.settings().holder, part.name};
        }
    };

    DedupWindow(Context& context, Table table, SetMs window_ms)
        : context_(context), table_(table), window_ms_(window_ms) {}
    // Returns false if a row is damaged.
    bool load();
    void flush();

    // Returns the id's entry, unless it has expired. The empty id is never remembered.
    [[nodiscard]] std::optional<DedupEntry> find_id(std::uint64_t scope, std::string_view id) const;
    [[nodiscard]] bool fits_tenant_budget(const Scope& scope, std::string_view id) const;
    void remember_id(const Scope& scope, std::string_view id, std::uint64_t number,
                     std::uint64_t uid);

    void erase_expired_ids(std::uint32_t max);
    [[nodiscard]] SetMs next_timer() const { return arrival_numbers_.next_erasure_at; }
    // Erases the ids of orphaned scopes in one slice of the numbers from `from` up to `end`.
    // Returns where the next slice begins.
    std::uint64_t erase_orphaned_rows(std::uint64_t from, std::uint64_t end,
                                      absl::FunctionRef<bool(std::uint64_t scope)> is_orphaned);
    [[nodiscard]] const DedupArrivalNumbers& arrival_numbers() const { return arrival_numbers_; }

private:
    void skip_erased_arrival_numbers();
    [[nodiscard]] DedupScopeBytes usage_of(std::uint64_t scope) const;
    DedupScopeBytes& mutable_usage(std::uint64_t scope);
    void charge_id_to_tenant(const Scope& scope, std::string_view id);
    void refund_id_to_tenant(std::string_view by_id);
    void set_charged_bytes(DedupScopeBytes& usage, std::uint64_t bytes);
    [[nodiscard]] std::string row_key(char kind, std::uint64_t number,
                                      std::string_view id = {}) const;

    Context& context_;
    Table table_;
    SetMs window_ms_;
    DedupArrivalNumbers arrival_numbers_;
    bool has_unwritten_numbers_row_ = false;
    std::map<std::uint64_t, DedupScopeBytes> changed_usage_by_scope_;
};

}  // namespace causeway::state
