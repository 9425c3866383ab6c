#include "cluster/sets/peer_channels.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

bool has_node_with_filling_disk(const NodeView& view, const replica::Replica& replica) {
    const raft::Configuration& members = replica.raft().configuration();
    return std::ranges::any_of(view.disk_pressure.nodes_with_filling_disk, [&members](NodeId node) {
        return members.has_voter(node) || members.has_learner(node);
    });
}

}  // namespace

void PeerChannels::on_applied(replica::Applied& applied) {
    for (const state::PeerStatus& status : applied.ready.peers) {
        channel_to(status.set).on_items_enqueued(status);
    }
    for (replica::PeerRead& read : applied.exchange.peer_reads) {
        send_items(read);
        read_next_items(read.set);
    }
    for (const state::PeerStatus& status : applied.ready.peers) {
        read_next_items(status.set);
    }
    if (!applied.ready.peers.empty()) {
        adjust_brake();
    }
}

// Items that go back to a covered set are not pipelined, so that it can pace them frame by frame.
void PeerChannels::read_next_items(GroupId set) {
    const NodeId leader = node_view_.leader_of(set).node;
    const bool pipelined =
        cover_fence_.cover_number_for(set) == 0 && leader && node_view_.ports.link_has_room(leader);
    if (const auto read = channel_to(set).next_items_to_read(pipelined)) {
        node_view_.ports.apply(own_set_, *read);
    }
}

void PeerChannels::send_items(replica::PeerRead& read) {
    bool ahead = channel_to(read.set).on_items_read(read, node_view_.clock.mono_ms());
    const NodeId leader = node_view_.leader_of(read.set).node;
    if (!leader) {
        return;
    }
    const bool batched = proposal_delay_.is_batching() && !ahead && read.batches.size() == 1 &&
                         cover_fence_.cover_number_for(read.set) == 0;
    for (state::PeerBatch& batch : read.batches) {
        node_view_.ports.send(
            leader, wire::PeerItems{own_set_, read.set, batch.first, std::move(batch.items),
                                    replica_.term(), cover_fence_.cover_number_for(read.set), ahead,
                                    batched});
        ahead = true;
    }
}

bool PeerChannels::on_ack(const wire::PeerItemsAck& ack, bool splitting) {
    PeerChannel& channel = channel_to(ack.to);
    const MonoMs now = node_view_.clock.mono_ms();
    const bool progress = channel.on_ack(ack, now);
    if (!progress && splitting) {
        channel.resend_soon(now);
    }
    read_next_items(ack.to);
    adjust_brake();
    return progress;
}

void PeerChannels::resend_to_new_leader(GroupId set) {
    if (channel_by_set_.contains(set)) {
        channel_to(set).rewind_to_first_unacked();
        read_next_items(set);
    }
}

void PeerChannels::tick(MonoMs now) {
    for (auto& [set, channel] : channel_by_set_) {
        channel.tick(now);
        read_next_items(set);
    }
    adjust_brake();
}

void PeerChannels::ask_senders_to_keep_braking() {
    for (const auto& [set, leader] : leader_by_braked_sending_set_) {
        node_view_.ports.send(leader, wire::PeerItemsAck{set, own_set_, 0, has_long_backlog_});
    }
}

void PeerChannels::acknowledge(NodeId leader, GroupId from, std::uint64_t accepted, bool feed) {
    const bool behind = has_long_backlog_ && (feed || leader_by_braked_sending_set_.contains(from));
    if (behind) {
        leader_by_braked_sending_set_[from] = leader;
    }
    node_view_.ports.send(leader, wire::PeerItemsAck{from, own_set_, accepted, behind});
}

void PeerChannels::brake_if_apply_overloaded(bool overloaded) {
    if (std::exchange(apply_overloaded_, overloaded) != overloaded) {
        adjust_brake();
    }
}

void PeerChannels::announce_wide_filters(std::string_view filters) {
    if (filters != wide_filters_) {
        wide_filters_ = filters;
        node_view_.ports.apply(own_set_, replica::SetBrake{publishers_braked_, wide_filters_});
    }
}

MonoMs PeerChannels::acked_at(GroupId set) const {
    const auto found = channel_by_set_.find(set);
    return found == channel_by_set_.end() ? 0 : found->second.acked_at();
}

bool PeerChannels::has_backlog_above_lowest_threshold() const {
    return std::ranges::any_of(channel_by_set_, [](const auto& channel) {
        return channel.second.has_backlog_above_lowest_threshold();
    });
}

bool PeerChannels::is_any_receiver_silent() const {
    const MonoMs now = node_view_.clock.mono_ms();
    return std::ranges::any_of(channel_by_set_, [now](const auto& channel) {
        return channel.second.is_receiver_silent(now);
    });
}

// A set reports only its own backlog to others, so no cycle of sets can keep itself braked.
void PeerChannels::adjust_brake() {
    const MonoMs now = node_view_.clock.mono_ms();
    bool feeds = false;
    has_long_backlog_ = false;
    for (const auto& [set, channel] : channel_by_set_) {
        has_long_backlog_ = has_long_backlog_ || channel.is_above_brake_threshold(now);
        feeds = feeds || channel.is_receiver_backlogged(now);
    }
    has_long_backlog_ = has_long_backlog_ || (feeds && CAUSEWAY_BUG(kBrakePassedOn));
    if (!has_long_backlog_) {
        for (const auto& [set, leader] : std::exchange(leader_by_braked_sending_set_, {})) {
            node_view_.ports.send(leader, wire::PeerItemsAck{set, own_set_, 0, false});
        }
    }
    const bool disk_fills = has_node_with_filling_disk(node_view_, replica_);
    if (publishers_braked_ != (has_long_backlog_ || feeds || apply_overloaded_ || disk_fills)) {
        publishers_braked_ = !publishers_braked_;
        node_view_.ports.apply(own_set_, replica::SetBrake{publishers_braked_, wide_filters_});
    }
}

}  // namespace causeway::node
