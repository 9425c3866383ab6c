// What a leader expects a publish to cost in apply (core/state/table/cost.h), by the filters that
// have many subscriptions. Deterministic; a lane's loop only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/message/event.h"
#include "core/message/trie.h"
#include "core/state/table/cost.h"

namespace causeway::node {

class PublishCosts {
public:
    void update_subscription_counts(const state::SubscriberCountChanges& changes, bool replace_all);
    void price_in_delivery_events(EventMask events);
    // Returns whether some filter has had many subscriptions since this leader began.
    [[nodiscard]] bool has_filters_with_many_subscribers() const {
        return subscription_counts_ != nullptr;
    }

    // Returns the cost of a publish, including the republishes among the rules' `outputs`.
    [[nodiscard]] std::uint64_t cost_of(std::string_view topic,
                                        std::string_view outputs = {}) const {
        return subscription_counts_ == nullptr ? 0 : cost_of_matching_subscriptions(topic, outputs);
    }
    // Returns the filters for which one publish alone engages the brake, a string each.
    [[nodiscard]] std::string_view wide_filters() const { return wide_filters_; }

private:
    void list_wide_filters();
    [[nodiscard]] std::uint64_t cost_of_matching_subscriptions(std::string_view topic,
                                                               std::string_view outputs) const;

    std::unique_ptr<TopicTrie<std::int64_t>> subscription_counts_;  // It is null while empty.
    std::map<std::string, std::uint64_t> counts_wide_with_events_;  // by filter
    std::string wide_filters_;
    std::uint64_t cost_per_delivery_ = 1;
};

}  // namespace causeway::node
