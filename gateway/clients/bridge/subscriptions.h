// The subscriptions of a bridge's `in` maps on one connection, and what the broker says to them.
// Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "gateway/clients/bridge/wire.h"
#include "rules/destination/destination.h"
#include "rules/kinds/bridge.h"

namespace causeway::bridge {

class Subscriptions {
public:
    explicit Subscriptions(std::span<const rules::TopicWay> ways);

    // Effect: asks for all that are not granted yet, and then to be rid of `former` filters.
    void ask(Wire& wire, std::span<const std::string> former);
    void take(const mqtt::Packet& packet);

    [[nodiscard]] bool answered() const { return unanswered_ == 0; }
    // Of the first filter that is refused.
    [[nodiscard]] std::optional<rules::DeliveryOutcome> refusal() const;

private:
    struct Wanted {
        std::string filter;
        std::uint8_t qos = 0;
        std::optional<mqtt::ReasonCode> answer{};
    };

    std::vector<Wanted> wanted_;  // the packet id of each is its index plus one
    std::size_t unanswered_ = 0;
};

}  // namespace causeway::bridge
