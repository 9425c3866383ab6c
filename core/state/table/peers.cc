#include "core/state/table/peers.h"

#include <algorithm>
#include <utility>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/state/table/rows.h"
#include "core/state/table/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// These lie below and above the mark of the brake (PeerChannelLimits in cluster/sets/node_view.h).
constexpr std::uint64_t kBusyItems = 24'576;
constexpr std::uint64_t kBusyBytes = 12U << 20;
constexpr std::uint64_t kCrowdedItems = 65'536;
constexpr std::uint64_t kCrowdedBytes = 128U << 20;
constexpr std::size_t kHashes = 2048;

std::uint64_t& last_item_of(Peer& peer, std::string_view client_id_or_topic) {
    peer.last_by_hash.resize(kHashes);
    return peer.last_by_hash[hash64(client_id_or_topic) % kHashes];
}

// The channel's last item is a page with these retained messages.
void note_retained_page(Peer& peer, std::string_view messages) {
    ByteReader in(messages);
    for (PeerItem one; !in.at_end() && decode(in.string(), one);) {
        last_item_of(peer, one.topic) = peer.last_retained_page = peer.tail;
    }
}

bool evictable(std::string_view item) {
    const auto kind = static_cast<PeerItemKind>(ByteReader(item).u8());
    return kind == PeerItemKind::kMessage || kind == PeerItemKind::kRetained ||
           kind == PeerItemKind::kGroup;
}

bool covered(std::string_view item) {
    return static_cast<PeerItemKind>(ByteReader(item).u8()) == PeerItemKind::kCovered;
}

bool control(PeerItemKind kind) {
    return kind == PeerItemKind::kInterestAdd || kind == PeerItemKind::kInterestDrop ||
           kind == PeerItemKind::kRetainedAsk || kind == PeerItemKind::kQueue ||
           kind >= PeerItemKind::kMark;
}

// A message at QoS 0 was never acknowledged, so dropping it is no loss.
void lose_on_the_way(Context& context, std::string_view item, GroupId to) {
    if (PeerItem read; !decode(item, read) || read.qos != 0 || read.topic.empty()) {
        context.lose(Loss::kWayFull, std::to_string(to.value()));
    }
}

// As it counts against the limit, given the size of the encoded item.
constexpr std::uint64_t kItemBytes = 32;

// Each way has a part of the share for itself, so that a set which is away cannot use up the room
// of the ways to those that are alive. The rest goes to whichever way needs it.
bool way_fits(const Context& context, const Peers& peers, GroupId set, std::uint64_t messages,
              std::uint64_t bytes, bool in_reserve = false) {
    const StateLimits& limits = context.meta.limits;
    bytes += messages * kItemBytes;
    if (const Peer* peer = peers.find(set)) {
        messages += peer->own_messages();
        bytes += peer->own_bytes();
    }
    const std::vector<GroupId>& others = context.layout.others();
    const std::uint64_t reserved =
        std::min(kCrowdedBytes, limits.peer.bytes_max / (4 * others.size() + 1));
    if (bytes > reserved && !context.below_level_21()) {
        for (const GroupId other : others) {
            const Peer* peer = peers.find(other);
            bytes += other == set ? 0 : std::max(reserved, peer == nullptr ? 0 : peer->own_bytes());
        }
    }
    return messages <= limits.peer.messages_max && (in_reserve || bytes <= limits.peer.bytes_max);
}

bool is_above(const Context& context, const Peer* peer, std::uint64_t messages,
              std::uint64_t bytes) {
    const StateLimits& limits = context.meta.limits;
    return peer != nullptr && (peer->own_messages() > limits.peer.messages_max / 2 ||
                               peer->own_bytes() > limits.peer.bytes_max / 2 ||
                               (!context.below_level_21() &&
                                (peer->own_messages() > messages || peer->own_bytes() > bytes)));
}

// Returns false, unless the simulation has planted a bug that drops this item at a full way.
bool is_dropped_by_bug(const Context& context, const Peers& peers, GroupId set, bool is_will,
                       std::string_view encoded) {
    const bool planted = is_will ? CAUSEWAY_BUG(kFullWayDropsWill)
                                 : CAUSEWAY_BUG(kFullWayEvictsCopy) && evictable(encoded);
    return planted && !way_fits(context, peers, set, 1, 0);
}

}  // namespace

