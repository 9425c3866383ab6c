#include "core/state/machine.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/command_parts.h"
#include "core/state/campus_follower.h"
#include "core/state/erasing.h"
#include "core/state/machine_parts.h"
#include "core/state/set_clock.h"
#include "core/state/table/item.h"
#include "core/state/table/outboxes.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// A gateway that has kept its subscriptions is woken for the commands that wait for a sub-device.
ResultCode change_sub_devices(const Context& context, SessionParts& sessions, ShadowService& shadows,
                              const SubDeviceChanges& command, StreamId stream) {
    if (context.below_level_22()) {
        return ResultCode::kInvalid;
    }
    Session* session = sessions.table.find_by_connection(command.epoch, stream);
    if (session == nullptr) {
        return ResultCode::kStale;
    }
    for (const std::string_view device : sessions.lifecycle.sub_devices().apply(*session, command)) {
        std::string request;
        encode(shadow::Request{shadow::Sender::kSet, device, {}, shadow::Take{shadow::Take::kNone}},
               request);
        shadows.apply_or_forward_request(device, request);
    }
    return ResultCode::kOk;
}

}  // namespace

Machine::Machine(Kv& kv)
    : parts_(std::make_unique<Parts>(kv)), standby_(std::make_unique<CampusFollower>(kv, parts_)) {}
Machine::~Machine() = default;

Result<> Machine::load() {
    parts_->applied_index = parts_->context.kv.applied();
    if (!standby_->load() || !(standby_->is_replacing_table() || parts_->load())) {
        return fail(
            "a record of the state is damaged: refill this node from its peers or a backup");
    }
    return {};
}

bool Machine::Parts::load() {
    std::string record;
    if (context.kv.get(key_of(Table::kMeta), record) && !decode(record, context.meta)) {
        return false;
    }
    const bool placed = context.layout.load(context.kv) && splitting.load() && spreading.load() &&
                        load_session_grace_after_promotion();
    retained.load();
    return placed && context.ledger.load() && command_channels.load() && queues.load() &&
           work_list.load() && peer_channels.load() && announced_filters.load() && publisher_fences.load() &&
           sessions.load() && device_records.load() && refused_publishes.load() && queue_service.load() &&
           keyed_state.load() && stream_service.load() && shadows.load() && shortages.load();
}

// A table that is replaced has rows where earlier ones were dropped, and appends where they were
// erased. The Kv allows both only behind a commit.
void Machine::apply(Index index, const SharedBytes& entry, Outputs& out) {
    if (standby_->status().standby) {
        commit();
    }
    standby_->apply(index, entry, out);
}

void Machine::Parts::apply_parent_entry_in_mirror(const SharedBytes& entry, Outputs& out) {
    ByteReader frames(entry.view());
    EntryHead head;
    const bool sound = decode(frames, head);
    for (std::string_view command; sound && next_frame(frames, command);) {
        ByteReader in(command);
        CommandHeader header;
        if (Follow next; decode_header(in, header) && header.kind == CommandKind::kFollow &&
                         decode(in, next) && splitting.try_advance_mirror_to(next.index)) {
            Outputs of_parent;
            of_parent.meter = out.meter;
            apply(next.entry.empty() ? SharedBytes{} : entry.slice_of(next.entry), of_parent);
        }
        if (header.stream == 0 && header.seq != 0) {
            out.leader.push_back({header.seq, ResultCode::kOk, {}});
        }
    }
}

void Machine::Parts::apply(const SharedBytes& entry, Outputs& out) {
    ByteReader in(entry.view());
    if (in.at_end()) {
        publisher_fences.new_leader();  // or a change of the configuration, which does no harm
        return;
    }
    context.begin_entry(entry, out);
    context.repeated = false;
    if (EntryHead head; decode(in, head)) {
        context.meta.time = std::max(context.meta.time, head.time);
        if (head.time != 0) {
            stream_service.begin_entry();
        }
        std::string_view command;
        while (next_frame(in, command)) {
            apply_command(command);
        }
        sessions.lifecycle.end_entry();
        do {
            queue_service.end_entry();
            keyed_state.end_entry();
            shadows.end_entry();
            stream_service.end_entry();
            sessions.shared_subscriptions.end_entry();
            sessions.inbox_overflow.end_entry();
            shortages.end_entry();
        } while (splitting.divide_if_requested(applied_index));
        spreading.end_entry();
    }
    for (StreamOutputs& stream : out.streams) {
        stream.time = context.now();
        stream.level = context.below_level_12() ? 0 : context.meta.limits.level;
    }
    context.out = nullptr;
    context.entry = nullptr;
    context.logged = false;
}

