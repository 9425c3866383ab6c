// What the client is sent, and its acknowledgements. Packet ids follow from the number of the
// delivery (packet_id_of), so that every gateway uses the same ones: the core's number for a
// session with an inbox, the connection's own for one without. If a session gets its inbox later,
// the inbox's numbers continue the connection's own. No other gateway will see such a session.
#include <algorithm>

#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "gateway/devices/session/effects.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

constexpr std::size_t kCopyMax = 1024;  // a larger body is sent by reference
constexpr std::uint64_t kPacketIds = 65'535;
constexpr std::size_t kAliasedTopicMin = 4;  // a shorter one takes as much as its alias
constexpr std::size_t kDoneMax = 64;         // kept in front of the oldest outstanding number
constexpr std::size_t kIdleMax = 16;         // places kept while nothing is outstanding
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

}  // namespace

void Session::on_delivery(const Delivery& delivery, const Message& message, const Arrival& arrival,
                          Effects& out) {
    if (phase_ != Phase::kOnline || delivery.epoch != epoch_) {
        if (delivery.n == 0) {
            trace_loss(message.body.view(), "the connection has ended", out);
        }
        return;
    }
    page_ended_ = page_ended_ || delivery.ends_page;
    // A subscription outlives the connection that made it, and the permission it was made under.
    if (access() != nullptr && !access()->may_receive(message.topic.view(), delivery.qos)) {
        ++counters_->deliveries_denied;
        trace_loss(message.body.view(), kMayNotReceive, out);
        if (delivery.n != 0) {
            acknowledge(delivery.n, out);
        }
        return;
    }
    if (message.topic.view().ends_with("/request") && !(arrival.output_full && delivery.n == 0) &&
        hold_place(delivery, message, arrival, out)) {
        return;
    }
    if (arrival.output_full && delivery.n == 0) {
        trace_loss(message.body.view(), "the client does not read what it is sent", out);
    }
    if (delivery.qos == 0) {
        deliver_qos0(delivery, message, arrival, out);
        return;
    }
    if (arrival.output_full && delivery.n == 0) {
        ++counters_->slow_closed;
        fail(ReasonCode::kQuotaExceeded, "the client does not read what it is sent", out,
             Cause::kNotReading);
        return;
    }
    if (delivery.n == 0 && !delivery.paced) {
        ask_for_inbox(message, out);
    }
    if ((!extras_ || extras_->held == nullptr) && may_send(delivery) &&
        byte_window_.takes(window_bytes(message), arrival.now)) {
        send_numbered(delivery, message, arrival, out);
        return;
    }
    // only deliveries wait [MQTT-3.3.4-10] [MQTT-4.9.0-3]
    hold(Held{delivery, message, arrival.set_now, arrival.now, nullptr});
    send_held(arrival.now, out);
    // The core bounds what it pushes from an inbox, and a page.
    if (delivery.n == 0 && !delivery.paced && extras_ && extras_->held &&
        extras_->held->bytes > limits_->waiting_bytes_max) {
        ++counters_->slow_closed;
        fail(ReasonCode::kQuotaExceeded, "the client does not acknowledge what it is sent", out,
             Cause::kNotAcknowledging);
    }
}

// A client that falls behind needs an inbox before memory runs out. It is asked for at each 16th of
// the limit, by an acknowledgement of number 0, which a set below level 13 ignores.
void Session::ask_for_inbox(const Message& message, Effects& out) const {
    const std::uint64_t behind =
        byte_window_.in_flight() + (extras_ && extras_->held ? extras_->held->bytes : 0);
    const std::uint64_t step = limits_->waiting_bytes_max / 16 + 1;
    if (behind != 0 && behind % step + sizeof(Held) + window_bytes(message) >= step) {
        out.acknowledged.push_back(Effects::Acknowledged{AckRange{epoch_, 0, 0}, true});
    }
}

