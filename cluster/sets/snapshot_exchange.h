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

class SnapshotExchange {
public:
    // Says whether the program of a node can read this state. One that cannot is sent no chunk.
    using CanRead = std::function<bool(NodeId)>;

    // Only send() and link_has_room() of `network` are used.
    SnapshotExchange(replica::Replica& replica, SnapshotStore& store, NodePorts& network,
                     CanRead can_read);

    // `bytes_per_s`: the limit on all reads of the table together; 0: no limit. Without it, only
    // the copy for a replica that is moved has one, which is kMoveBytesPerS.
    void tick(MonoMs now, std::optional<std::uint64_t> bytes_per_s = std::nullopt);
    static constexpr std::uint64_t kMoveBytesPerS = 50U << 20U;
    // Founds a mirror from this node's table of its parent. See MirrorFounding::begin().
    [[nodiscard]] bool begin_founding(Index prepared) {
        return !is_receiving() && founding_.begin(prepared);
    }
    // Founds a set that a second campus lacks, with this one chunk as its table.
    void found_with_chunk(std::string chunk) {
        if (!is_receiving()) {
            founding_.begin_with_chunk(std::move(chunk));
        }
    }
    [[nodiscard]] bool is_founding() const { return founding_.in_progress(); }
    // Returns the bytes copied so far. A chunk that is repeated counts once.
    [[nodiscard]] std::uint64_t copied_bytes() const {
        return pace_.spent_bytes() - repeated_bytes_;
    }
    // Gives the message to the replica, unless it names a snapshot that has not arrived.
    void step(raft::Message message);
    // Call after Replica::drain(). Drops a snapshot that the replica did not want.
    void after_drain();
    // Begins the transfer that ReplicaPorts::send_snapshot asks for.
    void send(raft::Message install);
    // Drops what has been received, as when this replica begins to lead.
    void abandon();
    // Keeps the replica from standing for election, as arriving chunks do too.
    void hold_elections(bool held);

    // These take frames of other nodes. Without disk capacity a transfer may begin, but its further
    // chunks are dropped, and the sender repeats them.
    void take(NodeId from, wire::SnapshotChunk& chunk, bool has_capacity = true);
    void take(NodeId from, const wire::SnapshotAck& ack);
    void on_peer_reset(NodeId peer);

    // These take the answers of the SnapshotStore.
    void on_opened(Index applied);
    void on_pieces(NodeId to, replica::TransferId transfer, const replica::SnapshotPieces& pieces);
    void on_added(replica::TransferId transfer, std::uint64_t number, bool added);
    // Call when the snapshot that ReplicaPorts::install asked for is durably installed.
    void on_installed();

    // Returns the highest index up to which the log may be compacted.
    [[nodiscard]] Index compaction_limit() const;
    // Returns whether a snapshot is arriving or being installed.
    [[nodiscard]] bool is_receiving() const {
        return receiver_.busy() || is_founding() || replica_.installing();
    }
    // Returns the index of the snapshot that is arriving, or 0.
    [[nodiscard]] Index arriving_index() const { return receiver_.busy() ? arriving_ : Index{}; }

private:
    // The snapshot this leader can send: one reader, for all followers that need it.
    struct Offer {
        enum class State : std::uint8_t { kNone, kOpening, kOpen, kOffered };
        State state = State::kNone;
        Index applied;
        MonoMs used_at = 0;
    };
    [[nodiscard]] bool sends_only_to_learners() const;
    void advance_offer(MonoMs now);
    void close_offer();
    void read_next(replica::SnapshotSender& sender);
    void execute_actions(const replica::SnapshotReceiver::Actions& actions);

    replica::Replica& replica_;
    SnapshotStore& store_;
    NodePorts& network_;
    CanRead can_read_;
    bool elections_held_ = false;
    CopyPace pace_;
    MirrorFounding founding_{replica_, store_, pace_};

    Offer offer_;
    std::uint32_t pending_opens_ =
        0;  // readers asked for and not yet answered; the last one counts
    std::map<NodeId, replica::SnapshotSender> senders_;
    std::map<NodeId, std::uint64_t>
        first_unsent_chunk_;  // the first chunk that each sender has never sent
    std::uint64_t repeated_bytes_ = 0;
    std::uint32_t transfers_ = 0;
    CatchUps catch_ups_;

    replica::SnapshotReceiver receiver_{replica::SnapshotReceiverOptions{}};
    NodeId receiving_from_;
    Index arriving_;
    bool install_pending_ = false;  // Raft has learnt of the received snapshot in this turn.
};

}  // namespace causeway::node
