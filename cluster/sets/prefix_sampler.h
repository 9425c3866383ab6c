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

// What connections publish under one prefix straight to its owner.
struct PrefixLoad {
    static constexpr std::uint32_t kBusyPerS = 2'000;
    static constexpr std::uint32_t kBusyClients = 64;
    // Fewer messages a second do not explain why a set is busy.
    static constexpr std::uint32_t kDominantPerS = 200;

    std::string prefix{};
    std::uint32_t per_s = 0;
    std::uint32_t percent = 0;  // of all messages that gateways send the set
    // Up to kBusyClients. Client ids that share their first two levels have one home, and count
    // once.
    std::uint32_t clients = 0;

    // It is worth spreading, however much room its set has left.
    [[nodiscard]] bool is_busy() const { return per_s >= kBusyPerS && clients >= kBusyClients; }
    // Most messages of its set would stay together in a split.
    [[nodiscard]] bool is_dominant() const { return per_s >= kDominantPerS && percent > 50; }
    bool operator==(const PrefixLoad&) const = default;
};

class PrefixSampler {
public:
    static constexpr MonoMs kWindowMs = 4'000;
    // A prefix with more than one in so many of the messages is always found.
    static constexpr std::size_t kPrefixesMax = 16;

    explicit PrefixSampler(MonoMs now) : begun_at_(now) {}

    // Call for each publish.
    void count(const Publish& publish) {
        if (picks()) {
            note(publish);
        }
    }
    // Call for each other command. After true, call note_other() if it brings messages.
    bool picks() { return --left_ == 0 && draw(); }
    void note_other() { messages_ += weight_; }

    // Effect: ends the window if it is over.
    void tick(MonoMs now);
    // The busy and the dominant prefixes of the last window, in the order of their names.
    [[nodiscard]] const std::vector<PrefixLoad>& found() const { return found_; }

private:
    struct Tally {
        std::string prefix;
        std::uint64_t messages = 0;
        std::uint64_t inherited = 0;       // from the tally whose place it took; part of `messages`
        std::vector<std::size_t> clients;  // hashes
    };

    bool draw();
    void note(const Publish& publish);
    Tally& tally_of(std::string_view prefix);

    std::uint64_t left_ = 1;    // up to the next sample
    std::uint64_t gap_ = 1;     // from the last sample to the next
    std::uint64_t weight_ = 1;  // the last sample stands for so many commands
    std::uint64_t commands_ = 0;
    std::uint64_t messages_ = 0;
    MonoMs begun_at_;
    Random random_{1};
    std::vector<Tally> tallies_;
    std::vector<PrefixLoad> found_;
};

}  // namespace causeway::node
