// Lets the sending half of a bridge use the connection of the receiving half, for brokers that
// allow a client only one. A destination's thread brings a batch and waits, while the bridges' loop
// sends it. Source: docs/decisions/0058-bridge.md.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "gateway/routing/bridge/connection.h"
#include "gateway/routing/bridge/discard_watch.h"
#include "gateway/routing/bridge/flight.h"

namespace causeway::bridge {

// Limits the QoS to 1. A persistent session would keep the packet ids of QoS 2, and take a new
// message with such an id for a repeat.
[[nodiscard]] inline Offer on_lasting_session(Offer offer) {
    offer.qos_max = std::min<std::uint8_t>(offer.qos_max, 1);
    return offer;
}

class SharedConnection {
public:
    // On a destination's thread, as Destination::write().
    std::vector<rules::DeliveryOutcome> write(std::span<const rules::Record> records,
                                              const Terms& terms, rules::Deadline& deadline);

    // The functions below are for the loop that holds the connection.

    // Effect: a new batch calls `wake`, on any thread. Null: this node holds no connection.
    void hold(std::function<void()> wake);
    // Effect: sends what may go. False: the connection must end, since its answers no longer fit.
    [[nodiscard]] bool step(Connection& connection, MonoMs connected_at, MonoMs now);
    // False: the packet is no answer to a message.
    bool take(const mqtt::Packet& packet, Connection& connection);
    // Effect: the batch goes on with the next connection, or fails for the reason that `connection`
    // ended. Returns whether the batch goes on.
    bool lost(const Connection* connection);
    [[nodiscard]] bool busy();

private:
    std::mutex mutex_;  // guards the rest
    std::condition_variable changed_;
    std::function<void()> wake_;
    std::optional<Flight> flight_;
    std::optional<rules::DeliveryOutcome> trouble_;
    mqtt::Version version_{};
    bool begun_ = false;      // the flight has used the present connection
    bool abandoned_ = false;  // a flight has ended before its answers came
    std::uint64_t progress_ = 0;
    DiscardWatch watch_;
};

// A destination that sends by `shared`.
[[nodiscard]] std::unique_ptr<rules::Destination> make_sharing(
    const rules::DestinationOptions& options, std::shared_ptr<SharedConnection> shared);

}  // namespace causeway::bridge
