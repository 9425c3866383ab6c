// SUBSCRIBE and UNSUBSCRIBE (MQTT 5.0 §3.8 to §3.11). The core decides each filter; what this
// server does not offer is answered here.
#include <algorithm>
#include <optional>

#include "core/base/check.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/devices/dialect/sub_devices.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

constexpr std::string_view kQueueNeedsQos1 =
    "consume the queue at QoS 1, or give it the setting allow_qos0";
constexpr std::size_t kSubackHeadMax = 14;  // without reason text and codes

void note_filter_of_requests(Context& c, const mqtt::Subscription& subscription) {
    const std::string_view filter = subscription.filter;
    const bool replays = static_cast<std::uint8_t>(subscription.retain_handling) == 0;
    c.login_grant->device_command_fetcher.on_subscribe(filter, c.access()->device_key(), replays,
                                                       c.limits->features_of);
    if (SubDevice* device = find_sub_device(c, device_key(filter))) {
        device->command_fetcher.on_subscribe(filter, device_key(filter), replays,
                                             c.limits->features_of);
    }
}

}  // namespace

void on_subscribe(Context& c, const mqtt::Subscribe& packet, Effects& out) {
    causeway::Subscribe command;
    command.epoch = c.epoch;
    causeway::Unsubscribe denied_groups;
    PendingSubscriptionChange pending;
    pending.packet_id = packet.packet_id;
    for (const mqtt::Subscription& subscription : packet.subscriptions) {
        if (subscription.filter.size() > c.limits->topic_bytes_max ||
            topic_level_count(subscription.filter) > c.limits->topic_levels_max) {
            ++c.counters->limits.topic;
            add_refusal_to_history(Cause::kTopicLimit, subscription.filter, out);
            pending.reason_codes.push_back(ReasonCode::kTopicFilterInvalid);
            continue;
        }
        if (is_served_by_driver(c, subscription.filter, out)) {  // Answers come in any case.
            if (dialect::is_filter_of_sub_device_notices(subscription.filter)) {
                ask_driver_for_sub_devices(c, out);
            }
            pending.reason_codes.push_back(static_cast<ReasonCode>(subscription.qos));
            continue;
        }
        if (c.access() != nullptr &&
            !c.access()->may_subscribe(subscription.filter, subscription.qos) &&
            !sub_device_may_subscribe(c, subscription.filter, subscription.qos)) {
            ++c.counters->denied.filters;
            report_denied_filter(c, subscription.filter, subscription.qos, out);
            pending.reason_codes.push_back(ReasonCode::kNotAuthorized);
            // An earlier connection may have joined.
            if (c.terms.requested_session_expiry_s != 0 && is_shared_filter(subscription.filter)) {
                denied_groups.filters.push_back(subscription.filter);
            }
            continue;
        }
        if (is_queue_filter(subscription.filter)) {
            pending.reason_codes.push_back(subscribe_queue(
                c, subscription, packet.properties.subscription_identifier.value_or(0), command,
                pending, out));
            continue;
        }
        if (c.access() != nullptr && is_shared_filter(subscription.filter) &&
            !record_shared_filter(c, subscription)) {
            add_refusal_to_history(Cause::kGroupsFull, {}, out);
            pending.reason_codes.push_back(ReasonCode::kQuotaExceeded);
            continue;
        }
        pending.reason_codes.push_back(std::nullopt);
        if (c.access() != nullptr) {
            note_filter_of_requests(c, subscription);
        }
        SubscriptionRequest request;
        request.filter = subscription.filter;
        request.identifier = packet.properties.subscription_identifier.value_or(0);
        request.qos = subscription.qos;
        // A shared subscription cannot be No Local [MQTT-3.8.3-4].
        request.no_local =
            subscription.no_local || (c.terms.is_bridge && !is_shared_filter(subscription.filter));
        request.retain_as_published = subscription.retain_as_published || c.terms.is_bridge;
        request.retain_handling = static_cast<std::uint8_t>(subscription.retain_handling);
        command.filters.push_back(request);  // [MQTT-3.8.4-5]
    }
    leave_shared_subscriptions(c, denied_groups, out);
    if (command.filters.empty()) {  // nothing to ask the core
        mqtt::Suback answer;
        answer.packet_id = packet.packet_id;
        for (const auto& code : pending.reason_codes) {
            answer.reason_codes.push_back(*code);
        }
        send_suback(c, answer, out);
        return;
    }
    c.ensure_lazy_state().pending_subscribes.push_back(std::move(pending));
    c.submit(make_token(Ticket::kSubscribe, packet.packet_id), command, {}, out);
}

