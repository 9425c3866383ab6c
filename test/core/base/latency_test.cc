#include "core/base/latency.h"

#include <gtest/gtest.h>

namespace causeway {
namespace {

TEST(LatencyCounts, ABoundBelongsToItsBucket) {
    LatencyCounts one;
    for (const std::uint64_t took_us : {0U, 50U, 51U, 10'000'000U, 10'000'001U}) {
        one.add(took_us);
    }
    LatencyCounts two = one;
    two.add(one);
    EXPECT_EQ(two.counts,
              (decltype(two.counts){4, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 2}));
    EXPECT_EQ(two.sum_us, 2 * 20'000'102U);
}

}  // namespace
}  // namespace causeway
