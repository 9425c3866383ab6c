// CONNECT to CONNACK, DISCONNECT, and the CLOSE that ends the session's ownership.
#include <algorithm>
#include <optional>
#include <string>

#include "core/message/body.h"
#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/devices/session/bridge.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

// 26 characters of [a-z0-9] from the driver's random number and the connection's name.
std::string make_client_id(std::uint64_t random, std::uint64_t nonce) {
    constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuv";
    std::string id = "cw-";
    for (const std::uint64_t word : {random, nonce * 0x9E3779B97F4A7C15U}) {
        for (unsigned shift = 0; shift < 60; shift += 5) {
            id.push_back(kDigits[(word >> shift) & 31U]);
        }
    }
    return id;
}

std::string body_of(const mqtt::Will& will) {
    std::string properties;
    // What was decoded can be encoded [MQTT-3.1.3-10].
    CW_CHECK(mqtt::append_forward_properties(will.properties.forward, properties));
    return make_body(properties, will.payload);
}

// Such a client gets in without a will that it may not publish, as it does at mosquitto.
bool filters_deliveries(const auth::Access* access) {
    return access != nullptr && !access->read_filter().empty();
}

WillView view_of(const mqtt::Will& will, std::string_view body) {
    WillView view;
    view.topic = will.topic;
    view.body = body;
    view.delay_s = will.properties.will_delay_interval_s;
    view.expiry_s = core_expiry_s_of(will.properties.message_expiry_interval_s);
    view.qos = will.qos;
    view.retain = will.retain;  // [MQTT-3.1.2-14] [MQTT-3.1.2-15]
    return view;
}

Denied explain_will(const Context& c, const mqtt::Will& will) {
    return explain_denial(c, Cause::kWillDenied, will.topic, will.qos, will.retain);
}

// Of a CONNECT that is refused although its client may log in.
Cause cause_of_refusal(ReasonCode code) {
    switch (code) {
        case ReasonCode::kClientIdentifierNotValid:
            return Cause::kEmptyId;
        case ReasonCode::kNotAuthorized:
            return Cause::kWillDenied;
        case ReasonCode::kTopicNameInvalid:
            return Cause::kTopicLimit;
        case ReasonCode::kConnectionRateExceeded:
            return Cause::kClientRate;
        case ReasonCode::kServerBusy:
            return Cause::kCrowd;
        default:
            return Cause::kNoLeader;
    }
}

std::optional<ReasonCode> refusal(const Context& c, const mqtt::Connect& packet,
                                  bool core_available) {
    if (!c.peer.is_admitted_by_listener) {  // [MQTT-3.1.4-2]
        return ReasonCode::kNotAuthorized;
    }
    // 3.1 knows no empty id, and without Clean Session a 3.1.1 client must bring its own
    // [MQTT-3.1.3-8].
    const bool may_assign =
        packet.version == Version::k5 || (packet.version == Version::k311 && packet.clean_start);
    if (packet.client_id.empty() && !may_assign) {
        return ReasonCode::kClientIdentifierNotValid;
    }
    // What the client may not publish it may not leave behind either. One that has not proven yet
    // who it is hears that behind its proof: else it could tell whom there is.
    const bool proven = !packet.properties.authentication_method;
    if (packet.will && !bridge_client_id_of(packet.will->topic) &&
        (proven ? !may_publish(c, packet.will->topic, packet.will->qos, packet.will->retain)
                : is_own_topic(packet.will->topic)) &&
        !filters_deliveries(c.access())) {
        return ReasonCode::kNotAuthorized;
    }
    if (packet.will && (packet.will->topic.size() > c.limits->topic_bytes_max ||
                        topic_level_count(packet.will->topic) > c.limits->topic_levels_max)) {
        return ReasonCode::kTopicNameInvalid;
    }
    if (!core_available) {
        return ReasonCode::kServerUnavailable;
    }
    return std::nullopt;
}

