// Who waits for whom at the workers.
#include "gateway/access/identity/slow_workers.h"

#include <future>
#include <string>

#include <gtest/gtest.h>

namespace causeway::identity {
namespace {

TEST(SlowWorkers, AnAddressHasHalfOfTheQueueAndWaitsForItself) {
    io::Loop loop;
    std::promise<void> begun;
    std::promise<void> go_on;
    std::string order;
    std::size_t done = 0;
    SlowWorkers workers(1, 4);
    const auto submit = [&](const std::string& address) {
        return workers.submit(
            address, [&order, address] { order += address; }, loop, [&done] { ++done; });
    };
    const auto hold = [&] {
        begun.set_value();
        go_on.get_future().wait();
    };
    ASSERT_TRUE(workers.submit("x", hold, loop, [] {}));
    begun.get_future().wait();
    EXPECT_TRUE(submit("a"));
    EXPECT_TRUE(submit("a"));
    EXPECT_FALSE(submit("a"));
    EXPECT_TRUE(submit("b"));
    EXPECT_TRUE(submit("c"));
    EXPECT_FALSE(submit("d")) << "the queue is full";
    go_on.set_value();
    while (done != 4) {
        loop.turn();
    }
    EXPECT_EQ(order, "abca");
}

}  // namespace
}  // namespace causeway::identity
