// The stream of this set to each other one, as its leader moves it: read what is owed, send it to
// whoever leads there, and when that set has applied it, have it deleted here. The two state
// machines number and deduplicate; here anything may be lost or sent twice.
#include <algorithm>
#include <utility>

#include "cluster/sets/set_replica.h"
#include "core/message/peer.h"

namespace causeway::node {
namespace {

constexpr MonoMs kRetryMs = 300;
// What came too early for the mark of a split is sent again after so long.
constexpr MonoMs kMarkMs = 30;
// A hand-back waits so long for a set that takes nothing, which may be returning too.
constexpr MonoMs kStandsStillMs = 5'000;
// And while so many items wait for the rules.
constexpr std::size_t kForRulesMax = 8'192;

}  // namespace

void SetReplica::propose_layout() {
    if (view_.slots.sets().size() < 2) {
        return;  // one set owns every topic, which is what a state without a layout does
    }
    std::string command;
    encode(CommandHeader{}, SetLayout{id(), view_.slots}, command);
    propose(command);
}

void SetReplica::pump(GroupId set) {
    Exchange& exchange = exchanges_[set];
    if (!serving_ || exchange.reading || !exchange.more || exchange.sent > exchange.acked) {
        return;
    }
    exchange.reading = true;
    exchange.more = false;
    view_.ports.apply(id(), replica::ReadPeer{set, exchange.acked, view_.exchange.batch_bytes});
}

void SetReplica::send_items(replica::PeerRead& read) {
    Exchange& exchange = exchanges_[read.set];
    exchange.reading = false;
    exchange.more = exchange.more || read.batch.last != 0;  // there may be more behind a batch
    // It has nothing, or only what was acknowledged during the read: no answer would follow it.
    if (read.batch.last <= exchange.acked) {
        pump(read.set);
        return;
    }
    exchange.sent = read.batch.last;
    exchange.sent_at = view_.clock.mono_ms();
    const auto leader = view_.leaders.find(read.set);
    if (leader != view_.leaders.end() && leader->second.node) {
        view_.ports.send(
            leader->second.node,
            wire::PeerItems{id(), read.set, read.batch.first, std::move(read.batch.items),
                            replica_.term(), fence_.held_for(read.set)});
    }
}

void SetReplica::retry_exchanges(MonoMs now_ms) {
    if (!serving_) {
        return;
    }
    for (auto& [set, exchange] : exchanges_) {
        if (exchange.sent > exchange.acked && now_ms - exchange.sent_at >= kRetryMs) {
            retry_exchange(set);
        }
    }
}

void SetReplica::retry_exchange(GroupId set) {
    const auto found = exchanges_.find(set);
    if (found != exchanges_.end() && found->second.sent > found->second.acked) {
        found->second.sent = found->second.acked;
        found->second.more = true;
        pump(set);
    }
}

void SetReplica::take(const wire::PeerItemsAck& ack) {
    if (!serving_) {
        return;
    }
    Exchange& exchange = exchanges_[ack.to];
    if (ack.accepted <= exchange.acked) {
        if (split().stage == SplitStage::kHalf || split().stage == SplitStage::kWitness) {
            const MonoMs now_ms = view_.clock.mono_ms();
            exchange.sent_at =
                std::min(exchange.sent_at, now_ms - std::min(now_ms, kRetryMs - kMarkMs));
        }
        return;
    }
    exchange.acked = ack.accepted;
    exchange.acked_at = view_.clock.mono_ms();
    std::string command;
    encode(CommandHeader{}, PeerAcked{ack.to, ack.accepted}, command);
    propose(command);
    pump(ack.to);
}

bool SetReplica::meets_cover(const wire::PeerItems& items) {
    const MonoMs now_ms = view_.clock.mono_ms();
    const bool awaited = fence_.hear(items.from, items.cover, now_ms);
    if (items.first == 0) {
        return true;
    }
    const bool waits = serving_ && hand_back_waits();
    if (awaited) {
        fence_.on_items(items.from, waits ? 0 : items.first, now_ms);
    }
    return waits;
}

// The node's view may be a ping old when that set has already taken a cover back.
bool SetReplica::is_leaderless(GroupId set) const {
    constexpr MonoMs kHeardMs = 1'000;
    const auto found = exchanges_.find(set);
    return view_.leaderless.contains(set) &&
           (found == exchanges_.end() ||
            view_.clock.mono_ms() - found->second.acked_at >= kHeardMs);
}

bool SetReplica::hand_back_waits() const {
    const auto moves = [this](GroupId set) {
        const auto found = exchanges_.find(set);
        const MonoMs acked_at = found == exchanges_.end() ? 0 : found->second.acked_at;
        return view_.clock.mono_ms() - std::max(acked_at, serving_since_) < kStandsStillMs;
    };
    return in_order_.size() > kForRulesMax || std::ranges::any_of(fence_.status().crowded, moves);
}

void SetReplica::take(const Sender& from, wire::PeerItems& items) {
    if ((items.cover != 0 && meets_cover(items)) || !serving_) {
        return;  // sent again, to whoever leads then
    }
    if (items.first == 0) {
        // Of a leader that was frozen or cut off: behind what its successor sent meanwhile.
        const auto leader = view_.leaders.find(items.from);
        if (leader != view_.leaders.end() && items.term < leader->second.term) {
            return;
        }
        if (from_peers_bytes_ + order_.peer_bytes() + arrivals_.waiting_bytes() >=
            view_.exchange.from_peers_bytes_max) {
            ByteReader in(items.items);
            std::string_view command;
            while (next_frame(in, command)) {
                ++counters_.unlogged_dropped;
            }
            return;
        }
        counters_.unlogged_dropped += arrivals_.take_unlogged(items);
        return;
    }
    const std::uint64_t seq = next_seq_++;
    waiting_[seq] = [this, node = from.node, set = items.from](const CommandResult& result) {
        const std::uint64_t accepted = ByteReader(result.detail).varint();
        view_.ports.send(node, wire::PeerItemsAck{set, id(), accepted});
    };
    arrivals_.take_items(items, seq, now());
}

// In frames of about ExchangeLimits::batch_bytes. What a link has no room for is dropped: a full
// one is reset, with everything on it.
void SetReplica::send_unlogged(std::vector<state::UnloggedPeers>& all) {
    struct Batch {
        std::string frames;
        std::uint64_t publishes = 0;
    };
    std::map<GroupId, Batch> batches;
    const auto send_to = [this](GroupId set, Batch& batch) {
        const auto leader = view_.leaders.find(set);
        const NodeId node = leader == view_.leaders.end() ? NodeId{} : leader->second.node;
        if (!node || !view_.ports.link_has_room(node)) {
            counters_.unlogged_dropped += batch.publishes;
        } else {
            view_.ports.send(
                node, wire::PeerItems{id(), set, 0, std::move(batch.frames), replica_.term()});
        }
        batch = Batch{};
    };
    for (const state::UnloggedPeers& one : all) {
        if (one.term != replica_.term()) {
            counters_.unlogged_dropped += one.sets.size();
            continue;  // apply stood still, and another led meanwhile
        }
        for (const GroupId set : one.sets) {
            Batch& batch = batches[set];
            append_frame(one.frame, batch.frames);
            ++batch.publishes;
            if (batch.frames.size() >= view_.exchange.batch_bytes) {
                send_to(set, batch);
            }
        }
    }
    for (auto& [set, batch] : batches) {
        if (batch.publishes != 0) {
            send_to(set, batch);
        }
    }
}

}  // namespace causeway::node