void refuse_open(Context& c, ResultCode code, std::string_view detail, Effects& out) {
    if (code == ResultCode::kQuotaExceeded) {
        ++c.counters->limits.sessions;
        refuse_connect(c, ReasonCode::kQuotaExceeded, out,
                       detail == kUserIsFull ? Cause::kUserFull : Cause::kSessionsFull);
    } else if (code == ResultCode::kConflict) {
        refuse_connect(c, ReasonCode::kClientIdentifierNotValid, out, Cause::kForeignSession);
    } else {
        refuse_connect(c, ReasonCode::kServerUnavailable, out, Cause::kNoLeader);
    }
}

}  // namespace

void on_connect(Context& c, const mqtt::Connect& packet, bool core_available, Effects& out) {
    c.terms.version = packet.version;
    c.terms.is_bridge = packet.bridge;
    const bool v5 = c.terms.version == Version::k5;
    c.terms.packet_bytes_max = packet.properties.maximum_packet_size.value_or(0);
    c.terms.no_problem_information = !packet.properties.request_problem_information;
    c.client_id = std::string(c.client_id_for(packet.client_id));  // [MQTT-3.1.3-5]
    if (const auto code = refusal(c, packet, core_available)) {
        c.counters->limits.topic += *code == ReasonCode::kTopicNameInvalid ? 1 : 0;  // of the will
        const Cause cause = c.peer.is_admitted_by_listener ? cause_of_refusal(*code) : Cause::kNoCredentials;
        if (cause == Cause::kWillDenied) {
            out.report.denials.push_back(explain_will(c, *packet.will));
        } else if (cause == Cause::kTopicLimit) {
            out.report.detail = packet.will->topic;
        }
        refuse_connect(c, *code, out, cause);
        return;
    }
    if (packet.properties.authentication_method &&
        !begin_authentication(c, *packet.properties.authentication_method)) {
        // [MQTT-4.12.0-1]
        refuse_connect(c, ReasonCode::kBadAuthenticationMethod, out, Cause::kMethod);
        return;
    }
    if (c.client_id.empty()) {
        c.client_id = make_client_id(c.id_random_seed, c.connection_nonce);  // [MQTT-3.1.3-6] [MQTT-3.2.2-16]
        c.ensure_lazy_state().assigned_client_id = c.client_id;
    }
    c.terms.keep_alive_s = packet.keep_alive_s;  // [MQTT-3.2.2-22]
    const std::uint16_t keep_alive_max = c.limits->keep_alive_max_s;
    if (v5 && keep_alive_max != 0 &&
        (c.terms.keep_alive_s == 0 || c.terms.keep_alive_s > keep_alive_max)) {
        c.terms.keep_alive_s = keep_alive_max;
    }
    c.terms.receive_maximum = packet.properties.receive_maximum;
    // [MQTT-3.1.2-27]
    c.outbound.set_topic_alias_maximum(
        std::min(packet.properties.topic_alias_maximum, c.limits->topic_alias_maximum));
    c.terms.requested_session_expiry_s =
        v5 ? packet.properties.session_expiry_interval_s : (packet.clean_start ? 0 : kNeverExpires);
    if (packet.user_name && !(c.login_grant && c.login_grant->username_is_unverified)) {
        c.username = std::string(*packet.user_name);
    }

    Open open;
    open.client_id = c.client_id;
    open.username = c.username;
    open.peer_host = c.peer.host;
    open.nonce = c.connection_nonce;
    open.session_expiry_interval_s =
        c.login_grant && c.login_grant->forces_zero_session_expiry ? 0 : c.terms.requested_session_expiry_s;
    open.receive_maximum = c.in_flight_max();  // [MQTT-4.9.0-1]
    open.clean_start = packet.clean_start;
    std::string readable;
    open.opener = make_opener(c, readable);
    std::string will_body;
    if (packet.will &&
        ((!bridge_client_id_of(packet.will->topic) && readable.empty()) ||
         may_publish(c, packet.will->topic, packet.will->qos, packet.will->retain))) {
        will_body = body_of(*packet.will);
        open.will = view_of(*packet.will, will_body);  // [MQTT-3.1.2-7]
        if (c.access() != nullptr) {
            c.will = std::make_unique<RegisteredWill>(
                RegisteredWill{std::string(packet.will->topic), packet.will->qos, packet.will->retain});
        }
    } else if (packet.will) {
        c.ensure_lazy_state().dropped_will =
            std::make_unique<Denied>(explain_will(c, *packet.will));
    }
    if (packet.properties.authentication_method) {
        c.ensure_lazy_state().auth_method = std::string(*packet.properties.authentication_method);
        encode(CommandHeader{}, open, c.ensure_lazy_state().encoded_open_command);
        c.phase = Phase::kAuthenticating;
        continue_authentication(
            c, packet.properties.authentication_data.value_or(std::string_view{}), out);
        return;
    }
    c.phase = Phase::kOpening;
    out.deadline_changed = true;
    c.submit(make_token(Ticket::kOpen, 0), open, {}, out);
}

