// What `causeway rules apply`, `activate` and `rollback` say about the sinks of the hub. They say
// nothing if the hub does not show its sinks to the caller.
#pragma once

#include <string>

#include "rules/engine/rule_set.h"

namespace causeway::root {

// Effect: warns on stderr of each sink with a backlog that `next` lacks or gives another type.
void warn_of_backlogs(const std::string& api, const rules::RuleSet& next);

// Effect: warns on stderr of each sink of the active rules that some node cannot make, as when it
// cannot read a secret.
void warn_of_unmade_sinks(const std::string& api);

}  // namespace causeway::root
