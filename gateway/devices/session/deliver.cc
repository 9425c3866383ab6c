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

std::uint32_t window_bytes(const Held& one) {
    return one.deferred != nullptr ? static_cast<std::uint32_t>(one.deferred->largest_bytes)
                                   : window_bytes(one.message);
}

// Of the first that is held. A window that the hub has chosen must not cost a client its
// connection.
bool has_bytes_for(const Context& c, const ByteWindow& window, const Held& one, MonoMs now) {
    return window.has_capacity(window_bytes(one), now) ||
           (window.adapts() && c.rare->held->bytes > c.limits->waiting_bytes_max / 2);
}

// A client that falls behind needs an inbox before memory runs out. It is asked for at each 16th of
// the limit, by an acknowledgement of number 0.
void ask_for_inbox(const Context& c, const Message& message, const Arrival& arrival, Effects& out) {
    const std::uint64_t behind =
        c.outbound.unacknowledged_bytes() + (c.rare && c.rare->held ? c.rare->held->bytes : 0);
    const std::uint64_t step = c.limits->waiting_bytes_max / 16 + 1;
    if (arrival.lacks_memory ||
        (behind != 0 && behind % step + sizeof(Held) + window_bytes(message) >= step)) {
        out.acknowledged.push_back(Effects::Acknowledged{AckRange{c.epoch, 0, 0}, true});
    }
}

void send_pubrel(Context& c, std::uint16_t packet_id, mqtt::ReasonCode code, Effects& out) {
    c.send(mqtt::Pubrel{packet_id, code, {}}, out);
}

bool is_for_keeping(const Context& c, const SharedBytes& body) {
    return body.size() > SharedBodies::kCopyMax && c.limits->memory.bodies != nullptr;
}

}  // namespace

Message with_shared_body(const Context& c, Message message) {
    if (is_for_keeping(c, message.body)) {
        message.topic = SharedBytes::copy(message.topic.view());
        message.body = c.limits->memory.bodies->keep(message.body);
    }
    return message;
}

void release_held_back(Context& c, Effects& out) {
    c.rare->held.reset();
    c.drop_idle_extras();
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
        c.packet_order.end_page();
    }
    // A subscription outlives the connection that made it, and the permission it was made under.
    if (c.access() != nullptr && !c.access()->may_receive(message.topic.view(), delivery.qos)) {
        ++c.counters->denied.deliveries;
        trace_loss(c, message.body.view(), kMayNotReceive, out);
        if (delivery.n != 0) {
            acknowledge(c, delivery.n, out);
        }
        return;
    }
    if (message.topic.view().ends_with("/request") && !(arrival.output_full && delivery.n == 0) &&
        hold_placeholder(c, delivery, message, arrival, out)) {
        return;
    }
    if (arrival.lacks_memory && defer(c, delivery, message, arrival, out)) {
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
        c.fail(ReasonCode::kQuotaExceeded, "the client does not read what it is sent", out,
               Cause::kNotReading);
        return;
    }
    if (delivery.n == 0 && !delivery.paced) {
        ask_for_inbox(c, message, arrival, out);
    }
    if ((!c.rare || c.rare->held == nullptr) && may_send(c, delivery) &&
        byte_window_.has_capacity(window_bytes(message), arrival.now)) {
        send_numbered(c, delivery, message, arrival, out);
        return;
    }
    // only deliveries wait [MQTT-3.3.4-10] [MQTT-4.9.0-3]
    hold(c, Held{delivery, message, arrival.set_now, arrival.now, nullptr});
    send_held(c, arrival.now, out);
    // The core bounds what it pushes from an inbox, and a page.
    if (delivery.n == 0 && !delivery.paced && c.rare && c.rare->held &&
        c.rare->held->bytes > c.limits->waiting_bytes_max) {
        ++c.counters->slow_closed;
        c.fail(ReasonCode::kQuotaExceeded, "the client does not acknowledge what it is sent", out,
               Cause::kNotAcknowledging);
    }
}

