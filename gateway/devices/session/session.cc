#include "gateway/devices/session/session.h"

#include <algorithm>

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

// Of a packet from who has not been let in yet. Client id, will topic and payload, user name and
// password are at most 5 * 64 KiB; as much as one of them is left for properties.
constexpr std::uint32_t kFirstPacketBytesMax = 6U << 16;

Cause cause_of(const mqtt::DecodeError& error, bool first_packet) {
    if (first_packet && error.type != mqtt::PacketType::kConnect) {
        return Cause::kNotMqtt;
    }
    if (error.reason_code == ReasonCode::kPacketTooLarge) {
        return Cause::kPacketTooLarge;
    }
    if (error.reason_code == ReasonCode::kQuotaExceeded) {
        return Cause::kTooManyItems;
    }
    if (first_packet && error.reason_code == ReasonCode::kUnsupportedProtocolVersion) {
        return Cause::kVersion;
    }
    // A record of TLS begins like a CONNECT with wrong flags.
    return first_packet && error.statement == "MQTT-2.1.3-1" ? Cause::kNotMqtt
                                                             : Cause::kProtocolError;
}

}  // namespace

Session::Session(std::uint64_t nonce, ClientTransport peer, const Limits& limits, Counters& counters,
                 std::uint64_t random, MonoMs now)
    : context_{&limits, &counters, nonce, random, std::move(peer), Timers(now)} {}

mqtt::DecodeOptions Session::decode_options() const {
    mqtt::DecodeOptions options;
    options.version = context_.terms.version;
    options.packet_bytes_max =
        context_.awaits_connect_or_auth() ? std::min(context_.limits->packet_bytes_max, kFirstPacketBytesMax)
                             : context_.limits->packet_bytes_max;
    return options;
}