void Machine::Parts::apply_command(std::string_view command) {
    ByteReader in(command);
    CommandHeader header;
    if (!decode_header(in, header)) {
        return;
    }
    if (header.stream == 0) {
        CommandResult result = dispatch_command(header, in);
        result.seq = header.seq;
        if (header.seq != 0) {
            context.out->leader.push_back(std::move(result));
        }
        return;
    }
    if (header.kind == CommandKind::kRun && !context.below_level_12() &&
        apply_publish_batch(header, in)) {
        return;
    }
    Stream* stream = command_channels.find(header.stream);
    const ResultCode admitted =
        stream == nullptr ? ResultCode::kDead : command_channels.admit(*stream, header.seq);
    CommandResult result;
    if (admitted == ResultCode::kOk) {
        std::uint64_t refused_publisher = 0;
        result = apply_keeping_refusal_order(header, in, *stream, refused_publisher);
        // The command itself may have moved or removed the records of streams.
        stream = command_channels.find(header.stream);
        if (stream != nullptr) {
            command_channels.applied(
                *stream, header.seq,
                result_code_kept_for_retries(context, header.kind, result.code), refused_publisher);
        }
    } else if (admitted == ResultCode::kDuplicate) {
        result.code = Streams::earlier_result(*stream, header.seq);
        if (CAUSEWAY_BUG(kCommandBehindSplit) && header.seq + kSplitLeap / 2 < stream->applied) {
            dispatch_command(header, in);
        }
    } else {
        result.code = admitted;
    }
    if (encoded_refusals_of_entry) {
        note_if_command_refused(header, admitted == ResultCode::kOk, result.code, result.detail);
    }
    result.seq = header.seq;
    std::vector<CommandResult>& results = context.out->stream(header.stream).results;
    if (results.size() == results.capacity()) {
        results.reserve(4 * results.size());  // An entry has mostly one command, or many.
    }
    results.push_back(std::move(result));
}

