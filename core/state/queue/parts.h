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
    // False: a row is damaged.
    bool load();
    // Call once after load(). Effect: the parts are in the ledger.
    void enter_all();
    // Effect: the ledger has the bytes of the parts that the entry has changed.
    void end_entry();
    void flush();

    [[nodiscard]] Part* find(std::string_view name);
    // Effect: creates the part, for this owner, if there is none.
    Part& open(std::string_view name, std::string_view holder = {});
    // Whether an app may create another queue.
    [[nodiscard]] bool has_room(std::string_view holder = {}) const;
    // How many more bytes the share and the quota of its owner leave the part.
    [[nodiscard]] std::uint64_t room_of(const Part& part) const;
    // The same for a queue that does not exist yet.
    [[nodiscard]] std::uint64_t room_of_new() const;
    // How much of what the queues of the set or of its owner may hold is used. It is 0 for a part
    // that holds little of that.
    [[nodiscard]] std::uint64_t shared_full_percent(const Part& part) const;
    // Effect: the part counts for the owner that its definition names.
    void enter(Part& part);
    // Erases only the part's own rows. The Trash erases those of its messages.
    void erase(Part& part);
    // Effect: the part gets new ids, and no counts or jobs. Definition, tail and `crowded` stay.
    void renew(Part& part);
    [[nodiscard]] ByName& all() { return by_name_; }

    // Effect: the next flush() writes the PartRow.
    void mark(Part& part);
    // Effect: a step looks at the part no later than `at`; 0 has no effect.
    void wake_at(Part& part, SetMs at);
    // Effect: clears the timer of the part that is due longest, and returns it. Null: none is due.
    Part* take_due();
    [[nodiscard]] SetMs next_timer() const {
        return timers_.empty() ? 0 : timers_.begin()->first.first;
    }

private:
    void enter_bytes(Part& part, std::uint64_t bytes);
    void leave(Part& part);

    Context& context_;
    ByName by_name_;
    absl::btree_map<std::pair<SetMs, std::uint64_t>, Part*> timers_;
    std::vector<Part*> dirty_;
    std::vector<Part*> touched_;
};

}  // namespace causeway::state
