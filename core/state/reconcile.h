// Makes the sets of one node agree with each other after their cluster is lost
// (docs/decisions/0037-one-survivor.md). Each of them ends at another moment of that cluster, so a
// set may have applied more of a peer channel than its sender knows of, or less than its sender has
// deleted. `causeway cluster recover` calls this while the node does not run. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "core/state/machine.h"

namespace causeway::state {

// Set `from` has deleted `count` peer items as applied, but set `to` never applied them.
struct LostPeerItems {
    GroupId from;
    GroupId to;
    std::uint64_t count = 0;
    friend bool operator==(const LostPeerItems&, const LostPeerItems&) = default;
};

// `sets` are those of a cluster, ascending, loaded and committed. One that is lost is empty.
// `split_layout` is their newest layout if any has ever split; finish_interrupted_split() then
// comes first.
//
// Effect: each set takes one step in place of its next entry, and is committed. Afterwards
// - every peer channel continues with a number that its receiver expects, and keeps its items;
// - each set holds exactly the interests that the others have asked of it;
// - the newest definition of each queue is at its home and on its way to the others, and a queue
//   that its home has deleted is deleted everywhere;
// - every set has the newest decisions on streams of records that any of them has received;
// - epochs, ids, revisions and the numbers in queues and outboxes are `skip_count` higher at least;
// - from level 21 on, partitions leap by what they can have taken until `now`;
// - no packet id of a client's QoS 2 publish is held, since its PUBREL may have been lost.
// Returns the items that no set has any more.
std::vector<LostPeerItems> reconcile_recovered_sets(const std::vector<Machine*>& sets,
                                                    std::uint64_t skip_count,
                                                    const SlotMap* split_layout = nullptr,
                                                    SetMs now = 0);

}  // namespace causeway::state
