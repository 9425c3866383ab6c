#include "cluster/sets/peer_arrivals.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/command_parts.h"
#include "core/message/peer.h"

namespace causeway::node {
namespace {

// This is twice a sender's window. The sender repeats the frames that are dropped beyond it.
constexpr std::size_t kDeferredFramesMax = 64;

// Calls `visit` with each publish, the number of the item that it follows, and its client.
void for_each_publish(std::string_view frames, auto visit) {
    ByteReader in(frames);
    for (std::string_view command; next_frame(in, command);) {
        ByteReader fields(command);
        CommandHeader header;
        if (Publish publish; decode_header(fields, header) && decode(fields, publish)) {
            const UnloggedOrder::Key key = UnloggedOrder::key_of(publish.client_id);
            visit(command, header.seq, UnloggedOrder::Keys{key, key});
        }
    }
}

}  // namespace

void PeerArrivals::begin(const std::map<GroupId, std::uint64_t>& accepted) {
    knows_accepted_ = true;
    for (const auto& [set, n] : accepted) {
        release_unlogged(senders_[set], n);
    }
}

std::uint64_t PeerArrivals::take_unlogged(wire::PeerItems& publishes) {
    std::uint64_t dropped = 0;
    Sender& sender = senders_[publishes.from];
    if (publishes.term != sender.term) {  // the next leader may name earlier items
        sender.term = publishes.term;
        for (const auto& [n, frames] : std::exchange(sender.waiting, {})) {
            waiting_bytes_ -= frames.size();
            for_each_publish(frames, [&](auto&&...) { ++dropped; });
        }
    }
    order_.begin(0);
    for_each_publish(publishes.items, [&](std::string_view command, std::uint64_t behind,
                                          const UnloggedOrder::Keys& client) {
        if (behind <= sender.proposed) {
            order_.place_publish(client, command);
            return;
        }
        const std::string_view frame = order_.remove_from_batch(command);
        if (knows_accepted_) {
            sender.waiting[behind].append(frame);
            waiting_bytes_ += frame.size();
        } else {
            ++dropped;
        }
    });
    order_.end(publishes.items);
    return dropped;
}

void PeerArrivals::release_unlogged(Sender& sender, std::uint64_t n) {
    sender.proposed = std::max(sender.proposed, n);
    while (!sender.waiting.empty() && sender.waiting.begin()->first <= n) {
        std::string frames = std::move(sender.waiting.extract(sender.waiting.begin()).mapped());
        waiting_bytes_ -= frames.size();
        order_.begin(0);
        for_each_publish(frames, [this](std::string_view command, std::uint64_t,
                                        const UnloggedOrder::Keys& client) {
            order_.place_publish(client, command);
        });
        order_.end(frames);
    }
}

bool PeerArrivals::is_in_sequence(const wire::PeerItems& items) {
    if (!items.ahead || CAUSEWAY_BUG(kQos0PassesLostFrame)) {
        return true;
    }
    const std::uint64_t proposed = senders_[items.from].proposed;
    ByteReader in(items.items);
    std::uint64_t n = 0;
    for (std::string_view item; n <= proposed && next_peer_item(in, n, item);) {
    }
    return items.first <= proposed + 1 && n > proposed;
}

bool PeerArrivals::defer_if_costly(NodeId from, const wire::PeerItems& items) {
    Sender& sender = senders_[items.from];
    if (!items.ahead) {
        sender.deferred.clear();  // The sender has timed out, and resends these frames.
    }
    if (sender.cost < limits_.unapplied_cost_max) {
        return false;
    }
    if (sender.deferred.size() < kDeferredFramesMax) {
        sender.deferred.push_back({from, items});
    }
    return true;
}

void PeerArrivals::update_item_costs(const state::ItemCosts& measured) {
    for (const auto& [set, cost] : measured) {
        if (const auto sender = senders_.find(set); sender != senders_.end()) {
            sender->second.item_cost = cost;
        }
    }
}

std::vector<PeerArrivals::DeferredFrame> PeerArrivals::on_part_applied(GroupId sender) {
    Sender& known = senders_[sender];
    if (!known.parts.empty()) {
        known.cost -= known.parts.front();
        known.parts.pop_front();
    }
    return std::exchange(known.deferred, {});
}

// Nothing else is put into the entry meanwhile, so a part can be added to it after its items were
// noted.
void PeerArrivals::take_items(NodeId from, const wire::PeerItems& items, NumberPart number_part,
                              SetMs now) {
    Sender& sender = senders_[items.from];
    std::string* entry = &replica_.open_entry(now);
    PeerItems part{items.from, items.first, items.items};
    std::uint64_t part_cost = 0;
    const auto add_part = [&](std::size_t bytes, std::uint64_t answer_seq) {
        frame_in_place(*entry, [&](std::string& out) {
            encode(CommandHeader{CommandKind::kPeerItems, 0, answer_seq},
                   PeerItems{part.from, part.first, part.items.substr(0, bytes)}, out);
        });
        part.items.remove_prefix(bytes);
        if (answer_seq != 0) {
            sender.parts.push_back(std::exchange(part_cost, 0));
        }
    };
    ByteReader in(items.items);
    std::uint64_t n = 0;
    std::uint64_t next = items.first;
    bool feed = false;
    std::string_view bytes;
    for (std::size_t left = in.rest().size(); next_peer_item(in, n, bytes);
         left = in.rest().size()) {
        if (sender.cost >= limits_.unapplied_cost_max) {
            add_part(part.items.size() - left, number_part(feed));
            sender.deferred.push_back(
                {from, wire::PeerItems{items.from, items.to, next, std::string(part.items),
                                       items.term, items.cover, true}});
            return;
        }
        release_unlogged(sender, n - 1);  // A gap in the numbers means evicted items.
        if (PeerItem item; n > sender.proposed && decode(bytes, item)) {
            const UnloggedOrder::Key client = UnloggedOrder::key_of(item.client_id);
            if (order_.waits_for_last_entry(client) || replica_.entry_is_costly()) {
                add_part(part.items.size() - left,
                         part.items.size() == left ? 0 : number_part(feed));
                part.first = next;
                replica_.close_entry();
                entry = &replica_.open_entry(now);
            }
            order_.note_logged(client);
            feed = feed || item.kind == PeerItemKind::kPublish ||
                   item.kind == PeerItemKind::kObservation || item.kind == PeerItemKind::kShadow;
            const std::uint64_t cost = costs_.cost_of(item.topic);
            replica_.add_cost(cost);
            const std::uint64_t expected = std::max(1 + cost, sender.item_cost);
            sender.cost += expected;
            part_cost += expected;
        }
        release_unlogged(sender, n);
        next = n + 1;
    }
    add_part(part.items.size(), number_part(feed));
}

}  // namespace causeway::node