// It does not pass what waits only for the window of bytes, such as an older retained message of
// its topic. The client has not asked for that window. One of the inbox is never dropped. While
// the output is full it stays unacknowledged instead, which closes the core's window.
void Outbound::deliver_qos0(Context& c, const Delivery& delivery, const Message& message,
                            const Arrival& arrival, Effects& out) {
    if (c.rare && !c.rare->unread.empty() && !arrival.output_full && !delivery.paced) {
        on_drained(c, out);  // Under a flood of QoS 0 the output never runs empty.
    }
    HeldBack* held = c.rare ? c.rare->held.get() : nullptr;
    const bool waits =
        held != nullptr && (held->waits_for_window || held->qos0_count != 0 ||
                            held->deferred_bytes != 0 || delivery.keeps_place || delivery.n != 0);
    // The core counts a notice of dropped messages as told.
    const bool lacks_memory = arrival.lacks_memory && !delivery.paced &&
                              !message.topic.view().starts_with("$SYS/session/");
    if (delivery.n == 0 &&
        (arrival.output_full || lacks_memory ||
         (waits && !delivery.paced && held->bytes > c.limits->waiting_bytes_max / 4 * 3))) {
        ++c.counters->deliveries_dropped_full;
        ++c.tally.dropped_qos0;
        if (!arrival.output_full) {
            trace_loss(c, message.body.view(),
                       lacks_memory ? "the node has no memory for a client that is so slow"
                                    : "the client does not acknowledge what it is sent",
                       out);
        }
    } else if (waits) {
        ++held->qos0_count;
        hold(c, Held{delivery, message, arrival.set_now, arrival.now, nullptr});
        send_held(c, arrival.now, out);
    } else {
        write_publish(c, delivery, 0, message, arrival.set_now, out);
        if (delivery.n != 0 && !arrival.output_full) {
            acknowledge(c, delivery.n, out);
        } else if (delivery.n != 0) {
            c.extras().unread.push_back(delivery.n);
            c.packet_order.end_page();  // The driver then watches the output.
        }
    }
}

void Outbound::on_drained(Context& c, Effects& out) {
    if (c.rare) {
        for (const std::uint64_t n : std::exchange(c.rare->unread, {})) {
            acknowledge(c, n, out);
        }
        c.drop_idle_extras();
    }
}

void Outbound::limit_inflight(Context& c, std::uint32_t bytes_max) {
    const bool named = c.terms.receive_maximum != mqtt::ConnectProperties{}.receive_maximum;
    const std::uint32_t unset = named ? ByteWindow::kWidest : ByteWindow::kAdapting;
    byte_window_.set(bytes_max != 0 ? bytes_max : unset);
}

MonoMs Outbound::held_deadline(const Context& c) const {
    if (!c.rare || !c.rare->held || !c.rare->held->waits_for_window) {
        return 0;
    }
    return byte_window_.opens_at(window_bytes(c.rare->held->deliveries.front()));
}

bool Outbound::may_send(const Context& c, const Delivery& delivery) const {
    // [MQTT-3.3.4-9] [MQTT-4.9.0-2]
    if (in_flight_.size() >= c.window() && !CAUSEWAY_BUG(kReceiveMaximumExceeded)) {
        return false;
    }
    const std::uint64_t n = direct_count_ + std::max<std::uint64_t>(delivery.n, 1);
    if (in_flight_.size() != 0 && n >= in_flight_.oldest() + kPacketIds) {
        return false;  // The oldest one must keep its packet id to itself.
    }
    return c.consumer() == nullptr ||
           (shared_window_left(c) != 0 && !is_queue_message(c, packet_id_of(n)));
}

void Outbound::hold(Context& c, Held one) {
    std::unique_ptr<HeldBack>& held = c.extras().held;
    if (held == nullptr) {
        held = std::make_unique<HeldBack>();
    }
    if (one.message.body.size() > SharedBodies::kCopyMax) {
        one.message = with_shared_body(c, std::move(one.message));
    }
    held->add(one);
    held->deliveries.push_back(std::move(one));
}

void Outbound::send_numbered(Context& c, const Delivery& delivery, const Message& message,
                             const Arrival& at, Effects& out) {
    const std::uint64_t n = delivery.n != 0 ? direct_count_ + delivery.n : ++direct_count_;
    if (write_publish(c, delivery, packet_id_of(n), message, at.set_now, out)) {
        const std::uint32_t bytes = window_bytes(message);
        in_flight_.add(n, delivery.qos).bytes = bytes;
        byte_window_.sent(bytes, at.now);
    } else if (delivery.n != 0) {
        acknowledge(c, delivery.n, out);
    }
    if (Consumer* own = c.consumer()) {
        own->flight.passed(n);
    }
}

