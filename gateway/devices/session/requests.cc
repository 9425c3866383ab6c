// Handles a device's requests for shadows and commands, guards their topics, and translates the
// dialect of its product.
#include "gateway/devices/dialect/requests.h"
#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "core/shadow/model.h"
#include "gateway/devices/dialect/spoken.h"
#include "gateway/devices/session/aws_apps.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {
namespace {

// Requests may have large answers, so a client with this many commands in flight must wait.
constexpr std::uint32_t kRequestsInFlightMax = 10;

std::optional<dialect::Speaker> dialect_of_device(const auth::Access* access,
                                                  const Limits& limits) {
    if (access == nullptr || !limits.features_of) {
        return std::nullopt;
    }
    const std::string_view key = access->device_key();
    const std::string_view product = key.substr(0, key.find('/'));
    const dialect::Speaker own{product, limits.features_of(product)};
    const bool is_of_apps = own.features.dialect == shadow::Dialect::kAws &&
                            !own.features.shadows && !own.features.commands;
    return is_of_apps ? speaker_for_things(limits).value_or(own) : own;
}

}  // namespace

void translate_topics_from_dialect(const Context& c, mqtt::Packet& packet, Effects& out) {
    auto speaker =
        c.peer.is_translated_to_mqtt ? std::nullopt : dialect_of_device(c.access(), *c.limits);
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet);
        speaker && speaker->features.dialect == shadow::Dialect::kNone && publish != nullptr &&
        publish->topic.starts_with("$aws/things/")) {
        speaker = speaker_for_things(*c.limits);
    }
    if (!speaker || speaker->features.dialect == shadow::Dialect::kNone) {
        return;
    }
    out.own_names.clear();
    const auto replace = [&out](std::string_view& name, std::optional<std::string> own) {
        if (own) {
            name = out.own_names.emplace_front(std::move(*own));
        }
    };
    if (auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        replace(publish->topic, dialect::own_topic(*speaker, publish->topic));
    } else if (auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
        for (mqtt::Subscription& one : subscribe->subscriptions) {
            replace(one.filter, dialect::own_filter(*speaker, one.filter));
        }
    } else if (auto* unsubscribe = std::get_if<mqtt::Unsubscribe>(&packet)) {
        for (std::string_view& filter : unsubscribe->filters) {
            replace(filter, dialect::own_filter(*speaker, filter));
        }
    }
}

std::optional<Message> translate_to_dialect(const Context& c, const Message& message) {
    const auto address = shadow::address_of(message.topic.view());
    const auto speaker = address && !c.peer.is_translated_to_mqtt
                             ? dialect_of_device(c.access(), *c.limits)
                             : std::nullopt;
    if (!address || !speaker) {
        return std::nullopt;
    }
    const std::string_view whole = message.body.view();
    const BodyView body = parse_body(whole);
    auto spoken = dialect::spoken(*speaker, *address, body.payload);
    if (!spoken) {
        return std::nullopt;
    }
    std::string bytes(whole.substr(0, whole.size() - unmarked(whole).size()));
    append_body(body.properties, spoken->payload, bytes);
    return Message{SharedBytes::take(std::move(spoken->topic)), SharedBytes::take(std::move(bytes)),
                   message.expires_at};
}

