// What a set's state machine does for alarms: the survey of queues, and announcements.
#include <gtest/gtest.h>

#include "core/message/body.h"
#include "core/state/table/queue_survey.h"
#include "test/core/state/queue/queue_app.h"

namespace causeway::state {
namespace {

class AlarmState : public testing::Test {
protected:
    // Returns the number of slices.
    int go_through(AlarmSurvey& survey) {
        survey.queue_thresholds = {60'000, 80, 1};
        survey.now = rig.now();
        int slices = 0;
        do {
            rig.machine().survey_queues(survey);
            ++slices;
        } while (!survey.queue_cursor.empty());
        return slices;
    }

    Rig rig{Rig::Mode::kRestarting};
};

TEST_F(AlarmState, TheSurveyFindsOldAndFullQueuesAndDeadLetters) {
    rig.rise();
    mq::Settings settings;
    settings.messages_max = 5;
    settings.dead_letter = "dead";
    QueueApp small(rig, "small");
    small.define(settings);
    QueueApp(rig, "old").send("a");
    mq::Message tomorrow;
    tomorrow.delay_s = 86'400;
    QueueApp(rig, "delayed").send(tomorrow);
    QueueApp(rig, "old").send(tomorrow);
    rig.pass_s(100);
    for (const char* name : {"small", "dead", "of-sink", "delayed", "watched", "well"}) {
        QueueApp(rig, name).send("a b c d");
    }
    rig.pass_s(1);
    AlarmSurvey survey;
    survey.sink_dead_letter_queues = {"", "of-sink", "absent"};
    survey.figures_by_reported_queue.try_emplace("watched");
    go_through(survey);
    EXPECT_EQ(survey.figures_by_reported_queue.size(), 5U);
    EXPECT_EQ(survey.figures_by_reported_queue["old"].age_ms, 101'000U);
    EXPECT_EQ(survey.figures_by_reported_queue["small"].full_percent, 80U);
    EXPECT_EQ(survey.figures_by_reported_queue["dead"].dead_letters, 4U);
    EXPECT_EQ(survey.figures_by_reported_queue["of-sink"].dead_letters, 4U);
    EXPECT_EQ(survey.figures_by_reported_queue["watched"].age_ms, 1'000U);
}

TEST_F(AlarmState, ManyQueuesAreSurveyedInSlicesWithoutReadingMessages) {
    rig.rise();
    std::vector<std::string> commands;
    for (int i = 1'000; i < 2'000; ++i) {
        const std::string name = std::to_string(i);
        commands.push_back(rig.numbered(0, mq::Command{name, mq::Send{QueueApp::words("a")}}));
    }
    rig.entry(commands);
    rig.pass_ms(60'000);
    rig.written();
    rig.read_bytes();
    AlarmSurvey survey;
    survey.figures_by_reported_queue.try_emplace("1999");
    EXPECT_GT(go_through(survey), 3);
    EXPECT_EQ(survey.scanned_queue_count, 1'000U);
    EXPECT_EQ(survey.figures_by_reported_queue.size(), AlarmSurvey::kReportedPerFigureMax + 1);
    EXPECT_EQ(survey.figures_by_reported_queue["1999"].age_ms, 60'000U);
    EXPECT_EQ(rig.written() + rig.read_bytes(), 0U);
}

TEST_F(AlarmState, ANumberIsAnnouncedOnce) {
    const std::string body = make_body({}, "x");
    const auto announce = [&](std::uint64_t number) {
        return rig.run(0, Announce{number, true, "$SYS/alarms/clocks", body}).code;
    };
    StateLimits limits;
    limits.level = kLevel;
    limits.events = mask_of(EventKind::kAlarmCleared);
    rig.limits(limits);
    const StreamId stream = rig.hello(1);
    rig.subscribe(stream, rig.open(stream, "app", 1), "$SYS/alarms/#", 1);
    EXPECT_EQ(announce(7), ResultCode::kOk);
    EXPECT_EQ(rig.delivered(stream), std::vector<std::string>{"1 n1 q1 $SYS/alarms/clocks=x"});
    EXPECT_EQ(rig.out().self_items.at(0).body, body);
    EXPECT_EQ(announce(7), ResultCode::kStale);
    EXPECT_EQ(announce(6), ResultCode::kStale);
    EXPECT_EQ(rig.counters().self_made, 1U);
    EXPECT_EQ(announce(8), ResultCode::kOk);
}

}  // namespace
}  // namespace causeway::state
