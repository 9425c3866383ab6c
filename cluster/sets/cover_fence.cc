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
    return cover_number_in(status_.held, set);
}

bool CoverFence::await_cover(GroupId partner, CoverNumber number, MonoMs now) {
    if (number <= cover_number_in(status_.over, partner)) {
        return false;
    }
    Awaited& awaited = awaited_.try_emplace(partner, Awaited{0, 0, now}).first->second;
    awaited.number = std::max(awaited.number, number);
    return true;
}

void CoverFence::on_items(GroupId partner, std::uint64_t first, MonoMs now) {
    Awaited& awaited = awaited_.at(partner);
    if (std::exchange(awaited.first, first) != first || first == 0) {
        awaited.progress_at = now;
    }
}

bool CoverFence::on_applied(CoverStatus status) {
    status_ = std::move(status);
    const auto is_over = [this](const auto& item) {
        return item.second.number <= cover_number_in(status_.over, item.first);
    };
    return std::erase_if(awaited_, is_over) != 0 && !is_up();
}

void CoverFence::restart_timeouts(MonoMs now) {
    for (auto& [partner, awaited] : awaited_) {
        awaited.progress_at = now;
    }
}

std::vector<CoverOrder> CoverFence::take_overdue_orders(MonoMs now) {
    std::vector<CoverOrder> orders;
    for (auto& [partner, awaited] : awaited_) {
        if (now - awaited.progress_at >= kPartnerTimeoutMs) {
            awaited.progress_at = now;
            orders.push_back({CoverOrder::Action::kReturn, partner, awaited.number});
        }
    }
    return orders;
}

}  // namespace causeway::node
