#include "gateway/devices/session/timers.h"

#include <algorithm>

#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;

MonoMs Timers::deadline(const Context& c) const {
    switch (c.phase) {
        case Phase::kNew:
        case Phase::kAuthenticating:
        case Phase::kOpening:
            return last_packet_at_ + std::uint64_t{c.limits->connect_timeout_s} * 1000;
        case Phase::kOnline:
            return online_deadline(c);
        case Phase::kEnded:
            return 0;
    }
    return 0;
}

MonoMs Timers::online_deadline(const Context& c) const {
    const MonoMs expiry = c.login_grant ? c.login_grant->credentials_expire_at : 0;
    const auto first = [](MonoMs a, MonoMs b) {  // 0: never
        return a == 0 || b == 0 ? std::max(a, b) : std::min(a, b);
    };
    // While the client is not read, its keep alive and its packet timeout do not run.
    if (reading_paused_since_ != 0) {
        return first(reading_paused_since_ + std::uint64_t{c.limits->unread_timeout_s} * 1000,
                     expiry);
    }
    if (c.inbound.throttled_until() != 0) {
        return first(c.inbound.throttled_until(), expiry);
    }
    // One and a half times the keep alive [MQTT-3.1.2-22].
    const MonoMs silent = c.terms.keep_alive_s == 0
                              ? 0
                              : last_packet_at_ + std::uint64_t{c.terms.keep_alive_s} * 1500;
    const MonoMs partial = partial_packet_deadline(c);
    return first(first(silent, partial), first(expiry, c.outbound.byte_window_opens_at(c)));
}

MonoMs Timers::partial_packet_deadline(const Context& c) const {
    return partial_packet_since_ == 0 || c.limits->packet_timeout_s == 0
               ? 0
               : partial_packet_since_ + std::uint64_t{c.limits->packet_timeout_s} * 1000;
}

void Timers::on_partial_packet(Context& c, MonoMs now, Effects& out) {
    if (c.phase == Phase::kOnline && partial_packet_since_ == 0 &&
        c.limits->packet_timeout_s != 0) {
        partial_packet_since_ = now;
        out.deadline_changed = true;
    }
}

void Timers::on_reading_paused(MonoMs now, Effects& out) {
    reading_paused_since_ = now;
    out.deadline_changed = true;
}

void Timers::on_reading_resumed(Context& c, MonoMs now, Effects& out) {
    reading_paused_since_ = 0;
    restart_timeouts(c, now);
    out.deadline_changed = true;
}

void Timers::restart_timeouts(Context& c, MonoMs now) {
    partial_packet_since_ = partial_packet_since_ == 0 ? 0 : now;
    if (c.phase == Phase::kOnline) {  // earlier, it times the CONNECT
        last_packet_at_ = now;
    }
}

void Timers::on_timer(Context& c, MonoMs now, Effects& out) {
    const MonoMs due = deadline(c);
    if (due == 0 || now < due) {
        return;
    }
    if (c.phase == Phase::kNew) {
        c.end_connection(End::kNow, "no CONNECT in time", out, Cause::kNoConnect);
        return;
    }
    if (c.phase == Phase::kOpening) {
        out.withdraw = make_token(Ticket::kOpen, 0);
        return;
    }
    if (c.phase == Phase::kAuthenticating) {
        refuse_connect(c, ReasonCode::kNotAuthorized, out, Cause::kNoConnect);
        return;
    }
    if (c.login_grant && c.login_grant->credentials_expire_at != 0 &&
        c.login_grant->credentials_expire_at <= now) {
        ++c.counters->denied.credentials_expired;
        c.disconnect_with_error(ReasonCode::kNotAuthorized, "the credentials have expired", out,
                                Cause::kExpired);
        return;
    }
    if (reading_paused_since_ != 0) {
        ++c.counters->slow_closed;
        c.disconnect_with_error(ReasonCode::kQuotaExceeded,
                                "the client does not read what it is sent", out,
                                Cause::kNotReading);
        return;
    }
    if (c.inbound.throttled_until() != 0) {
        c.inbound.end_throttle();
        last_packet_at_ = now;
        out.deadline_changed = true;
        return;
    }
    if (const MonoMs held = c.outbound.byte_window_opens_at(c); held != 0 && held <= now) {
        c.outbound.send_held_deliveries(c, now, out);
        out.deadline_changed = true;
        return;
    }
    if (const MonoMs partial = partial_packet_deadline(c); partial != 0 && partial <= now) {
        ++c.counters->packet_timeouts;
        c.disconnect_with_error(ReasonCode::kImplementationSpecificError,
                                "a packet was not complete in time", out, Cause::kPacketTimeout);
        return;
    }
    ++c.counters->keep_alive_timeouts;
    out.report.detail = std::to_string(c.terms.keep_alive_s) + " s";
    c.disconnect_with_error(ReasonCode::kKeepAliveTimeout, "keep alive timeout", out,
                            Cause::kKeepAlive);
}

}  // namespace causeway::session
