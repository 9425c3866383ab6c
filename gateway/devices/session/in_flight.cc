#include "gateway/devices/session/in_flight.h"

#include <algorithm>

#include "core/message/output.h"

namespace causeway::session {
namespace {

constexpr std::size_t kDoneMax = 64;  // finished items kept before head_
constexpr std::size_t kIdleMax = 16;  // capacity kept while nothing is in flight

}  // namespace

Outstanding& InFlight::add(std::uint64_t n, std::uint8_t qos) {
    if (n > newest()) {
        return items_.emplace_back(Outstanding{n, qos, false, false, 0});
    }
    const auto begin = items_.begin() + head_;
    const auto at = std::lower_bound(begin, items_.end(), n,
                                     [](const Outstanding& a, std::uint64_t b) { return a.n < b; });
    return *items_.insert(at, Outstanding{n, qos, false, false, 0});
}

Outstanding* InFlight::find(std::uint16_t packet_id) {
    const auto begin = items_.begin() + head_;
    if (begin == items_.end() || packet_id == 0) {
        return nullptr;
    }
    if (packet_id_of(begin->n) == packet_id) {
        return &*begin;
    }
    // Numbers outstanding span less than 65,535, so the id tells which one it is.
    const std::uint64_t delta = (packet_id + kPacketIds - packet_id_of(begin->n)) % kPacketIds;
    const std::uint64_t n = begin->n + delta;
    const auto at = std::lower_bound(begin, items_.end(), n,
                                     [](const Outstanding& a, std::uint64_t b) { return a.n < b; });
    return at != items_.end() && at->n == n ? &*at : nullptr;
}

void InFlight::erase(const Outstanding& item) {
    const std::ptrdiff_t at = &item - items_.data();
    const auto head = static_cast<std::ptrdiff_t>(head_);
    if (at != head) {
        items_.erase(items_.begin() + at);
    } else if (++head_ == items_.size()) {
        items_.clear();
        head_ = 0;
        if (items_.capacity() > kIdleMax) {  // left over from a burst
            items_.shrink_to_fit();
        }
    } else if (head_ >= kDoneMax && std::size_t{head_} * 2 > items_.size()) {
        items_.erase(items_.begin(), items_.begin() + head + 1);
        head_ = 0;
    }
}

}  // namespace causeway::session
