// What a connection tells of traced messages (docs/trace-steps.md).
#include <algorithm>
#include <string>

#include "core/message/own_topic.h"
#include "core/trace/context.h"
#include "gateway/devices/session/bridge.h"
#include "gateway/devices/session/session.h"

namespace causeway::session {

using trace::Branch;
using trace::Outcome;
using trace::StepKind;

std::optional<trace::Mark> Session::mark_publish(const mqtt::Publish& packet,
                                                 std::string_view topic, Effects& out) {
    const auto& properties = packet.properties.forward.user_properties;
    if (!out.marker.looks(!properties.empty())) {
        return std::nullopt;
    }
    trace::Newcomer message{
        client_id_, topic, {}, packet.duplicate ? "MQTT, DUP" : "MQTT", packet.payload.size(),
        packet.qos};
    for (const mqtt::UserProperty& property : properties) {
        if (property.name == trace::kParentName) {
            message.traceparent = property.value;
        }
    }
    return out.marker.mark(message, last_packet_at_, out.steps);
}

void Session::trace_refusal(const std::optional<trace::Mark>& mark, std::string_view why,
                            Effects& out) {
    if (mark) {
        out.steps.add(*mark, StepKind::kAnswered, {{}, client_id_}, why, Outcome::kFailed);
    }
}

void Session::trace_denial(const std::optional<trace::Mark>& mark, std::string_view topic,
                           std::uint8_t qos, Effects& out) {
    if (!mark) {
        return;
    }
    std::string_view why = "its permissions do not allow this topic";
    if (is_own_topic(topic) && bridge_of(topic) != client_id_) {
        why = "only the hub publishes to this topic";
    } else if (shadow::is_reserved(topic, limits_->features_of)) {
        why =
            "only the device itself publishes here, and only to $shadow/get, update or delete, or "
            "to $commands/ID/running, succeeded or failed";
    } else if (may_publish(topic, qos, false)) {
        why = "its permissions do not allow it to retain here";
    } else if (may_publish(topic, 0, false)) {
        why = "its permissions do not allow this QoS here";
    }
    out.steps.add(*mark, StepKind::kPermission, {{}, client_id_}, why, Outcome::kFailed);
    if (qos != 0 && version_ == mqtt::Version::k5) {
        trace_refusal(mark, "not authorized", out);
    } else if (qos != 0) {
        trace_refusal(mark,
                      limits_->close_denied ? "the connection was closed"
                                            : "acknowledged and dropped, as auth.on_denied says",
                      out);
    }
}

std::optional<trace::Mark> Session::take_traced(std::uint64_t n, std::uint16_t packet_id) {
    if (!extras_) {
        return std::nullopt;
    }
    auto& all = extras_->traced;
    const auto at = std::find_if(all.begin(), all.end(), [&](const Traced& one) {
        return one.n == n && one.packet_id == packet_id;
    });
    if (at == all.end()) {
        return std::nullopt;
    }
    const trace::Mark mark = at->mark;
    all.erase(at);
    drop_idle_extras();
    return mark;
}

void Session::trace_answer(std::uint16_t packet_id, bool qos2, bool accepted, Effects& out) {
    const auto mark = take_traced(0, packet_id);
    if (!accepted) {
        trace_refusal(
            mark,
            version_ == mqtt::Version::k5 ? "with an error code" : "the connection was closed",
            out);
    } else if (mark) {
        out.steps.add(*mark, StepKind::kAnswered, {{}, client_id_}, qos2 ? "PUBREC" : "PUBACK");
    }
}

void Session::trace_delivery(const Delivery& delivery, const Message& message, Effects& out) {
    trace::Step* step =
        out.steps.add(message.body.view(), StepKind::kDelivered, {Branch::kSubscriber, client_id_});
    if (step == nullptr) {
        return;
    }
    step->qos = delivery.qos;
    step->detail = "QoS " + std::to_string(delivery.qos) + (delivery.dup ? ", DUP" : "");
    if (delivery.qos != 0) {
        extras().traced.push_back({step->mark, direct_count_ + delivery.n});
    }
}

void Session::trace_loss(std::string_view body, std::string_view why, Effects& out, StepKind kind) {
    out.steps.add(body, kind, {Branch::kSubscriber, client_id_}, why, Outcome::kFailed);
}

void Session::trace_acknowledgement(std::uint64_t n, std::string_view packet, mqtt::ReasonCode code,
                                    Effects& out) {
    const auto mark = take_traced(n, 0);
    if (mark && mqtt::is_error(code)) {
        out.steps.add(*mark, StepKind::kDropped, {Branch::kSubscriber, client_id_},
                      std::string("the client refused it: ").append(mqtt::name(code)),
                      Outcome::kFailed);
    } else if (mark) {
        out.steps.add(*mark, StepKind::kAcknowledged, {Branch::kSubscriber, client_id_}, packet);
    }
}

// What came from an inbox is still there.
void Session::trace_end(std::string_view why, Effects& out) {
    if (!extras_ || (extras_->traced.empty() && !extras_->held)) {
        return;
    }
    const std::string detail = std::string("the connection ended first: ").append(why);
    for (const Traced& one : extras_->traced) {
        if (one.n == 0) {
            out.steps.add(one.mark, StepKind::kAnswered, {{}, client_id_}, detail,
                          Outcome::kSkipped);
        } else if (inbox_number(one.n) == 0) {
            out.steps.add(one.mark, StepKind::kDropped, {Branch::kSubscriber, client_id_}, detail,
                          Outcome::kFailed);
        }
    }
    if (extras_->held) {
        for (const Held& one : extras_->held->deliveries) {
            if (one.delivery.n == 0) {
                trace_loss(one.message.body.view(), detail, out);
            }
        }
    }
}

}  // namespace causeway::session
