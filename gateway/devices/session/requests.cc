// A device's shadows and commands: its requests, the topics that are not its to publish to, and the
// dialect of its product.
#include "gateway/devices/dialect/requests.h"
#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "core/shadow/model.h"
#include "gateway/devices/dialect/spoken.h"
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
    return dialect::Speaker{product, limits.features_of(product)};
}

}  // namespace

void translate_names(const Context& c, mqtt::Packet& packet, Effects& out) {
    const auto speaker =
        c.peer.translated ? std::nullopt : dialect_of_device(c.access(), *c.limits);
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

std::optional<Message> in_dialect(const Context& c, const Message& message) {
    const auto address = shadow::address_of(message.topic.view());
    const auto speaker =
        address && !c.peer.translated ? dialect_of_device(c.access(), *c.limits) : std::nullopt;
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

bool Inbound::handle_request(Context& c, const mqtt::Publish& packet, std::string_view topic,
                             const std::optional<trace::Mark>& mark, Effects& out) {
    const auto address = shadow::address_of(topic);
    const shadow::Features features = address && c.limits->features_of
                                          ? c.limits->features_of(address->product)
                                          : shadow::Features();
    if (!address || !features.has(address->area)) {
        const bool only_reads =
            c.peer.translated && packet.properties.forward.response_topic == shadow::kAnswerTopic;
        if (only_reads) {
            refuse_topic(c, packet, mqtt::ReasonCode::kImplementationSpecificError, out);
        }
        return only_reads;
    }
    const bool is_request = dialect::is_request(*address, features.dialect);
    if (!is_request && CAUSEWAY_BUG(kForgedAnswerDelivered)) {
        submit_publish(c, packet, topic, mark, out);
    } else if (!is_request || c.access() == nullptr ||
               c.access()->device_key() != address->device ||
               !c.access()->may_publish(topic, packet.qos, false)) {
        trace_denial(c, mark, topic, packet.qos, out);
        deny_publish(c, packet, topic, out);
    } else {
        std::string marked;
        if (mark) {
            trace::append_mark(*mark, marked);
        }
        submit_publish(
            c, packet, topic, mark, out,
            dialect::output_of({*address, packet.payload, marked, c.peer.translated}, features));
        c.packet_order.wait_for_result(c.commands.due >= kRequestsInFlightMax);
    }
    return true;
}

bool Outbound::hold_placeholder(Context& c, const Delivery& delivery, const Message& message,
                                const Arrival& arrival, Effects& out) {
    const Offers::Use use = Offers::use_of(
        message, c.access() == nullptr ? std::string_view() : c.access()->device_key(),
        c.limits->features_of);
    if (use != Offers::Use::kMessage && use != Offers::Use::kPlaceholder && delivery.n != 0) {
        acknowledge(c, delivery.n, out);
    }
    if (use == Offers::Use::kAll) {
        c.admission->offers.take_all();
    } else if (use == Offers::Use::kPlaceholder) {
        c.admission->offers.add_placeholder(message);
        hold(c, Held{delivery, message, arrival.set_now, arrival.now, nullptr,
                     Held::Kind::kPlaceholder});
        c.rare->held->qos0_count += delivery.qos == 0 ? 1 : 0;
        send_held(c, arrival.now, out);
    }
    return use != Offers::Use::kMessage;
}

void Outbound::on_offer_result(Context& c, std::string_view detail, MonoMs now, Effects& out) {
    HeldBack& held = *c.rare->held;
    Held& place = held.deliveries.front();
    const bool can_send = place.delivery.qos == 0 || may_send(c, place.delivery);
    Offers::Answer answer = c.admission->offers.on_answer(place.message, detail, now, can_send);
    if (!answer.asks_again) {
        held.subtract(place);
        place.kind = answer.request ? Held::Kind::kOffer : Held::Kind::kVoid;
        place.delivery.dup = place.delivery.dup && answer.request &&
                             answer.request->topic.view() == place.message.topic.view();
        place.message = with_shared_body(c, std::move(answer.request).value_or(Message{}));
        held.add(place);
    }
    send_held(c, std::max(now, place.since), out);
}

void Inbound::on_request_result(Context& c, std::uint64_t what, ResultCode code,
                                std::string_view answer, Effects& out) {
    if (what == kRequestAtQos0) {
        if (code == ResultCode::kQuotaExceeded) {
            report_refusal(Cause::kNotStored, {}, out);
        }
        return;
    }
    // A new leader may know only the result's code, which is the same for a rejected request.
    std::string lost;
    if (c.peer.translated && answer.empty() &&
        (code == ResultCode::kOk || code == ResultCode::kNoSubscribers)) {
        encode(shadow::Answer{504, R"({"code":504,"message":"the answer was lost: ask again"})"},
               lost);
        answer = lost;
    }
    if (!answer.empty()) {
        c.send(mqtt::Publish{.topic = shadow::kAnswerTopic, .payload = answer}, out);
    }
    on_publish_result(c, what, code, out);
}

}  // namespace causeway::session
