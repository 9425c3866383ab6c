#include "gateway/devices/session/queue_in_flight.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/message/output.h"

namespace causeway::session {
namespace {

constexpr std::uint64_t kAllIds = 65'535;
constexpr MonoMs kBeforeLapseMs = 250;  // a receive sent now may be applied this much later
constexpr MonoMs kAfterLapseMs = 3'000;

// Returns how many ids of a gap may be used. Only the middle half is.
std::uint64_t usable_ids(std::uint64_t gap) { return (gap + 1) / 2; }

}  // namespace

void QueueInFlight::reserve(std::uint64_t first, std::uint64_t last) {
    first_ = std::max(first_, first);
    last_ = std::max({last_, last, first_ - 1});
}

std::uint64_t QueueInFlight::gap(std::uint64_t oldest) const {
    const std::uint64_t first = oldest == 0 ? first_ : std::min(oldest, first_);
    return kAllIds - std::min(kAllIds, last_ + 1 - first);
}

std::size_t QueueInFlight::ids_left(std::uint64_t oldest) const {
    const std::size_t ids = usable_ids(gap(oldest));
    return ids - std::min(ids, sent_.size());
}

std::uint16_t QueueInFlight::next_id(std::uint64_t oldest) {
    const std::uint64_t free = gap(oldest);
    const std::uint64_t ids = usable_ids(free);
    CW_CHECK(ids != 0 && ids > sent_.size());
    while (true) {
        id_cursor_ = (id_cursor_ + 1) % ids;
        const std::uint16_t id = packet_id_of(last_ + 1 + free / 4 + id_cursor_);
        if (!uses(id)) {
            return id;
        }
    }
}

void QueueInFlight::add(std::uint16_t packet_id, QueueDelivery delivery) {
    sent_.emplace(packet_id, std::move(delivery));
}

std::optional<QueueDelivery> QueueInFlight::take(std::uint16_t packet_id) {
    auto node = sent_.extract(packet_id);
    return node ? std::optional(std::move(node.mapped())) : std::nullopt;
}

void QueueInFlight::take_all(std::vector<QueueDelivery>& out) {
    for (auto& [id, delivery] : sent_) {
        out.push_back(std::move(delivery));
    }
    sent_.clear();
}

bool QueueInFlight::has_expiring_lease(std::string_view queue, MonoMs now) const {
    return std::any_of(sent_.begin(), sent_.end(), [&](const auto& one) {
        const MonoMs end = one.second.lease_ends_at;
        return end != 0 && end <= now + kBeforeLapseMs && now < end + kAfterLapseMs &&
               one.second.queue == queue;
    });
}

}  // namespace causeway::session
