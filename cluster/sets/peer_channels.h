// The peer channels from a set's leader to all other sets. It reads the items that are owed, sends
// them to each receiver's leader, and brakes the set's publishers while a channel is long
// (INV-brake). The state machines number and deduplicate, so any frame may be lost or sent twice.
// Deterministic; the lane's loop only.
#pragma once

#include <cstdint>
#include <map>

#include "cluster/sets/cover_fence.h"
#include "cluster/sets/peer_channel.h"
#include "cluster/sets/proposal_delay.h"
#include "core/replica/replica.h"

namespace causeway::node {

// Returns whether a node of the set fills its disk faster than it sends a snapshot.
[[nodiscard]] bool has_filling_node(const NodeView& view, const replica::Replica& replica);

class PeerChannels {
public:
    PeerChannels(NodeView& view, const replica::Replica& replica, const CoverFence& fence,
                 const ProposalDelay& delay)
        : set_(replica.group()), view_(view), replica_(replica), fence_(fence), delay_(delay) {}

    // Sends the items that apply has read, and asks apply for new ones.
    void on_applied(replica::Applied& applied);
    // Returns true if `ack` acknowledges more than before, which the caller logs. While a split is
    // in progress, items that came too early for its mark are sent again soon.
    bool take(const wire::PeerItemsAck& ack, bool splitting);
    // Call when `set` has a new leader. Effect: its unacknowledged items are sent again now.
    void retry(GroupId set);
    // Returns whether the publishers are braked.
    bool tick(MonoMs now);
    // Reminds the sets that brake their publishers for this one that they still must.
    void beat();
    // Acknowledges the items of `from` up to `accepted`. If they `feed` this set's peer channels
    // and one of those is above its threshold, `from` brakes its publishers too.
    void acknowledge(NodeId leader, GroupId from, std::uint64_t accepted, bool feed);

    // Brakes the publishers also while the set itself has too much to apply.
    void set_overloaded(bool overloaded);

    // Returns when `set` last acknowledged items, or 0 if it never did.
    [[nodiscard]] MonoMs acked_at(GroupId set) const;
    [[nodiscard]] bool braked() const { return braked_; }
    // Returns whether some backlog is above the lowest threshold, even with a silent receiver.
    [[nodiscard]] bool has_backlog() const;
    // Returns whether the receiver of some peer channel has stopped answering.
    [[nodiscard]] bool is_any_receiver_silent() const;

private:
    PeerChannel& channel_to(GroupId set) {
        return channels_.try_emplace(set, set, view_.exchange).first->second;
    }
    void read_next_items(GroupId set);
    void send(replica::PeerRead& read);
    void adjust_brake();

    GroupId set_;
    NodeView& view_;
    const replica::Replica& replica_;
    const CoverFence& fence_;
    const ProposalDelay& delay_;
    std::map<GroupId, PeerChannel> channels_;
    std::map<GroupId, NodeId>
        braked_senders_;       // the sets that brake for this one, with their leaders
    bool backlogged_ = false;  // A peer channel is above its threshold.
    bool overloaded_ = false;
    bool braked_ = false;
};

}  // namespace causeway::node
