// What one set of rule files defines otherwise than another. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "rules/engine/rule_set.h"

namespace causeway::rules {

// Sorted ids of rules. A sink is "sink:ID", a queue "queue:NAME", and a stream "stream:NAME".
struct SetChanges {
    std::vector<std::string> added;
    std::vector<std::string> changed;
    std::vector<std::string> removed;
};

// Blanks, the order of keys and a move to another file are no change.
[[nodiscard]] SetChanges changes_between(std::span<const SourceFile> before,
                                         std::span<const SourceFile> after);

}  // namespace causeway::rules
