#include "core/state/publish.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/seeded_bug.h"
#include "core/queue/parking.h"
#include "core/state/needs.h"
#include "core/state/table/outboxes.h"
#include "core/state/table/rows.h"
#include "core/state/table/steps.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

bool is_for_stream(const RouteOutput& output) {
    return output.kind == RouteKind::kStream || output.kind == RouteKind::kCapture;
}

trace::Copy copy_for(const RouteOutput& output) {
    return output.kind == RouteKind::kSink ? steps::sink_copy(output.target)
                                           : steps::queue_copy(output.target);
}

// Most publishes name no holder. The client id of a device begins with its product.
PeerChannelReserves::Claim claim_of(const Publish& command, PeerChannelReserves::Kind kind) {
    return PeerChannelReserves::claim_for(
        kind, command.holder, command.client_id,
        command.topic.size() + command.body.size() + command.outputs.size());
}

}  // namespace

Item Publisher::item_of(const RouteOutput& output, const Origin& origin) {
    Item item;
    item.message.topic = origin.topic;
    item.message.client_id = origin.client_id;
    item.message.body = output.body;
    item.key = output.key;
    (output.kind == RouteKind::kSink ? item.event : item.tags) = output.tags;
    return item;
}

streaming::MqttRecord Publisher::record_of(const RouteOutput& output, const Origin& origin) const {
    return {output.key, origin.topic, origin.client_id,
            output.kind == RouteKind::kCapture ? origin.body : output.body, context_.date()};
}

std::string Publisher::shortage_for(const Publish& command) const {
    Outgoing message = qos0_message_of(command, 0);
    message.qos = command.outputs_only ? 0 : command.qos;
    std::string full = command.cover == 0 ? shortages_.find_full_target(message, command.at_home) : "";
    ByteReader in(command.outputs);
    for (RouteOutput output; full.empty() && next_route_output(in, output);) {
        if (output.kind == RouteKind::kRepublish) {
            message.topic = output.target;
            message.body = output.body;
            message.qos = output.qos;
            message.retain = output.retain;
            full = shortages_.find_full_target(message);
        } else if (output.kind == RouteKind::kObservation) {
            full = shortages_.find_full_target(output, command.rule_version);
        }
    }
    return full;
}

std::optional<std::string> Publisher::lack(const Publish& command, const Origin& origin) const {
    if (context_.shortages.has_any_shortage()) {
        if (const std::string full = shortage_for(command); !full.empty()) {
            return full + " is full";
        }
    }
    PublishCapacityNeeds needs(context_, retained_);
    if (!context_.layout.owns(command.topic)) {
        if (command.cover == 0 &&
            (!command.at_home || command.retain || fanout_.is_wanted_by_prefix_owner(command.topic))) {
            needs.add_forwarded_publish(command.topic, command.body, command.client_id);
        }
    } else if (command.retain) {
        retained_.add_need(command.topic, command.body, needs.retained_need);
    }
    ByteReader in(command.outputs);
    RouteOutput output;
    while (next_route_output(in, output)) {
        if (output.kind == RouteKind::kRepublish) {
            needs.add_republish(output, command.client_id);
        } else if (is_for_stream(output)) {
            if (const auto full = streams_.rejection_reason(output, record_of(output, origin)); !full.empty()) {
                return full + " is full";
            }
        } else if (output.kind == RouteKind::kObservation || output.kind == RouteKind::kShadow) {
            const bool observes = output.kind == RouteKind::kObservation;
            if (!context_.layout.owns(output.target)) {
                needs.add_forwarded_publish(output.target, output.body, {});
            } else if (observes ? !keys_.can_defer_rule_run() : !shadows_.entry_has_answer_capacity()) {
                return observes ? "too much waits for the rules" : "too many ask at once";
            }
        } else if (output.kind < RouteKind::kParked) {
            const std::uint64_t bytes = item_of(output, origin).bytes();
            needs.add_queue_or_sink_output(output, bytes);
            if (queues_.forwards(queue_kind(output.kind), output.target)) {
                needs.add_peer_item(output.target, peer_item_bytes_max(output.target.size(), bytes,
                                                                      origin.client_id.size()));
            }
        }
    }
    if (in.failed()) {
        return std::nullopt;
    }
    const auto full = needs.find_full_target(queues_, peers_, command.holder);
    return full ? *full + " is full" : "";
}