bool Peers::load() {
    bool ok = true;
    const std::string prefix = key_of(Table::kPeer);
    context_.kv.scan(
        prefix, after_prefix(prefix), [&](std::string_view key, std::string_view value) {
            Peer peer;
            peer.set = GroupId(static_cast<std::uint32_t>(ByteReader(key.substr(1)).key_u64()));
            ok = decode(value, peer);
            peers_.emplace(peer.set, peer);
            return ok;
        });
    for (auto& [set, peer] : peers_) {
        wills_.load(peer, items_);
        if (peer.cover != PeerCover{}) {
            context_.with_covers.insert(set);
        }
    }
    return ok && reserves_.load();
}

void Peers::acknowledge(Peer& peer, std::uint64_t upto) {
    peer.acked = upto;
    mark(peer);
    wills_.forget_wills_in_item_range(peer.set, 0, upto);
}

std::uint64_t Peers::place_qos0(GroupId set, std::string_view client_id, std::string_view topic) {
    const auto found = peers_.find(set);
    if (found == peers_.end() || found->second.acked == found->second.tail) {
        return 0;
    }
    Peer& peer = found->second;
    std::uint64_t& of_client = last_item_of(peer, client_id);
    if (peer.last_retained_page > peer.acked) {  // The client's next publishes stay behind this one.
        of_client = std::max(of_client, last_item_of(peer, topic));
    }
    const std::uint64_t n = std::max(peer.loaded, of_client);
    return n > peer.acked ? n : 0;
}

void Peers::flush() {
    std::string value;
    for (const GroupId set : dirty_) {
        Peer& peer = peers_.at(set);
        value.clear();
        encode(peer, value);
        context_.kv.put(key_of(Table::kPeer, set.value()), value);
        peer.dirty = false;
    }
    dirty_.clear();
    reserves_.flush();
}

void Peers::mark(Peer& peer) {
    if (!peer.dirty) {
        peer.dirty = true;
        dirty_.push_back(peer.set);
    }
}

Peer* Peers::open(GroupId set) {
    const auto found = peers_.find(set);
    if (found != peers_.end()) {
        return &found->second;
    }
    if (peers_.size() >= kSlots) {
        return nullptr;
    }
    Peer& peer = peers_[set];
    peer.set = set;
    peer.queue = context_.meta.next_id++;
    mark(peer);
    return &peer;
}

const Peer* Peers::find(GroupId set) const {
    const auto found = peers_.find(set);
    return found == peers_.end() ? nullptr : &found->second;
}

bool Peers::has_room(GroupId set, std::uint64_t messages, std::uint64_t bytes) const {
    return way_fits(context_, *this, set, messages, bytes, reserves_.is_lending()) &&
           !context_.shortages.shortage_reported_by(set).is_disk_low;
}

bool Peers::any_is_full(bool nearly) const {
    return std::ranges::any_of(peers_, [&](const auto& known) {
        const Peer& peer = known.second;
        // A single item may be the notice that the ways have room again.
        return peer.own_messages() > 1 && !way_fits(context_, *this, peer.set, nearly ? 1 : 0,
                                                    nearly ? peer.own_bytes() / 16 : 0);
    });
}

bool Peers::has_room_for_control(GroupId set) const {
    const Peer* peer = find(set);
    const std::uint64_t items = peer == nullptr ? 0 : peer->own_messages() - peer->evictable;
    if (!context_.below_level_21() && items >= kCrowdedItems) {
        return way_fits(context_, *this, set, 1, 0);
    }
    return peer == nullptr || items < context_.meta.limits.peer.messages_max;
}

bool Peers::busy(GroupId set) const {
    return is_above(context_, find(set), kBusyItems, kBusyBytes);
}
bool Peers::crowded(GroupId set) const {
    return is_above(context_, find(set), kCrowdedItems, kCrowdedBytes);
}