void on_open_result(Context& c, ResultCode code, std::string_view detail, Effects& out) {
    OpenAnswer answer;
    const bool ok = code == ResultCode::kOk && decode(detail, answer);
    c.epoch = answer.epoch;
    if (c.phase != Phase::kOpening) {  // [MQTT-3.2.0-2]
        if (ok) {
            c.submit_close(CloseReason::kLost, std::nullopt, out,
                           Cause::kGaveUp);  // gone meanwhile (INV-one-owner)
        }
        return;
    }
    if (!ok) {
        refuse_open(c, code, detail, out);
        return;
    }
    mqtt::Connack packet;
    packet.session_present = answer.session_present;  // [MQTT-3.2.2-2] [MQTT-3.2.2-3]
    mqtt::ConnackProperties& properties = packet.properties;
    if (answer.session_expiry_interval_s != c.terms.requested_session_expiry_s) {
        properties.session_expiry_interval_s = answer.session_expiry_interval_s;
    }
    properties.receive_maximum = c.limits->receive_maximum;
    properties.maximum_packet_size = c.limits->packet_bytes_max;
    properties.topic_alias_maximum = c.limits->topic_alias_maximum;
    if (c.lazy_state && !c.lazy_state->auth_method.empty()) {  // [MQTT-4.12.0-6]
        properties.authentication_method = c.lazy_state->auth_method;
        if (!c.lazy_state->auth_data.empty()) {
            properties.authentication_data = c.lazy_state->auth_data;
        }
    }
    if (c.lazy_state && !c.lazy_state->assigned_client_id.empty()) {
        properties.assigned_client_identifier = c.lazy_state->assigned_client_id;  // [MQTT-3.1.3-7]
    }
    if (c.limits->keep_alive_max_s != 0) {
        properties.server_keep_alive_s = c.terms.keep_alive_s;
    }
    out.deadline_changed = true;
    if (!c.send(packet, out)) {  // [MQTT-3.1.2-24]
        ++c.counters->connects_refused;
        c.submit_close(CloseReason::kLost, std::nullopt, out, Cause::kTakesTooLittle);
        c.end_connection(End::kNow, "the client takes no packet as large as CONNACK", out,
                 Cause::kTakesTooLittle);
        return;
    }
    c.phase = Phase::kOnline;  // [MQTT-3.1.4-5] [MQTT-3.2.0-1]
    ++c.counters->connects_ok;
    c.inbound.charge_rate_limits(c, 0, 0, out);
    send_read_permissions(c, out);
    resume_session(c, detail, out);
    resume_queue_subscriptions(c, c.terms.requested_session_expiry_s != 0 || answer.session_present,
                               detail, out);
    if (c.lazy_state) {
        if (const auto will = std::move(c.lazy_state->dropped_will)) {
            out.report.denials.push_back(*will);
        }
        c.lazy_state->assigned_client_id = {};
        c.free_lazy_state_if_empty();
    }
}

