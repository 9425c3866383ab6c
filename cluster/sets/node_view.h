// What the sets of a lane know of their node and of the cluster. Plain data; the lane's loop only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/container/btree_set.h>

#include "cluster/sets/disk_shares.h"
#include "cluster/sets/ports.h"
#include "cluster/sets/queue_declaration.h"
#include "cluster/sets/timekeeper.h"
#include "core/message/router.h"

namespace causeway::node {

struct MirrorLimits {
    MonoMs fetch_long_poll_ms = 50;    // The parent's leader waits this long for new entries.
    MonoMs fetch_timeout_ms = 300;     // After this long, the mirror asks another node.
    MonoMs division_lag_ms_max = 250;  // the parent divides only if the mirror lags by no more
    MonoMs report_compacted_after_ms = 10'000;  // It applies if no node has the entries.
    std::uint64_t copy_bytes_per_s = 0;         // It limits the copy of the table; 0: no limit.
};

struct PeerChannelLimits {
    std::uint64_t batch_bytes = 256U << 10;  // It bounds a frame, unless one item is larger.
    // Bounds the QoS 0 from other sets that apply has not delivered: they get no backpressure.
    std::size_t peer_qos0_bytes_max = 16U << 20;
    // The window of a peer channel: how much may be sent and not yet acknowledged.
    std::size_t window_frames = 32;
    std::uint64_t window_bytes = 4U << 20;
    // A peer channel with a longer backlog than these brakes the set's publishers.
    std::uint64_t brake_backlog_items = 32'768;
    std::uint64_t brake_backlog_bytes = 16U << 20;
    // Bounds the cost of one sender's items that a receiver logs ahead of its apply. An item costs
    // one, plus one for each expected copy (publish_costs.h), so a window of plain items fits.
    std::uint64_t unapplied_cost_max = 32'768;
    MonoMs receiver_silence_ms =
        2'000;  // A set that acknowledges nothing for this long brakes no publishers.
};

// The sets of a lane share this deadline for their delayed entries (ProposalDelay).
struct EntryBatching {
    static constexpr MonoMs kNever = ~MonoMs{0};
    MonoMs beat_ms = 0;  // With 0, no entry is delayed.
    MonoMs delayed_entries_due_at = kNever;
};

// Says how publishers and snapshots are slowed down so that no disk fills (docs/decisions/0086).
struct DiskPressure {
    bool has_space_for_snapshot_chunks = true;
    std::set<NodeId> nodes_with_filling_disk{};  // Their sets brake the publishers.
};

struct AgreedWallClock {
    // The median of the nodes' wall clocks, minus this node's boot clock. 0: for a day, no majority
    // of the clocks was within 10 s of the median.
    std::uint64_t date_at_boot_ms = 0;
    std::uint64_t error_ms = 0;  // The agreeing clocks differ from the median by up to this.

    friend bool operator==(const AgreedWallClock&, const AgreedWallClock&) = default;
};

// The sets of a lane share this view. The Lane owns it, and Core keeps it up to date.
struct NodeView {
    Clock& clock;
    Router& router;
    Ports& ports;
    NodeId self{};
    bool disk_low = false;
    AgreedWallClock agreed_wall_clock{};
    [[nodiscard]] ClockReading read_clocks() const {
        const MonoMs now = clock.mono_ms();
        return {
            now,
            agreed_wall_clock.date_at_boot_ms == 0 ? 0 : agreed_wall_clock.date_at_boot_ms + now,
            agreed_wall_clock.error_ms};
    }
    StateLimits configured_limits{};  // Some may be kLimitFromDiskSize.
    NodeDiskBudget disk_budget{};
    std::vector<QueueDeclaration> declared_queues{};
    SlotMap founding_slot_map{};
    std::map<GroupId, LeaderOfSet> leader_by_set{};  // It has the last known leader of each set.
    struct ChangedRecordKeys {
        Index applied_index;
        absl::btree_set<std::string> keys;
        bool too_many_to_list = false;
    };
    // The lane sends these changes to the other nodes at its next tick.
    struct PendingBroadcast {
        absl::btree_set<std::string> ready_queues{};
        std::map<GroupId, ChangedRecordKeys> changed_records{};
    } pending_broadcast{};
    std::map<NodeId, std::uint32_t> level_by_linked_peer{};  // It is the highest that each knows.
    std::uint32_t cluster_format_level = kLevel;             // Sets rise to it.
    EntryBatching batching{};
    PeerChannelLimits peer_channel_limits{};
    MirrorLimits mirror_limits{};
    DiskPressure disk_pressure{};
    // Another campus follows this one, or has until lately. Publishes are then logged with their
    // senders, so that an export can give rules the same input again.
    bool followed_by_other_campus = false;
    std::set<GroupId> leaderless_sets{};  // They have had no live leader for a while.

    void send_to_gateway_loop(NodeId node, const auto& frame) const {
        if (node == self) {
            ports.tell_loop(frame.loop, frame);
        } else {
            ports.send(node, frame);
        }
    }
    [[nodiscard]] LeaderOfSet leader_of(GroupId set) const {
        const auto found = leader_by_set.find(set);
        return found == leader_by_set.end() ? LeaderOfSet{set, {}, {}} : found->second;
    }
};

}  // namespace causeway::node
