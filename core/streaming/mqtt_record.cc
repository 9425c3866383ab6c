#include "core/streaming/mqtt_record.h"

#include <algorithm>
#include <array>
#include <forward_list>

#include <absl/container/inlined_vector.h>

#include "core/message/body.h"
#include "core/message/topic.h"

namespace causeway::streaming {
namespace {

constexpr std::string_view kOwnHeaders = "mqtt.";
constexpr std::string_view kTopicHeader = "mqtt.topic";
constexpr std::string_view kClientHeader = "mqtt.client_id";
// A user property that is named like a header of ours gets this in front, so that no device can
// pass for another.
constexpr std::string_view kEscapedHeader = "mqtt.user.";
constexpr std::size_t kMqttStringBytesMax = 65'535;

struct PropertyHeader {
    MqttProperty id{};
    std::string_view name{};
};
constexpr auto kPropertyHeaders = std::to_array<PropertyHeader>({
    {MqttProperty::kPayloadFormat, "mqtt.payload_format"},
    {MqttProperty::kContentType, "mqtt.content_type"},
    {MqttProperty::kResponseTopic, "mqtt.response_topic"},
    {MqttProperty::kCorrelationData, "mqtt.correlation_data"},
});

std::string_view read_mqtt_string(ByteReader& in) {
    const std::size_t high = in.u8();
    return in.raw(high << 8U | in.u8());
}

void append_mqtt_string(std::string_view text, std::string& out) {
    out.push_back(static_cast<char>(text.size() >> 8U));
    out.push_back(static_cast<char>(text.size()));
    out.append(text);
}

bool is_mqtt_string(std::string_view text) {
    return text.size() <= kMqttStringBytesMax && valid_utf8(text);
}

// `names` keeps the names that had to be escaped.
Header read_property_header(ByteReader& in, std::forward_list<std::string>& names) {
    const auto id = static_cast<MqttProperty>(in.u8());
    if (id == MqttProperty::kUser) {
        std::string_view name = read_mqtt_string(in);
        if (name.starts_with(kOwnHeaders)) {
            name = names.emplace_front(kEscapedHeader).append(name);
        }
        return {name, read_mqtt_string(in)};
    }
    const auto* known = std::ranges::find(kPropertyHeaders, id, &PropertyHeader::id);
    if (known == kPropertyHeaders.end()) {
        in.fail();
        return {};
    }
    if (id == MqttProperty::kPayloadFormat) {
        return {known->name, in.u8() == 0 ? "0" : "1"};
    }
    return {known->name, read_mqtt_string(in)};
}

std::optional<std::string_view> first_header(const BatchRecord& record, std::string_view name) {
    const auto found = std::ranges::find(record.headers, name, &Header::name);
    return found == record.headers.end() ? std::nullopt : found->value;
}

}  // namespace

void append_property(MqttProperty id, std::string_view value, std::string& properties) {
    const bool fits = id == MqttProperty::kCorrelationData ? value.size() <= kMqttStringBytesMax
                                                           : is_mqtt_string(value);
    if (fits && (id != MqttProperty::kResponseTopic || valid_topic_name(value))) {
        properties.push_back(static_cast<char>(id));
        append_mqtt_string(value, properties);
    }
}

void append_user_property(std::string_view name, std::string_view value, std::string& properties) {
    if (is_mqtt_string(name) && is_mqtt_string(value)) {
        properties.push_back(static_cast<char>(MqttProperty::kUser));
        append_mqtt_string(name, properties);
        append_mqtt_string(value, properties);
    }
}

void add_message(const MqttRecord& message, BatchBuilder& batch) {
    const BodyView body = parse_body(message.body);
    absl::InlinedVector<Header, 32> headers;
    std::forward_list<std::string> names;
    if (!message.topic.empty()) {
        headers.push_back({kTopicHeader, message.topic});
    }
    if (!message.client_id.empty()) {
        headers.push_back({kClientHeader, message.client_id});
    }
    constexpr std::size_t kHeadersOfMessageMax = 1U << 18;  // what read_records() takes
    for (ByteReader in(body.properties); !in.at_end() && headers.size() < kHeadersOfMessageMax;) {
        const Header header = read_property_header(in, names);
        if (!in.failed()) {
            headers.push_back(header);
        }
    }
    batch.add({.timestamp = static_cast<std::int64_t>(message.at),
               .key = message.key.empty() ? message.topic : message.key,
               .value = body.payload,
               .headers = {headers.data(), headers.size()}});
}

RecordMessage message_of(const BatchRecord& record) {
    RecordMessage message;
    const std::string_view topic = first_header(record, kTopicHeader).value_or("");
    const std::string_view client_id = first_header(record, kClientHeader).value_or("");
    const std::string_view payload = record.value.value_or("");
    message.topic = is_mqtt_string(topic) && valid_topic_name(topic) ? topic : "";
    message.client_id = is_mqtt_string(client_id) ? client_id : "";
    std::string properties;
    for (const PropertyHeader& known : kPropertyHeaders) {
        const auto value = first_header(record, known.name);
        if (value && known.id != MqttProperty::kPayloadFormat) {
            append_property(known.id, *value, properties);
        } else if (value == "1" && valid_utf8(payload)) {
            properties += {static_cast<char>(known.id), '\1'};
        }
    }
    for (const Header& header : record.headers) {
        const bool escaped = header.name.starts_with(kEscapedHeader);
        if (header.value && (escaped || !header.name.starts_with(kOwnHeaders))) {
            append_user_property(header.name.substr(escaped ? kEscapedHeader.size() : 0),
                                 *header.value, properties);
        }
    }
    message.body = make_body(properties, payload);
    return message;
}

}  // namespace causeway::streaming
