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
std::optional<Qos0CommandOrder::Key> client_of(CommandKind kind, ByteReader fields) {
    switch (kind) {
        case CommandKind::kOpen:
        case CommandKind::kBarrier:
            return Qos0CommandOrder::key_of(fields.string());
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
    return view.leaderless_sets.contains(set) && view.clock.mono_ms() - peer_channels.acked_at(set) >= kHeardMs;
}

}  // namespace

CommandAdmission::CommandAdmission(const Dependencies& uses, PeerChannels& peer_channels, ConfigurationProposer& config_proposer)
    : set_replica_(uses.set),
      node_view_(uses.view),
      replica_(uses.replica),
      qos0_order_(uses.qos0_order),
      cover_fence_(uses.cover_fence),
      publish_costs_(uses.costs),
      capturing_router_(uses.router),
      counters_(uses.counters),
      lane_last_ran_at_(uses.lane_last_ran_at),
      peer_channels_(peer_channels),
      config_proposer_(config_proposer),
      prefix_sampler_(node_view_.clock.mono_ms()) {}

// --- streams -----------------------------------------------------------------------------------

void refuse_attachment(const NodeView& view, const replica::Replica& replica, NodeId node,
                       wire::LoopId loop, wire::Attachment attachment) {
    wire::StreamRefused refused;
    refused.set = replica.group();
    refused.loop = loop;
    refused.attachment = attachment;
    refused.leader = replica.leader();
    view.send_to_gateway_loop(node, refused);
}

void CommandAdmission::on_frame(const NodeIncarnation& from, const wire::OpenStream& open) {
    if (cover_fence_.is_blocking_commands()) {
        refuse_attachment(node_view_, replica_, from.node, open.loop, open.attachment);
        return;
    }
    const std::uint64_t seq = set_replica_.await([this, from, open](const CommandResult& result) {
        if (result.code != ResultCode::kOk) {
            return;
        }
        const auto stream = static_cast<StreamId>(ByteReader(result.detail).varint());
        LoopAttachment& attached = last_attachment_by_loop_[{from.node, open.loop}];
        if (attached.newer_than(from, open.attachment)) {
            return;
        }
        attached = LoopAttachment{from, open.attachment, stream};
        // The applied side answers, so that what it sends afterwards comes afterwards.
        const replica::Route route{{from.node, open.loop}, open.attachment};
        node_view_.ports.apply(set_replica_.id(), replica::OpenRoute{route, stream});
        braked_since_last_attach_ = false;
    });
    std::string command;
    encode(CommandHeader{CommandKind::kHello, 0, seq},
           Hello{from.data_directory_id, from.boot_number, open.loop, open.attachment}, command);
    set_replica_.propose(command);
}

void CommandAdmission::on_frame(const NodeIncarnation& from, const wire::AttachStream& attach) {
    LoopAttachment& attached = last_attachment_by_loop_[{from.node, attach.loop}];
    if (attached.newer_than(from, attach.attachment)) {
        return;
    }
    attached = LoopAttachment{from, attach.attachment, attach.stream};
    // The welcome waits behind all that apply has to do, and would be void if the loop tried again.
    node_view_.send_to_gateway_loop(from.node,
                      wire::StreamNews{set_replica_.id(), attach.loop, attach.attachment, {}, {}});
    const replica::Route route{{from.node, attach.loop}, attach.attachment};
    node_view_.ports.apply(set_replica_.id(), replica::AttachRoute{route, attach.stream, attach.received});
    braked_since_last_attach_ = false;
}

void CommandAdmission::propose_commands(const NodeIncarnation& from, wire::Commands& commands) {
    if (spread_pause_.is_paused()) {
        commands_held_for_spread_.emplace_back(from, std::move(commands));
        return;
    }
    drop_attachments_if_stalled();
    const auto attached = last_attachment_by_loop_.find({from.node, commands.loop});
    if (attached == last_attachment_by_loop_.end() || attached->second.attachment != commands.attachment ||
        attached->second.command_channel != commands.stream) {
        ++counters_.stale_attachment_commands;
        if (attached == last_attachment_by_loop_.end()) {
            refuse_attachment(node_view_, replica_, from.node, commands.loop, commands.attachment);
        }
        return;
    }
    config_proposer_.propose_what_new_rules_need();
    ByteReader in(commands.frames);
    ByteReader unlogged(commands.unlogged);
    std::string_view command;
    const SetMs arrived = set_replica_.now();
    qos0_order_.begin_qos0_batch(commands.stream);
    while (next_frame(in, command) && !must_wait_for_handback(command)) {
        take_qos0_publishes(unlogged, command);
        take_command(command, commands.stream, arrived);
    }
    for (; cover_fence_.is_blocking_commands() && next_frame(unlogged, command); ++counters_.qos0_dropped_between_sets) {
        qos0_order_.take_frame_from_batch(command);
    }
    take_qos0_publishes(unlogged, {});
    qos0_order_.end_qos0_batch(commands.unlogged);
}