ResultCode Publisher::check(const Publish& command, const Origin& origin) const {
    const std::optional<std::string> cause = lack(command, origin);
    if (!cause) {
        return ResultCode::kInvalid;
    }
    const auto fits = [&] { return lack(command, origin) == ""; };
    const auto fits_by_ways = [&] {
        return peers_.reserves().try_lend(claim_of(command, PeerChannelReserves::kPeerChannels), fits);
    };
    // A publish may need either reserve, or both.
    if (cause->empty() || fits_by_ways() ||
        (!keys_.can_defer_rule_run() &&
         peers_.reserves().try_lend(claim_of(command, PeerChannelReserves::kDeferredRuns),
                                [&] { return fits() || fits_by_ways(); }))) {
        return ResultCode::kOk;
    }
    steps::trace_refused(context_, command.body, *cause);
    return ResultCode::kQuotaExceeded;
}

bool Publisher::reaches_all() const {
    return std::ranges::none_of(context_.layout.others(),
                                [this](GroupId set) { return peers_.busy(set); });
}

void Publisher::keep(const Outgoing& message, bool is_sent) {
    is_sent = is_sent && reaches_all();
    RetainedNeed need;
    retained_.add_need(message.topic, message.body, need);
    if (retained_.has_room(need, message.holder)) {
        retained_.put(message, is_sent);
    } else if (context_.may_exceed_limits()) {
        retained_.put(message, is_sent);
        if (!context_.holder_of(message.holder).empty()) {
            context_.pushes.filled_shares.push_back({Budget::kRetainedMessages, std::string(message.holder)});
        }
    } else {
        ++context_.counters().retained_evicted;
        context_.lose(Loss::kRetainedFull, message.topic, message.qos == 0 ? 0 : 1);
        steps::trace_dropped(context_, message.body, {}, "not retained: the table is full");
    }
}

void Publisher::perform_outputs(std::string_view outputs, const Origin& origin) {
    ByteReader in(outputs);
    bool parked = false;
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind >= RouteKind::kParked) {
            if (!std::exchange(parked, true)) {  // It takes them all.
                queues_.operator_queues().park_failures(
                    outputs, {origin.topic, origin.client_id, origin.body});
            }
            continue;
        }
        if (output.kind == RouteKind::kRepublish) {
            Outgoing message;
            message.topic = output.target;
            message.body = output.body;
            message.client_id = origin.client_id;
            message.expires_at = origin.expires_at;
            message.qos = output.qos;
            message.retain = output.retain;
            message.from_event = context_.from_event;
            message.first_at = origin.first_at;
            message.replayed = origin.first_at != 0;
            message.holder = origin.holder;
            steps::trace_step(context_, message.body, steps::Kind::kRepublished, {{}, message.topic});
            if (context_.layout.owns(message.topic)) {
                peer_publish(message, false);
            } else {
                fanout_.forward_to_topic_owner(message, false);
            }
            continue;
        }
        if (output.kind == RouteKind::kObservation) {
            keys_.route_observation(output.target, output.body);
            continue;
        }
        if (output.kind == RouteKind::kShadow) {
            shadows_.apply_or_forward_request(output.target, output.body);
            continue;
        }
        if (is_for_stream(output)) {
            streams_.add_rule_output(output, record_of(output, origin),
                          origin.checked || context_.may_exceed_limits());
            continue;
        }
        Item item = item_of(output, origin);
        item.from_event = context_.from_event;
        const QueueKind kind = queue_kind(output.kind);
        // The copies of a republish may have filled the way to the queue's home since the check.
        // What a partner has acknowledged goes into a queue that is full, too.
        if (context_.held_since == 0 && !context_.may_exceed_limits() &&
            !queues_.has_room(kind, output.target, 1, item.bytes()) &&
            !(origin.checked && queues_.forwards(kind, output.target))) {
            auto& counters = context_.counters();
            ++(kind == QueueKind::kOutbox ? counters.sink_made : counters.queue.made);
            ++(kind == QueueKind::kOutbox ? counters.sink_evicted : counters.queue.evicted);
            context_.lose(kind == QueueKind::kOutbox ? Loss::kOutboxFull : Loss::kQueueFull,
                          output.target);
            steps::trace_dropped(context_, output.body, copy_for(output), "it is full");
            continue;
        }
        // Only queues know a delay: an outbox is read in order.
        const std::uint32_t delay_s = kind == QueueKind::kOperator ? output.delay_s : 0;
        queues_.put(kind, output.target, item, delay_s);
        if (kind == QueueKind::kOutbox) {
            Outboxes(queues_).set_parking_age(output.target, output.delay_s);
        }
    }
}

