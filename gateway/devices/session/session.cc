#include "gateway/devices/session/session.h"

#include <algorithm>

#include "gateway/devices/session/effects.h"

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
    if (first_packet && error.reason_code == ReasonCode::kUnsupportedProtocolVersion) {
        return Cause::kVersion;
    }
    // A record of TLS begins like a CONNECT with wrong flags.
    return first_packet && error.statement == "MQTT-2.1.3-1" ? Cause::kNotMqtt
                                                             : Cause::kProtocolError;
}

}  // namespace

Session::Session(std::uint64_t nonce, Peer peer, const Limits& limits, Counters& counters,
                 std::uint64_t random, MonoMs now)
    : limits_(&limits),
      counters_(&counters),
      nonce_(nonce),
      random_(random),
      peer_(std::move(peer)),
      last_packet_at_(now) {}

Session::Extras& Session::extras() {
    if (!extras_) {
        extras_ = std::make_unique<Extras>();
    }
    return *extras_;
}

bool Session::Extras::idle() const {
    return aliases.empty() && sent_aliases.empty() && held == nullptr && subscribes.empty() &&
           unsubscribes.empty() && consumer == nullptr && shared.empty() && receiving.empty() &&
           assigned_client_id.empty() && auth_method.empty() && exchange == nullptr &&
           paid_messages_us == 0 && paid_bytes_us == 0 && traced.empty();
}

void Session::drop_idle_extras() {
    if (extras_ && extras_->idle()) {
        extras_.reset();
    }
}

mqtt::DecodeOptions Session::decode_options() const {
    mqtt::DecodeOptions options;
    options.version = version_;
    options.packet_bytes_max = half_open()
                                   ? std::min(limits_->packet_bytes_max, kFirstPacketBytesMax)
                                   : limits_->packet_bytes_max;
    return options;
}

void Session::on_packet(const mqtt::Packet& packet, MonoMs now, bool core_available, Effects& out) {
    out.run.waits = false;
    if (!takes_packets()) {  // [MQTT-3.1.4-6]
        return;
    }
    last_packet_at_ = now;
    partial_since_ = 0;
    if (phase_ == Phase::kNew) {
        if (const auto* connect = std::get_if<mqtt::Connect>(&packet)) {
            handle(*connect, core_available, out);
        } else {
            ++counters_->protocol_errors;  // [MQTT-3.1.0-1]
            finish(End::kNow, "the first packet was not CONNECT", out, Cause::kNotMqtt);
        }
        return;
    }
    if (phase_ == Phase::kAuthenticating) {
        if (const auto* auth = std::get_if<mqtt::Auth>(&packet)) {
            handle(*auth, out);
        } else if (std::holds_alternative<mqtt::Disconnect>(packet)) {
            finish(End::kNow, "DISCONNECT", out, Cause::kGaveUp);
        } else {
            fail(ReasonCode::kProtocolError, "§3.1.2.11.9: neither AUTH nor DISCONNECT", out);
        }
        return;
    }
    const auto visitor = [&](const auto& received) {
        using T = std::decay_t<decltype(received)>;
        if constexpr (std::is_same_v<T, mqtt::Pingreq>) {
            send(mqtt::Pingresp{}, out);  // [MQTT-3.12.4-1]
        } else if constexpr (std::is_same_v<T, mqtt::Connect>) {
            fail(ReasonCode::kProtocolError, "a second CONNECT", out);  // [MQTT-3.1.0-2]
        } else if constexpr (requires { handle(received, out); }) {
            handle(received, out);
        } else {
            fail(ReasonCode::kProtocolError, "a packet clients do not send", out);
        }
    };
    std::visit(visitor, packet);
}

void Session::on_decode_error(const mqtt::DecodeError& error, Effects& out) {
    if (phase_ == Phase::kEnded) {
        return;
    }
    const Cause cause = cause_of(error, phase_ == Phase::kNew);
    if (phase_ == Phase::kNew) {
        version_ = error.version;
        out.detail = cause == Cause::kProtocolError ? error.statement : std::string_view{};
        const bool protocol = error.reason_code == ReasonCode::kProtocolError;
        ++(protocol ? counters_->protocol_errors : counters_->malformed);
        counters_->limit_packet_bytes += error.reason_code == ReasonCode::kPacketTooLarge ? 1 : 0;
        // An answer only to what was recognisably a CONNECT [MQTT-3.1.4-1]; 3.1.1 has a return code
        // for a bad protocol level alone [MQTT-3.1.2-2].
        const bool answer = error.type == mqtt::PacketType::kConnect &&
                            (version_ == Version::k5 ||
                             error.reason_code == ReasonCode::kUnsupportedProtocolVersion);
        if (answer) {
            refuse_connect(error.reason_code, out, cause);
            return;
        }
        finish(End::kNow, "malformed bytes before CONNECT", out, cause);
        return;
    }
    // A second CONNECT is one also when it cannot be read [MQTT-3.1.0-2].
    const bool connect = error.type == mqtt::PacketType::kConnect;
    const ReasonCode code = connect ? ReasonCode::kProtocolError : error.reason_code;
    if (code != ReasonCode::kProtocolError) {  // which fail() counts
        ++counters_->malformed;
    }
    counters_->limit_packet_bytes += code == ReasonCode::kPacketTooLarge ? 1 : 0;
    fail(code, error.statement, out, cause);
}

