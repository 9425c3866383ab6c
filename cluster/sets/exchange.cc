// What the leader of a set takes from other sets. Ways sends its own items.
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

void SetReplica::take(const wire::PeerItemsAck& ack) {
    const SplitStage stage = split().stage;
    if (serving_ && ways_.take(ack, stage == SplitStage::kHalf || stage == SplitStage::kWitness)) {
        delay_.add_exchange(delay_.is_batching(), [&] {
            propose_own(PeerAcked{ack.to, ack.accepted});
        });
    }
}

bool SetReplica::meets_cover(const wire::PeerItems& items) {
    const MonoMs now_ms = view_.clock.mono_ms();
    const bool awaited = fence_.hear(items.from, items.cover, now_ms);
    if (items.first == 0) {
        return true;
    }
    const auto moves = [this](GroupId set) {
        const MonoMs acked_at = ways_.acked_at(set);
        return view_.clock.mono_ms() - std::max(acked_at, serving_since_) < kStandsStillMs;
    };
    // What has come back from a partner may have filled what it goes into.
    const bool waits = serving_ && (in_order_.size() > kForRulesMax ||
                                    std::ranges::any_of(fence_.status().crowded, moves));
    if (awaited) {
        fence_.on_items(items.from, waits ? 0 : items.first, now_ms);
    }
    return waits;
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
        delay_.add_exchange(items.batched, [&] { propose_items(from.node, items); });
    }
}

void SetReplica::propose_items(NodeId from, const wire::PeerItems& items) {
    if (arrivals_.holds(from, items) || !arrivals_.is_due(items)) {
        return;
    }
    const auto number_part = [&](bool feed) {
        return await([this, from, set = items.from, feed](const CommandResult& result) {
            ways_.acknowledge(from, set, ByteReader(result.detail).varint(), feed);
            for (PeerArrivals::Held& held : arrivals_.on_part_applied(set)) {
                take(Sender{held.from}, held.items);
            }
        });
    };
    arrivals_.take_items(from, items, number_part, now());
}

}  // namespace causeway::node
