#include "gateway/devices/session/context.h"

#include <algorithm>

#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

bool LazyState::is_empty() const {
    return qos0_inbox_acks_awaiting_drain.empty() && received_topic_aliases.empty() &&
           sent_topic_aliases.empty() && held_deliveries == nullptr && pending_subscribes.empty() &&
           pending_unsubscribes.empty() && consumer == nullptr && shared_filters.empty() &&
           incoming_qos2.empty() && assigned_client_id.empty() && auth_method.empty() &&
           auth_exchange == nullptr && rate_limit_state.latest_ns() == 0 &&
           traced_messages.empty() && dropped_will == nullptr && sub_devices == nullptr;
}

LazyState& Context::ensure_lazy_state() {
    if (!lazy_state) {
        lazy_state = std::make_unique<LazyState>();
    }
    return *lazy_state;
}

void Context::free_lazy_state_if_empty() {
    if (lazy_state && lazy_state->is_empty()) {
        lazy_state.reset();
    }
}

std::uint16_t Context::in_flight_max() const {
    return std::min(terms.receive_maximum, limits->inflight_max);
}

void Context::submit_close(CloseReason reason, std::optional<std::uint32_t> expiry, Effects& out,
                           Cause cause) {
    if (commands.session_is_detached) {
        return;
    }
    Close close;
    close.epoch = epoch;
    close.reason = is_will_denied(*this) ? CloseReason::kNormal : reason;  // drops the will
    close.session_expiry_interval_s = expiry;
    close.cause = cause == Cause::kDisconnect ? "" : history::name(cause);
    submit(make_token(Ticket::kClose, 0), close, {}, out);
}

// A 5.0 client that exceeds Receive Maximum must be told so [MQTT-3.3.4-7], so the hub must read
// that far. Each PUBREL, PUBREC and SUBSCRIBE is a command too, hence twice the limit. Results need
// nothing from the client, so they arrive even while its packets are not read.
std::uint32_t Context::unanswered_commands_max() const {
    return (terms.version == Version::k5 && !peer.is_translated_to_mqtt ? 2U : 1U) *
           limits->receive_maximum;
}

void Context::count_unanswered_command() {
    ++commands.unanswered_count;
    if (phase == Phase::kOnline && !commands.too_many_unanswered &&
        commands.unanswered_count >= unanswered_commands_max()) {
        commands.too_many_unanswered = true;
        ++counters->limits.receive_maximum;
    }
}

void Context::submit_encoded(std::uint64_t token, std::string_view command, Effects& out) {
    out.submissions.push_back({token, out.commands.size(), command.size(), {}, {}});
    out.commands.append(command);
    count_unanswered_command();
}

void Context::disconnect_with_error(mqtt::ReasonCode code, std::string_view why, Effects& out,
                                    Cause cause, std::string_view reference) {
    if (phase == Phase::kEnded) {
        return;
    }
    if (code == ReasonCode::kProtocolError) {
        ++counters->protocol_errors;
    }
    if (terms.version == Version::k5 && phase == Phase::kOnline) {  // [MQTT-3.14.0-1]
        mqtt::Disconnect packet;
        packet.reason_code =
            mqtt::may_carry(mqtt::PacketType::kDisconnect, code, mqtt::Sender::kServer)
                ? code
                : ReasonCode::kUnspecifiedError;
        if (!reference.empty()) {
            packet.properties.server_reference = reference;
        }
        if (!send(packet, out)) {
            packet.properties = {};
            send(packet, out);
        }
    }
    if (phase == Phase::kOnline) {
        submit_close(CloseReason::kLost, std::nullopt, out, cause);
    }
    out.report.code = code;
    if (cause == Cause::kProtocolError) {
        out.report.detail = why;
    }
    end_connection(End::kFlush, why, out,
                   cause);  // [MQTT-3.14.4-1] [MQTT-3.14.4-2] [MQTT-4.13.2-1]
}

void Context::end_connection(End end, std::string_view why, Effects& out, Cause cause) {
    if (phase == Phase::kEnded) {
        return;
    }
    phase = Phase::kEnded;
    counters->publishes_unanswered += inbound.abandon_unanswered_publishes();
    outbound.clear_in_flight();
    trace_connection_end(*this, why, out);
    release_queue_leases(*this, out);
    lazy_state.reset();
    out.end = end;
    out.why = why;
    out.report.cause = cause;
    out.deadline_changed = true;
}

}  // namespace causeway::session
