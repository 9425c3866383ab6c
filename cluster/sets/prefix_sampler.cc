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

// The gaps grow within a window, so that a slow set still shows its clients. They are random, or
// publishers that take turns could hide between the samples.
bool PrefixSampler::draw_next_gap() {
    constexpr std::uint64_t kCommandsPerStep = 256;
    constexpr std::uint64_t kMeanGapMax = 16;
    weight_ = gap_;
    commands_ += weight_;
    const std::uint64_t mean = std::min(1 + commands_ / kCommandsPerStep, kMeanGapMax);
    until_sample_ = gap_ = random_.between(1, 2 * mean);
    return true;
}

void PrefixSampler::tally_publish(const Publish& publish) {
    messages_ += weight_;
    const std::string_view prefix = device_key(publish.topic);
    if (!is_direct_publish(publish) || prefix.size() > kSpreadPrefixBytesMax) {
        return;
    }
    Tally& tally = tally_of(prefix);
    tally.messages += weight_;
    if (tally.clients.size() < PrefixLoad::kBusyClients) {
        const std::size_t client = std::hash<std::string_view>{}(device_key(publish.client_id));
        if (std::ranges::find(tally.clients, client) == tally.clients.end()) {
            tally.clients.push_back(client);
        }
    }
}

// A new prefix takes the place of the rarest, as in «Space-Saving» by Metwally and others.
PrefixSampler::Tally& PrefixSampler::tally_of(std::string_view prefix) {
    if (const auto known = std::ranges::find(tallies_, prefix, &Tally::prefix);
        known != tallies_.end()) {
        return *known;
    }
    Tally& tally = tallies_.size() < kPrefixesMax
                       ? tallies_.emplace_back()
                       : *std::ranges::min_element(tallies_, {}, &Tally::messages);
    tally.prefix = prefix;
    tally.inherited = tally.messages;
    tally.clients.clear();
    return tally;
}

void PrefixSampler::tick(MonoMs now) {
    if (now < begun_at_ + kWindowMs) {
        return;
    }
    hot_prefixes_.clear();
    for (Tally& tally : tallies_) {
        const std::uint64_t certain = tally.messages - tally.inherited;
        PrefixLoad load{std::move(tally.prefix),
                        static_cast<std::uint32_t>(certain * 1'000 / (now - begun_at_)),
                        static_cast<std::uint32_t>(certain * 100 / messages_),
                        static_cast<std::uint32_t>(tally.clients.size())};
        if ((load.is_busy() || load.is_dominant()) && why_not_a_prefix(load.prefix).empty()) {
            hot_prefixes_.push_back(std::move(load));
        }
    }
    std::ranges::sort(hot_prefixes_, {}, &PrefixLoad::prefix);
    tallies_.clear();
    commands_ = messages_ = 0;
    begun_at_ = now;
}

}  // namespace causeway::node
