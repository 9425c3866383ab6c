// What the client publishes: PUBLISH at QoS 0, 1 and 2, and PUBREL (MQTT 5.0 §4.3).
#include <algorithm>
#include <span>

#include "core/base/hash.h"
#include "core/base/seeded_bug.h"
#include "core/message/body.h"
#include "core/message/run.h"
#include "core/message/topic.h"
#include "gateway/access/auth/registry.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

constexpr std::uint64_t kQos2Bit = 1U << 16;  // in the token of a publish, beside the packet id
static_assert(kQos2Bit >> kPublishTokenBits == 0);

// 0: the connection has rates of its own. Where many share one login, each client id has its own.
// A device that gets other rates, or is deleted and added again, begins a new account.
std::uint64_t rate_account_of(const Context& c, std::uint32_t rate, std::uint32_t bytes_rate) {
    const auth::Access* access = c.access();
    if (c.limits->rates == nullptr || access == nullptr || access->device_key().empty()) {
        return 0;
    }
    const std::uint64_t device =
        hash64(access->device_key(),
               (std::uint64_t{rate} << 32U | bytes_rate) ^ c.login_grant->device_registration_id);
    const bool alone = c.login_grant->client_id_is_device_key || c.login_grant->client_id_is_login_name ||
                       c.login_grant->forces_zero_session_expiry;
    return (alone ? device : hash64(c.client_id, device)) | 1U;
}

// Effect: charges the client, or its device, and its product. Returns how long it must wait.
MonoMs charge(Context& c, auth::Traffic sent) {
    const auto lower = [](std::uint32_t a, std::uint32_t b) {
        return a == 0 || b == 0 ? std::max(a, b) : std::min(a, b);
    };
    const std::uint32_t rate =
        lower(c.limits->publish_rate_max, c.login_grant ? c.login_grant->publish_rate_max : 0);
    const std::uint32_t bytes_rate = lower(c.limits->publish_bytes_rate_max,
                                           c.login_grant ? c.login_grant->publish_bytes_rate_max : 0);
    const MonoMs now = c.timers.last_packet_at();
    MonoMs wait_ms = 0;
    if (rate != 0 || bytes_rate != 0) {
        const auto cost = auth::RateTimes::cost_of(sent, {rate, bytes_rate});
        if (const std::uint64_t account = rate_account_of(c, rate, bytes_rate); account != 0) {
            wait_ms = c.limits->rates->pay(account, cost, now);
        } else if (sent.messages != 0 || c.inbound.throttled_until() != 0) {
            wait_ms = c.ensure_lazy_state().rate_limit_state.pay(cost, now);
        }
    }
    if (c.limits->quotas != nullptr && c.access() != nullptr) {
        const auth::Quota* quota = c.limits->quotas->quota(owner_in(c.access()->device_key()));
        const MonoMs of_quota_ms = c.limits->rates->pay_within(quota, sent, now);
        if (of_quota_ms != 0 && (sent.messages != 0 || c.inbound.throttled_until() == 0)) {
            c.limits->rates->count_hit(quota->owner);
        }
        wait_ms = std::max(wait_ms, of_quota_ms);
    }
    return wait_ms;
}

// The client's QoS 2 messages with this packet id, the oldest first.
std::span<IncomingQos2Publish> with_packet_id(Context& c, std::uint16_t packet_id) {
    if (!c.lazy_state) {
        return {};
    }
    auto& all = c.lazy_state->incoming_qos2;
    return {std::ranges::lower_bound(all, packet_id, {}, &IncomingQos2Publish::packet_id),
            std::ranges::upper_bound(all, packet_id, {}, &IncomingQos2Publish::packet_id)};
}

// The one of them that has had no PUBREL; null: there is none.
IncomingQos2Publish* find_unreleased(Context& c, std::uint16_t packet_id) {
    const std::span<IncomingQos2Publish> all = with_packet_id(c, packet_id);
    return all.empty() || all.back().stage == Qos2Stage::kPubrelBeforePubrec ? nullptr : &all.back();
}

