// What must hold of a set's tables and counters after every entry (promise 6): copies made are
// acknowledged, pending, or counted under a reason; every shared body has references and every
// reference a body; the numbers kept beside the records are the numbers of the records; each plain
// filter under a spread prefix has a hint that matches it (INV-hint-covers). The rows of command
// channels, sessions, peer channels and partitions keep the invariants that a fault names.
#pragma once

#include <string>
#include <vector>

#include "core/state/machine.h"
#include "core/state/table/kv.h"

namespace causeway::state {

// Empty when all is well; else what is not, one line each.
std::string audit(Kv& kv, const Machine& machine);

struct AuditedSet {
    GroupId id;
    Kv& kv;
    const Machine& machine;
};
// The same for the hints of all sets of a cluster, while nothing is under way between them. Each
// set must also hold exactly the hints that the others have.
std::string audit_hints(const std::vector<AuditedSet>& sets);

}  // namespace causeway::state