void CommandAdmission::add_unapplied_cost(std::uint64_t cost) {
    replica_.add_cost(cost);
    unapplied_cost_.add(cost);
}

void CommandAdmission::adjust_brake() {
    if (!publish_costs_.has_filters_with_many_subscribers()) {
        return;
    }
    if (replica_.waiting_bytes() == 0) {
        unapplied_cost_.on_all_proposed_up_to(replica_.raft().log().last());
    }
    unapplied_cost_.on_applied(replica_.applied());
    peer_channels_.announce_wide_filters(publish_costs_.wide_filters());
    // A loop that has met the brake starts slowly, so not even the first burst is large.
    if (!std::exchange(braked_since_last_attach_, true)) {
        peer_channels_.brake_if_apply_overloaded(true);
    }
    peer_channels_.brake_if_apply_overloaded(unapplied_cost_.exceeds_brake_threshold());
}

void CommandAdmission::update_spread_pause(std::optional<SpreadTurn> turn) {
    if (turn) {
        spread_pause_.set_spread_stage(*turn);
    }
    const MonoMs now_ms = node_view_.clock.mono_ms();
    if (spread_pause_.is_paused() && spread_pause_.try_end_pause(now_ms, peer_channels_.is_any_receiver_silent())) {
        for (auto& [from, commands] : std::exchange(commands_held_for_spread_, {})) {
            propose_commands(from, commands);
        }
    }
    if (node_view_.leaderless_sets.empty() && !cover_fence_.is_blocking_commands() && spread_pause_.try_begin_pause(now_ms)) {
        // Apply reports at once on a command with a number.
        const std::uint64_t seq = set_replica_.await([](const CommandResult&) {});
        std::string command;
        encode(CommandHeader{CommandKind::kSpread, 0, seq},
               SpreadOrder{SpreadOrder::Action::kClose}, command);
        set_replica_.propose(command);
    }
}

bool CommandAdmission::must_wait_for_handback(std::string_view command) {
    if (command.starts_with(static_cast<char>(CommandKind::kCover))) {
        ByteReader in(command);
        CommandHeader header;
        if (CoverOrder order; decode_header(in, header) && decode(in, order) &&
                              order.action == CoverOrder::Action::kReturn) {
            cover_fence_.await_handback_of_cover(order.set, order.number, node_view_.clock.mono_ms());
        }
    }
    return cover_fence_.is_blocking_commands();
}

// A frame from before may hold a publish that its loop has since given to the partner.
void CommandAdmission::drop_attachments() {
    std::map<std::pair<NodeId, wire::LoopId>, wire::Attachment> in_order;
    for (const auto& [loop, attached] : last_attachment_by_loop_) {
        in_order.emplace(loop, attached.attachment);
    }
    if (!CAUSEWAY_BUG(kWithdrawnBehindCopy)) {
        last_attachment_by_loop_.clear();
    }
    for (const auto& [loop, attachment] : in_order) {
        refuse_attachment(node_view_, replica_, loop.first, loop.second, attachment);
    }
}

// Its sockets may be read before that of the partner.
void CommandAdmission::drop_attachments_if_stalled() {
    constexpr MonoMs kStallMs = 2'000;
    const MonoMs now_ms = node_view_.clock.mono_ms();
    if (now_ms - std::exchange(lane_last_ran_at_, now_ms) >= kStallMs && node_view_.leader_by_set.size() > 1) {
        drop_attachments();
    }
}

void CommandAdmission::on_frame(const NodeIncarnation& from, wire::ReadRecords& read) {
    const auto attached = last_attachment_by_loop_.find({from.node, read.loop});
    if (attached == last_attachment_by_loop_.end()) {
        refuse_attachment(node_view_, replica_, from.node, read.loop, read.attachment);
        return;
    }
    if (attached->second.attachment == read.attachment) {
        const replica::Route route{{from.node, read.loop}, read.attachment};
        node_view_.ports.apply(set_replica_.id(),
                          replica::ReadRecords{route, read.question, std::move(read.query)});
    }
}

