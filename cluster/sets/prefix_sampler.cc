#include "cluster/sets/prefix_sampler.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "core/message/spread.h"

namespace causeway::node {
namespace {

// Returns whether spreading its prefix would change the publish's route. It would not for QoS 2, a
// covered publish, a device's request or a publish of the API.
bool is_direct_publish(const Publish& publish) {
    return !publish.at_home && publish.qos != 2 && publish.cover == 0 && publish.epoch != 0 &&
           publish.outputs.empty();
}

}  // namespace

// Samples get rarer within a window, so an idle set still shows its clients. Gaps are random, or
// publishers that take turns could hide between the samples.
bool PrefixSampler::schedule_next_sample() {
    constexpr std::uint64_t kCommandsPerStep = 256;
    constexpr std::uint64_t kMeanGapMax = 16;
    last_sample_weight_ = next_sample_gap_;
    commands_in_window_ += last_sample_weight_;
    const std::uint64_t mean = std::min(1 + commands_in_window_ / kCommandsPerStep, kMeanGapMax);
    commands_until_sample_ = next_sample_gap_ = random_.between(1, 2 * mean);
    return true;
}

void PrefixSampler::tally_publish(const Publish& publish) {
    messages_in_window_ += last_sample_weight_;
    const std::string_view prefix = device_key(publish.topic);
    if (!is_direct_publish(publish) || prefix.size() > kSpreadPrefixBytesMax) {
        return;
    }
    PrefixTally& tally = tally_of(prefix);
    tally.messages += last_sample_weight_;
    if (tally.client_id_hashes.size() < PrefixLoad::kBusyClientsMin) {
        const std::size_t client = std::hash<std::string_view>{}(device_key(publish.client_id));
        if (std::ranges::find(tally.client_id_hashes, client) == tally.client_id_hashes.end()) {
            tally.client_id_hashes.push_back(client);
        }
    }
}

// A new prefix takes the place of the rarest, as in «Space-Saving» by Metwally and others.
PrefixSampler::PrefixTally& PrefixSampler::tally_of(std::string_view prefix) {
    if (const auto known = std::ranges::find(prefix_tallies_, prefix, &PrefixTally::prefix);
        known != prefix_tallies_.end()) {
        return *known;
    }
    PrefixTally& tally =
        prefix_tallies_.size() < kTalliedPrefixesMax
            ? prefix_tallies_.emplace_back()
            : *std::ranges::min_element(prefix_tallies_, {}, &PrefixTally::messages);
    tally.prefix = prefix;
    tally.messages_of_replaced_prefix = tally.messages;
    tally.client_id_hashes.clear();
    return tally;
}

void PrefixSampler::end_window_if_over(MonoMs now) {
    if (now < window_started_at_ + kWindowMs) {
        return;
    }
    hot_prefixes_.clear();
    for (PrefixTally& tally : prefix_tallies_) {
        const std::uint64_t certain = tally.messages - tally.messages_of_replaced_prefix;
        PrefixLoad load{std::move(tally.prefix),
                        static_cast<std::uint32_t>(certain * 1'000 / (now - window_started_at_)),
                        static_cast<std::uint32_t>(certain * 100 / messages_in_window_),
                        static_cast<std::uint32_t>(tally.client_id_hashes.size())};
        if ((load.is_busy() || load.dominates_its_set()) && why_not_a_prefix(load.prefix).empty()) {
            hot_prefixes_.push_back(std::move(load));
        }
    }
    std::ranges::sort(hot_prefixes_, {}, &PrefixLoad::prefix);
    prefix_tallies_.clear();
    commands_in_window_ = messages_in_window_ = 0;
    window_started_at_ = now;
}

}  // namespace causeway::node
