#include "cluster/sets/snapshot_exchange.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace causeway::node {
namespace {

// A snapshot that no follower needs is closed, because it keeps the log from being compacted.
constexpr MonoMs kSnapshotIdleTimeoutMs = 3'000;

}  // namespace

SnapshotTransfers::SnapshotTransfers(replica::Replica& replica, SnapshotStore& store,
                                     NodePorts& network, CanPeerReadState can_read)
    : replica_(replica),
      snapshot_store_(store),
      network_(network),
      peer_can_read_state_(std::move(can_read)) {}

// --- the leader --------------------------------------------------------------------------------

void SnapshotTransfers::begin_sending(raft::Message install) {
    const replica::TransferId transfer = replica::transfer_id(install.term, ++transfers_begun_);
    const NodeId to = install.to;
    sender_by_follower_.erase(to);
    unsent_chunk_by_follower_.erase(to);
    sender_by_follower_.emplace(
        to, replica::SnapshotSender(replica_.options().snapshots, transfer, std::move(install)));
}

// Returns whether all transfers go to learners beside healthy voters, and so need not hurry.
bool SnapshotTransfers::sends_only_to_learners() const {
    const auto& voters = replica_.raft().configuration().voters;
    return !sender_by_follower_.empty() && std::ranges::all_of(voters, [this](NodeId voter) {
        return !sender_by_follower_.contains(voter) && peer_can_read_state_(voter);
    });
}

void SnapshotTransfers::tick(MonoMs now, std::optional<std::uint64_t> bytes_per_s) {
    rate_limiter_.refill_credit(
        now, bytes_per_s.value_or(sends_only_to_learners() ? kReplicaMoveBytesPerS : 0));
    mirror_founding_.read_next_chunk();
    if (!install_pending_) {  // A tick must not drop a snapshot that is about to be installed.
        replica::SnapshotReceiver::Actions actions;
        receiver_.tick(actions);
        execute_receiver_actions(actions);
    }
    if (!replica_.raft().leads()) {
        if (outgoing_snapshot_.state != SnapshotState::kNone) {
            close_outgoing_snapshot();
        }
        followers_catching_up_.clear();
        return;
    }
    advance_outgoing_snapshot(now);
    if (!followers_catching_up_.empty()) {
        followers_catching_up_.update_progress(replica_.raft().status().peers, replica_.applied(),
                                               now);
    }
    bool failed = false;
    for (auto at = sender_by_follower_.begin(); at != sender_by_follower_.end();) {
        replica::SnapshotSender& sender = at->second;
        if (rate_limiter_.allowed_bytes() != 0) {
            sender.tick();  // A paused sender must not time out its receiver.
        }
        if (sender.state() == replica::TransferState::kSending) {
            read_next_chunks(sender);
            ++at;
            continue;
        }
        const bool delivered = sender.state() == replica::TransferState::kDelivered;
        if (delivered) {
            network_.send(at->first, wire::RaftFrame{replica_.group(), sender.install()});
            followers_catching_up_.add_follower(at->first, outgoing_snapshot_.index, now);
        }
        // The follower may have erased its log to make room for the snapshot.
        replica_.report_restarted(at->first);
        replica_.report_snapshot(at->first, delivered);
        at = sender_by_follower_.erase(at);
        outgoing_snapshot_.last_used_at = now;
        failed = failed || !delivered;
    }
    // Reusing the snapshot for every retry would keep the log and all deleted rows for ever.
    if (failed && sender_by_follower_.empty()) {
        close_outgoing_snapshot();
    }
}

void SnapshotTransfers::advance_outgoing_snapshot(MonoMs now) {
    const raft::Raft& raft = replica_.raft();
    switch (outgoing_snapshot_.state) {
        case SnapshotState::kNone:
            if (replica_.take_snapshot_wish()) {
                outgoing_snapshot_.state = SnapshotState::kOpening;
                ++pending_snapshot_opens_;
                snapshot_store_.open_snapshot(replica_.group());
            }
            break;
        case SnapshotState::kOpening:
            break;
        case SnapshotState::kOpen:
            if (raft.configuration_index() > outgoing_snapshot_.index) {
                close_outgoing_snapshot();  // The voters have changed since it was opened.
            } else if (const auto term = raft.log().term_at(outgoing_snapshot_.index);
                       term && replica_.applied() >= outgoing_snapshot_.index) {
                outgoing_snapshot_.state = SnapshotState::kOffered;
                outgoing_snapshot_.last_used_at = now;
                replica_.offer_snapshot(
                    raft::SnapshotMeta{outgoing_snapshot_.index, *term, raft.configuration()});
            }
            break;
        case SnapshotState::kOffered:
            if (sender_by_follower_.empty() &&
                now - outgoing_snapshot_.last_used_at >= kSnapshotIdleTimeoutMs) {
                close_outgoing_snapshot();
            }
            break;
    }
}

void SnapshotTransfers::close_outgoing_snapshot() {
    replica_.offer_snapshot(std::nullopt);
    sender_by_follower_.clear();
    outgoing_snapshot_ = OutgoingSnapshot{};
    snapshot_store_.close_snapshot(replica_.group());
}

void SnapshotTransfers::on_snapshot_reader_opened(Index applied) {
    if (is_founding_mirror()) {
        mirror_founding_.on_parent_table_opened(applied);
    } else if (--pending_snapshot_opens_ == 0 &&
               outgoing_snapshot_.state == SnapshotState::kOpening) {
        outgoing_snapshot_.state = SnapshotState::kOpen;
        outgoing_snapshot_.index = applied;
    }
}

