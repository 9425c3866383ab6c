#include "cluster/client/streams.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/run.h"

namespace causeway::node {
namespace {

constexpr MonoMs kAckDelayMs = 20;
// Twice what the core takes at most to settle a command, or to say that it still waits.
constexpr MonoMs kLaterMaxMs = 10'000;
// So many windows of OPENs keep the core busy until newcomers have sent theirs.
constexpr std::uint64_t kCrowdedWindows = 4;

// CLOSE, and CONNECT of a client that may still have another connection here: what was acknowledged
// to the session before counts only in front of them.
bool ends_ownership(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    return kind == CommandKind::kClose || kind == CommandKind::kOpen;
}

bool window_open(const CommandChannel& stream, const StreamsOptions& options) {
    return stream.commands.pending().size() < options.window_commands &&
           stream.commands.bytes() < options.window_bytes && stream.in_flight_qos0.has_capacity();
}

}  // namespace

Streams::Streams(const StreamsOptions& options, SubmitterEvents& events, Send send, MonoMs now)
    : batcher_(options.batcher),
      options_(options),
      events_(events),
      send_(std::move(send)),
      now_(now),
      last_attachment_(options.boot << 32U) {
    for (const GroupId set : options_.sets) {
        division_.add_channel(set, ConnectStormPacer(options_.pacer));
    }
}

Streams::Stream& Streams::stream_of(GroupId set) {
    const auto found = streams_.find(set);
    CW_CHECK(found != streams_.end(), "the slot map names sets that exist");
    return found->second;
}

// --- Submitter ---------------------------------------------------------------------------------

bool Streams::submit_for(GroupId set, Slot slot, std::string_view command, const CommandTag& tag) {
    Stream& stream = stream_of(set);
    std::string kept = strip_header(command);
    if (!(division_.has_commands_held_by_split() && division_.hold_if_overtaking(stream, slot, kept, tag)) &&
        !(tag.standby && covers_.divert_to_partner(set, kept, tag, slot))) {
        enqueue(stream, {tag, std::move(kept), slot});
    }
    return tag.standby ? has_room(taker_of(set)) : has_room(stream);
}

void Streams::enqueue(Stream& stream, ConnectStormPacer::HeldCommand&& one) {
    const bool paced = ConnectStormPacer::is_paced(one.command);
    if (!stream.pacer.empty() && (paced || !CAUSEWAY_BUG(kPassesHeldSubscribe))) {
        if (auto before = stream.pacer.take_held_command_of_connection(one.tag)) {
            add_paced(stream, std::move(*before));
        }
    }
    if (paced && stream.pacer.must_hold_new_command(now_)) {
        stream.pacer.hold_command(std::move(one));
        go_on(stream);
    } else if (paced) {
        add_paced(stream, std::move(one));
    } else {
        if (ends_ownership(one.command)) {
            send_acks(stream);
        }
        stir();
        const bool may_wait = batcher_.may_wait_for_beat(one.command, one.tag, now_);
        const std::size_t unsent = stream.commands.unsent_count();
        add(stream, std::move(one.command), one.tag, one.slot);
        stream.batchable_unsent_count += may_wait ? stream.commands.unsent_count() - unsent : 0;
    }
}

void Streams::stir() {
    if (std::exchange(asleep_, false)) {
        const MonoMs now = wake();
        // After a stall the old time stays, by which give_up_silent() notices it.
        now_ = now < give_up_at_ ? now : now_;
    }
}

void Streams::note_work(Stream& stream) {
    stir();
    if (!std::exchange(stream.is_scheduled_for_flush, true)) {
        with_work_.push_back(&stream);
    }
}

void Streams::add(Stream& stream, std::string command, const CommandTag& tag, Slot slot) {
    note_work(stream);
    stream.commands.add(std::move(command), tag, slot);
}

void Streams::add_paced(Stream& stream, ConnectStormPacer::HeldCommand held) {
    if (ends_ownership(held.command)) {
        send_acks(stream);
    }
    add(stream, std::move(held.command), held.tag, held.slot);
    stream.pacer.on_command_sent(now_);
}

void Streams::go_on(Stream& stream) {
    while (auto held = stream.pacer.take_next_sendable()) {
        add_paced(stream, std::move(*held));
    }
}

// What waits for a set without a leader must not keep out the clients of other sets.
Pacing Streams::pacing() const {
    Pacing all;
    Pacing reached;
    for (const auto& [set, stream] : streams_) {
        stream.pacer.add_statistics_to(all);
        if (stream.is_attached) {
            stream.pacer.add_statistics_to(reached);
        }
    }
    all.crowded = reached.opens > kCrowdedWindows * reached.window;
    return all;
}

void Streams::end_pacing() {
    for (auto& [set, stream] : streams_) {
        stream.pacer.stop_pacing();
        go_on(stream);
    }
}

bool Streams::withdraw(std::string_view key, const CommandTag& tag) {
    Stream& stream = stream_of(key);
    const auto is_it = [&tag](const UnnumberedCommand& one) { return one.tag == tag; };
    if (stream.pacer.take_held_command_of_connection(tag) || !division_.order_guard().take_held_commands_if(is_it).empty()) {
        return true;  // a connection has nothing else while its OPEN waits
    }
    const UnansweredCommands::PendingCommand* found = stream.commands.find(tag);
    if (found == nullptr) {
        return false;  // its result was here
    }
    if (ConnectStormPacer::is_paced(found->command)) {
        stream.pacer.on_command_withdrawn();
    }
    // QoS 0 that waits has its place by the numbers behind it.
    const bool never = stream.commands.withdraw(tag, stream.in_flight_qos0.has_unsent());
    go_on(stream);
    return never;
}

void Streams::acknowledge(std::string_view client_id, const AckRange& range, bool urgent) {
    Stream& stream = stream_of(client_id);
    note_work(stream);
    stream.unsent_acks.add(range, urgent);
    acks_since_ = acks_since_ == 0 ? now_ : acks_since_;
}

void Streams::send_acks(Stream& stream) {
    if (!stream.unsent_acks.empty()) {
        stream.batchable_unsent_count += !stream.unsent_acks.is_urgent() && batcher_.is_batching(now_) ? 1 : 0;
        add(stream, stream.unsent_acks.take_as_command(), CommandTag{});
    }
}

bool Streams::submit_unlogged(std::string_view key, const Publish& publish) {
    Stream& stream = stream_of(key);
    if ((!stream.is_attached && !stream.split.channel_unopened_since_split) || covers_.awaits_handback(stream.set)) {
        ++unlogged_dropped_;  // there is no leader (INV-qos0-unlogged)
        return true;
    }
    note_work(stream);
    if (!stream.pacer.empty() && !CAUSEWAY_BUG(kPassesHeldSubscribe)) {
        if (auto before = stream.pacer.take_held_subscribe_of_epoch(publish.epoch)) {
            add_paced(stream, std::move(*before));
        }
    }
    stream.in_flight_qos0.add(publish, stream.commands.next_number());
    return has_room(stream);
}

bool Streams::has_room(GroupId set) const {
    const auto found = streams_.find(set);
    return found != streams_.end() && has_room(found->second);
}

bool Streams::is_braked(GroupId set) const {
    const auto found = streams_.find(set);
    return found != streams_.end() && found->second.brake.must_hold_messages(found->second.commands.pending().size());
}

std::size_t Streams::run_messages_max(GroupId set) const {
    const auto found = streams_.find(set);
    if (found == streams_.end() || found->second.format_level < kLevelServedMin) {
        return 0;
    }
    const Stream& taker = covers_.is_enabled() ? streams_.at(taker_of(set)) : found->second;
    const std::size_t window = std::min(taker.brake.window(), options_.window_commands);
    const std::size_t used = std::min(taker.commands.pending().size(), window);
    return std::clamp<std::size_t>(window - used, 1, kRunMessagesMax);
}

bool Streams::has_room(const Stream& stream) const {
    const bool room = window_open(stream, options_);
    // Whoever is told so waits for on_room(), even if room comes back before this turn ends.
    stream.caller_awaits_capacity = stream.caller_awaits_capacity || !room;
    return room;
}

void Streams::tell_room() {
    bool opened = false;
    bool other_readers = false;
    for (auto& [set, stream] : streams_) {
        other_readers = stream.brake.take_slow_readers_changed() || other_readers;
        if (stream.caller_awaits_capacity && window_open(stream, options_)) {
            stream.caller_awaits_capacity = false;
            opened = true;
        }
        opened = stream.brake.take_resume_signal(stream.commands.pending().size()) || opened;
    }
    if (other_readers) {
        slow_readers_.list.clear();
        slow_readers_.wide_filters.clear();
        for (const auto& [set, stream] : streams_) {
            slow_readers_.list += stream.brake.slow_readers();
            slow_readers_.wide_filters += stream.brake.wide_filters();
        }
        slow_readers_.version = static_cast<std::uint8_t>(slow_readers_.version % 255 + 1);
    }
    if (opened || other_readers) {
        events_.on_room();
    }
}

bool Streams::available(GroupId set) const {
    const auto found = streams_.find(set);
    if (found == streams_.end() || covers_.awaits_handback(set)) {
        return false;
    }
    const Stream& stream = found->second;
    return stream.is_attached ||
           (stream.id != 0 && now_ - stream.leader_contact.closed_at < options_.unavailable_ms);
}

void Streams::flush() {
    const bool is_beat = batcher_.consume_beat_if_due(now_);
    std::erase_if(with_work_, [&](Stream* stream) {
        if (stream->unsent_acks.is_urgent()) {
            send_acks(*stream);
        }
        if (!is_beat && batcher_.delay_until_beat(*stream, now_)) {
            return false;
        }
        flush(*stream);
        stream->is_scheduled_for_flush = false;
        return true;
    });
}

void Streams::flush(Stream& stream) {
    const bool batched = batcher_.all_unsent_may_wait(stream);
    stream.batchable_unsent_count = 0;
    if (!stream.is_attached) {
        return;
    }
    UnansweredCommands& own = stream.commands;
    while (own.unsent_count() != 0 || stream.in_flight_qos0.has_unsent()) {
        wire::Commands commands;
        commands.set = stream.set;
        commands.loop = options_.loop;
        commands.attachment = stream.attachment;
        commands.stream = stream.id;
        commands.batched = batched;
        own.encode_unsent(stream.id, options_.frame_bytes, commands.frames);
        commands.unlogged =
            stream.in_flight_qos0.take_sendable_frames(own.next_number() - own.unsent_count(), own.unsent_count() == 0, now_);
        send_(FrameFromLoop{stream.leader, std::move(commands)});
    }
}

// --- reaching a leader --------------------------------------------------------------------------

void Streams::take(std::vector<ToLoop>& messages, MonoMs now) {
    give_up_silent(now);
    for (ToLoop& message : messages) {
        const auto hand_on = [this](auto& what) {
            if constexpr (requires { receiver_.on_message(what); }) {
                receiver_.on_message(what);
            } else {
                take(what);
            }
        };
        std::visit(hand_on, message);
    }
    if (division_.has_commands_held_by_split()) {
        division_.release_commands_held_by_split();
    }
    tell_room();
}

// Asks the leader; the answer is StreamOpened, Welcome or StreamRefused.
void Streams::reach(Stream& stream) {
    detach(stream);
    stream.leader_contact.attach_tried_at = now_;
    if (!stream.leader || elsewhere_) {
        return;
    }
    if (stream.id == 0) {
        // The number of the first try names the stream, so that a second try opens no second one.
        if (stream.attachment == 0) {
            stream.attachment = ++last_attachment_;
        }
        send_(FrameFromLoop{stream.leader,
                       wire::OpenStream{stream.set, options_.loop, stream.attachment}});
        return;
    }
    stream.attachment = ++last_attachment_;
    send_(FrameFromLoop{stream.leader, wire::AttachStream{stream.set, options_.loop, stream.attachment,
                                                     stream.id, stream.last_received_index}});
}

void Streams::detach(Stream& stream) {
    stream.leader_contact.attach_confirmed = false;
    if (!stream.is_attached) {
        return;
    }
    stir();
    stream.is_attached = false;
    stream.leader_contact.closed_at = now_;
    stream.brake.on_leader_lost();
    // QoS 0 that was under way is gone; everything else is sent again.
    stream.in_flight_qos0 = InFlightQos0Publishes(options_.window_bytes);
    stream.commands.mark_unsent_after();
}

void Streams::take(const LeaderOfSet& leader) {
    const auto found = streams_.find(leader.set);
    if (found == streams_.end()) {
        division_.note_leader_of_unknown_set(leader);
        return;
    }
    Stream& stream = found->second;
    if (leader.term < stream.term || (leader.term == stream.term && leader.node == stream.leader)) {
        return;
    }
    stream.leader = leader.node;
    stream.term = leader.term;
    reach(stream);
}

void Streams::take(const PeerLinkReset& reset) {
    for (auto& [set, stream] : streams_) {
        if (stream.leader == reset.node) {
            reach(stream);
        }
    }
}

void Streams::take(const GatewayCount& count) {
    for (auto& [set, stream] : streams_) {
        stream.pacer.scale_window_to_gateway_count(count.nodes_accepting_clients);
    }
}

// The sets hear nothing of it, so the sessions are still attached when the other campus gets them,
// and no will fires.
void Streams::take(const ClientRedirect& told) {
    const bool served = !std::exchange(elsewhere_, told.server_reference);
    if (elsewhere_) {
        division_.forget_spread_prefixes();
    }
    for (auto& [set, stream] : streams_) {
        if (served && elsewhere_) {
            lose(stream);
        } else if (!served && !elsewhere_) {
            reach(stream);
        }
    }
}

// Everything of the stream is over; another is opened.
void Streams::lose(Stream& stream) {
    ++streams_lost_;
    detach(stream);
    stream.reset_to_unopened(now_, options_.window_bytes);
    for (UnnumberedCommand& one :
         division_.order_guard().take_held_commands_if([&](const auto& it) { return it.set == stream.set; })) {
        stream.commands.add(std::move(one));
    }
    const UnansweredCommands lost = std::exchange(stream.commands, {});
    const auto later = std::exchange(stream.deferred_commands, {});
    const std::vector<ConnectStormPacer::HeldCommand> held = stream.pacer.clear();
    covers_.on_channel_reset(stream);
    // The sessions at home there first: what others owed to this set is theirs to end.
    events_.on_home_lost(stream.set);
    lost.report_lost(events_);
    for (const ConnectStormPacer::HeldCommand& one : held) {
        report_lost(events_, one.tag, false);
    }
    for (const auto& [number, unsettled] : later) {
        receiver_.report_deferred_result_lost(unsettled);
    }
    reach(stream);
}

void Streams::give_up_silent(MonoMs now) {
    // A loop that stood still itself knows nothing of the time between: what is in its sockets and
    // mailboxes is old, and its devices may be elsewhere by now.
    const bool stalled = now - now_ >= options_.give_up_ms;
    now_ = now;
    if (now < give_up_at_) {
        return;
    }
    MonoMs received_at = now;
    for (auto& [set, stream] : streams_) {
        const MonoMs last_word = std::max(stream.leader_contact.received_at, covers_.cover_confirmed_at(set));
        if (stream.id != 0 && (stalled || now - last_word >= options_.give_up_ms)) {
            lose(stream);
        }
        received_at = stream.id != 0 ? std::min(received_at, last_word) : received_at;
    }
    give_up_at_ = received_at + options_.give_up_ms;
}

MonoMs Streams::on_tick(MonoMs now) {
    asleep_ = false;
    give_up_silent(now);
    if (covers_.is_enabled()) {
        covers_.on_tick(now);
    }
    const bool acks_due = acks_since_ != 0 && now - acks_since_ >= kAckDelayMs;
    for (auto& [set, stream] : streams_) {
        if (acks_due) {
            send_acks(stream);
        }
        division_.reroute_by_control_group_layout(stream);
        if (!stream.is_attached && (stream.id == 0 || covers_.awaits_handback(set))) {
            stream.brake.reset_window();
        }
        if (!stream.is_attached && !stream.leader_contact.attach_confirmed && stream.leader &&
            now - stream.leader_contact.attach_tried_at >= options_.retry_ms) {
            reach(stream);
        }
        // The client that asked is gone, or it would have been settled. Its connection counts until
        // every command has an end.
        while (!stream.deferred_commands.empty() && now - stream.deferred_commands.begin()->second.waiting_since > kLaterMaxMs) {
            const auto unsettled = stream.deferred_commands.extract(stream.deferred_commands.begin());
            receiver_.report_deferred_result_lost(unsettled.mapped());
        }
        if (!batcher_.all_unsent_may_wait(stream)) {
            flush(stream);
        }
    }
    Streams::flush();
    if (acks_due) {
        acks_since_ = 0;
    }
    if (division_.has_commands_held_by_split()) {
        division_.release_commands_held_by_split();
    }
    reads_.on_tick(now);
    tell_room();
    const auto rests = [](const auto& item) {
        const Stream& stream = item.second;
        return stream.is_attached && !stream.caller_awaits_capacity && stream.commands.pending().empty() &&
               stream.deferred_commands.empty() && !stream.in_flight_qos0.has_unsent();
    };
    asleep_ = acks_since_ == 0 && !division_.has_commands_held_by_split() && reads_.empty() &&
              std::ranges::all_of(streams_, rests);
    const MonoMs rest_ms = covers_.is_enabled() ? Covers::kCoverRequestIntervalMs : options_.give_up_ms;
    return asleep_ ? std::min(give_up_at_ - now, rest_ms) : kTickMs;
}

bool Streams::all_available() const {
    return std::ranges::all_of(options_.sets, [this](GroupId set) { return available(set); });
}

void Streams::read_for(GroupId set, Slot slot, const RecordQuery& query, Take take) {
    const Stream& stream = stream_of(set);
    stir();
    const std::uint64_t question = reads_.add(set, slot, query, std::move(take), now_);
    if (question != 0 && stream.is_attached) {
        ask(stream, question);
    }
}

void Streams::ask(const Stream& stream, std::uint64_t question) {
    wire::ReadRecords frame = reads_.frame_of(question);
    frame.loop = options_.loop;
    frame.attachment = stream.attachment;
    send_(FrameFromLoop{stream.leader, std::move(frame)});
}

// What was changed while it was away was told to nobody here.
void Streams::ask_all(const Stream& stream) {
    reads_.take_all_changed(stream.set);
    for (const std::uint64_t question : reads_.of(stream.set)) {
        ask(stream, question);
    }
}

}  // namespace causeway::node