void Publisher::peer_publish(const Outgoing& message, bool retain_only) {
    if (message.retain) {
        keep(message, !retain_only);
    }
    // A message with a publisher's epoch is a client's own, and neither a rule's nor a will.
    if (!retain_only && fanout_.deliver(message) == 0 && message.publisher_epoch != 0) {
        fanout_.note_if_unserved(message);
    }
}

ResultCode Publisher::refuse(const Refused& command, StreamId stream) {
    const Session* session = command.packet_id == 0 ? nullptr : table_.find_by_connection(command.epoch, stream);
    if (session != nullptr && IncomingQos2Ids::has_packet_id(*session, command.packet_id)) {
        return ResultCode::kOk;
    }
    // kStale: a gateway withdrew what it had sent.
    context_.counters().publishes_refused += command.code == ResultCode::kQuotaExceeded ? 1 : 0;
    return command.code;
}

ResultCode Publisher::publish(const Publish& command, StreamId stream, Known& known) {
    if (!command.qos0.live) {
        return publish_logged(command, stream, known);
    }
    // QoS 0 that is retained: no SUBSCRIBE can fall between the table and the subscribers.
    Publish logged = command;
    logged.epoch = 0;
    const ResultCode code = publish_logged(logged, stream, known);
    if (is_rejected(command.outputs)) {
        return code;
    }
    Outgoing message = qos0_message_of(command, context_.now());
    message.from_event = true;  // like all QoS 0 of a client, it makes no event
    if (!deliver(message, command.at_home, code == ResultCode::kOk) && command.outputs.empty()) {
        steps::trace_no_subscribers(context_, message.body);
    }
    return code;
}

bool Publisher::deliver(const Outgoing& message, bool at_home, bool may_retain) {
    return at_home && !context_.layout.owns(message.topic)
               ? fanout_.deliver_spread_topic_in_home_set(message, message.retain && may_retain)
               : fanout_.deliver(message) != 0;
}

// The owner's notice names the sinks for which it has earlier deliveries, and is still on its way.
void Publisher::hold_sinks(const Publish& command) {
    ByteReader in(command.outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind == RouteKind::kSink && !CAUSEWAY_BUG(kHomeCallsSinkEarly)) {
            Outboxes(queues_).pause_sink_for_prefix_owner(output.target, context_.layout.owner(command.topic));
        }
    }
}

// A connection that lost its session before a split has met no fence, since it was at home here.
bool Publisher::admits_foreign(const Publish& command) {
    const bool lost = command.epoch < context_.half.first_epoch &&
                      context_.split.phase < SplitPhase::kEraseSessions &&
                      context_.is_ghost(command.client_id) && !table_.has_epoch(command.epoch);
    return (!lost || CAUSEWAY_BUG(kGhostFencesNothing)) &&
           fences_.admit(command.client_id, command.epoch);
}

