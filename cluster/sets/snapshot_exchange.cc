#include "cluster/sets/snapshot_exchange.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace causeway::node {
namespace {

// A snapshot that no follower needs is closed, because it keeps the log from being compacted.
constexpr MonoMs kOfferIdleMs = 3'000;

}  // namespace

SnapshotExchange::SnapshotExchange(replica::Replica& replica, SnapshotStore& store,
                                   NodePorts& network, CanRead can_read)
    : replica_(replica), store_(store), network_(network), can_read_(std::move(can_read)) {}

// --- the leader --------------------------------------------------------------------------------

void SnapshotExchange::send(raft::Message install) {
    const replica::TransferId transfer = replica::transfer_id(install.term, ++transfers_);
    const NodeId to = install.to;
    senders_.erase(to);
    first_unsent_chunk_.erase(to);
    senders_.emplace(
        to, replica::SnapshotSender(replica_.options().snapshots, transfer, std::move(install)));
}

// Returns whether all transfers go to learners beside healthy voters, and so need not hurry.
bool SnapshotExchange::sends_only_to_learners() const {
    const auto& voters = replica_.raft().configuration().voters;
    return !senders_.empty() && std::ranges::all_of(voters, [this](NodeId voter) {
        return !senders_.contains(voter) && can_read_(voter);
    });
}

void SnapshotExchange::tick(MonoMs now, std::optional<std::uint64_t> bytes_per_s) {
    pace_.refill(now, bytes_per_s.value_or(sends_only_to_learners() ? kMoveBytesPerS : 0));
    founding_.tick();
    if (!install_pending_) {  // else the replica is about to install what a tick might give up
        replica::SnapshotReceiver::Actions actions;
        receiver_.tick(actions);
        execute_actions(actions);
    }
    if (!replica_.raft().leads()) {
        if (offer_.state != Offer::State::kNone) {
            close_offer();
        }
        catch_ups_.clear();
        return;
    }
    advance_offer(now);
    if (!catch_ups_.empty()) {
        catch_ups_.update_progress(replica_.raft().status().peers, replica_.applied(), now);
    }
    bool failed = false;
    for (auto at = senders_.begin(); at != senders_.end();) {
        replica::SnapshotSender& sender = at->second;
        if (pace_.allowed_bytes() != 0) {
            sender.tick();  // A paused sender must not time out its receiver.
        }
        if (sender.state() == replica::TransferState::kSending) {
            read_next(sender);
            ++at;
            continue;
        }
        const bool delivered = sender.state() == replica::TransferState::kDelivered;
        if (delivered) {
            network_.send(at->first, wire::RaftFrame{replica_.group(), sender.install()});
            catch_ups_.begin(at->first, offer_.applied, now);
        }
        // The follower may have erased its log to make room for the snapshot.
        replica_.report_restarted(at->first);
        replica_.report_snapshot(at->first, delivered);
        at = senders_.erase(at);
        offer_.used_at = now;
        failed = failed || !delivered;
    }
    // Reusing the snapshot for every retry would keep the log and all deleted rows for ever.
    if (failed && senders_.empty()) {
        close_offer();
    }
}

void SnapshotExchange::advance_offer(MonoMs now) {
    const raft::Raft& raft = replica_.raft();
    switch (offer_.state) {
        case Offer::State::kNone:
            if (replica_.take_snapshot_wish()) {
                offer_.state = Offer::State::kOpening;
                ++pending_opens_;
                store_.open_snapshot(replica_.group());
            }
            break;
        case Offer::State::kOpening:
            break;
        case Offer::State::kOpen:
            if (raft.configuration_index() > offer_.applied) {
                close_offer();  // the configuration there is not known any more: read it again
            } else if (const auto term = raft.log().term_at(offer_.applied);
                       term && replica_.applied() >= offer_.applied) {
                offer_.state = Offer::State::kOffered;
                offer_.used_at = now;
                replica_.offer_snapshot(
                    raft::SnapshotMeta{offer_.applied, *term, raft.configuration()});
            }
            break;
        case Offer::State::kOffered:
            if (senders_.empty() && now - offer_.used_at >= kOfferIdleMs) {
                close_offer();
            }
            break;
    }
}

void SnapshotExchange::close_offer() {
    replica_.offer_snapshot(std::nullopt);
    senders_.clear();
    offer_ = Offer{};
    store_.close_snapshot(replica_.group());
}

void SnapshotExchange::on_opened(Index applied) {
    if (is_founding()) {
        founding_.on_opened(applied);
    } else if (--pending_opens_ == 0 && offer_.state == Offer::State::kOpening) {
        offer_.state = Offer::State::kOpen;
        offer_.applied = applied;
    }
}

