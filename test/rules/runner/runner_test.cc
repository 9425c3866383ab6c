// Runner on a loop: with an outbox in memory, sinks of the test, and HTTP end to end.
#include "rules/runner/runner.h"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

#include "rules/sink/http_request.h"
#include "test/core/io/support.h"
#include "test/rules/sink/http_server.h"

namespace causeway::rules {
namespace {

class MemoryOutbox final : public Outbox {
public:
    explicit MemoryOutbox(io::Loop& loop) : loop_(loop) {}

    void add(const std::string& sink, std::uint64_t n, std::string key = {},
             std::string request = "r") {
        owed[sink][n] = {n, kSetNow, std::move(key), SharedBytes::take(std::move(request))};
        if (ready_) {
            loop_.post([this, sink] { ready_(sink); });
        }
    }
    void read(std::string_view sink, std::uint64_t after, std::uint64_t, Take take) override {
        loop_.post([this, sink = std::string(sink), after, take = std::move(take)]() mutable {
            std::vector<OwedDelivery> behind;
            for (auto at = owed[sink].upper_bound(after); at != owed[sink].end(); ++at) {
                behind.push_back(at->second);
            }
            take(std::move(behind), kSetNow, 0);
        });
    }
    void done(std::string_view sink, std::uint64_t n, bool delivered, std::string_view reason,
              std::string_view dead_letter) override {
        ended.push_back(std::string(sink) + "/" + std::to_string(n) +
                        (delivered
                             ? " delivered"
                             : " " + std::string(reason) + " -> " + std::string(dead_letter)));
        loop_.post([this, sink = std::string(sink), n] { owed[sink].erase(n); });
    }
    void let_overtake(std::string_view sink, std::uint64_t) override { overtaken.emplace(sink); }
    void on_role(absl::AnyInvocable<void(bool)>) override {}
    void on_ready(absl::AnyInvocable<void(std::string_view)> ready) override {
        ready_ = std::move(ready);
    }

    static constexpr SetMs kSetNow = 1'700'000'000'000;
    std::map<std::string, std::map<std::uint64_t, OwedDelivery>> owed;
    std::vector<std::string> ended;
    std::set<std::string> overtaken;

private:
    io::Loop& loop_;
    absl::AnyInvocable<void(std::string_view)> ready_;
};

// What a sink of the test was given; outlives the sink.
struct Attempts {
    std::vector<std::string> ids;
    std::vector<Sink::Completion> open;
    int made = 0;
    int destroyed = 0;
};

class HeldSink final : public Sink {
public:
    explicit HeldSink(Attempts& attempts) : attempts_(attempts) { ++attempts_.made; }
    ~HeldSink() override { ++attempts_.destroyed; }
    void deliver(Delivery delivery, Completion completion) override {
        attempts_.ids.push_back(delivery.id);
        ++*in_flight_;
        attempts_.open.emplace_back(
            [count = in_flight_, done = std::move(completion)](DeliveryOutcome outcome) mutable {
                --*count;
                done(std::move(outcome));
            });
    }
    [[nodiscard]] std::size_t in_flight() const override { return *in_flight_; }
    void close() override { closed = true; }

    bool closed = false;

private:
    Attempts& attempts_;
    std::shared_ptr<std::size_t> in_flight_ = std::make_shared<std::size_t>(0);
};

SinkConfig config(const std::string& id, const std::string& url = "http://127.0.0.1:1") {
    SinkConfig sink;
    sink.id = id;
    sink.url.text = url;
    sink.retry.initial_ms = 1;
    sink.retry.max_ms = 2;
    sink.dead_letter = "lost";
    return sink;
}

struct RunnerTest : testing::Test {
    Runner make(MakeSink make_sink) {
        return Runner(loop, outbox, std::move(make_sink), {GroupId(3), 1, {}});
    }
    MakeSink held() {
        return [this](const SinkConfig&) -> Result<std::unique_ptr<Sink>> {
            return std::make_unique<HeldSink>(attempts);
        };
    }
    bool until(const std::function<bool()>& done) { return io::run_until(loop, done); }
    // Lets everything posted so far, and what follows from it, happen.
    void settle() {
        for (int i = 0; i < 10; ++i) {
            loop.again();
            loop.turn();
        }
    }
    static SinkStatus status_of(const Runner& runner, const std::string& sink) {
        for (const SinkStatus& status : runner.status()) {
            if (status.sink == sink) {
                return status;
            }
        }
        return {};
    }
    void complete(OutcomeKind kind, std::string reason = {}) {
        Sink::Completion first = std::move(attempts.open.front());
        attempts.open.erase(attempts.open.begin());
        first({kind, 0, std::move(reason)});
    }

