// Tracks the messages of queues that one client was sent and has not answered, by packet id.
//
// The packet id of any other delivery follows from its number (packet_id_of). So queue messages
// take ids that no such number can have now, far from the next numbers. If the numbers still reach
// one of these ids, that delivery must wait until the id is free. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "gateway/devices/session/types.h"

namespace causeway::session {

class QueueInFlight {
public:
    // A client may acknowledge on this connection a message that it got on the previous one.
    // `random` makes it unlikely that another message now has that packet id.
    explicit QueueInFlight(std::uint64_t random) : packet_id_search_cursor_(random >> 32U) {}

    // Reserves the ids of these numbers, which the client may hold from an earlier connection.
    void reserve_ids_of_delivery_numbers(std::uint64_t first, std::uint64_t last);
    // Notes that this number was sent, so every lower one is done or in flight on this connection.
    void release_ids_up_to_number(std::uint64_t number) {
        reserve_ids_of_delivery_numbers(number + 1, number);
    }

    // Returns how many packet ids are free. `oldest` is the lowest number in flight, or 0.
    [[nodiscard]] std::size_t free_id_count(std::uint64_t oldest) const;
    // Returns a free packet id. Precondition: free_id_count() is not 0.
    [[nodiscard]] std::uint16_t next_free_id(std::uint64_t oldest);
    [[nodiscard]] bool uses_packet_id(std::uint16_t packet_id) const {
        return deliveries_by_packet_id_.contains(packet_id);
    }
    [[nodiscard]] std::size_t size() const { return deliveries_by_packet_id_.size(); }

    void add(std::uint16_t packet_id, QueueDelivery delivery);
    std::optional<QueueDelivery> take(std::uint16_t packet_id);
    void take_all(std::vector<QueueDelivery>& out);

    // Returns whether a lease of this queue is about to end unanswered, or just did.
    [[nodiscard]] bool has_expiring_lease(std::string_view queue, MonoMs now) const;

private:
    // Returns how many numbers after the reserved ones have an id that the client cannot hold.
    [[nodiscard]] std::uint64_t unreserved_number_count(std::uint64_t oldest) const;

    std::map<std::uint16_t, QueueDelivery> deliveries_by_packet_id_;
    std::uint64_t first_reserved_number_ = 1;
    std::uint64_t last_reserved_number_ = 0;
    std::uint64_t packet_id_search_cursor_;
};

}  // namespace causeway::session
