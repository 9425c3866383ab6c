// What the client is sent, and its acknowledgements. Packet ids follow from the number of the
// delivery (packet_id_of), so that every gateway uses the same ones: the core's number for a
// session with an inbox, the connection's own for one without. If a session gets its inbox later,
// the inbox's numbers continue the connection's own. No other gateway will see such a session.
#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

constexpr std::size_t kAliasedTopicMin = 4;  // a shorter one takes as much as its alias
constexpr std::string_view kMayNotReceive = "its permissions do not allow it to receive this";

std::uint32_t seconds_left(SetMs expires_at, SetMs now) {
    return expires_at > now ? static_cast<std::uint32_t>((expires_at - now + 999) / 1000) : 1;
}

// What it counts for in the window of bytes: its packet, but for an alias and identifiers.
std::uint32_t window_bytes(const Message& message) {
    constexpr std::size_t kHeadBytes = 8;
    return static_cast<std::uint32_t>(kHeadBytes + message.topic.size() +
                                      unmarked(message.body.view()).size());
}

std::uint32_t window_bytes(const HeldDelivery& one) {
    return one.deferred != nullptr ? static_cast<std::uint32_t>(one.deferred->largest_bytes)
                                   : window_bytes(one.message);
}

// Of the first that is held. A window that the hub has chosen must not cost a client its
// connection.
bool has_bytes_for(const Context& c, const ByteWindow& window, const HeldDelivery& one,
                   MonoMs now) {
    return window.has_capacity(window_bytes(one), now) ||
           (window.is_adaptive() &&
            c.lazy_state->held_deliveries->bytes > c.limits->waiting_bytes_max / 2);
}

// A client that falls behind needs an inbox before memory runs out. It is asked for at each 16th of
// the limit, by an acknowledgement of number 0.
void ask_for_inbox(const Context& c, const Message& message, const Arrival& arrival, Effects& out) {
    const std::uint64_t behind =
        c.outbound.unacknowledged_bytes() +
        (c.lazy_state && c.lazy_state->held_deliveries ? c.lazy_state->held_deliveries->bytes : 0);
    const std::uint64_t step = c.limits->waiting_bytes_max / 16 + 1;
    if (arrival.lacks_memory ||
        (behind != 0 && behind % step + sizeof(HeldDelivery) + window_bytes(message) >= step)) {
        out.acknowledged.push_back(Effects::Acknowledged{AckRange{c.epoch, 0, 0}, true});
    }
}

void send_pubrel(Context& c, std::uint16_t packet_id, mqtt::ReasonCode code, Effects& out) {
    c.send(mqtt::Pubrel{packet_id, code, {}}, out);
}

bool is_delivery_denied(const Context& c, std::string_view topic, std::uint8_t qos) {
    return c.access() != nullptr && !c.access()->may_receive(topic, qos) &&
           !sub_device_may_receive(c, topic, qos);
}

bool is_for_keeping(const Context& c, const SharedBytes& body) {
    return body.size() > SharedBodies::kCopiedBodyBytesMax && c.limits->memory.bodies != nullptr;
}

}  // namespace

Message with_shared_body(const Context& c, Message message) {
    if (is_for_keeping(c, message.body)) {
        message.topic = SharedBytes::copy(message.topic.view());
        message.body = c.limits->memory.bodies->intern(message.body);
    }
    return message;
}

void free_held_deliveries(Context& c, Effects& out) {
    c.lazy_state->held_deliveries.reset();
    c.free_lazy_state_if_empty();
    out.queues.room = out.queues.room || c.consumer() != nullptr;
}

