// What one connection may still have under way between its home and other sets, and so which of its
// next packets would pass an earlier one (INV-in-turn, docs/decisions/0042). Inside one set the
// leader keeps the order. Here three ways meet: a publish at QoS 0 or 1 goes straight to the set of
// its topic, one at QoS 2 and a subscription go there through the home, and messages come back.
//
// Sets and topics are kept as bits of their hashes, so it may ask for a barrier that is not needed,
// but misses none. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/tagged.h"

namespace causeway::session {

class UnderWay {
public:
    using Sets = std::uint16_t;
    static constexpr Sets kAllSets = 0xFFFF;
    static Sets bit_of(GroupId set) { return static_cast<Sets>(1U << set.value() % 16U); }

    // Each says whether the packet may go now, and if so notes it. `sets` are not the home.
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
    // The retained messages for a filter must come before its subscription is replaced or ends.
    [[nodiscard]] bool may_subscribe(Sets sets, std::string_view filter) const {
        return (published_ & sets) == 0 &&
               ((asked_ & sets) == 0 || (returning_ & bit_of(filter)) == 0);
    }
    void subscribe(Sets sets, std::string_view filter) {
        if (sets != 0) {
            asked_ |= sets;
            forwarded_ |= sets;
            outward_ = ~std::uint64_t{0};
            returning_ |= bit_of(filter);
        }
    }
    [[nodiscard]] bool has_asked() const { return asked_ != 0; }

    // Effect: what is under way to or from the parent may be so for the child.
    void split(Sets parent, Sets child) {
        for (Sets* sets : {&forwarded_, &published_, &asked_}) {
            *sets |= (*sets & parent) != 0 ? child : Sets{0};
        }
    }
    // Effect: as if there had been such packets for every topic of these sets.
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
        asked_ |= kinds.filters ? sets : Sets{0};
    }

    // Effect: the next barrier is sent, and counts as passed. First one goes from the home to these
    // sets. Then one goes from each of those to the home.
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
        const Barriers next{static_cast<Sets>(published_ | asked_), false};
        *this = UnderWay{};
        return next;
    }

private:
    static std::uint64_t bit_of(std::string_view topic) {
        return std::uint64_t{1} << hash64(topic) % 64U;
    }

    std::uint64_t outward_ = 0;    // topics that something from the home is on its way to
    std::uint64_t returning_ = 0;  // topics that were published to directly, and filters asked for
    Sets forwarded_ = 0;           // to which the home has something
    Sets published_ = 0;           // from which a message of this client may come
    Sets asked_ = 0;               // from which retained messages may come
};

}  // namespace causeway::session
