#include "gateway/devices/session/queue_in_flight.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/message/output.h"
#include "gateway/devices/session/in_flight.h"

namespace causeway::session {
namespace {

constexpr MonoMs kLeaseExpiryMarginMs = 250;  // a receive sent now may be applied this much later
constexpr MonoMs kAfterLapseMs = 3'000;

// Returns how many packet ids of an unused range may go to queue messages. Only its middle half
// does.
std::uint64_t usable_ids(std::uint64_t gap) { return (gap + 1) / 2; }

}  // namespace

void QueueInFlight::reserve_ids_of_delivery_numbers(std::uint64_t first, std::uint64_t last) {
    first_reserved_number_ = std::max(first_reserved_number_, first);
    last_reserved_number_ = std::max({last_reserved_number_, last, first_reserved_number_ - 1});
}

std::uint64_t QueueInFlight::unreserved_number_count(std::uint64_t oldest) const {
    const std::uint64_t first =
        oldest == 0 ? first_reserved_number_ : std::min(oldest, first_reserved_number_);
    return kPacketIdCount - std::min(kPacketIdCount, last_reserved_number_ + 1 - first);
}

std::size_t QueueInFlight::free_id_count(std::uint64_t oldest) const {
    const std::size_t ids = usable_ids(unreserved_number_count(oldest));
    return ids - std::min(ids, deliveries_by_packet_id_.size());
}

std::uint16_t QueueInFlight::next_free_id(std::uint64_t oldest) {
    const std::uint64_t free = unreserved_number_count(oldest);
    const std::uint64_t ids = usable_ids(free);
    CW_CHECK(ids != 0 && ids > deliveries_by_packet_id_.size());
    while (true) {
        packet_id_search_cursor_ = (packet_id_search_cursor_ + 1) % ids;
        const std::uint16_t id =
            packet_id_of(last_reserved_number_ + 1 + free / 4 + packet_id_search_cursor_);
        if (!uses_packet_id(id)) {
            return id;
        }
    }
}

void QueueInFlight::add(std::uint16_t packet_id, QueueDelivery delivery) {
    deliveries_by_packet_id_.emplace(packet_id, std::move(delivery));
}

std::optional<QueueDelivery> QueueInFlight::take(std::uint16_t packet_id) {
    auto node = deliveries_by_packet_id_.extract(packet_id);
    return node ? std::optional(std::move(node.mapped())) : std::nullopt;
}

void QueueInFlight::take_all(std::vector<QueueDelivery>& out) {
    for (auto& [id, delivery] : deliveries_by_packet_id_) {
        out.push_back(std::move(delivery));
    }
    deliveries_by_packet_id_.clear();
}

bool QueueInFlight::has_expiring_lease(std::string_view queue, MonoMs now) const {
    return std::any_of(deliveries_by_packet_id_.begin(), deliveries_by_packet_id_.end(),
                       [&](const auto& one) {
                           const MonoMs end = one.second.lease_ends_at;
                           return end != 0 && end <= now + kLeaseExpiryMarginMs &&
                                  now < end + kAfterLapseMs && one.second.queue == queue;
                       });
}

}  // namespace causeway::session
