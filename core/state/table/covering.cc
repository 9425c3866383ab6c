#include "core/state/table/covering.h"

#include <algorithm>

namespace causeway::state {
namespace {

// A cover ends when only this many items are left, two batches. Publishers wait for those.
constexpr std::uint64_t kCoverEndItemsMax = 2'048;
// This is an upper bound on the bytes that a command and a peer item add to their message.
constexpr std::uint64_t kCoveredHeadBytes = 128;

}  // namespace

PeerCover& Covering::cover_for_update(GroupId set) {
    Peer& peer = *peers_.open(set);
    peers_.mark(peer);
    context_.with_covers.insert(set);
    return peer.cover;
}

CoverStatus Covering::status() const {
    CoverStatus status;
    bool takes_back = false;
    for (const GroupId set : context_.with_covers) {
        const Peer& peer = *peers_.find(set);
        if (peer.cover.is_on() || peer.acked < peer.cover.mark) {
            status.held.push_back({set, peer.cover.number});
        }
        status.over.push_back({set, std::max(peer.cover.closed, peer.cover.passed)});
        takes_back = takes_back || peer.cover.taken > peer.cover.closed;
    }
    for (auto at = peers_.all().begin(); takes_back && at != peers_.all().end(); ++at) {
        if (peers_.crowded(at->first)) {
            status.crowded.push_back(at->first);
        }
    }
    return status;
}

ResultCode Covering::apply_order(const CoverOrder& order, std::string& answer) {
    if (context_.below_level_12() ||
        !std::ranges::binary_search(context_.layout.others(), order.set)) {
        return ResultCode::kInvalid;
    }
    const Peer* known = peers_.find(order.set);
    CoverNumber number = known != nullptr && known->cover.is_on() ? known->cover.number : 0;
    if (number == 0 && order.action == CoverOrder::Action::kBegin) {
        number = context_.meta.next_id++;
        PeerCover& cover = cover_for_update(order.set);
        cover.number = number;
        cover.mark = cover.round_end = cover.round_items = 0;
        peers_.signal(order.set, PeerItemKind::kMark);  // for that set to acknowledge
    }
    ByteWriter(answer).varint(number);
    return ResultCode::kOk;
}

GroupId Covering::set_of(CoverNumber number) const {
    for (const GroupId set : context_.with_covers) {
        if (const PeerCover& cover = peers_.find(set)->cover;
            cover.number == number && cover.is_on()) {
            return set;
        }
    }
    return {};
}

bool Covering::has_capacity(GroupId owner, std::uint64_t bytes) const {
    const Peer* peer = peers_.find(owner);
    return (peer == nullptr ? 0 : peer->cover.bytes) + bytes + kCoveredHeadBytes <=
               context_.meta.limits.cover_bytes_max ||
           peers_.reserves().is_open();
}

void Covering::hold(CoverNumber number, GroupId owner, std::string_view command) {
    std::string body;
    encode(Covered{number, set_of(number), context_.date(), command}, body);
    PeerItem item;
    item.kind = PeerItemKind::kCovered;
    item.body = body;
    peers_.append(owner, item);
    ++context_.counters().cover_held;
}

// Each round hands back the items that were held when it began, while more come in.
bool Covering::on_acknowledged(Peer& peer) {
    PeerCover& cover = peer.cover;
    const std::uint64_t left = peer.tail - peer.acked;
    if (!cover.is_on() || (left > kCoverEndItemsMax && peer.acked < cover.round_end)) {
        return false;
    }
    const bool gains = cover.round_items == 0 || left < cover.round_items - cover.round_items / 8;
    if (left > kCoverEndItemsMax && gains) {
        cover.round_end = peer.tail;
        cover.round_items = left;
        return false;
    }
    return true;
}

void Covering::end(Peer& peer) {
    peer.cover.mark = peers_.signal(peer.set, PeerItemKind::kCoverEnd, peer.cover.number);
}

}  // namespace causeway::state