void Outbound::on_delivery(Context& c, const Delivery& delivery, const Message& message,
                           const Arrival& arrival, Effects& out) {
    if (c.phase != Phase::kOnline || delivery.epoch != c.epoch) {
        if (delivery.n == 0) {
            trace_loss(c, message.body.view(), "the connection has ended", out);
        }
        return;
    }
    if (delivery.ends_page) {
        c.packet_order.on_retained_page_end();
    }
    if (c.commands.awaits_sub_devices) {
        hold_until_sub_devices_are_known(c, delivery, message, arrival, out);
        return;
    }
    // A subscription outlives the connection that made it, and the permission it was made under.
    if (is_delivery_denied(c, message.topic.view(), delivery.qos)) {
        ++c.counters->denied.deliveries;
        trace_loss(c, message.body.view(), kMayNotReceive, out);
        if (delivery.n != 0) {
            acknowledge_to_inbox(c, delivery.n, out);
        }
        return;
    }
    if (DeviceCommandFetcher::may_be_placeholder(message) && !(arrival.output_full && delivery.n == 0) &&
        hold_device_command_fetch(c, delivery, message, arrival, out)) {
        return;
    }
    if (arrival.lacks_memory && hold_reread_placeholder(c, delivery, message, arrival, out)) {
        return;
    }
    if (arrival.output_full && delivery.n == 0) {
        trace_loss(c, message.body.view(), "the client does not read what it is sent", out);
    }
    if (delivery.qos == 0) {
        deliver_qos0(c, delivery, message, arrival, out);
        return;
    }
    if (arrival.output_full && delivery.n == 0) {
        ++c.counters->slow_closed;
        c.disconnect_with_error(ReasonCode::kQuotaExceeded,
                                "the client does not read what it is sent", out,
                                Cause::kNotReading);
        return;
    }
    if (delivery.n == 0 && !delivery.paced) {
        ask_for_inbox(c, message, arrival, out);
    }
    if ((!c.lazy_state || c.lazy_state->held_deliveries == nullptr) && may_send(c, delivery) &&
        byte_window_.has_capacity(window_bytes(message), arrival.now)) {
        send_with_packet_id(c, delivery, message, arrival, out);
        return;
    }
    // only deliveries wait [MQTT-3.3.4-10] [MQTT-4.9.0-3]
    hold_delivery(c, HeldDelivery{delivery, message, arrival.set_now, arrival.now, nullptr});
    send_held_deliveries(c, arrival.now, out);
    // The core bounds what it pushes from an inbox, and a page.
    if (delivery.n == 0 && !delivery.paced && c.lazy_state && c.lazy_state->held_deliveries &&
        c.lazy_state->held_deliveries->bytes > c.limits->waiting_bytes_max) {
        ++c.counters->slow_closed;
        c.disconnect_with_error(ReasonCode::kQuotaExceeded,
                                "the client does not acknowledge what it is sent", out,
                                Cause::kNotAcknowledging);
    }
}

// It does not pass what waits only for the window of bytes, such as an older retained message of
// its topic. The client has not asked for that window. One of the inbox is never dropped. While
// the output is full it stays unacknowledged instead, which closes the core's window.
void Outbound::deliver_qos0(Context& c, const Delivery& delivery, const Message& message,
                            const Arrival& arrival, Effects& out) {
    if (c.lazy_state && !c.lazy_state->qos0_inbox_acks_awaiting_drain.empty() &&
        !arrival.output_full && !delivery.paced) {
        on_output_drained(c, out);  // Under a flood of QoS 0 the output never runs empty.
    }
    HeldDeliveries* held = c.lazy_state ? c.lazy_state->held_deliveries.get() : nullptr;
    const bool waits =
        held != nullptr && (held->waits_for_byte_window || held->qos0_count != 0 ||
                            held->deferred_bytes != 0 || delivery.keeps_place || delivery.n != 0);
    // The core counts a notice of dropped messages as told.
    const bool lacks_memory = arrival.lacks_memory && !delivery.paced &&
                              !message.topic.view().starts_with("$SYS/session/");
    if (delivery.n == 0 &&
        (arrival.output_full || lacks_memory ||
         (waits && !delivery.paced && held->bytes > c.limits->waiting_bytes_max / 4 * 3))) {
        ++c.counters->deliveries_dropped_full;
        ++c.message_counts.dropped_qos0;
        if (!arrival.output_full) {
            trace_loss(c, message.body.view(),
                       lacks_memory ? "the node has no memory for a client that is so slow"
                                    : "the client does not acknowledge what it is sent",
                       out);
        }
    } else if (waits) {
        ++held->qos0_count;
        hold_delivery(c, HeldDelivery{delivery, message, arrival.set_now, arrival.now, nullptr});
        send_held_deliveries(c, arrival.now, out);
    } else {
        write_publish(c, delivery, 0, message, arrival.set_now, out);
        if (delivery.n != 0 && !arrival.output_full) {
            acknowledge_to_inbox(c, delivery.n, out);
        } else if (delivery.n != 0) {
            c.ensure_lazy_state().qos0_inbox_acks_awaiting_drain.push_back(delivery.n);
            c.packet_order.on_retained_page_end();  // The driver then watches the output.
        }
    }
}