// A reason that the client does not want or cannot take is left out [MQTT-3.4.2-2] [MQTT-3.1.2-29].
mqtt::AckProperties with_reason(const Context& c, std::string_view why) {
    constexpr std::size_t kAckHeadMax = 11;
    const bool fits =
        c.terms.packet_bytes_max == 0 || kAckHeadMax + why.size() <= c.terms.packet_bytes_max;
    mqtt::AckProperties properties;
    if (!why.empty() && fits && !c.terms.no_problem_information) {
        properties.reason_string = why;
    }
    return properties;
}

}  // namespace

void Inbound::erase_incoming_qos2(Context& c, const IncomingQos2Publish& item) {
    auto& all = c.lazy_state->incoming_qos2;
    all.erase(all.begin() + (&item - all.data()));
    --receive_quota_used_;
    c.free_lazy_state_if_empty();
}

// The topic of the packet, by its alias if need be. False: the connection has been failed.
bool Inbound::resolve_alias(Context& c, const mqtt::Publish& packet, std::string_view& topic,
                            Effects& out) {
    topic = packet.topic;
    if (!packet.properties.topic_alias) {
        return true;
    }
    const std::uint16_t alias = *packet.properties.topic_alias;
    // [MQTT-3.2.2-17] [MQTT-3.2.2-18]
    if (alias > c.limits->topic_alias_maximum) {  // [MQTT-3.3.2-9]
        c.disconnect_with_error(ReasonCode::kTopicAliasInvalid, "MQTT-3.3.2-9", out);
        return false;
    }
    auto& aliases = c.ensure_lazy_state().received_topic_aliases;  // [MQTT-3.3.2-7] [MQTT-3.3.2-12]
    if (aliases.size() < alias) {
        aliases.resize(alias);
    }
    std::string& known = aliases[alias - 1U];
    if (!topic.empty()) {
        known.assign(topic);
    } else if (known.empty()) {
        c.disconnect_with_error(ReasonCode::kProtocolError, "a topic alias that was never set",
                                out);  // §3.3.2.3.4
        return false;
    }
    topic = known;
    return true;
}

void Inbound::on_publish(Context& c, const mqtt::Publish& packet, Effects& out) {
    ++c.counters->publishes_received[packet.qos];
    ++c.message_counts.messages_in;
    charge_rate_limits(c, 1, packet.topic.size() + packet.payload.size(), out);
    std::string_view topic;
    if (!resolve_alias(c, packet, topic, out)) {
        ++c.counters->publishes_refused;
        return;
    }
    const bool v5 = c.terms.version == Version::k5;
    if (packet.qos == 2) {
        if (const IncomingQos2Publish* known = find_unreleased(c, packet.packet_id)) {
            ++c.counters->publishes_repeated;
            if (known->stage == Qos2Stage::kReceived) {  // [MQTT-4.3.3-10]
                c.send(mqtt::Pubrec{packet.packet_id, ReasonCode::kSuccess, {}}, out);
            }
            return;
        }
    }
    const std::optional<trace::Mark> mark = start_trace_of_publish(c, packet, topic, out);
    if (packet.qos != 0 && v5 && receive_quota_used_ >= c.limits->receive_maximum) {
        ++c.counters->publishes_refused;
        ++c.counters->limits.receive_maximum;
        trace_refusal(c, mark, "the client has exceeded the hub's Receive Maximum", out);
        c.disconnect_with_error(ReasonCode::kReceiveMaximumExceeded, "MQTT-3.3.4-7", out,
                                Cause::kReceiveMaximum);
        return;
    }
    if (out.run.is_repeated_by(packet, topic)) {
        submit_publish(c, packet, topic, mark, out);
        return;
    }
    if (topic.size() > c.limits->topic_bytes_max ||
        (topic.size() >= c.limits->topic_levels_max &&
         topic_level_count(topic) > c.limits->topic_levels_max)) {
        ++c.counters->limits.topic;
        trace_refusal(c, mark, "the topic is too long or has too many levels", out);
        add_refusal_to_history(Cause::kTopicLimit, topic, out);
        refuse_topic(c, packet, ReasonCode::kTopicNameInvalid, out);
        return;
    }
    const bool is_plain = topic.find('$') == std::string_view::npos;  // so none of the hub's own
    if (!is_plain && is_served_by_driver(c, topic, out)) {
        hand_request_to_driver(c, packet, topic, out);
        return;
    }
    if (!is_plain && handle_shadow_or_command_request(c, packet, topic, mark, out)) {
        return;
    }
    if ((is_plain
             ? c.access() != nullptr && !c.access()->may_publish(topic, packet.qos, packet.retain)
             : !may_publish(c, topic, packet.qos, packet.retain)) &&
        sub_device_publishing(c, packet, topic, packet.retain) == nullptr) {
        trace_denial(c, mark, topic, packet.qos, out);
        deny_publish(c, packet, topic, out);
        return;
    }
    submit_publish(c, packet, topic, mark, out);
}