CommandResult Machine::Parts::dispatch_command(const CommandHeader& header, ByteReader& in) {
    CommandResult result;
    switch (header.kind) {
        case CommandKind::kHello:
            result.code = decode_and_apply<Hello>(in, [&](const Hello& command) {
                return open_command_channel(command, result.detail);
            });
            break;
        case CommandKind::kGatewayDown: {
            GatewayDown down;
            if (decode(in, down) && command_channels.declare_dead(down.stream)) {
                on_gateway_down(down.stream);
            }
            break;
        }
        case CommandKind::kPublish:
            result.code = decode_and_apply<Publish>(in, [&](const Publish& command) {
                return apply_logged_part_of_qos0_publish(command, header.stream);
            });
            break;
        case CommandKind::kSelfPublish:
            result.code = decode_and_apply<SelfPublish>(
                in, [&](const SelfPublish& command) { return publisher.self_publish(command); });
            break;
        case CommandKind::kAnnounce:
            result.code = decode_and_apply<Announce>(
                in, [&](const Announce& command) { return publisher.announce(command); });
            break;
        case CommandKind::kStep: {
            LeaderStep asked;
            step(decode(in, asked) && asked.quiet);
            // A detail tells the leader that it need not hurry with the next step.
            const bool can_wait = work_list.has_quiet() && work_list.sending().empty() &&
                                  work_list.front_quiet().kind == WorkItem::Kind::kLeave &&
                                  !queue_service.has_due_work() && !keyed_state.has_work() &&
 !splitting.has_work() && !split_observer.has_work() && !spreading.has_work();
            result.detail.assign(can_wait ? 1 : 0, '\1');
            break;
        }
        case CommandKind::kRefused:
            result.code = decode_and_apply<Refused>(in, [&](const Refused& command) {
                return publisher.refuse(command, header.stream);
            });
            break;
        case CommandKind::kSetLimits:
            result.code = decode_and_apply<StateLimits>(
                in, [&](const StateLimits& limits) { return set_limits(limits); });
            break;
        case CommandKind::kClock:
            result.code = set_clock(context, sessions.lifecycle, stream_service, header, in);
            break;
        case CommandKind::kRecordPut:
        case CommandKind::kRecordDelete:
        case CommandKind::kForget:
        case CommandKind::kQuota:
        case CommandKind::kSeen:
        case CommandKind::kErase:
        case CommandKind::kShadow:
            result.code = apply_rule_state_command(header, in, result.detail);
            break;
        case CommandKind::kQueue:
        case CommandKind::kQueueDeclare:
        case CommandKind::kQueueSend:
        case CommandKind::kQueueReceive:
        case CommandKind::kQueueAck:
        case CommandKind::kOutboxDone:
            result.code = apply_queue_command(header, in, result.detail);
            break;
        case CommandKind::kStreaming:
        case CommandKind::kConsumerGroup:
        case CommandKind::kCursor:
            result.code = stream_service.apply(
                header.kind, in, std::bind_front(&Publisher::publish_effect, &publisher),
                result.detail);
            break;
        case CommandKind::kSetLayout:
        case CommandKind::kPeerItems:
        case CommandKind::kPeerAcked:
        case CommandKind::kSplit:
        case CommandKind::kCrossed:
        case CommandKind::kCover:
        case CommandKind::kSpread:
            result.code = apply_peer_command(header, in, result.detail);
            break;
        default:
            result.code = apply_session_command(header, in, result.detail);
            break;
    }
    publish_pending_wills();
    return result;
}

// An item of another set may have raised the level since the leader proposed these.
ResultCode Machine::Parts::set_limits(const StateLimits& limits) {
    const bool was_below_3 = context.below_level_3();
    const bool was_below_12 = context.below_level_12();
    const bool was_below_22 = context.below_level_22();
    context.meta.limits = limits;
    stream_service.on_limits_changed(was_below_22);
    if (context.below_level_21()) {
        // The row has no place for these, and memory must agree with it.
        context.meta.first_owned_epoch = 0;
        context.meta.losses = {};
    } else if (context.meta.first_owned_epoch == 0) {
        context.meta.first_owned_epoch = context.meta.next_epoch;
    }
    if (was_below_12 && !context.below_level_12() &&
        sessions.subscription_groups.after({}) != nullptr) {
        peer_item_receiver.fit();  // shared subscriptions reach all sets from now on, and know what waits
    }
    if (was_below_22 && !context.below_level_22()) {
        peer_item_receiver.fit();  // offline sessions form audiences, and backlogs are handed out
    }
    if (!was_below_3 || !context.below_level_3()) {
        queue_service.upgrade_legacy_queues();
    }
    sessions.offline_sessions.on_limits_changed();
    return ResultCode::kOk;
}

// With the command that ended the connection: whoever is told of its end comes behind the will.
void Machine::Parts::publish_pending_wills() {
    if (!sessions.wills.has_fired_wills()) {
        return;
    }
    for (std::string& will : sessions.wills.take_fired_wills()) {
        publisher.publish_will(std::move(will));
    }
}

