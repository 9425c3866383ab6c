#include "gateway/apps/publish_options.h"

#include <algorithm>

#include "core/message/cover.h"
#include "core/message/device_facts.h"
#include "core/message/topic.h"
#include "gateway/devices/mqtt/property.h"

namespace causeway::api {
namespace {

// More would close a client that decodes as the hub does.
constexpr std::size_t kPublishedUserPropertiesMax = 4096;

bool is_mqtt_string(const JsonView& json) {
    return json.kind == JsonView::Kind::kText && json.text.size() <= UINT16_MAX &&
           valid_utf8(json.text);
}

// nullopt: the key is absent.
std::optional<std::string_view> mqtt_string_in(JsonFields& fields, std::string_view key) {
    const JsonView* given = fields.find(key);
    if (given == nullptr) {
        return std::nullopt;
    }
    if (!is_mqtt_string(*given)) {
        fields.refuse(key, "must be a string of at most 65535 bytes that MQTT allows");
    }
    return given->text;
}

Replayed replayed_of(JsonFields given) {
    constexpr std::size_t kDeviceBytesMax = 64U << 10;
    const auto member = [&given](std::string_view key) {
        return std::string(mqtt_string_in(given, key).value_or(""));
    };
    given.require("at_ms");
    Replayed out{given.wide("at_ms", 1, INT64_MAX).value_or(0), member("client_id"),
                 member("username"), member("peer_host"), ""};
    std::vector<std::pair<std::string, std::string>> tags;
    for (const JsonView& tag : given.members("tags", kJsonValuesMax)) {
        if (!is_mqtt_string(tag)) {
            given.refuse("tags", "must be an object of strings");
        }
        tags.emplace_back(tag.key, tag.text);
    }
    std::ranges::sort(tags);
    const std::string device = member("device");
    const std::string product = member("product");
    if (!device.empty() && !given.failed()) {
        out.device = encode_device_facts(product, device, tags);
    }
    if (out.device.size() > kDeviceBytesMax) {
        given.refuse("device", "must have at most 64 KiB with its product and tags");
    }
    return out;
}

std::string published_properties_of(JsonFields& body, SetMs late_since) {
    mqtt::ForwardProperties forward;
    if (body.names("payload_is_utf8")) {
        forward.payload_is_utf8 = body.flag("payload_is_utf8");
    }
    forward.content_type = mqtt_string_in(body, "content_type");
    forward.response_topic = mqtt_string_in(body, "response_topic");
    if (forward.response_topic && !valid_topic_name(*forward.response_topic)) {
        body.refuse("response_topic", "must be a topic's name");
    }
    const std::string correlation_data = body.base64("correlation_data");
    if (body.names("correlation_data")) {
        forward.correlation_data = correlation_data;
    }
    for (const JsonView& pair : body.list("user_properties", 0, kPublishedUserPropertiesMax)) {
        if (pair.kind == JsonView::Kind::kList && pair.items.size() == 2 &&
            std::ranges::all_of(pair.items, is_mqtt_string)) {
            forward.user_properties.push_back({pair.items[0].text, pair.items[1].text});
        } else {
            body.refuse("user_properties", "must be a list of [NAME, VALUE], both strings");
        }
    }
    const std::string late = std::to_string(late_since);
    if (late_since != 0) {
        forward.user_properties.push_back({kLateProperty, late});
    }
    std::string bytes;
    // All other properties are known to fit.
    if (!body.failed() && !mqtt::append_forward_properties(forward, bytes)) {
        body.refuse("correlation_data", "must have at most 65535 bytes");
    }
    return bytes;
}

}  // namespace

PublishOptions publish_options_of(JsonFields& body) {
    PublishOptions options;
    options.qos = static_cast<std::uint8_t>(body.number("qos", 0, 2).value_or(options.qos));
    options.expiry_s = body.number("expiry_s", 1, UINT32_MAX).value_or(0);
    if (body.names("replayed")) {
        options.replayed = replayed_of(body.inner("replayed"));
    }
    options.properties = published_properties_of(body, options.replayed.at);
    return options;
}

}  // namespace causeway::api
