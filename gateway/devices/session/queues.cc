// `$queue/NAME`: a client consumes an operator queue. The driver leases messages for it
// (gateway/devices/server/queue_consumers.h); here they become QoS 1 publishes whose PUBACK removes
// the message from its queue.
//
// A subscription belongs to the session, so the core keeps it if the session can outlast this
// connection. A message belongs to its queue, and goes back there when the connection ends.
#include <algorithm>

#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/message/body.h"
#include "core/message/topic.h"
#include "core/queue/attributes.h"
#include "core/queue/name.h"
#include "core/trace/context.h"
#include "gateway/access/history/history.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;

namespace {

constexpr std::size_t kQueueRoomMax = 64;  // leased for a client in advance

auto is_named(std::string_view name) {
    return [name](const QueueSubscription& one) { return one.queue == name; };
}

// Left out if MQTT has no such string.
void add_user_property(std::string_view name, std::string_view value, std::string& out) {
    mqtt::ForwardProperties one;
    one.user_properties.push_back({name, value});
    const std::size_t before = out.size();
    if (!valid_utf8(value) || !mqtt::append_forward_properties(one, out)) {
        out.resize(before);
    }
}

// What a sender could pass off as the hub's word, and the system attributes of SQS.
bool is_hidden_attribute(std::string_view name) {
    const auto own = {"topic", "clientid", "key", "reason", "receive_count", "sent_at_ms", "tag"};
    return name.starts_with("AWS.") || std::find(own.begin(), own.end(), name) != own.end();
}

// one_line(), because a client may close on a control character («MQTT 5.0 §1.5.4»).
std::string properties_of(const LeasedMessage& leased, std::string_view of_publish) {
    const QueueMessage& message = leased.message;
    std::string all(trace::without_carried(of_publish));
    ByteReader attributes(leased.attributes);
    for (mq::Attribute one; mq::next_attribute(attributes, one);) {
        if (is_hidden_attribute(one.name)) {
            continue;
        }
        const bool binary = one.type.starts_with("Binary");
        add_user_property(one_line(one.name), binary ? to_base64(one.value) : one_line(one.value),
                          all);
    }
    const std::string reason = one_line(message.reason);
    const std::string received = std::to_string(message.receive_count);
    const std::string sent = std::to_string(message.sent_at);
    for (const auto& [name, value] :
         {std::pair<std::string_view, std::string_view>{"topic", message.topic},
          {"clientid", message.client_id},
          {"key", message.key},
          {"reason", reason},
          {"receive_count", received},
          {"sent_at_ms", sent}}) {
        if (!value.empty()) {
            add_user_property(name, value, all);
        }
    }
    for (ByteReader tags(message.tags); !tags.at_end() && !tags.failed();) {
        add_user_property("tag", one_line(tags.string()), all);
    }
    return all;
}

// It gives way to the sender's own attribute, and never makes a packet too large for the client.
// `room`: for the properties.
void add_trace_context(const LeasedMessage& leased, std::size_t room, std::string& properties) {
    const trace::Context context = trace::onward_context(leased.message.body);
    if (context.parent.empty() ||
        !mq::attribute_of(leased.attributes, trace::kParentName).empty()) {
        return;
    }
    const std::size_t before = properties.size();
    add_user_property(trace::kParentName, context.parent, properties);
    if (!context.state.empty()) {
        add_user_property(trace::kStateName, context.state, properties);
    }
    if (properties.size() > room) {
        properties.resize(before);
    }
}

const QueueSubscription* find_queue(const Context& c, std::string_view name) {
    const auto all = queue_subscriptions(c);
    const auto found = std::find_if(all.begin(), all.end(), is_named(name));
    return found == all.end() ? nullptr : &*found;
}

QueueConsumer& provide_consumer(Context& c) {
    std::unique_ptr<QueueConsumer>& own = c.ensure_lazy_state().consumer;
    if (own == nullptr) {
        own = std::make_unique<QueueConsumer>(c.id_random_seed);
        own->in_flight.release_ids_up_to_number(c.outbound.sent_before_inbox_count());
        if (c.terms.queue_subscription_scope != QueueSubscriptionScope::kSession &&
            c.outbound.in_flight().size() != 0) {  // else the core tells
            own->in_flight.release_ids_up_to_number(c.outbound.in_flight().newest_number());
        }
    }
    return *own;
}

void add_queue(Context& c, QueueSubscription queue, Effects& out) {
    QueueConsumer& own = provide_consumer(c);
    std::erase_if(own.queues, is_named(queue.queue));  // [MQTT-3.8.4-3]
    std::erase_if(own.denied_queues, is_named(queue.queue));
    if (c.access() == nullptr ||
        c.access()->may_subscribe(std::string(kQueuePrefix).append(queue.queue), queue.qos)) {
        own.queues.push_back(std::move(queue));
    } else if (c.terms.queue_subscription_scope == QueueSubscriptionScope::kSession) {
        own.denied_queues.push_back(std::move(queue));
    }
    out.queues.changed = true;
}

}  // namespace

