#include "gateway/devices/session/context.h"

#include <algorithm>

#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

bool Extras::idle() const {
    return unread.empty() && aliases.empty() && sent_aliases.empty() && held == nullptr &&
           subscribes.empty() && unsubscribes.empty() && consumer == nullptr && shared.empty() &&
           receiving.empty() && assigned_client_id.empty() && auth_method.empty() &&
           exchange == nullptr && paid.latest_ns() == 0 && traced.empty() &&
           dropped_will == nullptr;
}

Extras& Context::extras() {
    if (!rare) {
        rare = std::make_unique<Extras>();
    }
    return *rare;
}

void Context::drop_idle_extras() {
    if (rare && rare->idle()) {
        rare.reset();
    }
}

std::uint16_t Context::window() const {
    return std::min(terms.receive_maximum, limits->inflight_max);
}

void Context::submit_close(CloseReason reason, std::optional<std::uint32_t> expiry, Effects& out) {
    if (commands.stale) {
        return;
    }
    Close close;
    close.epoch = epoch;
    close.reason = will_denied(*this) ? CloseReason::kNormal : reason;  // drops the will
    close.session_expiry_interval_s = expiry;
    submit(make_token(Ticket::kClose, 0), close, {}, out);
}

// A 5.0 client that exceeds Receive Maximum must be told so [MQTT-3.3.4-7], so the hub must read
// that far. Each PUBREL, PUBREC and SUBSCRIBE is a command too, hence twice the limit. Results need
// nothing from the client, so they arrive even while its packets are not read.
std::uint32_t Context::commands_max() const {
    return (terms.version == Version::k5 && !peer.translated ? 2U : 1U) * limits->receive_maximum;
}

void Context::count_command() {
    ++commands.due;
    if (phase == Phase::kOnline && !commands.at_limit && commands.due >= commands_max()) {
        commands.at_limit = true;
        ++counters->limits.receive_maximum;
    }
}

void Context::submit_encoded(std::uint64_t token, std::string_view command, Effects& out) {
    Effects::Submission submission;
    submission.token = token;
    submission.begin = out.commands.size();
    submission.size = command.size();
    out.commands.append(command);
    out.submissions.push_back(submission);
    count_command();
}

void Context::fail(mqtt::ReasonCode code, std::string_view why, Effects& out, Cause cause,
                   std::string_view reference) {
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
        submit_close(CloseReason::kLost, std::nullopt, out);
    }
    out.report.code = code;
    if (cause == Cause::kProtocolError) {
        out.report.detail = why;
    }
    finish(End::kFlush, why, out, cause);  // [MQTT-3.14.4-1] [MQTT-3.14.4-2] [MQTT-4.13.2-1]
}

void Context::finish(End end, std::string_view why, Effects& out, Cause cause) {
    if (phase == Phase::kEnded) {
        return;
    }
    phase = Phase::kEnded;
    counters->publishes_unanswered += inbound.end();
    outbound.end();
    trace_end(*this, why, out);
    return_queue_messages(*this, out);
    rare.reset();
    out.end = end;
    out.why = why;
    out.report.cause = cause;
    out.deadline_changed = true;
}

}  // namespace causeway::session
