#include "rules/runner/sink_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "test/core/io/support.h"

namespace causeway::rules {
namespace {

EndDelivery refused(std::string reason, std::string dead_letter = {}) {
    return {1, false, std::move(reason), std::move(dead_letter), "http://h/in said \"no\""};
}

struct SinkLogTest : testing::Test {
    SinkLog make(std::uint64_t every_ms) {
        return SinkLog(loop, [this](std::string_view line) { lines.emplace_back(line); }, every_ms);
    }
    io::Loop loop;
    std::vector<std::string> lines;
};

constexpr std::uint64_t kNeverMs = 3'600'000;

TEST_F(SinkLogTest, TheFirstIsSaidAtOnceOfEachSink) {
    SinkLog log = make(kNeverMs);
    log.gave_up("ops", refused("http 401"));
    log.gave_up("ops", refused("http 404"));
    log.gave_up("store", refused("too old", "undelivered"));
    EXPECT_EQ(lines,
              (std::vector<std::string>{
                  "sink ops: gave up a delivery: http 401; http://h/in said \"no\"; lost, because "
                  "the sink has no \"dead_letter\" queue",
                  "sink store: gave up a delivery: too old; http://h/in said \"no\"; now in the "
                  "queue undelivered"}));
}

TEST_F(SinkLogTest, TheOthersAreCounted) {
    SinkLog log = make(1);
    for (int i = 0; i < 5; ++i) {
        log.gave_up("ops", refused("http " + std::to_string(400 + i), "q"));
    }
    EXPECT_TRUE(io::run_until(loop, [&] { return lines.size() == 2; }));
    EXPECT_EQ(
        lines[1],
        "sink ops: gave up 4 more deliveries, the last: http 404; http://h/in said \"no\"; now in "
        "the queue q");
}

TEST_F(SinkLogTest, AFailureIsSaidOnceAndThatItIsOver) {
    SinkLog log = make(kNeverMs);
    const DeliveryOutcome outcome{OutcomeKind::kRetry, 0, "connect: no", "http://h/in"};
    log.works("ops");
    log.fails("ops", outcome);
    log.fails("ops", outcome);
    log.works("store");
    log.works("ops");
    log.works("ops");
    log.fails("ops", outcome);
    log.works("ops");
    EXPECT_EQ(lines,
              (std::vector<std::string>{
                  "sink ops: nothing gets through, deliveries wait: connect: no; http://h/in",
                  "sink ops: works again"}))
        << "and no more within the hour";
    log.changed("ops");
    log.fails("ops", outcome);
    log.fails("ops", outcome);
    EXPECT_EQ(lines.size(), 3U) << "who has changed the sink wants to know what came of it";
}

}  // namespace
}  // namespace causeway::rules
