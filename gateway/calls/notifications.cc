#include "gateway/calls/notifications.h"

namespace causeway::partitions {

std::uint64_t Notifications::await(std::vector<std::string> names,
                                   absl::AnyInvocable<void()> heard) {
    const std::uint64_t wait = ++last_;
    for (const std::string& name : names) {
        by_name_.emplace(name, wait);
    }
    waits_.emplace(wait, Wait{std::move(names), std::move(heard)});
    *count_ = waits_.size();
    return wait;
}

void Notifications::cancel(std::uint64_t wait) {
    if (const auto over = waits_.extract(wait)) {
        for (const std::string& name : over.mapped().names) {
            by_name_.erase({name, wait});
        }
        *count_ = waits_.size();
    }
}

void Notifications::wake(const std::vector<std::string>& names) {
    std::vector<std::uint64_t> woken;
    if (names.empty()) {
        for (const auto& [wait, waiting] : waits_) {
            woken.push_back(wait);
        }
    }
    for (const std::string& name : names) {
        for (auto at = by_name_.lower_bound({name, 0}); at != by_name_.end() && at->first == name;
             ++at) {
            woken.push_back(at->second);
        }
    }
    for (const std::uint64_t wait : woken) {
        if (const auto found = waits_.find(wait); found != waits_.end()) {
            auto heard = std::move(found->second.heard);
            cancel(wait);
            heard();
        }
    }
}

}  // namespace causeway::partitions
