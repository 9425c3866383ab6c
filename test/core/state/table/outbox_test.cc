// One command ends a range of deliveries, from level 12 on.
#include <limits>
#include <string>

#include "core/message/level.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace {

class OutboxTest : public StateTest {
protected:
    // One delivery for each letter, which is its request.
    void owe(std::string_view letters) {
        std::string outputs;
        for (std::size_t i = 0; i < letters.size(); ++i) {
            append_route_output(
                {.kind = RouteKind::kSink, .target = "db", .body = letters.substr(i, 1)}, outputs);
        }
        ASSERT_EQ(rig.publish(0, Publish{.topic = "t", .outputs = outputs}, "x"), ResultCode::kOk);
    }
    ResultCode delivered(std::uint64_t n, std::uint64_t following) {
        return rig.run(0, OutboxDone{"db", n, true, {}, {}, following}).code;
    }
    std::string owed() {
        std::string letters;
        for (const OutboxItem& item : rig.machine().read_outbox("db", 0, 1U << 20U)) {
            letters += item.request;
        }
        return letters;
    }
};
CAUSEWAY_STATE_TESTS_OF(OutboxRange, OutboxTest);

constexpr std::uint64_t kHighest = std::numeric_limits<std::uint64_t>::max();

TEST_P(OutboxRange, CountsOnlyWhatWasStillOwed) {
    rig.rise();
    owe("abcdefg");
    rig.run(0, OutboxDone{"db", 3, false, "refused", {}});
    EXPECT_EQ(delivered(4, 0), ResultCode::kOk);
    EXPECT_EQ(delivered(3, 1), ResultCode::kNotFound);
    EXPECT_EQ(delivered(2, 3), ResultCode::kOk);
    EXPECT_EQ(owed(), "afg");
    EXPECT_EQ(rig.machine().outbox_marks("db").front, 0U);
    EXPECT_EQ(delivered(0, 6), ResultCode::kOk);
    EXPECT_EQ(owed(), "g");
    EXPECT_GE(rig.machine().outbox_marks("db").front, 1U);
    EXPECT_LT(rig.machine().outbox_marks("db").front, 7U);
    EXPECT_EQ(rig.counters().sink_delivered, 5U);
    EXPECT_EQ(rig.statistics().outboxes.at(0).acknowledged, 5U);
}

TEST_P(OutboxRange, EndsAtTheTail) {
    rig.rise();
    EXPECT_EQ(delivered(1, 5), ResultCode::kNotFound);
    owe("abc");
    EXPECT_EQ(delivered(4, 5), ResultCode::kNotFound);
    EXPECT_EQ(delivered(kHighest, 3), ResultCode::kNotFound) << "it does not wrap around";
    EXPECT_EQ(delivered(1, kHighest), ResultCode::kOk);
    EXPECT_EQ(rig.statistics().outboxes.at(0).bytes, 0U);
    owe("d");
    EXPECT_EQ(owed(), "d");
}

TEST_P(OutboxRange, IsBounded) {
    rig.rise();
    owe(std::string(1'024, 'a') + "bc");
    EXPECT_EQ(delivered(1, kHighest), ResultCode::kOk);
    EXPECT_EQ(owed(), "bc");
}

// From 16,384 deliveries on, the front is dropped as a range of rows.
TEST_P(OutboxRange, CountsTheFrontOfABacklogOnce) {
    rig.rise();
    for (int i = 0; i < 17; ++i) {
        owe(std::string(1'000, 'a'));
    }
    const std::uint64_t each = rig.statistics().outboxes.at(0).bytes / 17'000;
    ASSERT_GT(rig.machine().read_outbox("db", 0, 2'000).size(), 50U) << "some sizes are known";
    EXPECT_EQ(delivered(1, 0), ResultCode::kOk);
    EXPECT_EQ(delivered(50, 0), ResultCode::kOk);
    EXPECT_EQ(delivered(201, 99), ResultCode::kOk) << "it is not at the front";
    EXPECT_EQ(delivered(1, 99), ResultCode::kOk);
    EXPECT_EQ(delivered(1, 99), ResultCode::kNotFound);
    EXPECT_EQ(delivered(70, 0), ResultCode::kNotFound);
    EXPECT_EQ(delivered(91, 309), ResultCode::kOk);
    EXPECT_EQ(rig.machine().read_outbox("db", 0, 1).at(0).n, 401U);
    EXPECT_EQ(rig.machine().outbox_marks("db").front, 400U);
    const QueueStatus left = rig.statistics().outboxes.at(0);
    EXPECT_EQ(std::tuple(left.messages, left.bytes, left.acknowledged),
              std::tuple(16'600U, 16'600 * each, 400U));
}

TEST_P(OutboxRange, GivesUpOnlyTheFirst) {
    rig.rise();
    owe("abc");
    rig.run(0, OutboxDone{"db", 1, false, "refused", {}, 2});
    EXPECT_EQ(owed(), "bc");
}

TEST_P(OutboxRange, IsOneDeliveryBelowItsLevel) {
    rig.limits({.level = 5});
    owe("abc");
    EXPECT_EQ(delivered(1, 2), ResultCode::kOk);
    EXPECT_EQ(owed(), "bc");
}

}  // namespace
}  // namespace causeway::state