Index SnapshotTransfers::compaction_limit() const {
    switch (outgoing_snapshot_.state) {
        case SnapshotState::kNone:
            return followers_catching_up_.compaction_limit(replica_.applied());
        case SnapshotState::kOpening:
            return Index{};
        default:
            return followers_catching_up_.compaction_limit(outgoing_snapshot_.index);
    }
}

void SnapshotTransfers::read_next_chunks(replica::SnapshotSender& sender) {
    if (!network_.link_has_room(sender.to())) {
        return;  // The transfers of many sets together would overflow the link.
    }
    if (auto read = rate_limiter_.allowed_bytes() != 0 ? sender.next_read() : std::nullopt) {
        read->bytes = std::min(read->bytes, rate_limiter_.allowed_bytes());
        snapshot_store_.read_snapshot(replica_.group(), sender.to(), sender.transfer(), *read);
    }
}

void SnapshotTransfers::on_snapshot_chunks_read(NodeId to, replica::TransferId transfer,
                                                const replica::SnapshotPieces& pieces) {
    if (is_founding_mirror()) {
        mirror_founding_.on_chunks_read(pieces);
        return;
    }
    const auto found = sender_by_follower_.find(to);
    if (found == sender_by_follower_.end() || found->second.transfer() != transfer) {
        return;
    }
    for (const replica::SnapshotChunk& chunk : found->second.on_pieces(pieces)) {
        if (peer_can_read_state_(to) && network_.link_has_room(to)) {
            rate_limiter_.spend_bytes(chunk.bytes.size());
            std::uint64_t& unsent = unsent_chunk_by_follower_[to];
            resent_chunk_bytes_ += chunk.number < unsent ? chunk.bytes.size() : 0;
            unsent = std::max(unsent, chunk.number + 1);
            network_.send(to, wire::SnapshotChunk{replica_.group(), chunk.meta, chunk.transfer,
                                                  chunk.number, chunk.last, chunk.bytes});
        }
    }
    read_next_chunks(found->second);
}

void SnapshotTransfers::take(NodeId from, const wire::SnapshotAck& ack) {
    const auto found = sender_by_follower_.find(from);
    if (found != sender_by_follower_.end()) {
        found->second.on_ack(replica::SnapshotAck{ack.transfer, ack.next, ack.refused});
        read_next_chunks(found->second);
    }
}

void SnapshotTransfers::on_peer_reset(NodeId peer) {
    if (const auto found = sender_by_follower_.find(peer); found != sender_by_follower_.end()) {
        found->second.on_reset();
    }
}

// --- the follower ------------------------------------------------------------------------------

void SnapshotTransfers::take(NodeId from, wire::SnapshotChunk& chunk, bool has_capacity) {
    if (install_pending_ || is_founding_mirror()) {
        return;  // The chunk might replace what is about to be installed. It is sent again.
    }
    if (!has_capacity && receiver_.busy() && chunk.number != 0) {
        return;
    }
    receiving_from_ = from;
    replica::SnapshotReceiver::Actions actions;
    receiver_.on_chunk(replica::SnapshotChunk{std::move(chunk.meta), chunk.transfer, chunk.number,
                                              chunk.last, std::move(chunk.bytes)},
                       actions);
    execute_receiver_actions(actions);
}

void SnapshotTransfers::on_received_chunk_stored(replica::TransferId transfer, std::uint64_t number,
                                                 bool added) {
    if (is_founding_mirror()) {
        mirror_founding_.on_chunk_added(added);
        return;
    }
    replica::SnapshotReceiver::Actions actions;
    receiver_.on_added(transfer, number, added, actions);
    execute_receiver_actions(actions);
}

void SnapshotTransfers::execute_receiver_actions(
    const replica::SnapshotReceiver::Actions& actions) {
    using Receiving = replica::SnapshotReceiver;
    for (const Receiving::Action& action : actions) {
        if (const auto* begin = std::get_if<Receiving::Begin>(&action)) {
            arriving_index_ = begin->meta.index;
            snapshot_store_.take_snapshot(replica_.group(), true);
        } else if (std::holds_alternative<Receiving::Abandon>(action)) {
            snapshot_store_.take_snapshot(replica_.group(), false);
        } else if (const auto* add = std::get_if<Receiving::Add>(&action)) {
            snapshot_store_.add_snapshot(replica_.group(), add->transfer, add->number, add->bytes);
        } else {
            const auto& ack = std::get<replica::SnapshotAck>(action);
            network_.send(receiving_from_,
                          wire::SnapshotAck{replica_.group(), ack.transfer, ack.next, ack.refused});
        }
    }
    replica_.hold_elections(receiver_.coming() || campaigning_forbidden_);
}

void SnapshotTransfers::step(raft::Message message) {
    if (is_founding_mirror()) {
        return;
    }
    if (const auto* install = std::get_if<raft::InstallSnapshot>(&message.body)) {
        const bool holds = receiver_.holds(install->meta);
        if (!holds && install->meta.index > replica_.raft().status().commit) {
            return;
        }
        install_pending_ = install_pending_ || holds;
    }
    replica_.step(std::move(message));
}

void SnapshotTransfers::drop_unwanted_snapshot() {
    if (std::exchange(install_pending_, false) && !replica_.installing()) {
        discard_received_snapshot();
    }
}

void SnapshotTransfers::discard_received_snapshot() {
    replica::SnapshotReceiver::Actions actions;
    receiver_.abandon(actions);
    execute_receiver_actions(actions);
}

void SnapshotTransfers::hold_elections(bool held) {
    campaigning_forbidden_ = held;
    replica_.hold_elections(receiver_.coming() || campaigning_forbidden_);
}

void SnapshotTransfers::on_installed() {
    mirror_founding_.on_installed();
    receiver_.installed();
    replica_.hold_elections(receiver_.coming() || campaigning_forbidden_);
    replica_.on_installed();
}

}  // namespace causeway::node
