// What matching a topic costs, in ns a match and bytes a filter. `match` has filters of the form
// "plant/devN/down", one in a hundred with a wildcard, and 4,096 topics that meet one each.
// `match_in_fleet` has 10,000,000 filters, needs 3 GiB, and finds next to nothing in the caches.
// Build with the bench preset, run by hand.
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <benchmark/benchmark.h>

#include "core/base/check.h"
#include "core/base/random.h"
#include "core/message/trie.h"

namespace causeway {
namespace {

// As many bytes as the state machine keeps for a subscription.
struct Target {
    void* session = nullptr;
    std::uint32_t identifier = 0;
    std::uint32_t options = 0;
};

std::string filter_of(std::uint64_t number) {
    const std::string device = "plant/dev" + std::to_string(number);
    return number % 100 == 0 ? device + "/+" : device + "/down";
}

const TopicTrie<Target>& trie_of(std::uint64_t filters) {
    static TopicTrie<Target> trie;  // grows from one size to the next
    for (std::uint64_t number = trie.size(); number < filters; ++number) {
        trie.insert(filter_of(number), Target{});
    }
    return trie;
}

void match(benchmark::State& state) {
    const auto filters = static_cast<std::uint64_t>(state.range(0));
    const TopicTrie<Target>& trie = trie_of(filters);
    std::vector<std::string> topics;
    std::uint64_t number = 1;
    for (int i = 0; i < 4096; ++i) {  // by chance: neighbours would lie in the cache
        number = number * 6364136223846793005U + 1442695040888963407U;
        topics.push_back("plant/dev" + std::to_string((number >> 33) % filters) + "/down");
    }
    std::size_t at = 0;
    std::uint64_t matched = 0;
    for (auto _ : state) {
        trie.match(topics[at++ % topics.size()], [&](const Target&) { ++matched; });
    }
    benchmark::DoNotOptimize(matched);
    if (matched != static_cast<std::uint64_t>(state.iterations())) {
        state.SkipWithError("each topic meets one filter");
    }
    state.counters["bytes_per_filter"] =
        static_cast<double>(trie.memory_bytes()) / static_cast<double>(filters);
}
BENCHMARK(match)->Arg(1'000)->Arg(100'000)->Arg(1'000'000);

// 9,900,000 devices of 100 products have subscribed to PRODUCT/DEVICE/cmd/set, and apps to 100,000
// filters with wildcards:
//
//   PRODUCT/DEVICE/#     for 50,000 devices
//   +/DEVICE/cmd/+       for 49,000 other devices
//   PRODUCT/+/cmd/VERB   ten verbs for each product; for every tenth product one of them is "set"
//
// So each match of a device's topic goes down three branches, and 11 % meet a wildcard's filter.
class Fleet {
public:
    static constexpr std::size_t kTopics = 2'000'000;

    explicit Fleet(std::size_t id_size) : id_size_(id_size) {
        for (std::uint32_t device = 0; device < kDevices; ++device) {
            subscribe(topic_of(device), device);
        }
        for (std::uint32_t device = 0; device < kDevices; device += kWatchedEvery) {
            subscribe(device / kWatchedEvery < kWatchedWhole
                          ? product_name(product_of(device)) + "/" + id_of(device) + "/#"
                          : "+/" + id_of(device) + "/cmd/+",
                      kDevices + device);
        }
        for (std::uint32_t product = 0; product < kProducts; ++product) {
            for (std::uint32_t verb = 0; verb < 10; ++verb) {
                const bool set = verb == 5 && product % 10 == 0;
                subscribe(product_name(product) + "/+/cmd/" +
                              (set ? "set" : "verb" + std::to_string(verb)),
                          2 * kDevices + 10 * product + verb);
            }
        }
        CW_CHECK(trie_.size() == 10'000'000);
        draw_topics();
    }

    [[nodiscard]] std::size_t id_size() const { return id_size_; }
    [[nodiscard]] const TopicTrie<Target>& trie() const { return trie_; }
    [[nodiscard]] std::string_view topic(std::size_t index) const {
        const std::size_t size = topics_.size() / kTopics;
        return std::string_view(topics_).substr(index * size, size);
    }
    // The sum of the identifiers of the subscriptions that this topic must meet.
    [[nodiscard]] std::uint32_t expected(std::size_t index) const { return expected_[index]; }

private:
    static constexpr std::uint32_t kDevices = 9'900'000;
    static constexpr std::uint32_t kProducts = 100;
    static constexpr std::uint32_t kWatchedEvery = 100;
    static constexpr std::uint32_t kWatchedWhole = 50'000;

