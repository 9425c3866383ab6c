// What the leader of a set does with commands before they become an entry: it admits the stream
// they come by, routes publishes through the rules, refuses what the disk has no room for, and adds
// commands of its own.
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

}  // namespace

// --- streams -----------------------------------------------------------------------------------

void SetReplica::refuse(const Sender& from, wire::LoopId loop, wire::Attachment attachment) {
    wire::StreamRefused refused;
    refused.set = id();
    refused.loop = loop;
    refused.attachment = attachment;
    refused.leader = replica_.leader();
    view_.answer_loop(from.node, refused);
}

void SetReplica::take(const Sender& from, const wire::OpenStream& open) {
    if (!serving_ || fence_.is_up()) {
        refuse(from, open.loop, open.attachment);
        return;
    }
    const std::uint64_t seq = next_seq_++;
    std::string command;
    encode(CommandHeader{CommandKind::kHello, 0, seq},
           Hello{from.uuid, from.boot, open.loop, open.attachment}, command);
    waiting_[seq] = [this, from, open](const CommandResult& result) {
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
        view_.ports.apply(id(), replica::OpenRoute{route, stream});
    };
    propose(command);
}

void SetReplica::take(const Sender& from, const wire::AttachStream& attach) {
    if (!serving_) {
        refuse(from, attach.loop, attach.attachment);
        return;
    }
    Attached& attached = attached_[{from.node, attach.loop}];
    if (attached.newer_than(from, attach.attachment)) {
        return;
    }
    attached = Attached{from.uuid, from.boot, attach.attachment, attach.stream};
    // The welcome waits behind all that apply has to do, and would be void if the loop tried again.
    view_.answer_loop(from.node, wire::StreamNews{id(), attach.loop, attach.attachment, {}, {}});
    const replica::Route route{{from.node, attach.loop}, attach.attachment};
    view_.ports.apply(id(), replica::AttachRoute{route, attach.stream, attach.received});
}

// What follows from an entry is proposed behind what the entry left for the rules: apply tells of
// that first. So a device's "online" comes behind what rules make of its last connection's will.
void SetReplica::take(const Sender& from, wire::Commands& commands) {
    if (serving_ && !in_order_.empty()) {
        in_order_.emplace_back(Behind{from, std::move(commands)});
        return;
    }
    perform(from, commands);
}

void SetReplica::perform(const Sender& from, wire::Commands& commands) {
    if (!serving_) {
        refuse(from, commands.loop, commands.attachment);
        return;
    }
    notice_stall();
    const auto attached = attached_.find({from.node, commands.loop});
    if (attached == attached_.end() || attached->second.attachment != commands.attachment ||
        attached->second.stream != commands.stream) {
        ++counters_.detached_commands;
        if (attached == attached_.end()) {
            refuse(from, commands.loop, commands.attachment);
        }
        return;
    }
    notice_new_rules();
    ByteReader in(commands.frames);
    ByteReader unlogged(commands.unlogged);
    std::string_view command;
    const SetMs arrived = now();
    order_.begin(commands.stream);
    while (next_frame(in, command) && !meets_fence(command)) {
        take_unlogged(unlogged, command);
        take_command(command, commands.stream, arrived);
    }
    for (; fence_.is_up() && next_frame(unlogged, command); ++counters_.unlogged_dropped) {
        order_.take_out(command);
    }
    take_unlogged(unlogged, {});
    order_.end(commands.unlogged);
}

bool SetReplica::meets_fence(std::string_view command) {
    if (command.starts_with(static_cast<char>(CommandKind::kCover))) {
        ByteReader in(command);
        CommandHeader header;
        if (CoverOrder order; decode_header(in, header) && decode(in, order) &&
                              order.action == CoverOrder::Action::kReturn) {
            fence_.hear(order.set, order.number, view_.clock.mono_ms());
        }
    }
    return fence_.is_up();
}

// A frame from before may hold a publish that its loop has since given to the partner.
void SetReplica::drop_attachments() {
    std::map<std::pair<NodeId, wire::LoopId>, wire::Attachment> in_order;
    for (const auto& [loop, attached] : attached_) {
        in_order.emplace(loop, attached.attachment);
    }
    if (!CAUSEWAY_BUG(kWithdrawnBehindCopy)) {
        attached_.clear();
    }
    for (const auto& [loop, attachment] : in_order) {
        refuse(Sender{loop.first}, loop.second, attachment);
    }
}

