// Carries the state of a set, or of the control group, to replicas that lag behind the compacted
// log, and receives it from a leader. The order of the steps is that of
// core/replica/snapshot_install.h. Where the state is kept is behind SnapshotStore.
//
// Deterministic; the loop of its replica only: a lane's, or the core loop for the control group.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "cluster/sets/catch_ups.h"
#include "cluster/sets/mirror_founding.h"
#include "cluster/sets/ports.h"
#include "core/replica/replica.h"
#include "core/replica/snapshot_receiver.h"

namespace causeway::node {

class SnapshotTransfers {
public:
    // Returns whether a node's program can read this state. If it cannot, it is sent no chunk.
    using CanPeerReadState = std::function<bool(NodeId)>;

    // Only send() and link_has_room() of `network` are used.
    SnapshotTransfers(replica::Replica& replica, SnapshotStore& store, NodePorts& network,
                      CanPeerReadState can_read);

    // `bytes_per_s`: the limit on all reads of the table together; 0: no limit. Without it, only
    // the copy for a replica that is moved has one, which is kReplicaMoveBytesPerS.
    void tick(MonoMs now, std::optional<std::uint64_t> bytes_per_s = std::nullopt);
    static constexpr std::uint64_t kReplicaMoveBytesPerS = 50U << 20U;
    // Founds a mirror from this node's table of its parent. Returns true if that has begun.
    [[nodiscard]] bool begin_founding_mirror(Index split_prepared_at) {
        return !is_receiving() && mirror_founding_.begin_copying_parent(split_prepared_at);
    }
    // Founds a set that a second campus lacks, with this one chunk as its table.
    void found_set_from_single_chunk(std::string chunk) {
        if (!is_receiving()) {
            mirror_founding_.found_from_single_chunk(std::move(chunk));
        }
    }
    [[nodiscard]] bool is_founding_mirror() const { return mirror_founding_.in_progress(); }
    // Returns the bytes copied so far. A chunk that is repeated counts once.
    [[nodiscard]] std::uint64_t copied_bytes() const {
        return rate_limiter_.spent_bytes() - resent_chunk_bytes_;
    }
    // Gives the message to the replica, unless it names a snapshot that has not arrived.
    void step(raft::Message message);
    void drop_unwanted_snapshot();  // Call it after Replica::drain().
    // Begins the transfer that ReplicaPorts::send_snapshot asks for.
    void begin_sending(raft::Message install);
    void discard_received_snapshot();
    // Keeps the replica from standing for election, as arriving chunks do too.
    void hold_elections(bool held);

    // These take frames of other nodes. Without disk capacity a transfer may begin, but its further
    // chunks are dropped, and the sender repeats them.
    void take(NodeId from, wire::SnapshotChunk& chunk, bool has_capacity = true);
    void take(NodeId from, const wire::SnapshotAck& ack);
    void on_peer_reset(NodeId peer);

    // The next three functions receive the answers of the SnapshotStore.
    void on_snapshot_reader_opened(Index applied);
    void on_snapshot_chunks_read(NodeId to, replica::TransferId transfer,
                                 const replica::SnapshotPieces& pieces);
    void on_received_chunk_stored(replica::TransferId transfer, std::uint64_t number, bool added);
    // Call when the snapshot that ReplicaPorts::install asked for is durably installed.
    void on_installed();

    [[nodiscard]] Index compaction_limit() const;
    // Returns whether a snapshot is arriving or being installed.
    [[nodiscard]] bool is_receiving() const {
        return receiver_.busy() || is_founding_mirror() || replica_.installing();
    }
    // Returns the index of the snapshot that is arriving, or 0.
    [[nodiscard]] Index arriving_index() const {
        return receiver_.busy() ? arriving_index_ : Index{};
    }

private:
    enum class SnapshotState : std::uint8_t { kNone, kOpening, kOpen, kOffered };
    // The snapshot this leader can send: one reader, for all followers that need it.
    struct OutgoingSnapshot {
        SnapshotState state = SnapshotState::kNone;
        Index index;
        MonoMs last_used_at = 0;
    };
    [[nodiscard]] bool sends_only_to_learners() const;
    void advance_outgoing_snapshot(MonoMs now);
    void close_outgoing_snapshot();
    void read_next_chunks(replica::SnapshotSender& sender);
    void execute_receiver_actions(const replica::SnapshotReceiver::Actions& actions);

    replica::Replica& replica_;
    SnapshotStore& snapshot_store_;
    NodePorts& network_;
    CanPeerReadState peer_can_read_state_;
    bool campaigning_forbidden_ = false;
    CopyRateLimiter rate_limiter_;
    MirrorFounding mirror_founding_{replica_, snapshot_store_, rate_limiter_};

    OutgoingSnapshot outgoing_snapshot_;
    std::uint32_t pending_snapshot_opens_ = 0;  // Only the newest reader is used.
    std::map<NodeId, replica::SnapshotSender> sender_by_follower_;
    std::map<NodeId, std::uint64_t> unsent_chunk_by_follower_;
    std::uint64_t resent_chunk_bytes_ = 0;
    std::uint32_t transfers_begun_ = 0;
    SnapshotCatchUps followers_catching_up_;

    replica::SnapshotReceiver receiver_{replica::SnapshotReceiverOptions{}};
    NodeId receiving_from_;
    Index arriving_index_;
    bool install_pending_ = false;  // Raft has learnt of the received snapshot in this turn.
};

}  // namespace causeway::node
