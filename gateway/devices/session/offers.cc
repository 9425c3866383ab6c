#include "gateway/devices/session/offers.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/message/topic.h"
#include "core/shadow/executions.h"

namespace causeway::session {
namespace {

// If the set's answer is older than this, the command may have been stopped since. The bound
// doubles with each late answer, so that a slow hub still delivers.
constexpr MonoMs kFreshMs = 250;
constexpr std::uint8_t kDoublingsMax = 16;

// Returns 0 for the placeholder of a notify, 1 for that of a notify-next, and otherwise nullopt.
std::optional<std::size_t> notification_of(const Message& placeholder) {
    const auto address = shadow::address_of(placeholder.topic.view());
    return address && is_execution_notification(*address)
               ? std::optional<std::size_t>(address->rest.ends_with(shadow::kNotifyNextLevel))
               : std::nullopt;
}

shadow::Execution ask_for_notification(const Message& placeholder, bool of_next,
                                       std::uint64_t last_number) {
    using Verb = shadow::Execution::Verb;
    const bool wakes = parse_body(placeholder.body.view()).payload == shadow::kWakeUp;
    return {.verb = wakes     ? Verb::kAppear
                    : of_next ? Verb::kNotifyNext
                              : Verb::kNotify,
            .topic = of_next ? shadow::kNotifyNextLevel : shadow::kNotifyLevel,
            .with_document = true,
            .version = last_number};
}

}  // namespace

DeviceCommandFetcher::DeliveryAction DeviceCommandFetcher::action_for(
    const Message& message, std::string_view device, const shadow::FeaturesOf& features_of) {
    const auto address = shadow::address_of(message.topic.view());
    if (address && is_execution_notification(*address) && features_of &&
        features_of(address->product).commands) {
        return address->device == device ? DeliveryAction::kPlaceholder : DeliveryAction::kIgnore;
    }
    if (!address || id_of_request(address).empty() || !features_of) {
        return DeliveryAction::kMessage;
    }
    const shadow::Features features = features_of(address->product);
    const std::string_view payload = parse_body(message.body.view()).payload;
    const bool is_for_all = id_of_request(address) == shadow::kWakeUpId;
    const bool is_own = address->device == device;
    if (is_own && is_for_all && payload == shadow::kTakesAll) {
        return DeliveryAction::kMarkSubscribedToAll;
    }
    const bool wakes = payload == shadow::kWakeUp && (features.commands || is_for_all);
    if (is_own && features.commands) {
        return DeliveryAction::kPlaceholder;
    }
    return wakes ? DeliveryAction::kIgnore : DeliveryAction::kMessage;
}

void DeviceCommandFetcher::on_subscribe(std::string_view filter, std::string_view device,
                                        bool replays, const shadow::FeaturesOf& features_of) {
    if (topic_matches(filter,
                      shadow::command_topic(device, shadow::kWakeUpId, shadow::kRequestLevel))) {
        subscribed_to_all_commands_ = true;
        const bool is_tencent =
            features_of &&
            features_of(device.substr(0, device.find('/'))).dialect == shadow::Dialect::kTencent;
        if (replays && !(is_tencent && filter.ends_with("/request/#"))) {
            last_fetched_command_number_ = 0;
            refetches_running_commands_ = !is_tencent;
            subscribed_during_fetch_ = fetch_in_flight_;
        }
    }
}

void DeviceCommandFetcher::add_placeholder(const Message& placeholder) {
    ++held_placeholder_count_;
    if (last_notifications_ == nullptr && notification_of(placeholder)) {
        last_notifications_ = std::make_unique<std::array<std::uint64_t, 2>>();
    }
    subscribed_to_all_commands_ =
        subscribed_to_all_commands_ ||
        id_of_request(shadow::address_of(placeholder.topic.view())) == shadow::kWakeUpId;
}

std::optional<shadow::Request> DeviceCommandFetcher::make_fetch_request(const Message& placeholder,
                                                                        MonoMs now) {
    const auto address = shadow::address_of(placeholder.topic.view());
    if (!address || std::exchange(fetch_in_flight_, true)) {
        return std::nullopt;
    }
    fetch_sent_at_ = now;
    if (const auto which = notification_of(placeholder)) {
        return shadow::Request{
            shadow::Sender::kWaitingDevice,
            address->device,
            {},
            ask_for_notification(placeholder, *which == 1, last_notifications_->at(*which))};
    }
    // The other placeholders may be those of notifications, which fetch no request.
    return shadow::Request{
        shadow::Sender::kWaitingDevice, address->device,
        subscribed_to_all_commands_ ? std::string_view() : id_of_request(address),
        shadow::Take{last_fetched_command_number_, refetches_running_commands_,
                     held_placeholder_count_ == 1 || last_notifications_ != nullptr}};
}

DeviceCommandFetcher::FetchResult DeviceCommandFetcher::on_fetch_reply(const Message& placeholder,
                                                                       std::string_view detail,
                                                                       MonoMs now, bool can_send) {
    fetch_in_flight_ = false;
    shadow::Answer answer;
    shadow::Offer offer;
    // A new leader may know only the result's code, and a busy or split set has done nothing.
    const bool is_known =
        decode(detail, answer) && answer.status != shadow::Answer::kMoved && answer.status != 429;
    const bool offers = is_known && answer.status == 200 && decode(answer.json, offer);
    const bool is_late = offers && now > fetch_sent_at_ + (kFreshMs << consecutive_late_replies_);
    consecutive_late_replies_ =
        is_late ? std::min<std::uint8_t>(consecutive_late_replies_ + 1, kDoublingsMax) : 0;
    if (std::exchange(subscribed_during_fetch_, false) || !is_known || is_late ||
        (offers && !can_send)) {
        return {true};
    }
    --held_placeholder_count_;
    if (!offers) {
        return {};
    }
    if (const auto which = notification_of(placeholder)) {
        last_notifications_->at(*which) = offer.number;
        return {false, Message{placeholder.topic, SharedBytes::take(make_body({}, offer.request))}};
    }
    last_fetched_command_number_ = std::max(last_fetched_command_number_, offer.number);
    const std::string_view device = device_key(placeholder.topic.view());
    return {
        false,
        Message{SharedBytes::take(shadow::command_topic(device, offer.id, shadow::kRequestLevel)),
                SharedBytes::take(make_body({}, offer.request)), offer.expires_at}};
}

}  // namespace causeway::session