    io::Loop loop;
    MemoryOutbox outbox{loop};
    Attempts attempts;
};

TEST_F(RunnerTest, OtherSetsWaitForTheBacklogOfASinkOnlyWhileARuleFileNamesIt) {
    Runner runner(loop, outbox, held(), {.set = GroupId(3), .limits = {}, .removed_ms = 1});
    outbox.add("hook", 1);
    outbox.add("gone", 1);
    const std::vector sinks{config("hook")};
    EXPECT_TRUE(runner.apply(sinks).empty());
    ASSERT_TRUE(until([&] { return outbox.overtaken.contains("gone"); }));
    EXPECT_FALSE(outbox.overtaken.contains("hook"));
    EXPECT_TRUE(runner.apply({}).empty());
    EXPECT_TRUE(until([&] { return outbox.overtaken.contains("hook"); }));
}

TEST_F(RunnerTest, DeliversOverHttpAndRetries) {
    int failures = 2;
    HttpServer server(loop, [&](const auto&) { return answer(failures-- > 0 ? 500 : 200); });
    Runner runner = make(all_sinks(loop, {}, [](std::string_view) {}));
    std::string request;
    append_http_request({"PUT", "/hot", {{"X-A", "1"}}, "{}"}, request);
    outbox.add("hook", 7, "k", request);
    const std::vector sinks{config("hook", server.url())};
    EXPECT_TRUE(runner.apply(sinks).empty());
    EXPECT_TRUE(until([&] { return outbox.owed["hook"].empty(); }));
    EXPECT_EQ(outbox.ended, std::vector<std::string>{"hook/7 delivered"});
    ASSERT_EQ(server.seen.size(), 3U);
    EXPECT_EQ(server.seen[2].header("Causeway-Delivery"), "3/hook/7");
    EXPECT_EQ(server.seen[2].first_line(), "PUT /hot HTTP/1.1");
    const SinkStatus status = status_of(runner, "hook");
    EXPECT_EQ(status.counters.sent, 3U);
    EXPECT_EQ(status.counters.retried, 2U);
    EXPECT_EQ(status.counters.delivered, 1U);
}

TEST_F(RunnerTest, RefusedGoesToTheDeadLetterQueue) {
    HttpServer server(loop, [&](const auto&) { return answer(404); });
    Runner runner = make(all_sinks(loop, {}, [](std::string_view) {}));
    std::string request;
    append_http_request({}, request);
    const std::vector sinks{config("hook", server.url())};
    runner.apply(sinks);
    outbox.add("hook", 1, "", request);
    outbox.add("hook", 2, "", "\xFF");
    EXPECT_TRUE(until([&] { return outbox.ended.size() == 2; }));
    std::sort(outbox.ended.begin(), outbox.ended.end());
    EXPECT_EQ(outbox.ended[0], "hook/1 http 404 -> lost");
    EXPECT_EQ(outbox.ended[1], "hook/2 request: not a request -> lost");
}

TEST_F(RunnerTest, SinksTakeAtMostHalfOfTheThreads) {
    Runner runner = make(held());
    std::vector sinks{config("a", ""), config("b", ""), config("c", "")};
    for (SinkConfig& sink : sinks) {
        sink.type = ActionKind::kKafka;
    }
    const std::vector<SinkProblem> problems = runner.apply(sinks, {.threads_max = 8});
    ASSERT_EQ(problems.size(), 1U);
    EXPECT_EQ(problems[0].sink, "c");
}

TEST_F(RunnerTest, WhatASinkGivesUpIsInTheLog) {
    std::vector<std::string> lines;
    SinkLog log(loop, [&](std::string_view line) { lines.emplace_back(line); });
    int status = 403;
    HttpServer server(loop, [&](const auto&) { return answer(status, "bad token"); });
    Runner runner(loop, outbox, all_sinks(loop, {}, [](std::string_view) {}),
                  {GroupId(3), 1, {}, &log});
    std::string request;
    append_http_request({}, request);
    std::string gone;
    {
        HttpServer before(loop, [](const auto&) { return answer(200); });
        gone = before.url();
    }
    std::vector sinks{config("hook", server.url()), config("down", gone)};
    sinks[1].breaker.failures = 1;
    runner.apply(sinks);
    outbox.add("hook", 1, "", request);
    EXPECT_TRUE(until([&] { return lines.size() == 1; }));
    EXPECT_EQ(lines[0], "sink hook: gave up a delivery: http 403; " + server.url() +
                            "/; check the sink's credentials: \"headers\", "
                            "\"signature\", \"tls\"; now in the queue lost");
    outbox.add("down", 1, "", request);
    EXPECT_TRUE(until([&] { return lines.size() == 2; }));
    EXPECT_TRUE(lines[1].starts_with("sink down: nothing gets through, deliveries wait: connect: "))
        << lines[1];
    sinks[1].url.text = server.url();
    status = 200;
    runner.apply(sinks);
    EXPECT_TRUE(until([&] { return lines.size() == 3; }));
    EXPECT_EQ(lines[2], "sink down: works again");
}

TEST_F(RunnerTest, ASinkThatIsNotNamedKeepsItsItemsAndIsReported) {
    Runner runner = make(held());
    runner.apply({});
    outbox.add("old", 1);
    settle();
    EXPECT_TRUE(attempts.ids.empty());
    ASSERT_EQ(runner.status().size(), 1U);
    EXPECT_EQ(runner.status()[0].sink, "old");
    EXPECT_FALSE(runner.status()[0].configured);
    const std::vector sinks{config("old")};
    runner.apply(sinks);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
    EXPECT_EQ(attempts.ids[0], "3/old/1");
}

TEST_F(RunnerTest, ReloadLosesAndDoublesNothingInFlight) {
    Runner runner = make(held());
    const std::vector sinks{config("hook")};
    runner.apply(sinks);
    outbox.add("hook", 1);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
    runner.apply(sinks);
    settle();
    EXPECT_EQ(attempts.made, 2);
    EXPECT_EQ(attempts.destroyed, 0) << "the first still has one in flight";
    EXPECT_EQ(attempts.ids.size(), 1U) << "not begun again";
    complete(OutcomeKind::kDelivered);
    EXPECT_TRUE(until([&] { return outbox.owed["hook"].empty(); }));
    EXPECT_EQ(outbox.ended, std::vector<std::string>{"hook/1 delivered"});
    EXPECT_TRUE(until([&] { return attempts.destroyed == 1; }));
}

TEST_F(RunnerTest, ARemovedSinkEndsWhatIsInFlightAndComesBack) {
    Runner runner = make(held());
    std::vector sinks{config("hook")};
    sinks[0].max_in_flight = 1;
    runner.apply(sinks);
    outbox.add("hook", 1);
    outbox.add("hook", 2);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
    runner.apply({});
    complete(OutcomeKind::kDelivered);
    EXPECT_TRUE(until([&] { return outbox.owed["hook"].size() == 1; }));
    settle();
    EXPECT_EQ(attempts.ids.size(), 1U);
    EXPECT_FALSE(status_of(runner, "hook").configured);
    runner.apply(sinks);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 2; }));
    EXPECT_EQ(attempts.ids[1], "3/hook/2");
}

