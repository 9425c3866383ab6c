// The deliveries at QoS 1 or 2 that a client has not finished with, by their numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace causeway::session {

inline constexpr std::uint64_t kPacketIds = 65'535;

struct Outstanding {
    std::uint64_t n = 0;
    std::uint8_t qos = 0;
    bool received = false;    // PUBREC came
    bool released = false;    // PUBREL was sent
    std::uint32_t bytes = 0;  // its size in the ByteWindow
};

// Holds the unacknowledged deliveries, whose numbers span less than kPacketIds.
class InFlight {
public:
    Outstanding& add(std::uint64_t n, std::uint8_t qos);
    // Returns null if no delivery in flight has this packet id.
    Outstanding* find(std::uint16_t packet_id);
    void erase(const Outstanding& item);

    [[nodiscard]] std::size_t size() const { return items_.size() - head_; }
    // oldest() and newest() are 0 if nothing is in flight.
    [[nodiscard]] std::uint64_t oldest() const { return size() == 0 ? 0 : items_[head_].n; }
    [[nodiscard]] std::uint64_t newest() const { return size() == 0 ? 0 : items_.back().n; }

private:
    std::vector<Outstanding> items_;  // Sorted by n. Those before head_ are done.
    std::uint32_t head_ = 0;
};

}  // namespace causeway::session
