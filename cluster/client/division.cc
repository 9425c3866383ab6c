#include "cluster/client/division.h"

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

LoopStream& Division::add_stream(GroupId set, Pacer pacer) {
    LoopStream& stream = loop_.streams_[set];
    stream.set = set;
    stream.pacer = std::move(pacer);
    stream.contact.closed_at = loop_.now_;
    stream.contact.heard_at = loop_.now_;
    stream.unlogged = Uncredited(loop_.options_.window_bytes);
    if (const auto told = early_leaders_.extract(set)) {
        stream.leader = told.mapped().node;
        stream.term = told.mapped().term;
    }
    return stream;
}

void Division::take(const LayoutIs& layout) {
    told_layout_ = layout.slots;
    for (auto& [set, stream] : loop_.streams_) {
        follow_told_layout(stream);
    }
}

void Division::take(const LeaderIs& leader) {
    LeaderIs& known = early_leaders_[leader.set];
    known = leader.term < known.term ? known : leader;
}

void Division::follow_told_layout(LoopStream& stream) {
    if (stream.id == 0 && adopt_spread(stream)) {
        divide(stream, {}, 0);
    }
    if (told_layout_ && (stream.id == 0 || CAUSEWAY_BUG(kLayoutFromControl))) {
        if (const std::vector<GroupId> children = adopt(stream, *told_layout_); !children.empty()) {
            divide(stream, children, 0);
        }
    }
}

void Division::follow_opened(LoopStream& stream, const wire::StreamOpened& opened) {
    ByteReader in(opened.layout);
    CommandHeader header;
    if (SetLayout layout; decode_header(in, header) && decode(in, layout)) {
        for (const std::string& prefix : opened.spread) {
            told_spread_.add(prefix);
        }
        const bool spreads = adopt_spread(stream);
        const std::vector<GroupId> children = adopt(stream, layout.slots);
        if (spreads || !children.empty() || opened.applied != 0) {
            divide(stream, children, opened.applied);
        }
    }
}

bool Division::adopt_spread(const LoopStream& owner) {
    bool any = false;
    for (const std::string& prefix : told_spread_.all()) {
        any = (slots_.set_of(prefix) == owner.set && loop_.spread_.add(prefix)) || any;
    }
    return any;
}

void Division::take_spread(LoopStream& owner, std::string_view prefix) {
    loop_.spread_.add(prefix);
    divide(owner, {}, kSplitLeap);
}

void Division::forget_spread() { loop_.spread_ = told_spread_ = {}; }

// A request for a shadow has outputs, and stays on the route of its topic.
bool Division::send_home(Unnumbered& one) const {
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
        one.command = kept_form(publishes);
        return true;
    };
    if (PublishRun run; kind == CommandKind::kRun && decode(in, run)) {
        return change(run);
    }
    Publish publish;
    return kind == CommandKind::kPublish && decode(in, publish) && publish.qos == 1 &&
           publish.outputs.empty() && change(publish);
}

// Where a layout is older than ours, it names a set that is known.
std::vector<GroupId> Division::adopt(const LoopStream& parent, const SlotMap& layout) {
    std::set<GroupId> children;
    for (std::uint16_t number = 0; number < kSlots; ++number) {
        const Slot slot(number);
        if (slots_.owner(slot) == parent.set && !loop_.streams_.contains(layout.owner(slot))) {
            slots_.assign(slot, layout.owner(slot));
            children.insert(layout.owner(slot));
        }
    }
    for (const GroupId child : children) {
        add_stream(child, parent.pacer.sibling());
    }
    return {children.begin(), children.end()};
}

void Division::take_split(LoopStream& parent, GroupId child) {
    if (child <= parent.split.last_child) {
        return;
    }
    parent.split.last_child = child;
    // The control group may have told of it while this stream was being opened.
    if (loop_.streams_.contains(child)) {
        divide(parent, {}, kSplitLeap);
        return;
    }
    slots_.divide(parent.set, child);
    LoopStream& half = add_stream(child, parent.pacer.sibling());
    half.id = parent.id;
    half.level = parent.level;
    half.commands = Unanswered(parent.commands.first());
    half.split.newborn = true;
    divide(parent, {child}, kSplitLeap);
}

void Division::divide(LoopStream& parent, const std::vector<GroupId>& children,
                      std::uint64_t leap) {
    loop_.options_.sets = slots_.sets();
    loop_.covers_.leave(parent.set);
    loop_.send_acks(parent);
    const Unanswered before = std::exchange(parent.commands, Unanswered(parent.commands.first()));
    std::vector<GroupId> halves = children;
    halves.push_back(parent.set);
    for (const GroupId set : halves) {
        if (LoopStream& half = loop_.stream_of(set); half.id != 0 && leap != 0) {
            half.commands = Unanswered(half.commands.first() + leap);
            half.split.owes_crossed = true;
        }
    }
    const Unanswered given_up = move_commands(parent, before, halves);
    for (const auto& [seq, later] : std::exchange(parent.later, {})) {
        loop_.stream_of(half_of(halves, later.slot)).later.emplace(seq, later);
    }
    loop_.reads_.divide(
        parent.set, [&](Slot slot) { return half_of(halves, slot); }, loop_.now_);
    go_on_crossing();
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
    given_up.tell_lost(loop_.events_);
}