// Its sockets may be read before that of the partner.
void SetReplica::notice_stall() {
    constexpr MonoMs kStallMs = 2'000;
    const MonoMs now_ms = view_.clock.mono_ms();
    if (now_ms - std::exchange(awake_at_, now_ms) >= kStallMs && view_.leaders.size() > 1) {
        drop_attachments();
    }
}

void SetReplica::take(const Sender& from, wire::ReadRecords& read) {
    const auto attached = attached_.find({from.node, read.loop});
    if (!serving_ || attached == attached_.end()) {
        refuse(from, read.loop, read.attachment);
        return;
    }
    if (attached->second.attachment == read.attachment) {
        const replica::Route route{{from.node, read.loop}, read.attachment};
        view_.ports.apply(id(), replica::ReadRecords{route, read.question, std::move(read.query)});
    }
}

// --- commands ----------------------------------------------------------------------------------

void SetReplica::take_command(std::string_view command, StreamId stream, SetMs arrived) {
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
        if (order.action == CoverOrder::Action::kAsk && is_leaderless(order.set)) {
            order.action = CoverOrder::Action::kBegin;
        }
        frame_in_place(replica_.open_entry(arrived),
                       [&](std::string& out) { encode(header, order, out); });
    } else if (header.kind == CommandKind::kCursor) {
        const std::string routed = route_advance(command, router(), now());
        prepare_streams();
        append_frame(routed, replica_.open_entry(arrived));
    } else {
        const auto client = client_of(header.kind, in);
        append_frame(command,
                     client ? order_.open_entry(*client, arrived) : replica_.open_entry(arrived));
        for (const trace::Mark& mark : marks_of(header.kind, in)) {
            replica_.steps().add(mark);
        }
    }
}

// The publish goes into the entry together with what the rules make of it.
void SetReplica::add_publish(std::string_view command, ByteReader fields, SetMs arrived) {
    ++counters_.publishes;
    Publish publish;
    const bool sound = decode(fields, publish);
    outputs_ = publish.outputs;  // a device's request, which its gateway has read
    std::uint64_t rule_version = 0;
    if (sound && is_for_rules(router(), publish)) {
        rule_version = router().route(publish, now(), outputs_);
        prepare_streams();
    }
    std::string& entry = order_.open_entry(UnloggedOrder::key_of(publish.client_id), arrived);
    frame_in_place(entry, [&](std::string& out) {
        const bool has_more = outputs_.size() != publish.outputs.size();
        append_routed_publish(command, has_more ? outputs_ : std::string_view(), rule_version, out,
                              view_.logs_senders());
    });
    replica_.add_cost(costs_.of(publish.topic, outputs_));
    if (const auto mark = trace::mark_in(publish.body)) {
        replica_.steps().add(*mark);
    }
}

// No message of a run is traced. On a low disk each is refused by itself.
void SetReplica::add_run(const CommandHeader& header, const PublishRun& run, SetMs arrived) {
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
        const std::size_t count = parts.route_part(now(), outputs_);
        if (count == 0) {
            break;
        }
        prepare_streams();
        counters_.commands += count;
        counters_.publishes += count;
        frame_in_place(order_.open_entry(UnloggedOrder::key_of(run.client_id), arrived),
                       [&](std::string& out) { parts.append_part(out, view_.logs_senders()); });
        replica_.add_cost(parts.part_cost());
    }
}

// The refusal is logged in the command's place (docs/decisions/0005).
void SetReplica::add_refusal(const CommandHeader& header, ByteReader fields, std::string& entry) {
    ++counters_.refused_disk;
    for (const trace::Mark& mark : marks_of(header.kind, fields)) {
        replica_.steps().refused(mark, kDiskNearlyFull);
    }
    Refused refused{ResultCode::kQuotaExceeded};
    if (Publish publish; header.kind == CommandKind::kPublish && decode(fields, publish)) {
        refused.publisher = publisher_of(publish);
        refused.epoch = publish.epoch;
        refused.packet_id = publish.qos == 2 ? publish.packet_id : std::uint16_t{0};
        refused.mark = level() >= kLevelOfRefusalOrder ? mark_of(publish) : PublishMark{};
    }
    scratch_.clear();
    encode(header, refused, scratch_);
    append_frame(scratch_, entry);
}

