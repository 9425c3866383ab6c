// What is parked, what goes when parking is full, and when deliveries give way.
#include "core/queue/parking.h"

#include <string>

#include "core/queue/command.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace {

class ParkingTest : public StateTest {
protected:
    void limit(std::uint64_t parked_bytes_max, std::uint64_t outbox_messages_max = 1'000) {
        StateLimits limits = rig.machine().limits();
        limits.level = kLevel;
        limits.parked_bytes_max = parked_bytes_max;
        limits.outbox.messages_max = outbox_messages_max;
        rig.limits(limits);
    }
    ResultCode route(const std::vector<RouteOutput>& routes, std::string_view payload = "x") {
        std::string outputs;
        for (const RouteOutput& one : routes) {
            append_route_output(one, outputs);
        }
        return rig.publish(0, Publish{.topic = "t", .outputs = outputs}, payload);
    }
    ResultCode owe(std::uint32_t gives_way_after_s) {
        return route({{.kind = RouteKind::kSink,
                       .target = "db",
                       .body = "row",
                       .delay_s = gives_way_after_s}});
    }
    static RouteOutput failure(std::string_view rule, std::uint32_t republish = 0) {
        return {.kind = RouteKind::kParked,
                .target = rule,
                .key = "why",
                .delay_s = republish,
                .tags = "\x81o"};
    }
    std::uint64_t held(std::string_view queue) {
        for (const QueueStatus& one : rig.statistics().queues) {
            if (one.name == queue) {
                return one.messages;
            }
        }
        return 0;
    }
    std::uint64_t owed() { return rig.statistics().outboxes.at(0).messages; }
    void redrive(std::string_view queue) {
        std::string command;
        mq::encode(CommandHeader{}, {queue, mq::StartJob{{.id = ++jobs_}}}, command);
        rig.entry({command});
    }

private:
    std::uint64_t jobs_ = 0;
};
CAUSEWAY_STATE_TESTS_OF(Parked, ParkingTest);

TEST_P(Parked, TheLargestQueueLosesItsOldest) {
    limit(20'000);
    route({failure("small")}, "rare");
    for (int n = 0; n < 100; ++n) {
        ASSERT_EQ(route({failure("large")}, std::to_string(n)), ResultCode::kOk);
        EXPECT_LE(rig.machine().disk_use().parked, 20'000U);
    }
    EXPECT_EQ(held("parked.rule.small"), 1U);
    const std::uint64_t lost = rig.statistics().losses.count(Loss::kParkingFull);
    EXPECT_GT(lost, 0U);
    EXPECT_EQ(lost + held("parked.rule.large"), 100U);
    redrive("parked.rule.large");
    EXPECT_EQ(payload_of(rig.out().self_items.at(0).body), std::to_string(lost));
}

TEST_P(Parked, AQueueOfAUserWithSuchANameIsLeftAlone) {
    limit(1'000);
    route({{.kind = RouteKind::kQueue,
            .target = "parked.rule.cars",
            .body = std::string(9'000, '\0')}});
    route({failure("r")});
    EXPECT_EQ(held("parked.rule.cars") + held("parked.rule.r"), 2U);
}

TEST_P(Parked, ARedriveGivesEachRuleTheMessageThatItFailedOn) {
    limit(1U << 20U);
    const std::string large(5'000, 'l');
    std::string republished;
    append_body({}, "second", republished);
    route({{.kind = RouteKind::kRepublish, .target = "u", .body = republished},
           failure("a"),
           failure("b"),
           failure("c", 1)},
          large);
    for (const auto& [queue, topic, payload] :
         {std::tuple("parked.rule.a", "t", large), std::tuple("parked.rule.b", "t", large),
          std::tuple("parked.rule.c", "u", std::string("second"))}) {
        redrive(queue);
        const SelfItem item = rig.out().self_items.at(0);
        EXPECT_EQ(std::tuple(item.topic, payload_of(item.body), item.event),
                  std::tuple(topic, payload, "\x81o"));
        EXPECT_EQ(held(queue), 0U);
        std::string again;
        append_route_output(failure("next"), again);
        rig.run(0, SelfPublish{item.n, again});
    }
    EXPECT_EQ(held("parked.rule.next"), 3U);
}

TEST_P(Parked, ARedriveWaitsWhileATargetOfItsRuleIsFull) {
    limit(1U << 20U, 1);
    route({failure("a"), failure("b")});
    redrive("parked.rule.a");
    std::string outputs;
    append_route_output({.kind = RouteKind::kSink, .target = "db", .body = "row"}, outputs);
    rig.run(0, SelfPublish{rig.out().self_items.at(0).n, outputs});
    redrive("parked.rule.b");
    rig.pass_s(10);
    EXPECT_EQ(held("parked.rule.b"), 1U);
    rig.run(0, OutboxDone{"db", 1, true, {}, {}});
    rig.pass_s(10);
    EXPECT_EQ(held("parked.rule.b"), 0U);
}

TEST_P(Parked, OnlyOldDeliveriesOfAFullOutboxGiveWay) {
    limit(1U << 20U, 32);
    for (int n = 0; n < 16; ++n) {
        owe(100);
    }
    rig.pass_s(1'000);
    EXPECT_EQ(owed(), 16U);
    int taken = 0;
    while (owe(100) == ResultCode::kOk) {
        ++taken;
    }
    EXPECT_EQ(std::tuple(taken, owed(), held("parked.sink.db")), std::tuple(32, 32U, 16U));
    rig.pass_s(101);
    EXPECT_EQ(owe(100), ResultCode::kOk);
    EXPECT_TRUE(rig.statistics().losses.empty());
}

TEST_P(Parked, AnOutboxThatWasFullBeforeTheUpgradeLearnsItsAge) {
    limit(1U << 20U, 4);
    while (owe(0) == ResultCode::kOk) {
    }
    rig.pass_s(1'000);
    EXPECT_EQ(owe(100), ResultCode::kQuotaExceeded);
    EXPECT_EQ(owe(100), ResultCode::kOk);
}

TEST_P(Parked, NothingIsWithDroppingChosen) {
    limit(kNoParking);
    owe(0);
    rig.run(0, OutboxDone{"db", 1, false, "refused", {}, 0, OutboxDone::Fate::kParked});
    EXPECT_EQ(held("parked.sink.db"), 0U);
    EXPECT_EQ(rig.statistics().losses.count(Loss::kSinkGaveUp), 1U);
}

TEST(ParkingQueue, TheLongestIdsHaveNamesOfTheirOwn) {
    const std::string id(127, 'x');
    EXPECT_TRUE(is_queue_name(parking_queue("rule", id + "a")));
    EXPECT_NE(parking_queue("rule", id + "a"), parking_queue("rule", id + "b"));
}

}  // namespace
}  // namespace causeway::state
