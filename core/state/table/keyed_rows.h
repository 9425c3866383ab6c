// Defines the rows in which a set keeps the keys of rules with memory. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "core/keyed/model.h"

namespace causeway::state {

// The rows of one rule's keys are under `storage_id`, which is never used again.
struct RuleStateRow {
    std::uint64_t storage_id = 0;
    keyed::RuleStateName name;
    keyed::RuleStateTotals totals;
};

// A key has one timer, which is never later than the key's next deadline. So a message that only
// postpones the deadline writes nothing but this row.
struct RuleKeyRow {
    SetMs timer_at = 0;
    std::uint64_t timer_id = 0;
    std::string_view encoded_state;  // This is an encoded keyed::KeyState.
};

}  // namespace causeway::state