GroupId Division::half_of(const std::vector<GroupId>& halves, Slot slot) const {
    const bool moves = slot != kNoSlot && std::ranges::count(halves, slots_.owner(slot)) != 0;
    return moves ? slots_.owner(slot) : halves.back();
}

Unanswered Division::move_commands(LoopStream& parent, const Unanswered& before,
                                   const std::vector<GroupId>& halves) {
    std::vector<Pacer::Held> paced = parent.pacer.clear();
    std::vector<Unnumbered> held = crossing_.begin(halves, loop_.now_);
    const std::string unsent = parent.unlogged.take_back();
    ByteReader unlogged(unsent);
    Unanswered given_up;
    // False: only the owner knows to refuse it behind an earlier one (INV-refusal-order).
    const auto route = [&](Unnumbered& one) {
        one.set = half_of(halves, one.slot);
        if (one.oldest) {
            *one.oldest += loop_.stream_of(one.set).commands.first() - before.first();
        }
        const GroupId direct = one.set;
        if (loop_.spread_.empty() || !send_home(one) || one.set == direct) {
            return true;
        }
        one.oldest.reset();
        if (!parent.may_follow_refusal(one.tag, before.first())) {
            return true;
        }
        given_up.add(std::move(one));
        return false;
    };
    before.for_each([&](std::uint64_t seq, Unnumbered one) {
        move_unlogged(unlogged, seq, halves);
        const auto kind = static_cast<CommandKind>(one.command.front());
        if (!route(one)) {
            return;
        }
        if (kind == CommandKind::kAck) {  // each half ignores the epochs of the other
            for (const GroupId set : halves) {
                loop_.add(loop_.stream_of(set), one.command, {});
            }
        } else if (kind != CommandKind::kCrossed && !crossing_.holds(one)) {
            give_number(std::move(one));
        }
    });
    for (Unnumbered& one : held) {
        if ((one.set != parent.set || route(one)) && !crossing_.holds(one)) {
            give_number(std::move(one));
        }
    }
    move_unlogged(unlogged, before.next(), halves);
    for (Pacer::Held& waited : paced) {
        Unnumbered one{waited.tag, std::move(waited.command), waited.slot};
        route(one);
        if (!crossing_.holds(one)) {
            LoopStream& half = loop_.stream_of(one.set);
            half.pacer.hold({one.tag, std::move(one.command), one.slot});
            loop_.go_on(half);
        }
    }
    crossing_.end();
    return given_up;
}

// QoS 0 cannot wait for its turn. So it is dropped where it could pass a command of its client.
void Division::move_unlogged(ByteReader& frames, std::uint64_t before,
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
        if (parted || crossing_.holds_client(publish.client_id)) {
            ++loop_.unlogged_dropped_;
        } else {
            loop_.submit_unlogged(publish.key(), publish);
        }
    }
}

void Division::give_number(Unnumbered one) {
    if (one.tag.standby && loop_.covers_.divert(one.set, one.command, one.tag, one.slot)) {
        return;
    }
    LoopStream& stream = loop_.stream_of(one.set);
    loop_.note_work(stream);
    loop_.send_acks(stream);  // it may be a CLOSE
    if (Pacer::paces(one.command)) {
        stream.pacer.sent(loop_.now_);
    }
    stream.commands.add(std::move(one));
}

bool Division::joins_crossing(const LoopStream& stream, Slot slot, const std::string& command,
                              const CommandTag& tag) {
    Unnumbered one{tag, command, slot, stream.set, stream.commands.first()};
    return crossing_.holds(one);
}

void Division::go_on_crossing() {
    if (!crossing_.empty()) {
        std::set<std::uint64_t> busy;
        for (const auto& [set, stream] : loop_.streams_) {
            for (const Unanswered::Waiting& one : stream.commands.waiting()) {
                busy.insert(Crossing::connection_of(one.tag));
            }
            for (const auto& [seq, later] : stream.later) {
                busy.insert(Crossing::connection_of(later.tag));
            }
        }
        for (Unnumbered& one : crossing_.go_on(busy, loop_.now_)) {
            give_number(std::move(one));
        }
    }
    crosses_ = !crossing_.empty();
    for (auto& [set, stream] : loop_.streams_) {
        if (!crosses_ && std::exchange(stream.split.owes_crossed, false)) {
            loop_.add(stream, kept_form(Crossed{}), {});
        }
        loop_.flush(stream);
    }
}

}  // namespace causeway::node