// It does not pass what waits only for the window of bytes, such as an older retained message of
// its topic. The client has not asked for that window.
void Session::deliver_qos0(const Delivery& delivery, const Message& message, const Arrival& arrival,
                           Effects& out) {
    HeldBack* held = extras_ ? extras_->held.get() : nullptr;
    const bool waits = held != nullptr && (held->lacks_bytes || held->qos0_count != 0);
    if (arrival.output_full ||
        (waits && !delivery.paced && held->bytes > limits_->waiting_bytes_max / 4 * 3)) {
        ++counters_->deliveries_dropped_full;
        ++tally_.dropped_qos0;
        if (!arrival.output_full) {
            trace_loss(message.body.view(), "the client does not acknowledge what it is sent", out);
        }
    } else if (waits) {
        ++held->qos0_count;
        hold(Held{delivery, message, arrival.set_now, arrival.now, nullptr});
        send_held(arrival.now, out);
    } else {
        write_publish(delivery, 0, message, arrival.set_now, out);
    }
}

void Session::limit_inflight(std::uint32_t bytes_max) {
    const bool named = client_receive_maximum_ != mqtt::ConnectProperties{}.receive_maximum;
    const std::uint32_t unset = named ? ByteWindow::kWidest : ByteWindow::kAdapting;
    byte_window_.set(bytes_max != 0 ? bytes_max : unset);
}

// Of the first that is held. A window that the hub has chosen must not cost a client its
// connection.
bool Session::has_bytes_for(const Message& message, MonoMs now) const {
    return byte_window_.takes(window_bytes(message), now) ||
           (byte_window_.adapts() && extras_->held->bytes > limits_->waiting_bytes_max / 2);
}

MonoMs Session::held_deadline() const {
    if (!extras_ || !extras_->held || !extras_->held->lacks_bytes) {
        return 0;
    }
    return byte_window_.opens_at(window_bytes(extras_->held->deliveries.front().message));
}

bool Session::may_send(const Delivery& delivery) const {
    // [MQTT-3.3.4-9] [MQTT-4.9.0-2]
    if (outstanding() >= window() && !CAUSEWAY_BUG(kReceiveMaximumExceeded)) {
        return false;
    }
    const std::uint64_t n = direct_count_ + std::max<std::uint64_t>(delivery.n, 1);
    if (outstanding() != 0 && n >= oldest_outstanding() + kPacketIds) {
        return false;  // The oldest one must keep its packet id to itself.
    }
    return consumer() == nullptr ||
           (shared_window_left() != 0 && !is_queue_message(packet_id_of(n)));
}

void Session::hold(Held one) {
    std::unique_ptr<HeldBack>& held = extras().held;
    if (held == nullptr) {
        held = std::make_unique<HeldBack>();
    }
    held->bytes += one.bytes();
    held->deliveries.push_back(std::move(one));
}

void Session::send_numbered(const Delivery& delivery, const Message& message, const Arrival& at,
                            Effects& out) {
    const std::uint64_t n = delivery.n != 0 ? direct_count_ + delivery.n : ++direct_count_;
    if (write_publish(delivery, packet_id_of(n), message, at.set_now, out)) {
        const std::uint32_t bytes = window_bytes(message);
        add_outstanding(n, delivery.qos).bytes = bytes;
        byte_window_.sent(bytes, at.now);
    } else if (delivery.n != 0) {
        acknowledge(delivery.n, out);
    }
    if (Consumer* own = consumer()) {
        own->flight.passed(n);
    }
}