// --- subscriptions -----------------------------------------------------------------------------

std::span<const QueueSubscription> queue_subscriptions(const Context& c) {
    return c.consumer() != nullptr ? std::span<const QueueSubscription>(c.consumer()->queues)
                                   : std::span<const QueueSubscription>();
}

void resume_queue_subscriptions(Context& c, bool lasts, std::string_view detail, Effects& out) {
    c.terms.queue_subscription_scope =
        lasts ? QueueSubscriptionScope::kSession : QueueSubscriptionScope::kConnection;
    const std::optional<SessionQueues> kept = queues_of_open(detail);
    if (!kept) {
        return;
    }
    for (const SessionQueues::Queue& one : kept->queues) {
        provide_consumer(c).in_flight.reserve_ids_of_delivery_numbers(kept->first, kept->last);
        add_queue(c, {std::string(one.name), one.identifier, one.qos}, out);
    }
}

void recheck_queue_permissions(Context& c, Effects& out) {
    if (QueueConsumer* own = c.consumer()) {
        std::vector<QueueSubscription> all = own->queues;
        all.insert(all.end(), own->denied_queues.begin(), own->denied_queues.end());
        for (QueueSubscription& one : all) {
            add_queue(c, std::move(one), out);
        }
    }
}

std::optional<ReasonCode> subscribe_queue(Context& c, const mqtt::Subscription& subscription,
                                          std::uint32_t identifier, causeway::Subscribe& command,
                                          PendingSubscriptionChange& pending, Effects& out) {
    const std::string_view name = queue_of_filter(subscription.filter);
    const auto qos = std::min<std::uint8_t>(subscription.qos, 1);
    if (!is_queue_name(name)) {
        add_refusal_to_history(Cause::kQueueName, subscription.filter, out);
        return ReasonCode::kTopicFilterInvalid;
    }
    if (qos == 0 && !(c.limits->cluster.allows_qos0 && c.limits->cluster.allows_qos0(name))) {
        if (out.report.denials.size() < history::kDenialsOfClientMax) {
            out.report.denials.push_back(
                {.cause = Cause::kQueueAtQos0, .topic = std::string(name)});
        }
        return ReasonCode::kImplementationSpecificError;
    }
    if (c.terms.queue_subscription_scope == QueueSubscriptionScope::kSession) {
        provide_consumer(c);  // now: the answer may come behind deliveries that it knows nothing of
        command.filters.push_back(SubscriptionRequest{subscription.filter, identifier, qos});
        pending.queues.emplace_back(name);
        return std::nullopt;
    }
    if (find_queue(c, name) == nullptr && queue_subscriptions(c).size() >= kSessionQueuesMax) {
        add_refusal_to_history(Cause::kGroupsFull, {}, out);
        return ReasonCode::kQuotaExceeded;
    }
    add_queue(c, {std::string(name), identifier, qos}, out);
    return qos == 0 ? ReasonCode::kSuccess : ReasonCode::kGrantedQos1;
}

void on_queue_subscribe_result(Context& c, const PendingSubscriptionChange& pending, std::size_t earlier_subscribe_count,
                       std::string_view record, Effects& out) {
    SessionQueues kept;
    if (pending.queues.empty() || !decode(record, kept)) {
        return;
    }
    c.consumer()->in_flight.reserve_ids_of_delivery_numbers(kept.first, kept.last);
    for (const SessionQueues::Queue& one : kept.queues) {
        if (std::count(pending.queues.begin(), pending.queues.end(), one.name) == 0) {
            continue;
        }
        add_queue(c, {std::string(one.name), one.identifier, one.qos}, out);
        for (std::size_t i = 0; i < earlier_subscribe_count; ++i) {
            std::erase(c.ensure_lazy_state().pending_subscribes[i].queues, one.name);
        }
    }
}

std::optional<ReasonCode> unsubscribe_queue(Context& c, std::string_view filter, Effects& out) {
    const std::string_view name = queue_of_filter(filter);
    bool known = false;
    if (QueueConsumer* own = c.consumer()) {
        known = std::erase_if(own->queues, is_named(name)) != 0;
        std::erase_if(own->denied_queues, is_named(name));
        for (PendingSubscriptionChange& pending : c.lazy_state->pending_subscribes) {
            std::erase(pending.queues, name);
        }
    }
    out.queues.changed = out.queues.changed || known;
    if (c.terms.queue_subscription_scope == QueueSubscriptionScope::kSession) {
        return std::nullopt;
    }
    return known ? ReasonCode::kSuccess : ReasonCode::kNoSubscriptionExisted;
}

