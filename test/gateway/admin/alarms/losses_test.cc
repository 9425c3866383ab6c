// How a set records losses, and what its survey says before them.
#include "core/message/losses.h"

#include <gtest/gtest.h>

#include "core/message/session_admin.h"
#include "core/state/table/queue_survey.h"
#include "test/core/state/sets.h"

namespace causeway::state::losses_test {
namespace {

TEST(LossRecord, IsBoundedAndCountsAll) {
    Losses losses;
    losses.add(Loss::kWayFull, "2", 0, 1, 1);
    EXPECT_TRUE(losses.empty());
    for (std::size_t i = 0; i < 1'000; ++i) {
        losses.add(static_cast<Loss>(i % kLossCauses), std::to_string(i) + std::string(500, 'x'), 2,
                   i, i);
    }
    Losses sum = losses;
    sum.add(losses);
    EXPECT_EQ(sum.rows.size(), Losses::kNamedMax + kLossCauses);
    EXPECT_EQ(sum.count(), 4'000U);
    EXPECT_EQ(sum.largest().whose.size(), Losses::kWhoseBytesMax);
}

// The app is at home in set 1, and away. Each set restarts after every entry.
class SetLosses : public testing::Test {
protected:
    void begin() {
        limits.level = kLevel;
        sets.limits(limits);
        const std::uint64_t epoch = sets.open(app, 1);
        sets.subscribe(app, epoch, "#");
        sets.pump();
        rig.close(sets.stream(1), epoch);
    }
    void publish(std::uint32_t set, int count, std::size_t bytes = 1) {
        for (int i = 0; i < count; ++i) {
            sets.rig(set).publish(sets.key_in(set), std::string(bytes, 'x'));
        }
    }
    ResultCode clear(std::uint64_t count) {
        return rig
            .run(0, session_admin::Command{.action = session_admin::Command::Action::kClearLosses,
                                           .upto = count})
            .code;
    }
    AlarmSurvey survey(std::uint32_t set) {
        AlarmSurvey found;
        found.current_set = set;
        found.inbox_threshold_percent = 50;
        do {
            sets.rig(set).machine().survey_queues(found);
        } while (!found.is_current_set_surveyed());
        return found;
    }

    Sets sets{2, Rig::Mode::kRestarting};
    Rig& rig = sets.rig(1);
    std::string app = sets.key_in(1);
    StateLimits limits;
};

TEST_F(SetLosses, StayWithTheParentUntilAllThatWereSeenAreCleared) {
    limits.inbox.messages_max = 2;
    begin();
    const SetMs first = rig.now();
    publish(1, 3);
    sets.pass_ms(500);
    publish(1, 2);
    const Losses lost{{{Loss::kInboxFull, app, 3, first, first + 500}}};
    EXPECT_EQ(survey(1).sets[1].losses, lost);
    EXPECT_TRUE(sets.rig(sets.split(1)).statistics().losses.empty());
    EXPECT_EQ(clear(2), ResultCode::kStale);
    EXPECT_EQ(rig.statistics().losses, lost);
    EXPECT_EQ(clear(3), ResultCode::kOk);
    EXPECT_TRUE(rig.statistics().losses.empty());
}

TEST_F(SetLosses, TheSurveyWarnsAtHalfOfAShare) {
    limits.all_inboxes_bytes_max = 10U << 20;
    limits.peer.bytes_max = 2U << 20;
    begin();
    publish(1, 4, 1U << 20);
    EXPECT_TRUE(survey(1).inboxes_full_percent.empty());
    publish(1, 1, 1U << 20);
    EXPECT_EQ(survey(1).inboxes_full_percent[app], 50U);
    publish(2, 2, 512U << 10);
    EXPECT_EQ(survey(2).sets[2].peer_channels_full_percent, 50U);
    EXPECT_EQ(survey(2).sets[2].peer_channels[1].items, 2U);
}

TEST(InboxSurvey, FindsTheFullestAmongManyInSlices) {
    Rig rig(Rig::Mode::kLive);
    StateLimits limits;
    limits.level = kLevel;
    limits.inbox.messages_max = 2;
    rig.limits(limits);
    const StreamId stream = rig.hello(1);
    const std::uint64_t first = rig.open(stream, "z", 1);
    rig.subscribe(stream, first, "#", 1);
    rig.close(stream, first);
    rig.publish("t", "only for z");
    std::vector<std::string> commands;
    for (std::uint64_t epoch = first + 1; epoch < first + 4'200; ++epoch) {
        const std::string client = std::to_string(epoch);
        Open open;
        open.client_id = client;
        open.nonce = epoch;
        open.session_expiry_interval_s = 3'600;
        Subscribe subscribe;
        subscribe.epoch = epoch;
        subscribe.filters.emplace_back().filter = "t";
        subscribe.filters.back().qos = 1;
        commands.push_back(rig.numbered(stream, open));
        commands.push_back(rig.numbered(stream, subscribe));
        commands.push_back(rig.numbered(stream, Close{epoch, CloseReason::kLost, std::nullopt}));
    }
    commands.push_back(rig.publish_command("t", "for all", 1));
    rig.entry(commands);
    rig.settle();  // The members of an audience count the message once they have caught up.
    AlarmSurvey survey;
    survey.inbox_threshold_percent = 50;
    rig.machine().survey_queues(survey);
    EXPECT_FALSE(survey.is_current_set_surveyed());
    rig.machine().survey_queues(survey);
    EXPECT_TRUE(survey.is_current_set_surveyed());
    EXPECT_EQ(survey.inboxes_full_percent.size(), AlarmSurvey::kReportedPerFigureMax);
    EXPECT_EQ(survey.inboxes_full_percent["z"], 100U);
}

}  // namespace
}  // namespace causeway::state::losses_test
