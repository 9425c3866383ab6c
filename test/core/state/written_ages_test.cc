// Nothing ends by an age that nobody wrote, and abandoned sessions give way when room is short.
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/message/usage.h"
#include "core/state/table/queue_survey.h"
#include "test/core/state/queue/queue_app.h"

namespace causeway::state {
namespace {

constexpr std::uint32_t kDayS = 86'400;
constexpr std::uint32_t kWeekS = 7 * kDayS;
constexpr QueueDeclare::LeftOut kAllLeftOut{true, true, true, true, true, true};
using Names = std::vector<std::string>;

class WrittenAges : public StateTest {
protected:
    WrittenAges() {
        limits.level = kLevel;
        limits.session_expiry_max_s = kNeverExpires;
    }
    ResultCode open(const std::string& client, const Opener& opener = {},
                    std::uint32_t expiry_s = kNeverExpires) {
        Open command;
        command.client_id = client;
        command.nonce = ++nonce;
        command.session_expiry_interval_s = expiry_s;
        command.opener = opener;
        const CommandResult result = rig.run(stream, command);
        decode(result.detail, opened);
        return result.code;
    }
    // The client subscribes to its id, and leaves a second after the one before.
    void visit(const std::string& client, const Opener& opener = {},
               std::uint32_t expiry_s = kNeverExpires) {
        rig.pass_s(1);
        ASSERT_EQ(open(client, opener, expiry_s), ResultCode::kOk);
        rig.subscribe(stream, opened.epoch, client, 1);
        rig.close(stream, opened.epoch);
    }
    // `device` is PRODUCT/NAME.
    void visit_as(const std::string& device) { visit(device, {.device = device, .own_id = true}); }
    bool admits(const std::string& device) {
        return open(device, {.device = device, .own_id = true}) == ResultCode::kOk;
    }
    Names given_up() {
        Names clients;
        for (const LossRow& row : rig.statistics().losses.rows) {
            if (row.cause == Loss::kSessionEnded) {
                clients.push_back(row.whose);
            }
        }
        return clients;
    }
    AlarmSurvey survey() {
        AlarmSurvey found;
        found.now = rig.now();
        found.queue_thresholds.full_percent = 80;
        rig.machine().survey_queues(found);
        return found;
    }
    Names expiries() {
        Names rows;
        const AlarmSurvey found = survey();
        for (const RecentExpiryRow& row : found.sets.at(0).expiries.rows) {
            rows.push_back(
                concat(static_cast<int>(row.cause), " ", row.expired_source_name, " ", row.count));
        }
        return rows;
    }
    void declare_retention(std::uint32_t retention_s, bool unconfirmed) {
        QueueDeclare command{.queue = "q", .retention_s = retention_s, .left_out = kAllLeftOut};
        command.left_out.retention = false;
        command.unconfirmed = unconfirmed;
        rig.run(0, command);
    }
    std::uint32_t retention_s() { return q.describe().settings.retention_s; }