void Session::on_packet(const mqtt::Packet& packet, MonoMs now, bool core_available, Effects& out) {
    out.run.waits = false;
    if (!context_.takes_packets()) {  // [MQTT-3.1.4-6]
        return;
    }
    context_.timers.on_packet(now);
    if (context_.phase == Phase::kNew) {
        if (const auto* connect = std::get_if<mqtt::Connect>(&packet)) {
            session::on_connect(context_, *connect, core_available, out);
        } else {
            ++context_.counters->protocol_errors;  // [MQTT-3.1.0-1]
            context_.end_connection(End::kNow, "the first packet was not CONNECT", out,
                                    Cause::kNotMqtt);
        }
        return;
    }
    if (context_.phase == Phase::kAuthenticating) {
        if (const auto* auth = std::get_if<mqtt::Auth>(&packet)) {
            session::on_auth(context_, *auth, out);
        } else if (std::holds_alternative<mqtt::Disconnect>(packet)) {
            context_.end_connection(End::kNow, "DISCONNECT", out, Cause::kGaveUp);
        } else {
            context_.disconnect_with_error(ReasonCode::kProtocolError,
                                           "§3.1.2.11.9: neither AUTH nor DISCONNECT", out);
        }
        return;
    }
    const auto visitor = [&](const auto& received) {
        using T = std::decay_t<decltype(received)>;
        if constexpr (std::is_same_v<T, mqtt::Pingreq>) {
            context_.send(mqtt::Pingresp{}, out);  // [MQTT-3.12.4-1]
        } else if constexpr (std::is_same_v<T, mqtt::Connect>) {
            context_.disconnect_with_error(ReasonCode::kProtocolError, "a second CONNECT",
                                           out);  // [MQTT-3.1.0-2]
        } else if constexpr (std::is_same_v<T, mqtt::Publish>) {
            context_.inbound.on_publish(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Puback>) {
            context_.outbound.on_puback(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Pubrec>) {
            context_.outbound.on_pubrec(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Pubrel>) {
            context_.inbound.on_pubrel(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Pubcomp>) {
            context_.outbound.on_pubcomp(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Subscribe>) {
            session::on_subscribe(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Unsubscribe>) {
            session::on_unsubscribe(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Disconnect>) {
            session::on_disconnect(context_, received, out);
        } else if constexpr (std::is_same_v<T, mqtt::Auth>) {
            session::on_auth(context_, received, out);
        } else {
            context_.disconnect_with_error(ReasonCode::kProtocolError,
                                           "a packet clients do not send", out);
        }
    };
    std::visit(visitor, packet);
}

void Session::on_decode_error(const mqtt::DecodeError& error, Effects& out) {
    if (context_.phase == Phase::kEnded) {
        return;
    }
    const Cause cause = cause_of(error, context_.phase == Phase::kNew);
    if (context_.phase == Phase::kNew) {
        context_.terms.version = error.version;
        out.report.detail = cause == Cause::kProtocolError ? error.statement : std::string_view{};
        const bool protocol = error.reason_code == ReasonCode::kProtocolError;
        ++(protocol ? context_.counters->protocol_errors : context_.counters->malformed);
        context_.counters->limits.packet_bytes +=
            error.reason_code == ReasonCode::kPacketTooLarge ? 1 : 0;
        // An answer only to what was recognisably a CONNECT [MQTT-3.1.4-1]; 3.1.1 has a return code
        // for a bad protocol level alone [MQTT-3.1.2-2].
        const bool answer = error.type == mqtt::PacketType::kConnect &&
                            (context_.terms.version == Version::k5 ||
                             error.reason_code == ReasonCode::kUnsupportedProtocolVersion);
        if (answer) {
            session::refuse_connect(context_, error.reason_code, out, cause);
            return;
        }
        context_.end_connection(End::kNow, "malformed bytes before CONNECT", out, cause);
        return;
    }
    // A second CONNECT is one also when it cannot be read [MQTT-3.1.0-2].
    const bool connect = error.type == mqtt::PacketType::kConnect;
    const ReasonCode code = connect ? ReasonCode::kProtocolError : error.reason_code;
    if (code != ReasonCode::kProtocolError) {  // which fail() counts
        ++context_.counters->malformed;
    }
    context_.counters->limits.packet_bytes += code == ReasonCode::kPacketTooLarge ? 1 : 0;
    context_.disconnect_with_error(code, error.statement, out, cause);
}

void Session::on_result(std::uint64_t token, ResultCode code, std::string_view detail, Effects& out,
                        MonoMs now) {
    if (context_.commands.unanswered_count == 0) {
        return;  // of a stream that was lost
    }
    if (ticket_of(token) == Ticket::kOpen && code == ResultCode::kLater) {
        // It is performed; another result follows. Without the detail that one is the answer.
        if (!detail.empty()) {
            context_.commands.open_waits_for_previous_will = true;
            session::on_open_result(context_, ResultCode::kOk, detail, out);
        }
        return;
    }
    const std::size_t answers =
        code == ResultCode::kRejected ? 1 : commands_answered(ticket_of(token), detail);
    context_.commands.unanswered_count -= static_cast<std::uint32_t>(
        std::min<std::size_t>(context_.commands.unanswered_count, answers));
    context_.packet_order.set_awaits_core_result(false);
    context_.commands.awaits_driver =
        context_.commands.awaits_driver && ticket_of(token) != Ticket::kLocal;
    context_.commands.too_many_unanswered =
        context_.commands.too_many_unanswered &&
        context_.commands.unanswered_count > context_.unanswered_commands_max() / 2;
    if (ticket_of(token) == Ticket::kBarrier) {  // whatever became of it, the client goes on
        context_.packet_order.on_barrier_result();
        return;
    }
    if (ticket_of(token) == Ticket::kOpen) {
        if (!context_.commands.open_waits_for_previous_will) {
            session::on_open_result(context_, code, detail, out);
        }
        context_.commands.open_waits_for_previous_will = false;
        return;
    }
    if (context_.phase != Phase::kOnline) {
        return;
    }
    if (ticket_of(token) == Ticket::kReread && code != ResultCode::kStale) {  // It may be repeated.
        context_.outbound.on_reread_result(context_, code == ResultCode::kOk ? detail : "", now,
                                           out);
        return;
    }
    if (code == ResultCode::kDuplicate || code == ResultCode::kDead ||
        code == ResultCode::kResync) {
        // Apply has not said what became of it, so nobody may.
        context_.disconnect_with_error(ReasonCode::kServerBusy, "a command without an outcome", out,
                      Cause::kNoLeader);
        return;
    }
    if (code == ResultCode::kStale) {
        ++context_.counters->takeovers;
        context_.disconnect_with_error(ReasonCode::kSessionTakenOver,
                                       "the session has another owner", out, Cause::kTakenOver);
        return;
    }
    switch (ticket_of(token)) {
        case Ticket::kPublish:
            if (code == ResultCode::kRejected) {
                context_.inbound.on_publish_rejected(context_, what_of(token), detail, out);
            } else if (detail.empty()) {
                context_.inbound.on_publish_result(context_, what_of(token), code, out);
            } else {
                context_.inbound.on_publish_run_result(context_, detail, code, out);
            }
            break;
        case Ticket::kRequest:
        case Ticket::kLocal:
            context_.inbound.on_shadow_or_command_result(context_, what_of(token), code, detail, out);
            break;
        case Ticket::kOffer:
            context_.outbound.on_device_command_fetched(context_, detail, now, out);
            break;
        case Ticket::kRelease:
            context_.inbound.on_pubrel_result(context_, static_cast<std::uint16_t>(what_of(token)), code,
                                      out);
            break;
        case Ticket::kSubscribe:
            session::on_subscribe_result(context_, static_cast<std::uint16_t>(what_of(token)), code,
                                         detail, out);
            break;
        case Ticket::kUnsubscribe:
            session::on_unsubscribe_result(context_, code, detail, out);
            break;
        case Ticket::kReceived:
            context_.outbound.on_pubrec_result(context_, what_of(token), code, out);
            break;
        case Ticket::kOpen:
        case Ticket::kClose:
        case Ticket::kBarrier:
        case Ticket::kNextPage:
        case Ticket::kReadable:
        case Ticket::kSubDevices:
        case Ticket::kReread:
            break;
    }
}

void Session::set_expiry(MonoMs expires_at, Effects& out) {
    if (context_.login_grant && context_.login_grant->credentials_expire_at != expires_at) {
        context_.login_grant->credentials_expire_at = expires_at;
        out.deadline_changed = true;
    }
}

void Session::set_rates(std::uint32_t publishes, std::uint32_t bytes, Effects& out) {
    if (context_.login_grant) {
        context_.login_grant->publish_rate_max = publishes;
        context_.login_grant->publish_bytes_rate_max = bytes;
        context_.inbound.recompute_throttle(context_, out);
    }
}

void Session::on_takeover(std::uint64_t epoch, Effects& out) {
    if (epoch != context_.epoch || context_.phase != Phase::kOnline) {
        return;
    }
    ++context_.counters->takeovers;
    // With CLOSE: the new owner waits for the last word of this one.
    context_.disconnect_with_error(ReasonCode::kSessionTakenOver, "session taken over", out,
                  Cause::kTakenOver);  // [MQTT-3.1.4-3]
}

void Session::on_stream_lost(Effects& out, const std::string* elsewhere) {
    // What became of an OPEN is told by on_result_lost(), which follows.
    context_.commands.unanswered_count = context_.phase == Phase::kOpening ? 1 : 0;
    if (context_.phase == Phase::kOnline) {
        context_.commands.session_is_detached = true;  // the core has detached the session already
        context_.disconnect_with_error(
            ReasonCode::kUseAnotherServer, "this gateway lost its stream to the core", out,
            elsewhere != nullptr ? Cause::kOtherCampus : Cause::kNoLeader,
            elsewhere != nullptr ? std::string_view(*elsewhere) : std::string_view());
    }
}

void Session::on_home_covered(Effects& out) {
    context_.packet_order.set_awaits_core_result(false);
    if (context_.phase == Phase::kOnline && !context_.packet_order.is_standby_in_effect()) {
        context_.disconnect_with_error(ReasonCode::kUseAnotherServer,
                                       "the session's set has no leader", out, Cause::kNoLeader);
    }
}

void Session::on_result_lost(std::uint64_t token, bool sent, Effects& out) {
    if (ticket_of(token) == Ticket::kBarrier || ticket_of(token) == Ticket::kReread) {
        on_result(token, ResultCode::kDead, {}, out);
        return;
    }
    context_.commands.unanswered_count -= context_.commands.unanswered_count == 0 ? 0 : 1;
    if (context_.phase == Phase::kOpening && !sent) {
        session::refuse_connect(context_, ReasonCode::kServerUnavailable, out, Cause::kNoLeader);
        return;
    }
    context_.disconnect_with_error(ReasonCode::kUseAnotherServer,
                                   "the core lost track of a command", out, Cause::kNoLeader);
}

void Session::on_withdrawn(bool never, Effects& out) {
    context_.commands.unanswered_count -= never && context_.commands.unanswered_count != 0 ? 1 : 0;
    if (context_.phase != Phase::kOpening) {
        return;
    }
    if (never) {
        session::refuse_connect(context_, ReasonCode::kServerUnavailable, out, Cause::kNoLeader);
    } else {  // an unknown outcome is never answered
        context_.end_connection(End::kNow, "no answer of the core to CONNECT in time", out,
                        Cause::kNoLeader);
    }
}

void Session::on_closed(Effects& out, Cause cause) {
    if (context_.phase == Phase::kOnline) {
        context_.submit_close(CloseReason::kLost, std::nullopt, out, cause);
    } else if (context_.phase == Phase::kOpening) {
        out.withdraw = make_token(Ticket::kOpen, 0);
    }
    context_.end_connection(End::kNow, "the peer closed the connection", out, cause);
}

void Session::on_last_word(std::string_view fault, Effects& out) {
    const Cause cause = fault.empty() ? Cause::kDisconnect : Cause::kBadRequest;
    if (context_.phase == Phase::kOnline) {
        context_.submit_close(CloseReason::kNormal, std::nullopt, out, cause);
    } else if (context_.phase == Phase::kOpening) {
        out.withdraw = make_token(Ticket::kOpen, 0);
    }
    context_.counters->protocol_errors += fault.empty() ? 0 : 1;
    out.report.detail = fault;
    context_.end_connection(End::kFlush, "the last response is sent", out, cause);
}

}  // namespace causeway::session