void Session::on_result(std::uint64_t token, ResultCode code, std::string_view detail, Effects& out,
                        MonoMs now) {
    if (results_due_ == 0) {
        return;  // of a stream that was lost
    }
    if (ticket_of(token) == Ticket::kOpen && code == ResultCode::kLater) {
        // It is performed; another result follows. Without the detail that one is the answer.
        if (!detail.empty()) {
            behind_will_ = true;
            opened(ResultCode::kOk, detail, out);
        }
        return;
    }
    const std::size_t answers = commands_answered(ticket_of(token), detail);
    results_due_ -= static_cast<std::uint32_t>(std::min<std::size_t>(results_due_, answers));
    out_of_turn_ = false;
    crowded_ = crowded_ && results_due_ > commands_max() / 2;
    if (ticket_of(token) == Ticket::kBarrier) {  // whatever became of it, the client goes on
        --barriers_due_;
        return;
    }
    if (ticket_of(token) == Ticket::kOpen) {
        if (!behind_will_) {
            opened(code, detail, out);
        }
        behind_will_ = false;
        return;
    }
    if (phase_ != Phase::kOnline) {
        return;
    }
    if (code == ResultCode::kDuplicate || code == ResultCode::kDead ||
        code == ResultCode::kResync) {
        // Apply has not said what became of it, so nobody may.
        fail(ReasonCode::kServerBusy, "a command without an outcome", out, Cause::kNoLeader);
        return;
    }
    if (code == ResultCode::kStale) {
        ++counters_->takeovers;
        fail(ReasonCode::kSessionTakenOver, "the session has another owner", out,
             Cause::kTakenOver);
        return;
    }
    switch (ticket_of(token)) {
        case Ticket::kPublish:
            if (detail.empty()) {
                published(what_of(token), code, out);
            } else {
                run_published(detail, code, out);
            }
            break;
        case Ticket::kRequest:
            requested(what_of(token), code, detail, out);
            break;
        case Ticket::kOffer:
            offered(detail, now, out);
            break;
        case Ticket::kRelease:
            released(static_cast<std::uint16_t>(what_of(token)), code, out);
            break;
        case Ticket::kSubscribe:
            subscribed(static_cast<std::uint16_t>(what_of(token)), code, detail, out);
            break;
        case Ticket::kUnsubscribe:
            unsubscribed(code, detail, out);
            break;
        case Ticket::kReceived:
            noted(what_of(token), code, out);
            break;
        case Ticket::kOpen:
        case Ticket::kClose:
        case Ticket::kBarrier:
        case Ticket::kNextPage:
        case Ticket::kReadable:
            break;
    }
}

MonoMs Session::deadline() const {
    switch (phase_) {
        case Phase::kNew:
        case Phase::kAuthenticating:
        case Phase::kOpening:
            return last_packet_at_ + std::uint64_t{limits_->connect_timeout_s} * 1000;
        case Phase::kOnline:
            return online_deadline();
        case Phase::kEnded:
            return 0;
    }
    return 0;
}

MonoMs Session::online_deadline() const {
    const MonoMs expiry = admission_ ? admission_->expires_at : 0;
    const auto first = [](MonoMs a, MonoMs b) {  // 0: never
        return a == 0 || b == 0 ? std::max(a, b) : std::min(a, b);
    };
    // What a client sends that is not read is not seen: neither a packet nor its end can be due.
    if (unread_since_ != 0) {
        return first(unread_since_ + std::uint64_t{limits_->unread_timeout_s} * 1000, expiry);
    }
    if (held_until_ != 0) {
        return first(held_until_, expiry);
    }
    // One and a half times the keep alive [MQTT-3.1.2-22].
    const MonoMs silent =
        keep_alive_s_ == 0 ? 0 : last_packet_at_ + std::uint64_t{keep_alive_s_} * 1500;
    const MonoMs partial = partial_deadline();
    return first(first(silent, partial), first(expiry, held_deadline()));
}

