// Extended authentication: AUTH before CONNACK, and again later (MQTT 5.0 §4.12).
#include <utility>

#include "gateway/devices/session/authentication.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;

namespace {

// Of one exchange; a method that asks on and on is one that fails.
constexpr std::uint8_t kStepsMax = 16;

}  // namespace

bool begin_authentication(Context& c, std::string_view method) {
    const AuthMethods* own = c.login_grant ? c.login_grant->enhanced_auth_methods.get() : nullptr;
    const AuthMethods* methods = own != nullptr ? own : c.limits->authentication;
    LazyState& extra = c.ensure_lazy_state();
    extra.auth_exchange = methods == nullptr ? nullptr : methods->begin(method);
    extra.auth_step_count = 0;
    return extra.auth_exchange != nullptr;
}

void continue_authentication(Context& c, std::string_view data, Effects& out) {
    LazyState& extra = c.ensure_lazy_state();
    AuthExchange::Step step;
    if (++extra.auth_step_count <= kStepsMax) {
        step = extra.auth_exchange->next(data);
    }
    mqtt::Auth answer;
    answer.properties.authentication_method = extra.auth_method;  // [MQTT-4.12.0-5]
    if (!step.data.empty()) {
        answer.properties.authentication_data = step.data;
    }
    switch (step.outcome) {
        case AuthExchange::Outcome::kContinue:
            answer.reason_code = ReasonCode::kContinueAuthentication;  // [MQTT-4.12.0-2]
            c.send(answer, out);
            return;
        case AuthExchange::Outcome::kFailure:
            if (c.phase == Phase::kOnline) {
                // [MQTT-4.12.1-2] DISCONNECT has not all codes of CONNACK, as 0x86 (§3.14.2.1).
                const bool carried = mqtt::may_carry(mqtt::PacketType::kDisconnect, step.reason,
                                                     mqtt::Sender::kServer);
                c.disconnect_with_error(carried ? step.reason : ReasonCode::kNotAuthorized,
                       "re-authentication failed", out, step.cause);
            } else {
                refuse_connect(c, step.reason, out, step.cause);  // [MQTT-4.12.0-4]
            }
            return;
        case AuthExchange::Outcome::kSuccess:
            break;
    }
    extra.auth_exchange.reset();
    if (c.phase == Phase::kOnline) {
        c.send(answer, out);
        return;
    }
    if (is_will_denied(c)) {
        report_denied_will(c, out);
        refuse_connect(c, ReasonCode::kNotAuthorized, out, Cause::kWillDenied);
        return;
    }
    extra.auth_data = std::move(step.data);
    c.phase = Phase::kOpening;
    out.deadline_changed = true;
    const std::string open = std::exchange(extra.encoded_open_command, {});
    c.submit_encoded(make_token(Ticket::kOpen, 0), open, out);
}

void on_auth(Context& c, const mqtt::Auth& packet, Effects& out) {
    LazyState* extra = c.lazy_state.get();
    if (extra == nullptr || extra->auth_method.empty()) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "MQTT-4.12.0-7", out);
        return;
    }
    if (packet.properties.authentication_method != extra->auth_method) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "MQTT-4.12.1-1", out);
        return;
    }
    const bool again = packet.reason_code == ReasonCode::kReauthenticate;
    const bool due = again ? c.phase == Phase::kOnline && extra->auth_exchange == nullptr
                           : extra->auth_exchange != nullptr;  // [MQTT-4.12.0-3]
    if (!due || (again && !begin_authentication(c, extra->auth_method))) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "§4.12: AUTH that nobody asked for",
                                out);
        return;
    }
    continue_authentication(c, packet.properties.authentication_data.value_or(std::string_view{}),
                            out);
}

}  // namespace causeway::session