bool Inbound::handle_shadow_or_command_request(Context& c, const mqtt::Publish& packet,
                                               std::string_view topic,
                                               const std::optional<trace::Mark>& mark,
                                               Effects& out) {
    const auto address = shadow::address_of(topic);
    const shadow::Features features = address && c.limits->features_of
                                          ? c.limits->features_of(address->product)
                                          : shadow::Features();
    if (!address || !features.has(address->area)) {
        const bool only_reads = c.peer.is_translated_to_mqtt &&
                                packet.properties.forward.response_topic == shadow::kAnswerTopic;
        if (only_reads) {
            refuse_topic(c, packet, mqtt::ReasonCode::kImplementationSpecificError, out);
        }
        return only_reads;
    }
    const bool is_request = dialect::is_request(*address, features.dialect);
    const bool is_own = c.access() != nullptr && c.access()->device_key() == address->device;
    if (!is_request && CAUSEWAY_BUG(kForgedAnswerDelivered)) {
        submit_publish(c, packet, topic, mark, out);
    } else if (!is_request ||
               !(is_own ? c.access()->may_publish(topic, packet.qos, false)
                        : may_use_shadow_of_thing(c, *address, features, packet.qos))) {
        trace_denial(c, mark, topic, packet.qos, out);
        deny_publish(c, packet, topic, out);
    } else {
        std::string marked;
        if (mark) {
            trace::append_mark(*mark, marked);
        }
        submit_publish(c, packet, topic, mark, out,
                       dialect::output_of({*address, packet.payload, marked,
                                           c.peer.is_translated_to_mqtt, !is_own},
                                          features));
        c.packet_order.set_awaits_core_result(c.commands.unanswered_count >= kRequestsInFlightMax);
    }
    return true;
}

bool Outbound::hold_device_command_fetch(Context& c, const Delivery& delivery,
                                         const Message& message, const Arrival& arrival,
                                         Effects& out) {
    using Action = DeviceCommandFetcher::DeliveryAction;
    const Action use = DeviceCommandFetcher::action_for(
        message, c.access() == nullptr ? std::string_view() : c.access()->device_key(),
        c.limits->features_of);
    if (use != Action::kMessage && use != Action::kPlaceholder && delivery.n != 0) {
        acknowledge_to_inbox(c, delivery.n, out);
    }
    if (use == Action::kMarkSubscribedToAll) {
        c.login_grant->device_command_fetcher.mark_subscribed_to_all();
    } else if (use == Action::kPlaceholder) {
        c.login_grant->device_command_fetcher.add_placeholder(message);
        hold_delivery(c, HeldDelivery{delivery, message, arrival.set_now, arrival.now, nullptr,
                                      HeldDelivery::Kind::kPlaceholder});
        c.lazy_state->held_deliveries->qos0_count += delivery.qos == 0 ? 1 : 0;
        send_held_deliveries(c, arrival.now, out);
    }
    return use != Action::kMessage;
}

void Outbound::on_device_command_fetched(Context& c, std::string_view detail, MonoMs now,
                                         Effects& out) {
    HeldDeliveries& held = *c.lazy_state->held_deliveries;
    HeldDelivery& place = held.deliveries.front();
    const bool can_send = place.delivery.qos == 0 || may_send(c, place.delivery);
    DeviceCommandFetcher::FetchResult answer =
        c.login_grant->device_command_fetcher.on_fetch_reply(place.message, detail, now, can_send);
    if (!answer.must_fetch_again) {
        held.subtract_from_byte_counts(place);
        place.kind = answer.request ? HeldDelivery::Kind::kFetchedCommand
                                    : HeldDelivery::Kind::kDroppedPlaceholder;
        place.delivery.dup = place.delivery.dup && answer.request &&
                             answer.request->topic.view() == place.message.topic.view();
        place.message = with_shared_body(c, std::move(answer.request).value_or(Message{}));
        held.add_to_byte_counts(place);
    }
    send_held_deliveries(c, std::max(now, place.held_since), out);
}

void Inbound::on_shadow_or_command_result(Context& c, std::uint64_t token_payload, ResultCode code,
                                          std::string_view answer, Effects& out) {
    if (token_payload == kPacketIdOfQos0Request) {
        if (code == ResultCode::kQuotaExceeded) {
            add_refusal_to_history(Cause::kNotStored, {}, out);
        }
        return;
    }
    // A new leader may know only the result's code, which is the same for a rejected request.
    std::string lost;
    if (c.peer.is_translated_to_mqtt && answer.empty() &&
        (code == ResultCode::kOk || code == ResultCode::kNoSubscribers)) {
        encode(shadow::Answer{504, R"({"code":504,"message":"the answer was lost: ask again"})"},
               lost);
        answer = lost;
    }
    if (!answer.empty()) {
        c.send(mqtt::Publish{.topic = shadow::kAnswerTopic, .payload = answer}, out);
    }
    on_publish_result(c, token_payload, code, out);
}

}  // namespace causeway::session
