#include "gateway/devices/translation/forms.h"

#include <algorithm>
#include <limits>

#include "core/base/digits.h"
#include "core/message/topic.h"
#include "core/shadow/topics.h"

namespace causeway::translation {
namespace {

using mqtt::ReasonCode;

}  // namespace

bool is_text(std::string_view text) {
    return text.size() <= std::numeric_limits<std::uint16_t>::max() && valid_utf8(text);
}

// Tencent's signature covers a client id. Only that of a further connection is taken, because any
// other would end the device's own session.
mqtt::Connect connect_of(const Login& login) {
    const std::string_view user_name = login.user_name ? *login.user_name : std::string_view();
    const std::string_view id = user_name.substr(0, user_name.find(';'));
    const bool is_signed = id.size() < user_name.size() && std::ranges::count(id, '/') >= 2;
    mqtt::Connect connect{mqtt::Version::k5, true, 0, is_signed ? id : std::string_view()};
    connect.user_name = login.user_name;
    connect.password = login.password;
    return connect;
}

bool read_option(std::string_view option, Message& message) {
    const std::string_view name = option.substr(0, option.find('='));
    const std::string_view value = option.substr(std::min(option.size(), name.size() + 1));
    if (name == "retain") {
        message.retain = value == "true";
        return message.retain || value == "false";
    }
    if (name == "expiry_s") {
        message.expiry_s = whole_number<std::uint32_t>(value).value_or(0);
        return message.expiry_s != 0U;
    }
    return name == "qos" && (value == "0" || value == "1");
}

std::optional<Message> reading_of(std::string_view topic) {
    const auto address = shadow::address_of(topic);
    const std::string_view rest = address ? address->rest : std::string_view();
    const bool is_named = rest.starts_with("name/") && topic_level_count(rest) == 2;
    if (!address || topic.ends_with('/') ||
        !(rest.empty() || (is_named && address->area == shadow::Area::kShadow))) {
        return std::nullopt;
    }
    return Message{.topic = std::string(topic) + "/get", .only_reads = true};
}

mqtt::Publish publish_of(const Message& message, std::uint16_t packet_id) {
    mqtt::Publish publish{message.topic, packet_id, 1, message.retain};
    publish.payload = message.payload;
    publish.properties.message_expiry_interval_s = message.expiry_s;
    if (!message.content_type.empty()) {
        publish.properties.forward.content_type = message.content_type;
    }
    if (message.only_reads) {
        publish.properties.forward.response_topic = shadow::kAnswerTopic;
    }
    return publish;
}

// A delivery is for a subscription, and those of translators have identifiers.
std::optional<shadow::Answer> answer_in(const mqtt::Publish& publish) {
    shadow::Answer answer;
    return publish.properties.subscription_identifiers.empty() &&
                   publish.topic == shadow::kAnswerTopic && decode(publish.payload, answer)
               ? std::optional(std::move(answer))
               : std::nullopt;
}

std::optional<Refusal> refusal_of(const Fate& fate, bool only_reads) {
    switch (fate.code) {
        case ReasonCode::kSuccess:
        case ReasonCode::kNoMatchingSubscribers:
            if (only_reads && !fate.answer) {
                return Refusal{503, "the device's set does not answer now: try again"};
            }
            return std::nullopt;
        case ReasonCode::kNotAuthorized:
            return Refusal{403, "no permission allows this publish at QoS 1"};
        case ReasonCode::kPayloadFormatInvalid:
            return Refusal{422, std::string("a rule has rejected the message")
                                    .append(fate.reason.empty() ? "" : ": ")
                                    .append(fate.reason)};
        case ReasonCode::kTopicNameInvalid:
            return Refusal{400, fate.reason.empty() ? "the topic is too long or has too many levels"
                                                    : std::string(fate.reason)};
        case ReasonCode::kImplementationSpecificError:
            return Refusal{404, "the product has not turned shadows or commands on"};
        case ReasonCode::kQuotaExceeded:
            return Refusal{507, "the hub is too full for the message: try again later"};
        default:
            return Refusal{500, "the hub has refused the message"};
    }
}

Refusal refusal_of(const mqtt::Connack& connack, bool has_login) {
    switch (connack.reason_code) {
        case ReasonCode::kBadUserNameOrPassword:
            return {401, "the credentials are wrong"};
        case ReasonCode::kNotAuthorized:
            return has_login ? Refusal{403, "this client may not connect"}
                             : Refusal{401, "this client has not logged in, or may not"};
        case ReasonCode::kQuotaExceeded:
        case ReasonCode::kConnectionRateExceeded:
            return {429, "there are too many connections or logins: try again later"};
        case ReasonCode::kServerUnavailable:
        case ReasonCode::kServerBusy:
        case ReasonCode::kUseAnotherServer:
            return {503, "the hub cannot take this client now: try again later"};
        default:
            return {403, "this client may not connect"};
    }
}

std::uint32_t retry_after_of(const mqtt::Connack& connack) {
    for (const mqtt::UserProperty& property : connack.properties.user_properties) {
        if (property.name == "retry-after") {
            return whole_number<std::uint32_t>(property.value).value_or(0);
        }
    }
    return 0;
}

}  // namespace causeway::translation
