// What the translated protocols have in common: a login, a message with its options, and what
// became of it, in the statuses of HTTP. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/shadow/model.h"
#include "gateway/devices/mqtt/packet.h"

namespace causeway::translation {

struct Refusal {
    int status = 400;
    std::string why;
};
inline constexpr std::string_view kBadTopic =
    "the topic must be 1 to 65,535 bytes of UTF-8 without + and #";
inline constexpr std::string_view kUnknownOutcome = "the outcome is unknown: the hub may have it";

// MQTT takes it as a string.
[[nodiscard]] bool is_text(std::string_view text);

struct Login {
    std::optional<std::string> user_name;  // is_text()
    std::optional<std::string> password;

    friend bool operator==(const Login&, const Login&) = default;
};
// Its views are of the login. The hub assigns its client id, unless a signature covers one.
[[nodiscard]] mqtt::Connect connect_of(const Login& login);

// Its texts are valid for MQTT.
struct Message {
    std::string topic{};
    std::string payload{};
    std::string content_type{};  // empty: it has none
    std::optional<std::uint32_t> expiry_s{};
    bool retain = false;
    bool only_reads = false;  // It is a request for a shadow or for commands, or it is refused.
};
// One "name=value" of a query. False: it is unknown, or its value is wrong.
bool read_option(std::string_view option, Message& message);
// What a GET of the topic asks. Nothing: it is neither a shadow nor a device's commands.
[[nodiscard]] std::optional<Message> reading_of(std::string_view topic);
// At QoS 1. Its views are of the message.
[[nodiscard]] mqtt::Publish publish_of(const Message& message, std::uint16_t packet_id);

// What became of a message.
struct Fate {
    mqtt::ReasonCode code{};
    std::optional<shadow::Answer> answer{};  // to a request for a shadow or about a command
};
// Nothing: it is a delivery, and not the answer for the next PUBACK.
[[nodiscard]] std::optional<shadow::Answer> answer_in(const mqtt::Publish& publish);
// Nothing: it was stored. `only_reads`: as the message has it.
[[nodiscard]] std::optional<Refusal> refusal_of(const Fate& fate, bool only_reads);
// Precondition: it refuses. `has_login`: the client has shown a user name or a password.
[[nodiscard]] Refusal refusal_of(const mqtt::Connack& connack, bool has_login);
// In seconds; 0: it does not say.
[[nodiscard]] std::uint32_t retry_after_of(const mqtt::Connack& connack);

}  // namespace causeway::translation
