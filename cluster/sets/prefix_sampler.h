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
    static constexpr std::uint32_t kBusyPerS = 2'000;
    static constexpr std::uint32_t kBusyClients = 64;
    // Fewer messages a second do not explain why a set is busy.
    static constexpr std::uint32_t kDominantPerS = 200;

    std::string prefix{};
    std::uint32_t per_s = 0;
    std::uint32_t percent = 0;  // of all messages that gateways send the set
    // Counts up to kBusyClients. Client ids with the same first two levels count as one.
    std::uint32_t clients = 0;

    // Returns whether the prefix is worth spreading, however much capacity its set has left.
    [[nodiscard]] bool is_busy() const { return per_s >= kBusyPerS && clients >= kBusyClients; }
    // Returns whether the prefix has most messages of its set, which a split would not divide.
    [[nodiscard]] bool is_dominant() const { return per_s >= kDominantPerS && percent > 50; }
    bool operator==(const PrefixLoad&) const = default;
};

class PrefixSampler {
public:
    static constexpr MonoMs kWindowMs = 4'000;
    // The sampler always finds a prefix that has more than 1/kPrefixesMax of the messages.
    static constexpr std::size_t kPrefixesMax = 16;

    explicit PrefixSampler(MonoMs now) : begun_at_(now) {}

    // Call for each publish.
    void count(const Publish& publish) {
        if (should_sample()) {
            tally_publish(publish);
        }
    }
    // Call for each other command. After true, call tally_other_command() if it brings messages.
    bool should_sample() { return --until_sample_ == 0 && draw_next_gap(); }
    void tally_other_command() { messages_ += weight_; }

    // Ends the window if it is over.
    void tick(MonoMs now);
    // Returns the busy and the dominant prefixes of the last window, sorted by name.
    [[nodiscard]] const std::vector<PrefixLoad>& hot_prefixes() const { return hot_prefixes_; }

private:
    struct Tally {
        std::string prefix;
        std::uint64_t messages = 0;
        std::uint64_t inherited = 0;       // from the tally whose place it took; part of `messages`
        std::vector<std::size_t> clients;  // hashes
    };

    bool draw_next_gap();
    void tally_publish(const Publish& publish);
    Tally& tally_of(std::string_view prefix);

    std::uint64_t until_sample_ = 1;  // up to the next sample
    std::uint64_t gap_ = 1;           // from the last sample to the next
    std::uint64_t weight_ = 1;        // the last sample stands for so many commands
    std::uint64_t commands_ = 0;
    std::uint64_t messages_ = 0;
    MonoMs begun_at_;
    Random random_{1};
    std::vector<Tally> tallies_;
    std::vector<PrefixLoad> hot_prefixes_;
};

}  // namespace causeway::node
