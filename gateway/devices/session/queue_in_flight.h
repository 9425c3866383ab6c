// The messages of queues that one client was sent and has not answered, and their packet ids.
//
// The packet id of any other delivery follows from its number (packet_id_of). So queue messages
// take ids that no such number can have now, far from the next numbers. If the numbers still reach
// one of these ids, that delivery must wait: see uses(). Pure.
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
    explicit QueueInFlight(std::uint64_t random) : id_cursor_(random >> 32U) {}

    // The client may hold the ids of these numbers, though this connection has not sent them.
    void reserve(std::uint64_t first, std::uint64_t last);
    // Number n was sent, so every lower one is either done or outstanding on this connection.
    void passed(std::uint64_t n) { reserve(n + 1, n); }

    // Returns how many packet ids are free. `oldest` is the lowest number in flight, or 0.
    [[nodiscard]] std::size_t ids_left(std::uint64_t oldest) const;
    // Returns a free packet id. Precondition: ids_left() is not 0.
    [[nodiscard]] std::uint16_t next_id(std::uint64_t oldest);
    [[nodiscard]] bool uses(std::uint16_t packet_id) const { return sent_.contains(packet_id); }
    [[nodiscard]] std::size_t size() const { return sent_.size(); }

    void add(std::uint16_t packet_id, QueueDelivery delivery);
    std::optional<QueueDelivery> take(std::uint16_t packet_id);
    void take_all(std::vector<QueueDelivery>& out);

    // Returns whether a lease of this queue is about to end unanswered, or just did.
    [[nodiscard]] bool has_expiring_lease(std::string_view queue, MonoMs now) const;

private:
    // Returns how many numbers after `last_` have an id that the client cannot be holding.
    [[nodiscard]] std::uint64_t gap(std::uint64_t oldest) const;

    std::map<std::uint16_t, QueueDelivery> sent_;
    std::uint64_t first_ = 1;
    std::uint64_t last_ = 0;
    std::uint64_t id_cursor_;
};

}  // namespace causeway::session