ResultCode Publisher::publish_logged(const Publish& command, StreamId stream, Known& known) {
    Session* session = nullptr;
    if (command.epoch != 0 && !known.admitted) {
        const bool at_home = context_.layout.owns(command.client_id);
        session = at_home ? table_.find_by_connection(command.epoch, stream) : nullptr;
        if (at_home ? session == nullptr : !admits_foreign(command)) {
            steps::trace_refused(context_, command.body, "its connection has lost the session");
            return ResultCode::kStale;
        }
        known.admitted = true;
    }
    if (command.qos == 2 && session != nullptr && IncomingQos2Ids::has_packet_id(*session, command.packet_id)) {
        steps::trace_duplicate(context_, command.body);
        context_.repeated = true;
        ByteReader in(CAUSEWAY_BUG(kObserveWhatIsRepeated) ? command.outputs : "");
        for (RouteOutput output; next_route_output(in, output);) {
            if (output.kind == RouteKind::kObservation) {
                keys_.route_observation(output.target, output.body);
            }
        }
        return ResultCode::kOk;  // sent again: it was accepted the first time
    }
    const SetMs expires_at =
        command.expiry_s == 0 ? 0 : context_.now() + std::uint64_t{command.expiry_s} * 1000;
    const SetMs first_at = context_.below_level_21()
                               ? 0
                               : context_.calendar().past_time_of(command.first_at, context_.now());
    const Origin origin{command.topic, command.client_id, expires_at, true, command.body, first_at, command.holder};
    const bool ours = known.owns_topic ? *known.owns_topic : context_.layout.owns(command.topic);
    known.owns_topic = ours;
    if (is_rejected(command.outputs)) {
        return reject(command, origin);
    }
    if (command.cover != 0 && !context_.layout.owns(command.key())) {
        return publish_covered(command, origin);
    }
    const bool takes_room =
        !ours || command.retain || !command.outputs.empty() || context_.shortages.has_any_shortage();
    const ResultCode checked = takes_room ? check(command, origin) : ResultCode::kOk;
    if (checked != ResultCode::kOk) {
        ++context_.counters().publishes_refused;
        note_refusal(command.outputs);
        return checked;
    }
    if (command.qos == 2 && session != nullptr) {
        incoming_.add_packet_id(*session, command.packet_id);
    }
    ++context_.counters().publishes;
    steps::trace_step(context_, command.body, steps::Kind::kApplied);
    Outgoing message;
    message.topic = command.topic;
    message.body = command.body;
    message.client_id = command.client_id;
    message.expires_at = expires_at;
    message.publisher_epoch = command.epoch;
    message.qos = command.qos;
    message.retain = command.retain;
    message.first_at = first_at;
    message.replayed = first_at != 0;
    message.holder = command.holder;
    if (ours && command.retain) {  // [MQTT-3.3.1-8]
        retained_.put(message, (!command.outputs_only || command.qos0.live) && reaches_all());
    } else if (!ours && !command.at_home && (command.retain || !command.outputs_only)) {
        fanout_.forward_to_topic_owner(message, command.outputs_only);
    }
    if (!command.outputs.empty()) {
        if (!ours && command.at_home && !context_.spread.spread_prefixes.covers(command.topic)) {
            hold_sinks(command);
        }
        perform_outputs(command.outputs, origin);
    }
    if (!(ours || command.at_home) || command.outputs_only) {
        return ResultCode::kOk;
    }
    if (deliver(message, !ours) || !command.outputs.empty()) {
        return ResultCode::kOk;
    }
    tell_unwanted(message);
    if (command.rule_version != 0 || !fanout_.note_if_unserved(message) || context_.below_level_22()) {
        return ResultCode::kNoSubscribers;
    }
    if (command.qos == 2 && session != nullptr) {  // No PUBREL follows a refusal.
        incoming_.apply_pubrel({command.epoch, command.packet_id}, stream);
    }
    return ResultCode::kUnserved;
}

