// Handles a device's requests for shadows and commands, guards their topics, and translates the
// dialect of its product.
#include "gateway/devices/dialect/requests.h"
#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "core/message/topic.h"
#include "core/shadow/firmware.h"
#include "core/shadow/model.h"
#include "gateway/devices/dialect/aws_jobs.h"
#include "gateway/devices/dialect/spoken.h"
#include "gateway/devices/dialect/tencent.h"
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

using ToOwnName = std::optional<std::string> (*)(const dialect::Speaker&, std::string_view);

// The topic of a sub-device is in the dialect of that device's product, and any other in
// `speaker`'s.
std::optional<std::string> own_name(const Context& c, const dialect::Speaker& speaker,
                                    ToOwnName translate, std::string_view name) {
    std::optional<std::string> own;
    const auto is_its = [&](const SubDevice& one) {
        const auto its = dialect_of_device(one.access.get(), *c.limits);
        own = its ? translate(*its, name) : std::nullopt;
        return own && device_key(*own) == one.access->device_key();
    };
    const bool names_sub_device =
        c.sub_devices() != nullptr && c.sub_devices()->named_in(name, is_its) != nullptr;
    return names_sub_device ? own : translate(speaker, name);
}

// Precondition: the placeholder is that of the client's own device, or of one of its sub-devices.
DeviceCommandFetcher& fetcher_for(Context& c, const Message& placeholder) {
    SubDevice* device = find_sub_device(c, device_key(placeholder.topic.view()));
    return device != nullptr ? device->command_fetcher : c.login_grant->device_command_fetcher;
}

Message respoken(const Message& message, dialect::Spoken spoken) {
    const std::string_view whole = message.body.view();
    std::string bytes(whole.substr(0, whole.size() - unmarked(whole).size()));
    append_body(parse_body(whole).properties, spoken.payload, bytes);
    return {SharedBytes::take(std::move(spoken.topic)), SharedBytes::take(std::move(bytes)),
            message.expires_at};
}

// A broadcast's topic names no device, so it is translated for the connection's own.
std::optional<Message> translate_broadcast(const Context& c, const Message& message) {
    const auto speaker =
        c.peer.is_translated_to_mqtt ? std::nullopt : dialect_of_device(c.access(), *c.limits);
    auto spoken = speaker && speaker->features.dialect == shadow::Dialect::kTencent
                      ? dialect::tencent::broadcast(c.access()->device_key(), message.topic.view(),
                                                    parse_body(message.body.view()).payload)
                      : std::nullopt;
    return spoken ? std::optional(respoken(message, std::move(*spoken))) : std::nullopt;
}

void send_answer_of_execution(Context& c, std::string_view detail, Effects& out) {
    shadow::Answer answer;
    shadow::Offer offer;
    if (!decode(detail, answer) || !decode(answer.json, offer)) {
        return;
    }
    const Message own{SharedBytes::take(std::string(offer.id)),
                      SharedBytes::take(make_body({}, {}))};
    if (const auto spoken = translate_to_dialect(c, own)) {
        c.send(mqtt::Publish{.topic = spoken->topic.view(), .payload = offer.request}, out);
    }
}

}  // namespace

void ask_driver(Context& c, std::uint64_t token_payload, std::string_view topic,
                std::string_view payload, Effects& out) {
    c.count_unanswered_command();
    c.commands.awaits_driver = true;
    out.local.request = std::make_unique<Effects::LocalRequest>(Effects::LocalRequest{
        make_token(Ticket::kLocal, token_payload), std::string(topic), std::string(payload)});
}

void translate_topics_from_dialect(const Context& c, mqtt::Packet& packet, Effects& out) {
    auto speaker =
        c.peer.is_translated_to_mqtt ? std::nullopt : dialect_of_device(c.access(), *c.limits);
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet);
        speaker && speaker->features.dialect == shadow::Dialect::kNone && publish != nullptr &&
        publish->topic.starts_with("$aws/things/")) {
        speaker = speaker_for_things(*c.limits).value_or(*speaker);
    }
    if (!speaker ||
        (speaker->features.dialect == shadow::Dialect::kNone && c.sub_devices() == nullptr)) {
        return;
    }
    out.own_names.clear();
    const auto replace = [&](std::string_view& name, ToOwnName translate) {
        if (auto own = own_name(c, *speaker, translate, name)) {
            name = out.own_names.emplace_front(std::move(*own));
        }
    };
    if (auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        replace(publish->topic, dialect::own_topic);
    } else if (auto* subscribe = std::get_if<mqtt::Subscribe>(&packet)) {
        for (mqtt::Subscription& one : subscribe->subscriptions) {
            replace(one.filter, dialect::own_filter);
        }
    } else if (auto* unsubscribe = std::get_if<mqtt::Unsubscribe>(&packet)) {
        for (std::string_view& filter : unsubscribe->filters) {
            replace(filter, dialect::own_filter);
        }
    }
}

