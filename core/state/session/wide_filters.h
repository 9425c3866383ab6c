// Counts the subscriptions of each filter in a trie that has many of them. A leader estimates from
// them what a publish will cost (cost.h). Other filters take no memory here. Apply thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/message/trie.h"
#include "core/state/table/cost.h"

namespace causeway::state {

class FiltersWithManySubscribers {
public:
    static constexpr std::int64_t kSubscriptionsMin = 8;

    // Call it after inserting a subscription. `is_subscription` selects the trie's values to count.
    template <typename T, typename IsSubscription>
    void on_subscription_added(TopicTrie<T>& trie, std::string_view filter,
                               IsSubscription is_subscription) {
        if (const auto wide = subscription_count_by_filter_.find(filter);
            wide != subscription_count_by_filter_.end()) {
            ++wide->second;
            ++count_changes_since_last_take_[wide->first];
            return;
        }
        std::int64_t width = 0;
        const auto makes_wide = [&](const T& one) {
            return is_subscription(one) && ++width == kSubscriptionsMin;
        };
        if (trie.find(filter, makes_wide) != nullptr) {
            subscription_count_by_filter_.emplace(filter, width);
            count_changes_since_last_take_[std::string(filter)] += width;
        }
    }
    void on_subscription_removed(std::string_view filter) {
        const auto wide = subscription_count_by_filter_.find(filter);
        if (wide == subscription_count_by_filter_.end()) {
            return;
        }
        const std::int64_t less = wide->second == kSubscriptionsMin ? kSubscriptionsMin : 1;
        count_changes_since_last_take_[wide->first] -= less;
        wide->second -= less;
        if (wide->second == 0) {
            subscription_count_by_filter_.erase(wide);
        }
    }

    // Adds to `out` the changes since the last call, or with `all` the whole counts.
    void take_count_changes(bool all, SubscriberCountChanges& out) {
        for (const auto& [filter, change] :
             all ? subscription_count_by_filter_ : count_changes_since_last_take_) {
            out[filter] += change;
        }
        count_changes_since_last_take_.clear();
    }

private:
    std::map<std::string, std::int64_t, std::less<>> subscription_count_by_filter_;
    std::map<std::string, std::int64_t, std::less<>> count_changes_since_last_take_;
};

}  // namespace causeway::state