// --- commands ----------------------------------------------------------------------------------

void CommandAdmission::take_command(std::string_view command, StreamId stream, SetMs arrived) {
    ByteReader in(command);
    CommandHeader header;
    // A gateway speaks for its own stream only.
    if (!decode_header(in, header) || header.stream != stream) {
        return;
    }
    if (PublishRun run; header.kind == CommandKind::kRun && decode(in, run)) {
        add_run_to_entry(header, run, arrived);
        return;
    }
    ++counters_.commands;
    if (node_view_.disk_low && takes_space(header.kind, in)) {
        add_low_disk_refusal(header, in, replica_.open_entry(arrived));
    } else if (header.kind == CommandKind::kPublish) {
        add_publish_to_entry(command, in, arrived);
    } else if (CoverOrder order; header.kind == CommandKind::kCover && decode(in, order)) {
        if (order.action == CoverOrder::Action::kAsk &&
            is_leaderless(order.set, node_view_, peer_channels_)) {
            order.action = CoverOrder::Action::kBegin;
        }
        frame_in_place(replica_.open_entry(arrived),
                       [&](std::string& out) { encode(header, order, out); });
    } else if (header.kind == CommandKind::kCursor) {
        const std::string routed = run_rules_on_cursor_advance(command, router_with_captures(), date_of(set_replica_));
        config_proposer_.propose_declared_streams();
        append_frame(routed, replica_.open_entry(arrived));
    } else {
        if (prefix_sampler_.should_sample() && takes_space(header.kind, in)) {
            prefix_sampler_.tally_other_command();
        }
        const auto client = client_of(header.kind, in);
        append_frame(command,
                     client ? qos0_order_.open_entry(*client, arrived) : replica_.open_entry(arrived));
        for (const trace::Mark& mark : marks_of(header.kind, in)) {
            replica_.steps().add(mark);
        }
    }
}

// The publish goes into the entry together with what the rules make of it.
void CommandAdmission::add_publish_to_entry(std::string_view command, ByteReader after_header, SetMs arrived) {
    ++counters_.publishes;
    Publish publish;
    const bool sound = decode(after_header, publish);
    prefix_sampler_.count_publish(publish);
    rule_outputs_buffer_ = publish.outputs;  // a device's request, which its gateway has read
    std::uint64_t rule_version = 0;
    if (sound && is_for_rules(router_with_captures(), publish)) {
        rule_version = router_with_captures().route(publish, date_of(set_replica_), rule_outputs_buffer_);
        // Apply takes a version to mean that a rule reads the topic.
        if (is_marked(publish.body) && !router_with_captures().interested(publish.topic)) {
            rule_version = 0;
        }
        config_proposer_.propose_declared_streams();
    }
    std::string& entry = qos0_order_.open_entry(Qos0CommandOrder::key_of(publish.client_id), arrived);
    frame_in_place(entry, [&](std::string& out) {
        const bool has_more = rule_outputs_buffer_.size() != publish.outputs.size();
        append_routed_publish(command, has_more ? rule_outputs_buffer_ : std::string_view(), rule_version, out,
                              node_view_.followed_by_other_campus, holder_to_log(publish, rule_outputs_buffer_));
    });
    add_unapplied_cost(publish_costs_.cost_of(publish.topic, rule_outputs_buffer_));
    if (const auto mark = trace::mark_in(publish.body)) {
        replica_.steps().add(*mark);
    }
}

// No message of a run is traced. On a low disk each is refused by itself.
void CommandAdmission::add_run_to_entry(const CommandHeader& header, const PublishRun& run, SetMs arrived) {
    if (node_view_.disk_low) {
        std::string single;
        for (RunReader reader(header, run); reader.next(); single.clear()) {
            encode(reader.header(), reader.publish(), single);
            take_command(single, header.stream, arrived);
        }
        return;
    }
    RunRuleEvaluator parts(router_with_captures(), publish_costs_, header, run);
    while (!parts.done()) {
        const std::size_t count = parts.evaluate_next_subrun(date_of(set_replica_), rule_outputs_buffer_, &prefix_sampler_);
        if (count == 0) {
            break;
        }
        config_proposer_.propose_declared_streams();
        counters_.commands += count;
        counters_.publishes += count;
        frame_in_place(qos0_order_.open_entry(Qos0CommandOrder::key_of(run.client_id), arrived),
                       [&](std::string& out) { parts.append_subrun_command(out, node_view_.followed_by_other_campus); });
        add_unapplied_cost(parts.subrun_apply_cost());
    }
}

