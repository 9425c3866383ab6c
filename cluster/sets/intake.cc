#include "cluster/sets/intake.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/sets/advances.h"
#include "cluster/sets/runs.h"
#include "cluster/sets/set_replica.h"
#include "core/base/seeded_bug.h"
#include "core/keyed/model.h"
#include "core/message/command_parts.h"
#include "core/queue/command.h"
#include "core/queue/parking.h"
#include "core/shadow/model.h"
#include "core/streaming/command.h"
#include "core/streaming/cursor.h"

namespace causeway::node {
namespace {

bool takes_space(CommandKind kind, ByteReader in) {
    if (mq::Command command; kind == CommandKind::kQueue && decode(in, command)) {
        return mq::takes_space(command);
    }
    if (streaming::Command command; kind == CommandKind::kStreaming && decode(in, command)) {
        return streaming::takes_space(command);
    }
    if (streaming::cursor::Command command; kind == CommandKind::kCursor && decode(in, command)) {
        return streaming::cursor::takes_space(command);
    }
    if (shadow::Request request; kind == CommandKind::kShadow && decode(in, request)) {
        return shadow::takes_space(request);
    }
    return kind == CommandKind::kPublish || kind == CommandKind::kQueueSend ||
           kind == CommandKind::kRecordPut;
}

constexpr std::string_view kDiskNearlyFull = "the leader's disk is nearly full";

std::vector<trace::Mark> marks_of(CommandKind kind, ByteReader in) {
    std::vector<trace::Mark> marks;
    if (kind == CommandKind::kQueue) {
        replica::add_marks_of_sends(in.rest(), marks);
    } else if (Publish publish;
               kind == CommandKind::kPublish && decode(in, publish) && is_marked(publish.body)) {
        marks.push_back(trace::read_mark(publish.body));
    }
    return marks;
}

// A traced message is also told of the rules that are disabled.
bool is_for_rules(const Router& router, const Publish& publish) {
    return router.interested(publish.topic) || is_marked(publish.body);
}

// Of the commands besides a publish that must keep their place among their client's QoS 0. Each of
// them begins with the client's id or the session's epoch.
std::optional<UnloggedOrder::Key> client_of(CommandKind kind, ByteReader fields) {
    switch (kind) {
        case CommandKind::kOpen:
        case CommandKind::kBarrier:
            return UnloggedOrder::key_of(fields.string());
        case CommandKind::kSubscribe:
        case CommandKind::kUnsubscribe:
        case CommandKind::kClose:
            return fields.varint();
        default:
            return std::nullopt;
    }
}

// Rules know only dates.
DateMs date_of(SetReplica& set) { return set.time().date(set.now()); }

// The version of the rules that were asked; 0: none.
std::uint64_t route_event(Router& router, const state::SelfItem& item, SetReplica& set,
                          std::string& outputs) {
    const DateMs now = date_of(set);
    if (keyed::is_deferred_run(item.event)) {
        return router.route_recall(item.event, now, outputs);
    }
    if (is_original(item.event)) {
        return router.route_again(item.event, item.body, now, outputs);
    }
    Event event;
    if (!decode(item.event, event)) {
        return 0;  // of a newer version: nothing is made of it
    }
    event.at = set.time().calendar().date(item.at);
    event.client_id = item.client_id;
    event.topic = item.topic;
    event.body = item.body;
    return router.route_event(event, now, outputs);
}

std::uint64_t route_self(Router& router, const state::SelfItem& item, SetMs now,
                         std::string& outputs) {
    Publish publish;
    publish.client_id = item.client_id;
    publish.topic = item.topic;
    publish.body = item.body;
    publish.qos = item.qos;
    publish.retain = item.retain;
    return router.interested(item.topic) ? router.route(publish, now, outputs) : 0;
}

// The node's view may be a ping old when that set has already taken a cover back.
bool is_leaderless(GroupId set, const NodeView& view, const PeerChannels& peer_channels) {
    constexpr MonoMs kHeardMs = 1'000;
    return view.leaderless.contains(set) && view.clock.mono_ms() - peer_channels.acked_at(set) >= kHeardMs;
}

}  // namespace

Intake::Intake(const Dependencies& uses, PeerChannels& peer_channels, Declarations& declarations)
    : set_(uses.set),
      view_(uses.view),
      replica_(uses.replica),
      order_(uses.order),
      fence_(uses.fence),
      costs_(uses.costs),
      capturing_(uses.capturing),
      counters_(uses.counters),
      awake_at_(uses.awake_at),
      peer_channels_(peer_channels),
      declarations_(declarations),
      prefixes_(view_.clock.mono_ms()) {}

// --- streams -----------------------------------------------------------------------------------

void refuse_attachment(const NodeView& view, const replica::Replica& replica, NodeId node,
                       wire::LoopId loop, wire::Attachment attachment) {
    wire::StreamRefused refused;
    refused.set = replica.group();
    refused.loop = loop;
    refused.attachment = attachment;
    refused.leader = replica.leader();
    view.send_to_loop(node, refused);
}

void Intake::take(const Sender& from, const wire::OpenStream& open) {
    if (fence_.is_up()) {
        refuse_attachment(view_, replica_, from.node, open.loop, open.attachment);
        return;
    }
    const std::uint64_t seq = set_.await([this, from, open](const CommandResult& result) {
        if (result.code != ResultCode::kOk) {
            return;
        }
        const auto stream = static_cast<StreamId>(ByteReader(result.detail).varint());
        Attached& attached = attached_[{from.node, open.loop}];
        if (attached.newer_than(from, open.attachment)) {
            return;
        }
        attached = Attached{from.uuid, from.boot, open.attachment, stream};
        // The applied side answers, so that what it sends afterwards comes afterwards.
        const replica::Route route{{from.node, open.loop}, open.attachment};
        view_.ports.apply(set_.id(), replica::OpenRoute{route, stream});
        loops_were_braked_ = false;
    });
    std::string command;
    encode(CommandHeader{CommandKind::kHello, 0, seq},
           Hello{from.uuid, from.boot, open.loop, open.attachment}, command);
    set_.propose(command);
}

void Intake::take(const Sender& from, const wire::AttachStream& attach) {
    Attached& attached = attached_[{from.node, attach.loop}];
    if (attached.newer_than(from, attach.attachment)) {
        return;
    }
    attached = Attached{from.uuid, from.boot, attach.attachment, attach.stream};
    // The welcome waits behind all that apply has to do, and would be void if the loop tried again.
    view_.send_to_loop(from.node,
                      wire::StreamNews{set_.id(), attach.loop, attach.attachment, {}, {}});
    const replica::Route route{{from.node, attach.loop}, attach.attachment};
    view_.ports.apply(set_.id(), replica::AttachRoute{route, attach.stream, attach.received});
    loops_were_braked_ = false;
}

void Intake::propose_commands(const Sender& from, wire::Commands& commands) {
    if (spread_pause_.is_paused()) {
        paused_commands_.emplace_back(from, std::move(commands));
        return;
    }
    drop_attachments_if_stalled();
    const auto attached = attached_.find({from.node, commands.loop});
    if (attached == attached_.end() || attached->second.attachment != commands.attachment ||
        attached->second.stream != commands.stream) {
        ++counters_.detached_commands;
        if (attached == attached_.end()) {
            refuse_attachment(view_, replica_, from.node, commands.loop, commands.attachment);
        }
        return;
    }
    declarations_.propose_for_new_rules();
    ByteReader in(commands.frames);
    ByteReader unlogged(commands.unlogged);
    std::string_view command;
    const SetMs arrived = set_.now();
    order_.begin(commands.stream);
    while (next_frame(in, command) && !is_stopped_by_fence(command)) {
        take_unlogged(unlogged, command);
        take_command(command, commands.stream, arrived);
    }
    for (; fence_.is_up() && next_frame(unlogged, command); ++counters_.unlogged_dropped) {
        order_.remove_from_batch(command);
    }
    take_unlogged(unlogged, {});
    order_.end(commands.unlogged);
}

void Intake::add_cost(std::uint64_t cost) {
    replica_.add_cost(cost);
    unapplied_.add(cost);
}

void Intake::adjust_brake() {
    if (!costs_.has_wide_filters()) {
        return;
    }
    if (replica_.waiting_bytes() == 0) {
        unapplied_.on_proposed(replica_.raft().log().last());
    }
    unapplied_.on_applied(replica_.applied());
    // A loop that has met the brake starts slowly, so not even the first burst is large.
    if (!std::exchange(loops_were_braked_, true)) {
        peer_channels_.set_overloaded(true);
    }
    peer_channels_.set_overloaded(unapplied_.is_high());
}

void Intake::update_spread_pause(std::optional<SpreadTurn> turn) {
    if (turn) {
        spread_pause_.set_turn(*turn);
    }
    const MonoMs now_ms = view_.clock.mono_ms();
    if (spread_pause_.is_paused() && spread_pause_.try_end(now_ms, peer_channels_.is_any_receiver_silent())) {
        for (auto& [from, commands] : std::exchange(paused_commands_, {})) {
            propose_commands(from, commands);
        }
    }
    if (view_.leaderless.empty() && !fence_.is_up() && spread_pause_.try_begin(now_ms)) {
        // Apply reports at once on a command with a number.
        const std::uint64_t seq = set_.await([](const CommandResult&) {});
        std::string command;
        encode(CommandHeader{CommandKind::kSpread, 0, seq},
               SpreadOrder{SpreadOrder::Action::kClose}, command);
        set_.propose(command);
    }
}

bool Intake::is_stopped_by_fence(std::string_view command) {
    if (command.starts_with(static_cast<char>(CommandKind::kCover))) {
        ByteReader in(command);
        CommandHeader header;
        if (CoverOrder order; decode_header(in, header) && decode(in, order) &&
                              order.action == CoverOrder::Action::kReturn) {
            fence_.await_cover(order.set, order.number, view_.clock.mono_ms());
        }
    }
    return fence_.is_up();
}

// A frame from before may hold a publish that its loop has since given to the partner.
void Intake::drop_attachments() {
    std::map<std::pair<NodeId, wire::LoopId>, wire::Attachment> in_order;
    for (const auto& [loop, attached] : attached_) {
        in_order.emplace(loop, attached.attachment);
    }
    if (!CAUSEWAY_BUG(kWithdrawnBehindCopy)) {
        attached_.clear();
    }
    for (const auto& [loop, attachment] : in_order) {
        refuse_attachment(view_, replica_, loop.first, loop.second, attachment);
    }
}

// Its sockets may be read before that of the partner.
void Intake::drop_attachments_if_stalled() {
    constexpr MonoMs kStallMs = 2'000;
    const MonoMs now_ms = view_.clock.mono_ms();
    if (now_ms - std::exchange(awake_at_, now_ms) >= kStallMs && view_.leaders.size() > 1) {
        drop_attachments();
    }
}

void Intake::take(const Sender& from, wire::ReadRecords& read) {
    const auto attached = attached_.find({from.node, read.loop});
    if (attached == attached_.end()) {
        refuse_attachment(view_, replica_, from.node, read.loop, read.attachment);
        return;
    }
    if (attached->second.attachment == read.attachment) {
        const replica::Route route{{from.node, read.loop}, read.attachment};
        view_.ports.apply(set_.id(),
                          replica::ReadRecords{route, read.question, std::move(read.query)});
    }
}

// --- commands ----------------------------------------------------------------------------------

void Intake::take_command(std::string_view command, StreamId stream, SetMs arrived) {
    ByteReader in(command);
    CommandHeader header;
    // A gateway speaks for its own stream only.
    if (!decode_header(in, header) || header.stream != stream) {
        return;
    }
    if (PublishRun run; header.kind == CommandKind::kRun && decode(in, run)) {
        add_run(header, run, arrived);
        return;
    }
    ++counters_.commands;
    if (view_.disk_low && takes_space(header.kind, in)) {
        add_refusal(header, in, replica_.open_entry(arrived));
    } else if (header.kind == CommandKind::kPublish) {
        add_publish(command, in, arrived);
    } else if (CoverOrder order; header.kind == CommandKind::kCover && decode(in, order)) {
        if (order.action == CoverOrder::Action::kAsk &&
            is_leaderless(order.set, view_, peer_channels_)) {
            order.action = CoverOrder::Action::kBegin;
        }
        frame_in_place(replica_.open_entry(arrived),
                       [&](std::string& out) { encode(header, order, out); });
    } else if (header.kind == CommandKind::kCursor) {
        const std::string routed = route_advance(command, router(), date_of(set_));
        declarations_.propose_streams();
        append_frame(routed, replica_.open_entry(arrived));
    } else {
        if (prefixes_.should_sample() && takes_space(header.kind, in)) {
            prefixes_.tally_other_command();
        }
        const auto client = client_of(header.kind, in);
        append_frame(command,
                     client ? order_.open_entry(*client, arrived) : replica_.open_entry(arrived));
        for (const trace::Mark& mark : marks_of(header.kind, in)) {
            replica_.steps().add(mark);
        }
    }
}

// The publish goes into the entry together with what the rules make of it.
void Intake::add_publish(std::string_view command, ByteReader fields, SetMs arrived) {
    ++counters_.publishes;
    Publish publish;
    const bool sound = decode(fields, publish);
    prefixes_.count(publish);
    outputs_ = publish.outputs;  // a device's request, which its gateway has read
    std::uint64_t rule_version = 0;
    if (sound && is_for_rules(router(), publish)) {
        rule_version = router().route(publish, date_of(set_), outputs_);
        declarations_.propose_streams();
    }
    std::string& entry = order_.open_entry(UnloggedOrder::key_of(publish.client_id), arrived);
    frame_in_place(entry, [&](std::string& out) {
        const bool has_more = outputs_.size() != publish.outputs.size();
        append_routed_publish(command, has_more ? outputs_ : std::string_view(), rule_version, out,
                              view_.keeps_for_campus, holder_to_log(publish, outputs_));
    });
    add_cost(costs_.cost_of(publish.topic, outputs_));
    if (const auto mark = trace::mark_in(publish.body)) {
        replica_.steps().add(*mark);
    }
}

// No message of a run is traced. On a low disk each is refused by itself.
void Intake::add_run(const CommandHeader& header, const PublishRun& run, SetMs arrived) {
    if (view_.disk_low) {
        std::string single;
        for (RunReader reader(header, run); reader.next(); single.clear()) {
            encode(reader.header(), reader.publish(), single);
            take_command(single, header.stream, arrived);
        }
        return;
    }
    RunRouter parts(router(), costs_, header, run);
    while (!parts.done()) {
        const std::size_t count = parts.route_part(date_of(set_), outputs_, &prefixes_);
        if (count == 0) {
            break;
        }
        declarations_.propose_streams();
        counters_.commands += count;
        counters_.publishes += count;
        frame_in_place(order_.open_entry(UnloggedOrder::key_of(run.client_id), arrived),
                       [&](std::string& out) { parts.append_part(out, view_.keeps_for_campus); });
        add_cost(parts.part_cost());
    }
}

// The refusal is logged in the command's place (docs/decisions/0005).
void Intake::add_refusal(const CommandHeader& header, ByteReader fields, std::string& entry) {
    ++counters_.refused_disk;
    for (const trace::Mark& mark : marks_of(header.kind, fields)) {
        replica_.steps().refused(mark, kDiskNearlyFull);
    }
    Refused refused{ResultCode::kQuotaExceeded};
    if (Publish publish; header.kind == CommandKind::kPublish && decode(fields, publish)) {
        refused.publisher = publisher_of(publish);
        refused.epoch = publish.epoch;
        refused.packet_id = publish.qos == 2 ? publish.packet_id : std::uint16_t{0};
        refused.mark = mark_of(publish);
    }
    frame_in_place(entry, [&](std::string& out) { encode(header, refused, out); });
}

// Routes the QoS 0 publishes that were sent before `next`, or all, so that what they retain does
// not undo a later publish. Those of older gateways have no place, and go behind all commands.
void Intake::take_unlogged(ByteReader& unlogged, std::string_view next) {
    if (unlogged.at_end()) {
        return;
    }
    const std::uint64_t number = next.empty() ? 0 : number_of(next);
    const auto comes_before = [&](std::string_view publish) {
        const std::uint64_t place = number_of(publish);
        return place != 0 && place <= number;
    };
    ByteReader ahead = unlogged;
    std::string_view command;
    while (next_frame(ahead, command) && (next.empty() || comes_before(command))) {
        ++counters_.unlogged;
        route_unlogged(command);
        unlogged = ahead;
    }
}

// What is owed to a queue or sink is logged, and subscribers do not wait for that. What is retained
// they get from the log, unless that has no room for it.
void Intake::route_unlogged(std::string_view command) {
    CommandHeader header;
    Publish publish;
    if (!decode_without_tags(command, header, publish)) {
        return;
    }
    const bool for_rules = is_for_rules(router(), publish);
    if (ByteReader fields(command); (for_rules || publish.retain) &&
                                    !(decode_header(fields, header) && decode(fields, publish))) {
        return;
    }
    prefixes_.count(publish);
    outputs_.clear();
    if (for_rules) {
        publish.rule_version = router().route(publish, date_of(set_), outputs_);
        declarations_.propose_streams();
    }
    const UnloggedOrder::Keys client{UnloggedOrder::key_of(publish.client_id), publish.epoch};
    // The log also decides about what is rejected, which so reaches no subscriber.
    publish.qos0.live = is_rejected(outputs_) ||
                        (publish.retain && !view_.disk_low && !CAUSEWAY_BUG(kRetainBehindDelivery));
    if (!publish.qos0.live) {
        order_.place_publish(client, command);
    }
    if (outputs_.empty() && !publish.retain) {
        return;
    }
    const auto mark = trace::mark_in(publish.body);
    if (view_.disk_low) {
        if (mark) {
            replica_.steps().refused(*mark, kDiskNearlyFull);
        }
        ++counters_.refused_disk;
        if (publish.qos0.live) {  // Only an entry gives its gateway the credit back.
            frame_in_place(order_.open_entry(client[0], set_.now()), [](std::string& out) {
                encode(CommandHeader{}, Refused{ResultCode::kQuotaExceeded}, out);
            });
            order_.remove_logged_publish(command);
        }
        return;
    }
    const std::string holder = holder_to_log(publish, outputs_);
    if (!holder.empty()) {
        publish.holder = holder;
    }
    publish.outputs = outputs_;
    publish.outputs_only = true;
    publish.epoch = publish.qos0.live ? publish.epoch : 0;
    if (!publish.retain || !view_.keeps_for_campus) {
        publish.username = {};
        publish.peer_host = {};
        publish.device = {};
    }
    frame_in_place(
        publish.qos0.live ? order_.open_entry(client[0], set_.now()) : replica_.open_entry(set_.now()),
        [&](std::string& out) { encode(CommandHeader{}, publish, out); });
    add_cost(costs_.cost_of(publish.qos0.live ? publish.topic : std::string_view(), outputs_));
    if (publish.qos0.live) {
        order_.remove_logged_publish(command);
    }
    if (mark) {
        replica_.steps().add(*mark);
    }
}

bool Intake::propose_self_item(const state::SelfItem& item) {
    SelfPublish command;
    command.n = item.n;
    outputs_.clear();
    command.rule_version = item.event.empty() ? route_self(router(), item, date_of(set_), outputs_)
                                              : route_event(view_.router, item, set_, outputs_);
    if (is_original(item.event)) {
        capturing_.append_captures_of_redrive(item.topic, outputs_);
    }
    command.outputs = outputs_;
    declarations_.propose_streams();
    set_.propose_own(command);
    replica_.add_cost(costs_.cost_of({}, outputs_));
    return command.rule_version != 0 || !item.event.empty();
}

}  // namespace causeway::node