TEST_F(RunnerTest, AConfigurationThatCannotBeUsedLeavesTheOneBefore) {
    bool broken = false;
    Runner runner = make([&](const SinkConfig&) -> Result<std::unique_ptr<Sink>> {
        if (broken) {
            return fail("url: the environment variable T is not set");
        }
        return std::make_unique<HeldSink>(attempts);
    });
    const std::vector sinks{config("hook")};
    runner.apply(sinks);
    broken = true;
    const std::vector both{config("hook"), config("new")};
    const auto problems = runner.apply(both);
    ASSERT_EQ(problems.size(), 2U);
    EXPECT_EQ(problems[0].sink, "hook");
    EXPECT_EQ(problems[0].message, "url: the environment variable T is not set");
    outbox.add("hook", 1);
    outbox.add("new", 1);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
    settle();
    EXPECT_EQ(attempts.ids, std::vector<std::string>{"3/hook/1"});
}

TEST_F(RunnerTest, ASinkThatNamesWhatItMayNotIsNotMade) {
    Runner runner = make(held());
    std::vector sinks{config("hook")};
    sinks[0].headers.push_back({"X-A", {SecretText::From::kEnv, "HOME"}});
    const auto problems = runner.apply(sinks);
    ASSERT_EQ(problems.size(), 1U);
    EXPECT_EQ(problems[0].sink, "hook");
    EXPECT_EQ(attempts.made, 0);
    EXPECT_TRUE(runner.apply(sinks, {true, "", "", ""}).empty());
    EXPECT_EQ(attempts.made, 1);
}

