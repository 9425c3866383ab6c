#include "core/io/scheduling.h"

#include <sched.h>

#include <future>

#include <gtest/gtest.h>

namespace causeway::io {
namespace {

TEST(LoadGauge, IsBusyFromTenThousandASecondAndForASecondAfter) {
    LoadGauge gauge;
    EXPECT_FALSE(gauge.is_busy(0, 5'000));
    EXPECT_FALSE(gauge.is_busy(499, 5'010)) << "too short to tell";
    EXPECT_FALSE(gauge.is_busy(499, 5'050));
    EXPECT_TRUE(gauge.is_busy(999, 5'100));
    EXPECT_TRUE(gauge.is_busy(999, 6'099));
    EXPECT_FALSE(gauge.is_busy(999, 6'100));
}

bool set_policy(int policy) {
    const sched_param no_priority{};
    return ::sched_setscheduler(0, policy, &no_priority) == 0;
}

class Policy : public testing::Test {
protected:
    void SetUp() override {
        if (!set_policy(SCHED_BATCH) || !set_policy(SCHED_OTHER)) {
            GTEST_SKIP() << "this process may not change its policy";
        }
    }
};

TEST_F(Policy, OfEveryThreadFollowsTheLoad) {
    Scheduling scheduling;
    std::promise<void> changed;
    auto other = std::async(std::launch::async, [&] {
        changed.get_future().wait();
        return ::sched_getscheduler(0);
    });
    scheduling.set_busy(true);
    changed.set_value();
    EXPECT_EQ(other.get(), SCHED_BATCH);
    EXPECT_EQ(::sched_getscheduler(0), SCHED_BATCH);
    scheduling.set_busy(false);
    EXPECT_EQ(::sched_getscheduler(0), SCHED_OTHER);
}

TEST_F(Policy, ThatAnOperatorHasChosenStays) {
    ASSERT_TRUE(set_policy(SCHED_BATCH));
    Scheduling scheduling;
    scheduling.set_busy(true);
    scheduling.set_busy(false);
    EXPECT_EQ(::sched_getscheduler(0), SCHED_BATCH);
    EXPECT_TRUE(set_policy(SCHED_OTHER));
}

}  // namespace
}  // namespace causeway::io
