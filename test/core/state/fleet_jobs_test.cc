// Jobs with files, jobs that stay open, and commands as the executions of AWS.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/message/sub_devices.h"
#include "core/shadow/file_url.h"
#include "core/shadow/model.h"
#include "test/core/state/rig.h"

namespace causeway::state::fleet_jobs_test {
namespace {

using testing::HasSubstr;
using testing::Not;
using Action = shadow::SteerJob::Action;
using Kind = shadow::Query::Kind;
using Verb = shadow::Execution::Verb;
using shadow::State;

constexpr std::uint32_t kExpiryS = 3'600;

class JobTest : public StateTest {
protected:
    JobTest() { rig.rise(); }

    static shadow::Plan plan(std::vector<std::uint8_t> stages = {100}) {
        return {"p", "{}", {"c", R"({"url":"${url}"})", kExpiryS}, 100'000, std::move(stages), 60,
                100, 10};
    }
    static shadow::Plan open_plan(std::vector<std::uint8_t> stages = {100}) {
        shadow::Plan open = plan(std::move(stages));
        open.traits.stays_open = true;
        return open;
    }
    // Devices from p/d1000 on.
    static std::vector<std::string> numbered(int from, int count) {
        std::vector<std::string> keys;
        keys.reserve(count);
        for (int number = from; number < from + count; ++number) {
            keys.push_back(concat("p/d", 1'000 + number));
        }
        return keys;
    }

    shadow::Answer ask(const std::string& subject, const char* name,
                       shadow::Request::Action action) {
        shadow::Answer answer;
        EXPECT_TRUE(decode(
            rig.run(0, shadow::Request{shadow::Sender::kApp, subject, name, std::move(action)})
                .detail,
            answer));
        return answer;
    }
    shadow::Answer read(const shadow::Query& query) {
        shadow::Answer answer;
        EXPECT_TRUE(decode(
            rig.machine().read_records({record_key_of(query), false, {}, 1}).records.at(0).value,
            answer));
        return answer;
    }
    void run(int steps = 6) {
        for (int step = 0; step < steps; ++step) {
            rig.pass_ms(10);
            rig.step();
        }
    }
    void pass_s(SetMs seconds) {
        rig.pass_ms(seconds * 1000);
        run();
    }
    int enroll(const std::vector<std::string>& keys) {
        std::vector<std::string> commands;
        commands.reserve(keys.size());
        for (const std::string& key : keys) {
            commands.push_back(rig.numbered(0, RecordPut{key, kAnyRevision, "its record"}));
        }
        rig.entry(commands);
        return ask("j/", "id", shadow::Enroll{{keys.begin(), keys.end()}}).status;
    }
    void steer(Action action) {
        EXPECT_EQ(ask("j/", "id", shadow::SteerJob{action}).status, 200);
        run();
    }
    void start(shadow::Plan defined, const std::vector<std::string>& keys) {
        EXPECT_EQ(ask("j/", "id", shadow::DefineJob{std::move(defined)}).status, 201);
        EXPECT_EQ(enroll(keys), 200);
        steer(Action::kStart);
    }
    void appear(const std::string& device) {
        ask(device, "get", shadow::ListWaiting{});
        run(2);
    }
    void succeed(const std::string& device) {
        EXPECT_EQ(ask(device, "id", shadow::Reply{State::kSucceeded, {}}).status, 200) << device;
        run();
    }
    // The devices answer in one entry.
    void answer(const std::vector<std::string>& keys, State state) {
        std::vector<std::string> commands;
        commands.reserve(keys.size());
        for (const std::string& key : keys) {
            commands.push_back(rig.numbered(
                0, shadow::Request{shadow::Sender::kApp, key, "id", shadow::Reply{state, {}}}));
        }
        rig.entry(commands);
    }
    std::string execute(const char* job, const shadow::Execution& execution) {
        const shadow::Answer answer = ask("p/a", job, execution);
        shadow::Offer offer;
        return decode(answer.json, offer) ? std::string(offer.request) : "";
    }
    std::string job() { return read({Kind::kJob, "j/"}).json; }
    std::string command(const std::string& device) {
        return read({Kind::kCommand, device, "id"}).json;
    }
};

CAUSEWAY_STATE_TESTS_OF(FleetJob, JobTest);

TEST_P(FleetJob, AFileIsGrantedFromTheAdmissionToTheOutcome) {
    shadow::Plan with_file = plan({50, 100});
    with_file.file = {7, "fw.bin", "the secret", "https://hub"};
    start(with_file, {"p/a", "p/b"});
    const auto grant = [this](const char* device, const char* name = "id") {
        return read({Kind::kFileCommand, device, name});
    };
    const auto jobs_with = [this](std::uint64_t file) {
        return read({.kind = Kind::kOpenJobs, .file = file}).json;
    };
    EXPECT_EQ(grant("p/a").status, 403);
    EXPECT_EQ(grant("p/c").status, 404);

    pass_s(kExpiryS - 10);
    appear("p/a");
    const std::string json = command("p/a");
    const std::size_t at = json.find("https://hub/files/");
    ASSERT_NE(at, std::string::npos) << json;
    const auto url = shadow::parse_file_url(json.substr(at, json.find('"', at) - at))
                         .value_or(shadow::FileUrl());
    EXPECT_TRUE(url.is_signed_by("the secret"));
    EXPECT_EQ(url.device, "p/a");
    EXPECT_GE(url.ends_s, rig.now() / 1000 + kExpiryS - 1);
    EXPECT_THAT(json + job() + jobs_with(7), Not(HasSubstr("the secret")));

    steer(Action::kPause);
    EXPECT_EQ(grant("p/a").json, "7");
    EXPECT_EQ(grant("p/a", "j").json, "7");
    EXPECT_THAT(jobs_with(7), HasSubstr(R"("file":"fw.bin")"));
    EXPECT_EQ(jobs_with(8), "[]");
    steer(Action::kCancel);
    EXPECT_EQ(grant("p/a", "j").status, 410);
    EXPECT_EQ(jobs_with(7), "[]");
}

TEST_P(FleetJob, ANewcomerGetsItOnceAndCostsNoPass) {
    start(open_plan(), numbered(1, 800));
    EXPECT_THAT(job(), HasSubstr(R"("queued":0,"pending":800)"));
    EXPECT_EQ(enroll({"p/a"}), 200);
    run(1);
    EXPECT_THAT(command("p/a"), HasSubstr("pending"));
    succeed("p/a");
    EXPECT_EQ(read({.kind = Kind::kNotEnrolled, .subject = "j/", .devices = {"p/a", "p/b"}}).json,
              R"(["p/b"])");
    EXPECT_EQ(enroll({"p/a"}), 200);
    run();
    EXPECT_THAT(job(), HasSubstr(R"("all":801,"queued":0,"pending":800)"));
}

TEST_P(FleetJob, EarlySuccessesDoNotHideLateFailures) {
    shadow::Plan limited = open_plan();
    limited.failures_percent_max = 10;
    start(limited, numbered(0, 860));
    answer(numbered(0, 800), State::kSucceeded);
    answer(numbered(800, 20), State::kFailed);
    EXPECT_THAT(job(), HasSubstr(R"("state":"running")"));
    answer(numbered(820, 25), State::kFailed);
    EXPECT_THAT(job(), HasSubstr("23 of 223 devices have failed"));
}

TEST_P(FleetJob, SilenceIsWeighedAgainstTheSuccessesOfItsTime) {
    shadow::Plan limited = open_plan();
    limited.failures_percent_max = 10;
    start(limited, numbered(0, 840));
    answer(numbered(800, 40), State::kRunning);
    answer(numbered(0, 800), State::kSucceeded);
    pass_s(61);
    EXPECT_THAT(job(),
                testing::AllOf(HasSubstr(R"("silent":40)"), HasSubstr(R"("state":"running")")));
}

TEST_P(FleetJob, MoreNewcomersThanItRemembersAllGetIt) {
    start(open_plan(), {"p/z"});
    EXPECT_EQ(enroll(numbered(0, shadow::kNewcomersMax + 9)), 200);
    run();
    pass_s(5);
    EXPECT_THAT(job(), HasSubstr(R"("queued":0,"pending":266)"));
}

TEST_P(FleetJob, ItFinishesOnlyWhenItIsClosed) {
    start(open_plan({1, 100}), {});
    EXPECT_THAT(job(), HasSubstr("it stays open"));
    EXPECT_EQ(enroll({"p/b"}), 200);
    run();
    EXPECT_EQ(enroll({"p/a"}), 200);
    appear("p/b");
    appear("p/a");
    EXPECT_THAT(job(), HasSubstr(R"("queued":1,"pending":1)"));
    succeed("p/b");
    succeed("p/a");
    EXPECT_THAT(job(), HasSubstr(R"("state":"running")"));
    steer(Action::kClose);
    EXPECT_THAT(job(), HasSubstr(R"("state":"finished")"));
    EXPECT_EQ(enroll({"p/c"}), 409);
}

TEST_P(FleetJob, AStageThatGrowsAsksThoseAgainThatFoundItFull) {
    start(open_plan({50, 100}), {"p/a", "p/b"});
    appear("p/a");
    appear("p/b");
    const std::string announced = command("p/b");
    EXPECT_EQ(enroll({"p/c"}), 200);
    run();
    pass_s(5);
    EXPECT_THAT(command("p/b"), testing::AllOf(HasSubstr("queued"), testing::Ne(announced)));
}

TEST_P(FleetJob, OnlyADeviceThatNeverGotItMayBeChosenAgain) {
    start(open_plan(), {"p/a", "p/b"});
    appear("p/a");
    pass_s(kExpiryS);
    EXPECT_EQ(read({Kind::kJobDevices, "j/"}).json,
              R"({"devices":[{"device":"p/a","state":"timed_out"}]})");
    EXPECT_EQ(enroll({"p/a", "p/b"}), 200);
    run();
    EXPECT_THAT(command("p/b"), HasSubstr("pending"));
    steer(Action::kClose);
    pass_s(kExpiryS);
    EXPECT_THAT(job(),
                testing::AllOf(HasSubstr("finished"), HasSubstr(R"("expired":1,"timed_out":1)")));
}

TEST_P(FleetJob, AStepTimerReplacesTheSilenceAndEndsTheExecution) {
    start(plan(), {"p/a"});
    execute("", {.verb = Verb::kStartNext, .step_timeout_s = 600});
    pass_s(500);
    execute("j", {.verb = Verb::kUpdate, .step_timeout_s = 600});
    pass_s(500);
    execute("j", {.verb = Verb::kUpdate});
    EXPECT_THAT(job(), HasSubstr(R"("pending":1,"silent":0)"));
    pass_s(100);
    EXPECT_THAT(job(), HasSubstr(R"("timed_out":1)"));
    EXPECT_THAT(execute("j", {.verb = Verb::kUpdate}), HasSubstr(R"("status":"TIMED_OUT")"));
}

TEST_P(FleetJob, AStepTimerCanBeTakenBack) {
    start(plan(), {"p/a"});
    execute("", {.verb = Verb::kStartNext, .step_timeout_s = 600});
    execute("j", {.verb = Verb::kUpdate, .step_timeout_s = shadow::Execution::kNoStepTimeout});
    pass_s(700);
    EXPECT_THAT(job(), HasSubstr(R"("silent":1)"));
}

TEST_P(FleetJob, NotificationsFollowTheListAndItsFirstExecution) {
    const StreamId stream = rig.hello(1);
    rig.subscribe(stream, rig.open(stream, "p/a", 1), "p/a/$commands/$jobs/+", 0);
    const auto notified = [&] {
        std::string levels;
        for (const std::string& text : rig.delivered(stream)) {
            const std::string topic = text.substr(0, text.find('='));
            append_all(levels, topic.substr(topic.rfind('/') + 1), " ");
        }
        return levels;
    };
    const auto call = [&](const std::string& id, bool notifies = true) {
        ask("p/a", id.c_str(),
            shadow::DeviceCommand{
                .order = {"c", {}, kExpiryS}, .job = {}, .traits = {.notifies = notifies}});
        return notified();
    };
    EXPECT_EQ(call("z"), "notify notify-next ");
    EXPECT_EQ(call("y"), "notify ");
    EXPECT_EQ(call("x", false), "");
    execute("y", {.verb = Verb::kUpdate});
    EXPECT_EQ(notified(), "notify-next ");
    execute("y", {.verb = Verb::kUpdate});
    EXPECT_EQ(notified(), "");
    execute("z", {.verb = Verb::kUpdate, .state = State::kFailed});
    EXPECT_EQ(notified(), "notify ");
    for (int number = 0; number < 9; ++number) {
        call(concat("n", number));
    }
    EXPECT_THAT(execute("", {.verb = Verb::kNotify}),
                testing::AllOf(HasSubstr(R"("IN_PROGRESS":[{"jobId":"y")"), HasSubstr("n7"),
                               Not(HasSubstr("n8"))));
}

TEST_P(FleetJob, AStepTakesOnlySoManySubDevicesOffline) {
    const StreamId stream = rig.hello(1);
    const std::vector<std::string> keys = numbered(0, 4'096);
    for (const std::uint64_t nonce : {1U, 2U, 3U}) {
        const std::string gateway = concat("gw/g", nonce);
        SubDeviceChanges online{rig.open(stream, gateway, nonce), gateway, {}};
        for (const std::string& key : keys) {
            online.changes.push_back({key, {}});
            if (online.changes.size() == SubDeviceChanges::kChangesMax) {
                ASSERT_EQ(rig.run(stream, online).code, ResultCode::kOk);
                online.changes.clear();
            }
        }
    }
    rig.gateway_down(stream);
    rig.pass_ms(600'000);
    rig.written();
    std::uint64_t all = 0;
    for (int step = 0; step < 8; ++step) {
        rig.step();
        const std::uint64_t rows = rig.written();
        EXPECT_LT(rows, 2 * keys.size());
        all += rows;
    }
    EXPECT_GE(all, 3 * keys.size());
}

}  // namespace
}  // namespace causeway::state::fleet_jobs_test
