#include "cluster/sets/publish_costs.h"

#include <utility>

#include "core/message/command.h"

namespace causeway::node {
namespace {

constexpr std::uint64_t kCostWithEvent = 8;
// A gateway loop tries each of the wide filters for each publish.
constexpr std::size_t kWideFiltersBytesMax = 2'048;

}  // namespace

void PublishCosts::update_subscription_counts(const state::SubscriberCountChanges& changes,
                                              bool replace_all) {
    if (replace_all) {
        subscription_counts_.reset();
        counts_wide_with_events_.clear();
    }
    const auto any = [](std::int64_t) { return true; };
    for (const auto& [filter, change] : changes) {
        if (subscription_counts_ == nullptr) {
            subscription_counts_ = std::make_unique<TopicTrie<std::int64_t>>();
        }
        const std::int64_t* before = subscription_counts_->find(filter, any);
        const std::int64_t width = (before == nullptr ? 0 : *before) + change;
        subscription_counts_->erase(filter, any);
        if (width > 0) {
            subscription_counts_->insert(filter, width);
        }
        if (std::cmp_greater_equal(width, state::kApplyCostToBrake / kCostWithEvent)) {
            counts_wide_with_events_[filter] = static_cast<std::uint64_t>(width);
        } else {
            counts_wide_with_events_.erase(filter);
        }
    }
    if (replace_all || !changes.empty()) {
        list_wide_filters();
    }
}

void PublishCosts::list_wide_filters() {
    wide_filters_.clear();
    for (const auto& [filter, count] : counts_wide_with_events_) {
        if (count * cost_per_delivery_ >= state::kApplyCostToBrake &&
            wide_filters_.size() < kWideFiltersBytesMax) {
            ByteWriter(wide_filters_).string(filter);
        }
    }
}

void PublishCosts::price_in_delivery_events(EventMask events) {
    constexpr EventMask kOfCopies =
        mask_of(EventKind::kMessageDelivered) | mask_of(EventKind::kMessageDropped);
    const std::uint64_t cost = (events & kOfCopies) == 0 ? 1 : kCostWithEvent;
    if (std::exchange(cost_per_delivery_, cost) != cost) {
        list_wide_filters();
    }
}

std::uint64_t PublishCosts::cost_of_matching_subscriptions(std::string_view topic,
                                                           std::string_view outputs) const {
    std::uint64_t cost = 0;
    const auto add = [&cost](std::int64_t width) { cost += static_cast<std::uint64_t>(width); };
    if (!topic.empty()) {
        subscription_counts_->match(topic, add);
    }
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind == RouteKind::kRepublish) {
            subscription_counts_->match(output.target, add);
        }
    }
    return cost * cost_per_delivery_;
}

}  // namespace causeway::node
