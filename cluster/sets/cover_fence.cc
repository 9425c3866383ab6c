#include "cluster/sets/cover_fence.h"

#include <algorithm>

namespace causeway::node {
namespace {

CoverNumber cover_number_in(const std::vector<CoverStatus::With>& all, GroupId set) {
    const auto found = std::ranges::find(all, set, &CoverStatus::With::set);
    return found == all.end() ? 0 : found->number;
}

}  // namespace

CoverNumber CoverFence::cover_number_for(GroupId set) const {
    return cover_number_in(applied_cover_status_.held, set);
}

bool CoverFence::await_handback_of_cover(GroupId partner, CoverNumber number, MonoMs now) {
    if (number <= cover_number_in(applied_cover_status_.over, partner)) {
        return false;
    }
    AwaitedCover& awaited =
        awaited_by_partner_.try_emplace(partner, AwaitedCover{0, 0, now}).first->second;
    awaited.number = std::max(awaited.number, number);
    return true;
}

void CoverFence::on_items_handed_back(GroupId partner, std::uint64_t first, MonoMs now) {
    AwaitedCover& awaited = awaited_by_partner_.at(partner);
    if (std::exchange(awaited.first_item_of_last_frame, first) != first || first == 0) {
        awaited.last_progress_at = now;
    }
}

bool CoverFence::on_applied(CoverStatus status) {
    applied_cover_status_ = std::move(status);
    const auto is_over = [this](const auto& item) {
        return item.second.number <= cover_number_in(applied_cover_status_.over, item.first);
    };
    return std::erase_if(awaited_by_partner_, is_over) != 0 && !is_blocking_commands();
}

void CoverFence::restart_partner_timeouts(MonoMs now) {
    for (auto& [partner, awaited] : awaited_by_partner_) {
        awaited.last_progress_at = now;
    }
}

std::vector<CoverOrder> CoverFence::take_partner_timeout_orders(MonoMs now) {
    std::vector<CoverOrder> orders;
    for (auto& [partner, awaited] : awaited_by_partner_) {
        if (now - awaited.last_progress_at >= kPartnerTimeoutMs) {
            awaited.last_progress_at = now;
            orders.push_back({CoverOrder::Action::kReturn, partner, awaited.number});
        }
    }
    return orders;
}

}  // namespace causeway::node
