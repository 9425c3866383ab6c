// One batch of deliveries on its way to the other broker: what is sent when, and what becomes of
// each. It may take several connections. Pure; one thread.
//
// A broker may close the connection over one message. What was in flight is then sent one by one,
// and a message that closes kStrikesMax connections by itself is refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "gateway/routing/bridge/wire.h"
#include "rules/destination/destination.h"
#include "rules/kinds/bridge.h"

namespace causeway::bridge {

inline constexpr std::string_view kDeliveryIdProperty = "causeway-delivery-id";

// A message is blamed for closing a connection only if that first lasted this long with no message.
// So two clients with one id, which close each other's connections, lose nothing.
inline constexpr MonoMs kQuietMs = 250;

struct Terms {
    mqtt::Version version = mqtt::Version::k5;
    std::string name;  // of the bridge
    std::vector<rules::TopicWay> ways_in;
};

class Flight {
public:
    static constexpr int kStrikesMax = 3;

    // `records` and `terms` must outlive the flight.
    Flight(std::span<const rules::Record> records, const Terms& terms);

    // Effect: sends as much as may be in flight. `wall_ms` counts from the Unix epoch.
    void send(Wire& wire, const Offer& offer, std::uint64_t wall_ms);
    void take(const mqtt::Packet& packet, Wire& wire);
    // `count` PINGREQs have been answered so far.
    void take_pongs(std::uint64_t count);
    // The broker has closed the connection. Effect: what was in flight goes on the next one.
    void closed(const std::string& reason);
    // The broker will not answer what is in flight. Effect: the flight ends, to be retried.
    void discarded();

    [[nodiscard]] bool over() const;
    // Whether the next message is sent with no other in flight.
    [[nodiscard]] bool careful() const { return next_ < careful_until_; }
    // The next connection must first last for kQuietMs. It need not after a broker has refused a
    // message and then closed, as mosquitto 2.0.11 does.
    [[nodiscard]] bool needs_quiet() const { return careful() && !hurried_; }
    // A counter that grows with every answer that moves the flight on.
    [[nodiscard]] std::uint64_t progress() const { return progress_; }
    // Unsettled records get the outcome with which the broker halted the flight, or else `rest`.
    [[nodiscard]] std::vector<rules::DeliveryOutcome> outcomes(const rules::DeliveryOutcome& rest);

private:
    struct Flying {
        std::size_t index = 0;
        std::uint8_t qos = 1;
        bool received = false;  // its PUBREC is here
    };
    struct Unconfirmed {
        std::size_t index = 0;
        std::uint64_t ping = UINT64_MAX;  // the number of the PINGREQ that follows the message
    };

    [[nodiscard]] std::string_view topic_of(std::size_t index) const;
    [[nodiscard]] std::size_t in_flight() const { return flying_.size() + unconfirmed_.size(); }
    [[nodiscard]] bool must_wait(const mqtt::Publish& publish, const Offer& offer) const;
    void launch(mqtt::Publish& publish, Wire& wire);
    void ping_behind(Wire& wire);
    template <mqtt::PacketType kType>
    void answered(const mqtt::Ack<kType>& ack, Wire& wire);
    void forget_in_flight();
    void reopen_overtakers();

    std::span<const rules::Record> records_;
    const Terms& terms_;
    std::vector<std::optional<rules::DeliveryOutcome>> settled_;
    std::size_t next_ = 0;
    std::uint16_t packet_id_ = 0;
    std::map<std::uint16_t, Flying> flying_;
    std::multiset<std::string_view> unreleased_;  // topics of QoS 2 messages without PUBREC
    std::size_t exactly_once_ = 0;                // QoS 2 messages without PUBCOMP
    std::deque<Unconfirmed> unconfirmed_;         // QoS 0 messages
    std::size_t unpinged_bytes_ = 0;
    std::optional<rules::DeliveryOutcome> halt_;  // the broker wants a message again later
    std::size_t careful_until_ = 0;
    bool alone_ = false;    // the last message was sent with no other in flight
    bool refused_ = false;  // the last answer was a refusal
    bool hurried_ = false;  // the previous connection's last answer was a refusal
    std::size_t suspect_ = 0;
    int strikes_ = 0;
    std::uint64_t progress_ = 0;
};

}  // namespace causeway::bridge
