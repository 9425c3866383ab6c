#include "cluster/client/command_rerouter.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/client/streams.h"
#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/peer.h"
#include "core/message/run.h"
#include "core/message/split.h"

namespace causeway::node {

LoopStream& CommandRerouter::add_stream(GroupId set, Pacer pacer) {
    LoopStream& stream = loop_.streams_[set];
    stream.set = set;
    stream.pacer = std::move(pacer);
    stream.contact.closed_at = loop_.now_;
    stream.contact.received_at = loop_.now_;
    stream.unlogged = UncreditedPublishes(loop_.options_.window_bytes);
    if (const auto told = early_leaders_.extract(set)) {
        stream.leader = told.mapped().node;
        stream.term = told.mapped().term;
    }
    return stream;
}

void CommandRerouter::take(const LayoutIs& layout) {
    control_layout_ = layout.slots;
    for (auto& [set, stream] : loop_.streams_) {
        follow_control_layout(stream);
    }
}

void CommandRerouter::take(const LeaderIs& leader) {
    LeaderIs& known = early_leaders_[leader.set];
    known = leader.term < known.term ? known : leader;
}

void CommandRerouter::follow_control_layout(LoopStream& stream) {
    if (stream.id == 0 && adopt_spread(stream)) {
        divide(stream, {}, 0);
    }
    if (control_layout_ && (stream.id == 0 || CAUSEWAY_BUG(kLayoutFromControl))) {
        if (const std::vector<GroupId> children = adopt_children(stream, *control_layout_);
            !children.empty()) {
            divide(stream, children, 0);
        }
    }
}

void CommandRerouter::follow_opened(LoopStream& stream, const wire::StreamOpened& opened) {
    ByteReader in(opened.layout);
    CommandHeader header;
    if (SetLayout layout; decode_header(in, header) && decode(in, layout)) {
        for (const std::string& prefix : opened.spread) {
            reported_spread_.add(prefix);
        }
        const bool spreads = adopt_spread(stream);
        const std::vector<GroupId> children = adopt_children(stream, layout.slots);
        if (spreads || !children.empty() || opened.applied != 0) {
            divide(stream, children, opened.applied);
        }
    }
}

bool CommandRerouter::adopt_spread(const LoopStream& owner) {
    bool any = false;
    for (const std::string& prefix : reported_spread_.all()) {
        any = (slots_.set_of(prefix) == owner.set && loop_.spread_.add(prefix)) || any;
    }
    return any;
}

void CommandRerouter::take_spread(LoopStream& owner, std::string_view prefix) {
    loop_.spread_.add(prefix);
    divide(owner, {}, kSplitLeap);
}

void CommandRerouter::forget_spread() { loop_.spread_ = reported_spread_ = {}; }

// A request for a shadow has outputs, and stays on the route of its topic.
bool CommandRerouter::redirect_to_home(UnnumberedCommand& one) const {
    const auto kind = static_cast<CommandKind>(one.command.front());
    ByteReader in(std::string_view{one.command}.substr(1));
    const auto change = [&](auto& publishes) {
        if (publishes.epoch == 0 || publishes.at_home || !loop_.spread_.covers(publishes.topic) ||
            CAUSEWAY_BUG(kDirectBehindSpread)) {
            return false;
        }
        publishes.at_home = true;
        one.slot = slot_of(publishes.client_id);
        one.set = slots_.owner(one.slot);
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
std::vector<GroupId> CommandRerouter::adopt_children(const LoopStream& parent,
                                                     const SlotMap& layout) {
    std::set<GroupId> children;
    for (std::uint16_t number = 0; number < kSlots; ++number) {
        const Slot slot(number);
        if (slots_.owner(slot) == parent.set && !loop_.streams_.contains(layout.owner(slot))) {
            slots_.assign(slot, layout.owner(slot));
            children.insert(layout.owner(slot));
        }
    }
    for (const GroupId child : children) {
        add_stream(child, parent.pacer.clone_empty());
    }
    return {children.begin(), children.end()};
}

void CommandRerouter::take_split(LoopStream& parent, GroupId child) {
    if (child <= parent.split.last_child) {
        return;
    }
    parent.split.last_child = child;
    // The control group may have reported the split while this channel was being opened.
    if (loop_.streams_.contains(child)) {
        divide(parent, {}, kSplitLeap);
        return;
    }
    slots_.divide(parent.set, child);
    LoopStream& half = add_stream(child, parent.pacer.clone_empty());
    half.id = parent.id;
    half.level = parent.level;
    half.commands = UnansweredCommands(parent.commands.first());
    half.split.made_by_split = true;
    divide(parent, {child}, kSplitLeap);
}

void CommandRerouter::divide(LoopStream& parent, const std::vector<GroupId>& children,
                             std::uint64_t leap) {
    loop_.options_.sets = slots_.sets();
    loop_.covers_.stop_covers_involving(parent.set);
    loop_.send_acks(parent);
    const UnansweredCommands before =
        std::exchange(parent.commands, UnansweredCommands(parent.commands.first()));
    std::vector<GroupId> halves = children;
    halves.push_back(parent.set);
    for (const GroupId set : halves) {
        if (LoopStream& half = loop_.stream_of(set); half.id != 0 && leap != 0) {
            half.commands = UnansweredCommands(half.commands.first() + leap);
            half.split.owes_crossed = true;
        }
    }
    const UnansweredCommands given_up = move_commands(parent, before, halves);
    for (const auto& [seq, later] : std::exchange(parent.later, {})) {
        loop_.stream_of(half_of(halves, later.slot)).later.emplace(seq, later);
    }
    loop_.reads_.divide(
        parent.set, [&](Slot slot) { return half_of(halves, slot); }, loop_.now_);
    release_held_commands();
    for (const GroupId child : children) {
        loop_.reach(loop_.stream_of(child));
        // A watcher may add another.
        for (std::size_t i = 0, count = split_watchers_.size(); i < count; ++i) {
            split_watchers_[i](parent.set, child);
        }
        loop_.events_.on_split(parent.set, child);
    }
    if (parent.open) {
        loop_.ask_all(parent);
    }
    given_up.report_lost(loop_.events_);
}

GroupId CommandRerouter::half_of(const std::vector<GroupId>& halves, Slot slot) const {
    const bool moves = slot != kNoSlot && std::ranges::count(halves, slots_.owner(slot)) != 0;
    return moves ? slots_.owner(slot) : halves.back();
}

UnansweredCommands CommandRerouter::move_commands(LoopStream& parent,
                                                  const UnansweredCommands& before,
                                                  const std::vector<GroupId>& halves) {
    std::vector<Pacer::Held> paced = parent.pacer.clear();
    std::vector<UnnumberedCommand> held = order_guard_.begin(halves, loop_.now_);
    const std::string unsent = parent.unlogged.take_back();
    ByteReader unlogged(unsent);
    UnansweredCommands given_up;
    // Returns false if the publish is given up, since it may follow a refusal (INV-refusal-order).
    const auto route = [&](UnnumberedCommand& one) {
        one.set = half_of(halves, one.slot);
        if (one.oldest) {
            *one.oldest += loop_.stream_of(one.set).commands.first() - before.first();
        }
        const GroupId direct = one.set;
        if (loop_.spread_.empty() || !redirect_to_home(one) || one.set == direct) {
            return true;
        }
        one.oldest.reset();
        if (!parent.may_follow_refusal(one.tag, before.first())) {
            return true;
        }
        given_up.add(std::move(one));
        return false;
    };
    before.for_each([&](std::uint64_t seq, UnnumberedCommand one) {
        move_unlogged(unlogged, seq, halves);
        const auto kind = static_cast<CommandKind>(one.command.front());
        if (!route(one)) {
            return;
        }
        if (kind == CommandKind::kAck) {  // each half ignores the epochs of the other
            for (const GroupId set : halves) {
                loop_.add(loop_.stream_of(set), one.command, {});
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
    move_unlogged(unlogged, before.next(), halves);
    for (Pacer::Held& waited : paced) {
        UnnumberedCommand one{waited.tag, std::move(waited.command), waited.slot};
        route(one);
        if (!order_guard_.hold_if_overtaking(one)) {
            LoopStream& half = loop_.stream_of(one.set);
            half.pacer.hold({one.tag, std::move(one.command), one.slot});
            loop_.go_on(half);
        }
    }
    order_guard_.end();
    return given_up;
}

// QoS 0 cannot wait for its turn. So it is dropped where it could pass a command of its client.
void CommandRerouter::move_unlogged(ByteReader& frames, std::uint64_t before,
                                    const std::vector<GroupId>& halves) {
    ByteReader ahead = frames;
    for (std::string_view frame; next_frame(ahead, frame) && number_of(frame) <= before;
         frames = ahead) {
        ByteReader in(frame);
        CommandHeader header;
        Publish publish;
        CW_CHECK(decode_header(in, header) && decode(in, publish));
        publish.at_home = publish.epoch != 0 && loop_.spread_.covers(publish.topic);
        const GroupId client = loop_.home(publish.client_id);
        const bool parted = publish.epoch != 0 && client != loop_.home(publish.topic) &&
                            std::ranges::count(halves, client) != 0;
        if (parted || order_guard_.holds_client(publish.client_id)) {
            ++loop_.unlogged_dropped_;
        } else {
            loop_.submit_unlogged(publish.key(), publish);
        }
    }
}

void CommandRerouter::number_and_queue(UnnumberedCommand one) {
    if (one.tag.standby && loop_.covers_.divert(one.set, one.command, one.tag, one.slot)) {
        return;
    }
    LoopStream& stream = loop_.stream_of(one.set);
    loop_.note_work(stream);
    loop_.send_acks(stream);  // Acknowledgements must precede a CLOSE.
    if (Pacer::is_paced(one.command)) {
        stream.pacer.sent(loop_.now_);
    }
    stream.commands.add(std::move(one));
}

bool CommandRerouter::hold_if_overtaking(const LoopStream& stream, Slot slot,
                                         const std::string& command, const CommandTag& tag) {
    UnnumberedCommand one{tag, command, slot, stream.set, stream.commands.first()};
    return order_guard_.hold_if_overtaking(one);
}

void CommandRerouter::release_held_commands() {
    if (!order_guard_.empty()) {
        std::set<std::uint64_t> busy;
        for (const auto& [set, stream] : loop_.streams_) {
            for (const UnansweredCommands::Waiting& one : stream.commands.waiting()) {
                busy.insert(SplitOrderGuard::connection_of(one.tag));
            }
            for (const auto& [seq, later] : stream.later) {
                busy.insert(SplitOrderGuard::connection_of(later.tag));
            }
        }
        for (UnnumberedCommand& one : order_guard_.release_ready(busy, loop_.now_)) {
            number_and_queue(std::move(one));
        }
    }
    has_held_commands_ = !order_guard_.empty();
    for (auto& [set, stream] : loop_.streams_) {
        if (!has_held_commands_ && std::exchange(stream.split.owes_crossed, false)) {
            loop_.add(stream, encode_headerless(Crossed{}), {});
        }
        loop_.flush(stream);
    }
}

}  // namespace causeway::node
