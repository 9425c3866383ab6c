#include "core/state/table/hinted_handoff_holder.h"

#include <algorithm>

namespace causeway::state {
namespace {

// A cover ends when only this many items are left, two batches. Publishers wait for those.
constexpr std::uint64_t kItemsLeftAtCoverEndMax = 2'048;
constexpr std::uint64_t kHeldMessageOverheadBytesMax = 128;

}  // namespace

PeerCover& HintedHandoffHolder::cover_for_update(GroupId set) {
    Peer& peer = *peer_channels_.open(set);
    peer_channels_.mark(peer);
    context_.with_covers.insert(set);
    return peer.cover;
}

CoverStatus HintedHandoffHolder::status() const {
    CoverStatus status;
    bool takes_back = false;
    for (const GroupId set : context_.with_covers) {
        const Peer& peer = *peer_channels_.find(set);
        if (peer.cover.is_on() || peer.acked < peer.cover.mark) {
            status.held.push_back({set, peer.cover.number});
        }
        status.over.push_back({set, std::max(peer.cover.closed, peer.cover.passed)});
        takes_back = takes_back || peer.cover.taken > peer.cover.closed;
    }
    for (auto at = peer_channels_.all().begin(); takes_back && at != peer_channels_.all().end();
         ++at) {
        if (peer_channels_.crowded(at->first)) {
            status.crowded.push_back(at->first);
        }
    }
    return status;
}

ResultCode HintedHandoffHolder::apply_order(const CoverOrder& order, std::string& answer) {
    if (context_.below_level_12() ||
        !std::ranges::binary_search(context_.layout.others(), order.set)) {
        return ResultCode::kInvalid;
    }
    const Peer* known = peer_channels_.find(order.set);
    CoverNumber number = known != nullptr && known->cover.is_on() ? known->cover.number : 0;
    if (number == 0 && order.action == CoverOrder::Action::kBegin) {
        number = context_.meta.next_id++;
        PeerCover& cover = cover_for_update(order.set);
        cover.number = number;
        cover.mark = cover.round_end = cover.round_items = 0;
        // The covered set acknowledges this end-of-cover item when it has a leader again.
        peer_channels_.signal(order.set, PeerItemKind::kMark);
    }
    ByteWriter(answer).varint(number);
    return ResultCode::kOk;
}

GroupId HintedHandoffHolder::covered_set(CoverNumber number) const {
    for (const GroupId set : context_.with_covers) {
        if (const PeerCover& cover = peer_channels_.find(set)->cover;
            cover.number == number && cover.is_on()) {
            return set;
        }
    }
    return {};
}

bool HintedHandoffHolder::has_capacity(GroupId owner, std::uint64_t bytes) const {
    const Peer* peer = peer_channels_.find(owner);
    return (peer == nullptr ? 0 : peer->cover.bytes) + bytes + kHeldMessageOverheadBytesMax <=
               context_.meta.limits.cover_bytes_max ||
           peer_channels_.reserves().is_lending();
}

void HintedHandoffHolder::hold_command(CoverNumber number, GroupId owner,
                                       std::string_view command) {
    std::string body;
    encode(Covered{number, covered_set(number), context_.date(), command}, body);
    PeerItem item;
    item.kind = PeerItemKind::kCovered;
    item.body = body;
    peer_channels_.append(owner, item);
    ++context_.counters().cover_held;
}

// Each round hands back the items that were held when it began, while more come in.
bool HintedHandoffHolder::should_end_cover(Peer& peer) {
    PeerCover& cover = peer.cover;
    const std::uint64_t left = peer.tail - peer.acked;
    if (!cover.is_on() || (left > kItemsLeftAtCoverEndMax && peer.acked < cover.round_end)) {
        return false;
    }
    const bool gains = cover.round_items == 0 || left < cover.round_items - cover.round_items / 8;
    if (left > kItemsLeftAtCoverEndMax && gains) {
        cover.round_end = peer.tail;
        cover.round_items = left;
        return false;
    }
    return true;
}

void HintedHandoffHolder::end_cover(Peer& peer) {
    peer.cover.mark = peer_channels_.signal(peer.set, PeerItemKind::kCoverEnd, peer.cover.number);
}

}  // namespace causeway::state
