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

// Whether `text` is valid as an MQTT string.
[[nodiscard]] bool is_text(std::string_view text);

struct Login {
    std::optional<std::string> user_name;  // is_text()
    std::optional<std::string> password;

    friend bool operator==(const Login&, const Login&) = default;
};
// The CONNECT has views into `login`. The hub assigns its client id, unless a signature covers one.
[[nodiscard]] mqtt::Connect connect_of(const Login& login);

// A message whose strings are valid for MQTT.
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
// The request that a GET of the topic stands for; nullopt: it names no shadow or device's commands.
[[nodiscard]] std::optional<Message> reading_of(std::string_view topic);
// A PUBLISH at QoS 1, with views into `message`.
[[nodiscard]] mqtt::Publish publish_of(const Message& message, std::uint16_t packet_id);

// A GET or HEAD of a stored file. A header that it lacks is empty.
struct FileRequest {
    std::string path{};
    std::string range{};
    std::string if_range{};
    std::string if_none_match{};
    bool is_head = false;
    bool keeps_alive = false;
};

// What became of a message.
struct Fate {
    mqtt::ReasonCode code{};
    std::optional<shadow::Answer> answer{};  // to a request for a shadow or about a command
    std::string reason{};                    // that a rule has given for rejecting it
};
// The answer that belongs to the next PUBACK; nullopt: `publish` is an ordinary delivery.
[[nodiscard]] std::optional<shadow::Answer> answer_in(const mqtt::Publish& publish);
// Nullopt: the message was stored. `only_reads`: Message::only_reads.
[[nodiscard]] std::optional<Refusal> refusal_of(const Fate& fate, bool only_reads);
// Precondition: the CONNACK refuses. `has_login`: the client has sent a user name or a password.
[[nodiscard]] Refusal refusal_of(const mqtt::Connack& connack, bool has_login);
// In seconds; 0: the CONNACK names no time.
[[nodiscard]] std::uint32_t retry_after_of(const mqtt::Connack& connack);

}  // namespace causeway::translation