void Outbound::on_output_drained(Context& c, Effects& out) {
    if (c.lazy_state) {
        for (const std::uint64_t n : std::exchange(c.lazy_state->qos0_inbox_acks_awaiting_drain, {})) {
            acknowledge_to_inbox(c, n, out);
        }
        c.free_lazy_state_if_empty();
    }
}

void Outbound::set_in_flight_bytes_max(Context& c, std::uint32_t bytes_max) {
    const bool named = c.terms.receive_maximum != mqtt::ConnectProperties{}.receive_maximum;
    const std::uint32_t unset = named ? ByteWindow::kUnlimited : ByteWindow::kAdaptive;
    byte_window_.set_bytes_max(bytes_max != 0 ? bytes_max : unset);
}

MonoMs Outbound::byte_window_opens_at(const Context& c) const {
    if (!c.lazy_state || !c.lazy_state->held_deliveries ||
        !c.lazy_state->held_deliveries->waits_for_byte_window) {
        return 0;
    }
    return byte_window_.has_capacity_at(
        window_bytes(c.lazy_state->held_deliveries->deliveries.front()));
}

bool Outbound::may_send(const Context& c, const Delivery& delivery) const {
    // [MQTT-3.3.4-9] [MQTT-4.9.0-2]
    if (in_flight_.size() >= c.in_flight_max() && !CAUSEWAY_BUG(kReceiveMaximumExceeded)) {
        return false;
    }
    const std::uint64_t n = sent_before_inbox_count_ + std::max<std::uint64_t>(delivery.n, 1);
    if (in_flight_.size() != 0 && n >= in_flight_.oldest_number() + kPacketIdCount) {
        return false;  // The oldest one must keep its packet id to itself.
    }
    return c.consumer() == nullptr ||
           (free_in_flight_slots(c) != 0 && !is_queue_message(c, packet_id_of(n)));
}

void Outbound::hold_delivery(Context& c, HeldDelivery one) {
    std::unique_ptr<HeldDeliveries>& held = c.ensure_lazy_state().held_deliveries;
    if (held == nullptr) {
        held = std::make_unique<HeldDeliveries>();
    }
    if (one.message.body.size() > SharedBodies::kCopiedBodyBytesMax) {
        one.message = with_shared_body(c, std::move(one.message));
    }
    held->add_to_byte_counts(one);
    held->deliveries.push_back(std::move(one));
}

void Outbound::send_with_packet_id(Context& c, const Delivery& delivery, const Message& message,
                             const Arrival& at, Effects& out) {
    const std::uint64_t n =
        delivery.n != 0 ? sent_before_inbox_count_ + delivery.n : ++sent_before_inbox_count_;
    if (write_publish(c, delivery, packet_id_of(n), message, at.set_now, out)) {
        const std::uint32_t bytes = window_bytes(message);
        in_flight_.add(n, delivery.qos).bytes = bytes;
        byte_window_.on_sent(bytes, at.now);
    } else if (delivery.n != 0) {
        acknowledge_to_inbox(c, delivery.n, out);
    }
    if (QueueConsumer* own = c.consumer()) {
        own->in_flight.release_ids_up_to_number(n);
    }
}

