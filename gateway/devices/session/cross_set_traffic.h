// What one connection may have in flight between its home and other sets, and so which of its next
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
    using Sets = std::uint16_t;
    static constexpr Sets kAllSets = 0xFFFF;
    static Sets bit_of(GroupId set) { return static_cast<Sets>(1U << set.value() % 16U); }

    // Returns whether the packet may go now; if so, it is noted. A Sets argument excludes the home.
    bool publish(Sets set, std::string_view topic, std::uint8_t qos) {
        const std::uint64_t bit = bit_of(topic);
        if (qos == 2 ? (returning_ & bit) != 0 : (outward_ & bit) != 0 && (forwarded_ & set) != 0) {
            return false;
        }
        (qos == 2 ? outward_ : returning_) |= bit;
        forwarded_ |= qos == 2 ? set : Sets{0};
        published_ |= set;
        return true;
    }
    // Records a publish under a spread prefix. Every QoS goes through the home, so none waits.
    void publish_at_home(Sets owner) {
        forwarded_ |= owner;
        published_ |= owner;
    }
    // Returns whether the topic's retained message may be on its way to the home. A publish at QoS
    // 0 comes back outside the peer channel, and so would overtake it.
    [[nodiscard]] bool awaits_retained(Sets set, std::string_view topic) const {
        return (subscribed_ & set) != 0 && (subscribed_stems_ & bit_of(stem_of(topic))) != 0;
    }
    // Returns false while earlier publishes or the filter's retained messages could be overtaken.
    [[nodiscard]] bool may_subscribe(Sets sets, std::string_view filter) const {
        return (published_ & sets) == 0 &&
               ((subscribed_ & sets) == 0 || (returning_ & bit_of(filter)) == 0);
    }
    void subscribe(Sets sets, std::string_view filter) {
        if (sets != 0) {
            subscribed_ |= sets;
            forwarded_ |= sets;
            outward_ = ~std::uint64_t{0};
            returning_ |= bit_of(filter);
            const std::string_view stem = stem_of(filter);
            subscribed_stems_ |= has_wildcard(stem) ? ~std::uint64_t{0} : bit_of(stem);
        }
    }
    [[nodiscard]] bool has_subscribed() const { return subscribed_ != 0; }

    // Assumes that whatever is in flight to or from the parent is so for the child too.
    void split(Sets parent, Sets child) {
        for (Sets* sets : {&forwarded_, &published_, &subscribed_}) {
            *sets |= (*sets & parent) != 0 ? child : Sets{0};
        }
    }
    // If the loop has spread a prefix since the last call, direct publishes may have been sent
    // through the home instead.
    void on_spread_count(std::size_t prefixes) {
        forwarded_ |= std::exchange(spread_, static_cast<std::uint16_t>(prefixes)) != prefixes
                          ? published_
                          : Sets{0};
    }
    // assume() acts as if packets of these kinds had gone to every topic of these sets.
    struct Kinds {
        bool direct = false;     // QoS 0 or 1
        bool forwarded = false;  // QoS 2
        bool filters = false;
    };
    void assume(Sets sets, Kinds kinds) {
        if (kinds.direct || kinds.filters) {
            returning_ = ~std::uint64_t{0};
        }
        if (kinds.forwarded || kinds.filters) {
            outward_ = ~std::uint64_t{0};
            forwarded_ |= sets;
        }
        published_ |= kinds.direct || kinds.forwarded ? sets : Sets{0};
        subscribed_ |= kinds.filters ? sets : Sets{0};
        subscribed_stems_ |= kinds.filters ? ~std::uint64_t{0} : 0;
    }

    // take_barriers() returns the next barriers to send, and counts them as passed. First they go
    // from the home to `sets`, and on the next call from each of `sets` to the home.
    struct Barriers {
        Sets sets = 0;
        bool from_home = false;
    };
    Barriers take_barriers() {
        if (forwarded_ != 0) {
            const Barriers next{forwarded_, true};
            forwarded_ = 0;
            outward_ = 0;
            return next;
        }
        const Barriers next{static_cast<Sets>(published_ | subscribed_), false};
        spread_ = std::exchange(*this, {}).spread_;
        return next;
    }

private:
    static std::uint64_t bit_of(std::string_view topic) {
        return std::uint64_t{1} << hash64(topic) % 64U;
    }
    // Returns the first three levels, in which a device's downlinks and uplinks mostly differ.
    static std::string_view stem_of(std::string_view topic) {
        return topic.substr(0, topic.find('/', device_key(topic).size() + 1));
    }

    std::uint64_t outward_ = 0;    // topics with something in flight from the home
    std::uint64_t returning_ = 0;  // topics that were published to directly, and filters asked for
    std::uint64_t subscribed_stems_ = 0;  // stems of the topics whose retained messages may come
    Sets forwarded_ = 0;                  // sets with something in flight from the home
    Sets published_ = 0;                  // sets from which a message of this client may come
    Sets subscribed_ = 0;                 // sets from which retained messages may come
    std::uint16_t spread_ = 0;            // the last argument of on_spread_count()
};

}  // namespace causeway::session
