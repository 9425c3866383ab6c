// An MQTT message as a record, and back. The value is the payload. The headers are `mqtt.topic`,
// `mqtt.client_id` and the message's properties (docs/rules/stream-rules.md). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/streaming/batch.h"

namespace causeway::streaming {

// The properties that a body can have, «MQTT 5.0 §2.2.2.2».
enum class MqttProperty : std::uint8_t {
    kPayloadFormat = 0x01,
    kContentType = 0x03,
    kResponseTopic = 0x08,
    kCorrelationData = 0x09,
    kUser = 0x26,
};
// Effect: appends the property as a message body encodes it, unless MQTT cannot carry it.
// Precondition of append_property(): the property's value is one string.
void append_property(MqttProperty id, std::string_view value, std::string& properties);
void append_user_property(std::string_view name, std::string_view value, std::string& properties);

struct MqttRecord {
    std::string_view key;  // empty: the topic is the key
    std::string_view topic;
    std::string_view client_id;
    std::string_view body;  // core/message/body.h
    SetMs at = 0;
};
// Apply calls this function, so the record that it writes is part of the format.
void add_message(const MqttRecord& message, BatchBuilder& batch);

struct RecordMessage {
    std::string topic;  // empty: the record names none
    std::string client_id;
    std::string body;
};
// Converts any record to an MQTT message. Headers that MQTT cannot carry are left out.
[[nodiscard]] RecordMessage message_of(const BatchRecord& record);

}  // namespace causeway::streaming
