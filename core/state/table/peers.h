// The streams between this set and each other set (INV-peer-stream): what this set has for them,
// numbered and kept until they have applied it, and how far their streams to this set were applied
// here. Together with the number that rides in each item that is "exactly once".
//
// A stream is also called a way. From level 21 on, append() keeps every item
// (INV-nothing-evicted), and whoever can still refuse a message asks has_room() first. Below that
// level a full stream evicts its oldest messages for subscribers, and their numbers stay holes.
// The makers of interests ask has_room_for_control(). What a cover holds counts against none of
// these bounds (hinted_handoff_holder.h).
// Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/message/cover.h"
#include "core/message/peer.h"
#include "core/state/table/item.h"
#include "core/state/table/peer_wills.h"
#include "core/state/table/peer_channel_reserves.h"

namespace causeway::state {

inline constexpr std::uint64_t kBatchItemsMax = 1024;

struct PeerCover {
    // This set as the partner of that one.
    CoverNumber number = 0;
    std::uint64_t mark = 0;      // the item that has ended it
    std::uint64_t messages = 0;  // of those of the Peer, as are the bytes
    std::uint64_t bytes = 0;
    std::uint64_t round_end = 0;  // of the hand-back
    std::uint64_t round_items = 0;
    // That set as the partner of this one: its last cover of which a message has come, whose mark
    // has come, and before whose mark this set has served.
    CoverNumber taken = 0;
    CoverNumber closed = 0;
    CoverNumber passed = 0;

    [[nodiscard]] bool is_on() const { return number != 0 && mark == 0; }
    friend bool operator==(const PeerCover&, const PeerCover&) = default;
};

// What is sent to another set, and what came from it.
struct Peer {
    GroupId set;
    std::uint64_t queue = 0;  // of its items
    std::uint64_t tail = 0;   // number of the newest item
    std::uint64_t acked = 0;  // applied there; the items are gone, or a work item removes them
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    std::uint64_t evictable = 0;  // of `messages`, those that may be evicted
    std::uint64_t passed = 0;     // no evictable item up to here
    std::uint64_t trimmed = 0;    // no item at all up to here
    std::uint64_t accepted = 0;   // the last item of its stream that was applied here
    bool dirty = false;
    // In memory only, so they differ between replicas: the last item when it was loaded, and since
    // then the item that QoS 0 must follow, by the hash of its client's id or of its topic.
    std::uint64_t loaded = 0;
    std::vector<std::uint64_t> last_by_hash{};
    std::uint64_t last_retained_page = 0;
    PeerCover cover{};
    std::uint64_t indexed_from = 0;  // wills from this item on are in Table::kPeerWill; 0: none

    // What counts against the limits of the stream.
    [[nodiscard]] std::uint64_t own_messages() const { return messages - cover.messages; }
    [[nodiscard]] std::uint64_t own_bytes() const { return bytes - cover.bytes; }
};

// Items behind `after` as the other set's leader proposes them.
struct PeerBatch {
    std::uint64_t first = 0;
    std::uint64_t last = 0;  // 0: there is nothing
    std::string items;
};

// The interests that a split tells must not push out messages. So a slice ends once it has appended
// its share since Counters::peer_made was `made`.
[[nodiscard]] bool slice_is_full(const Context& context, std::uint64_t made);

class Peers {
public:
    Peers(Context& context, Items& items) : context_(context), items_(items) {}
    bool load();
    void flush();

    // Effect: the peer, made if new. Null: more sets than there are slots.
    Peer* open(GroupId set);
    [[nodiscard]] const Peer* find(GroupId set) const;

    // Whether so many more items of so many bytes (peer_item_bytes_max) fit, and that set has room
    // on its disk.
    [[nodiscard]] bool has_room(GroupId set, std::uint64_t messages, std::uint64_t bytes) const;
    [[nodiscard]] PeerChannelReserves& reserves() { return reserves_; }
    [[nodiscard]] bool has_room_for_control(GroupId set) const;
    // Some stream is beyond its bound. With `nearly`, that holds until a 16th of it is free.
    [[nodiscard]] bool any_is_full(bool nearly) const;
    // The stream to `set` will soon brake publishers, so bulk work waits and QoS 0 gives way.
    [[nodiscard]] bool busy(GroupId set) const;
    // It is longer than the brake lets it get while that set is alive.
    [[nodiscard]] bool crowded(GroupId set) const;

    // Effect: appends the item, and returns its number.
    std::uint64_t append(GroupId set, const PeerItem& item);

    // The same for an item that has at most a number. A kMark without one says nothing.
    std::uint64_t signal(GroupId set, PeerItemKind kind, std::uint64_t number = 0);
    // After a slice of a split (slice_is_full), the next waits until its items have arrived.
    void end_slice(std::uint64_t made);
    [[nodiscard]] bool slice_has_arrived() const;
    // Effect: these items are removed as applied, though earlier ones are not acknowledged.
    void release(Peer& peer, std::uint64_t first, std::uint64_t last);
    // In a child. Effect: the items so far are left to the parent to send. They stay, since an
    // answer may wait for them, until one that is behind them is acknowledged.
    void inherit(GroupId set);
    // In an observer. Effect: both streams with the child go on from where those with the parent
    // are. Returns the last item that is for both.
    std::uint64_t fork(GroupId parent, GroupId child);
    // In a child, the last item for that set that is the parent's; else 0.
    [[nodiscard]] std::uint64_t inherited(GroupId set) const {
        const SplitObserverProgress* channel =
            context_.half.child ? context_.split.progress_of_observer(set) : nullptr;
        return channel == nullptr ? 0 : channel->split_mark_item_number;
    }
    // Effect: the other set has applied items up to `upto`; trim() removes them.
    void acknowledge(Peer& peer, std::uint64_t upto);
    // Effect: items that were acknowledged are removed, up to `budget` of them; `more`: not all.
    std::uint32_t trim(Peer& peer, std::uint32_t budget, bool& more);
    void mark(Peer& peer);

    // At most `bytes_max` bytes (one item at least), 1,024 items.
    [[nodiscard]] PeerBatch read(const Peer& peer, std::uint64_t after,
                                 std::uint64_t bytes_max) const;
    [[nodiscard]] const std::map<GroupId, Peer>& all() const { return peers_; }
    [[nodiscard]] bool acknowledged(GroupId set, std::uint64_t n) const {
        const Peer* peer = find(set);
        return peer != nullptr && n <= peer->acked;
    }
    // Returns the item that a publish at QoS 0 must follow to that set, or 0 for none. It is at or
    // behind the client's last message and the topic's retained one. Nothing that is replicated may
    // depend on it.
    [[nodiscard]] std::uint64_t place_qos0(GroupId set, std::string_view client_id,
                                           std::string_view topic);
    // The wills of a client that other sets have not applied yet.
    [[nodiscard]] PeerItemRefs wills_of(std::string_view client_id) const {
        return wills_.wills_of_client(client_id);
    }

private:
    // Below level 21: returns whether the item finds no room, even after older ones were evicted.
    bool replay_eviction(Peer& peer, const PeerItem& item, std::uint64_t bytes);
    bool replay_making_room(Peer& peer, std::uint64_t bytes);
    void remove(Peer& peer, std::uint64_t n, const Item& item);

    Context& context_;
    Items& items_;
    std::map<GroupId, Peer> peers_;
    std::vector<GroupId> dirty_;
    InFlightWills wills_{context_};
    PeerChannelReserves reserves_{context_};
    std::string scratch_;
};

}  // namespace causeway::state
