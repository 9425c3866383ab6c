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

// The timing of a mirror that follows its parent.
struct FollowLimits {
    MonoMs poll_ms = 50;               // the parent's leader holds a fetch for this long
    MonoMs silence_ms = 300;           // after this long without an answer another node is asked
    MonoMs division_lag_ms_max = 250;  // the parent divides only if the mirror lags by no more
    MonoMs stranded_ms = 10'000;       // if no node has the entries for this long, that is reported
    std::uint64_t copy_bytes_per_s = 0;  // of a mirror's table; 0: no limit
};

// The limits of the peer channels between sets.
struct ExchangeLimits {
    std::uint64_t batch_bytes = 256U << 10;  // of one frame; a single item may exceed it
    // Bounds the QoS 0 from other sets that apply has not delivered: they get no backpressure.
    std::size_t from_peers_bytes_max = 16U << 20;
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
        2'000;  // a receiver that acknowledges nothing for so long brakes nobody
};

// The sets of a lane share this deadline for their delayed entries (ProposalDelay).
struct Batching {
    static constexpr MonoMs kNever = ~MonoMs{0};
    MonoMs beat_ms = 0;          // 0: no entry is kept back
    MonoMs propose_at = kNever;  // when the entries that are kept back are due
};

// Says what the disks allow while snapshots are being sent (docs/decisions/0086).
struct SnapshotCapacity {
    bool accepts_chunks = true;  // as DiskWatch has it
    std::set<NodeId>
        filling_nodes{};  // The sets with a replica on these nodes brake their publishers.
};

// The wall clock on which most nodes agree.
struct AgreedWallClock {
    // The median of the nodes' wall clocks, minus this node's boot clock. 0: for a day, no majority
    // of the clocks was within 10 s of the median.
    std::uint64_t at_boot_ms = 0;
    std::uint64_t error_ms = 0;  // how far the clocks that agree are from it

    friend bool operator==(const AgreedWallClock&, const AgreedWallClock&) = default;
};

// The sets of a lane share this view. The Lane owns it, and Core keeps it up to date.
struct NodeView {
    Clock& clock;
    Router& router;
    Ports& ports;
    NodeId self{};
    bool disk_low = false;
    AgreedWallClock wall{};
    [[nodiscard]] ClockReading read_clocks() const {
        const MonoMs now = clock.mono_ms();
        return {now, wall.at_boot_ms == 0 ? 0 : wall.at_boot_ms + now, wall.error_ms};
    }
    StateLimits limits{};  // as configured, so some may be kByDisk
    DiskPlan disk{};
    std::vector<QueueDeclaration> queues{};
    SlotMap slots{};                        // as the cluster was founded
    std::map<GroupId, LeaderIs> leaders{};  // of every set, as far as known
    // Records changed in a set that is led here.
    struct Changed {
        Index index;
        absl::btree_set<std::string> keys;
        bool all = false;  // too many to name
    };
    // The lane sends these changes to the other nodes at its next tick.
    struct PendingBroadcast {
        absl::btree_set<std::string> ready_queues{};
        std::map<GroupId, Changed> changed_records{};
    } pending_broadcast{};
    std::map<NodeId, std::uint32_t> levels{};  // the highest level that each linked peer knows
    std::uint32_t level = kLevel;              // in force in the cluster: sets rise to it
    Batching batching{};
    ExchangeLimits exchange{};
    FollowLimits follow{};
    SnapshotCapacity snapshot_capacity{};
    // Another campus follows this one, or has until lately. Publishes are then logged with their
    // senders, so that an export can give rules the same input again.
    bool keeps_for_campus = false;
    std::set<GroupId> leaderless{};  // These sets have had no live leader for a while.

    // Sends the frame to the gateway loop that it names, on this node or another.
    void send_to_loop(NodeId node, const auto& frame) const {
        if (node == self) {
            ports.tell_loop(frame.loop, frame);
        } else {
            ports.send(node, frame);
        }
    }
    [[nodiscard]] LeaderIs leader_of(GroupId set) const {
        const auto found = leaders.find(set);
        return found == leaders.end() ? LeaderIs{set, {}, {}} : found->second;
    }
};

}  // namespace causeway::node
