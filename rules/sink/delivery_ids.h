// The ids of deliveries to destinations (docs/decisions/0056-destinations.md). The leader gives one
// when it runs the rule, so the id is logged and stored with its delivery. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/digits.h"

namespace causeway::rules {

// The first two properties of a delivery to a destination. The time is in ms since the Unix epoch.
inline constexpr std::string_view kIdProperty = ":id";
inline constexpr std::string_view kMadeAtProperty = ":made_at";

// An id is the incarnation in 16 hex digits, a dash, and a counter in 12.
inline constexpr std::size_t kDeliveryIdBytes = 29;

class DeliveryIds {
public:
    // `incarnation` is random, and drawn anew for each object of this class in every process.
    explicit DeliveryIds(std::uint64_t incarnation) {
        put_hex(incarnation, 0, kDash);
        id_[kDash] = '-';
    }

    // Valid until the next call. Ids ascend, so that an index grows at its end.
    std::string_view next() {
        put_hex(++count_, kDash + 1, id_.size());
        return {id_.data(), id_.size()};
    }

private:
    static constexpr std::size_t kDash = 16;

    void put_hex(std::uint64_t value, std::size_t from, std::size_t to) {
        for (; to > from; --to, value >>= 4U) {
            id_[to - 1] = hex_digit(value);
        }
    }

    std::array<char, kDeliveryIdBytes> id_{};
    std::uint64_t count_ = 0;
};

}  // namespace causeway::rules