void Inbound::deny_publish(Context& c, const mqtt::Publish& packet, std::string_view topic,
                           Effects& out) {
    ++c.counters->denied.publishes;
    ++c.message_counts.denied_publishes;
    out.report.denials.push_back(
        explain_denial(c, Cause::kPublishDenied, topic, packet.qos, packet.retain));
    if (c.terms.version == Version::k5 || packet.qos == 0 || c.limits->close_denied) {
        refuse_topic(c, packet, ReasonCode::kNotAuthorized, out);
        return;
    }
    ++c.counters->publishes_refused;
    if (packet.qos == 1) {
        c.send(mqtt::Puback{packet.packet_id, ReasonCode::kSuccess, {}}, out);
    } else {  // PUBREL follows; the core knows no such packet id and says so
        c.send(mqtt::Pubrec{packet.packet_id, ReasonCode::kSuccess, {}}, out);
    }
}

// Each publish moves the time by which all of them are paid for at the allowed rate; a client more
// than a second ahead of its payments is not read until it is back.
void Inbound::charge_rate_limits(Context& c, std::uint64_t publishes, std::uint64_t bytes, Effects& out) {
    if (c.limits->publish_rate_max == 0 && c.limits->publish_bytes_rate_max == 0 &&
        (!c.login_grant || (c.login_grant->publish_rate_max == 0 &&
                          c.login_grant->publish_bytes_rate_max == 0 && c.limits->quotas == nullptr))) {
        return;
    }
    if (const MonoMs wait_ms = charge(c, {publishes, bytes}); wait_ms != 0) {
        ++c.counters->limits.publish_rate;
        throttled_until_ = c.timers.last_packet_at() + wait_ms;
        out.deadline_changed = true;
    }
}

void Inbound::recompute_throttle(Context& c, Effects& out) {
    if (throttled_until_ != 0) {
        throttled_until_ = std::min(throttled_until_, c.timers.last_packet_at() + 1 + charge(c, {}));
        out.deadline_changed = true;
    }
}

void Inbound::refuse_topic(Context& c, const mqtt::Publish& packet, ReasonCode code, Effects& out) {
    ++c.counters->publishes_refused;
    if (packet.qos == 0) {
        return;
    }
    if (c.terms.version != Version::k5) {
        const Cause cause =
            code == ReasonCode::kNotAuthorized ? Cause::kPublishDenied : Cause::kTopicLimit;
        out.report.detail = packet.topic;
        // There is no negative answer in 3.1.1 [MQTT-3.3.5-2]
        c.disconnect_with_error(code, "a topic clients may not publish to", out, cause);
    } else if (packet.qos == 1) {
        c.send(mqtt::Puback{packet.packet_id, code, {}}, out);
    } else {
        c.send(mqtt::Pubrec{packet.packet_id, code, {}}, out);
    }
}

void Inbound::await_answer(Context& c, const mqtt::Publish& packet) {
    if (packet.qos == 2) {
        auto& all = c.ensure_lazy_state().incoming_qos2;
        const auto at = std::upper_bound(
            all.begin(), all.end(), packet.packet_id,
            [](std::uint16_t a, const IncomingQos2Publish& b) { return a < b.packet_id; });
        all.insert(at, IncomingQos2Publish{packet.packet_id, Qos2Stage::kUnanswered});
    }
    ++receive_quota_used_;
    ++unanswered_publishes_;
}

// The PUBACK and the client's next packet wait for the driver's answer. No set gets the publish.
void Inbound::hand_request_to_driver(Context& c, const mqtt::Publish& packet,
                                     std::string_view topic, Effects& out) {
    if (packet.qos == 0) {
        ++c.counters->unlogged_passed;
        ask_driver(c, kPacketIdOfQos0Request, topic, packet.payload, out);
    } else {
        await_answer(c, packet);
        ask_driver(c, packet.packet_id | (packet.qos == 2 ? kQos2Bit : 0), topic, packet.payload,
                   out);
    }
}

