// Gives up the damaged replicas of a node that does not run, and keeps its others
// (docs/operate/refill.md). The log then says what it says of a replica that was moved away. So the
// node keeps its term and vote, and votes for no shorter log than it had. Everything waits for the
// disk.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "cluster/node/node.h"

namespace causeway::backup {

struct RefillOptions {
    node::NodeOptions node{};
    std::vector<GroupId> also{};  // given up although their files are sound
    // Error: the other nodes do not serve this set now.
    std::function<Result<>(GroupId)> served_elsewhere{};
    node::Fatal fatal{};
};

struct Refilled {
    std::map<GroupId, std::string> given_up{};  // and why
    bool rewritten = false;                     // the store was damaged, and is sound now
};

// After a crash refill() can be called again. Errors: the node runs; the damage is not that of
// single sets; a set cannot do without this replica; the disk is too full for a copy of the sound
// sets. After an error no replica was given up.
Result<Refilled> refill(const RefillOptions& options);

}  // namespace causeway::backup