bool Outbound::write_publish(Context& c, const Delivery& delivery, std::uint16_t packet_id,
                             const Message& own, SetMs now, Effects& out) {
    std::unique_ptr<const Message> spoken;  // On the stack it would cost every delivery.
    if (c.access() != nullptr) {
        if (auto other = translate_to_dialect(c, own)) {
            if (other->topic.size() == 0) {
                return false;
            }
            spoken = std::make_unique<const Message>(std::move(*other));
        }
    }
    const Message& message = spoken != nullptr ? *spoken : own;
    const BodyView body = parse_body(message.body.view());
    mqtt::PublishHead head;
    head.topic = message.topic.view();
    head.qos = delivery.qos;
    head.retain = delivery.retain;
    head.duplicate = delivery.dup;  // [MQTT-3.3.1-1] [MQTT-4.3.1-1]
    head.packet_id = packet_id;
    if (message.expires_at != 0) {
        head.message_expiry_interval_s = seconds_left(message.expires_at, now);  // [MQTT-3.3.2-6]
    }
    head.subscription_identifiers = delivery.subscription_ids;
    head.body_properties_bytes = body.properties.size();
    head.payload_bytes = body.payload.size();
    if (client_alias_maximum_ != 0 && head.topic.size() >= kAliasedTopicMin) {
        choose_topic_alias(c, head);
    }
    // A packet the client would not take is not sent and counts as done [MQTT-3.1.2-24, -25].
    std::size_t size = mqtt::publish_size(head, c.terms.version);
    if (c.terms.packet_bytes_max != 0 && size > c.terms.packet_bytes_max && !head.topic.empty() &&
        head.topic_alias) {
        head.topic_alias.reset();  // a new one makes the packet longer
        size = mqtt::publish_size(head, c.terms.version);
    }
    if ((c.terms.packet_bytes_max != 0 && size > c.terms.packet_bytes_max) ||
        !mqtt::encode_publish_head(head, c.terms.version, out.bytes)) {
        ++c.counters->deliveries_dropped_too_large;
        add_refusal_to_history(Cause::kTakesTooLittle, {}, out);
        c.message_counts.dropped_qos0 += delivery.qos == 0 ? 1 : 0;
        trace_loss(c, message.body.view(), "it is larger than the client's Maximum Packet Size",
                   out);
        return false;
    }
    if (head.topic_alias && !head.topic.empty()) {
        c.ensure_lazy_state().sent_topic_aliases.emplace_back(head.topic);
    }
    ++c.counters->deliveries_sent[delivery.qos];
    ++c.message_counts.messages_out;
    if (is_marked(message.body.view())) {
        trace_delivery(c, delivery, message, out);
    }
    const std::string_view tail = c.terms.version == Version::k5 ? body.both : body.payload;
    if (tail.size() <= SharedBodies::kCopiedBodyBytesMax) {
        out.bytes.append(tail);
    } else {
        const SharedBytes whole = is_for_keeping(c, message.body)
                                      ? c.limits->memory.bodies->intern(message.body)
                                      : message.body;
        out.pieces.push_back({out.bytes.size(), whole.slice(whole.size() - tail.size())});
    }
    return true;
}

void Outbound::choose_topic_alias(Context& c, mqtt::PublishHead& head) {
    const auto& known = c.ensure_lazy_state().sent_topic_aliases;
    const auto at = std::find(known.begin(), known.end(), head.topic);
    if (at != known.end()) {
        head.topic_alias = static_cast<std::uint16_t>(at - known.begin() + 1);
        head.topic = {};
    } else if (known.size() < client_alias_maximum_) {  // [MQTT-3.1.2-26] [MQTT-3.3.2-11]
        head.topic_alias = static_cast<std::uint16_t>(known.size() + 1);
    }
}

void Outbound::acknowledge_to_inbox(Context& c, std::uint64_t n, Effects& out) {
    // While the core has pushed far ahead, fewer and larger commands keep the client as busy.
    const std::size_t held = c.lazy_state && c.lazy_state->held_deliveries
                                 ? c.lazy_state->held_deliveries->deliveries.size()
                                 : 0;
    const bool urgent =
        ++acks_since_flush_ >= std::max<std::size_t>((c.in_flight_max() + 1U) / 2, held / 4);
    if (urgent) {
        acks_since_flush_ = 0;
    }
    out.acknowledged.push_back(Effects::Acknowledged{AckRange{c.epoch, n, n}, urgent});
}

void Outbound::complete_delivery(Context& c, InFlightDelivery& item, Effects& out) {
    if (const std::uint64_t n = inbox_number(item.number); n != 0) {
        acknowledge_to_inbox(c, n, out);
    }
    // This is called while a packet is handled, so last_packet_at_ is now.
    byte_window_.on_acknowledged(item.bytes, c.timers.last_packet_at());
    in_flight_.erase(item);
    send_held_deliveries(c, c.timers.last_packet_at(), out);
    out.queues.room = out.queues.room || c.consumer() != nullptr;
}

