#include "gateway/devices/session/waiting.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/hash.h"
#include "core/message/reread.h"

namespace causeway::session {
namespace {

// Returns whether the delivery follows the deferred ones without a gap, with equal QoS and DUP.
bool continues(const HeldDelivery& place, const Delivery& delivery) {
    return place.deferred != nullptr && place.delivery.n != 0 &&
           place.deferred->last_number + 1 == delivery.n && place.delivery.qos == delivery.qos &&
           place.delivery.dup == delivery.dup;
}

HeldDelivery held_from_reread(const Context& c, const HeldDelivery& place,
                              const RereadMessage& read) {
    HeldDelivery one{place.delivery, place.message, place.set_time_at_arrival, place.held_since,
                     nullptr};
    one.has_own_copy_of_message = true;
    one.message.body =
        read.body.size() > SharedBodies::kCopiedBodyBytesMax && c.limits->memory.bodies != nullptr
            ? c.limits->memory.bodies->intern(read.body)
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

void HeldDeliveries::add_to_byte_counts(const HeldDelivery& one) {
    bytes += one.bytes();
    shared_bytes += one.shared_bytes();
    deferred_bytes += one.deferred != nullptr ? one.deferred->bytes : 0;
}

void HeldDeliveries::subtract_from_byte_counts(const HeldDelivery& one) {
    bytes -= one.bytes();
    shared_bytes -= one.shared_bytes();
    deferred_bytes -= one.deferred != nullptr ? one.deferred->bytes : 0;
}

bool Outbound::hold_reread_placeholder(Context& c, const Delivery& delivery, const Message& message,
                                       const Arrival& arrival, Effects& out) {
    const std::size_t bytes = RereadMessage{}.bytes() + message.topic.size() + message.body.size();
    // A small retained message is not deferred, since its placeholder would be as large.
    const bool is_retained =
        delivery.paced && message.body.size() > SharedBodies::kCopiedBodyBytesMax;
    if ((delivery.n == 0 && !is_retained) || !c.limits->memory.may_reread ||
        !c.limits->memory.may_reread()) {
        return false;
    }
    ++c.counters->limits.memory_deferred;
    HeldDeliveries* held = c.lazy_state ? c.lazy_state->held_deliveries.get() : nullptr;
    if (held != nullptr && continues(held->deliveries.back(), delivery)) {
        HeldDelivery& place = held->deliveries.back();
        held->subtract_from_byte_counts(place);
        place.deferred->last_number = delivery.n;
        place.deferred->bytes += bytes;
        place.deferred->largest_bytes = std::max(place.deferred->largest_bytes, bytes);
        held->add_to_byte_counts(place);
        return true;
    }
    HeldDelivery place{delivery, {}, arrival.set_now, arrival.now, nullptr};
    place.deferred = std::make_unique<MessagesToReread>(MessagesToReread{delivery.n, bytes, bytes});
    if (delivery.n == 0) {
        place.message = {SharedBytes::copy(message.topic.view()), {}, message.expires_at};
        place.deferred->retained_body_hash = hash64(message.body.view());
    }
    hold_delivery(c, std::move(place));
    c.lazy_state->held_deliveries->qos0_count += delivery.qos == 0 ? 1 : 0;
    send_held_deliveries(c, arrival.now, out);
    return true;
}

void Outbound::on_reread_result(Context& c, std::string_view detail, MonoMs now, Effects& out) {
    HeldDeliveries& held = *c.lazy_state->held_deliveries;
    RereadAnswer answer;
    if (detail.empty() || !decode(detail, answer)) {
        held.reread_state = HeldDeliveries::RereadState::kFailed;
        return;
    }
    held.reread_state = HeldDeliveries::RereadState::kNone;
    HeldDelivery place = std::move(held.deliveries.front());
    held.deliveries.pop_front();
    held.subtract_from_byte_counts(place);
    const std::size_t at_qos0 = place.delivery.qos == 0 ? 1 : 0;
    held.qos0_count -= at_qos0;
    const std::size_t behind = held.deliveries.size();
    std::ranges::reverse(answer.messages);
    for (const RereadMessage& read : answer.messages) {
        place.deferred->bytes -= std::min<std::size_t>(place.deferred->bytes, read.bytes());
        held.add_to_byte_counts(held.deliveries.emplace_front(held_from_reread(c, place, read)));
    }
    if (answer.upto < place.deferred->last_number) {
        place.delivery.n = answer.upto + 1;
        held.add_to_byte_counts(place);
        const auto read = static_cast<std::ptrdiff_t>(answer.messages.size());
        held.deliveries.insert(held.deliveries.begin() + read, std::move(place));
    }
    held.qos0_count += at_qos0 * (held.deliveries.size() - behind);
    if (held.deliveries.empty()) {
        free_held_deliveries(c, out);
    }
    send_held_deliveries(c, now, out);
}

std::optional<HeldDeliveriesView::PendingReread> HeldDeliveriesView::deferred_messages_to_reread()
    const {
    if (held_deliveries_ == nullptr ||
        held_deliveries_->reread_state != HeldDeliveries::RereadState::kDue) {
        return std::nullopt;
    }
    const HeldDelivery& place = held_deliveries_->deliveries.front();
    return PendingReread{place.deferred->largest_bytes,
                         std::max(place.deferred->largest_bytes, place.deferred->bytes),
                         place.delivery.n == 0 ? place.message.topic.view() : context_.client_id};
}

void HeldDeliveriesView::request_reread(std::size_t bytes, Effects& out) {
    const HeldDelivery& place = held_deliveries_->deliveries.front();
    held_deliveries_->reread_state = HeldDeliveries::RereadState::kAsked;
    const Reread command{
        context_.epoch, place.delivery.n,           place.deferred->last_number,
        bytes,          place.message.topic.view(), place.deferred->retained_body_hash};
    context_.submit(make_token(Ticket::kReread, 0), command, command.topic, out);
}

void HeldDeliveriesView::copy_held_messages() {
    if (held_deliveries_ == nullptr) {
        return;
    }
    if (held_deliveries_->reread_state == HeldDeliveries::RereadState::kFailed) {
        held_deliveries_->reread_state = HeldDeliveries::RereadState::kDue;
    }
    for (auto at = held_deliveries_->deliveries.rbegin(); at != held_deliveries_->deliveries.rend();
         ++at) {
        HeldDelivery& one = *at;
        if (std::exchange(one.has_own_copy_of_message, true)) {
            break;  // All earlier deliveries have their own copies already.
        }
        if (one.shared_bytes() == 0) {
            one.message.topic = SharedBytes::copy(one.message.topic.view());
            one.message.body = SharedBytes::copy(one.message.body.view());
        }
    }
}

void HeldDeliveriesView::disconnect_to_free_memory(bool flush, Effects& out) {
    ++context_.counters->limits.memory_closed;
    context_.disconnect_with_error(mqtt::ReasonCode::kQuotaExceeded,
                                   "the node has no memory for a client that is so slow", out,
                                   Cause::kNoMemory);
    out.end = flush ? End::kFlush : End::kNow;
}

}  // namespace causeway::session