bool Peers::replay_eviction(Peer& peer, const PeerItem& item, std::uint64_t bytes) {
    // QoS 0 was promised to nobody, so it pushes out nothing that was.
    const bool gives_way = item.kind == PeerItemKind::kMessage && item.qos == 0 &&
                           !context_.below_level_12() && crowded(peer.set);
    return gives_way || (!control(item.kind) && !replay_making_room(peer, bytes));
}

std::uint64_t Peers::append(GroupId set, const PeerItem& item) {
    Peer* peer = open(set);
    if (peer == nullptr) {
        return 0;
    }
    scratch_.clear();
    encode(item, scratch_);
    Item stored;
    stored.message.body = scratch_;
    auto& counters = context_.counters();
    ++counters.peer.made;
    mark(*peer);
    const std::uint64_t n = ++peer->tail;
    if (peer->indexed_from == 0 && !context_.below_level_21()) {
        peer->indexed_from = n;
    }
    if (context_.below_level_21()
            ? replay_eviction(*peer, item, stored.bytes())
            : is_dropped_by_bug(context_, *this, set, item.will, scratch_)) {
        ++counters.peer.evicted;
        lose_on_the_way(context_, scratch_, set);
        steps::trace_evicted_from_peer_channel(context_, scratch_, set);
        return n;
    }
    items_.append(peer->queue, n, stored);
    steps::trace_forwarded(context_, item.body, set);
    ++peer->messages;
    peer->bytes += stored.bytes();
    peer->evictable += evictable(scratch_) ? 1 : 0;
    if (item.kind == PeerItemKind::kCovered) {
        ++peer->cover.messages;
        peer->cover.bytes += stored.bytes();
    }
    if (!item.topic.empty() && item.kind != PeerItemKind::kRetained) {
        last_item_of(*peer, item.client_id) = n;
    } else if (item.kind == PeerItemKind::kPage) {
        note_retained_page(*peer, item.page.messages);
    }
    if (item.will) {
        wills_.add_will(*peer, n, item.client_id);
    }
    auto& ready = context_.out->ready_peers;
    if (std::find(ready.begin(), ready.end(), set) == ready.end()) {
        ready.push_back(set);
    }
    return n;
}

std::uint64_t Peers::signal(GroupId set, PeerItemKind kind, std::uint64_t number) {
    PeerItem item;
    item.kind = kind;
    item.session = number;
    return append(set, item);
}

bool slice_is_full(const Context& context, std::uint64_t made) {
    return context.meta.counters.peer.made - made >
           std::min(context.meta.limits.peer.messages_max / 8, 4 * kBatchItemsMax);
}

void Peers::end_slice(std::uint64_t made) {
    context_.split.awaited_items.clear();
    for (const auto& [set, peer] : peers_) {
        // The last item may be evicted, and would then never be acknowledged. A mark is not.
        if (context_.counters().peer.made != made && peer.acked != peer.tail) {
            context_.split.awaited_items.emplace_back(set, signal(set, PeerItemKind::kMark));
        }
    }
}

bool Peers::slice_has_arrived() const {
    return std::ranges::all_of(context_.split.awaited_items, [this](const auto& item) {
        return acknowledged(item.first, item.second);
    });
}

void Peers::release(Peer& peer, std::uint64_t first, std::uint64_t last) {
    std::vector<std::pair<std::uint64_t, std::string>> done;
    items_.scan(peer.queue, first, last, [&](std::uint64_t n, std::string_view record) {
        done.emplace_back(n, record);
        return done.size() < kBatchItemsMax;  // trim() finds the rest
    });
    for (const auto& [n, record] : done) {
        if (Item item; decode(record, item)) {
            remove(peer, n, item);
            wills_.forget_wills_in_item_range(peer.set, n, n);
            ++context_.counters().peer.acknowledged;
        }
    }
}

// The first empty item is sent alone until the other set has the parent's mark and takes it. QoS 0
// comes behind the second, so it cannot overtake the parent either.
void Peers::inherit(GroupId set) {
    Peer& peer = *open(set);
    peer.passed = peer.tail;
    signal(set, PeerItemKind::kMark);
    peer.loaded = signal(set, PeerItemKind::kMark);
}