// The refusal is logged in the command's place (docs/decisions/0005).
void CommandAdmission::add_low_disk_refusal(const CommandHeader& header, ByteReader fields, std::string& entry) {
    ++counters_.refused_for_low_disk;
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
void CommandAdmission::take_qos0_publishes(ByteReader& unlogged, std::string_view next) {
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
        ++counters_.qos0_publishes;
        route_qos0_publish(command);
        unlogged = ahead;
    }
}

// What is owed to a queue or sink is logged, and subscribers do not wait for that. What is retained
// they get from the log, unless that has no room for it.
void CommandAdmission::route_qos0_publish(std::string_view command) {
    CommandHeader header;
    Publish publish;
    if (!decode_without_tags(command, header, publish)) {
        return;
    }
    const bool for_rules = is_for_rules(router_with_captures(), publish);
    if (ByteReader fields(command); (for_rules || publish.retain) &&
                                    !(decode_header(fields, header) && decode(fields, publish))) {
        return;
    }
    prefix_sampler_.count_publish(publish);
    rule_outputs_buffer_.clear();
    if (for_rules) {
        publish.rule_version = router_with_captures().route(publish, date_of(set_replica_), rule_outputs_buffer_);
        config_proposer_.propose_declared_streams();
    }
    const Qos0CommandOrder::Keys client{Qos0CommandOrder::key_of(publish.client_id), publish.epoch};
    // The log also decides about what is rejected, which so reaches no subscriber.
    publish.qos0.live = is_rejected(rule_outputs_buffer_) ||
                        (publish.retain && !node_view_.disk_low && !CAUSEWAY_BUG(kRetainBehindDelivery));
    if (!publish.qos0.live) {
        qos0_order_.defer_if_client_uncommitted(client, command);
    }
    if (rule_outputs_buffer_.empty() && !publish.retain) {
        return;
    }
    const auto mark = trace::mark_in(publish.body);
    if (node_view_.disk_low || is_rejected(rule_outputs_buffer_)) {
        node_view_.router.note_refused_qos0(publish.client_id, rule_outputs_buffer_, node_view_.clock.mono_ms());
    }
    if (node_view_.disk_low) {
        if (mark) {
            replica_.steps().refused(*mark, kDiskNearlyFull);
        }
        ++counters_.refused_for_low_disk;
        if (publish.qos0.live) {  // Only an entry gives its gateway the credit back.
            frame_in_place(qos0_order_.open_entry(client[0], set_replica_.now()), [](std::string& out) {
                encode(CommandHeader{}, Refused{ResultCode::kQuotaExceeded}, out);
            });
            qos0_order_.remove_logged_publish(command);
        }
        return;
    }
    const std::string holder = holder_to_log(publish, rule_outputs_buffer_);
    if (!holder.empty()) {
        publish.holder = holder;
    }
    publish.outputs = rule_outputs_buffer_;
    publish.outputs_only = true;
    publish.epoch = publish.qos0.live ? publish.epoch : 0;
    if (!publish.retain || !node_view_.followed_by_other_campus) {
        publish.username = {};
        publish.peer_host = {};
        publish.device = {};
    }
    frame_in_place(
        publish.qos0.live ? qos0_order_.open_entry(client[0], set_replica_.now()) : replica_.open_entry(set_replica_.now()),
        [&](std::string& out) { encode(CommandHeader{}, publish, out); });
    add_unapplied_cost(publish_costs_.cost_of(publish.qos0.live ? publish.topic : std::string_view(), rule_outputs_buffer_));
    if (publish.qos0.live) {
        qos0_order_.remove_logged_publish(command);
    }
    if (mark) {
        replica_.steps().add(*mark);
    }
}

bool CommandAdmission::propose_will_or_event(const state::SelfItem& item) {
    SelfPublish command;
    command.n = item.n;
    rule_outputs_buffer_.clear();
    command.rule_version = item.event.empty() ? route_self(router_with_captures(), item, date_of(set_replica_), rule_outputs_buffer_)
                                              : route_event(node_view_.router, item, set_replica_, rule_outputs_buffer_);
    if (is_original(item.event)) {
        capturing_router_.capture_if_redrive_releases(item.topic, rule_outputs_buffer_);
    }
    command.outputs = rule_outputs_buffer_;
    config_proposer_.propose_declared_streams();
    set_replica_.propose_own(command);
    replica_.add_cost(publish_costs_.cost_of({}, rule_outputs_buffer_));
    return command.rule_version != 0 || !item.event.empty();
}

}  // namespace causeway::node
