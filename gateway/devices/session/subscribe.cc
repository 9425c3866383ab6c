// SUBSCRIBE and UNSUBSCRIBE (MQTT 5.0 §3.8 to §3.11). The core decides each filter; what this
// server does not offer is answered here.
#include <algorithm>
#include <optional>

#include "core/base/check.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/devices/session/effects.h"

namespace causeway::session {

using mqtt::ReasonCode;
using mqtt::Version;

namespace {

constexpr std::string_view kOwnConnection =
    "consume queues with a connection of their own: Clean Start, no session expiry, no $share "
    "at QoS 1 or 2";
constexpr std::size_t kSubackHeadMax = 14;  // without reason text and codes

}  // namespace

void Session::handle(const mqtt::Subscribe& packet, Effects& out) {
    causeway::Subscribe command;
    command.epoch = epoch_;
    causeway::Unsubscribe denied_groups;
    PendingFilters pending;
    pending.packet_id = packet.packet_id;
    for (const mqtt::Subscription& subscription : packet.subscriptions) {
        if (subscription.filter.size() > limits_->topic_bytes_max ||
            topic_level_count(subscription.filter) > limits_->topic_levels_max) {
            ++counters_->limit_topic;
            pending.codes.push_back(ReasonCode::kTopicFilterInvalid);
            continue;
        }
        if (access() != nullptr &&
            !access()->may_subscribe(subscription.filter, subscription.qos)) {
            ++counters_->filters_denied;
            pending.codes.push_back(ReasonCode::kNotAuthorized);
            // An earlier connection may have joined.
            if (asked_expiry_s_ != 0 && is_shared_filter(subscription.filter)) {
                denied_groups.filters.push_back(subscription.filter);
            }
            continue;
        }
        if (is_queue_filter(subscription.filter)) {
            pending.codes.push_back(
                subscribe_queue(subscription, packet.properties.subscription_identifier.value_or(0),
                                command, pending, out));
            continue;
        }
        // At home the session gets an inbox by it: see QueueUse.
        const bool member = subscription.qos != 0 && is_shared_filter(subscription.filter);
        if (member && queue_use_ == QueueUse::kWithoutInbox) {
            pending.codes.push_back(ReasonCode::kImplementationSpecificError);
            continue;
        }
        if (member && queue_use_ == QueueUse::kUndecided) {
            queue_use_ = QueueUse::kRefused;
        }
        if (access() != nullptr && is_shared_filter(subscription.filter) &&
            !note_shared(subscription)) {
            pending.codes.push_back(ReasonCode::kQuotaExceeded);
            continue;
        }
        pending.codes.push_back(std::nullopt);
        if (access() != nullptr) {
            admission_->offers.subscribes(
                subscription.filter, access()->device_key(),
                static_cast<std::uint8_t>(subscription.retain_handling) == 0);
        }
        SubscriptionRequest request;
        request.filter = subscription.filter;
        request.identifier = packet.properties.subscription_identifier.value_or(0);
        request.qos = subscription.qos;
        // A shared subscription cannot be No Local [MQTT-3.8.3-4].
        request.no_local =
            subscription.no_local || (bridge_ && !is_shared_filter(subscription.filter));
        request.retain_as_published = subscription.retain_as_published || bridge_;
        request.retain_handling = static_cast<std::uint8_t>(subscription.retain_handling);
        command.filters.push_back(request);  // [MQTT-3.8.4-5]
    }
    leave_groups(denied_groups, out);
    if (command.filters.empty()) {  // nothing to ask the core
        mqtt::Suback answer;
        answer.packet_id = packet.packet_id;
        for (const auto& code : pending.codes) {
            answer.reason_codes.push_back(*code);
        }
        send_suback(answer, out);
        return;
    }
    extras().subscribes.push_back(std::move(pending));
    submit(make_token(Ticket::kSubscribe, packet.packet_id), command, {}, out);
}

// Not in the order of asking: a filter that other sets must know first takes longer.
void Session::subscribed(std::uint16_t packet_id, ResultCode code, std::string_view detail,
                         Effects& out) {
    auto& subscribes = extras().subscribes;
    const auto asked =
        std::find_if(subscribes.begin(), subscribes.end(),
                     [packet_id](const PendingFilters& one) { return one.packet_id == packet_id; });
    CW_CHECK(asked != subscribes.end(), "a result belongs to a SUBSCRIBE");
    const PendingFilters pending = std::move(*asked);
    const auto overtaken = static_cast<std::size_t>(asked - subscribes.begin());
    subscribes.erase(asked);
    drop_idle_extras();
    const ReasonCode refused = code == ResultCode::kQuotaExceeded ? ReasonCode::kQuotaExceeded
                                                                  : ReasonCode::kUnspecifiedError;
    mqtt::Suback packet;
    packet.packet_id = pending.packet_id;  // [MQTT-3.8.4-1] [MQTT-3.8.4-2] [MQTT-2.2.1-6]
    std::size_t next = 0;
    for (std::optional<ReasonCode> reason : pending.codes) {
        if (!reason) {
            const bool decided = code == ResultCode::kOk && next < detail.size();
            // [MQTT-3.8.4-7] [MQTT-3.9.3-1]
            reason = decided ? static_cast<ReasonCode>(detail[next++]) : refused;
        }
        packet.reason_codes.push_back(*reason);  // [MQTT-3.8.4-6]
    }
    queues_subscribed(pending, overtaken, detail.substr(next), out);
    send_suback(packet, out);
}

void Session::send_suback(mqtt::Suback& packet, Effects& out) {
    const auto& codes = packet.reason_codes;
    counters_->limit_subscriptions += static_cast<std::uint64_t>(
        std::count(codes.begin(), codes.end(), ReasonCode::kQuotaExceeded));
    const bool refused = std::find(codes.begin(), codes.end(),
                                   ReasonCode::kImplementationSpecificError) != codes.end();
    const std::size_t size = kSubackHeadMax + kOwnConnection.size() + codes.size();
    const bool fits = client_packet_bytes_max_ == 0 || size <= client_packet_bytes_max_;
    if (refused && fits && !no_problem_information_) {  // [MQTT-3.9.2-1] [MQTT-3.1.2-29]
        packet.properties.reason_string = kOwnConnection;
    }
    send(packet, out);
}

void Session::handle(const mqtt::Unsubscribe& packet, Effects& out) {
    causeway::Unsubscribe command;
    command.epoch = epoch_;
    PendingFilters pending;
    pending.packet_id = packet.packet_id;
    for (const std::string_view filter : packet.filters) {
        pending.codes.push_back(is_queue_filter(filter) ? unsubscribe_queue(filter, out)
                                                        : std::nullopt);
        if (pending.codes.back()) {
            continue;
        }
        command.filters.push_back(filter);
        if (extras_) {
            std::erase_if(extras_->shared,
                          [filter](const auto& one) { return one.filter == filter; });
        }
    }
    if (command.filters.empty()) {  // nothing to ask the core
        mqtt::Unsuback answer;
        answer.packet_id = packet.packet_id;
        for (const auto& code : pending.codes) {
            answer.reason_codes.push_back(*code);
        }
        send(answer, out);
        return;
    }
    extras().unsubscribes.push_back(std::move(pending));
    submit(make_token(Ticket::kUnsubscribe, packet.packet_id), command, {}, out);
}

void Session::unsubscribed(ResultCode code, std::string_view detail, Effects& out) {
    auto& unsubscribes = extras().unsubscribes;
    CW_CHECK(!unsubscribes.empty(), "a result belongs to an UNSUBSCRIBE");
    const PendingFilters pending = std::move(unsubscribes.front());
    unsubscribes.erase(unsubscribes.begin());
    drop_idle_extras();
    if (pending.packet_id == 0) {
        return;  // leave_groups()
    }
    mqtt::Unsuback packet;
    packet.packet_id = pending.packet_id;  // [MQTT-3.10.4-4] [MQTT-3.10.4-5]
    std::size_t next = 0;
    for (std::optional<ReasonCode> reason : pending.codes) {
        if (!reason) {
            const bool decided = code == ResultCode::kOk && next < detail.size();
            // [MQTT-3.11.3-1]
            reason =
                decided ? static_cast<ReasonCode>(detail[next++]) : ReasonCode::kUnspecifiedError;
        }
        packet.reason_codes.push_back(*reason);  // [MQTT-3.10.4-6]
    }
    send(packet, out);
}

}  // namespace causeway::session
