#include "gateway/devices/session/waiting.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/hash.h"
#include "core/message/reread.h"

namespace causeway::session {
namespace {

// Returns whether the delivery follows the deferred ones without a gap, with equal QoS and DUP.
bool continues(const Held& place, const Delivery& delivery) {
    return place.deferred != nullptr && place.delivery.n != 0 &&
           place.deferred->last + 1 == delivery.n && place.delivery.qos == delivery.qos &&
           place.delivery.dup == delivery.dup;
}

Held held_from_reread(const Context& c, const Held& place, const RereadMessage& read) {
    Held one{place.delivery, place.message, place.set_now, place.since, nullptr};
    one.is_copy = true;
    one.message.body =
        read.body.size() > SharedBodies::kCopyMax && c.limits->memory.bodies != nullptr
            ? c.limits->memory.bodies->keep(read.body)
            : SharedBytes::copy(read.body);
    if (place.delivery.n != 0) {
        one.delivery.n = read.n;
        one.delivery.retain = read.retain;
        one.delivery.subscription_ids = read.subscription_ids;
        one.message.topic = SharedBytes::copy(read.topic);
        one.message.expires_at = read.expires_at;
    }
    return one;
}

}  // namespace

void HeldBack::add(const Held& one) {
    bytes += one.bytes();
    shared_bytes += one.shared_bytes();
    deferred_bytes += one.deferred != nullptr ? one.deferred->bytes : 0;
}

void HeldBack::subtract(const Held& one) {
    bytes -= one.bytes();
    shared_bytes -= one.shared_bytes();
    deferred_bytes -= one.deferred != nullptr ? one.deferred->bytes : 0;
}

bool Outbound::defer(Context& c, const Delivery& delivery, const Message& message,
                     const Arrival& arrival, Effects& out) {
    const std::size_t bytes = RereadMessage{}.bytes() + message.topic.size() + message.body.size();
    // A small retained message is not deferred, since its placeholder would be as large.
    const bool is_retained = delivery.paced && message.body.size() > SharedBodies::kCopyMax;
    if ((delivery.n == 0 && !is_retained) || !c.limits->memory.may_reread ||
        !c.limits->memory.may_reread()) {
        return false;
    }
    ++c.counters->limits.memory_deferred;
    HeldBack* held = c.rare ? c.rare->held.get() : nullptr;
    if (held != nullptr && continues(held->deliveries.back(), delivery)) {
        Held& place = held->deliveries.back();
        held->subtract(place);
        place.deferred->last = delivery.n;
        place.deferred->bytes += bytes;
        place.deferred->largest_bytes = std::max(place.deferred->largest_bytes, bytes);
        held->add(place);
        return true;
    }
    Held place{delivery, {}, arrival.set_now, arrival.now, nullptr};
    place.deferred = std::make_unique<Deferred>(Deferred{delivery.n, bytes, bytes});
    if (delivery.n == 0) {
        place.message = {SharedBytes::copy(message.topic.view()), {}, message.expires_at};
        place.deferred->hash = hash64(message.body.view());
    }
    hold(c, std::move(place));
    c.rare->held->qos0_count += delivery.qos == 0 ? 1 : 0;
    send_held(c, arrival.now, out);
    return true;
}

void Outbound::reread(Context& c, std::string_view detail, MonoMs now, Effects& out) {
    HeldBack& held = *c.rare->held;
    RereadAnswer answer;
    if (detail.empty() || !decode(detail, answer)) {
        held.reread_state = HeldBack::RereadState::kFailed;
        return;
    }
    held.reread_state = HeldBack::RereadState::kNone;
    Held place = std::move(held.deliveries.front());
    held.deliveries.pop_front();
    held.subtract(place);
    const std::size_t at_qos0 = place.delivery.qos == 0 ? 1 : 0;
    held.qos0_count -= at_qos0;
    const std::size_t behind = held.deliveries.size();
    std::ranges::reverse(answer.messages);
    for (const RereadMessage& read : answer.messages) {
        place.deferred->bytes -= std::min<std::size_t>(place.deferred->bytes, read.bytes());
        held.add(held.deliveries.emplace_front(held_from_reread(c, place, read)));
    }
    if (answer.upto < place.deferred->last) {
        place.delivery.n = answer.upto + 1;
        held.add(place);
        const auto read = static_cast<std::ptrdiff_t>(answer.messages.size());
        held.deliveries.insert(held.deliveries.begin() + read, std::move(place));
    }
    held.qos0_count += at_qos0 * (held.deliveries.size() - behind);
    if (held.deliveries.empty()) {
        release_held_back(c, out);
    }
    send_held(c, now, out);
}

std::optional<Waiting::Wanted> Waiting::wanted_reread() const {
    if (held_ == nullptr || held_->reread_state != HeldBack::RereadState::kDue) {
        return std::nullopt;
    }
    const Held& place = held_->deliveries.front();
    return Wanted{place.deferred->largest_bytes,
                  std::max(place.deferred->largest_bytes, place.deferred->bytes),
                  place.delivery.n == 0 ? place.message.topic.view() : c_.client_id};
}

void Waiting::reread(std::size_t bytes, Effects& out) {
    const Held& place = held_->deliveries.front();
    held_->reread_state = HeldBack::RereadState::kAsked;
    const Reread command{c_.epoch, place.delivery.n,           place.deferred->last,
                         bytes,    place.message.topic.view(), place.deferred->hash};
    c_.submit(make_token(Ticket::kReread, 0), command, command.topic, out);
}

void Waiting::copy_held_messages() {
    if (held_ == nullptr) {
        return;
    }
    if (held_->reread_state == HeldBack::RereadState::kFailed) {
        held_->reread_state = HeldBack::RereadState::kDue;
    }
    for (auto at = held_->deliveries.rbegin(); at != held_->deliveries.rend(); ++at) {
        Held& one = *at;
        if (std::exchange(one.is_copy, true)) {
            break;  // All earlier deliveries are copies too.
        }
        if (one.shared_bytes() == 0) {
            one.message.topic = SharedBytes::copy(one.message.topic.view());
            one.message.body = SharedBytes::copy(one.message.body.view());
        }
    }
}

void Waiting::close_for_memory(bool flush, Effects& out) {
    ++c_.counters->limits.memory_closed;
    c_.fail(mqtt::ReasonCode::kQuotaExceeded, "the node has no memory for a client that is so slow",
            out, Cause::kNoMemory);
    out.end = flush ? End::kFlush : End::kNow;
}

}  // namespace causeway::session
