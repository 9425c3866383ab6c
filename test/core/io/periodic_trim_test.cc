#include "core/io/periodic_trim.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "core/io/heap.h"

namespace causeway::io {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMiB = 1 << 20;

class FreeHeap : public ::testing::Test {
protected:
    void SetUp() override {
        if (heap_status().used_bytes == 0) {
            GTEST_SKIP() << "a sanitizer has replaced malloc";
        }
    }

    // The blocks lie in the arena of another thread.
    static std::vector<std::string> blocks_of(std::uint64_t mebibytes) {
        std::vector<std::string> blocks(16 * mebibytes);
        std::jthread([&blocks] {
            for (std::string& block : blocks) {
                block.assign(kMiB / 16, 'x');
            }
        }).join();
        return blocks;
    }
};

TEST_F(FreeHeap, GoesBackFromBelowABlockThatStays) {
    const PeriodicTrim trim(1ms);
    std::vector<std::string> blocks = blocks_of(48);
    const std::uint64_t full = heap_status().resident_bytes;
    blocks.erase(blocks.begin(), blocks.end() - 1);
    const std::uint64_t trims = heap_status().trims;
    for (int waits = 0; waits < 60'000 && heap_status().trims < trims + 2; ++waits) {
        std::this_thread::sleep_for(1ms);
    }
    EXPECT_LT(heap_status().resident_bytes, full - 32 * kMiB);
}

TEST_F(FreeHeap, GoesBackFromTheEndOfAnArenaAfterALargeBlock) {
    const PeriodicTrim trim(1h);
    // When a mapped block is freed, malloc would raise its thresholds.
    ASSERT_EQ(std::string(30 * kMiB, 'x').find('y'), std::string::npos);
    std::vector<std::string> blocks = blocks_of(48);
    const std::uint64_t full = heap_status().resident_bytes;
    blocks.clear();
    EXPECT_LT(heap_status().resident_bytes, full - 32 * kMiB);
}

}  // namespace
}  // namespace causeway::io