ResultCode Machine::Parts::apply_session_command(const CommandHeader& header, ByteReader& in,
                                           std::string& detail) {
    const StreamId stream = header.stream;
    switch (header.kind) {
        case CommandKind::kOpen:
            return decode_and_apply<Open>(
                in, [&](const Open& c) { return apply_open(c, header, detail); });
        case CommandKind::kClose:
            return decode_and_apply<Close>(
                in, [&](const Close& c) { return sessions.lifecycle.close(c, stream); });
        case CommandKind::kSubscribe:
            return decode_and_apply<Subscribe>(
                in, [&](const Subscribe& c) { return apply_subscribe(c, header, detail); });
        case CommandKind::kNextPage:
        case CommandKind::kReread:
            return apply_delivery_pacing_command(header, in, detail);
        case CommandKind::kBarrier:
            return decode_and_apply<Barrier>(in, [&](const Barrier& c) {
                return sessions.deferred_replies.apply_barrier(c, header);
            });
        case CommandKind::kUnsubscribe:
            return decode_and_apply<Unsubscribe>(in, [&](const Unsubscribe& c) {
                return sessions.subscriptions.unsubscribe(c, stream, detail);
            });
        case CommandKind::kAck:
            return decode_and_apply<Ack>(in, [&](const Ack& c) {
                sessions.shared_subscriptions.reassign_messages_denied_to_client(c, stream);
                return sessions.inboxes.acknowledge(c, stream);
            });
        case CommandKind::kReadable:
            return decode_and_apply<Readable>(
                in, [&](const Readable& c) { return sessions.lifecycle.set_readable(c, stream); });
        case CommandKind::kSubDevices:
            return decode_and_apply<SubDeviceChanges>(in, [&](const SubDeviceChanges& c) {
                return change_sub_devices(context, sessions, shadows, c, stream);
            });
        case CommandKind::kReceived:
            return decode_and_apply<Received>(
                in, [&](const Received& c) { return sessions.inboxes.apply_pubrec(c, stream); });
        case CommandKind::kRelease:
            return decode_and_apply<Release>(in, [&](const Release& c) {
                return sessions.incoming_qos2_ids.apply_pubrel(c, stream);
            });
        case CommandKind::kSteer:
            return decode_and_apply<session_admin::Command>(
                in,
                [&](const session_admin::Command& c) { return admin_commands.apply(c, detail); });
        default:
            return ResultCode::kInvalid;
    }
}

ResultCode Machine::Parts::apply_open(const Open& command, const CommandHeader& header,
                                std::string& detail) {
    const ResultCode code = sessions.lifecycle.open(command, header.stream, detail);
    publish_pending_wills();
    if (code != ResultCode::kOk) {
        return code;
    }
    retained_replays.start_next_page(*sessions.table.find_by_client_id(command.client_id));
    return sessions.deferred_replies.defer_until_wills_applied(command, header, detail);
}

// Retained messages of the usual subscription come with its own entry.
ResultCode Machine::Parts::apply_subscribe(const Subscribe& command, const CommandHeader& header,
                                     std::string& detail) {
    const bool idle = work_list.empty();
    const ResultCode code = sessions.subscriptions.subscribe(command, header, detail);
    std::uint32_t left = kStepBudget;
    for (WorkItem& replay : sessions.subscriptions.take_requested_retained_replays()) {
        left -= std::min(left, retained_replays.continue_replay(std::move(replay), left));
    }
    while (idle && left != 0 && !work_list.empty() && context.replay_left != 0) {
        left -= std::min(left, run_work_slice(work_list.front(), left));
    }
    return code;
}

ResultCode Machine::Parts::apply_queue_command(const CommandHeader& header, ByteReader& in,
                                         std::string& detail) {
    if (!context.below_level_3() && header.kind != CommandKind::kOutboxDone) {
        return queue_service.apply(header.kind, in, detail);
    }
    switch (header.kind) {
        case CommandKind::kQueueDeclare:
            return decode_and_apply<QueueDeclare>(in, [&](const QueueDeclare& c) {
                queues.declare(c);
                return ResultCode::kOk;
            });
        case CommandKind::kQueueSend:
            return decode_and_apply<QueueSend>(in, [&](const QueueSend& c) {
                Item item;
                item.message.body = c.body;
                item.key = c.key;
                if (!queues.has_room(QueueKind::kOperator, c.queue, 1, item.bytes())) {
                    return ResultCode::kQuotaExceeded;
                }
                Queue& queue = queues.open(QueueKind::kOperator, c.queue);
                ByteWriter(detail).varint(queues.send(queue, item, c.delay_s));
                return ResultCode::kOk;
            });
        case CommandKind::kQueueReceive:
            return decode_and_apply<QueueReceive>(
                in, [&](const QueueReceive& c) { return queues.receive(c, detail); });
        case CommandKind::kQueueAck:
            return decode_and_apply<QueueAck>(in,
                                  [&](const QueueAck& c) { return queues.acknowledge(c, detail); });
        case CommandKind::kOutboxDone:
            return decode_and_apply<OutboxDone>(
                in, [&](const auto& c) { return Outboxes(queues).apply_delivery_outcome(c); });
        default:
            return ResultCode::kInvalid;
    }
}

