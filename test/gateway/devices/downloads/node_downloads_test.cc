#include "gateway/devices/downloads/node_downloads.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace causeway::downloads {
namespace {

using Outcome = BlockCache::Outcome;
using files::kBlockBytes;
using ::testing::ElementsAre;

class CachedFile : public ::testing::Test {
protected:
    // What a waiter gets later is noted as the first byte of its piece, or as '!'.
    Outcome find(std::uint64_t offset, files::FileId file = 1) {
        return cache
            .find(file, offset,
                  [this](const files::Read<SharedBytes>& piece) {
                      taken.push_back(piece ? piece->view().front() : '!');
                  })
            .outcome;
    }
    // The pieces of every block are full of 'a', 'b', 'c' and 'd'.
    void put(std::uint32_t index) {
        std::string bytes;
        for (const char letter : {'a', 'b', 'c', 'd'}) {
            bytes.append(kPieceBytes, letter);
        }
        cache.put(1, index, std::make_shared<const std::string>(bytes));
    }
    static std::uint64_t start_of(std::uint64_t index) { return index * kBlockBytes; }

    BlockCache cache{start_of(2) + 1'000};
    std::vector<char> taken;
};

TEST_F(CachedFile, MissesShareOneReadAndEachGetsItsPiece) {
    EXPECT_EQ(find(0), Outcome::kMustRead);
    EXPECT_EQ(find(kBlockBytes - 1), Outcome::kWaits);
    EXPECT_EQ(find(0, 2), Outcome::kMustRead);
    put(0);
    EXPECT_THAT(taken, ElementsAre('a', 'd'));
    EXPECT_EQ(cache.find(1, kPieceBytes + 5, nullptr).piece.view(), std::string(kPieceBytes, 'b'));
}

TEST_F(CachedFile, AFailedReadIsPassedOnAndTriedAgain) {
    find(0);
    find(1);
    cache.put(1, 0, tl::unexpected(files::ReadError::kUnavailable));
    EXPECT_THAT(taken, ElementsAre('!', '!'));
    EXPECT_EQ(find(0), Outcome::kMustRead);
}

TEST_F(CachedFile, TheBlockThatWasUsedLongestAgoIsEvicted) {
    for (const std::uint32_t index : {0U, 1U, 0U, 2U}) {
        if (find(start_of(index)) == Outcome::kMustRead) {
            put(index);
        }
    }
    EXPECT_EQ(find(start_of(0)), Outcome::kFound);
    EXPECT_EQ(find(start_of(1)), Outcome::kMustRead);
    EXPECT_EQ(find(start_of(2)), Outcome::kFound);
}

TEST_F(CachedFile, ReadsInFlightAreBounded) {
    for (std::uint64_t index = 0; index < BlockCache::kReadsMax; ++index) {
        ASSERT_EQ(find(start_of(index)), Outcome::kMustRead);
    }
    EXPECT_EQ(find(start_of(99)), Outcome::kBusy);
    EXPECT_EQ(find(start_of(3)), Outcome::kWaits);
    put(0);
    EXPECT_EQ(find(start_of(99)), Outcome::kMustRead);
}

TEST(Pacer, KeepsToItsRateAndSavesUpOnlyABurst) {
    Pacer pacer(1'000'000);
    EXPECT_EQ(pacer.pay(50'000, 5'000), 5'050 - Pacer::kBurstMs);
    EXPECT_EQ(pacer.pay(50'000, 5'000), 5'100 - Pacer::kBurstMs);
    EXPECT_EQ(pacer.pay(50'000, 9'000), 9'050 - Pacer::kBurstMs);
    EXPECT_EQ(Pacer(0).pay(50'000, 9'000), 0U);
}

TEST(Pacer, HalvesItsRateForAWhileWhenATimerIsLate) {
    Pacer pacer(1'000'000);
    const auto ms_for_50_kb = [&pacer](MonoMs now) {
        return pacer.pay(50'000, now) + Pacer::kBurstMs - now;
    };
    pacer.on_timer(5'001 - Pacer::kLateMs, 5'000);
    EXPECT_EQ(ms_for_50_kb(5'000), 50U);
    pacer.on_timer(6'000 - Pacer::kLateMs, 6'000);
    EXPECT_EQ(ms_for_50_kb(6'000), 100U);
    EXPECT_EQ(ms_for_50_kb(6'000 + Pacer::kYieldMs), 50U);
}

}  // namespace
}  // namespace causeway::downloads
