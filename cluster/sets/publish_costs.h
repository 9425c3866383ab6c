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
    // With `anew`, the known subscription counts are dropped before `changes` are added.
    void update(const state::WidthChanges& changes, bool anew);
    // Makes each copy cost more if rules want an event of its delivery or drop.
    void set_wanted_events(EventMask events);
    // Returns whether some filter has had many subscriptions since this leader began.
    [[nodiscard]] bool has_wide_filters() const { return subscription_counts_ != nullptr; }

    // Returns the cost of a publish, including the republishes among the rules' `outputs`.
    [[nodiscard]] std::uint64_t cost_of(std::string_view topic,
                                        std::string_view outputs = {}) const {
        return subscription_counts_ == nullptr ? 0 : sum_matches(topic, outputs);
    }

private:
    [[nodiscard]] std::uint64_t sum_matches(std::string_view topic, std::string_view outputs) const;

    std::unique_ptr<TopicTrie<std::int64_t>> subscription_counts_;  // null without wide filters
    std::uint64_t copy_cost_ = 1;
};

}  // namespace causeway::node
