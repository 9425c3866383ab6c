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

// Pages of retained messages count as the commands of one client. A publish that follows an item
// waits for that client too, since the item may be a page.
constexpr Qos0CommandOrder::Key kRetainedPages = 0;

// Calls `visit` with each publish, the number of the item that it follows, and its client.
void for_each_publish(std::string_view frames, auto visit) {
    ByteReader in(frames);
    for (std::string_view command; next_frame(in, command);) {
        ByteReader fields(command);
        CommandHeader header;
        if (Publish publish; decode_header(fields, header) && decode(fields, publish)) {
            const Qos0CommandOrder::Key key = Qos0CommandOrder::key_of(publish.client_id);
            visit(command, header.seq,
                  Qos0CommandOrder::Keys{key, header.seq == 0 ? key : kRetainedPages});
        }
    }
}

}  // namespace

void PeerChannelReceiver::set_applied_item_numbers(
    const std::map<GroupId, std::uint64_t>& accepted) {
    knows_applied_item_numbers_ = true;
    for (const auto& [set, item_number] : accepted) {
        release_qos0_up_to(sending_sets_[set], item_number);
    }
}

std::uint64_t PeerChannelReceiver::take_qos0_publishes(wire::PeerItems& publishes) {
    std::uint64_t dropped = 0;
    SendingSet& sender = sending_sets_[publishes.from];
    if (publishes.term != sender.term) {  // A new leader may refer to earlier items.
        sender.term = publishes.term;
        for (const auto& [item_number, frames] : std::exchange(sender.qos0_by_awaited_item, {})) {
            waiting_qos0_bytes_ -= frames.size();
            for_each_publish(frames, [&](auto&&...) { ++dropped; });
        }
    }
    qos0_order_.begin_qos0_batch(0);
    for_each_publish(publishes.items, [&](std::string_view command, std::uint64_t behind,
                                          const Qos0CommandOrder::Keys& client) {
        if (behind <= sender.last_proposed_item) {
            qos0_order_.defer_if_client_uncommitted(client, command);
            return;
        }
        const std::string_view frame = qos0_order_.take_frame_from_batch(command);
        if (knows_applied_item_numbers_) {
            sender.qos0_by_awaited_item[behind].append(frame);
            waiting_qos0_bytes_ += frame.size();
        } else {
            ++dropped;
        }
    });
    qos0_order_.end_qos0_batch(publishes.items);
    return dropped;
}

void PeerChannelReceiver::release_qos0_up_to(SendingSet& sender, std::uint64_t item_number) {
    sender.last_proposed_item = std::max(sender.last_proposed_item, item_number);
    while (!sender.qos0_by_awaited_item.empty() &&
           sender.qos0_by_awaited_item.begin()->first <= item_number) {
        std::string frames = std::move(
            sender.qos0_by_awaited_item.extract(sender.qos0_by_awaited_item.begin()).mapped());
        waiting_qos0_bytes_ -= frames.size();
        qos0_order_.begin_qos0_batch(0);
        for_each_publish(frames, [this](std::string_view command, std::uint64_t,
                                        const Qos0CommandOrder::Keys& client) {
            qos0_order_.defer_if_client_uncommitted(client, command);
        });
        qos0_order_.end_qos0_batch(frames);
    }
}

bool PeerChannelReceiver::is_in_sequence(const wire::PeerItems& items) {
    if (!items.ahead || CAUSEWAY_BUG(kQos0PassesLostFrame)) {
        return true;
    }
    const std::uint64_t proposed = sending_sets_[items.from].last_proposed_item;
    ByteReader in(items.items);
    std::uint64_t item_number = 0;
    for (std::string_view item; item_number <= proposed && next_peer_item(in, item_number, item);) {
    }
    return items.first <= proposed + 1 && item_number > proposed;
}

bool PeerChannelReceiver::defer_if_unapplied_cost_high(NodeId from, const wire::PeerItems& items) {
    SendingSet& sender = sending_sets_[items.from];
    if (!items.ahead) {
        sender.deferred_frames.clear();  // The sender has timed out, and resends these frames.
    }
    if (sender.unapplied_cost < limits_.unapplied_cost_max) {
        return false;
    }
    if (sender.deferred_frames.size() < kDeferredFramesMax) {
        sender.deferred_frames.push_back({from, items});
    }
    return true;
}

void PeerChannelReceiver::update_item_costs(const state::PeerItemCostBySet& measured) {
    for (const auto& [set, cost] : measured) {
        if (const auto sender = sending_sets_.find(set); sender != sending_sets_.end()) {
            sender->second.expected_item_cost = cost;
        }
    }
}

std::vector<PeerChannelReceiver::DeferredFrame> PeerChannelReceiver::on_proposed_items_applied(
    GroupId sender) {
    SendingSet& known = sending_sets_[sender];
    if (!known.unapplied_proposal_costs.empty()) {
        known.unapplied_cost -= known.unapplied_proposal_costs.front();
        known.unapplied_proposal_costs.pop_front();
    }
    return std::exchange(known.deferred_frames, {});
}

// Nothing else is put into the entry meanwhile, so a part can be added to it after its items were
// noted.
void PeerChannelReceiver::take_items(NodeId from, const wire::PeerItems& items,
                                     AssignCommandNumber assign_command_number, SetMs now) {
    SendingSet& sender = sending_sets_[items.from];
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
            sender.unapplied_proposal_costs.push_back(std::exchange(part_cost, 0));
        }
    };
    ByteReader in(items.items);
    std::uint64_t item_number = 0;
    std::uint64_t next = items.first;
    bool feed = false;
    std::string_view bytes;
    for (std::size_t left = in.rest().size(); next_peer_item(in, item_number, bytes);
         left = in.rest().size()) {
        if (sender.unapplied_cost >= limits_.unapplied_cost_max) {
            add_part(part.items.size() - left, assign_command_number(feed));
            sender.deferred_frames.push_back(
                {from, wire::PeerItems{items.from, items.to, next, std::string(part.items),
                                       items.term, items.cover, true}});
            return;
        }
        release_qos0_up_to(sender, item_number - 1);  // A gap in the numbers means evicted items.
        if (PeerItem item; item_number > sender.last_proposed_item && decode(bytes, item)) {
            const Qos0CommandOrder::Key client = item.kind == PeerItemKind::kPage
                                                     ? kRetainedPages
                                                     : Qos0CommandOrder::key_of(item.client_id);
            if (qos0_order_.qos0_waits_for_last_entry(client) || replica_.entry_is_costly()) {
                add_part(part.items.size() - left,
                         part.items.size() == left ? 0 : assign_command_number(feed));
                part.first = next;
                replica_.close_entry();
                entry = &replica_.open_entry(now);
            }
            qos0_order_.note_logged_command(client);
            feed = feed || item.kind == PeerItemKind::kPublish ||
                   item.kind == PeerItemKind::kObservation || item.kind == PeerItemKind::kShadow;
            const std::uint64_t cost = publish_costs_.cost_of(item.topic);
            replica_.add_cost(cost);
            const std::uint64_t expected = std::max(1 + cost, sender.expected_item_cost);
            sender.unapplied_cost += expected;
            part_cost += expected;
        }
        release_qos0_up_to(sender, item_number);
        next = item_number + 1;
    }
    add_part(part.items.size(), assign_command_number(feed));
}

}  // namespace causeway::node
