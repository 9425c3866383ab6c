#include "core/keyed/offline.h"

#include <algorithm>

namespace causeway::keyed {

std::vector<DeferredRun> InMemoryRuleState::observe(const Observation& observation) {
    const Id id{observation.name, observation.key};
    now_ = std::max(now_, observation.at);
    return store_change(id, keyed::apply_observation(rows_[id].encoded_state, observation, now_,
                                                     totals_[id.first]));
}

std::optional<std::vector<DeferredRun>> InMemoryRuleState::advance(SetMs until) {
    if (keys_by_due_time_.empty() || keys_by_due_time_.begin()->first > std::max(now_, until)) {
        now_ = std::max(now_, until);
        return std::nullopt;
    }
    const auto [due, id] = *keys_by_due_time_.begin();
    now_ = std::max(now_, due);
    return store_change(id, keyed::fire_due_timers(rows_[id].encoded_state, id.first, id.second,
                                                   now_, totals_[id.first]));
}

std::vector<DeferredRun> InMemoryRuleState::store_change(const Id& id, KeyChange change) {
    StoredRow& held = rows_[id];
    keys_by_due_time_.erase({held.next_due_at, id});
    if (change.encoded_state.empty()) {
        rows_.erase(id);
    } else {
        held = StoredRow{std::move(change.encoded_state), change.next_due_at};
        keys_by_due_time_.insert({change.next_due_at, id});
    }
    return std::move(change.deferred_runs);
}

}  // namespace causeway::keyed
