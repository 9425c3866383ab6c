#include "cluster/client/command_rerouter.h"

#include <algorithm>
#include <set>

#include "cluster/client/streams.h"
#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/peer.h"
#include "core/message/run.h"
#include "core/message/split.h"

namespace causeway::node {

CommandChannel& CommandRerouter::add_channel(GroupId set, ConnectStormPacer pacer) {
    CommandChannel& channel = channels_.streams_[set];
    channel.set = set;
    channel.pacer = std::move(pacer);
    channel.leader_contact.closed_at = channels_.now_;
    channel.leader_contact.received_at = channels_.now_;
    channel.in_flight_qos0 = InFlightQos0Publishes(channels_.options_.window_bytes);
    if (const auto told = leaders_of_unknown_sets_.extract(set)) {
        channel.leader = told.mapped().node;
        channel.term = told.mapped().term;
    }
    return channel;
}

void CommandRerouter::on_slot_map_update(const SlotMapUpdate& layout) {
    control_group_layout_ = layout.slots;
    for (auto& [set, channel] : channels_.streams_) {
        reroute_by_control_group_layout(channel);
    }
}

void CommandRerouter::note_leader_of_unknown_set(const LeaderOfSet& leader) {
    LeaderOfSet& known = leaders_of_unknown_sets_[leader.set];
    known = leader.term < known.term ? known : leader;
}

void CommandRerouter::reroute_by_control_group_layout(CommandChannel& channel) {
    if (channel.id == 0 && adopt_spread_prefixes(channel)) {
        divide_commands_among_sets(channel, {}, 0);
    }
    if (control_group_layout_ && (channel.id == 0 || CAUSEWAY_BUG(kLayoutFromControl))) {
        if (const std::vector<GroupId> children =
                assign_slots_to_new_sets(channel, *control_group_layout_);
            !children.empty()) {
            divide_commands_among_sets(channel, children, 0);
        }
    }
}

void CommandRerouter::reroute_on_channel_opened(CommandChannel& channel,
                                                const wire::StreamOpened& opened) {
    ByteReader in(opened.layout);
    CommandHeader header;
    if (SetLayout layout; decode_header(in, header) && decode(in, layout)) {
        for (const std::string& prefix : opened.spread) {
            spread_prefixes_from_other_sets_.add(prefix);
        }
        const bool spreads = adopt_spread_prefixes(channel);
        const std::vector<GroupId> children = assign_slots_to_new_sets(channel, layout.slots);
        if (spreads || !children.empty() || opened.applied != 0) {
            divide_commands_among_sets(channel, children, opened.applied);
        }
    }
}

bool CommandRerouter::adopt_spread_prefixes(const CommandChannel& owner) {
    bool any = false;
    for (const std::string& prefix : spread_prefixes_from_other_sets_.all()) {
        any = (slot_map_.set_of(prefix) == owner.set && channels_.spread_.add(prefix)) || any;
    }
    return any;
}

void CommandRerouter::reroute_after_spread(CommandChannel& owner, std::string_view prefix) {
    channels_.spread_.add(prefix);
    divide_commands_among_sets(owner, {}, kSplitLeap);
}

void CommandRerouter::forget_spread_prefixes() {
    channels_.spread_ = spread_prefixes_from_other_sets_ = {};
}

// A request for a shadow has outputs, and stays on the route of its topic.
bool CommandRerouter::try_redirect_spread_to_home(UnnumberedCommand& one) const {
    const auto kind = kind_of_headerless(one.command);
    ByteReader in(std::string_view{one.command}.substr(1));
    const auto change = [&](auto& publishes) {
        if (publishes.epoch == 0 || publishes.at_home ||
            !channels_.spread_.covers(publishes.topic) || CAUSEWAY_BUG(kDirectBehindSpread)) {
            return false;
        }
        publishes.at_home = true;
        one.slot = slot_of(publishes.client_id);
        one.set = slot_map_.owner(one.slot);
        one.command = encode_headerless(publishes);
        return true;
    };
    if (PublishRun run; kind == CommandKind::kRun && decode(in, run)) {
        return change(run);
    }
    Publish publish;
    return kind == CommandKind::kPublish && decode(in, publish) && publish.qos == 1 &&
           publish.outputs.empty() && change(publish);
}

// An older layout than ours names only known sets, and so changes nothing.
std::vector<GroupId> CommandRerouter::assign_slots_to_new_sets(const CommandChannel& parent,
                                                               const SlotMap& layout) {
    std::set<GroupId> children;
    for (std::uint16_t number = 0; number < kSlots; ++number) {
        const Slot slot(number);
        if (slot_map_.owner(slot) == parent.set &&
            !channels_.streams_.contains(layout.owner(slot))) {
            slot_map_.assign(slot, layout.owner(slot));
            children.insert(layout.owner(slot));
        }
    }
    for (const GroupId child : children) {
        add_channel(child, parent.pacer.clone_empty());
    }
    return {children.begin(), children.end()};
}

void CommandRerouter::reroute_after_split(CommandChannel& parent, GroupId child) {
    if (child <= parent.split.last_child) {
        return;
    }
    parent.split.last_child = child;
    // The control group may have reported the split while this channel was being opened.
    if (channels_.streams_.contains(child)) {
        divide_commands_among_sets(parent, {}, kSplitLeap);
        return;
    }
    slot_map_.divide(parent.set, child);
    CommandChannel& half = add_channel(child, parent.pacer.clone_empty());
    half.id = parent.id;
    half.format_level = parent.format_level;
    half.commands = UnansweredCommands(parent.commands.first_number());
    half.split.channel_unopened_since_split = true;
    divide_commands_among_sets(parent, {child}, kSplitLeap);
}

void CommandRerouter::divide_commands_among_sets(CommandChannel& parent,
                                                 const std::vector<GroupId>& children,
                                                 std::uint64_t leap) {
    channels_.options_.sets = slot_map_.sets();
    channels_.covers_.stop_covers_involving(parent.set);
    channels_.send_acks(parent);
    const UnansweredCommands before =
        std::exchange(parent.commands, UnansweredCommands(parent.commands.first_number()));
    std::vector<GroupId> halves = children;
    halves.push_back(parent.set);
    for (const GroupId set : halves) {
        if (CommandChannel& half = channels_.stream_of(set); half.id != 0 && leap != 0) {
            half.commands = UnansweredCommands(half.commands.first_number() + leap);
            half.split.must_mark_end_of_moved_commands = true;
        }
    }
    const UnansweredCommands given_up = move_commands(parent, before, halves);
    for (const auto& [seq, later] : std::exchange(parent.deferred_commands, {})) {
        channels_.stream_of(set_owning_slot(halves, later.slot))
            .deferred_commands.emplace(seq, later);
    }
    channels_.reads_.divide(
        parent.set, [&](Slot slot) { return set_owning_slot(halves, slot); }, channels_.now_);
    release_commands_held_by_split();
    for (const GroupId child : children) {
        channels_.reach(channels_.stream_of(child));
        // A split watcher may register another one during this loop.
        for (std::size_t i = 0, count = split_watchers_.size(); i < count; ++i) {
            split_watchers_[i](parent.set, child);
        }
        channels_.events_.on_split(parent.set, child);
    }
    if (parent.is_attached) {
        channels_.ask_all(parent);
    }
    given_up.report_lost(channels_.events_);
}

GroupId CommandRerouter::set_owning_slot(const std::vector<GroupId>& halves, Slot slot) const {
    const bool moves = slot != kNoSlot && std::ranges::count(halves, slot_map_.owner(slot)) != 0;
    return moves ? slot_map_.owner(slot) : halves.back();
}

UnansweredCommands CommandRerouter::move_commands(CommandChannel& parent,
                                                  const UnansweredCommands& before,
                                                  const std::vector<GroupId>& halves) {
    std::vector<ConnectStormPacer::HeldCommand> paced = parent.pacer.clear();
    std::vector<UnnumberedCommand> held = order_guard_.begin_rerouting(halves, channels_.now_);
    const std::string unsent = parent.in_flight_qos0.withdraw_all_frames();
    ByteReader unlogged(unsent);
    UnansweredCommands given_up;
    // Returns false if the publish is given up, since it may follow a refusal (INV-refusal-order).
    const auto route = [&](UnnumberedCommand& one) {
        one.set = set_owning_slot(halves, one.slot);
        if (one.first_pending_at_submit) {
            *one.first_pending_at_submit +=
                channels_.stream_of(one.set).commands.first_number() - before.first_number();
        }
        const GroupId direct = one.set;
        if (channels_.spread_.empty() || !try_redirect_spread_to_home(one) || one.set == direct) {
            return true;
        }
        one.first_pending_at_submit.reset();
        if (!parent.may_follow_refused_publish(one.tag, before.first_number())) {
            return true;
        }
        given_up.add(std::move(one));
        return false;
    };
    before.for_each([&](std::uint64_t seq, UnnumberedCommand one) {
        move_qos0_publishes(unlogged, seq, halves);
        const auto kind = kind_of_headerless(one.command);
        if (!route(one)) {
            return;
        }
        if (kind == CommandKind::kAck) {  // each half ignores the epochs of the other
            for (const GroupId set : halves) {
                channels_.add(channels_.stream_of(set), one.command, {});
            }
        } else if (kind != CommandKind::kCrossed && !order_guard_.hold_if_overtaking(one)) {
            number_and_queue(std::move(one));
        }
    });
    for (UnnumberedCommand& one : held) {
        if ((one.set != parent.set || route(one)) && !order_guard_.hold_if_overtaking(one)) {
            number_and_queue(std::move(one));
        }
    }
    move_qos0_publishes(unlogged, before.next_number(), halves);
    for (ConnectStormPacer::HeldCommand& waited : paced) {
        UnnumberedCommand one{waited.tag, std::move(waited.command), waited.slot};
        route(one);
        if (!order_guard_.hold_if_overtaking(one)) {
            CommandChannel& half = channels_.stream_of(one.set);
            half.pacer.hold_command({one.tag, std::move(one.command), one.slot});
            channels_.go_on(half);
        }
    }
    order_guard_.end_rerouting();
    return given_up;
}

// A QoS 0 publish cannot be held, so it is dropped if it could pass a command of its client.
void CommandRerouter::move_qos0_publishes(ByteReader& frames, std::uint64_t before,
                                          const std::vector<GroupId>& halves) {
    ByteReader ahead = frames;
    for (std::string_view frame; next_frame(ahead, frame) && number_of(frame) <= before;
         frames = ahead) {
        ByteReader in(frame);
        CommandHeader header;
        Publish publish;
        CW_CHECK(decode_header(in, header) && decode(in, publish));
        publish.at_home = publish.epoch != 0 && channels_.spread_.covers(publish.topic);
        const GroupId client = channels_.home(publish.client_id);
        const bool parted = publish.epoch != 0 && client != channels_.home(publish.topic) &&
                            std::ranges::count(halves, client) != 0;
        if (parted || order_guard_.holds_client(publish.client_id)) {
            ++channels_.unlogged_dropped_;
        } else {
            channels_.submit_unlogged(publish.key(), publish);
        }
    }
}

void CommandRerouter::number_and_queue(UnnumberedCommand one) {
    if (one.tag.standby &&
        channels_.covers_.divert_to_partner(one.set, one.command, one.tag, one.slot)) {
        return;
    }
    CommandChannel& channel = channels_.stream_of(one.set);
    channels_.note_work(channel);
    channels_.send_acks(channel);  // Acknowledgements must precede a CLOSE.
    if (ConnectStormPacer::is_paced(one.command)) {
        channel.pacer.on_command_sent(channels_.now_);
    }
    channel.commands.add(std::move(one));
}

bool CommandRerouter::hold_if_overtaking(const CommandChannel& channel, Slot slot,
                                         const std::string& command, const CommandTag& tag) {
    UnnumberedCommand one{tag, command, slot, channel.set, channel.commands.first_number()};
    return order_guard_.hold_if_overtaking(one);
}

void CommandRerouter::release_commands_held_by_split() {
    if (!order_guard_.empty()) {
        std::set<std::uint64_t> busy;
        for (const auto& [set, channel] : channels_.streams_) {
            for (const UnansweredCommands::PendingCommand& one : channel.commands.pending()) {
                busy.insert(SplitOrderGuard::connection_of(one.tag));
            }
            for (const auto& [seq, later] : channel.deferred_commands) {
                busy.insert(SplitOrderGuard::connection_of(later.tag));
            }
        }
        for (UnnumberedCommand& one : order_guard_.release_ready_commands(busy, channels_.now_)) {
            number_and_queue(std::move(one));
        }
    }
    has_commands_held_by_split_ = !order_guard_.empty();
    for (auto& [set, channel] : channels_.streams_) {
        if (!has_commands_held_by_split_ &&
            std::exchange(channel.split.must_mark_end_of_moved_commands, false)) {
            channels_.add(channel, encode_headerless(Crossed{}), {});
        }
        channels_.flush(channel);
    }
}

}  // namespace causeway::node