bool Outbound::write_publish(Context& c, const Delivery& delivery, std::uint16_t packet_id,
                             const Message& own, SetMs now, Effects& out) {
    std::unique_ptr<const Message> spoken;  // On the stack it would cost every delivery.
    if (c.access() != nullptr) {
        if (auto other = in_dialect(c, own)) {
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
        choose_alias(c, head);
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
        report_refusal(Cause::kTakesTooLittle, {}, out);
        c.tally.dropped_qos0 += delivery.qos == 0 ? 1 : 0;
        trace_loss(c, message.body.view(), "it is larger than the client's Maximum Packet Size",
                   out);
        return false;
    }
    if (head.topic_alias && !head.topic.empty()) {
        c.extras().sent_aliases.emplace_back(head.topic);
    }
    ++c.counters->deliveries_sent[delivery.qos];
    ++c.tally.messages_out;
    if (is_marked(message.body.view())) {
        trace_delivery(c, delivery, message, out);
    }
    const std::string_view tail = c.terms.version == Version::k5 ? body.both : body.payload;
    if (tail.size() <= SharedBodies::kCopyMax) {
        out.bytes.append(tail);
    } else {
        const SharedBytes whole = is_for_keeping(c, message.body)
                                      ? c.limits->memory.bodies->keep(message.body)
                                      : message.body;
        out.pieces.push_back({out.bytes.size(), whole.slice(whole.size() - tail.size())});
    }
    return true;
}

void Outbound::choose_alias(Context& c, mqtt::PublishHead& head) {
    const auto& known = c.extras().sent_aliases;
    const auto at = std::find(known.begin(), known.end(), head.topic);
    if (at != known.end()) {
        head.topic_alias = static_cast<std::uint16_t>(at - known.begin() + 1);
        head.topic = {};
    } else if (known.size() < client_alias_maximum_) {  // [MQTT-3.1.2-26] [MQTT-3.3.2-11]
        head.topic_alias = static_cast<std::uint16_t>(known.size() + 1);
    }
}

void Outbound::acknowledge(Context& c, std::uint64_t n, Effects& out) {
    // While the core has pushed far ahead, fewer and larger commands keep the client as busy.
    const std::size_t held = c.rare && c.rare->held ? c.rare->held->deliveries.size() : 0;
    const bool urgent = ++unflushed_acks_ >= std::max<std::size_t>((c.window() + 1U) / 2, held / 4);
    if (urgent) {
        unflushed_acks_ = 0;
    }
    out.acknowledged.push_back(Effects::Acknowledged{AckRange{c.epoch, n, n}, urgent});
}

void Outbound::complete(Context& c, Outstanding& item, Effects& out) {
    if (const std::uint64_t n = inbox_number(item.n); n != 0) {
        acknowledge(c, n, out);
    }
    // This is called while a packet is handled, so last_packet_at_ is now.
    byte_window_.acknowledged(item.bytes, c.timers.last_packet_at());
    in_flight_.erase(item);
    send_held(c, c.timers.last_packet_at(), out);
    out.queues.room = out.queues.room || c.consumer() != nullptr;
}

void Outbound::send_held(Context& c, MonoMs now, Effects& out) {
    // By extras_ each time: a delivery may end the session, and extras_ with it.
    while (c.rare && c.rare->held) {
        HeldBack& held = *c.rare->held;
        const Held& front = held.deliveries.front();
        const bool numbered = !front.source && front.delivery.qos != 0;
        const bool lacks_id =
            front.source ? shared_window_left(c) == 0 : numbered && !may_send(c, front.delivery);
        const bool lacks_bytes = numbered && !lacks_id && front.kind <= Held::Kind::kPlaceholder &&
                                 !has_bytes_for(c, byte_window_, front, now);
        if (lacks_id || lacks_bytes) {
            out.deadline_changed = out.deadline_changed || lacks_bytes;
            held.waits_for_window = lacks_bytes;
            return;
        }
        if (front.deferred != nullptr) {
            held.waits_for_window = false;
            held.reread_state = std::max(held.reread_state, HeldBack::RereadState::kDue);
            return;
        }
        if (front.kind == Held::Kind::kPlaceholder) {
            held.waits_for_window = false;
            if (const auto question = c.admission->offers.make_query(front.message, now)) {
                c.submit(make_token(Ticket::kOffer, 0), *question, c.access()->device_key(), out);
            }
            return;
        }
        Held next = std::move(held.deliveries.front());
        held.deliveries.pop_front();
        held.subtract(next);
        held.qos0_count -= numbered || next.source ? 0 : 1;
        if (held.deliveries.empty()) {
            release_held_back(c, out);
        }
        if (next.source) {
            send_queue_message(c, next, out);
        } else if (next.kind != Held::Kind::kVoid) {
            send_held_delivery(c, next, now, out);
        } else if (next.delivery.n != 0) {
            acknowledge(c, next.delivery.n, out);
        }
    }
}

void Outbound::send_held_delivery(Context& c, const Held& one, MonoMs now, Effects& out) {
    const SetMs set_now = one.set_now + (now - std::min(one.since, now));
    // The permission may have gone while it waited.
    const bool denied = c.access() != nullptr &&
                        !c.access()->may_receive(one.message.topic.view(), one.delivery.qos);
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
        send_numbered(c, one.delivery, one.message, {set_now, now, false}, out);
        return;
    }
    if (one.delivery.n != 0) {
        acknowledge(c, one.delivery.n, out);
    }
}

