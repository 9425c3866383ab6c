// What the leader of a set takes from other sets. PeerChannels sends its own items.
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
    const bool splitting = stage == SplitStage::kHalf || stage == SplitStage::kObserver;
    if (leadership_ && leadership_->peer_channels.on_ack(ack, splitting)) {
        delay_.add_peer_traffic(delay_.is_batching(), [&] {
            propose_own(PeerAcked{ack.to, ack.accepted});
        });
    }
}

bool SetReplica::meets_cover(const wire::PeerItems& items) {
    const MonoMs now_ms = view_.clock.mono_ms();
    const bool awaited = fence_.await_handback_of_cover(items.from, items.cover, now_ms);
    if (items.first == 0) {
        return true;
    }
    const auto moves = [this](GroupId set) {
        const MonoMs acked_at = leadership_->peer_channels.acked_at(set);
        return view_.clock.mono_ms() - std::max(acked_at, leadership_->leading_since) < kStandsStillMs;
    };
    // What has come back from a partner may have filled what it goes into.
    const bool waits = leadership_ && (leadership_->proposal_queue.size() > kForRulesMax ||
                                       std::ranges::any_of(fence_.status().crowded, moves));
    if (awaited) {
        fence_.on_items_handed_back(items.from, waits ? 0 : items.first, now_ms);
    }
    return waits;
}

void SetReplica::take(const NodeIncarnation& from, wire::PeerItems& items) {
    if ((items.cover != 0 && meets_cover(items)) || !leadership_) {
        return;  // sent again, to whoever leads then
    }
    if (items.first == 0) {
        // Of a leader that was frozen or cut off: behind what its successor sent meanwhile.
        const auto leader = view_.leader_by_set.find(items.from);
        if (leader != view_.leader_by_set.end() && items.term < leader->second.term) {
            return;
        }
        if (from_peers_bytes_ + order_.waiting_peer_qos0_bytes() + leadership_->peer_receiver.waiting_qos0_bytes() >=
            view_.peer_channel_limits.peer_qos0_bytes_max) {
            ByteReader in(items.items);
            std::string_view command;
            while (next_frame(in, command)) {
                ++counters_.qos0_dropped_between_sets;
            }
            return;
        }
        counters_.qos0_dropped_between_sets += leadership_->peer_receiver.take_qos0_publishes(items);
        return;
    }
    if (CAUSEWAY_BUG(kReceiverWaitsForWay) && leadership_->peer_channels.has_backlog_above_lowest_threshold()) {
        return;
    }
    // Items can make work for the rules, which wait for nothing. So the sender's window bounds it.
    if (!leadership_->proposal_queue.empty()) {
        leadership_->proposal_queue.emplace_back(Leadership::QueuedPeerItems{from.node, std::move(items)});
    } else {
        delay_.add_peer_traffic(items.batched, [&] { propose_items(from.node, items); });
    }
}

void SetReplica::propose_items(NodeId from, const wire::PeerItems& items) {
    if (leadership_->peer_receiver.defer_if_unapplied_cost_high(from, items) ||
        !leadership_->peer_receiver.is_in_sequence(items)) {
        return;
    }
    const auto assign_command_number = [&](bool feed) {
        return await([this, from, set = items.from, feed](const CommandResult& result) {
            leadership_->peer_channels.acknowledge(from, set, ByteReader(result.detail).varint(),
                                                   feed);
            for (auto& held : leadership_->peer_receiver.on_proposed_items_applied(set)) {
                take(NodeIncarnation{held.from}, held.items);
            }
        });
    };
    leadership_->peer_receiver.take_items(from, items, assign_command_number, now());
}

}  // namespace causeway::node