    static std::uint32_t product_of(std::uint32_t device) {
        return static_cast<std::uint32_t>(Random(device).below(kProducts));
    }
    static std::string product_name(std::uint32_t product) {
        return "meter-" + std::to_string(100 + product);
    }
    // Hexadecimal digits. The first eight differ between any two devices.
    [[nodiscard]] std::string id_of(std::uint32_t device) const {
        const std::uint32_t scattered = device * 2'654'435'761U;
        std::string id(id_size_, '0');
        for (std::size_t at = 0; at < id.size(); ++at) {
            id[at] = "0123456789abcdef"[(scattered >> (at % 8 * 4)) % 16];
        }
        return id;
    }
    [[nodiscard]] std::string topic_of(std::uint32_t device) const {
        return product_name(product_of(device)) + "/" + id_of(device) + "/cmd/set";
    }
    static std::uint32_t identifier_of(std::uint32_t number) { return number + 1; }
    void subscribe(std::string_view filter, std::uint32_t number) {
        trie_.insert(filter, Target{nullptr, identifier_of(number), 0});
    }
    // The topics lie one behind the other, because a hub has just read the one that it matches.
    void draw_topics() {
        Random random(1);
        for (std::size_t i = 0; i < kTopics; ++i) {
            const auto device = static_cast<std::uint32_t>(random.below(kDevices));
            const std::uint32_t product = product_of(device);
            topics_ += topic_of(device);
            expected_.push_back(
                identifier_of(device) +
                (device % kWatchedEvery == 0 ? identifier_of(kDevices + device) : 0) +
                (product % 10 == 0 ? identifier_of(2 * kDevices + 10 * product + 5) : 0));
        }
    }

    std::size_t id_size_;
    TopicTrie<Target> trie_;
    std::string topics_;
    std::vector<std::uint32_t> expected_;
};

const Fleet& fleet_of(std::size_t id_size) {
    static std::unique_ptr<Fleet> fleet;
    if (!fleet || fleet->id_size() != id_size) {
        fleet.reset();
        fleet = std::make_unique<Fleet>(id_size);
    }
    return *fleet;
}

void match_in_fleet(benchmark::State& state) {
    const Fleet& fleet = fleet_of(static_cast<std::size_t>(state.range(0)));
    std::size_t index = 0;
    std::uint64_t matched = 0;
    for (auto _ : state) {
        std::uint32_t sum = 0;
        fleet.trie().match(fleet.topic(index), [&](const Target& target) {
            sum += target.identifier;
            ++matched;
        });
        CW_CHECK(sum == fleet.expected(index), "a topic has met other filters than it must");
        // Always one step. As it depends on the result, the processor cannot begin the next match
        // while this one waits for memory, which it could not in a hub either.
        std::uint32_t opaque = sum;
        benchmark::DoNotOptimize(opaque);
        index += 1 + opaque - sum;
    }
    state.counters["filters_met"] =
        static_cast<double>(matched) / static_cast<double>(state.iterations());
    state.counters["bytes_per_filter"] =
        static_cast<double>(fleet.trie().memory_bytes()) / static_cast<double>(fleet.trie().size());
}
// A device's id is as long as a MAC address, which fits into a node, or as a UUID, which does not.
BENCHMARK(match_in_fleet)
    ->ArgName("id_size")
    ->Arg(12)
    ->Arg(36)
    ->Iterations(Fleet::kTopics)
    ->Repetitions(5);

void insert_and_erase(benchmark::State& state) {
    TopicTrie<Target> trie;
    for (std::uint64_t number = 0; number < 100'000; ++number) {
        trie.insert(filter_of(number), Target{});
    }
    const std::string filter = filter_of(100'001);
    for (auto _ : state) {
        trie.insert(filter, Target{});
        trie.erase(filter, [](const Target&) { return true; });
    }
}
BENCHMARK(insert_and_erase);

}  // namespace
}  // namespace causeway

BENCHMARK_MAIN();