std::size_t Held::bytes() const {
    return sizeof(Held) + unmarked(message.body.view()).size() + message.topic.size() +
           delivery.subscription_ids.size() * sizeof(std::uint32_t) +
           (deferred != nullptr ? deferred->bytes : 0);
}

std::size_t Held::shared_bytes() const {
    return message.body.size() > SharedBodies::kCopyMax ? unmarked(message.body.view()).size() : 0;
}

void Outbound::on_puback(Context& c, const mqtt::Puback& packet, Effects& out) {
    Outstanding* item = in_flight_.find(packet.packet_id);
    if (item == nullptr) {
        queue_message_answered(c, packet, out);
        return;
    }
    if (item->qos != 1) {  // [MQTT-4.3.3-3]
        c.fail(ReasonCode::kProtocolError, "PUBACK for a QoS 2 message", out);
        return;
    }
    trace_acknowledgement(c, item->n, "PUBACK", packet.reason_code, out);
    complete(c, *item, out);
}

void Outbound::on_pubrec(Context& c, const mqtt::Pubrec& packet, Effects& out) {
    Outstanding* item = in_flight_.find(packet.packet_id);
    if (item == nullptr && !is_queue_message(c, packet.packet_id)) {
        // The client may have it from its last connection while it waits here to be sent again.
        // After a PUBREL it would take that copy for a new message.
        const bool may_follow = direct_count_ == 0 && c.rare && c.rare->held;
        if (!mqtt::is_error(packet.reason_code) && !may_follow) {  // else nothing to release
            send_pubrel(c, packet.packet_id, ReasonCode::kPacketIdentifierNotFound, out);
        }
        return;
    }
    if (item == nullptr || item->qos != 2) {
        c.fail(ReasonCode::kProtocolError, "PUBREC for a QoS 1 message", out);
        return;
    }
    trace_acknowledgement(c, item->n, "PUBREC", packet.reason_code, out);
    if (mqtt::is_error(packet.reason_code)) {  // [MQTT-4.4.0-2] [MQTT-4.8.2-6]
        complete(c, *item, out);               // the client has discarded it («MQTT 5.0 §4.3.3»)
        return;
    }
    if (item->received) {
        if (item->released) {
            send_pubrel(c, packet.packet_id, ReasonCode::kSuccess, out);
        }
        return;
    }
    item->received = true;
    if (inbox_number(item->n) == 0) {
        item->released = true;
        send_pubrel(c, packet.packet_id, ReasonCode::kSuccess, out);
        return;
    }
    if (CAUSEWAY_BUG(kPubrelBeforePubrecApplied)) {
        item->released = true;
        send_pubrel(c, packet.packet_id, ReasonCode::kSuccess, out);
    }
    causeway::Received received;
    received.epoch = c.epoch;
    received.n = inbox_number(item->n);
    c.submit(make_token(Ticket::kReceived, item->n), received, {}, out);
}

// PUBREL only now: a gateway that takes over must not send the message again after it.
void Outbound::on_pubrec_result(Context& c, std::uint64_t n, ResultCode code, Effects& out) {
    Outstanding* item = in_flight_.find(packet_id_of(n));
    if (item == nullptr || item->n != n) {
        return;  // the client has refused it meanwhile
    }
    if (code != ResultCode::kOk && code != ResultCode::kNotFound) {  // [MQTT-4.3.3-6]
        c.fail(ReasonCode::kQuotaExceeded, "a PUBREC could not be noted", out, Cause::kNotStored);
        return;
    }
    if (CAUSEWAY_BUG(kPubrelBeforePubrecApplied)) {
        return;
    }
    item->released = true;  // [MQTT-4.3.3-4]
    send_pubrel(
        c, packet_id_of(n),
        code == ResultCode::kOk ? ReasonCode::kSuccess : ReasonCode::kPacketIdentifierNotFound,
        out);
}

void Outbound::on_pubcomp(Context& c, const mqtt::Pubcomp& packet, Effects& out) {
    Outstanding* item = in_flight_.find(packet.packet_id);
    if (item == nullptr && !is_queue_message(c, packet.packet_id)) {
        return;
    }
    if (item == nullptr || item->qos != 2 || !item->released) {
        c.fail(ReasonCode::kProtocolError, "PUBCOMP without PUBREL", out);
        return;
    }
    complete(c, *item, out);
}

void Outbound::on_release(Context& c, const Delivery& delivery, Effects& out) {
    if (c.phase != Phase::kOnline || delivery.epoch != c.epoch) {
        return;
    }
    Outstanding& item = in_flight_.add(delivery.n, 2);
    item.received = true;
    item.released = true;
    send_pubrel(c, packet_id_of(delivery.n), ReasonCode::kSuccess, out);  // [MQTT-4.3.3-5]
}

}  // namespace causeway::session