ResultCode Machine::Parts::apply_rule_state_command(const CommandHeader& header, ByteReader& in,
                                          std::string& detail) {
    switch (header.kind) {
        case CommandKind::kRecordPut:
            return decode_and_apply<RecordPut>(in,
                                      [&](const RecordPut& c) { return device_records.put(c, detail); });
        case CommandKind::kRecordDelete:
            return decode_and_apply<RecordDelete>(in, [&](const RecordDelete& c) {
                const ResultCode code = device_records.erase(c);
                peer_item_receiver.on_device_deleted(code == ResultCode::kOk ? c.key : std::string_view());
                return code;
            });
        case CommandKind::kShadow:
            return shadows.apply(in, detail);
        case CommandKind::kQuota:
            return decode_and_apply<SetQuota>(
                in, [&](const SetQuota& c) { return set_quota(context, c); });
        case CommandKind::kSeen:
            return decode_and_apply<DevicesSeen>(
                in, [&](const auto& c) { return device_records.note_seen(c, queues); });
        case CommandKind::kErase:
            return decode_and_apply<EraseDevices>(in, [&](const EraseDevices& c) {
                const Erasing::Uses uses{sessions, retained,         keyed_state,
                                         shadows,  publisher_fences, work_list};
                return Erasing(context, uses, c).apply(detail);
            });
        default:
            return decode_and_apply<Forget>(
                in, [&](const Forget& c) { return keyed_state.forget_rule_state(c, detail); });
    }
}

ResultCode Machine::Parts::apply_peer_command(const CommandHeader& header, ByteReader& in,
                                        std::string& detail) {
    switch (header.kind) {
        case CommandKind::kSplit:
            return decode_and_apply<Split>(
                in, [&](const Split& c) { return splitting.apply(c, applied_index); });
        case CommandKind::kSpread:
            return decode_and_apply<SpreadOrder>(in,
                                                 [&](const auto& c) { return spreading.apply(c); });
        case CommandKind::kCrossed:
            return splitting.on_gateway_switched_layout(header.stream);
        case CommandKind::kCover:
            return decode_and_apply<CoverOrder>(in, [&](const CoverOrder& c) {
                return c.action == CoverOrder::Action::kReturn
                           ? handoff_receiver.stop_awaiting_cover(c)
                           : handoff_holder.apply_order(c, detail);
            });
        case CommandKind::kSetLayout:
            return decode_and_apply<SetLayout>(in,
                                      [&](const SetLayout& c) { return peer_item_receiver.set_layout(c); });
        case CommandKind::kPeerItems:
            return decode_and_apply<PeerItems>(in,
                                   [&](const PeerItems& c) { return peer_item_receiver.accept(c, detail); });
        case CommandKind::kPeerAcked:
            return decode_and_apply<PeerAcked>(
                in, [&](const PeerAcked& c) { return peer_item_receiver.acknowledged(c, detail); });
        default:
            return ResultCode::kInvalid;
    }
}

void Machine::Parts::flush() {
    splitting.flush();
    sessions.flush();
    queues.flush();
    queue_service.flush();
    command_channels.flush();
    peer_channels.flush();
    device_records.flush();
    keyed_state.flush();
    shadows.flush();
    stream_service.flush();
    context.ledger.flush();
    std::string record;
    encode(context.meta, record);
    context.kv.put(key_of(Table::kMeta), record);
}

void Machine::commit() {
    Kv& kv = parts_->context.kv;
    if (parts_->applied_index <= kv.applied()) {
        return;
    }
    standby_->flush();
    if (!standby_->is_replacing_table()) {
        parts_->flush();
    }
    kv.commit(parts_->applied_index);
}

}  // namespace causeway::state