TEST_F(RunnerTest, ASinkThatNamesWhatItMayNotDoesNotGoOnAsTheOneBefore) {
    Runner runner = make(held());
    std::vector sinks{config("hook")};
    runner.apply(sinks);
    sinks[0].headers.push_back({"X-A", {SecretText::From::kEnv, "HOME"}});
    EXPECT_EQ(runner.apply(sinks).size(), 1U);
    outbox.add("hook", 1);
    settle();
    EXPECT_TRUE(attempts.ids.empty());
    EXPECT_FALSE(status_of(runner, "hook").configured);
    EXPECT_EQ(outbox.owed["hook"].size(), 1U);
    sinks[0].headers.clear();
    EXPECT_TRUE(runner.apply(sinks).empty());
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
}

// A disk that is not mounted for a while is no reason to stop what works.
TEST_F(RunnerTest, ASinkWhoseFolderIsAwayGoesOnAsItWas) {
    char name[] = "/tmp/causeway-runner-XXXXXX";
    const std::string dir = std::filesystem::canonical(::mkdtemp(name)).string();
    for (const bool own_files : {true, false}) {
        std::filesystem::create_directories(dir + "/mounted/some");
        const SinkReach reach{own_files, dir + "/data", dir + "/mounted", dir + "/mounted"};
        Runner runner = make(held());
        std::vector sinks{config("hook"), config("lines")};
        sinks[0].headers.push_back({"X-A", {SecretText::From::kFile, dir + "/mounted/some/key"}});
        sinks[1].type = ActionKind::kFile;
        sinks[1].file.path = dir + "/mounted/some/lines";
        EXPECT_TRUE(runner.apply(sinks, reach).empty());
        std::filesystem::remove_all(dir + "/mounted");
        EXPECT_EQ(runner.apply(sinks, reach).size(), 2U);
        EXPECT_TRUE(status_of(runner, "hook").configured) << own_files;
        EXPECT_TRUE(status_of(runner, "lines").configured) << own_files;
        // What it may never name is another thing, whatever else is away.
        sinks[0].headers.push_back({"X-B", {SecretText::From::kFile, dir + "/data/identity"}});
        std::filesystem::create_directories(dir + "/data");
        EXPECT_EQ(runner.apply(sinks, reach).size(), 2U);
        EXPECT_FALSE(status_of(runner, "hook").configured) << own_files;
    }
    std::filesystem::remove_all(dir);
}

// `logrotate` with `dateext` renames the file and asks the hub to read its files again.
TEST_F(RunnerTest, AFileThatWasRotatedIsMadeAgainWhereItWas) {
    char name[] = "/tmp/causeway-runner-XXXXXX";
    const std::string dir = std::filesystem::canonical(::mkdtemp(name)).string();
    const auto before = std::filesystem::current_path();
    std::filesystem::create_directories(dir + "/here");
    std::filesystem::create_directories(dir + "/etc");
    std::filesystem::current_path(dir + "/here");
    std::ofstream("lines") << "{}\n";
    std::vector<std::string> paths;
    Runner runner = make([&](const SinkConfig& sink) -> Result<std::unique_ptr<Sink>> {
        paths.push_back(sink.file.path);
        return std::make_unique<HeldSink>(attempts);
    });
    std::vector sinks{config("lines")};
    sinks[0].type = ActionKind::kFile;
    sinks[0].file.path = "lines";
    const SinkReach reach{true, dir + "/data", "", "", dir + "/etc"};
    EXPECT_TRUE(runner.apply(sinks, reach).empty());
    std::filesystem::rename("lines", "lines-20260101");
    EXPECT_TRUE(runner.apply(sinks, reach).empty());
    EXPECT_EQ(paths, (std::vector<std::string>{dir + "/here/lines", dir + "/here/lines"}));
    std::filesystem::current_path(before);
    std::filesystem::remove_all(dir);
}