// Not in the order of asking: a filter that other sets must know first takes longer.
void on_subscribe_result(Context& c, std::uint16_t packet_id, ResultCode code,
                         std::string_view detail, Effects& out) {
    auto& subscribes = c.ensure_lazy_state().pending_subscribes;
    const auto asked =
        std::find_if(subscribes.begin(), subscribes.end(),
                     [packet_id](const PendingSubscriptionChange& one) { return one.packet_id == packet_id; });
    CW_CHECK(asked != subscribes.end(), "a result belongs to a SUBSCRIBE");
    const PendingSubscriptionChange pending = std::move(*asked);
    const auto earlier_subscribe_count = static_cast<std::size_t>(asked - subscribes.begin());
    subscribes.erase(asked);
    c.free_lazy_state_if_empty();
    const ReasonCode refused = code == ResultCode::kQuotaExceeded ? ReasonCode::kQuotaExceeded
                                                                  : ReasonCode::kUnspecifiedError;
    mqtt::Suback packet;
    packet.packet_id = pending.packet_id;  // [MQTT-3.8.4-1] [MQTT-3.8.4-2] [MQTT-2.2.1-6]
    std::size_t next = 0;
    for (std::optional<ReasonCode> reason : pending.reason_codes) {
        if (!reason) {
            const bool decided = code == ResultCode::kOk && next < detail.size();
            // [MQTT-3.8.4-7] [MQTT-3.9.3-1]
            reason = decided ? static_cast<ReasonCode>(detail[next++]) : refused;
            if (reason == ReasonCode::kQuotaExceeded) {
                add_refusal_to_history(Cause::kSubscriptionsFull, {}, out);
            } else if (reason == ReasonCode::kUnspecifiedError) {
                add_refusal_to_history(Cause::kSubscribeTimeout, {}, out);
            }
        }
        packet.reason_codes.push_back(*reason);  // [MQTT-3.8.4-6]
    }
    on_queue_subscribe_result(c, pending, earlier_subscribe_count, detail.substr(next), out);
    send_suback(c, packet, out);
}

void send_suback(Context& c, mqtt::Suback& packet, Effects& out) {
    const auto& codes = packet.reason_codes;
    c.counters->limits.subscriptions += static_cast<std::uint64_t>(
        std::count(codes.begin(), codes.end(), ReasonCode::kQuotaExceeded));
    const bool refused = std::find(codes.begin(), codes.end(),
                                   ReasonCode::kImplementationSpecificError) != codes.end();
    const std::string_view why = kQueueNeedsQos1;
    const std::size_t size = kSubackHeadMax + why.size() + codes.size();
    const bool fits = c.terms.packet_bytes_max == 0 || size <= c.terms.packet_bytes_max;
    if (refused && fits && !c.terms.no_problem_information) {  // [MQTT-3.9.2-1] [MQTT-3.1.2-29]
        packet.properties.reason_string = why;
    }
    c.send(packet, out);
}

void on_unsubscribe(Context& c, const mqtt::Unsubscribe& packet, Effects& out) {
    causeway::Unsubscribe command;
    command.epoch = c.epoch;
    PendingSubscriptionChange pending;
    pending.packet_id = packet.packet_id;
    for (const std::string_view filter : packet.filters) {
        pending.reason_codes.push_back(is_queue_filter(filter) ? unsubscribe_queue(c, filter, out)
                                                        : std::nullopt);
        if (pending.reason_codes.back()) {
            continue;
        }
        command.filters.push_back(filter);
        if (c.lazy_state) {
            std::erase_if(c.lazy_state->shared_filters,
                          [filter](const auto& one) { return one.filter == filter; });
        }
    }
    if (command.filters.empty()) {  // nothing to ask the core
        mqtt::Unsuback answer;
        answer.packet_id = packet.packet_id;
        for (const auto& code : pending.reason_codes) {
            answer.reason_codes.push_back(*code);
        }
        c.send(answer, out);
        return;
    }
    c.ensure_lazy_state().pending_unsubscribes.push_back(std::move(pending));
    c.submit(make_token(Ticket::kUnsubscribe, packet.packet_id), command, {}, out);
}

void on_unsubscribe_result(Context& c, ResultCode code, std::string_view detail, Effects& out) {
    auto& unsubscribes = c.ensure_lazy_state().pending_unsubscribes;
    CW_CHECK(!unsubscribes.empty(), "a result belongs to an UNSUBSCRIBE");
    const PendingSubscriptionChange pending = std::move(unsubscribes.front());
    unsubscribes.erase(unsubscribes.begin());
    c.free_lazy_state_if_empty();
    if (pending.packet_id == 0) {
        return;  // leave_shared_subscriptions()
    }
    mqtt::Unsuback packet;
    packet.packet_id = pending.packet_id;  // [MQTT-3.10.4-4] [MQTT-3.10.4-5]
    std::size_t next = 0;
    for (std::optional<ReasonCode> reason : pending.reason_codes) {
        if (!reason) {
            const bool decided = code == ResultCode::kOk && next < detail.size();
            // [MQTT-3.11.3-1]
            reason =
                decided ? static_cast<ReasonCode>(detail[next++]) : ReasonCode::kUnspecifiedError;
        }
        packet.reason_codes.push_back(*reason);  // [MQTT-3.10.4-6]
    }
    c.send(packet, out);
}

}  // namespace causeway::session
