#include "core/keyed/offline.h"

#include <algorithm>

namespace causeway::keyed {

std::vector<DeferredRun> OfflineKeys::observe(const Observation& observation) {
    const Id id{observation.name, observation.key};
    now_ = std::max(now_, observation.at);
    return store_change(id, keyed::observe(rows_[id].row, observation, now_, totals_[id.first]));
}

std::optional<std::vector<DeferredRun>> OfflineKeys::advance(SetMs until) {
    if (keys_by_due_time_.empty() || keys_by_due_time_.begin()->first > std::max(now_, until)) {
        now_ = std::max(now_, until);
        return std::nullopt;
    }
    const auto [due, id] = *keys_by_due_time_.begin();
    now_ = std::max(now_, due);
    return store_change(
        id, keyed::advance(rows_[id].row, id.first, id.second, now_, totals_[id.first]));
}

std::vector<DeferredRun> OfflineKeys::store_change(const Id& id, Change change) {
    StoredRow& held = rows_[id];
    keys_by_due_time_.erase({held.due, id});
    if (change.row.empty()) {
        rows_.erase(id);
    } else {
        held = StoredRow{std::move(change.row), change.due};
        keys_by_due_time_.insert({change.due, id});
    }
    return std::move(change.deferred_runs);
}

}  // namespace causeway::keyed
