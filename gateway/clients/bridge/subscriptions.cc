#include "gateway/clients/bridge/subscriptions.h"

#include <algorithm>

namespace causeway::bridge {

Subscriptions::Subscriptions(std::span<const rules::TopicWay> ways) {
    for (const rules::TopicWay& way : ways) {
        if (std::ranges::count(wanted_, way.from_filter, &Wanted::filter) == 0) {
            wanted_.push_back({way.from_filter, way.qos_max});
        }
    }
}

// Each filter has a packet of its own, because brokers limit their number in one.
void Subscriptions::ask(Wire& wire, std::span<const std::string> former) {
    std::uint16_t packet_id = 0;
    for (const Wanted& one : wanted_) {
        ++packet_id;
        if (!one.answer || mqtt::is_error(*one.answer)) {
            mqtt::Subscribe packet{.packet_id = packet_id};
            packet.subscriptions.push_back({.filter = one.filter,
                                            .qos = one.qos,
                                            .retain_as_published = true,
                                            .retain_handling = mqtt::RetainHandling::kSendIfNew});
            wire.send(packet);
            ++unanswered_;
        }
    }
    for (const std::string& filter : former) {
        mqtt::Unsubscribe packet{.packet_id = ++packet_id};
        packet.filters.emplace_back(filter);
        wire.send(packet);
        ++unanswered_;
    }
}

void Subscriptions::take(const mqtt::Packet& packet) {
    const auto* suback = std::get_if<mqtt::Suback>(&packet);
    if (suback != nullptr && suback->packet_id <= wanted_.size() && !suback->reason_codes.empty()) {
        wanted_[suback->packet_id - 1U].answer = suback->reason_codes.front();
    }
    if (unanswered_ != 0 && (suback != nullptr || std::holds_alternative<mqtt::Unsuback>(packet))) {
        --unanswered_;
    }
}

std::optional<rules::DeliveryOutcome> Subscriptions::refusal() const {
    for (const Wanted& one : wanted_) {
        if (one.answer && mqtt::is_error(*one.answer)) {
            return rules::to_retry("subscribe: " + one.filter + " is refused: " +
                                       reason_text(*one.answer, mqtt::PacketType::kSuback, {}),
                                   "let the bridge read it at the other broker");
        }
    }
    return std::nullopt;
}

}  // namespace causeway::bridge