bool Session::write_publish(const Delivery& delivery, std::uint16_t packet_id, const Message& own,
                            SetMs now, Effects& out) {
    std::unique_ptr<const Message> spoken;  // On the stack it would cost every delivery.
    if (access() != nullptr) {
        if (auto other = in_dialect(own)) {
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
        choose_alias(head);
    }
    // A packet the client would not take is not sent and counts as done [MQTT-3.1.2-24, -25].
    std::size_t size = mqtt::publish_size(head, version_);
    if (client_packet_bytes_max_ != 0 && size > client_packet_bytes_max_ && !head.topic.empty() &&
        head.topic_alias) {
        head.topic_alias.reset();  // a new one makes the packet longer
        size = mqtt::publish_size(head, version_);
    }
    if ((client_packet_bytes_max_ != 0 && size > client_packet_bytes_max_) ||
        !mqtt::encode_publish_head(head, version_, out.bytes)) {
        ++counters_->deliveries_dropped_too_large;
        tally_.dropped_qos0 += delivery.qos == 0 ? 1 : 0;
        trace_loss(message.body.view(), "it is larger than the client's Maximum Packet Size", out);
        return false;
    }
    if (head.topic_alias && !head.topic.empty()) {
        extras().sent_aliases.emplace_back(head.topic);
    }
    ++counters_->deliveries_sent[delivery.qos];
    ++tally_.messages_out;
    if (is_marked(message.body.view())) {
        trace_delivery(delivery, message, out);
    }
    const std::string_view tail = version_ == Version::k5 ? body.both : body.payload;
    if (tail.size() <= kCopyMax) {
        out.bytes.append(tail);
    } else {
        out.pieces.push_back(Effects::Piece{out.bytes.size(), message.body.slice_of(tail)});
    }
    return true;
}

void Session::choose_alias(mqtt::PublishHead& head) {
    const auto& known = extras().sent_aliases;
    const auto at = std::find(known.begin(), known.end(), head.topic);
    if (at != known.end()) {
        head.topic_alias = static_cast<std::uint16_t>(at - known.begin() + 1);
        head.topic = {};
    } else if (known.size() < client_alias_maximum_) {  // [MQTT-3.1.2-26] [MQTT-3.3.2-11]
        head.topic_alias = static_cast<std::uint16_t>(known.size() + 1);
    }
}

Session::Outstanding& Session::add_outstanding(std::uint64_t n, std::uint8_t qos) {
    const auto begin = outstanding_.begin() + outstanding_head_;
    const auto at = std::lower_bound(begin, outstanding_.end(), n,
                                     [](const Outstanding& a, std::uint64_t b) { return a.n < b; });
    return *outstanding_.insert(at, Outstanding{n, qos, false, false, 0});
}

Session::Outstanding* Session::find_outstanding(std::uint16_t packet_id) {
    const auto begin = outstanding_.begin() + outstanding_head_;
    if (begin == outstanding_.end() || packet_id == 0) {
        return nullptr;
    }
    // Numbers outstanding span less than 65,535, so the id tells which one it is.
    const std::uint64_t delta = (packet_id + kPacketIds - packet_id_of(begin->n)) % kPacketIds;
    const std::uint64_t n = begin->n + delta;
    const auto at = std::lower_bound(begin, outstanding_.end(), n,
                                     [](const Outstanding& a, std::uint64_t b) { return a.n < b; });
    return at != outstanding_.end() && at->n == n ? &*at : nullptr;
}

void Session::acknowledge(std::uint64_t n, Effects& out) {
    // While the core has pushed far ahead, fewer and larger commands keep the client as busy.
    const std::size_t held = extras_ && extras_->held ? extras_->held->deliveries.size() : 0;
    const bool urgent = ++unflushed_acks_ >= std::max<std::size_t>((window() + 1U) / 2, held / 4);
    if (urgent) {
        unflushed_acks_ = 0;
    }
    out.acknowledged.push_back(Effects::Acknowledged{AckRange{epoch_, n, n}, urgent});
}

void Session::complete(Outstanding& item, Effects& out) {
    if (const std::uint64_t n = inbox_number(item.n); n != 0) {
        acknowledge(n, out);
    }
    // This is called while a packet is handled, so last_packet_at_ is now.
    byte_window_.acknowledged(item.bytes, last_packet_at_);
    const std::ptrdiff_t at = &item - outstanding_.data();
    const auto head = static_cast<std::ptrdiff_t>(outstanding_head_);
    if (at != head) {
        outstanding_.erase(outstanding_.begin() + at);
    } else if (++outstanding_head_ == outstanding_.size()) {
        outstanding_.clear();
        outstanding_head_ = 0;
        if (outstanding_.capacity() > kIdleMax) {  // of a burst
            outstanding_.shrink_to_fit();
        }
    } else if (outstanding_head_ >= kDoneMax && outstanding_head_ * 2 > outstanding_.size()) {
        outstanding_.erase(outstanding_.begin(), outstanding_.begin() + head + 1);
        outstanding_head_ = 0;
    }
    send_held(last_packet_at_, out);
    out.queue_room = out.queue_room || consumer() != nullptr;
}

void Session::send_held(MonoMs now, Effects& out) {
    // By extras_ each time: a delivery may end the session, and extras_ with it.
    while (extras_ && extras_->held) {
        HeldBack& held = *extras_->held;
        const Held& front = held.deliveries.front();
        const bool numbered = !front.source && front.delivery.qos != 0;
        const bool lacks_id =
            front.source ? shared_window_left() == 0 : numbered && !may_send(front.delivery);
        const bool lacks_bytes = numbered && !lacks_id && front.kind <= Held::Kind::kPlace &&
                                 !has_bytes_for(front.message, now);
        if (lacks_id || lacks_bytes) {
            out.deadline_changed = out.deadline_changed || lacks_bytes;
            held.lacks_bytes = lacks_bytes;
            return;
        }
        if (front.kind == Held::Kind::kPlace) {
            held.lacks_bytes = false;
            if (const auto question = admission_->offers.ask(front.message, now)) {
                submit(make_token(Ticket::kOffer, 0), *question, access()->device_key(), out);
            }
            return;
        }
        Held next = std::move(held.deliveries.front());
        held.deliveries.pop_front();
        held.bytes -= next.bytes();
        held.qos0_count -= numbered || next.source ? 0 : 1;
        if (held.deliveries.empty()) {
            extras_->held.reset();
            drop_idle_extras();
            out.queue_room = out.queue_room || consumer() != nullptr;
        }
        if (next.source) {
            send_queue_message(next, out);
        } else if (next.kind != Held::Kind::kVoid) {
            send_waited(next, now, out);
        } else if (next.delivery.n != 0) {
            acknowledge(next.delivery.n, out);
        }
    }
}

void Session::send_waited(const Held& one, MonoMs now, Effects& out) {
    const SetMs set_now = one.set_now + (now - std::min(one.since, now));
    // The permission may have gone while it waited.
    const bool denied =
        access() != nullptr && !access()->may_receive(one.message.topic.view(), one.delivery.qos);
    // [MQTT-3.3.2-5], but what was sent once is completed.
    const bool expired =
        !one.delivery.dup && one.message.expires_at != 0 && one.message.expires_at <= set_now;
    if (!denied && !expired) {
        if (one.delivery.qos == 0) {
            write_publish(one.delivery, 0, one.message, set_now, out);
        } else {
            send_numbered(one.delivery, one.message, {set_now, now, false}, out);
        }
        return;
    }
    ++(denied ? counters_->deliveries_denied : counters_->deliveries_expired);
    if (denied) {
        trace_loss(one.message.body.view(), kMayNotReceive, out);
    } else {
        trace_loss(one.message.body.view(), "while the client's window was full", out,
                   trace::StepKind::kExpired);
    }
    if (one.delivery.n != 0) {
        acknowledge(one.delivery.n, out);
    }
}

std::size_t Session::Held::bytes() const {
    return sizeof(Held) + unmarked(message.body.view()).size() + message.topic.size() +
           delivery.subscription_ids.size() * sizeof(std::uint32_t);
}

void Session::handle(const mqtt::Puback& packet, Effects& out) {
    Outstanding* item = find_outstanding(packet.packet_id);
    if (item == nullptr) {
        queue_message_answered(packet, out);
        return;
    }
    if (item->qos != 1) {  // [MQTT-4.3.3-3]
        fail(ReasonCode::kProtocolError, "PUBACK for a QoS 2 message", out);
        return;
    }
    trace_acknowledgement(item->n, "PUBACK", packet.reason_code, out);
    complete(*item, out);
}

void Session::handle(const mqtt::Pubrec& packet, Effects& out) {
    Outstanding* item = find_outstanding(packet.packet_id);
    if (item == nullptr && !is_queue_message(packet.packet_id)) {
        // The client may have it from its last connection while it waits here to be sent again.
        // After a PUBREL it would take that copy for a new message.
        const bool may_follow = direct_count_ == 0 && extras_ && extras_->held;
        if (!mqtt::is_error(packet.reason_code) && !may_follow) {  // else nothing to release
            send_pubrel(packet.packet_id, ReasonCode::kPacketIdentifierNotFound, out);
        }
        return;
    }
    if (item == nullptr || item->qos != 2) {
        fail(ReasonCode::kProtocolError, "PUBREC for a QoS 1 message", out);
        return;
    }
    trace_acknowledgement(item->n, "PUBREC", packet.reason_code, out);
    if (mqtt::is_error(packet.reason_code)) {  // [MQTT-4.4.0-2] [MQTT-4.8.2-6]
        complete(*item, out);                  // the client has discarded it («MQTT 5.0 §4.3.3»)
        return;
    }
    if (item->received) {
        if (item->released) {
            send_pubrel(packet.packet_id, ReasonCode::kSuccess, out);
        }
        return;
    }
    item->received = true;
    if (inbox_number(item->n) == 0) {
        item->released = true;
        send_pubrel(packet.packet_id, ReasonCode::kSuccess, out);
        return;
    }
    if (CAUSEWAY_BUG(kPubrelBeforePubrecApplied)) {
        item->released = true;
        send_pubrel(packet.packet_id, ReasonCode::kSuccess, out);
    }
    causeway::Received received;
    received.epoch = epoch_;
    received.n = inbox_number(item->n);
    submit(make_token(Ticket::kReceived, item->n), received, {}, out);
}

// PUBREL only now: a gateway that takes over must not send the message again after it.
void Session::noted(std::uint64_t n, ResultCode code, Effects& out) {
    Outstanding* item = find_outstanding(packet_id_of(n));
    if (item == nullptr || item->n != n) {
        return;  // the client has refused it meanwhile
    }
    if (code != ResultCode::kOk && code != ResultCode::kNotFound) {  // [MQTT-4.3.3-6]
        fail(ReasonCode::kQuotaExceeded, "a PUBREC could not be noted", out, Cause::kNotStored);
        return;
    }
    if (CAUSEWAY_BUG(kPubrelBeforePubrecApplied)) {
        return;
    }
    item->released = true;  // [MQTT-4.3.3-4]
    send_pubrel(
        packet_id_of(n),
        code == ResultCode::kOk ? ReasonCode::kSuccess : ReasonCode::kPacketIdentifierNotFound,
        out);
}

void Session::handle(const mqtt::Pubcomp& packet, Effects& out) {
    Outstanding* item = find_outstanding(packet.packet_id);
    if (item == nullptr && !is_queue_message(packet.packet_id)) {
        return;
    }
    if (item == nullptr || item->qos != 2 || !item->released) {
        fail(ReasonCode::kProtocolError, "PUBCOMP without PUBREL", out);
        return;
    }
    complete(*item, out);
}

void Session::send_pubrel(std::uint16_t packet_id, mqtt::ReasonCode code, Effects& out) {
    send(mqtt::Pubrel{packet_id, code, {}}, out);
}

void Session::on_release(const Delivery& delivery, Effects& out) {
    if (phase_ != Phase::kOnline || delivery.epoch != epoch_) {
        return;
    }
    Outstanding& item = add_outstanding(delivery.n, 2);
    item.received = true;
    item.released = true;
    send_pubrel(packet_id_of(delivery.n), ReasonCode::kSuccess, out);  // [MQTT-4.3.3-5]
}

}  // namespace causeway::session
