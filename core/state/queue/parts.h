// The set's parts of queues by name, and when each has something due. Apply thread only.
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
    using ByName = std::map<std::string, Part, std::less<>>;

    explicit QueueParts(Context& context) : context_(context) {}
    // Returns false if a row is damaged.
    bool load();
    // Adds all parts to the ledger. Call it once after load().
    void add_all_to_ledger();
    // Updates the ledger with the bytes of the parts that the entry has changed.
    void end_entry();
    void flush();

    [[nodiscard]] Part* find(std::string_view name);
    // Returns the part, and creates it for this tenant if there is none.
    Part& open(std::string_view name, std::string_view tenant = {});
    // Returns whether an app may create another queue.
    [[nodiscard]] bool has_capacity(std::string_view tenant = {}) const;
    // Returns how many more bytes the tenant's share and quota allow the part.
    [[nodiscard]] std::uint64_t capacity_of(const Part& part) const;
    // Returns how many bytes a queue may hold that does not exist yet.
    [[nodiscard]] std::uint64_t capacity_of_new_queue() const;
    // Returns how full the set's or the tenant's budget for queues is. The result is 0 for a part
    // that holds little of that budget.
    [[nodiscard]] std::uint64_t shared_full_percent(const Part& part) const;
    // Charges the part to the tenant that its definition names.
    void add_to_ledger(Part& part);
    // Erases only the part's own rows. The Trash erases those of its messages.
    void erase(Part& part);
    // Gives the part new ids, and clears its counts and jobs. Definition, tail and fullness stay.
    void reset_part(Part& part);
    [[nodiscard]] ByName& all() { return by_name_; }

    // Makes the next flush() write the PartRow.
    void mark_dirty(Part& part);
    // Makes a step visit the part no later than `at`. The time 0 has no effect.
    void wake_at(Part& part, SetMs at);
    // Clears the timer of the part that is due longest, and returns it; null if none is due.
    Part* take_due();
    [[nodiscard]] SetMs next_timer() const {
        return timers_.empty() ? 0 : timers_.begin()->first.first;
    }

private:
    void set_ledger_bytes(Part& part, std::uint64_t bytes);
    void remove_from_ledger(Part& part);

    Context& context_;
    ByName by_name_;
    absl::btree_map<std::pair<SetMs, std::uint64_t>, Part*> timers_;
    std::vector<Part*> dirty_;
    std::vector<Part*> touched_;
};

}  // namespace causeway::state
