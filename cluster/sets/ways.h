// The peer channels from a set's leader to all other sets. It reads the items that are owed, sends
// them to each receiver's leader, and brakes the set's publishers while a channel is long
// (INV-brake). The state machines number and deduplicate, so any frame may be lost or sent twice.
// Deterministic; the lane's loop only.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/sets/cover_fence.h"
#include "cluster/sets/proposal_delay.h"
#include "cluster/sets/way.h"
#include "core/replica/replica.h"

namespace causeway::node {

class Ways {
public:
    // `limits` are those that the set has applied.
    Ways(NodeView& view, const replica::Replica& replica, const CoverFence& fence,
         const ProposalDelay& delay, const StateLimits& limits)
        : set_(replica.group()),
          view_(view),
          replica_(replica),
          fence_(fence),
          delay_(delay),
          limits_(limits) {}

    // Effect: forgets everything, because the replica has begun or ceased to lead.
    void reset();
    // Effect: sends the items that apply has read, and asks apply for new ones.
    void on_applied(replica::Applied& applied);
    // True: `ack` acknowledges more than before, which the caller logs. While a split is in
    // progress, items that came too early for its mark are sent again soon.
    bool take(const wire::PeerItemsAck& ack, bool splitting);
    // Call when `set` has a new leader. Effect: its unacknowledged items are sent again now.
    void retry(GroupId set);
    // Returns for how long publishers were braked since the last tick.
    MonoMs tick(MonoMs now);
    // Effect: tells the sets that brake for this one that they still must.
    void beat();
    // Effect: tells the leader of `from` how far its items are applied here. If they `feed` this
    // set's peer channels and one of those is long, `from` brakes too.
    void acknowledge(NodeId leader, GroupId from, std::uint64_t accepted, bool feed);

    // Effect: the publishers are also braked while the set itself has too much to apply.
    void set_overloaded(bool overloaded);

    // When `set` last acknowledged something; 0: never.
    [[nodiscard]] MonoMs acked_at(GroupId set) const;
    [[nodiscard]] bool braked() const { return braked_; }
    // Whether some peer channel is longer than the lowest mark, be its receiver alive or not.
    [[nodiscard]] bool has_backlog() const;
    // Whether the receiver of some peer channel has stopped answering.
    [[nodiscard]] bool is_any_away() const;

private:
    [[nodiscard]] bool has_backpressure() const { return limits_.level >= kLevelOfBackpressure; }
    Way& way_to(GroupId set) { return ways_.try_emplace(set, set, view_.exchange).first->second; }
    void pump(GroupId set);
    void send(replica::PeerRead& read);
    void adjust_brake();

    GroupId set_;
    NodeView& view_;
    const replica::Replica& replica_;
    const CoverFence& fence_;
    const ProposalDelay& delay_;
    const StateLimits& limits_;
    std::map<GroupId, Way> ways_;
    std::map<GroupId, NodeId> feeders_;  // the sets that were told to brake, and their leaders
    MonoMs ticked_at_ = 0;
    bool behind_ = false;  // one of the peer channels is long
    bool overloaded_ = false;
    bool braked_ = false;
};

}  // namespace causeway::node
