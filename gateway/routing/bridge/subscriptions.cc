#include "gateway/routing/bridge/subscriptions.h"

#include <algorithm>

#include "core/base/hash.h"
#include "gateway/access/auth/acl.h"

namespace causeway::bridge {

Subscriptions::Subscriptions(std::span<const rules::TopicWay> ways) {
    constexpr std::uint32_t kIdentifierMax = 268'435'455;
    for (const rules::TopicWay& way : ways) {
        if (std::ranges::count(wanted_, way.from_filter, &Wanted::filter) == 0) {
            wanted_.push_back({way.from_filter, way.qos_max});
        }
    }
    const auto covers = [](const Wanted& wide, const Wanted& narrow) {
        return wide.qos >= narrow.qos && auth::filter_covers(wide.filter, narrow.filter);
    };
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
        Wanted& one = wanted_[i];
        std::size_t widest = i;
        for (std::size_t j = 0; j < wanted_.size(); ++j) {
            const Wanted& other = wanted_[j];
            if (covers(other, wanted_[widest]) && (j < widest || !covers(wanted_[widest], other))) {
                widest = j;
            }
            if (j != i && auth::filters_overlap(one.filter, other.filter) && !covers(one, other)) {
                one.identifier =
                    static_cast<std::uint32_t>(hash64(one.filter) % kIdentifierMax) + 1;
            }
        }
        one.cover = widest == i ? std::nullopt : std::optional(widest);
    }
}

// Each filter has a packet of its own, because brokers limit their number in one.
void Subscriptions::subscribe(std::size_t index, Wire& wire) {
    const Wanted& one = wanted_[index];
    mqtt::Subscribe packet{.packet_id = static_cast<std::uint16_t>(index + 1)};
    if (with_identifiers_ && one.identifier != 0) {
        packet.properties.subscription_identifier = one.identifier;
    }
    packet.subscriptions.push_back({.filter = one.filter,
                                    .qos = one.qos,
                                    .retain_as_published = true,
                                    .retain_handling = mqtt::RetainHandling::kSendIfNew});
    wire.send(packet);
    ++unanswered_;
}

void Subscriptions::unsubscribe(std::size_t index, const std::string& filter, Wire& wire) {
    mqtt::Unsubscribe packet{.packet_id = static_cast<std::uint16_t>(index + 1)};
    packet.filters.emplace_back(filter);
    wire.send(packet);
    ++unanswered_;
}

void Subscriptions::ask(Wire& wire, const Offer& offer, std::span<const std::string> former) {
    asked_ = true;
    with_identifiers_ = offer.subscription_identifiers;
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
        if (!wanted_[i].cover && !wanted_[i].granted()) {
            subscribe(i, wire);
        }
    }
    for (std::size_t i = 0; i < former.size(); ++i) {
        unsubscribe(wanted_.size() + i, former[i], wire);
    }
}

// The session may have a covered filter from before. If its cover is refused, it is needed itself.
void Subscriptions::take(const mqtt::Packet& packet, Wire& wire) {
    const auto* suback = std::get_if<mqtt::Suback>(&packet);
    if (unanswered_ == 0 ||
        (suback == nullptr && !std::holds_alternative<mqtt::Unsuback>(packet))) {
        return;
    }
    --unanswered_;
    if (suback == nullptr || suback->packet_id > wanted_.size() || suback->reason_codes.empty()) {
        return;
    }
    const std::size_t answered = suback->packet_id - 1U;
    wanted_[answered].answer = suback->reason_codes.front();
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
        Wanted& one = wanted_[i];
        if (one.cover == answered && wanted_[answered].granted()) {
            one.answer.reset();
            unsubscribe(i, one.filter, wire);
        } else if (one.cover == answered && !one.granted()) {
            subscribe(i, wire);
        }
    }
}

// An equal message of its own would come by one of the same subscriptions.
bool Subscriptions::is_further_copy(const mqtt::Publish& publish) {
    const auto& named = publish.properties.subscription_identifiers;
    if (named.size() != 1 || std::ranges::count(wanted_, named[0], &Wanted::identifier) == 0) {
        last_.identifiers.clear();
        return false;
    }
    const std::uint64_t hash = hash64(publish.payload, hash64(publish.topic));
    const bool further = !last_.identifiers.empty() && hash == last_.hash &&
                         publish.qos <= last_.qos &&
                         std::ranges::count(last_.identifiers, named[0]) == 0;
    if (!further) {
        last_ = {hash, publish.qos, {}};
    }
    last_.identifiers.push_back(named[0]);
    return further;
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