// --- messages ----------------------------------------------------------------------------------

std::uint32_t queue_message_capacity(const Context& c) {
    if (c.phase != Phase::kOnline || queue_subscriptions(c).empty() ||
        c.lazy_state->held_deliveries != nullptr) {
        return 0;
    }
    return static_cast<std::uint32_t>(
        std::min({free_in_flight_slots(c),
                  c.consumer()->in_flight.free_id_count(c.outbound.in_flight().oldest_number()),
                  kQueueRoomMax}));
}

bool has_expiring_queue_lease(const Context& c, std::string_view queue, MonoMs now) {
    return c.consumer() != nullptr && c.consumer()->in_flight.has_expiring_lease(queue, now);
}

std::size_t free_in_flight_slots(const Context& c) {
    return c.in_flight_max() -
           std::min<std::size_t>(c.in_flight_max(),
                                 c.outbound.in_flight().size() + c.consumer()->in_flight.size());
}

void on_queue_message(Context& c, const LeasedMessage& leased, MonoMs now, Effects& out) {
    const QueueSubscription* queue = find_queue(c, leased.queue);
    if (queue == nullptr) {
        out.queues.returned.push_back(leased.source());
        return;
    }
    HeldDelivery one{{}, {}, 0, now, std::make_unique<QueueDelivery>(leased.source())};
    one.delivery.qos = queue->qos;
    if (queue->identifier != 0) {
        one.delivery.subscription_ids.push_back(queue->identifier);
    }
    const BodyView body = parse_body(leased.message.body);
    std::string properties;
    if (c.terms.version == mqtt::Version::k5) {
        constexpr std::size_t kHeadBytesMax = 32;  // without the queue's name
        const std::size_t max = c.terms.packet_bytes_max == 0 ? SIZE_MAX : c.terms.packet_bytes_max;
        const std::size_t rest = kHeadBytesMax + leased.queue.size() + body.payload.size();
        properties = properties_of(leased, body.properties);
        add_trace_context(leased, max - std::min(max, rest), properties);
    }
    one.message.topic = SharedBytes::copy(std::string(kQueuePrefix).append(leased.queue));
    one.message.body = SharedBytes::take(make_body(properties, body.payload));
    const HeldDeliveries* held = c.lazy_state->held_deliveries.get();
    if (held == nullptr && free_in_flight_slots(c) != 0) {
        send_queue_message(c, one, out);
    } else if ((held == nullptr ? 0 : held->bytes) + one.bytes() <= c.limits->waiting_bytes_max) {
        c.outbound.hold_delivery(c,
                        std::move(one));  // other deliveries took the room for which it was leased
    } else {
        out.queues.returned.push_back(std::move(*one.queue_lease));
    }
}

void send_queue_message(Context& c, HeldDelivery& one, Effects& out) {
    QueueInFlight& in_flight = c.consumer()->in_flight;
    if (find_queue(c, one.queue_lease->queue) == nullptr ||
        in_flight.free_id_count(c.outbound.in_flight().oldest_number()) == 0) {
        out.queues.returned.push_back(std::move(*one.queue_lease));
        return;
    }
    const std::uint16_t packet_id = in_flight.next_free_id(c.outbound.in_flight().oldest_number());
    if (!c.outbound.write_publish(c, one.delivery, packet_id, one.message, 0, out)) {
        return;  // too large for the client: its lease runs out, or it would be here again at once
    }
    if (one.delivery.qos == 0) {
        out.queues.done.push_back(std::move(*one.queue_lease));  // at most once
    } else {
        in_flight.add(packet_id, std::move(*one.queue_lease));
    }
}

void on_queue_message_puback(Context& c, const mqtt::Puback& packet, Effects& out) {
    auto source =
        c.consumer() != nullptr ? c.consumer()->in_flight.take(packet.packet_id) : std::nullopt;
    if (!source) {
        return;  // a late answer to an earlier connection's packet
    }
    if (!mqtt::is_error(packet.reason_code)) {  // else its lease runs out
        out.queues.done.push_back(std::move(*source));
    }
    c.outbound.send_held_deliveries(c, c.timers.last_packet_at(), out);
    out.queues.room = true;
}

void release_queue_leases(Context& c, Effects& out) {
    if (c.consumer() == nullptr) {
        return;
    }
    out.queues.changed = true;
    c.consumer()->in_flight.take_all(out.queues.returned);
    if (c.lazy_state->held_deliveries != nullptr) {
        for (HeldDelivery& one : c.lazy_state->held_deliveries->deliveries) {
            if (one.queue_lease) {
                out.queues.returned.push_back(std::move(*one.queue_lease));
            }
        }
    }
}

}  // namespace causeway::session
