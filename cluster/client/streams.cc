#include "cluster/client/streams.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/run.h"

namespace causeway::node {
namespace {

constexpr MonoMs kAckDelayMs = 20;
// Twice what the core takes at most to settle a command.
constexpr MonoMs kLaterMaxMs = 10'000;
// So many windows of OPENs keep the core busy until newcomers have sent theirs.
constexpr std::uint64_t kCrowdedWindows = 4;

// CLOSE, and CONNECT of a client that may still have another connection here: what was acknowledged
// to the session before counts only in front of them.
bool ends_ownership(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    return kind == CommandKind::kClose || kind == CommandKind::kOpen;
}

}  // namespace

Streams::Streams(const StreamsOptions& options, SubmitterEvents& events, Send send, MonoMs now)
    : options_(options),
      events_(events),
      send_(std::move(send)),
      now_(now),
      last_attachment_(options.boot << 32U) {
    for (const GroupId set : options_.sets) {
        add_stream(set, Pacer(options_.pacer));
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
    std::string kept = kept_bytes(command);
    if (!(crosses_ && joins_crossing(stream, slot, kept, tag)) &&
        !(tag.standby && covers_.divert(set, kept, tag, slot))) {
        enqueue(stream, {tag, std::move(kept), slot});
    }
    return tag.standby ? has_room(taker_of(set)) : has_room(stream);
}

void Streams::enqueue(Stream& stream, Pacer::Held&& one) {
    const bool paced = Pacer::paces(one.command);
    if (!stream.pacer.empty() && (paced || !CAUSEWAY_BUG(kPassesHeldSubscribe))) {
        if (auto before = stream.pacer.take_of(one.tag)) {
            add_paced(stream, std::move(*before));
        }
    }
    if (paced && stream.pacer.must_wait(now_)) {
        stream.pacer.hold(std::move(one));
        go_on(stream);
    } else if (paced) {
        add_paced(stream, std::move(one));
    } else {
        if (ends_ownership(one.command)) {
            send_acks(stream);
        }
        add(stream, std::move(one.command), one.tag, one.slot);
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
    if (!std::exchange(stream.listed, true)) {
        with_work_.push_back(&stream);
    }
}

void Streams::add(Stream& stream, std::string command, const CommandTag& tag, Slot slot) {
    note_work(stream);
    stream.commands.add(std::move(command), tag, slot);
}

void Streams::add_paced(Stream& stream, Pacer::Held held) {
    if (ends_ownership(held.command)) {
        send_acks(stream);
    }
    add(stream, std::move(held.command), held.tag, held.slot);
    stream.pacer.sent(now_);
}

void Streams::go_on(Stream& stream) {
    while (auto held = stream.pacer.next()) {
        add_paced(stream, std::move(*held));
    }
}

// What waits for a set without a leader must not keep out the clients of other sets.
Pacing Streams::pacing() const {
    Pacing all;
    Pacing reached;
    for (const auto& [set, stream] : streams_) {
        stream.pacer.add_to(all);
        if (stream.open) {
            stream.pacer.add_to(reached);
        }
    }
    all.crowded = reached.opens > kCrowdedWindows * reached.window;
    return all;
}

void Streams::end_pacing() {
    for (auto& [set, stream] : streams_) {
        stream.pacer.end();
        go_on(stream);
    }
}

bool Streams::withdraw(std::string_view key, const CommandTag& tag) {
    Stream& stream = stream_of(key);
    const auto is_it = [&tag](const Unnumbered& one) { return one.tag == tag; };
    if (stream.pacer.take_of(tag) || !crossing_.take_if(is_it).empty()) {
        return true;  // a connection has nothing else while its OPEN waits
    }
    const Unanswered::Waiting* found = stream.commands.find(tag);
    if (found == nullptr) {
        return false;  // its result was here
    }
    if (Pacer::paces(found->command)) {
        stream.pacer.withdrawn();
    }
    // QoS 0 that waits has its place by the numbers behind it.
    const bool never = stream.commands.withdraw(tag, stream.unlogged.has_unsent());
    go_on(stream);
    return never;
}

void Streams::acknowledge(std::string_view client_id, const AckRange& range, bool urgent) {
    Stream& stream = stream_of(client_id);
    note_work(stream);
    stream.acks.add(range, urgent);
    acks_since_ = acks_since_ == 0 ? now_ : acks_since_;
}

void Streams::send_acks(Stream& stream) {
    if (!stream.acks.empty()) {
        add(stream, stream.acks.take(), CommandTag{});
    }
}

bool Streams::submit_unlogged(std::string_view key, const Publish& publish) {
    Stream& stream = stream_of(key);
    if ((!stream.open && !stream.newborn) || covers_.is_away(stream.set)) {
        ++unlogged_dropped_;  // there is no leader (INV-qos0-unlogged)
        return true;
    }
    note_work(stream);
    if (!stream.pacer.empty() && !CAUSEWAY_BUG(kPassesHeldSubscribe)) {
        if (auto before = stream.pacer.take_of_epoch(publish.epoch)) {
            add_paced(stream, std::move(*before));
        }
    }
    stream.unlogged.add(publish, stream.commands.next());
    return has_room(stream);
}

bool Streams::has_room(GroupId set) const {
    const auto found = streams_.find(set);
    return found != streams_.end() && has_room(found->second);
}

bool Streams::window_open(const Stream& stream) const {
    return stream.commands.waiting().size() < options_.window_commands &&
           stream.commands.bytes() < options_.window_bytes && stream.unlogged.has_room();
}

std::size_t Streams::run_messages_max(GroupId set) const {
    const auto found = streams_.find(set);
    if (found == streams_.end() || found->second.level < kLevelOfRuns) {
        return 0;
    }
    const Stream& taker = covers_.wanted() ? streams_.at(taker_of(set)) : found->second;
    const std::size_t used = std::min(taker.commands.waiting().size(), options_.window_commands);
    return std::clamp<std::size_t>(options_.window_commands - used, 1, kRunMessagesMax);
}

bool Streams::has_room(const Stream& stream) const {
    const bool room = window_open(stream);
    // Whoever is told so waits for on_room(), even if room comes back before this turn ends.
    stream.blocked = stream.blocked || !room;
    return room;
}

void Streams::tell_room() {
    bool opened = false;
    for (auto& [set, stream] : streams_) {
        if (stream.blocked && window_open(stream)) {
            stream.blocked = false;
            opened = true;
        }
    }
    if (opened) {
        events_.on_room();
    }
}

bool Streams::available(GroupId set) const {
    const auto found = streams_.find(set);
    if (found == streams_.end() || covers_.is_away(set)) {
        return false;
    }
    const Stream& stream = found->second;
    return stream.open || (stream.id != 0 && now_ - stream.closed_at < options_.unavailable_ms);
}

void Streams::flush() {
    for (Stream* stream : with_work_) {
        if (stream->acks.is_urgent()) {
            send_acks(*stream);
        }
        flush(*stream);
        stream->listed = false;
    }
    with_work_.clear();
}

void Streams::flush(Stream& stream) {
    if (!stream.open) {
        return;
    }
    Unanswered& own = stream.commands;
    while (own.unsent() != 0 || stream.unlogged.has_unsent()) {
        wire::Commands commands;
        commands.set = stream.set;
        commands.loop = options_.loop;
        commands.attachment = stream.attachment;
        commands.stream = stream.id;
        own.encode_unsent(stream.id, options_.frame_bytes, commands.frames);
        commands.unlogged =
            stream.unlogged.take(own.next() - own.unsent(), own.unsent() == 0, now_);
        send_(FromLoop{stream.leader, std::move(commands)});
    }
}

// --- reaching a leader --------------------------------------------------------------------------

void Streams::take(std::vector<ToLoop>& messages, MonoMs now) {
    give_up_silent(now);
    for (ToLoop& message : messages) {
        std::visit([this](auto& what) { take(what); }, message);
    }
    if (crosses_) {
        go_on_crossing();
    }
    tell_room();
}

// Asks the leader; the answer is StreamOpened, Welcome or StreamRefused.
void Streams::reach(Stream& stream) {
    detach(stream);
    stream.tried_at = now_;
    if (!stream.leader || elsewhere_) {
        return;
    }
    if (stream.id == 0) {
        // The number of the first try names the stream, so that a second try opens no second one.
        if (stream.attachment == 0) {
            stream.attachment = ++last_attachment_;
        }
        send_(FromLoop{stream.leader,
                       wire::OpenStream{stream.set, options_.loop, stream.attachment}});
        return;
    }
    stream.attachment = ++last_attachment_;
    send_(FromLoop{stream.leader, wire::AttachStream{stream.set, options_.loop, stream.attachment,
                                                     stream.id, stream.received}});
}

void Streams::detach(Stream& stream) {
    stream.welcome_due = false;
    if (!stream.open) {
        return;
    }
    stir();
    stream.open = false;
    stream.closed_at = now_;
    stream.set_brake(false);
    // QoS 0 that was under way is gone; everything else is sent again.
    stream.unlogged = Uncredited(options_.window_bytes);
    stream.commands.send_again();
}

void Streams::take(const LeaderIs& leader) {
    const auto found = streams_.find(leader.set);
    if (found == streams_.end()) {
        LeaderIs& known = early_leaders_[leader.set];
        known = leader.term < known.term ? known : leader;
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

void Streams::take(const PeerReset& reset) {
    for (auto& [set, stream] : streams_) {
        if (stream.leader == reset.node) {
            reach(stream);
        }
    }
}

void Streams::take(const GatewayCount& count) {
    for (auto& [set, stream] : streams_) {
        stream.pacer.share_among(count.nodes);
    }
}

// The sets hear nothing of it, so the sessions are still attached when the other campus gets them,
// and no will fires.
void Streams::take(const Elsewhere& told) {
    const bool served = !std::exchange(elsewhere_, told.reference);
    for (auto& [set, stream] : streams_) {
        if (served && elsewhere_) {
            lose(stream);
        } else if (!served && !elsewhere_) {
            reach(stream);
        }
    }
}

Streams::Stream* Streams::find(GroupId set, wire::Attachment attachment) {
    const auto found = streams_.find(set);
    return found == streams_.end() || found->second.attachment != attachment ? nullptr
                                                                             : &found->second;
}

void Streams::take(const wire::StreamOpened& opened) {
    Stream* stream = find(opened.set, opened.attachment);
    if (stream == nullptr || stream->id != 0) {
        return;
    }
    stream->id = opened.stream;
    stream->received = opened.index;
    follow_opened(*stream, opened);
    stream->open = true;
    stream->heard_at = now_;
    flush(*stream);
    ask_all(*stream);
}

void Streams::take(const wire::Welcome& welcome) {
    Stream* stream = find(welcome.set, welcome.attachment);
    if (stream == nullptr || stream->id == 0 || stream->open) {
        return;
    }
    stream->open = true;
    stream->heard_at = now_;
    stream->newborn = false;
    stream->welcomed_at = welcome.applied;
    // Those it has applied are not sent again; their results follow.
    stream->commands.send_again(welcome.applied);
    flush(*stream);
    ask_all(*stream);
}

void Streams::take(const wire::StreamRefused& refused) {
    Stream* stream = find(refused.set, refused.attachment);
    if (stream == nullptr) {
        return;
    }
    if (refused.reason == wire::StreamRefused::Reason::kNotLeader) {
        detach(*stream);  // and again when somebody is known to lead, or a little later
        // A child serves within moments.
        stream->tried_at = stream->newborn ? now_ - options_.retry_ms : stream->tried_at;
        return;
    }
    lose(*stream);
}

// --- results -----------------------------------------------------------------------------------

void Streams::take(const LocalNews& news) {
    take_news(news.set, news.attachment, news.upto, news.outputs.get());
}

void Streams::take(const wire::StreamNews& news) {
    unlogged_dropped_ += news.unlogged_dropped;
    take_news(news.set, news.attachment, news.upto, &news.outputs);
}

void Streams::take_news(GroupId set, wire::Attachment attachment, Index upto,
                        const StreamOutputs* outputs) {
    Stream* stream = find(set, attachment);
    // News up to no entry confirms an attach.
    if (stream == nullptr || (!stream->open && upto)) {
        return;
    }
    stream->heard_at = now_;
    if (!stream->open) {
        stream->welcome_due = true;
        return;
    }
    stream->received = std::max(stream->received, upto);
    if (outputs == nullptr) {
        return;
    }
    stream->level = std::max(stream->level, outputs->level);
    if (outputs->brake != Brake::kUnchanged) {
        stream->set_brake(outputs->brake == Brake::kShut);
    }
    stream->unlogged.credit(outputs->unlogged_bytes_done, now_);
    // The next attach asks only for what follows these outputs, so all of them are taken first.
    bool in_step = true;
    for (const CommandResult& result : outputs->results) {
        // A split sends all again.
        if (stream->open && (result.code != ResultCode::kResync || !outputs->child)) {
            in_step = answer(*stream, result) && in_step;
        }
    }
    if (outputs->child && stream->id != 0 && !(in_step && stream->open)) {
        lose(*stream);  // nobody knows what was performed before the split
    }
    if (stream->id == 0) {
        return;
    }
    for (const Settled& settled : outputs->settled) {
        settle(*stream, settled);
    }
    if (!outputs->deliveries.empty() || !outputs->takeovers.empty()) {
        events_.on_outputs(*outputs);
    }
    if (outputs->dead) {
        lose(*stream);
    } else if (outputs->child && stream->open) {
        take_split(*stream, outputs->child);
    } else if (!in_step && stream->open) {
        reach(*stream);
    }
}

bool Streams::answer(Stream& stream, const CommandResult& result) {
    if (result.seq < stream.commands.first() || stream.commands.waiting().empty()) {
        return true;  // answered before
    }
    if (result.code == ResultCode::kDead) {
        lose(stream);
        return true;
    }
    if (result.seq != stream.commands.first() || result.code == ResultCode::kResync) {
        return false;
    }
    if (covers_.on_result(stream, result.code) || stream.commands.pop_withdrawn(result)) {
        return true;
    }
    const CommandTag tag = stream.commands.waiting().front().tag;
    const bool unknown = tag.sent_before && result.code == ResultCode::kQuotaExceeded;
    const ResultCode code = unknown ? ResultCode::kDuplicate : result.code;  // promise 8
    if (stream.commands.waiting().front().packet_id != 0) {
        packet_ids_.clear();
        stream.commands.pop_range(range_of(result), packet_ids_);
        events_.on_result(tag, code, packet_ids_);
        return true;
    }
    const Unanswered::Waiting waiting = stream.commands.pop();
    if (Pacer::paces(waiting.command)) {
        stream.pacer.answered(now_);
        go_on(stream);
    }
    const auto kind = static_cast<CommandKind>(waiting.command.front());
    if (kind == CommandKind::kCover) {
        covers_.on_answer(stream, waiting.command, result, now_);
    } else if (result.code == ResultCode::kLater) {
        stream.later[result.seq] = {waiting.tag, now_, waiting.slot};
        // Of those only an OPEN can be withdrawn, and has kRefused in its place then.
        if (kind == CommandKind::kOpen || kind == CommandKind::kRefused) {
            events_.on_result(waiting.tag, result.code, result.detail);
        }
    } else if (tag.generation != 0) {
        events_.on_result(tag, code, result.detail);
    }
    return true;
}

void Streams::settle(Stream& stream, const Settled& settled) {
    if (const auto found = stream.later.extract(settled.seq);
        found && found.mapped().tag.generation != 0) {
        events_.on_result(found.mapped().tag, ResultCode::kOk, settled.detail);
    }
}

// Everything of the stream is over; another is opened.
void Streams::lose(Stream& stream) {
    ++streams_lost_;
    detach(stream);
    stream.begin_anew(now_, options_.window_bytes);
    for (Unnumbered& one :
         crossing_.take_if([&](const auto& it) { return it.set == stream.set; })) {
        stream.commands.add(std::move(one));
    }
    const Unanswered lost = std::exchange(stream.commands, {});
    const auto later = std::exchange(stream.later, {});
    const std::vector<Pacer::Held> held = stream.pacer.clear();
    covers_.on_lost(stream);
    // The sessions at home there first: what others owed to this set is theirs to end.
    events_.on_home_lost(stream.set);
    lost.tell_lost(events_);
    for (const Pacer::Held& one : held) {
        tell_lost(events_, one.tag, false);
    }
    for (const auto& [number, unsettled] : later) {
        tell_lost(events_, unsettled.tag, true);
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
    MonoMs heard_at = now;
    for (auto& [set, stream] : streams_) {
        const MonoMs last_word = std::max(stream.heard_at, covers_.confirmed_at(set));
        if (stream.id != 0 && (stalled || now - last_word >= options_.give_up_ms)) {
            lose(stream);
        }
        heard_at = stream.id != 0 ? std::min(heard_at, last_word) : heard_at;
    }
    give_up_at_ = heard_at + options_.give_up_ms;
}

MonoMs Streams::on_tick(MonoMs now) {
    asleep_ = false;
    give_up_silent(now);
    if (covers_.wanted()) {
        covers_.on_tick(now);
    }
    const bool acks_due = acks_since_ != 0 && now - acks_since_ >= kAckDelayMs;
    for (auto& [set, stream] : streams_) {
        if (acks_due) {
            send_acks(stream);
        }
        follow_told_layout(stream);
        if (!stream.open && !stream.welcome_due && stream.leader &&
            now - stream.tried_at >= options_.retry_ms) {
            reach(stream);
        }
        // The client that asked is gone, or it would have been settled. Its connection counts until
        // every command has an end.
        while (!stream.later.empty() && now - stream.later.begin()->second.since > kLaterMaxMs) {
            const auto unsettled = stream.later.extract(stream.later.begin());
            tell_lost(events_, unsettled.mapped().tag, true);
        }
        flush(stream);
    }
    if (acks_due) {
        acks_since_ = 0;
    }
    if (crosses_) {
        go_on_crossing();
    }
    reads_.on_tick(now);
    tell_room();
    const auto rests = [](const auto& item) {
        const Stream& stream = item.second;
        return stream.open && !stream.blocked && stream.commands.waiting().empty() &&
               stream.later.empty() && !stream.unlogged.has_unsent();
    };
    asleep_ =
        acks_since_ == 0 && !crosses_ && reads_.empty() && std::ranges::all_of(streams_, rests);
    const MonoMs rest_ms = covers_.wanted() ? Covers::kAskEveryMs : options_.give_up_ms;
    return asleep_ ? std::min(give_up_at_ - now, rest_ms) : kTickMs;
}

bool Streams::all_available() const {
    return std::ranges::all_of(options_.sets, [this](GroupId set) { return available(set); });
}

}  // namespace causeway::node
