// Runners and the pool of destinations together, with a destination that the test steers.
#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "core/base/random.h"
#include "rules/runner/runner.h"
#include "rules/sink/delivery_ids.h"
#include "test/core/io/support.h"

namespace causeway::rules::destinations_test {

// What all destinations of a test have seen, and how they answer.
struct Server {
    std::mutex mutex;
    std::vector<std::string> written;
    std::vector<std::size_t> batches;
    int connections = 0;
    std::function<DeliveryOutcome(const Record&)> answer = [](const Record&) {
        return delivered();
    };
    std::atomic<bool> hangs{false};
    std::atomic<int> hanging{0};
};
Server* server = nullptr;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

class Steered final : public Destination {
public:
    std::vector<DeliveryOutcome> write(std::span<const Record> records,
                                       Deadline& deadline) override {
        if (server->hangs && records[0].body.starts_with("slow")) {
            ++server->hanging;
            while (server->hangs && !deadline.over()) {
                std::this_thread::sleep_for(std::chrono::milliseconds(1));
            }
        }
        const std::lock_guard lock(server->mutex);
        server->batches.push_back(records.size());
        std::vector<DeliveryOutcome> outcomes;
        for (const Record& record : records) {
            const bool broken = !outcomes.empty() && outcomes.back().kind == OutcomeKind::kRetry;
            outcomes.push_back(broken ? DeliveryOutcome(outcomes.back()) : server->answer(record));
            if (outcomes.back().kind == OutcomeKind::kDelivered) {
                server->written.emplace_back(record.body);
            }
        }
        return outcomes;
    }
    std::vector<TrialStep> examine(const Record* /*sample*/, Deadline& /*deadline*/) override {
        return {};
    }
};

std::unique_ptr<Destination> make_steered(const DestinationOptions& /*options*/) {
    const std::lock_guard lock(server->mutex);
    ++server->connections;
    return std::make_unique<Steered>();
}

// One set with its outboxes and its runner.
class Set final : public Outbox {
public:
    Set(io::Loop& loop, DestinationPool& pool, std::uint32_t id)
        : loop_(loop),
          runner_(loop, *this, all_sinks(loop, {}, nullptr, {&pool, "n1", GroupId(id)}),
                  {GroupId(id), id, {}}) {}

    void add(const std::string& sink, const std::string& body, bool with_id = true) {
        HttpRequestView request{{}, {}, {}, body};
        if (with_id) {
            request.headers = {{kIdProperty, ids_.next()}, {kMadeAtProperty, "1700000000000"}};
        }
        ++last_;
        std::string bytes;
        append_http_request(request, bytes);
        owed[sink][last_] = {last_, 1, {}, SharedBytes::copy(bytes)};
        loop_.post([this, sink] { ready_(sink); });
    }
    void read(std::string_view sink, std::uint64_t after, std::uint64_t bytes_max,
              Take take) override {
        loop_.post(
            [this, name = std::string(sink), after, bytes_max, take = std::move(take)]() mutable {
                const auto& all = owed[name];
                std::vector<OwedDelivery> some;
                std::uint64_t bytes = 0;
                for (auto at = all.upper_bound(after); at != all.end() && bytes < bytes_max; ++at) {
                    bytes += some.emplace_back(at->second).request.size();
                }
                take(std::move(some), 1, all.empty() ? last_ : all.begin()->first - 1);
            });
    }
    void done(std::string_view sink, std::uint64_t n, bool was_delivered, std::string_view reason,
              std::string_view /*dead_letter*/) override {
        EXPECT_EQ(owed[std::string(sink)].erase(n), 1U);
        if (!was_delivered) {
            given_up.emplace_back(reason);
        }
    }
    void on_role(absl::AnyInvocable<void(bool)> /*changed*/) override {}
    void on_ready(absl::AnyInvocable<void(std::string_view)> ready) override {
        ready_ = std::move(ready);
    }
    Runner& runner() { return runner_; }

