#include "gateway/apps/publish_options.h"

#include "core/base/digits.h"
#include "core/message/cover.h"
#include "core/message/device_facts.h"
#include "core/message/topic.h"
#include "gateway/devices/mqtt/property.h"

namespace causeway::api {
namespace {

// More would close a client that decodes as the hub does.
constexpr std::size_t kPublishedUserPropertiesMax = 4096;

// A view into the JSON. nullopt: MQTT cannot carry it as a string.
std::optional<std::string_view> mqtt_string_of(const Json& json) {
    const auto* text = json.get_ptr<const std::string*>();
    return text != nullptr && valid_utf8(*text) ? std::optional<std::string_view>(*text)
                                                : std::nullopt;
}

bool read_user_properties(const Json& list, mqtt::UserProperties& out) {
    if (!list.is_array() || list.size() > kPublishedUserPropertiesMax) {
        return false;
    }
    for (const Json& pair : list) {
        const bool is_pair = pair.is_array() && pair.size() == 2;
        const auto name = is_pair ? mqtt_string_of(pair[0]) : std::nullopt;
        const auto value = is_pair ? mqtt_string_of(pair[1]) : std::nullopt;
        if (!name || !value) {
            return false;
        }
        out.push_back({*name, *value});
    }
    return true;
}

// nullopt: it is malformed.
std::optional<Replayed> replayed_of(const Json& given) {
    constexpr std::size_t kDeviceBytesMax = 64U << 10;
    bool sound = given.is_object();
    const auto text_of = [&sound](const Json& json) {
        const auto text = mqtt_string_of(json);
        sound = sound && text && text->size() <= UINT16_MAX;
        return std::string(text.value_or(""));
    };
    if (!sound) {
        return std::nullopt;
    }
    const auto member = [&](const char* key) { return text_of(given.value(key, Json(""))); };
    Replayed out{number(given, "at_ms", 1, INT64_MAX, 0).value_or(0), member("client_id"),
                 member("username"), member("peer_host"), ""};
    std::vector<std::pair<std::string, std::string>> tags;
    const Json given_tags = given.value("tags", Json::object());
    for (const auto& tag : given_tags.items()) {
        tags.emplace_back(tag.key(), text_of(tag.value()));
    }
    if (const std::string device = member("device"); !device.empty()) {
        out.device = encode_device_facts(member("product"), device, tags);
    }
    sound = sound && out.at != 0 && given_tags.is_object() && out.device.size() <= kDeviceBytesMax;
    return sound ? std::optional(std::move(out)) : std::nullopt;
}

Result<std::string> published_properties_of(const Json& body, SetMs late_since) {
    mqtt::ForwardProperties forward;
    std::optional<std::string> correlation_data;
    if (const auto given = body.find("payload_is_utf8"); given != body.end()) {
        if (!given->is_boolean()) {
            return fail("payload_is_utf8 must be true or false");
        }
        forward.payload_is_utf8 = given->get<bool>();
    }
    if (const auto given = body.find("content_type"); given != body.end()) {
        forward.content_type = mqtt_string_of(*given);
        if (!forward.content_type) {
            return fail("content_type must be a string");
        }
    }
    if (const auto given = body.find("response_topic"); given != body.end()) {
        forward.response_topic = mqtt_string_of(*given);
        if (!valid_topic_name(forward.response_topic.value_or(""))) {
            return fail("response_topic must be a topic's name");
        }
    }
    if (const auto given = body.find("correlation_data"); given != body.end()) {
        correlation_data = from_base64(mqtt_string_of(*given).value_or("?"));
        if (!correlation_data) {
            return fail("correlation_data must be a string in base64");
        }
        forward.correlation_data = *correlation_data;
    }
    if (const auto given = body.find("user_properties");
        given != body.end() && !read_user_properties(*given, forward.user_properties)) {
        return fail("user_properties must be an array of up to 4096 [NAME, VALUE], both strings");
    }
    const std::string late = std::to_string(late_since);
    if (late_since != 0) {
        forward.user_properties.push_back({kLateProperty, late});
    }
    std::string bytes;
    if (!mqtt::append_forward_properties(forward, bytes)) {
        return fail("a property must have at most 65535 bytes");
    }
    return bytes;
}

}  // namespace

Result<PublishOptions> publish_options_of(const Json& body) {
    const auto qos = number(body, "qos", 0, 2, 1);
    const auto expiry_s = number(body, "expiry_s", 1, UINT32_MAX, 0);
    if (!qos || !expiry_s) {
        return fail("qos must be 0, 1 or 2, and expiry_s a whole number from 1 to 4294967295");
    }
    auto replayed = body.contains("replayed") ? replayed_of(body.at("replayed")) : Replayed{};
    if (!replayed) {
        return fail(
            "replayed must have at_ms, and may have the strings client_id, username, peer_host, "
            "product and device, and an object of tags");
    }
    auto properties = published_properties_of(body, replayed->at);
    if (!properties) {
        return tl::unexpected(properties.error());
    }
    return PublishOptions{static_cast<std::uint8_t>(*qos), static_cast<std::uint32_t>(*expiry_s),
                          std::move(*properties), std::move(*replayed)};
}

}  // namespace causeway::api