void Outbound::send_held_deliveries(Context& c, MonoMs now, Effects& out) {
    // By extras_ each time: a delivery may end the session, and extras_ with it.
    while (c.lazy_state && c.lazy_state->held_deliveries && !c.commands.awaits_sub_devices) {
        HeldDeliveries& held = *c.lazy_state->held_deliveries;
        const HeldDelivery& front = held.deliveries.front();
        const bool numbered = !front.queue_lease && front.delivery.qos != 0;
        const bool lacks_id = front.queue_lease ? free_in_flight_slots(c) == 0
                                                : numbered && !may_send(c, front.delivery);
        const bool lacks_bytes = numbered && !lacks_id &&
                                 front.kind <= HeldDelivery::Kind::kPlaceholder &&
                                 !has_bytes_for(c, byte_window_, front, now);
        if (lacks_id || lacks_bytes) {
            out.deadline_changed = out.deadline_changed || lacks_bytes;
            held.waits_for_byte_window = lacks_bytes;
            return;
        }
        if (front.deferred != nullptr) {
            held.waits_for_byte_window = false;
            held.reread_state = std::max(held.reread_state, HeldDeliveries::RereadState::kDue);
            return;
        }
        if (front.kind == HeldDelivery::Kind::kPlaceholder) {
            held.waits_for_byte_window = false;
            if (fetch_first_request(c, now, out)) {
                return;
            }
            held.deliveries.front().kind = HeldDelivery::Kind::kDroppedPlaceholder;
        }
        HeldDelivery next = std::move(held.deliveries.front());
        held.deliveries.pop_front();
        held.subtract_from_byte_counts(next);
        held.qos0_count -= numbered || next.queue_lease ? 0 : 1;
        if (held.deliveries.empty()) {
            free_held_deliveries(c, out);
        }
        if (next.queue_lease) {
            send_queue_message(c, next, out);
        } else if (next.kind != HeldDelivery::Kind::kDroppedPlaceholder) {
            send_held_delivery(c, next, now, out);
        } else if (next.delivery.n != 0) {
            acknowledge_to_inbox(c, next.delivery.n, out);
        }
    }
}

void Outbound::send_held_delivery(Context& c, const HeldDelivery& one, MonoMs now, Effects& out) {
    const SetMs set_now = one.set_time_at_arrival + (now - std::min(one.held_since, now));
    // The permission may have gone while it waited.
    const bool denied = is_delivery_denied(c, one.message.topic.view(), one.delivery.qos);
    // [MQTT-3.3.2-5], but what was sent once is completed.
    const bool expired =
        !one.delivery.dup && one.message.expires_at != 0 && one.message.expires_at <= set_now;
    if (denied) {
        ++c.counters->denied.deliveries;
        trace_loss(c, one.message.body.view(), kMayNotReceive, out);
    } else if (expired) {
        ++c.counters->deliveries_expired;
        trace_loss(c, one.message.body.view(), "while the client's window was full", out,
                   trace::StepKind::kExpired);
    } else if (one.delivery.qos == 0) {
        write_publish(c, one.delivery, 0, one.message, set_now, out);
    } else {
        send_with_packet_id(c, one.delivery, one.message, {set_now, now, false}, out);
        return;
    }
    if (one.delivery.n != 0) {
        acknowledge_to_inbox(c, one.delivery.n, out);
    }
}

std::size_t HeldDelivery::bytes() const {
    return sizeof(HeldDelivery) + unmarked(message.body.view()).size() + message.topic.size() +
           delivery.subscription_ids.size() * sizeof(std::uint32_t) +
           (deferred != nullptr ? deferred->bytes : 0);
}

std::size_t HeldDelivery::shared_bytes() const {
    return message.body.size() > SharedBodies::kCopiedBodyBytesMax
               ? unmarked(message.body.view()).size()
               : 0;
}

void Outbound::on_puback(Context& c, const mqtt::Puback& packet, Effects& out) {
    InFlightDelivery* item = in_flight_.find(packet.packet_id);
    if (item == nullptr) {
        on_queue_message_puback(c, packet, out);
        return;
    }
    if (item->qos != 1) {  // [MQTT-4.3.3-3]
        c.disconnect_with_error(ReasonCode::kProtocolError, "PUBACK for a QoS 2 message", out);
        return;
    }
    trace_acknowledgement(c, item->number, "PUBACK", packet.reason_code, out);
    complete_delivery(c, *item, out);
}