MonoMs Session::partial_deadline() const {
    return partial_since_ == 0 || limits_->packet_timeout_s == 0
               ? 0
               : partial_since_ + std::uint64_t{limits_->packet_timeout_s} * 1000;
}

void Session::set_expiry(MonoMs expires_at, Effects& out) {
    if (admission_ && admission_->expires_at != expires_at) {
        admission_->expires_at = expires_at;
        out.deadline_changed = true;
    }
}

void Session::on_partial(MonoMs now, Effects& out) {
    if (phase_ == Phase::kOnline && partial_since_ == 0 && limits_->packet_timeout_s != 0) {
        partial_since_ = now;
        out.deadline_changed = true;
    }
}

void Session::on_unread(MonoMs now, Effects& out) {
    unread_since_ = now;
    out.deadline_changed = true;
}

void Session::on_read_again(MonoMs now, Effects& out) {
    unread_since_ = 0;
    on_not_read(now);
    out.deadline_changed = true;
}

void Session::on_not_read(MonoMs now) {
    partial_since_ = partial_since_ == 0 ? 0 : now;
    if (phase_ == Phase::kOnline) {  // before, the time is CONNECT's
        last_packet_at_ = now;
    }
}

void Session::on_timer(MonoMs now, Effects& out) {
    const MonoMs due = deadline();
    if (due == 0 || now < due) {
        return;
    }
    if (phase_ == Phase::kNew) {
        finish(End::kNow, "no CONNECT in time", out, Cause::kNoConnect);
        return;
    }
    if (phase_ == Phase::kOpening) {
        out.withdraw = make_token(Ticket::kOpen, 0);
        return;
    }
    if (phase_ == Phase::kAuthenticating) {
        refuse_connect(ReasonCode::kNotAuthorized, out, Cause::kNoConnect);
        return;
    }
    if (admission_ && admission_->expires_at != 0 && admission_->expires_at <= now) {
        ++counters_->credentials_expired;
        fail(ReasonCode::kNotAuthorized, "the credentials have expired", out, Cause::kExpired);
        return;
    }
    if (unread_since_ != 0) {
        ++counters_->slow_closed;
        fail(ReasonCode::kQuotaExceeded, "the client does not read what it is sent", out,
             Cause::kNotReading);
        return;
    }
    if (held_until_ != 0) {
        held_until_ = 0;
        last_packet_at_ = now;
        out.deadline_changed = true;
        return;
    }
    if (const MonoMs held = held_deadline(); held != 0 && held <= now) {
        send_held(now, out);
        out.deadline_changed = true;
        return;
    }
    if (const MonoMs partial = partial_deadline(); partial != 0 && partial <= now) {
        ++counters_->packet_timeouts;
        fail(ReasonCode::kImplementationSpecificError, "a packet was not complete in time", out,
             Cause::kPacketTimeout);
        return;
    }
    ++counters_->keep_alive_timeouts;
    out.detail = std::to_string(keep_alive_s_) + " s";
    fail(ReasonCode::kKeepAliveTimeout, "keep alive timeout", out, Cause::kKeepAlive);
}

// A 5.0 client that publishes more than Receive Maximum is told so [MQTT-3.3.4-7], which takes
// reading it: of its commands there are more, as each PUBREL, PUBREC and SUBSCRIBE is one. Results
// need nothing of the client, so whatever waits behind its unread packets, they go on.
std::uint32_t Session::commands_max() const {
    return (version_ == Version::k5 && !peer_.translated ? 2U : 1U) * limits_->receive_maximum;
}

void Session::count_command() {
    ++results_due_;
    if (phase_ == Phase::kOnline && !crowded_ && results_due_ >= commands_max()) {
        crowded_ = true;
        ++counters_->limit_receive_maximum;
    }
}

void Session::submit_encoded(std::uint64_t token, std::string_view command, Effects& out) {
    Effects::Submission submission;
    submission.token = token;
    submission.begin = out.commands.size();
    submission.size = command.size();
    out.commands.append(command);
    out.submissions.push_back(submission);
    count_command();
}

void Session::on_takeover(std::uint64_t epoch, Effects& out) {
    if (epoch != epoch_ || phase_ != Phase::kOnline) {
        return;
    }
    ++counters_->takeovers;
    // With CLOSE: the new owner waits for the last word of this one.
    fail(ReasonCode::kSessionTakenOver, "session taken over", out,
         Cause::kTakenOver);  // [MQTT-3.1.4-3]
}

void Session::on_stream_lost(Effects& out, const std::string* elsewhere) {
    // What became of an OPEN is told by on_result_lost(), which follows.
    results_due_ = phase_ == Phase::kOpening ? 1 : 0;
    if (phase_ == Phase::kOnline) {
        stale_ = true;  // the core has detached the session already
        fail(ReasonCode::kUseAnotherServer, "this gateway lost its stream to the core", out,
             elsewhere != nullptr ? Cause::kOtherCampus : Cause::kNoLeader,
             elsewhere != nullptr ? std::string_view(*elsewhere) : std::string_view());
    }
}

