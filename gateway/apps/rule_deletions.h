// Finds the declarations in a set of rules that would delete something at once. The API asks before
// it activates a version, and a node before it takes the ages in its rules_dir. The apps' loop.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "core/base/time.h"
#include "rules/engine/rule_set.h"

namespace causeway::api {

class Apps;

struct RuleDeletion {
    enum class Kind : std::uint8_t { kQueue, kStream };
    Kind kind{};
    std::string name;
    // Such as "50 messages (2100 bytes) of the queue jobs". Empty: a set has not answered.
    std::string what;
    std::string confirmation;  // the command by which an operator makes that change
};
using RuleDeletions = std::vector<RuleDeletion>;
using TakeRuleDeletions = absl::AnyInvocable<void(RuleDeletions found)>;

// Effect: `done` gets them in the order of their names, perhaps at once. A declaration that
// `in_force` has too is not listed merely because a set is silent; `in_force` may be null. Counts
// end after `within_ms`. Both sets need to live only during the call.
void find_rule_deletions(Apps& apps, const rules::RuleSet& wanted, const rules::RuleSet* in_force,
                         MonoMs within_ms, TakeRuleDeletions done);

// Whether the declaration names a setting by which some stream would keep less.
[[nodiscard]] bool may_delete(const rules::StreamConfig& declared);

}  // namespace causeway::api