void Outbound::on_pubrec(Context& c, const mqtt::Pubrec& packet, Effects& out) {
    InFlightDelivery* item = in_flight_.find(packet.packet_id);
    if (item == nullptr && !is_queue_message(c, packet.packet_id)) {
        // The client may have it from its last connection while it waits here to be sent again.
        // After a PUBREL it would take that copy for a new message.
        const bool may_follow =
            sent_before_inbox_count_ == 0 && c.lazy_state && c.lazy_state->held_deliveries;
        if (!mqtt::is_error(packet.reason_code) && !may_follow) {  // else nothing to release
            send_pubrel(c, packet.packet_id, ReasonCode::kPacketIdentifierNotFound, out);
        }
        return;
    }
    if (item == nullptr || item->qos != 2) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "PUBREC for a QoS 1 message", out);
        return;
    }
    trace_acknowledgement(c, item->number, "PUBREC", packet.reason_code, out);
    if (mqtt::is_error(packet.reason_code)) {  // [MQTT-4.4.0-2] [MQTT-4.8.2-6]
        complete_delivery(c, *item, out);      // the client has discarded it («MQTT 5.0 §4.3.3»)
        return;
    }
    if (item->got_pubrec) {
        if (item->sent_pubrel) {
            send_pubrel(c, packet.packet_id, ReasonCode::kSuccess, out);
        }
        return;
    }
    item->got_pubrec = true;
    if (inbox_number(item->number) == 0) {
        item->sent_pubrel = true;
        send_pubrel(c, packet.packet_id, ReasonCode::kSuccess, out);
        return;
    }
    if (CAUSEWAY_BUG(kPubrelBeforePubrecApplied)) {
        item->sent_pubrel = true;
        send_pubrel(c, packet.packet_id, ReasonCode::kSuccess, out);
    }
    causeway::Received received;
    received.epoch = c.epoch;
    received.n = inbox_number(item->number);
    c.submit(make_token(Ticket::kReceived, item->number), received, {}, out);
}

// PUBREL only now: a gateway that takes over must not send the message again after it.
void Outbound::on_pubrec_result(Context& c, std::uint64_t n, ResultCode code, Effects& out) {
    InFlightDelivery* item = in_flight_.find(packet_id_of(n));
    if (item == nullptr || item->number != n) {
        return;  // the client has refused it meanwhile
    }
    if (code != ResultCode::kOk && code != ResultCode::kNotFound) {  // [MQTT-4.3.3-6]
        c.disconnect_with_error(ReasonCode::kQuotaExceeded, "a PUBREC could not be noted", out,
                                Cause::kNotStored);
        return;
    }
    if (CAUSEWAY_BUG(kPubrelBeforePubrecApplied)) {
        return;
    }
    item->sent_pubrel = true;  // [MQTT-4.3.3-4]
    send_pubrel(
        c, packet_id_of(n),
        code == ResultCode::kOk ? ReasonCode::kSuccess : ReasonCode::kPacketIdentifierNotFound,
        out);
}

void Outbound::on_pubcomp(Context& c, const mqtt::Pubcomp& packet, Effects& out) {
    InFlightDelivery* item = in_flight_.find(packet.packet_id);
    if (item == nullptr && !is_queue_message(c, packet.packet_id)) {
        return;
    }
    if (item == nullptr || item->qos != 2 || !item->sent_pubrel) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "PUBCOMP without PUBREL", out);
        return;
    }
    complete_delivery(c, *item, out);
}

void Outbound::resend_pubrel(Context& c, const Delivery& delivery, Effects& out) {
    if (c.phase != Phase::kOnline || delivery.epoch != c.epoch) {
        return;
    }
    InFlightDelivery& item = in_flight_.add(delivery.n, 2);
    item.got_pubrec = true;
    item.sent_pubrel = true;
    send_pubrel(c, packet_id_of(delivery.n), ReasonCode::kSuccess, out);  // [MQTT-4.3.3-5]
}

}  // namespace causeway::session
