// What the sending and the receiving half of a bridge see of its connection (connection.h).
#pragma once

#include <cstdint>
#include <string>

#include "gateway/devices/mqtt/packet.h"

namespace causeway::bridge {

// The limits and features that the other broker has announced.
struct Offer {
    std::uint16_t receive_maximum = 65'535;
    std::uint16_t unreleased_max = 65'535;  // of messages at QoS 2
    std::uint8_t qos_max = 2;
    bool retain_available = true;
    std::uint32_t packet_bytes_max = mqtt::kPacketBytesMax;
    bool subscription_identifiers = false;
};

class Wire {
public:
    virtual ~Wire() = default;
    virtual void send(const mqtt::Packet& packet) = 0;
    // Effect: sends PINGREQ. Returns how many there have been on this connection.
    virtual std::uint64_t ping() = 0;
};

// Such as "Not authorized (0x87)", with the broker's own words if it has given any.
[[nodiscard]] std::string reason_text(mqtt::ReasonCode code, mqtt::PacketType type,
                                      std::optional<std::string_view> words);

// The code says that the broker will never take the message that it answers.
[[nodiscard]] bool blames_message(mqtt::ReasonCode code);

}  // namespace causeway::bridge
