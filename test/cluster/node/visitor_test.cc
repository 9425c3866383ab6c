#include "cluster/node/visitor.h"

#include <gtest/gtest.h>

namespace causeway::node {
namespace {

using namespace std::chrono_literals;

TEST(Visitor, RestsOnlyAfterALongVisitAndFourTimesAsLong) {
    Visitor visitor;
    const Visitor::Clock::time_point start(1h);
    visitor.note(start, start + Visitor::kLong);
    EXPECT_FALSE(visitor.rests(start + Visitor::kLong));
    visitor.note(start, start + 10ms);
    EXPECT_TRUE(visitor.rests(start + 49ms));
    EXPECT_FALSE(visitor.rests(start + 50ms));
}

TEST(Visitor, MakesNoVisitWhileItRests) {
    Visitor visitor;
    EXPECT_TRUE(visitor.attempt([] { return true; }));
    visitor.note(Visitor::Clock::now(), Visitor::Clock::now() + 1h);
    EXPECT_FALSE(visitor.attempt([] { return true; }));
}

}  // namespace
}  // namespace causeway::node
