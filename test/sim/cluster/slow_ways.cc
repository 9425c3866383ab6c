#include "test/sim/cluster/slow_ways.h"

#include <algorithm>

#include "cluster/control/model.h"

namespace causeway::sim {

void SlowWays::sending(const wire::Frame& frame, const Bounds& bounds) {
    const raft::Options& raft = bounds.replica.raft;
    if (const auto* commands = std::get_if<wire::Commands>(&frame)) {
        count_if(commands->frames.size() >= bounds.streams.frame_bytes, SlowWay::kFrameFull);
    } else if (const auto* items = std::get_if<wire::PeerItems>(&frame)) {
        count_if(items->items.size() >= bounds.exchange.batch_bytes, SlowWay::kExchangeBatchFull);
        count_if(items->ahead, SlowWay::kFrameAhead);
    } else if (const auto* ack = std::get_if<wire::PeerItemsAck>(&frame)) {
        count_if(ack->behind, SlowWay::kFeederBraked);
    } else if (const auto* chunk = std::get_if<wire::SnapshotChunk>(&frame)) {
        count_if(chunk->number != 0, chunk->group == control::kControlGroup
                                         ? SlowWay::kControlSnapshotInPieces
                                         : SlowWay::kSnapshotInPieces);
    } else if (const auto* sent = std::get_if<wire::RaftFrame>(&frame)) {
        const auto* request = std::get_if<raft::AppendRequest>(&sent->message.body);
        if (request != nullptr && !request->entries.empty()) {
            const raft::Entry& first = request->entries.front();
            count_if(bytes_of(first) > raft.window.bytes_max, SlowWay::kEntryAboveWindow);
            count_if(bytes_of(first) > raft.message_bytes_max, SlowWay::kEntryAboveMessage);
            count_if(first.payload.size() >= bounds.replica.entry_bytes_max, SlowWay::kEntryFull);
        }
    }
}

void SlowWays::leading(const replica::Replica& replica, const raft::Status& status) {
    for (const raft::PeerStatus& peer : status.peers) {
        count_if(peer.id != replica.raft().id() && peer.state == raft::ProgressState::kReplicate &&
                     peer.next <= status.last,
                 SlowWay::kSendWindowFull);
    }
    // With an append under way, commands wait for that.
    count_if(replica.serving() && replica.waiting_bytes() != 0 && status.durable == status.last &&
                 status.applied < status.last,
             SlowWay::kProposalWaits);
}

void CountedReader::entries(Index from, std::size_t bytes_max,
                            std::vector<raft::Entry>& out) const {
    log_.entries(from, bytes_max, out);
    ways_.count(SlowWay::kLogRead);
    read_from_ = std::max(read_from_, from);
}

void CountedReader::sending(const raft::AppendRequest& request) {
    if (!request.entries.empty() && request.entries.front().index <= read_from_) {
        ways_.count(SlowWay::kAppendFromDisk);
        ways_.count_if(request.entries.size() > 1 && request.entries.back().index < read_from_,
                       SlowWay::kDiskAppendCut);
    }
}

}  // namespace causeway::sim
