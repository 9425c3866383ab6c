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

class PeerChannels {
public:
    PeerChannels(NodeView& view, const replica::Replica& replica, const CoverFence& fence,
                 const ProposalDelay& delay)
        : own_set_(replica.group()),
          node_view_(view),
          replica_(replica),
          cover_fence_(fence),
          proposal_delay_(delay) {}

    // Sends the items that apply has read, and asks apply for new ones.
    void on_applied(replica::Applied& applied);
    // Returns true if `ack` acknowledges more than before, which the caller logs. While a split is
    // in progress, items that the receiver could not accept yet are sent again soon.
    bool on_ack(const wire::PeerItemsAck& ack, bool splitting);
    void resend_to_new_leader(GroupId set);
    void tick(MonoMs now);
    void ask_senders_to_keep_braking();
    // Acknowledges the items of `from` up to `accepted`. If they `feed` this set's peer channels
    // and one of those is above its threshold, `from` brakes its publishers too.
    void acknowledge(NodeId leader, GroupId from, std::uint64_t accepted, bool feed);

    void brake_if_apply_overloaded(bool overloaded);
    // Tells the gateway loops of StreamOutputs::wide_filters, if they have changed.
    void announce_wide_filters(std::string_view filters);

    // Returns when `set` last acknowledged items, or 0 if it never did.
    [[nodiscard]] MonoMs acked_at(GroupId set) const;
    [[nodiscard]] bool braked() const { return publishers_braked_; }
    // Returns whether some backlog is above the lowest threshold, even with a silent receiver.
    [[nodiscard]] bool has_backlog_above_lowest_threshold() const;
    [[nodiscard]] bool is_any_receiver_silent() const;

private:
    PeerChannel& channel_to(GroupId set) {
        return channel_by_set_.try_emplace(set, set, node_view_.peer_channel_limits).first->second;
    }
    void read_next_items(GroupId set);
    void send_items(replica::PeerRead& read);
    void adjust_brake();

    GroupId own_set_;
    NodeView& node_view_;
    const replica::Replica& replica_;
    const CoverFence& cover_fence_;
    const ProposalDelay& proposal_delay_;
    std::map<GroupId, PeerChannel> channel_by_set_;
    std::map<GroupId, NodeId> leader_by_braked_sending_set_;
    std::string wide_filters_;
    bool has_long_backlog_ = false;
    bool apply_overloaded_ = false;
    bool publishers_braked_ = false;
};

}  // namespace causeway::node