void Session::on_home_covered(Effects& out) {
    out_of_turn_ = false;
    if (phase_ == Phase::kOnline && !standby_) {
        fail(ReasonCode::kUseAnotherServer, "the session's set has no leader", out,
             Cause::kNoLeader);
    }
}

void Session::on_result_lost(std::uint64_t token, bool sent, Effects& out) {
    if (ticket_of(token) == Ticket::kBarrier) {
        on_result(token, ResultCode::kDead, {}, out);
        return;
    }
    results_due_ -= results_due_ == 0 ? 0 : 1;
    if (phase_ == Phase::kOpening && !sent) {
        refuse_connect(ReasonCode::kServerUnavailable, out, Cause::kNoLeader);
        return;
    }
    fail(ReasonCode::kUseAnotherServer, "the core lost track of a command", out, Cause::kNoLeader);
}

void Session::on_withdrawn(bool never, Effects& out) {
    results_due_ -= never && results_due_ != 0 ? 1 : 0;
    if (phase_ != Phase::kOpening) {
        return;
    }
    if (never) {
        refuse_connect(ReasonCode::kServerUnavailable, out, Cause::kNoLeader);
    } else {  // an unknown outcome is never answered
        finish(End::kNow, "no answer of the core to CONNECT in time", out, Cause::kNoLeader);
    }
}

void Session::on_closed(Effects& out) {
    if (phase_ == Phase::kOnline) {
        submit_close(CloseReason::kLost, std::nullopt, out);
    } else if (phase_ == Phase::kOpening) {
        out.withdraw = make_token(Ticket::kOpen, 0);
    }
    finish(End::kNow, "the peer closed the connection", out, Cause::kClosed);
}

void Session::on_shutdown(mqtt::ReasonCode code, Effects& out, Cause cause) {
    if (phase_ == Phase::kOnline) {
        fail(code, "closed by the server", out, cause);
    } else if (phase_ != Phase::kEnded) {
        if (phase_ == Phase::kOpening) {
            out.withdraw = make_token(Ticket::kOpen, 0);
        }
        if (peer_.translated) {  // A request of its protocol waits for a response.
            const bool denied =
                code == ReasonCode::kAdministrativeAction || code == ReasonCode::kNotAuthorized;
            version_ = Version::k5;
            return refuse_connect(
                denied ? ReasonCode::kNotAuthorized : ReasonCode::kServerUnavailable, out, cause);
        }
        finish(End::kNow, "closed by the server", out, cause);
    }
}

void Session::on_last_word(std::string_view fault, Effects& out) {
    if (phase_ == Phase::kOnline) {
        submit_close(CloseReason::kNormal, std::nullopt, out);
    } else if (phase_ == Phase::kOpening) {
        out.withdraw = make_token(Ticket::kOpen, 0);
    }
    counters_->protocol_errors += fault.empty() ? 0 : 1;
    out.detail = fault;
    finish(End::kFlush, "the last response is sent", out,
           fault.empty() ? Cause::kDisconnect : Cause::kBadRequest);
}

void Session::fail(mqtt::ReasonCode code, std::string_view why, Effects& out, Cause cause,
                   std::string_view reference) {
    if (phase_ == Phase::kEnded) {
        return;
    }
    if (code == ReasonCode::kProtocolError) {
        ++counters_->protocol_errors;
    }
    if (version_ == Version::k5 && phase_ == Phase::kOnline) {  // [MQTT-3.14.0-1]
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
    if (phase_ == Phase::kOnline) {
        submit_close(CloseReason::kLost, std::nullopt, out);
    }
    out.code = code;
    if (cause == Cause::kProtocolError) {
        out.detail = why;
    }
    finish(End::kFlush, why, out, cause);  // [MQTT-3.14.4-1] [MQTT-3.14.4-2] [MQTT-4.13.2-1]
}

void Session::finish(End end, std::string_view why, Effects& out, Cause cause) {
    if (phase_ == Phase::kEnded) {
        return;
    }
    phase_ = Phase::kEnded;
    counters_->publishes_unanswered += unanswered_;
    unanswered_ = 0;
    outstanding_.clear();
    outstanding_.shrink_to_fit();
    outstanding_head_ = 0;
    trace_end(why, out);
    return_queue_messages(out);
    extras_.reset();
    out.end = end;
    out.why = why;
    out.cause = cause;
    out.deadline_changed = true;
}

}  // namespace causeway::session
