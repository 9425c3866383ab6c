// The subscriptions of a bridge's `in` maps on one connection, and what the broker says to them.
// Pure; one thread.
//
// A broker may send a copy for each subscription that matches. So a filter that another one covers
// is not subscribed, and the copies of those that overlap in part are told by their identifiers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "gateway/routing/bridge/wire.h"
#include "rules/destination/destination.h"
#include "rules/kinds/bridge.h"

namespace causeway::bridge {

class Subscriptions {
public:
    explicit Subscriptions(std::span<const rules::TopicWay> ways);

    // Effect: subscribes to all filters not yet granted, then unsubscribes from `former`.
    void ask(Wire& wire, const Offer& offer, std::span<const std::string> former);
    void take(const mqtt::Packet& packet, Wire& wire);
    // Effect: notes the message. True: it repeats the previous one, for another subscription.
    [[nodiscard]] bool is_further_copy(const mqtt::Publish& publish);

    [[nodiscard]] bool asked() const { return asked_; }
    [[nodiscard]] bool answered() const { return asked_ && unanswered_ == 0; }
    // The outcome for the first filter that the broker has refused.
    [[nodiscard]] std::optional<rules::DeliveryOutcome> refusal() const;

private:
    struct Wanted {
        std::string filter;
        std::uint8_t qos = 0;
        std::optional<std::size_t> cover{};  // index of a covering filter that nothing covers
        // Derived from the filter, since the session outlasts changes of the maps. 0: not needed.
        std::uint32_t identifier = 0;
        std::optional<mqtt::ReasonCode> answer{};

        [[nodiscard]] bool granted() const { return answer && !mqtt::is_error(*answer); }
    };
    struct LastMessage {
        std::uint64_t hash = 0;
        std::uint8_t qos = 0;
        std::vector<std::uint32_t> identifiers;  // of its copies so far
    };

    void subscribe(std::size_t index, Wire& wire);
    void unsubscribe(std::size_t index, const std::string& filter, Wire& wire);

    std::vector<Wanted> wanted_;  // the packet id of each is its index plus one
    std::size_t unanswered_ = 0;
    bool asked_ = false;
    bool with_identifiers_ = false;
    LastMessage last_;
};

}  // namespace causeway::bridge
