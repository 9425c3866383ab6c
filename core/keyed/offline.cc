#include "core/keyed/offline.h"

#include <algorithm>

namespace causeway::keyed {

std::vector<Recall> OfflineKeys::observe(const Observation& observation) {
    const Id id{observation.name, observation.key};
    now_ = std::max(now_, observation.at);
    return keep(id, keyed::observe(rows_[id].row, observation, now_, totals_[id.first]));
}

std::optional<std::vector<Recall>> OfflineKeys::advance(SetMs until) {
    if (due_.empty() || due_.begin()->first > std::max(now_, until)) {
        now_ = std::max(now_, until);
        return std::nullopt;
    }
    const auto [due, id] = *due_.begin();
    now_ = std::max(now_, due);
    return keep(id, keyed::advance(rows_[id].row, id.first, id.second, now_, totals_[id.first]));
}

std::vector<Recall> OfflineKeys::keep(const Id& id, Change change) {
    Held& held = rows_[id];
    due_.erase({held.due, id});
    if (change.row.empty()) {
        rows_.erase(id);
    } else {
        held = Held{std::move(change.row), change.due};
        due_.insert({change.due, id});
    }
    return std::move(change.recalls);
}

}  // namespace causeway::keyed