Index SnapshotExchange::compaction_limit() const {
    switch (offer_.state) {
        case Offer::State::kNone:
            return catch_ups_.compaction_limit(replica_.applied());
        case Offer::State::kOpening:
            return Index{};
        default:
            return catch_ups_.compaction_limit(offer_.applied);
    }
}

void SnapshotExchange::read_next(replica::SnapshotSender& sender) {
    if (!network_.link_has_room(sender.to())) {
        return;  // The transfers of many sets together would overflow the link.
    }
    if (auto read = pace_.allowed_bytes() != 0 ? sender.next_read() : std::nullopt) {
        read->bytes = std::min(read->bytes, pace_.allowed_bytes());
        store_.read_snapshot(replica_.group(), sender.to(), sender.transfer(), *read);
    }
}

void SnapshotExchange::on_pieces(NodeId to, replica::TransferId transfer,
                                 const replica::SnapshotPieces& pieces) {
    if (is_founding()) {
        founding_.on_pieces(pieces);
        return;
    }
    const auto found = senders_.find(to);
    if (found == senders_.end() || found->second.transfer() != transfer) {
        return;
    }
    for (const replica::SnapshotChunk& chunk : found->second.on_pieces(pieces)) {
        if (can_read_(to) && network_.link_has_room(to)) {
            pace_.spend(chunk.bytes.size());
            std::uint64_t& unsent = first_unsent_chunk_[to];
            repeated_bytes_ += chunk.number < unsent ? chunk.bytes.size() : 0;
            unsent = std::max(unsent, chunk.number + 1);
            network_.send(to, wire::SnapshotChunk{replica_.group(), chunk.meta, chunk.transfer,
                                                  chunk.number, chunk.last, chunk.bytes});
        }
    }
    read_next(found->second);
}

void SnapshotExchange::take(NodeId from, const wire::SnapshotAck& ack) {
    const auto found = senders_.find(from);
    if (found != senders_.end()) {
        found->second.on_ack(replica::SnapshotAck{ack.transfer, ack.next, ack.refused});
        read_next(found->second);
    }
}

void SnapshotExchange::on_peer_reset(NodeId peer) {
    if (const auto found = senders_.find(peer); found != senders_.end()) {
        found->second.on_reset();
    }
}

// --- the follower ------------------------------------------------------------------------------

void SnapshotExchange::take(NodeId from, wire::SnapshotChunk& chunk, bool has_capacity) {
    if (install_pending_ || is_founding()) {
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
    execute_actions(actions);
}

void SnapshotExchange::on_added(replica::TransferId transfer, std::uint64_t number, bool added) {
    if (is_founding()) {
        founding_.on_added(added);
        return;
    }
    replica::SnapshotReceiver::Actions actions;
    receiver_.on_added(transfer, number, added, actions);
    execute_actions(actions);
}

void SnapshotExchange::execute_actions(const replica::SnapshotReceiver::Actions& actions) {
    using Receiving = replica::SnapshotReceiver;
    for (const Receiving::Action& action : actions) {
        if (const auto* begin = std::get_if<Receiving::Begin>(&action)) {
            arriving_ = begin->meta.index;
            store_.take_snapshot(replica_.group(), true);
        } else if (std::holds_alternative<Receiving::Abandon>(action)) {
            store_.take_snapshot(replica_.group(), false);
        } else if (const auto* add = std::get_if<Receiving::Add>(&action)) {
            store_.add_snapshot(replica_.group(), add->transfer, add->number, add->bytes);
        } else {
            const auto& ack = std::get<replica::SnapshotAck>(action);
            network_.send(receiving_from_,
                          wire::SnapshotAck{replica_.group(), ack.transfer, ack.next, ack.refused});
        }
    }
    replica_.hold_elections(receiver_.coming() || elections_held_);
}

void SnapshotExchange::step(raft::Message message) {
    if (is_founding()) {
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

void SnapshotExchange::after_drain() {
    if (std::exchange(install_pending_, false) && !replica_.installing()) {
        abandon();
    }
}

void SnapshotExchange::abandon() {
    replica::SnapshotReceiver::Actions actions;
    receiver_.abandon(actions);
    execute_actions(actions);
}

void SnapshotExchange::hold_elections(bool held) {
    elections_held_ = held;
    replica_.hold_elections(receiver_.coming() || elections_held_);
}

void SnapshotExchange::on_installed() {
    founding_.on_installed();
    receiver_.installed();
    replica_.hold_elections(receiver_.coming() || elections_held_);
    replica_.on_installed();
}

}  // namespace causeway::node
