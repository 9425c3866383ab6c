// Keeps the keys of rules in memory, without a set, and with a clock that the caller moves.
// `causeway rules test` and the other offline tools use it. Pure; one thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/keyed/key.h"

namespace causeway::keyed {

class InMemoryRuleState {
public:
    // Moves the clock forward, never back, to the observation's time. Call advance() first.
    std::vector<DeferredRun> observe(const Observation& observation);
    // Moves the clock to the next due time, and does what is due. Returns nullopt if nothing is due
    // by `until`; the clock is then at `until`.
    std::optional<std::vector<DeferredRun>> advance(SetMs until);

    [[nodiscard]] SetMs now() const { return now_; }
    [[nodiscard]] const std::map<RuleStateName, RuleStateTotals>& totals() const { return totals_; }

private:
    using Id = std::pair<RuleStateName, std::string>;
    struct StoredRow {
        std::string encoded_state;
        SetMs next_due_at = 0;
    };
    std::vector<DeferredRun> store_change(const Id& id, KeyChange change);

    SetMs now_ = 0;
    std::map<Id, StoredRow> rows_;
    std::set<std::pair<SetMs, Id>> keys_by_due_time_;
    std::map<RuleStateName, RuleStateTotals> totals_;
};

}  // namespace causeway::keyed
