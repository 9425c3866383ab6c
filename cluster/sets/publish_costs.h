// What a leader expects a publish to cost in apply (core/state/table/cost.h), by the filters that
// have many subscriptions. Deterministic; a lane's loop only.
#pragma once

#include <cstdint>
#include <memory>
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

private:
    [[nodiscard]] std::uint64_t cost_of_matching_subscriptions(std::string_view topic,
                                                               std::string_view outputs) const;

    std::unique_ptr<TopicTrie<std::int64_t>> subscription_counts_;  // It is null while empty.
    std::uint64_t cost_per_delivery_ = 1;
};

}  // namespace causeway::node
