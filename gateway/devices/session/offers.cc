#include "gateway/devices/session/offers.h"

#include <algorithm>
#include <utility>

#include "core/message/body.h"
#include "core/message/topic.h"

namespace causeway::session {
namespace {

// An answer older than this may have been overtaken by a stop. The bound doubles with each late
// answer, so that a slow hub still delivers.
constexpr MonoMs kFreshMs = 250;
constexpr std::uint8_t kDoublingsMax = 16;

}  // namespace

Offers::Use Offers::use_of(const Message& message, std::string_view device,
                           const shadow::FeaturesOf& features_of) {
    const auto address = shadow::address_of(message.topic.view());
    if (!address || id_of_request(address).empty() || !features_of) {
        return Use::kMessage;
    }
    const shadow::Features features = features_of(address->product);
    const std::string_view payload = parse_body(message.body.view()).payload;
    const bool is_for_all = id_of_request(address) == shadow::kWakeUpId;
    const bool is_own = address->device == device;
    if (is_own && is_for_all && payload == shadow::kTakesAll) {
        return Use::kAll;
    }
    const bool wakes = payload == shadow::kWakeUp && (features.commands || is_for_all);
    if (is_own && features.commands) {
        return Use::kPlaceholder;
    }
    return wakes ? Use::kNone : Use::kMessage;
}

void Offers::on_subscribe(std::string_view filter, std::string_view device, bool replays) {
    if (topic_matches(filter,
                      shadow::command_topic(device, shadow::kWakeUpId, shadow::kRequestLevel))) {
        takes_all_ = true;
        if (replays) {
            after_ = 0;
            running_too_ = true;
            outdated_ = asking_;
        }
    }
}

void Offers::add_placeholder(const Message& placeholder) {
    ++placeholders_;
    takes_all_ = takes_all_ ||
                 id_of_request(shadow::address_of(placeholder.topic.view())) == shadow::kWakeUpId;
}

std::optional<shadow::Request> Offers::make_query(const Message& placeholder, MonoMs now) {
    const auto address = shadow::address_of(placeholder.topic.view());
    if (!address || std::exchange(asking_, true)) {
        return std::nullopt;
    }
    asked_at_ = now;
    return shadow::Request{shadow::Sender::kWaitingDevice, address->device,
                           takes_all_ ? std::string_view() : id_of_request(address),
                           shadow::Take{after_, running_too_, placeholders_ == 1}};
}

Offers::Answer Offers::on_answer(const Message& placeholder, std::string_view detail, MonoMs now,
                                 bool can_send) {
    asking_ = false;
    shadow::Answer answer;
    shadow::Offer offer;
    // A new leader may know only the result's code, and a busy or split set has done nothing.
    const bool is_known =
        decode(detail, answer) && answer.status != shadow::Answer::kMoved && answer.status != 429;
    const bool offers = is_known && answer.status == 200 && decode(answer.json, offer);
    const bool is_late = offers && now > asked_at_ + (kFreshMs << late_answers_);
    late_answers_ = is_late ? std::min<std::uint8_t>(late_answers_ + 1, kDoublingsMax) : 0;
    if (std::exchange(outdated_, false) || !is_known || is_late || (offers && !can_send)) {
        return {true};
    }
    --placeholders_;
    if (!offers) {
        return {};
    }
    after_ = std::max(after_, offer.number);
    const std::string_view device = device_key(placeholder.topic.view());
    return {
        false,
        Message{SharedBytes::take(shadow::command_topic(device, offer.id, shadow::kRequestLevel)),
                SharedBytes::take(make_body({}, offer.request)), offer.expires_at}};
}

}  // namespace causeway::session
