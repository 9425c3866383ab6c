// Records a connection's trace steps for traced messages (docs/operate/trace-steps.md).
#include <algorithm>
#include <string>

#include "core/message/own_topic.h"
#include "core/trace/context.h"
#include "gateway/devices/session/bridge.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using trace::Branch;
using trace::Outcome;
using trace::StepKind;

namespace {

std::optional<trace::Mark> take_traced(Context& c, std::uint64_t n, std::uint16_t packet_id) {
    if (!c.lazy_state) {
        return std::nullopt;
    }
    auto& all = c.lazy_state->traced_messages;
    const auto at = std::find_if(all.begin(), all.end(), [&](const TracedMessage& one) {
        return one.delivery_number == n && one.packet_id == packet_id;
    });
    if (at == all.end()) {
        return std::nullopt;
    }
    const trace::Mark mark = at->mark;
    all.erase(at);
    c.free_lazy_state_if_empty();
    return mark;
}

}  // namespace

std::optional<trace::Mark> start_trace_of_publish(Context& c, const mqtt::Publish& packet,
                                                  std::string_view topic, Effects& out) {
    const auto& properties = packet.properties.forward.user_properties;
    if (!out.marker.looks(!properties.empty())) {
        return std::nullopt;
    }
    // gateway/admin/tracing/scoped_story.cc reads from this whose message it is.
    std::string way = packet.duplicate ? "MQTT, DUP" : "MQTT";
    if (c.access() != nullptr && !c.access()->device_key().empty() &&
        c.access()->device_key() != c.client_id) {
        way.append(", as ").append(c.access()->device_key());
    }
    trace::Newcomer message{c.client_id, topic, {}, way, packet.payload.size(), packet.qos};
    for (const mqtt::UserProperty& property : properties) {
        if (property.name == trace::kParentName) {
            message.traceparent = property.value;
        }
    }
    return out.marker.mark(message, c.timers.last_packet_at(), out.steps);
}

void trace_refusal(Context& c, const std::optional<trace::Mark>& mark, std::string_view why,
                   Effects& out) {
    if (mark) {
        out.steps.add(*mark, StepKind::kAnswered, {{}, c.client_id}, why, Outcome::kFailed);
    }
}

void trace_denial(Context& c, const std::optional<trace::Mark>& mark, std::string_view topic,
                  std::uint8_t qos, Effects& out) {
    if (!mark) {
        return;
    }
    std::string_view why = "its permissions do not allow this topic";
    if (is_own_topic(topic) && bridge_client_id_of(topic) != c.client_id) {
        why = "only the hub publishes to this topic";
    } else if (shadow::is_reserved(topic, c.limits->features_of)) {
        why =
            "only the device itself publishes here, and only to $shadow/get, update or delete, or "
            "to $commands/ID/running, succeeded or failed";
    } else if (may_publish(c, topic, qos, false)) {
        why = "its permissions do not allow it to retain here";
    } else if (may_publish(c, topic, 0, false)) {
        why = "its permissions do not allow this QoS here";
    }
    out.steps.add(*mark, StepKind::kPermission, {{}, c.client_id}, why, Outcome::kFailed);
    if (qos != 0 && c.terms.version == mqtt::Version::k5) {
        trace_refusal(c, mark, "not authorized", out);
    } else if (qos != 0) {
        trace_refusal(c, mark,
                      c.limits->close_denied ? "the connection was closed"
                                             : "acknowledged and dropped, as auth.on_denied says",
                      out);
    }
}

void trace_publish_answer(Context& c, std::uint16_t packet_id, bool qos2, bool accepted,
                          Effects& out) {
    const auto mark = take_traced(c, 0, packet_id);
    if (!accepted) {
        trace_refusal(c, mark,
                      c.terms.version == mqtt::Version::k5 ? "with an error code"
                                                           : "the connection was closed",
                      out);
    } else if (mark) {
        out.steps.add(*mark, StepKind::kAnswered, {{}, c.client_id}, qos2 ? "PUBREC" : "PUBACK");
    }
}

void trace_delivery(Context& c, const Delivery& delivery, const Message& message, Effects& out) {
    trace::Step* step = out.steps.add(message.body.view(), StepKind::kDelivered,
                                      {Branch::kSubscriber, c.client_id});
    if (step == nullptr) {
        return;
    }
    step->qos = delivery.qos;
    step->detail = "QoS " + std::to_string(delivery.qos) + (delivery.dup ? ", DUP" : "");
    if (delivery.qos != 0) {
        c.ensure_lazy_state().traced_messages.push_back(
            {step->mark, c.outbound.sent_before_inbox_count() + delivery.n});
    }
}

void trace_loss(Context& c, std::string_view body, std::string_view why, Effects& out,
                StepKind kind) {
    out.steps.add(body, kind, {Branch::kSubscriber, c.client_id}, why, Outcome::kFailed);
}

void trace_acknowledgement(Context& c, std::uint64_t n, std::string_view packet,
                           mqtt::ReasonCode code, Effects& out) {
    const auto mark = take_traced(c, n, 0);
    if (mark && mqtt::is_error(code)) {
        out.steps.add(*mark, StepKind::kDropped, {Branch::kSubscriber, c.client_id},
                      std::string("the client refused it: ").append(mqtt::name(code)),
                      Outcome::kFailed);
    } else if (mark) {
        out.steps.add(*mark, StepKind::kAcknowledged, {Branch::kSubscriber, c.client_id}, packet);
    }
}

// A delivery from an inbox is not traced as lost, since the inbox still has it.
void trace_connection_end(Context& c, std::string_view why, Effects& out) {
    if (!c.lazy_state ||
        (c.lazy_state->traced_messages.empty() && !c.lazy_state->held_deliveries)) {
        return;
    }
    const std::string detail = std::string("the connection ended first: ").append(why);
    for (const TracedMessage& one : c.lazy_state->traced_messages) {
        if (one.delivery_number == 0) {
            out.steps.add(one.mark, StepKind::kAnswered, {{}, c.client_id}, detail,
                          Outcome::kSkipped);
        } else if (c.outbound.inbox_number(one.delivery_number) == 0) {
            out.steps.add(one.mark, StepKind::kDropped, {Branch::kSubscriber, c.client_id}, detail,
                          Outcome::kFailed);
        }
    }
    if (c.lazy_state->held_deliveries) {
        for (const HeldDelivery& one : c.lazy_state->held_deliveries->deliveries) {
            if (one.delivery.n == 0) {
                trace_loss(c, one.message.body.view(), detail, out);
            }
        }
    }
}

}  // namespace causeway::session