std::uint64_t Peers::fork(GroupId parent, GroupId child) {
    const std::uint64_t last = signal(parent, PeerItemKind::kSplitKnown);
    Peer& peer = *open(child);
    peer.accepted = std::max(peer.accepted, find(parent)->accepted);
    peer.tail = peer.acked = peer.passed = peer.trimmed = last;
    peer.loaded = signal(child, PeerItemKind::kMark);
    return last;
}

bool Peers::replay_making_room(Peer& peer, std::uint64_t bytes) {
    const StateLimits& limits = context_.meta.limits;
    while (peer.own_messages() + 1 > limits.peer.messages_max ||
           peer.own_bytes() + bytes > limits.peer.bytes_max) {
        if (peer.evictable == 0) {
            return false;
        }
        std::uint64_t oldest = 0;
        std::string record;
        items_.scan(peer.queue, std::max(peer.passed, peer.acked) + 1, peer.tail,
                    [&](std::uint64_t n, std::string_view value) {
                        Item item;
                        peer.passed = n;
                        if (!decode(value, item) || !evictable(item.message.body)) {
                            return true;
                        }
                        oldest = n;
                        record = std::string(value);
                        return false;
                    });
        Item item;
        if (oldest == 0 || !decode(record, item)) {
            return false;  // what may be evicted was applied already and waits to be removed
        }
        steps::trace_evicted_from_peer_channel(context_, item.message.body, peer.set);
        remove(peer, oldest, item);
        wills_.forget_wills_in_item_range(peer.set, oldest, oldest);
        ++context_.counters().peer.evicted;
        lose_on_the_way(context_, item.message.body, peer.set);
    }
    return true;
}

void Peers::remove(Peer& peer, std::uint64_t n, const Item& item) {
    items_.erase(peer.queue, n);
    --peer.messages;
    peer.bytes -= std::min(peer.bytes, item.bytes());
    peer.evictable -= evictable(item.message.body) ? 1 : 0;
    if (covered(item.message.body)) {
        --peer.cover.messages;
        peer.cover.bytes -= item.bytes();
    }
    mark(peer);
}

std::uint32_t Peers::trim(Peer& peer, std::uint32_t budget, bool& more) {
    std::vector<std::pair<std::uint64_t, std::string>> done;
    items_.scan(peer.queue, peer.trimmed + 1, peer.acked,
                [&](std::uint64_t n, std::string_view record) {
                    done.emplace_back(n, record);
                    return done.size() < budget;
                });
    for (const auto& [n, record] : done) {
        Item item;
        if (decode(record, item)) {
            remove(peer, n, item);
            ++context_.counters().peer.acknowledged;
        }
    }
    more = done.size() == budget;
    peer.trimmed = more ? done.back().first : peer.acked;
    mark(peer);
    return static_cast<std::uint32_t>(done.size());
}

PeerBatch Peers::read(const Peer& peer, std::uint64_t after, std::uint64_t bytes_max) const {
    PeerBatch batch;
    batch.first = std::max(after, peer.acked) + 1;
    std::uint64_t queue = peer.queue;
    std::uint64_t last = peer.tail;
    if (const SplitRow& split = context_.split;
        peer.set == split.child &&
        std::max(after, split.last_item_acked_by_child) < split.last_item_for_both_halves) {
        queue = find(split.parent)->queue;
        batch.first = std::max(after, split.last_item_acked_by_child) + 1;
        last = split.last_item_for_both_halves;
    } else if (const std::uint64_t mark = inherited(peer.set); batch.first <= mark) {
        batch.first = last = mark + 1;
    }
    std::uint64_t items = 0;
    items_.scan(queue, batch.first, last, [&](std::uint64_t n, std::string_view record) {
        Item item;
        if (!decode(record, item)) {
            return true;
        }
        if (items != 0 && batch.items.size() + item.message.body.size() > bytes_max) {
            return false;
        }
        append_peer_item(n, item.message.body, batch.items);
        batch.last = n;
        return ++items < kBatchItemsMax && batch.items.size() < bytes_max;
    });
    return batch;
}

}  // namespace causeway::state
