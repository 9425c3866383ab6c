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
    void flush();

    [[nodiscard]] Part* find(std::string_view name);
    // Effect: it is made if there is none.
    Part& open(std::string_view name);
    // Whether an app may make one more.
    [[nodiscard]] bool has_room() const { return by_name_.size() < mq::kQueuesMax; }
    // Only its own rows; those of its messages are for the Trash.
    void erase(Part& part);
    // Effect: it has new ids and no counts or jobs. Its definition, tail and `crowded` stay.
    void renew(Part& part);
    [[nodiscard]] ByName& all() { return by_name_; }

    // Effect: its PartRow is written by the next flush().
    void mark(Part& part);
    // Effect: a step looks at it at `at` or before; 0 has no effect.
    void wake_at(Part& part, SetMs at);
    // Effect: the part that has been due longest has no timer any more. Null: none is due.
    Part* take_due();
    [[nodiscard]] SetMs next_timer() const {
        return timers_.empty() ? 0 : timers_.begin()->first.first;
    }

private:
    Context& context_;
    ByName by_name_;
    absl::btree_map<std::pair<SetMs, std::uint64_t>, Part*> timers_;
    std::vector<Part*> dirty_;
};

}  // namespace causeway::state
