// A lane: some of a node's sets, with their Raft and their rules, on one loop. It shares nothing
// with other lanes, and with the node's Core it only exchanges mail (docs/decisions/0046-lanes.md).
// Everything comes in as an event and leaves through Ports, so that the same code runs on threads
// and in the simulation.
//
// Deterministic; the lane's loop only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include <absl/container/btree_set.h>

#include "cluster/sets/layout.h"
#include "cluster/sets/set_replica.h"

namespace causeway::node {

class Lane {
public:
    // `index` counts from 0. All that is passed by reference must outlive the lane.
    Lane(const CoreOptions& options, std::size_t index, NodeView view, LaneMail& mail);

    // Adds a replica of a set to this lane, before the first event or later.
    SetReplica& add_set(const replica::ReplicaOptions& options, const raft::Start& start,
                        const raft::LogReader& reader, const state::Machine& machine);
    // Removes the replica. Answers that still come for it are ignored.
    void remove_set(GroupId id);
    // Returns the replica or null. The caller may give it work, so end_turn() will visit it.
    [[nodiscard]] SetReplica* find_set(GroupId id);
    using Sets = std::map<GroupId, std::unique_ptr<SetReplica>>;
    [[nodiscard]] const Sets& sets();
    [[nodiscard]] const Sets& sets() const { return sets_; }
    [[nodiscard]] std::size_t index() const { return lane_index_; }
    // Returns whether the set runs on this lane whenever the node holds it.
    [[nodiscard]] bool is_lane_of(GroupId set) const {
        return options_.lane_of(set) == lane_index_;
    }
    // Returns the sums over all replicas, including those that were removed.
    [[nodiscard]] SetCounters counters() const;
    [[nodiscard]] NodeView& view() { return node_view_; }
    void to_core(LaneMail::CoreTask task) { mailbox_.to_core(std::move(task)); }
    // Returns whether a replica on `peer` is stalled because its program lacks the set's level.
    [[nodiscard]] bool has_outdated_replica_on(NodeId peer) const;

    // Call every 10 ms of the boot clock, and only once after a stall.
    void on_tick();
    // Takes a frame for a set of this lane, from a peer or from this node.
    void on_frame(NodeId from, wire::Frame& frame);
    void on_wal_append_synced(GroupId set, std::uint64_t seq);
    void on_applied(replica::Applied& applied);
    // Takes the set's live command channels, which its leader asks apply for every second.
    void on_command_channels_listed(GroupId set, std::vector<state::LiveStream> streams);
    // Does what the sets with work ask for. Call once at the end of each turn, and let there be one
    // at EntryBatching::delayed_entries_due_at.
    void end_turn();

    // --- from Core -----------------------------------------------------------------------------
    void on_leader(const LeaderOfSet& leader);
    // What was in flight on the previous link is lost.
    void on_outgoing_link_open(NodeId peer);
    // `level` is the highest format level that the peer's program knows.
    void on_incoming_link_open(const NodeIncarnation& peer, std::uint32_t level);
    void on_incoming_link_closed(NodeId peer);

private:
    void dispatch_frame(NodeId from, wire::RaftFrame& frame);
    void dispatch_frame(NodeId from, wire::PeerItems& items);
    template <typename Message>
    void dispatch_frame(NodeId from, Message& message);
    [[nodiscard]] NodeIncarnation incarnation_of(NodeId node) const;
    void divide_raft_send_window();
    void broadcast_queue_and_record_changes();
    void broadcast_slow_entry_delay(const SetReplica& set);
    void drain_replica(SetReplica& set);

    CoreOptions options_;
    std::size_t lane_index_;
    NodeView node_view_;
    LaneMail& mailbox_;
    Sets sets_;
    absl::btree_set<GroupId> sets_with_work_;
    bool all_sets_have_work_ = false;
    std::map<GroupId, Term> term_by_led_set_;  // It is what the lane last reported to Core.
    SetCounters counters_of_removed_sets_;
    std::map<NodeId, NodeIncarnation> incarnation_by_node_;
    MonoMs last_heartbeat_at_ = 0;
    MonoMs command_channels_listed_at_ = 0;
};

void add_counters(SetCounters& sum, const SetCounters& one);

}  // namespace causeway::node