// Those that a client sent before `next`, or all: what they retain must not undo what comes behind.
// Gateways of older versions give them no place: behind all.
void SetReplica::take_unlogged(ByteReader& unlogged, std::string_view next) {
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
void SetReplica::route_unlogged(std::string_view command) {
    ByteReader fields(command);
    CommandHeader header;
    Publish publish;
    if (!decode_header(fields, header) || !decode(fields, publish)) {
        return;
    }
    outputs_.clear();
    if (is_for_rules(router(), publish)) {
        publish.rule_version = router().route(publish, now(), outputs_);
        prepare_streams();
    }
    const UnloggedOrder::Keys client{UnloggedOrder::key_of(publish.client_id), publish.epoch};
    publish.live = publish.retain && !view_.disk_low && level() >= kLevelOfOneBroker &&
                   !CAUSEWAY_BUG(kRetainBehindDelivery);
    if (!publish.live) {
        order_.place(client, command);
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
        return;
    }
    publish.outputs = outputs_;
    publish.outputs_only = true;
    publish.epoch = publish.live ? publish.epoch : 0;
    if (!publish.retain || !view_.logs_senders()) {
        publish.username = {};
        publish.peer_host = {};
        publish.device = {};
    }
    frame_in_place(publish.live ? order_.open_entry(client[0], now()) : replica_.open_entry(now()),
                   [&](std::string& out) { encode(CommandHeader{}, publish, out); });
    replica_.add_cost(costs_.of(publish.live ? publish.topic : std::string_view(), outputs_));
    if (publish.live) {
        order_.was_logged(command);
    }
    if (mark) {
        replica_.steps().add(*mark);
    }
}

// --- the leader's own --------------------------------------------------------------------------

void SetReplica::propose(std::string_view command) {
    if (serving_) {
        append_frame(command, replica_.open_entry(now()));
    }
}

void SetReplica::propose_step() {
    if (!serving_ || step_under_way_) {
        return;
    }
    notice_new_rules();
    const bool quiet = sending_waits();
    step_under_way_ = true;
    step_at_ = 0;
    work_since_ = quiet ? work_since_ : 0;
    const std::uint64_t seq = next_seq_++;
    scratch_.clear();
    encode_step(seq, scratch_, quiet);
    waiting_[seq] = [this](const CommandResult&) { step_under_way_ = false; };
    propose(scratch_);
}

// Some items a turn: a new leader may find tens of thousands, and each may be evaluated by the
// rules. What is proposed brings the next turn. A will that no rule wants costs next to nothing, so
// thousands of them keep no command waiting beyond this turn.
void SetReplica::propose_in_order() {
    constexpr std::size_t kTurn = 8'192;
    constexpr std::size_t kEvaluated = 32;  // counts for so many
    std::size_t items = 0;
    while (serving_ && items < kTurn && !in_order_.empty()) {
        if (auto* behind = std::get_if<Behind>(&in_order_.front())) {
            perform(behind->from, behind->commands);
        } else if (const auto* sent = std::get_if<ItemsBehind>(&in_order_.front())) {
            propose_items(sent->from, sent->items);
        } else {
            items += propose_self(std::get<state::SelfItem>(in_order_.front())) ? kEvaluated : 1;
        }
        in_order_.pop_front();
    }
}

bool SetReplica::propose_self(const state::SelfItem& item) {
    SelfPublish command;
    command.n = item.n;
    outputs_.clear();
    command.rule_version = item.event.empty() ? route_self(item) : route_event(item);
    command.outputs = outputs_;
    prepare_streams();
    scratch_.clear();
    encode(CommandHeader{}, command, scratch_);
    propose(scratch_);
    replica_.add_cost(costs_.of({}, outputs_));
    return command.rule_version != 0 || !item.event.empty();
}

// The version of the rules that were asked; 0: none.
std::uint64_t SetReplica::route_event(const state::SelfItem& item) {
    if (keyed::is_recall(item.event)) {
        return view_.router.route_recall(item.event, now(), outputs_);
    }
    if (is_original(item.event)) {
        return view_.router.route_again(item.event, item.body, now(), outputs_);
    }
    Event event;
    if (!decode(item.event, event)) {
        return 0;  // of a newer version: nothing is made of it
    }
    event.at = item.at;
    event.client_id = item.client_id;
    event.topic = item.topic;
    event.body = item.body;
    return view_.router.route_event(event, now(), outputs_);
}

std::uint64_t SetReplica::route_self(const state::SelfItem& item) {
    Publish publish;
    publish.client_id = item.client_id;
    publish.topic = item.topic;
    publish.body = item.body;
    publish.qos = item.qos;
    publish.retain = item.retain;
    return router().interested(item.topic) ? router().route(publish, now(), outputs_) : 0;
}

void SetReplica::declare_dead(StreamId stream) {
    if (!serving_ || fence_.is_up()) {  // A will comes behind what its client has published.
        return;
    }
    ++counters_.gateways_down;
    scratch_.clear();
    encode_gateway_down(stream, scratch_);
    propose(scratch_);
}

void SetReplica::announce(const Announce& command) {
    if (!serving_ || level() < kLevelOfInsight || command.number <= announced_) {
        return;
    }
    announced_ = command.number;
    scratch_.clear();
    encode(CommandHeader{}, command, scratch_);
    propose(scratch_);
}

// Whoever is away may come back with an older program.
bool SetReplica::all_know(std::uint32_t level) const {
    const raft::Configuration& members = replica_.raft().configuration();
    const auto knows = [this, level](NodeId node) {
        const auto found = view_.levels.find(node);
        return node == view_.self || (found != view_.levels.end() && found->second >= level);
    };
    return std::all_of(members.voters.begin(), members.voters.end(), knows) &&
           std::all_of(members.learners.begin(), members.learners.end(), knows);
}

bool SetReplica::performs_alike(NodeId node) const {
    if (applied_limits_.level == 0 || node == view_.self) {
        return true;
    }
    const auto known = view_.levels.find(node);
    return known != view_.levels.end() && known->second >= applied_limits_.level;
}

// Without waiting for a tick: a rule sees every will of what is proposed after it became active.
void SetReplica::notice_new_rules() {
    prepare_streams();
    const StateLimits& limits = proposed_limits_ ? *proposed_limits_ : applied_limits_;
    if (limits.wills_skip_rules && router().reads_messages()) {
        propose_limits();
    }
}

// Rules may change between any two messages, so this is also asked after they have run, and
// before their outputs go into the entry.
void SetReplica::prepare_streams() {
    const std::uint64_t generation = view_.router.generation();
    if (generation == prepared_ || view_.level < kLevelOfStreaming) {
        return;
    }
    prepared_ = generation;
    if (view_.router.has_streams()) {
        const std::vector<std::string> commands = view_.router.declarations();
        capturing_.declare(commands);
        propose_limits();
        for (const std::string& command : commands) {
            propose(command);
        }
    }
}

void SetReplica::propose_limits() {
    StateLimits wanted = view_.limits;
    wanted.events = view_.router.events();
    wanted.level = std::max(applied_limits_.level, proposed_level_);
    const std::uint32_t in_force = CAUSEWAY_BUG(kRiseBeforeTheCluster) ? kLevel : view_.level;
    // A set does not wait for a replica that is away if it would go on evicting, or if rules make
    // records, as they do once the cluster has the level. No older program can come back by then.
    const bool needed = view_.level >= kLevelOfBackpressure ||
                        (view_.level >= kLevelOfStreaming && view_.router.has_streams());
    if (wanted.level < in_force && (needed || all_know(in_force))) {
        wanted.level = in_force;
    }
    wanted =
        limits_by_disk(wanted, proposed_limits_.value_or(applied_limits_), view_.disk, on_disk_);
    wanted.wills_skip_rules = wanted.level >= kLevelOfStorms && !router().reads_messages();
    wanted.disk_low = wanted.level >= kLevelOfBackpressure && view_.disk_low;
    reset_later_limits(wanted);
    if (wanted.level < kLevelOfStreaming) {
        wanted.streams_bytes_max = StateLimits{}.streams_bytes_max;
    } else if (view_.disk_low) {
        // Records from other sets are never refused, so the set counts as full and tells them.
        wanted.streams_bytes_max = 1;
    }
    if (view_.disk_low) {
        // Events and timers are not refused, and must not fill large outboxes from the reserve.
        wanted.outbox_bytes_max = std::min(wanted.outbox_bytes_max, StateLimits{}.outbox_bytes_max);
    }
    if (wanted == proposed_limits_.value_or(applied_limits_)) {
        return;
    }
    proposed_limits_ = wanted;
    proposed_level_ = wanted.level;
    scratch_.clear();
    encode(CommandHeader{}, wanted, scratch_);
    propose(scratch_);
}

void SetReplica::propose_queues() {
    if (!serving_) {
        return;
    }
    for (const QueueDeclaration& queue : view_.queues) {
        QueueDeclare command;
        command.queue = queue.name;
        command.messages_max = queue.messages_max;
        command.bytes_max = queue.bytes_max;
        command.visibility_timeout_s = queue.visibility_timeout_s;
        command.retention_s = queue.retention_s;
        command.receive_count_max = queue.receive_count_max;
        command.dead_letter = queue.dead_letter;
        scratch_.clear();
        encode(CommandHeader{}, command, scratch_);
        propose(scratch_);
    }
}

}  // namespace causeway::node
