#include "gateway/devices/session/offers.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/message/topic.h"

namespace causeway::session {
namespace {

// If the set's answer is older than this, the command may have been stopped since. The bound
// doubles with each late answer, so that a slow hub still delivers.
constexpr MonoMs kFreshMs = 250;
constexpr std::uint8_t kDoublingsMax = 16;

}  // namespace

CommandRequestOffers::Handling CommandRequestOffers::handling_of(
    const Message& message, std::string_view device, const shadow::FeaturesOf& features_of) {
    const auto address = shadow::address_of(message.topic.view());
    if (!address || id_of_request(address).empty() || !features_of) {
        return Handling::kMessage;
    }
    const shadow::Features features = features_of(address->product);
    const std::string_view payload = parse_body(message.body.view()).payload;
    const bool is_for_all = id_of_request(address) == shadow::kWakeUpId;
    const bool is_own = address->device == device;
    if (is_own && is_for_all && payload == shadow::kTakesAll) {
        return Handling::kAcceptAllCommandRequests;
    }
    const bool wakes = payload == shadow::kWakeUp && (features.commands || is_for_all);
    if (is_own && features.commands) {
        return Handling::kPlaceholder;
    }
    return wakes ? Handling::kIgnore : Handling::kMessage;
}

void CommandRequestOffers::on_subscribe(std::string_view filter, std::string_view device,
                                        bool replays) {
    if (topic_matches(filter,
                      shadow::command_topic(device, shadow::kWakeUpId, shadow::kRequestLevel))) {
        accepts_all_command_requests_ = true;
        if (replays) {
            last_offer_number_ = 0;
            includes_running_commands_ = true;
            query_is_outdated_ = query_in_flight_;
        }
    }
}

void CommandRequestOffers::add_placeholder(const Message& placeholder) {
    ++placeholder_count_;
    accepts_all_command_requests_ =
        accepts_all_command_requests_ ||
        id_of_request(shadow::address_of(placeholder.topic.view())) == shadow::kWakeUpId;
}

std::optional<shadow::Request> CommandRequestOffers::make_query(const Message& placeholder,
                                                                MonoMs now) {
    const auto address = shadow::address_of(placeholder.topic.view());
    if (!address || std::exchange(query_in_flight_, true)) {
        return std::nullopt;
    }
    query_sent_at_ = now;
    return shadow::Request{
        shadow::Sender::kWaitingDevice, address->device,
        accepts_all_command_requests_ ? std::string_view() : id_of_request(address),
        shadow::Take{last_offer_number_, includes_running_commands_, placeholder_count_ == 1}};
}

CommandRequestOffers::Answer CommandRequestOffers::on_answer(const Message& placeholder,
                                                             std::string_view detail, MonoMs now,
                                                             bool can_send) {
    query_in_flight_ = false;
    shadow::Answer answer;
    shadow::Offer offer;
    // A new leader may know only the result's code, and a busy or split set has done nothing.
    const bool is_known =
        decode(detail, answer) && answer.status != shadow::Answer::kMoved && answer.status != 429;
    const bool offers = is_known && answer.status == 200 && decode(answer.json, offer);
    const bool is_late = offers && now > query_sent_at_ + (kFreshMs << late_answer_count_);
    late_answer_count_ =
        is_late ? std::min<std::uint8_t>(late_answer_count_ + 1, kDoublingsMax) : 0;
    if (std::exchange(query_is_outdated_, false) || !is_known || is_late || (offers && !can_send)) {
        return {true};
    }
    --placeholder_count_;
    if (!offers) {
        return {};
    }
    last_offer_number_ = std::max(last_offer_number_, offer.number);
    const std::string_view device = device_key(placeholder.topic.view());
    return {
        false,
        Message{SharedBytes::take(shadow::command_topic(device, offer.id, shadow::kRequestLevel)),
                SharedBytes::take(make_body({}, offer.request)), offer.expires_at}};
}

}  // namespace causeway::session
