#include "gateway/devices/session/in_flight.h"

#include <algorithm>

#include "core/message/output.h"

namespace causeway::session {
namespace {

constexpr std::size_t kFinishedDeliveriesKeptMax = 64;
constexpr std::size_t kIdleCapacityMax = 16;  // capacity kept while nothing is in flight

}  // namespace

InFlightDelivery& InFlight::add(std::uint64_t number, std::uint8_t qos) {
    if (number > newest_number()) {
        return deliveries_.emplace_back(InFlightDelivery{number, qos, false, false, 0});
    }
    const auto begin = deliveries_.begin() + first_unfinished_index_;
    const auto at =
        std::ranges::lower_bound(begin, deliveries_.end(), number, {}, &InFlightDelivery::number);
    return *deliveries_.insert(at, InFlightDelivery{number, qos, false, false, 0});
}

InFlightDelivery* InFlight::find(std::uint16_t packet_id) {
    const auto begin = deliveries_.begin() + first_unfinished_index_;
    if (begin == deliveries_.end() || packet_id == 0) {
        return nullptr;
    }
    if (packet_id_of(begin->number) == packet_id) {
        return &*begin;
    }
    // The delivery numbers in flight span less than 65,535, so the packet id identifies one.
    const std::uint64_t delta =
        (packet_id + kPacketIdCount - packet_id_of(begin->number)) % kPacketIdCount;
    const std::uint64_t number = begin->number + delta;
    const auto at =
        std::ranges::lower_bound(begin, deliveries_.end(), number, {}, &InFlightDelivery::number);
    return at != deliveries_.end() && at->number == number ? &*at : nullptr;
}

void InFlight::erase(const InFlightDelivery& item) {
    const std::ptrdiff_t at = &item - deliveries_.data();
    const auto head = static_cast<std::ptrdiff_t>(first_unfinished_index_);
    if (at != head) {
        deliveries_.erase(deliveries_.begin() + at);
    } else if (++first_unfinished_index_ == deliveries_.size()) {
        deliveries_.clear();
        first_unfinished_index_ = 0;
        if (deliveries_.capacity() > kIdleCapacityMax) {  // left over from a burst
            deliveries_.shrink_to_fit();
        }
    } else if (first_unfinished_index_ >= kFinishedDeliveriesKeptMax &&
               std::size_t{first_unfinished_index_} * 2 > deliveries_.size()) {
        deliveries_.erase(deliveries_.begin(), deliveries_.begin() + head + 1);
        first_unfinished_index_ = 0;
    }
}

}  // namespace causeway::session