std::optional<Message> translate_to_dialect(const Context& c, const Message& message) {
    const auto address = shadow::address_of(message.topic.view());
    const SubDevice* sub_device = address ? find_sub_device(c, address->device) : nullptr;
    const auth::Access* access =
        sub_device != nullptr && sub_device->access ? sub_device->access.get() : c.access();
    const auto speaker = address && !c.peer.is_translated_to_mqtt
                             ? dialect_of_device(access, *c.limits)
                             : std::nullopt;
    if (!address || !speaker) {
        return message.topic.view().ends_with(dialect::tencent::kBroadcastEnd)
                   ? translate_broadcast(c, message)
                   : std::nullopt;
    }
    auto spoken = dialect::spoken(*speaker, *address, parse_body(message.body.view()).payload);
    return spoken ? std::optional(respoken(message, std::move(*spoken))) : std::nullopt;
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
    const SubDevice* resent_for = packet.duplicate ? find_sub_device(c, address->device) : nullptr;
    const auth::Access* own =
        resent_for != nullptr ? resent_for->access.get() : c.access_of(address->device);
    if (!is_request && CAUSEWAY_BUG(kForgedAnswerDelivered)) {
        submit_publish(c, packet, topic, mark, out);
    } else if (!is_request ||
               !(own != nullptr ? own->may_publish(topic, packet.qos, false)
                                : may_use_shadow_of_thing(c, *address, features, packet.qos))) {
        trace_denial(c, mark, topic, packet.qos, out);
        deny_publish(c, packet, topic, out);
    } else {
        std::string marked;
        if (mark) {
            trace::append_mark(*mark, marked);
        }
        const auto& level = c.limits->cluster.format_level;
        const dialect::Asked asked{
            *address,       packet.payload,
            marked,         c.peer.is_translated_to_mqtt,
            own == nullptr, !level || level() >= shadow::kLevelOfFirmwareReports};
        if (const auto rejection = dialect::aws_jobs::rejection_during_upgrade(asked)) {
            c.send(mqtt::Publish{.topic = rejection->topic, .payload = rejection->payload}, out);
        }
        submit_publish(c, packet, topic, mark, out, dialect::output_of(asked, features));
        c.packet_order.set_awaits_core_result(c.commands.unanswered_count >= kRequestsInFlightMax);
    }
    return true;
}

HeldDelivery::Kind classify_delivery(Context& c, const Message& message) {
    using Action = DeviceCommandFetcher::DeliveryAction;
    const std::string_view device = device_key(message.topic.view());
    const SubDevice* sub_device = find_sub_device(c, device);
    const bool is_spoken_for =
        c.access_of(device) != nullptr || (sub_device != nullptr && sub_device->access != nullptr);
    switch (DeviceCommandFetcher::action_for(message, is_spoken_for ? device : std::string_view(),
                                             c.limits->features_of)) {
        case Action::kMessage:
            return HeldDelivery::Kind::kMessage;
        case Action::kPlaceholder:
            fetcher_for(c, message).add_placeholder(message);
            return HeldDelivery::Kind::kPlaceholder;
        case Action::kMarkSubscribedToAll:
            fetcher_for(c, message).mark_subscribed_to_all();
            break;
        case Action::kIgnore:
            break;
    }
    return HeldDelivery::Kind::kDroppedPlaceholder;
}

// The request of a sub-device that is offline stays retained, and its return brings a wake-up.
bool fetch_first_request(Context& c, MonoMs now, Effects& out) {
    const Message& placeholder = c.lazy_state->held_deliveries->deliveries.front().message;
    DeviceCommandFetcher& fetcher = fetcher_for(c, placeholder);
    const auth::Access* access = c.access_of(device_key(placeholder.topic.view()));
    if (access == nullptr) {
        return !fetcher.try_drop_placeholder();
    }
    if (const auto question = fetcher.make_fetch_request(placeholder, now)) {
        c.submit(make_token(Ticket::kOffer, 0), *question, access->device_key(), out);
    }
    return true;
}

bool Outbound::hold_device_command_fetch(Context& c, const Delivery& delivery,
                                         const Message& message, const Arrival& arrival,
                                         Effects& out) {
    const HeldDelivery::Kind kind = classify_delivery(c, message);
    if (kind == HeldDelivery::Kind::kPlaceholder) {
        hold_delivery(c,
                      HeldDelivery{delivery, message, arrival.set_now, arrival.now, nullptr, kind});
        c.lazy_state->held_deliveries->qos0_count += delivery.qos == 0 ? 1 : 0;
        send_held_deliveries(c, arrival.now, out);
    } else if (kind != HeldDelivery::Kind::kMessage && delivery.n != 0) {
        acknowledge_to_inbox(c, delivery.n, out);
    }
    return kind != HeldDelivery::Kind::kMessage;
}

void Outbound::on_device_command_fetched(Context& c, std::string_view detail, MonoMs now,
                                         Effects& out) {
    HeldDeliveries& held = *c.lazy_state->held_deliveries;
    HeldDelivery& place = held.deliveries.front();
    const bool can_send = place.delivery.qos == 0 || may_send(c, place.delivery);
    DeviceCommandFetcher::FetchResult answer =
        fetcher_for(c, place.message).on_fetch_reply(place.message, detail, now, can_send);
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
    if (!c.peer.is_translated_to_mqtt) {
        send_answer_of_execution(c, std::exchange(answer, {}), out);
    }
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
