// What the leader of a set takes from other sets, and the QoS 0 that it sends them. Ways sends its
// numbered items.
#include <algorithm>
#include <utility>

#include "cluster/sets/set_replica.h"
#include "core/base/seeded_bug.h"
#include "core/message/peer.h"

namespace causeway::node {
namespace {

// A hand-back waits so long for a set that takes nothing, which may be returning too.
constexpr MonoMs kStandsStillMs = 5'000;

}  // namespace

void SetReplica::propose_layout() {
    if (view_.slots.sets().size() < 2) {
        return;  // one set owns every topic, which is what a state without a layout does
    }
    std::string command;
    encode(CommandHeader{}, SetLayout{id(), view_.slots}, command);
    propose(command);
}

void SetReplica::take(const wire::PeerItemsAck& ack) {
    const SplitStage stage = split().stage;
    if (serving_ && ways_.take(ack, stage == SplitStage::kHalf || stage == SplitStage::kWitness)) {
        std::string command;
        encode(CommandHeader{}, PeerAcked{ack.to, ack.accepted}, command);
        propose(command);
    }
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
    return view_.leaderless.contains(set) &&
           view_.clock.mono_ms() - ways_.acked_at(set) >= kHeardMs;
}

bool SetReplica::hand_back_waits() const {
    const auto moves = [this](GroupId set) {
        const MonoMs acked_at = ways_.acked_at(set);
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
    if (CAUSEWAY_BUG(kReceiverWaitsForWay) && ways_.has_backlog()) {
        return;
    }
    // Items can make work for the rules, which wait for nothing. So the sender's window bounds it.
    if (!in_order_.empty() && level() >= kLevelOfBackpressure) {
        in_order_.emplace_back(ItemsBehind{from.node, std::move(items)});
    } else {
        propose_items(from.node, items);
    }
}

void SetReplica::propose_items(NodeId from, const wire::PeerItems& items) {
    if (!arrivals_.is_due(items)) {
        return;
    }
    const auto number_part = [&](bool feed) {
        waiting_[next_seq_] = [this, from, set = items.from, feed](const CommandResult& result) {
            ways_.acknowledge(from, set, ByteReader(result.detail).varint(), feed);
        };
        return next_seq_++;
    };
    arrivals_.take_items(items, number_part, now());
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
