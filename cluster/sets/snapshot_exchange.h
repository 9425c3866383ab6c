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
    // Whether the program of a node can read this state. One that cannot is sent no chunk.
    using CanRead = std::function<bool(NodeId)>;

    // Of `network` only send() is used.
    SnapshotExchange(replica::Replica& replica, SnapshotStore& store, NodePorts& network,
                     CanRead can_read);

    // `bytes_per_s`: the limit on all reads of the table together; 0: no limit. Without it, only
    // the copy for a replica that is moved has one, which is kMoveBytesPerS.
    void tick(MonoMs now, std::optional<std::uint64_t> bytes_per_s = std::nullopt);
    static constexpr std::uint64_t kMoveBytesPerS = 50U << 20U;
    // See MirrorFounding::begin(): the snapshot comes from this node's table of another set.
    [[nodiscard]] bool begin_founding(Index prepared) {
        return !receives() && founding_.begin(prepared);
    }
    // See MirrorFounding::begin_with().
    void found_empty(std::string chunk) {
        if (!receives()) {
            founding_.begin_with(std::move(chunk));
        }
    }
    [[nodiscard]] bool founds() const { return founding_.under_way(); }
    // A chunk that is repeated counts once.
    [[nodiscard]] std::uint64_t copied_bytes() const { return pace_.spent() - repeated_bytes_; }
    // Effect: gives the message to the replica, unless it names a snapshot that has not arrived.
    void step(raft::Message message);
    // Call after Replica::drain(). Effect: drops a snapshot that the replica did not want.
    void after_drain();
    // Effect: begins the transfer that ReplicaPorts::send_snapshot asks for.
    void send(raft::Message install);
    // Effect: drops what has been received, as when this replica begins to lead.
    void abandon();
    // Effect: keeps the replica from standing for election, as arriving chunks do too.
    void hold_elections(bool held);

    // From other nodes. Without room a transfer may begin, but then it waits: its further chunks
    // are dropped, and the sender repeats them.
    void take(NodeId from, wire::SnapshotChunk& chunk, bool has_room = true);
    void take(NodeId from, const wire::SnapshotAck& ack);
    void on_peer_reset(NodeId peer);

    // The answers of the store.
    void on_opened(Index applied);
    void on_pieces(NodeId to, replica::TransferId transfer, const replica::SnapshotPieces& pieces);
    void on_added(replica::TransferId transfer, std::uint64_t number, bool added);
    // Call when the snapshot that ReplicaPorts::install asked for is durably installed.
    void on_installed();

    // The log may be compacted up to here and no further.
    [[nodiscard]] Index compaction_limit() const;
    // Whether a snapshot is arriving or being installed.
    [[nodiscard]] bool receives() const {
        return receiver_.busy() || founds() || replica_.installing();
    }
    // The index of the snapshot that is arriving; 0: none is.
    [[nodiscard]] Index arriving() const { return receiver_.busy() ? arriving_ : Index{}; }

private:
    // The snapshot this leader can send: one reader, for all followers that need it.
    struct Offer {
        enum class State : std::uint8_t { kNone, kOpening, kOpen, kOffered };
        State state = State::kNone;
        Index applied;
        MonoMs used_at = 0;
    };
    [[nodiscard]] bool only_moves() const;
    void settle_offer(MonoMs now);
    void close_offer();
    void read_next(replica::SnapshotSender& sender);
    void perform(const replica::SnapshotReceiver::Actions& actions);

    replica::Replica& replica_;
    SnapshotStore& store_;
    NodePorts& network_;
    CanRead can_read_;
    bool held_ = false;
    CopyPace pace_;
    MirrorFounding founding_{replica_, store_, pace_};

    Offer offer_;
    std::uint32_t opening_ = 0;  // readers asked for and not yet answered; the last one counts
    std::map<NodeId, replica::SnapshotSender> senders_;
    std::map<NodeId, std::uint64_t> unsent_;  // the first chunk that each sender has never sent
    std::uint64_t repeated_bytes_ = 0;
    std::uint32_t transfers_ = 0;
    CatchUps catch_ups_;

    replica::SnapshotReceiver receiver_{replica::SnapshotReceiverOptions{}};
    NodeId receiving_from_;
    Index arriving_;
    bool stepped_ = false;  // the replica was told of the received snapshot in this turn
};

}  // namespace causeway::node
