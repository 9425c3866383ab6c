// The queues that rule files declare, as the node takes them. Any thread.
#pragma once

#include <vector>

#include "cluster/sets/queue_declaration.h"
#include "rules/engine/rule_set.h"

namespace causeway::root {

// The queues of `set`, and those that only `canary` declares. `canary` may be null.
std::vector<node::QueueDeclaration> declared_queues(const rules::RuleSet& set,
                                                    const rules::RuleSet* canary);

}  // namespace causeway::root
