// Tracks the deliveries at QoS 1 or 2 that a client has not finished with, by their numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace causeway::session {

inline constexpr std::uint64_t kPacketIdCount = 65'535;

struct InFlightDelivery {
    std::uint64_t number = 0;
    std::uint8_t qos = 0;
    bool got_pubrec = false;
    bool sent_pubrel = false;
    std::uint32_t bytes = 0;  // The ByteWindow counts this size for it.
};

// Holds the unacknowledged deliveries, whose numbers span less than kPacketIdCount.
class InFlight {
public:
    InFlightDelivery& add(std::uint64_t number, std::uint8_t qos);
    // Returns null if no delivery in flight has this packet id.
    InFlightDelivery* find(std::uint16_t packet_id);
    void erase(const InFlightDelivery& item);

    [[nodiscard]] std::size_t size() const { return deliveries_.size() - first_unfinished_index_; }
    // These two return 0 if nothing is in flight.
    [[nodiscard]] std::uint64_t oldest_number() const {
        return size() == 0 ? 0 : deliveries_[first_unfinished_index_].number;
    }
    [[nodiscard]] std::uint64_t newest_number() const {
        return size() == 0 ? 0 : deliveries_.back().number;
    }

private:
    std::vector<InFlightDelivery> deliveries_;  // They are sorted by number.
    std::uint32_t first_unfinished_index_ = 0;
};

}  // namespace causeway::session