// To the core: in a run, as a command, or at QoS 0 without one. One with a `request`, which is an
// encoded output, is always a command of its own, and is never retained.
void Inbound::submit_publish(Context& c, const mqtt::Publish& packet, std::string_view topic,
                      const std::optional<trace::Mark>& mark, Effects& out,
                      std::string_view request) {
    const std::string_view properties = packet.properties.forward.wire.value_or(std::string_view{});
    out.body.clear();
    if (mark) {
        trace::append_mark(*mark, out.body);
        out.steps.add(*mark, trace::StepKind::kPermission, {{}, c.client_id});
    }
    if (packet.properties.forward.wire) {
        append_body(properties, packet.payload, out.body);
    } else {
        std::string encoded;
        CW_CHECK(mqtt::append_forward_properties(packet.properties.forward, encoded));
        append_body(encoded, packet.payload, out.body);
    }
    // A run has one publisher, so the publish of a sub-device joins none.
    const SubDevice* sub_device =
        c.sub_devices() == nullptr
            ? nullptr
            : sub_device_publishing(c, packet, topic, packet.retain && request.empty());
    if (packet.qos == 1 && !mark && request.empty() && sub_device == nullptr &&
        add_publish_to_run(c, packet, topic, out)) {
        return;
    }
    causeway::Publish publish;
    publish.epoch = c.epoch;
    publish.client_id = c.client_id;
    publish.topic = topic;
    publish.body = out.body;
    publish.expiry_s = core_expiry_s_of(packet.properties.message_expiry_interval_s);
    publish.qos = packet.qos;
    publish.retain = packet.retain && request.empty();
    publish.outputs = request;
    publish.at_home =
        request.empty() && out.run.core != nullptr && out.run.core->spread().covers(topic);
    publish.username = c.username;
    publish.peer_host = c.peer.host;
    if (c.login_grant) {
        publish.device = sub_device != nullptr ? sub_device->encoded_for_rules
                                               : c.login_grant->encoded_device_for_rules;
    }
    if (packet.qos == 0) {
        ++c.counters->unlogged_passed;
        out.has_unlogged = request.empty();
        out.unlogged = publish;
        if (!request.empty()) {
            c.submit(make_token(Ticket::kRequest, kPacketIdOfQos0Request), publish, topic, out);
        }
        return;
    }
    if (c.terms.version == Version::k5) {  // only it can miss a refusal and go on publishing
        publish.packet_id = packet.packet_id;
        publish.resent = packet.duplicate;
    }
    if (packet.qos == 2) {
        publish.packet_id = packet.packet_id;
    }
    await_answer(c, packet);
    if (mark) {
        c.ensure_lazy_state().traced_messages.push_back({*mark, 0, packet.packet_id});
    }
    if (packet.qos == 2) {
        c.submit(make_token(Ticket::kPublish, packet.packet_id | kQos2Bit), publish, {}, out);
    } else if (!request.empty()) {
        c.submit(make_token(Ticket::kRequest, packet.packet_id), publish, topic, out);
    } else {
        c.submit(make_token(Ticket::kPublish, packet.packet_id), publish,
                 publish.at_home ? std::string_view() : topic, out);
    }
}

