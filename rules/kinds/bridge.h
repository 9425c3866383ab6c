// What the rules and the connections of an MQTT bridge must agree on: its name, its topic maps, and
// how a delivery holds a message. Pure; any thread. Source: docs/rules/mqtt-bridge.md.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rules/kinds/settings.h"

namespace causeway::rules {

// A message has this user property once for each bridge that it has passed, with that one's name.
inline constexpr std::string_view kPassedBridge = "causeway-bridge";

// The properties of a delivery. Every other one is a user property, whose name has a second colon
// in front if it begins with one.
inline constexpr std::string_view kBridgedTopic = ":topic";
inline constexpr std::string_view kBridgedQos = ":qos";
inline constexpr std::string_view kBridgedRetain = ":retain";
inline constexpr std::string_view kBridgedIsUtf8 = ":payload_is_utf8";
inline constexpr std::string_view kBridgedExpiry = ":expiry_s";
inline constexpr std::string_view kBridgedContentType = ":content_type";
inline constexpr std::string_view kBridgedResponseTopic = ":response_topic";
// Correlation data in base64. Data that is too long for one property is spread over two.
inline constexpr std::string_view kBridgedCorrelation = ":correlation_data";

// A bridge's name is the same on all nodes of a hub, and no other bridge has it.
[[nodiscard]] std::string bridge_name(const SinkSettings& settings);
[[nodiscard]] std::string incoming_client_id(const SinkSettings& settings);

// A topic map in the direction in which its messages go. The filters include their prefixes.
struct TopicWay {
    std::string from_prefix;
    std::string from_filter;
    std::string to_prefix;
    std::string to_filter;
    std::uint8_t qos_max = 2;
};
[[nodiscard]] std::vector<TopicWay> ways_out(const SinkSettings& settings);
[[nodiscard]] std::vector<TopicWay> ways_in(const SinkSettings& settings);

struct MappedTopic {
    std::string topic;
    std::uint8_t qos_max = 2;
};
// Maps the topic by the first of `ways` whose filters match on both sides. So no wildcard leads to
// a topic that begins with "$". Precondition: valid_topic_name(topic).
[[nodiscard]] std::optional<MappedTopic> map_topic(std::span<const TopicWay> ways,
                                                   std::string_view topic);

}  // namespace causeway::rules
