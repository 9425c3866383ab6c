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
#include "core/message/router.h"

namespace causeway::node {

// Of a mirror that follows its parent.
struct FollowLimits {
    MonoMs poll_ms = 50;          // the parent's leader keeps a question for so long
    MonoMs silence_ms = 300;      // then another node is asked
    MonoMs close_ms = 250;        // the parent divides only if the mirror lags by no more
    MonoMs stranded_ms = 10'000;  // so long nobody had the entries, before that is reported
};

// Of the streams between sets.
struct ExchangeLimits {
    std::uint64_t batch_bytes = 256U << 10;  // of one frame; a single item may exceed it
    // QoS 0 of other sets that apply has not handed out: nothing holds those sets back.
    std::size_t from_peers_bytes_max = 16U << 20;
    // So much is sent ahead of the acknowledgements.
    std::size_t window_frames = 32;
    std::uint64_t window_bytes = 4U << 20;
    // A stream that is longer brakes the set's publishers.
    std::uint64_t mark_items = 32'768;
    std::uint64_t mark_bytes = 16U << 20;
    MonoMs away_ms = 2'000;  // a receiver that acknowledges nothing for so long brakes nobody
};

// What the sets of a lane share. It belongs to the Lane, and Core keeps it true.
struct NodeView {
    Clock& clock;
    Router& router;
    Ports& ports;
    NodeId self{};
    bool disk_low = false;
    // Wall clock less boot clock, of the node in the middle; 0: no majority was within 10 s of it
    // for a day.
    std::uint64_t wall_at_boot_ms = 0;
    StateLimits limits{};  // as configured, so some may be kByDisk
    DiskPlan disk{};
    std::vector<QueueDeclaration> queues{};
    SlotMap slots{};                              // as the cluster was founded
    std::map<GroupId, LeaderIs> leaders{};        // of every set, as far as known
    absl::btree_set<std::string> ready_queues{};  // the other nodes are told at the next tick
    // Records changed in sets led here; told at the next tick.
    struct Changed {
        Index index;
        absl::btree_set<std::string> keys;
        bool all = false;  // too many to name
    };
    std::map<GroupId, Changed> changed_records{};
    std::map<NodeId, std::uint32_t> levels{};  // the highest that each peer that is there knows
    std::uint32_t level = kLevel;              // in force in the cluster: sets rise to it
    ExchangeLimits exchange{};
    FollowLimits follow{};
    std::uint64_t copy_bytes_per_s = 0;  // of a mirror's table; 0: no limit
    bool keeps_for_campus = false;       // another campus follows this one, or has until lately
    std::set<GroupId> leaderless{};      // no leader of these was heard for a while

    // Effect: the frame goes to the gateway loop that it names, on this node or another.
    void answer_loop(NodeId node, const auto& frame) const {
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

    // Publishes are logged with their senders, so that an export tells rules what these knew.
    [[nodiscard]] bool logs_senders() const { return keeps_for_campus && level >= kLevelOfReplays; }
};

}  // namespace causeway::node