ResultCode Publisher::reject(Publish command, const Origin& origin) {
    command.retain = false;
    command.outputs_only = true;
    ++context_.counters().publishes_refused;
    if (const ResultCode room = check(command, origin); room != ResultCode::kOk) {
        return room;
    }
    steps::trace_refused(context_, command.body, "a rule has rejected it");
    perform_outputs(command.outputs, origin);
    return ResultCode::kRejected;
}

// An outbox that was full before it knew the age for giving way would never learn it.
void Publisher::note_refusal(std::string_view outputs) {
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind == RouteKind::kSink) {
            Outboxes(queues_).set_parking_age(output.target, output.delay_s);
        } else if (output.kind == RouteKind::kShadow && CAUSEWAY_BUG(kRefusedUpdateApplied)) {
            shadows_.apply_or_forward_request(output.target, output.body);
        }
    }
}

ResultCode Publisher::publish_covered(const Publish& command, const Origin& origin) {
    std::string served;
    std::string left;
    ByteReader in(command.outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        const bool at_once = output.kind == RouteKind::kSink ||
                             (output.kind == RouteKind::kQueue &&
                              !queues_.operator_queues().is_ordered(output.target));
        append_route_output(output, at_once ? served : left);
    }
    Publish part = command;
    part.outputs = served;
    ResultCode code = in.failed() ? ResultCode::kInvalid : check(part, origin);
    part.outputs = left;
    part.cover = part.rule_version = 0;
    std::string held;
    encode(CommandHeader{}, part, held);
    const GroupId owner = context_.layout.owner(command.key());
    if (code == ResultCode::kOk && !covering_.has_capacity(owner, held.size()) &&
        !peers_.reserves().try_lend(claim_of(part, PeerChannelReserves::kCovers), [] { return true; })) {
        steps::trace_refused(context_, command.body, "its set has no leader, and the partner is full");
        code = ResultCode::kQuotaExceeded;
    }
    if (code != ResultCode::kOk) {
        ++context_.counters().publishes_refused;
        return code;
    }
    ++context_.counters().publishes;
    steps::trace_step(context_, command.body, steps::Kind::kApplied, {}, "by the partner of its set");
    covering_.hold_command(command.cover, owner, held);
    steps::trace_forwarded(context_, command.body, owner);
    perform_outputs(served, origin);
    return ResultCode::kOk;
}

void Publisher::publish_held(const Publish& command) {
    Outgoing message = qos0_message_of(command, context_.held_since);
    message.qos = command.qos;
    const bool expired = context_.has_expired(message.expires_at);
    const bool ours = !command.at_home || context_.layout.owns(command.topic);
    // Other homes have gone on publishing, and what they have retained since then stays.
    message.replayed = command.at_home && message.retain;
    message.first_at = message.replayed ? context_.held_since : 0;
    if (message.retain && ours) {
        keep(message, !expired);  // Even one that is over has replaced the one before.
    } else if (message.retain && expired) {
        message.groups_served = true;
        fanout_.forward_to_topic_owner(message, true);
    }
    perform_outputs(command.outputs,
                    {command.topic, command.client_id, message.expires_at, true, command.body, 0, command.holder});
    if (expired) {
        --context_.counters().peer.done;
        ++context_.counters().peer.expired;
        context_.note_expiry(ExpiryCause::kMessage, command.topic);
        steps::trace_step(context_, command.body, steps::Kind::kExpired, {}, "while its set was away");
    } else if (!deliver(message, !ours) && command.outputs.empty()) {
        steps::trace_no_subscribers(context_, message.body);
    }
}

void Publisher::tell_unwanted(const Outgoing& message) {
    steps::trace_no_subscribers(context_, message.body);
    if (context_.wants(EventKind::kMessageDropped)) {
        Event event;
        event.kind = EventKind::kMessageDropped;
        event.reason = "no_subscribers";
        event.topic = message.topic;
        event.body = message.body;
        event.client_id = message.client_id;
        event.from_client_id = message.client_id;
        event.qos = message.qos;
        event.retain = message.retain;
        queues_.emit(event);
    }
}

}  // namespace causeway::state