    StateLimits limits;
    StreamId stream = rig.hello(1);
    std::uint64_t nonce = 0;
    OpenAnswer opened;
    QueueApp q{rig, "q"};
};
CAUSEWAY_STATE_TESTS_OF(Declaring, WrittenAges);
CAUSEWAY_STATE_TESTS_OF(Absent, WrittenAges);

TEST_P(Declaring, KeepsWhatItLeavesOut) {
    rig.limits(limits);
    mq::Settings settings{.messages_max = 7, .bytes_max = 7'000, .visibility_timeout_s = 7};
    settings.retention_s = 700;
    settings.receive_count_max = 3;
    settings.dead_letter = "dead";
    q.define(settings);
    QueueDeclare command{.queue = "q", .left_out = kAllLeftOut};
    rig.run(0, command);
    EXPECT_EQ(q.describe().settings, settings);
    command.left_out.dead_letter = false;
    rig.run(0, command);
    EXPECT_EQ(q.describe().settings.receive_count_max, 0U) << "or the count would drop messages";
}

TEST_P(Declaring, ReplacesAllBelowTheLevel) {
    limits.level = kLevelOfWrittenAges - 1;
    rig.limits(limits);
    q.define({.retention_s = 700, .dead_letter = "dead"});
    rig.run(0, QueueDeclare{.queue = "q", .left_out = kAllLeftOut});
    EXPECT_EQ(q.describe().settings, mq::Settings{});
}

TEST_P(Declaring, ItsOwnRetentionGoesWithItsLine) {
    rig.limits(limits);
    declare_retention(60, false);
    mq::Settings settings = q.describe().settings;
    settings.delay_s = 1;
    settings.chosen.retention_is_declared = false;
    q.define(settings);
    EXPECT_EQ(retention_s(), 60U);
    rig.run(0, QueueDeclare{.queue = "q", .left_out = kAllLeftOut});
    EXPECT_EQ(retention_s(), 0U);
}

TEST_P(Declaring, AnUnconfirmedRetentionDeletesNothing) {
    rig.limits(limits);
    declare_retention(600, true);
    EXPECT_EQ(retention_s(), 600U) << "the queue is empty";
    q.send("a b");
    rig.pass_s(100);
    declare_retention(60, true);
    EXPECT_EQ(retention_s(), 600U);
    declare_retention(6'000, true);
    rig.pass_s(1'000);
    EXPECT_EQ(q.peek(), "a b");
    declare_retention(60, false);
    rig.step();
    EXPECT_EQ(expiries(), Names{"0 q 2"});
}

TEST_P(Declaring, TheRiseDropsOnlyWhatNobodyWrote) {
    limits.level = kLevelOfWrittenAges - 1;
    rig.limits(limits);
    QueueApp of_sqs(rig, "of-sqs");
    QueueApp written(rig, "written");
    rig.run(0, QueueDeclare{"q", 1'000'000, 1U << 30U, 30, 4 * kDayS, 0, {}});
    of_sqs.define({.message_bytes_max = 1U << 20U, .retention_s = 4 * kDayS});
    written.define({.messages_max = 0, .retention_s = 4 * kDayS});
    for (QueueApp* queue : {&q, &of_sqs, &written}) {
        queue->send("a");
    }
    rig.rise();
    rig.pass_s(SetMs{5} * kDayS);
    EXPECT_EQ(q.describe().settings, mq::Settings{});
    EXPECT_EQ(q.peek() + of_sqs.peek(), "aa");
    EXPECT_EQ(written.peek(), "");
    of_sqs.define({.message_bytes_max = 1U << 20U, .retention_s = 4 * kDayS});
    rig.rise();
    EXPECT_EQ(of_sqs.describe().settings.retention_s, 4 * kDayS) << "it happens once";
}

TEST_P(Declaring, OlderMessagesAreCountedInPages) {
    rig.limits(limits);
    const mq::Message message{.body = "x"};
    for (int i = 0; i < 10; ++i) {
        q.send(message, 1'000);
    }
    q.settle(q.one());
    rig.pass_s(1);
    q.send("young");
    mq::Query query;
    query.filter.sent_before = rig.now();
    mq::Counts sum;
    int pages = 0;
    for (bool more = true; more; ++pages) {
        const mq::View page = q.view(mq::Query::Kind::kOlderMessages, query);
        sum += page.queues.at(0).counts;
        query.cursor = page.cursor;
        more = page.more;
    }
    EXPECT_GT(pages, 1);
    EXPECT_EQ(sum.messages, 9'999U);
    EXPECT_EQ(sum.bytes, 9'999 * message.bytes());
}

TEST_P(Declaring, TheShareOfAllQueuesWarnsAndThenHoldsNewQueuesToo) {
    limits.queues_bytes_max = 100'000;
    rig.limits(limits);
    const std::string body(968, 'x');
    int queues = 0;
    for (; queues < 200; ++queues) {
        EXPECT_EQ(survey().figures_by_reported_queue.empty(), queues < 80) << queues;
        if (QueueApp(rig, concat("q", queues)).send({.body = body}) != mq::Fault::kNone) {
            break;
        }
    }
    EXPECT_EQ(queues, 112) << "the limit and its reserve";
}

TEST_P(Absent, ASessionStaysWhileThereIsRoom) {
    rig.limits(limits);
    visit("first");
    visit("second");
    rig.publish("first", "x");
    rig.pass_s(kWeekS - 1);
    EXPECT_EQ(survey().sets.at(0).abandoned.longest_offline_client_ids, Names{"first"});
    rig.pass_s(SetMs{200} * 366 * kDayS);
    EXPECT_EQ(survey().sets.at(0).abandoned.sessions, 2U);
    open("first");
    EXPECT_EQ(rig.delivered(stream).size(), 1U);
    EXPECT_EQ(survey().sets.at(0).abandoned.longest_offline_client_ids, Names{"second"});
}

TEST_P(Absent, TheLongestAbsentGivesWayAndNeverOneThatWasBrieflyAway) {
    limits.sessions_max = 3;
    rig.limits(limits);
    for (const char* device : {"p/a", "p/b", "p/c", "p/a"}) {
        visit_as(device);
    }
    rig.publish("p/b", "x");
    EXPECT_FALSE(admits("p/d"));
    rig.pass_s(kWeekS - 1);
    EXPECT_TRUE(admits("p/d"));
    EXPECT_TRUE(admits("p/e"));
    EXPECT_FALSE(admits("p/f"));
    EXPECT_EQ(given_up(), (Names{"p/b", "p/c"}));
    EXPECT_EQ(rig.statistics().losses.count(Loss::kInboxEnded), 1U);
}

TEST_P(Absent, AStrangerTakesNothingOfAnOwnerWithinItsShare) {
    limits.sessions_max = 9;
    rig.limits(limits);
    visit_as("small/a");
    for (int i = 0; i < 5; ++i) {
        visit_as(concat("large/", i));
    }
    rig.pass_s(kWeekS);
    for (int i = 0; i < 20; ++i) {
        admits(concat("stranger/", i));
    }
    EXPECT_EQ(given_up(), (Names{"large/0", "large/1"}));
}

TEST_P(Absent, AQuotaIsFreedOnlyByItsOwnSessions) {
    rig.limits(limits);
    rig.run(0, SetQuota{"p", {{Budget::kSessions, 1}}});
    visit_as("other/a");
    visit("of-bob", {.device = "u/bob", .user = true});
    Opener ann{.device = "u/ann", .user = true};
    ann.sessions_max = 1;
    visit("of-ann", ann);
    visit_as("p/a");
    EXPECT_EQ(open("again", ann), ResultCode::kQuotaExceeded);
    rig.pass_s(kWeekS);
    EXPECT_EQ(open("again", ann), ResultCode::kOk);
    EXPECT_TRUE(admits("p/b"));
    EXPECT_FALSE(admits("p/c"));
    EXPECT_EQ(given_up(), (Names{"of-ann", "p/a"}));
}

TEST_P(Absent, FullInboxesEndOnlyAsManyAbandonedOnesWithBytesAsItTakes) {
    limits.all_inboxes_bytes_max = 1'000'000;
    rig.limits(limits);
    for (const char* device : {"small/a", "p/empty", "p/old", "p/newer"}) {
        visit_as(device);
    }
    rig.pass_s(kWeekS);
    visit_as("p/brief");
    rig.publish("small/a", "x");
    for (const char* topic : {"p/old", "p/newer", "p/brief"}) {
        rig.publish(topic, std::string(290'000, 'x'));
    }
    rig.pass_s(60);
    EXPECT_EQ(given_up(), Names{});
    rig.publish("p/brief", std::string(50'000, 'x'));
    for (int i = 0; i < 3; ++i) {
        rig.pass_s(60);
    }
    EXPECT_EQ(given_up(), Names{"p/old"});
    EXPECT_EQ(rig.machine().next_timer(), 0U);
}

TEST_P(Absent, ALowDiskEndsThemAtAPace) {
    rig.limits(limits);
    for (const char* client : {"a", "b", "c"}) {
        visit(client);
        rig.publish(client, std::string(5U << 20U, 'x'));
    }
    rig.pass_s(kWeekS);
    limits.disk_low = true;
    rig.limits(limits);
    rig.step();
    rig.step();
    EXPECT_EQ(given_up(), Names{"a"});
    limits.disk_low = false;
    rig.limits(limits);
    rig.pass_s(60);
    EXPECT_EQ(given_up(), Names{"a"});
}

TEST_P(Absent, TheFormerCapEndsNoSessionAfterTheRise) {
    rig.limits({.level = kLevelOfWrittenAges - 1});
    visit("cut");
    visit("asked", {}, kDayS);
    rig.limits(limits);
    visit("asks", {}, kWeekS);
    rig.pass_s(kWeekS + 1);
    EXPECT_EQ(rig.statistics().sessions, 1U);
    EXPECT_EQ(survey().sets.at(0).abandoned.longest_offline_client_ids, Names{"cut"});
    open("cut");
    EXPECT_TRUE(opened.session_present);
}

TEST_P(Absent, OnlyWhatExpiresUnreadIsRecorded) {
    rig.limits(limits);
    open("clean", {}, 0);
    rig.subscribe(stream, opened.epoch, "clean", 1);
    rig.publish("clean", "x");
    rig.close(stream, opened.epoch, CloseReason::kNormal);
    visit("empty", {}, 10);
    rig.pass_s(60);
    EXPECT_EQ(expiries(), Names{});
    visit("full", {}, 10);
    rig.publish("full", "x");
    rig.publish("full", "y");
    rig.pass_s(60);
    EXPECT_EQ(expiries(), Names{"1 full 2"});
    EXPECT_TRUE(rig.statistics().losses.empty());
}

}  // namespace
}  // namespace causeway::state
