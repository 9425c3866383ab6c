#include "cluster/sets/lane.h"

#include <algorithm>
#include <utility>

#include "cluster/sets/core.h"

namespace causeway::node {

void add_counters(SetCounters& sum, const SetCounters& one) {
    sum.commands += one.commands;
    sum.publishes += one.publishes;
    sum.qos0_publishes += one.qos0_publishes;
    sum.qos0_dropped_between_sets += one.qos0_dropped_between_sets;
    sum.refused_for_low_disk += one.refused_for_low_disk;
    sum.braked_ms += one.braked_ms;
    sum.stale_attachment_commands += one.stale_attachment_commands;
    sum.gateways_declared_dead += one.gateways_declared_dead;
}

Lane::Lane(const CoreOptions& options, std::size_t index, NodeView view, LaneMail& mail)
    : options_(options), lane_index_(index), node_view_(std::move(view)), mailbox_(mail) {
    node_view_.self = options.self;
    node_view_.founding_slot_map = options.founding_slots;
    for (const GroupId set : options.founding_sets) {
        node_view_.leader_by_set[set] = LeaderOfSet{set, NodeId{}, Term{}};
    }
    incarnation_by_node_[options.self] = NodeIncarnation{options.self, options.uuid, options.boot};
}

SetReplica& Lane::add_set(const replica::ReplicaOptions& options, const raft::Start& start,
                          const raft::LogReader& reader, const state::Machine& machine) {
    replica::ReplicaOptions with = options;
    // No client waits for a follower's apply, so it may learn of commits late, saving messages.
    with.raft.announce_commit_at_tick = true;
    sets_[options.group] = std::make_unique<SetReplica>(with, start, reader, node_view_, machine);
    divide_raft_send_window();
    return *find_set(options.group);
}

// The sets share one link to each node, and a link whose queue overflows is reset.
void Lane::divide_raft_send_window() {
    constexpr std::size_t kAllWindowsBytes = 32U << 20;
    for (const auto& [id, held] : sets_) {
        held->replica().narrow_window(kAllWindowsBytes /
                                      std::max(node_view_.leader_by_set.size(), sets_.size()));
    }
}

void Lane::remove_set(GroupId id) {
    sets_.at(id)->campus().on_replica_removed();
    add_counters(counters_of_removed_sets_, sets_.at(id)->counters());
    sets_.erase(id);
    sets_with_work_.erase(id);
}

SetReplica* Lane::find_set(GroupId id) {
    const auto found = sets_.find(id);
    if (found == sets_.end()) {
        return nullptr;
    }
    sets_with_work_.insert(id);
    return found->second.get();
}

const Lane::Sets& Lane::sets() {
    all_sets_have_work_ = true;
    return sets_;
}

SetCounters Lane::counters() const {
    SetCounters sum = counters_of_removed_sets_;
    for (const auto& [id, held] : sets_) {
        add_counters(sum, held->counters());
    }
    return sum;
}

bool Lane::has_outdated_replica_on(NodeId peer) const {
    return std::any_of(sets_.begin(), sets_.end(), [peer](const auto& item) {
        const SetReplica& held = *item.second;
        const raft::Configuration& members = held.replica().raft().configuration();
        return (members.has_voter(peer) || members.has_learner(peer)) && !held.performs_alike(peer);
    });
}

// --- the turn ----------------------------------------------------------------------------------

void Lane::on_tick() {
    constexpr MonoMs kWatchMs = 1'000;
    const MonoMs now = node_view_.clock.mono_ms();
    const bool beats = now - last_heartbeat_at_ >= options_.ping_ms;
    const bool watches = now - command_channels_listed_at_ >= kWatchMs;
    last_heartbeat_at_ = beats ? now : last_heartbeat_at_;
    command_channels_listed_at_ = watches ? now : command_channels_listed_at_;
    for (const auto& [id, held] : sets()) {
        held->tick(now);
        if (beats) {
            held->beat();
            broadcast_slow_entry_delay(*held);
        }
        if (watches && held->serving()) {
            node_view_.ports.list_streams(id);
        }
    }
    broadcast_queue_and_record_changes();
}

void Lane::broadcast_slow_entry_delay(const SetReplica& set) {
    constexpr MonoMs kMsPerTick = 10;
    const wire::SlowEntries slow{set.id(),
                                 set.replica().log_watch().slow_entry_ticks() * kMsPerTick};
    if (slow.delay_ms != 0) {
        node_view_.ports.tell_loops(slow);
        mailbox_.to_core([slow](Core& core) { core.send_to_all(slow); });
    }
}

// Consumers and devices may be on any node, so all nodes get the changes, once per tick.
void Lane::broadcast_queue_and_record_changes() {
    constexpr std::size_t kNames = 256;  // So many names keep a frame within 32 KiB.
    absl::btree_set<std::string>& queues = node_view_.pending_broadcast.ready_queues;
    while (!queues.empty()) {
        wire::QueuesReady ready;
        while (!queues.empty() && ready.queues.size() < kNames) {
            ready.queues.push_back(std::move(queues.extract(queues.begin()).value()));
        }
        if (incarnation_by_node_.size() > 1) {
            mailbox_.to_core(
                [frame = wire::Frame(std::move(ready))](Core& core) { core.send_to_all(frame); });
        }
    }
    for (auto& [set, changed] : std::exchange(node_view_.pending_broadcast.changed_records, {})) {
        wire::RecordsChanged told{set, changed.applied_index, {}};
        told.keys.assign(changed.keys.begin(), changed.keys.end());
        node_view_.ports.tell_loops(told);
        mailbox_.to_core(
            [frame = wire::Frame(std::move(told))](Core& core) { core.send_to_all(frame); });
    }
}

void Lane::on_wal_append_synced(GroupId set, std::uint64_t seq) {
    if (SetReplica* appended = find_set(set)) {
        appended->replica().on_append_done(seq);
    }
}

void Lane::on_applied(replica::Applied& applied) {
    if (SetReplica* to = find_set(applied.group)) {
        to->on_applied(applied);
    }
}

void Lane::on_command_channels_listed(GroupId set, std::vector<state::LiveStream> streams) {
    SetReplica* led = find_set(set);
    std::erase_if(streams, [this](const state::LiveStream& stream) {
        return stream.node == options_.uuid && stream.boot == options_.boot;
    });
    if (led != nullptr && led->serving() && !streams.empty()) {
        mailbox_.to_core([set, since = led->leadership()->leading_since, all = std::move(streams)](
                             Core& core) { core.on_streams(set, since, all); });
    }
}

void Lane::end_turn() {
    if (node_view_.batching.delayed_entries_due_at != EntryBatching::kNever &&
        node_view_.batching.delayed_entries_due_at <= node_view_.clock.mono_ms()) {
        node_view_.batching.delayed_entries_due_at = EntryBatching::kNever;
        all_sets_have_work_ = true;
    }
    const absl::btree_set<GroupId> with_work = std::exchange(sets_with_work_, {});
    if (std::exchange(all_sets_have_work_, false)) {
        for (const auto& [id, held] : sets_) {
            drain_replica(*held);
        }
        return;
    }
    for (const GroupId id : with_work) {
        drain_replica(*sets_.at(id));
    }
}

void Lane::drain_replica(SetReplica& set) {
    set.drain();
    const LeaderOfSet leader = set.leader();
    const Term term = leader.node ? leader.term : Term{};
    if (std::exchange(term_by_led_set_[set.id()], term) == term) {
        return;
    }
    sets_with_work_.insert(set.id());  // A new leader has made proposals while it was drained.
    if (leader.node || node_view_.leader_of(set.id()).node == options_.self) {
        on_leader(leader);
    }
    mailbox_.to_core([leader](Core& core) { core.on_led(leader); });
}

// --- peers -------------------------------------------------------------------------------------

void Lane::on_leader(const LeaderOfSet& leader) {
    const LeaderOfSet known = node_view_.leader_of(leader.set);
    if (leader.term < known.term) {
        return;
    }
    if (node_view_.leader_by_set.insert_or_assign(leader.set, leader).second) {
        divide_raft_send_window();
    }
    if (leader.node && (leader.node != known.node || leader.term != known.term)) {
        for (const auto& [id, held] : sets()) {
            if (id != leader.set && held->serving()) {
                held->leadership()->peer_channels.resend_to_new_leader(leader.set);
            }
        }
    }
}

void Lane::on_outgoing_link_open(NodeId peer) {
    for (const auto& [id, held] : sets()) {
        held->snapshots().on_peer_reset(peer);
    }
}

void Lane::on_incoming_link_open(const NodeIncarnation& peer, std::uint32_t level) {
    node_view_.level_by_linked_peer[peer.node] = level;
    if (std::exchange(incarnation_by_node_[peer.node], peer).boot_number == peer.boot_number) {
        return;
    }
    // The peer has restarted, so all its further messages come from a new process.
    for (const auto& [id, held] : sets()) {
        held->replica().report_restarted(peer.node);
    }
}

void Lane::on_incoming_link_closed(NodeId peer) {
    node_view_.level_by_linked_peer.erase(peer);
    for (const auto& [id, held] : sets()) {
        held->replica().report_disconnected(peer);
    }
}

NodeIncarnation Lane::incarnation_of(NodeId node) const {
    const auto found = incarnation_by_node_.find(node);
    return found == incarnation_by_node_.end() ? NodeIncarnation{node, 0, 0} : found->second;
}

// --- frames ------------------------------------------------------------------------------------

void Lane::dispatch_frame(NodeId from, wire::RaftFrame& frame) {
    if (frame.message.from != from) {
        return;
    }
    if (SetReplica* to = find_set(frame.group)) {
        to->step(std::move(frame.message));
        return;
    }
    mailbox_.to_core([frame = std::move(frame)](Core& core) mutable { core.on_not_held(frame); });
}

void Lane::dispatch_frame(NodeId from, wire::PeerItems& items) {
    // Items may reveal a new leader before its ping does. Frames of the old one are stale then.
    const auto known = node_view_.leader_by_set.find(items.from);
    if (known != node_view_.leader_by_set.end() && items.term > known->second.term) {
        on_leader(LeaderOfSet{items.from, from, items.term});
    }
    if (SetReplica* to = find_set(items.to)) {
        to->take(incarnation_of(from), items);
    }
}

template <typename Message>
void Lane::dispatch_frame(NodeId from, Message& message) {
    if constexpr (kIsCommandChannelFrame<Message>) {
        const NodeIncarnation who = incarnation_of(from);
        if (SetReplica* to = find_set(message.set); to != nullptr && who.data_directory_id != 0) {
            if constexpr (kIsOneOf<Message, wire::Commands>) {
                to->take(who, message);
            } else if (Leadership* leadership = to->leadership()) {
                leadership->admission.on_frame(who, message);
            } else {
                refuse_attachment(node_view_, to->replica(), who.node, message.loop,
                                  message.attachment);
            }
        }
    } else if constexpr (kIsOneOf<Message, wire::SnapshotChunk>) {
        if (SetReplica* to = find_set(message.group)) {
            to->snapshots().take(from, message,
                                 node_view_.disk_pressure.has_space_for_snapshot_chunks);
        }
    } else if constexpr (kIsOneOf<Message, wire::SnapshotAck>) {
        if (SetReplica* to = find_set(message.group)) {
            to->snapshots().take(from, message);
        }
    } else if constexpr (kIsOneOf<Message, wire::PeerItemsAck>) {
        if (SetReplica* to = find_set(message.from)) {
            to->take(message);
        }
    } else if constexpr (kIsOneOf<Message, wire::FetchEntries>) {
        if (SetReplica* to = find_set(message.parent)) {
            to->take(from, message);
        } else {
            node_view_.ports.send(from, wire::ParentEntries{message.child, message.after});
        }
    } else if constexpr (kIsOneOf<Message, wire::ParentEntries>) {
        if (SetReplica* to = find_set(message.child)) {
            to->take(from, message);
        }
    }
}

void Lane::on_frame(NodeId from, wire::Frame& frame) {
    std::visit([this, from](auto& what) { this->dispatch_frame(from, what); }, frame);
}

}  // namespace causeway::node