    std::map<std::string, std::map<std::uint64_t, OwedDelivery>> owed;
    std::vector<std::string> given_up;

private:
    io::Loop& loop_;
    absl::AnyInvocable<void(std::string_view)> ready_;
    DeliveryIds ids_{7};
    std::uint64_t last_ = 0;
    Runner runner_;
};

SinkConfig sink_named(const std::string& id, BatchConfig batch) {
    SinkConfig sink;
    sink.id = id;
    sink.type = ActionKind::kPostgres;
    sink.batch = batch;
    sink.settings.values["max_per_s"] = "0";
    sink.timeout_ms = 600'000;
    sink.retry.initial_ms = sink.retry.max_ms = 1;
    return sink;
}

struct DestinationsTest : testing::Test {
    DestinationsTest() { server = &seen; }

    Set& add_set() {
        const auto id = static_cast<std::uint32_t>(sets.size() + 1);
        Set& set = *sets.emplace_back(std::make_unique<Set>(loop, pool, id));
        EXPECT_TRUE(set.runner().apply(sinks).empty());
        return set;
    }
    bool drained(const std::string& sink) {
        return io::run_until(loop, [&] {
            return std::ranges::all_of(sets, [&](auto& set) { return set->owed[sink].empty(); });
        });
    }

    Server seen;
    io::Loop loop;
    DestinationPool pool{make_steered};
    std::vector<SinkConfig> sinks{sink_named("db", {50, 0, 1U << 20U})};
    std::vector<std::unique_ptr<Set>> sets;
};

// More than a dispatcher reads ahead or keeps settled.
TEST_F(DestinationsTest, EachSetsOrderOutlastsFailuresChangesOfRulesAndOfLeaders) {
    constexpr int kEach = 20'000;
    Random failing(1);
    seen.answer = [&](const Record&) {
        return failing.below(700) == 0 ? to_retry("away") : delivered();
    };
    for (const char* name : {"a", "b", "c"}) {
        Set& set = add_set();
        for (int i = 0; i < kEach; ++i) {
            set.add("db", name + std::to_string(i));
        }
    }
    Random random(2);
    while (!sets[0]->owed["db"].empty()) {
        Runner& runner = sets[random.below(sets.size())]->runner();
        if (const std::uint64_t what = random.below(40); what == 0) {
            sinks[0].batch.items_max = 20 + static_cast<std::uint32_t>(random.below(3)) * 40;
            ASSERT_TRUE(runner.apply(sinks).empty());
        } else if (what == 1) {
            runner.lead(false);
            runner.lead(true);
        }
        loop.turn();
    }
    ASSERT_TRUE(drained("db"));
    std::map<char, int> next;
    for (const std::string& body : seen.written) {
        ASSERT_EQ(std::stoi(body.substr(1)), next[body[0]]++) << body;
    }
    EXPECT_EQ(next, (std::map<char, int>{{'a', kEach}, {'b', kEach}, {'c', kEach}}));
    EXPECT_GT(seen.connections, 20);
}

TEST_F(DestinationsTest, SetsShareAConnectionAndItsBatchesAndKeepItWhenRulesChange) {
    sinks[0].batch = {4, 3'600'000, 1U << 20U};
    add_set().add("db", "a");
    add_set().add("db", "b");
    for (int round = 0; round < 2; ++round) {
        for (int i = 0; i < 2 + 2 * round; ++i) {
            sets[0]->add("db", "c");
        }
        ASSERT_TRUE(drained("db"));
        ASSERT_TRUE(sets[0]->runner().apply(sinks).empty());
        ASSERT_TRUE(sets[1]->runner().apply(sinks).empty());
    }
    EXPECT_EQ(seen.batches, (std::vector<std::size_t>{4, 4}));
    EXPECT_EQ(seen.connections, 1);
}

TEST_F(DestinationsTest, ABatchIsBoundedInBytesButTakesOneDeliveryOfAnySize) {
    sinks[0].batch = {50, 0, 1024};
    Set& set = add_set();
    for (const std::size_t size : {400U, 400U, 400U, 5000U, 400U}) {
        set.add("db", std::string(size, 'x'));
    }
    ASSERT_TRUE(drained("db"));
    EXPECT_EQ(seen.written.size(), 5U);
    EXPECT_LE(std::ranges::max(seen.batches), 2U);
}

TEST_F(DestinationsTest, ARefusalIsOfOneDeliveryAndHidesTheSecret) {
    sinks[0].secrets = {{"password", {SecretText::From::kText, "hunter2"}}};
    seen.answer = [](const Record& record) {
        return record.body == "bad" ? refused("row: not\nwith hunter2") : delivered();
    };
    Set& set = add_set();
    set.add("db", "one");
    set.add("db", "bad");
    set.add("db", "made for HTTP", false);
    set.add("db", "two");
    ASSERT_TRUE(drained("db"));
    EXPECT_EQ(seen.written, (std::vector<std::string>{"one", "two"}));
    EXPECT_EQ(set.given_up,
              (std::vector<std::string>{"row: not with …",
                                        "request: it was made while the sink had another type"}));
}

TEST_F(DestinationsTest, AServerThatFailsInEachBatchUsesUpNoAttemptsOfThoseBehind) {
    sinks[0].retry.max_attempts = 3;
    int asked = 0;
    seen.answer = [&](const Record&) { return ++asked % 5 == 0 ? to_retry("cut") : delivered(); };
    Set& set = add_set();
    for (int i = 0; i < 200; ++i) {
        set.add("db", std::to_string(i));
    }
    ASSERT_TRUE(drained("db"));
    EXPECT_EQ(seen.written.size(), 200U);
}

TEST_F(DestinationsTest, AServerThatHangsHoldsUpNeitherAnotherSinkNorTheEnd) {
    sinks.push_back(sink_named("other", {50, 0, 1U << 20U}));
    seen.hangs = true;
    Set& set = add_set();
    set.add("db", "slow");
    ASSERT_TRUE(io::run_until(loop, [&] { return seen.hanging == 1; }));
    set.add("other", "quick");
    EXPECT_TRUE(drained("other"));
    EXPECT_EQ(set.owed["db"].size(), 1U);
}

TEST_F(DestinationsTest, APausedSinkKeepsWhatItIsOwed) {
    sinks.push_back(sink_named("other", {50, 0, 1U << 20U}));
    Set& set = add_set();
    set.runner().pause({"db"});
    set.add("db", "held");
    set.add("other", "passes");
    ASSERT_TRUE(drained("other"));
    EXPECT_EQ(set.runner().status()[0].counters.sent, 0U);
    set.runner().pause({});
    ASSERT_TRUE(drained("db"));
    EXPECT_EQ(seen.written, (std::vector<std::string>{"passes", "held"}));
}

TEST_F(DestinationsTest, APauseTakesBackABatchThatIsNotWrittenYet) {
    sinks[0].batch = {2, 3'600'000, 1U << 20U};
    Set& set = add_set();
    set.add("db", "one");
    ASSERT_TRUE(io::run_until(loop, [&] { return set.runner().status()[0].in_flight == 1; }));
    set.runner().pause({"db"});
    ASSERT_TRUE(io::run_until(loop, [&] { return set.runner().status()[0].in_flight == 0; }));
    set.runner().pause({});
    set.add("db", "two");
    ASSERT_TRUE(drained("db"));
    EXPECT_EQ(seen.written, (std::vector<std::string>{"one", "two"}));
}

TEST_F(DestinationsTest, WithoutItsSecretASinkGoesOnOnlyWhereItWas) {
    Set& set = add_set();
    sinks[0].secrets = {{"password", {SecretText::From::kEnv, "CAUSEWAY_SINK_NOT_SET"}}};
    EXPECT_EQ(set.runner().apply(sinks).size(), 1U);
    EXPECT_TRUE(set.runner().status()[0].configured);
    sinks[0].settings.values["table"] = "another";
    EXPECT_EQ(set.runner().apply(sinks).size(), 1U);
    EXPECT_FALSE(set.runner().status()[0].configured);
}

TEST(DeliveryIdsTest, TheyAscendAndBeginWithTheIncarnation) {
    DeliveryIds ids(0xAB00000000000001);
    EXPECT_EQ(ids.next(), "ab00000000000001-000000000001");
    for (int i = 0; i < 254; ++i) {
        ids.next();
    }
    EXPECT_EQ(ids.next(), "ab00000000000001-000000000100");
}

}  // namespace causeway::rules::destinations_test