void refuse_connect_with_retry_hint(Context& c, const mqtt::Connect& packet, mqtt::ReasonCode code,
                std::uint32_t retry_after_s, Effects& out) {
    c.terms.version = packet.version;
    c.terms.packet_bytes_max = packet.properties.maximum_packet_size.value_or(0);
    const std::string seconds = std::to_string(retry_after_s);
    const std::string reason = "try again in " + seconds + " s";
    mqtt::ConnackProperties properties;
    if (packet.properties.request_problem_information && retry_after_s != 0) {
        properties.reason_string = reason;
        properties.user_properties = {{"retry-after", seconds}};
    }
    c.client_id = std::string(c.client_id_for(packet.client_id));
    refuse_connect(c, code, out, cause_of_refusal(code), properties);
}

void refer_to_other_campus(Context& c, const mqtt::Connect& packet, std::string_view reference,
                  Effects& out) {
    c.terms.version = packet.version;
    c.terms.packet_bytes_max = packet.properties.maximum_packet_size.value_or(0);
    c.client_id = std::string(c.client_id_for(packet.client_id));
    mqtt::ConnackProperties properties;
    if (!reference.empty()) {
        properties.server_reference = reference;
    }
    refuse_connect(c, ReasonCode::kUseAnotherServer, out, Cause::kOtherCampus, properties);
}

void refuse_connect(Context& c, mqtt::ReasonCode code, Effects& out, Cause cause,
                    const mqtt::ConnackProperties& properties) {
    ++c.counters->connects_refused;
    mqtt::Connack packet;
    packet.reason_code = code;
    packet.properties = properties;
    if (!c.send(packet, out)) {
        // Too much for the client: the code at least [MQTT-3.2.2-19] [MQTT-3.2.2-20].
        packet.properties = {};
        c.send(packet, out);
    }
    out.report.code = code;
    c.end_connection(End::kFlush, "CONNECT refused", out, cause);  // [MQTT-3.2.2-7] [MQTT-4.13.2-1]
}

void on_disconnect(Context& c, const mqtt::Disconnect& packet, Effects& out) {
    const auto expiry = packet.properties.session_expiry_interval_s;
    if (expiry && *expiry != 0 && c.terms.requested_session_expiry_s == 0) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "§3.14.2.2.2: Session Expiry Interval",
                                out);
        return;
    }
    // Only 0x00 discards the will [MQTT-3.14.4-3].
    const bool normal = packet.reason_code == ReasonCode::kSuccess;
    c.submit_close(normal ? CloseReason::kNormal : CloseReason::kWithWill, expiry, out);
    out.report.code = packet.reason_code;
    c.end_connection(End::kNow, "DISCONNECT", out, Cause::kDisconnect);
}

void on_shutdown(Context& c, mqtt::ReasonCode code, Effects& out, Cause cause) {
    if (c.phase == Phase::kOnline) {
        c.disconnect_with_error(code, "closed by the server", out, cause);
    } else if (c.phase != Phase::kEnded) {
        if (c.phase == Phase::kOpening) {
            out.withdraw = make_token(Ticket::kOpen, 0);
        }
        if (c.peer.is_translated_to_mqtt) {  // A request of its protocol waits for a response.
            const bool denied =
                code == ReasonCode::kAdministrativeAction || code == ReasonCode::kNotAuthorized;
            c.terms.version = Version::k5;
            return refuse_connect(
                c, denied ? ReasonCode::kNotAuthorized : ReasonCode::kServerUnavailable, out,
                cause);
        }
        c.end_connection(End::kNow, "closed by the server", out, cause);
    }
}

}  // namespace causeway::session