// PUBACK or PUBREC: apply has decided.
void Inbound::on_publish_result(Context& c, std::uint64_t token_payload, ResultCode code,
                                Effects& out, std::string_view why) {
    const auto packet_id = static_cast<std::uint16_t>(token_payload);
    const bool qos2 = (token_payload & kQos2Bit) != 0;
    --unanswered_publishes_;
    const bool ok = code == ResultCode::kOk || code == ResultCode::kNoSubscribers;
    ++(ok ? c.counters->publishes_ok : c.counters->publishes_refused);
    // 3.1.1 cannot be told of these refusals, and would send the message again for ever.
    const bool is_final = code == ResultCode::kRejected || code == ResultCode::kUnserved;
    const bool taken = ok || (is_final && c.terms.version != Version::k5);
    trace_publish_answer(c, packet_id, qos2, taken, out);
    ReasonCode reason = ReasonCode::kSuccess;
    if (code == ResultCode::kNoSubscribers) {
        reason = ReasonCode::kNoMatchingSubscribers;
    } else if (code == ResultCode::kRejected) {
        reason = ReasonCode::kPayloadFormatInvalid;
    } else if (code == ResultCode::kUnserved) {
        reason = ReasonCode::kTopicNameInvalid;
        why = "the hub does not serve this topic of another platform, and nobody reads it";
    } else if (!ok) {
        if (code == ResultCode::kQuotaExceeded) {
            ++c.message_counts.refused_publishes;
            add_refusal_to_history(Cause::kNotStored, {}, out);
        }
        reason = code == ResultCode::kQuotaExceeded ? ReasonCode::kQuotaExceeded
                                                    : ReasonCode::kUnspecifiedError;
    }
    if (!taken && c.terms.version != Version::k5) {
        c.commands.closes_after_refusal = true;
    } else if (!qos2) {
        --receive_quota_used_;  // [MQTT-4.3.2-5]
        // [MQTT-3.3.4-1] [MQTT-4.3.2-4] [MQTT-2.2.1-5]
        c.send(mqtt::Puback{packet_id, reason, with_reason(c, why)}, out);
    } else {
        const std::span<IncomingQos2Publish> all = with_packet_id(c, packet_id);
        if (!all.empty() && taken && all.front().stage != Qos2Stage::kPubrelBeforePubrec) {
            all.front().stage = Qos2Stage::kReceived;
        } else if (!all.empty()) {
            erase_incoming_qos2(c, all.front());  // [MQTT-4.3.3-9]
        }
        c.send(mqtt::Pubrec{packet_id, reason, with_reason(c, why)}, out);  // [MQTT-4.3.3-8]
    }
    // 3.1.1 cannot say no, and silence would stall the client: it sends again after connecting.
    // Under a spread prefix earlier answers may still be due, and without them it would never get on.
    if (c.commands.closes_after_refusal &&
        (unanswered_publishes_ == 0 || out.run.core == nullptr || out.run.core->spread().empty())) {
        c.disconnect_with_error(taken ? ReasonCode::kQuotaExceeded : reason,
                                "a publish was refused: quota exceeded", out, Cause::kNotStored);
    }
}

void Inbound::on_publish_rejected(Context& c, std::uint64_t token_payload, std::string_view detail,
                                  Effects& out) {
    if (token_payload == 0) {  // It was part of a run.
        token_payload = ByteReader(detail).u16();
        detail.remove_prefix(2);
    }
    add_refusal_to_history(Cause::kRejected, reason_in(detail), out);
    on_publish_result(c, token_payload, ResultCode::kRejected, out, reason_in(detail));
}

// The core performs this before a PUBLISH that follows it, so the id is free [MQTT-4.3.3-12].
void Inbound::on_pubrel(Context& c, const mqtt::Pubrel& packet, Effects& out) {
    if (IncomingQos2Publish* item = find_unreleased(c, packet.packet_id)) {
        if (item->stage == Qos2Stage::kReceived) {
            erase_incoming_qos2(c, *item);
        } else {
            item->stage = Qos2Stage::kPubrelBeforePubrec;
        }
    }
    if (CAUSEWAY_BUG(kPubcompBeforeRelease)) {
        c.send(mqtt::Pubcomp{packet.packet_id, ReasonCode::kSuccess, {}}, out);
    }
    causeway::Release release;
    release.epoch = c.epoch;
    release.packet_id = packet.packet_id;
    c.submit(make_token(Ticket::kRelease, packet.packet_id), release, {}, out);
}

void Inbound::on_pubrel_result(Context& c, std::uint16_t packet_id, ResultCode code, Effects& out) {
    if (CAUSEWAY_BUG(kPubcompBeforeRelease)) {
        return;
    }
    if (code != ResultCode::kOk && code != ResultCode::kNotFound) {
        // The core still has the packet id: after PUBCOMP it would take the next message for a
        // repetition of this one.
        c.disconnect_with_error(ReasonCode::kQuotaExceeded, "a PUBREL could not be noted", out,
                                Cause::kNotStored);
        return;
    }
    const ReasonCode reason = code == ResultCode::kNotFound ? ReasonCode::kPacketIdentifierNotFound
                                                            : ReasonCode::kSuccess;
    c.send(mqtt::Pubcomp{packet_id, reason, {}}, out);  // [MQTT-4.3.3-11] [MQTT-4.3.3-13]
}

}  // namespace causeway::session
