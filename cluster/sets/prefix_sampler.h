// Finds the prefixes that keep a set busy (docs/decisions/0070-spread-prefixes.md), from a sample
// of the messages that gateways send its leader. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/message/command.h"

namespace causeway::node {

// Measures what connections publish under one prefix directly to the set that owns it.
struct PrefixLoad {
    static constexpr std::uint32_t kBusyMessagesPerSMin = 2'000;
    static constexpr std::uint32_t kBusyClientsMin = 64;
    // Fewer messages a second do not explain why a set is busy.
    static constexpr std::uint32_t kDominantMessagesPerSMin = 200;

    std::string prefix{};
    std::uint32_t messages_per_s = 0;
    std::uint32_t percent_of_set = 0;
    // Counts up to kBusyClientsMin. Client ids with the same first two levels count as one.
    std::uint32_t clients = 0;

    // Returns whether the prefix is worth spreading, however much capacity its set has left.
    [[nodiscard]] bool is_busy() const {
        return messages_per_s >= kBusyMessagesPerSMin && clients >= kBusyClientsMin;
    }
    // Returns whether the prefix has most messages of its set, which a split would not divide.
    [[nodiscard]] bool dominates_its_set() const {
        return messages_per_s >= kDominantMessagesPerSMin && percent_of_set > 50;
    }
    bool operator==(const PrefixLoad&) const = default;
};

class PrefixSampler {
public:
    static constexpr MonoMs kWindowMs = 4'000;
    // The sampler always finds a prefix that has more than 1/kTalliedPrefixesMax of the messages.
    static constexpr std::size_t kTalliedPrefixesMax = 16;

    explicit PrefixSampler(MonoMs now) : window_started_at_(now) {}

    void count_publish(const Publish& publish) {
        if (should_sample()) {
            tally_publish(publish);
        }
    }
    // Call for each other command. After true, call tally_other_command() if it brings messages.
    bool should_sample() { return --commands_until_sample_ == 0 && schedule_next_sample(); }
    void tally_other_command() { messages_in_window_ += last_sample_weight_; }

    void end_window_if_over(MonoMs now);
    // Returns the busy and the dominant prefixes of the last window, sorted by name.
    [[nodiscard]] const std::vector<PrefixLoad>& hot_prefixes() const { return hot_prefixes_; }

private:
    struct PrefixTally {
        std::string prefix;
        std::uint64_t messages = 0;
        std::uint64_t messages_of_replaced_prefix = 0;  // They count in `messages` too.
        std::vector<std::size_t> client_id_hashes;
    };

    bool schedule_next_sample();
    void tally_publish(const Publish& publish);
    PrefixTally& tally_of(std::string_view prefix);

    std::uint64_t commands_until_sample_ = 1;
    std::uint64_t next_sample_gap_ = 1;
    std::uint64_t last_sample_weight_ = 1;  // The last sample stands for this many commands.
    std::uint64_t commands_in_window_ = 0;
    std::uint64_t messages_in_window_ = 0;
    MonoMs window_started_at_;
    Random random_{1};
    std::vector<PrefixTally> prefix_tallies_;
    std::vector<PrefixLoad> hot_prefixes_;
};

}  // namespace causeway::node