// The receiver asked for a pause, and then its token was renewed.
TEST_F(RunnerTest, WhatWaitedGoesWithTheNewSecretAndAfterThePause) {
    std::string wait = "retry-after: 3600\r\n";
    HttpServer server(loop, [&](const SeenRequest& seen) {
        return seen.header("Authorization") == "new" ? answer(200) : answer(429, "", wait);
    });
    Runner runner = make(all_sinks(loop, {}, [](std::string_view) {}));
    std::string request;
    append_http_request({}, request);
    std::vector sinks{config("hook", server.url())};
    sinks[0].max_in_flight = 1;
    sinks[0].batch = {2, 0, 1'000};
    sinks[0].retry.max_attempts = 2;
    sinks[0].headers.push_back({"Authorization", {SecretText::From::kText, "old"}});
    runner.apply(sinks);
    for (std::uint64_t n = 1; n <= 4; ++n) {
        outbox.add("hook", n, "", request);
    }
    EXPECT_TRUE(until([&] { return status_of(runner, "hook").counters.retried > 0; }));
    sinks[0].headers[0].value.text = "new";
    runner.apply(sinks);
    settle();
    EXPECT_EQ(status_of(runner, "hook").in_flight, 0U) << "none waits with the old one";
    EXPECT_EQ(status_of(runner, "hook").breaker, BreakerState::kClosed);
    EXPECT_EQ(server.seen.size(), 1U) << "the pause holds";
    sinks[0].url.text += "/other";
    runner.apply(sinks);
    EXPECT_TRUE(until([&] { return outbox.owed["hook"].empty(); }));
    for (const std::string& end : outbox.ended) {
        EXPECT_TRUE(end.ends_with(" delivered")) << end;
    }
}

TEST_F(RunnerTest, BeginsNothingWhileItDoesNotLead) {
    Runner runner = make(held());
    const std::vector sinks{config("hook")};
    runner.apply(sinks);
    runner.lead(false);
    outbox.add("hook", 1);
    settle();
    EXPECT_TRUE(attempts.ids.empty());
    runner.lead(true);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
}

TEST_F(RunnerTest, CallbacksUnderWayAreHarmlessAfterIt) {
    auto runner = std::make_unique<Runner>(loop, outbox, held(), RunnerOptions{GroupId(3), 1, {}});
    const std::vector sinks{config("hook")};
    runner->apply(sinks);
    outbox.add("hook", 1);
    EXPECT_TRUE(until([&] { return attempts.ids.size() == 1; }));
    outbox.add("hook", 2);  // Its ready() and the read's answer come after the runner's end.
    loop.turn();
    runner.reset();
    EXPECT_EQ(attempts.destroyed, 1);
    settle();
    EXPECT_TRUE(outbox.ended.empty());
}

TEST_F(RunnerTest, KeepsTheOrderOfAKeyOverHttp) {
    std::map<std::string, int> tries;
    HttpServer server(loop, [&](const SeenRequest& request) {
        return answer(++tries[request.body] % 3 == 0 ? 200 : 503);
    });
    Runner runner = make(all_sinks(loop, {}, [](std::string_view) {}));
    std::vector sinks{config("hook", server.url())};
    sinks[0].ordered_by_key = true;
    sinks[0].max_in_flight = 4;
    runner.apply(sinks);
    for (std::uint64_t n = 1; n <= 30; ++n) {
        std::string request;
        append_http_request({"", "", {}, std::to_string(n)}, request);
        outbox.add("hook", n, n % 2 == 0 ? "even" : "odd", request);
    }
    EXPECT_TRUE(until([&] { return outbox.ended.size() == 30; }));
    int last[2] = {0, 0};
    for (const SeenRequest& request : server.seen) {
        const int n = std::stoi(request.body);
        EXPECT_GE(n, last[n % 2]);
        last[n % 2] = n;
    }
    EXPECT_EQ(server.seen.size(), 90U);
}

TEST(PolicyOf, TakesWhatTheRuleSetSays) {
    SinkConfig sink = config("hook");
    sink.retry = {10, 20, 3, 4};
    sink.ordered_by_key = true;
    const SinkPolicy policy = policy_of(sink);
    EXPECT_EQ(policy.backoff_initial_ms, 10U);
    EXPECT_EQ(policy.backoff_max_ms, 20U);
    EXPECT_EQ(policy.attempts_max, 3U);
    EXPECT_EQ(policy.age_max_ms, 4'000U);
    EXPECT_EQ(policy.dead_letter, "lost");
    EXPECT_TRUE(policy.ordered_by_key);
}

}  // namespace
}  // namespace causeway::rules
