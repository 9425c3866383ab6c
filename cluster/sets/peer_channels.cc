#include "cluster/sets/peer_channels.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::node {

bool has_filling_node(const NodeView& view, const replica::Replica& replica) {
    const raft::Configuration& members = replica.raft().configuration();
    return std::ranges::any_of(view.snapshot_capacity.filling_nodes, [&members](NodeId node) {
        return members.has_voter(node) || members.has_learner(node);
    });
}

void PeerChannels::on_applied(replica::Applied& applied) {
    for (const state::PeerStatus& status : applied.ready.peers) {
        channel_to(status.set).on_appended(status);
    }
    for (replica::PeerRead& read : applied.exchange.peer_reads) {
        send(read);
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
    const NodeId leader = view_.leader_of(set).node;
    const bool pipelined =
        fence_.cover_number_for(set) == 0 && leader && view_.ports.link_has_room(leader);
    if (const auto read = channel_to(set).next_read(pipelined)) {
        view_.ports.apply(set_, *read);
    }
}

void PeerChannels::send(replica::PeerRead& read) {
    bool ahead = channel_to(read.set).on_read(read, view_.clock.mono_ms());
    const NodeId leader = view_.leader_of(read.set).node;
    if (!leader) {
        return;
    }
    const bool batched = delay_.is_batching() && !ahead && read.batches.size() == 1 &&
                         fence_.cover_number_for(read.set) == 0;
    for (state::PeerBatch& batch : read.batches) {
        view_.ports.send(
            leader,
            wire::PeerItems{set_, read.set, batch.first, std::move(batch.items), replica_.term(),
                            fence_.cover_number_for(read.set), ahead, batched});
        ahead = true;
    }
}

bool PeerChannels::take(const wire::PeerItemsAck& ack, bool splitting) {
    PeerChannel& channel = channel_to(ack.to);
    const MonoMs now = view_.clock.mono_ms();
    const bool progress = channel.on_ack(ack, now);
    if (!progress && splitting) {
        channel.retry_soon(now);
    }
    read_next_items(ack.to);
    adjust_brake();
    return progress;
}

void PeerChannels::retry(GroupId set) {
    if (channels_.contains(set)) {
        channel_to(set).resend_unacknowledged();
        read_next_items(set);
    }
}

bool PeerChannels::tick(MonoMs now) {
    for (auto& [set, channel] : channels_) {
        channel.tick(now);
        read_next_items(set);
    }
    adjust_brake();
    return braked_;
}

void PeerChannels::beat() {
    for (const auto& [set, leader] : braked_senders_) {
        view_.ports.send(leader, wire::PeerItemsAck{set, set_, 0, backlogged_});
    }
}

void PeerChannels::acknowledge(NodeId leader, GroupId from, std::uint64_t accepted, bool feed) {
    const bool behind = backlogged_ && (feed || braked_senders_.contains(from));
    if (behind) {
        braked_senders_[from] = leader;
    }
    view_.ports.send(leader, wire::PeerItemsAck{from, set_, accepted, behind});
}

void PeerChannels::set_overloaded(bool overloaded) {
    if (std::exchange(overloaded_, overloaded) != overloaded) {
        adjust_brake();
    }
}

MonoMs PeerChannels::acked_at(GroupId set) const {
    const auto found = channels_.find(set);
    return found == channels_.end() ? 0 : found->second.acked_at();
}

bool PeerChannels::has_backlog() const {
    return std::ranges::any_of(channels_,
                               [](const auto& channel) { return channel.second.has_backlog(); });
}

bool PeerChannels::is_any_receiver_silent() const {
    const MonoMs now = view_.clock.mono_ms();
    return std::ranges::any_of(
        channels_, [now](const auto& channel) { return channel.second.is_receiver_silent(now); });
}

// A set reports only its own backlog to others, so no cycle of sets can keep itself braked.
void PeerChannels::adjust_brake() {
    const MonoMs now = view_.clock.mono_ms();
    bool feeds = false;
    backlogged_ = false;
    for (const auto& [set, channel] : channels_) {
        backlogged_ = backlogged_ || channel.is_above_threshold(now);
        feeds = feeds || channel.is_receiver_backlogged(now);
    }
    backlogged_ = backlogged_ || (feeds && CAUSEWAY_BUG(kBrakePassedOn));
    if (!backlogged_) {
        for (const auto& [set, leader] : std::exchange(braked_senders_, {})) {
            view_.ports.send(leader, wire::PeerItemsAck{set, set_, 0, false});
        }
    }
    if (braked_ != (backlogged_ || feeds || overloaded_ || has_filling_node(view_, replica_))) {
        braked_ = !braked_;
        view_.ports.apply(set_, replica::SetBrake{braked_});
    }
}

}  // namespace causeway::node
