// Holds the set's parts of queues by name, and their timers. Apply thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/btree_map.h>

#include "core/state/queue/model.h"
#include "core/state/table/context.h"

namespace causeway::state {

class QueueParts {
public:
    using ByName = std::map<std::string, QueuePart, std::less<>>;

    explicit QueueParts(Context& context) : context_(context) {}
    // Returns false if a row is damaged.
    bool load();
    // Call it once after load().
    void charge_all_to_tenants();
    void charge_changed_parts();
    void flush();

    [[nodiscard]] QueuePart* find_part(std::string_view name);
    QueuePart& find_or_create_part(std::string_view name, std::string_view tenant = {});
    [[nodiscard]] bool may_create_queue(std::string_view tenant = {}) const;
    [[nodiscard]] std::uint64_t bytes_left_in_tenant_budget(const QueuePart& part) const;
    [[nodiscard]] std::uint64_t free_bytes_of_new_queue() const;
    // Returns how full the set's or the tenant's budget for queues is. The result is 0 for a part
    // that holds little of that budget.
    [[nodiscard]] std::uint64_t budget_full_percent(const QueuePart& part) const;
    void charge_to_its_tenant(QueuePart& part);
    // Erases only the part's own rows. PurgedRowEraser erases those of its messages.
    void erase_part(QueuePart& part);
    // Gives the part new ids, and clears its counts and jobs. Definition, tail and fullness stay.
    void reset_part_to_empty(QueuePart& part);
    [[nodiscard]] ByName& by_name() { return by_name_; }

    void mark_changed(QueuePart& part);
    // Makes a step visit the part no later than `at`. The time 0 has no effect.
    void schedule_step_at(QueuePart& part, SetMs at);
    // Clears the timer of the part that is due longest, and returns it; null if none is due.
    QueuePart* take_part_with_expired_timer();
    [[nodiscard]] SetMs next_timer() const {
        return parts_by_timer_.empty() ? 0 : parts_by_timer_.begin()->first.first;
    }

private:
    void set_ledger_bytes(QueuePart& part, std::uint64_t bytes);
    void remove_from_ledger(QueuePart& part);

    Context& context_;
    ByName by_name_;
    absl::btree_map<std::pair<SetMs, std::uint64_t>, QueuePart*> parts_by_timer_;
    std::vector<QueuePart*> parts_with_unwritten_row_;
    std::vector<QueuePart*> parts_changed_in_entry_;
};

}  // namespace causeway::state
