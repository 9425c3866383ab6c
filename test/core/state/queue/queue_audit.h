// The part of audit.h that is about the tables of core/state/queue. From blocks, marks and
// transactions it works out what all other rows and the counts must be, and no row may be left
// over.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/state/table/kv.h"

namespace causeway::state {

struct QueueTables {
    std::string faults;             // one line each
    std::uint64_t messages = 0;     // that are owed, and in blocks
    std::uint64_t hidden = 0;       // those of them that are leased or delayed
    std::set<std::uint64_t> trash;  // owners whose rows wait to be erased
};

QueueTables audit_queues(Kv& kv);

}  // namespace causeway::state
