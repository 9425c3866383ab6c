// Tracks what one connection may have in flight between its home and other sets, and so which next
// packets would overtake an earlier one (INV-in-turn, docs/decisions/0042). Inside one set the
// leader keeps the order. Across sets there are three paths: a publish at QoS 0 or 1 goes straight
// to its topic's set, one at QoS 2 and a subscription go through the home, and messages come back.
//
// Sets and topics are kept as bits of their hashes, so it may ask for a barrier that is not needed,
// but misses none. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/hash.h"
#include "core/base/tagged.h"
#include "core/message/topic.h"

namespace causeway::session {

class CrossSetTraffic {
public:
    using SetMask = std::uint16_t;
    static constexpr SetMask kAllSets = 0xFFFF;
    static SetMask bit_of(GroupId set) { return static_cast<SetMask>(1U << set.value() % 16U); }

    // Returns whether the publish may go now, and if so records it. No mask includes the home.
    bool try_record_publish(SetMask set, std::string_view topic, std::uint8_t qos) {
        const std::uint64_t bit = bit_of(topic);
        if (qos == 2
                ? (topic_bits_in_flight_to_home_ & bit) != 0
                : (topic_bits_routed_via_home_ & bit) != 0 && (sets_reached_via_home_ & set) != 0) {
            return false;
        }
        (qos == 2 ? topic_bits_routed_via_home_ : topic_bits_in_flight_to_home_) |= bit;
        sets_reached_via_home_ |= qos == 2 ? set : SetMask{0};
        sets_published_to_ |= set;
        return true;
    }
    // Records a publish under a spread prefix. Every QoS goes through the home, so none waits.
    void record_publish_via_home(SetMask owner) {
        sets_reached_via_home_ |= owner;
        sets_published_to_ |= owner;
    }
    // Returns whether the topic's retained message may be on its way to the home. A publish at QoS
    // 0 comes back outside the peer channel, and so would overtake it.
    [[nodiscard]] bool may_overtake_retained_message(SetMask set, std::string_view topic) const {
        return (sets_subscribed_in_ & set) != 0 &&
               (prefix_bits_awaiting_retained_ & bit_of(first_three_levels_of(topic))) != 0;
    }
    // Returns false while a subscription could take effect before earlier publishes, or before the
    // filter's earlier retained messages have arrived.
    [[nodiscard]] bool can_subscribe_in_order(SetMask sets, std::string_view filter) const {
        return (sets_published_to_ & sets) == 0 &&
               ((sets_subscribed_in_ & sets) == 0 ||
                (topic_bits_in_flight_to_home_ & bit_of(filter)) == 0);
    }
    void record_subscribe(SetMask sets, std::string_view filter) {
        if (sets != 0) {
            sets_subscribed_in_ |= sets;
            sets_reached_via_home_ |= sets;
            topic_bits_routed_via_home_ = ~std::uint64_t{0};
            topic_bits_in_flight_to_home_ |= bit_of(filter);
            const std::string_view stem = first_three_levels_of(filter);
            prefix_bits_awaiting_retained_ |= has_wildcard(stem) ? ~std::uint64_t{0} : bit_of(stem);
        }
    }
    [[nodiscard]] bool has_subscribed() const { return sets_subscribed_in_ != 0; }

    // Assumes that whatever is in flight to or from the parent is so for the child too.
    void on_split(SetMask parent, SetMask child) {
        for (SetMask* sets : {&sets_reached_via_home_, &sets_published_to_, &sets_subscribed_in_}) {
            *sets |= (*sets & parent) != 0 ? child : SetMask{0};
        }
    }
    // If the loop has spread a prefix since the last call, direct publishes may have been sent
    // through the home instead.
    void on_spread_prefix_count(std::size_t prefixes) {
        sets_reached_via_home_ |=
            std::exchange(spread_prefix_count_, static_cast<std::uint16_t>(prefixes)) != prefixes
                ? sets_published_to_
                : SetMask{0};
    }
    // assume_in_flight() acts as if packets of these kinds had gone to every topic of these sets.
    struct PacketKinds {
        bool direct_publishes = false;    // QoS 0 or 1
        bool publishes_via_home = false;  // QoS 2
        bool subscription_changes = false;
    };
    void assume_in_flight(SetMask sets, PacketKinds kinds) {
        if (kinds.direct_publishes || kinds.subscription_changes) {
            topic_bits_in_flight_to_home_ = ~std::uint64_t{0};
        }
        if (kinds.publishes_via_home || kinds.subscription_changes) {
            topic_bits_routed_via_home_ = ~std::uint64_t{0};
            sets_reached_via_home_ |= sets;
        }
        sets_published_to_ |=
            kinds.direct_publishes || kinds.publishes_via_home ? sets : SetMask{0};
        sets_subscribed_in_ |= kinds.subscription_changes ? sets : SetMask{0};
        prefix_bits_awaiting_retained_ |= kinds.subscription_changes ? ~std::uint64_t{0} : 0;
    }

    // take_next_barriers() returns the next barriers to send, and counts them as passed. First they
    // go from the home to `sets`, and on the next call from each of `sets` to the home.
    struct BarrierRound {
        SetMask sets = 0;
        bool from_home = false;
    };
    BarrierRound take_next_barriers() {
        if (sets_reached_via_home_ != 0) {
            const BarrierRound next{sets_reached_via_home_, true};
            sets_reached_via_home_ = 0;
            topic_bits_routed_via_home_ = 0;
            return next;
        }
        const BarrierRound next{static_cast<SetMask>(sets_published_to_ | sets_subscribed_in_),
                                false};
        spread_prefix_count_ = std::exchange(*this, {}).spread_prefix_count_;
        return next;
    }

private:
    static std::uint64_t bit_of(std::string_view topic) {
        return std::uint64_t{1} << hash64(topic) % 64U;
    }
    // Returns the first three levels, in which a device's downlinks and uplinks mostly differ.
    static std::string_view first_three_levels_of(std::string_view topic) {
        return topic.substr(0, topic.find('/', device_key(topic).size() + 1));
    }

    std::uint64_t topic_bits_routed_via_home_ = 0;
    std::uint64_t topic_bits_in_flight_to_home_ = 0;  // Subscribed filters count too.
    std::uint64_t prefix_bits_awaiting_retained_ = 0;
    SetMask sets_reached_via_home_ = 0;
    SetMask sets_published_to_ = 0;   // This client's messages may come from them.
    SetMask sets_subscribed_in_ = 0;  // Retained messages may come from them.
    std::uint16_t spread_prefix_count_ = 0;
};

}  // namespace causeway::session
