// One client fills what waits in a set for a stream's definition or for the rules, and its
// neighbours go on (INV-fair-share).
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/keyed/model.h"
#include "core/state/table/queues.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"
#include "test/core/state/sets.h"

namespace causeway::state::shared_waits {
namespace {

constexpr std::uint64_t kMebibyte = 1U << 20;

// Effect: the row of the set's stream to itself counts this much more, and the set is loaded again.
// Real items up to the limits would take gigabytes. Precondition: the stream has had an item.
void add_ballast(Rig& rig, std::uint64_t messages, std::uint64_t bytes) {
    const std::string key = key_of(Table::kQueue, std::string_view("sself"));
    std::string row;
    Queue self;
    self.kind = QueueKind::kSelf;
    ASSERT_TRUE(rig.kv().get(key, row) && decode(row, self));
    self.messages += messages;
    self.bytes += bytes;
    row.clear();
    encode(self, row);
    rig.kv().put(key, row);
    rig.restart();
}

// The output of a rule with memory that runs again for each message.
std::string observation_of(const Rig& rig, const std::string& key, const std::string& client) {
    keyed::Observation observation;
    observation.name = {"rule", 1};
    observation.key = key;
    observation.budget = {1'000, kMebibyte, 60'000};
    observation.at = rig.now();
    observation.runs_rule_for_every_message = true;
    observation.message.client_id = client;
    std::string bytes;
    encode(observation, bytes);
    std::string outputs;
    append_route_output({RouteKind::kObservation, key, {}, bytes, 0, 0, false, {}}, outputs);
    return outputs;
}

bool is_accepted(Rig& rig, std::string_view client, std::string_view topic,
                 std::string_view outputs, std::uint64_t payload_bytes) {
    Publish command;
    command.client_id = client;
    command.topic = topic;
    command.qos = 1;
    command.outputs = outputs;
    return rig.publish(0, command, std::string(payload_bytes, 'x')) == ResultCode::kOk;
}

// The device red/wild has 24 offline sessions, and red/calm has one. Each inbox holds one message.
class OneFlood : public StateTest {
protected:
    OneFlood() {
        limits.inbox.messages_max = 1;
        limits.events =
            mask_of(EventKind::kMessageDropped) | mask_of(EventKind::kClientDisconnected);
        rig.limits(limits);
        stream = rig.hello(1);
        for (int i = 0; i < 24; ++i) {
            leave_session("red/wild", "away" + std::to_string(i));
        }
        leave_session("red/calm", "calm");
    }
    Open login(std::string_view device, std::string_view client) {
        Open command;
        command.client_id = client;
        command.nonce = ++nonce;
        command.session_expiry_interval_s = 3600;
        command.opener.device = device;
        return command;
    }
    void leave_session(std::string_view device, const std::string& client) {
        const std::uint64_t epoch = rig.open(stream, login(device, client)).epoch;
        rig.subscribe(stream, epoch, device, 1);
        rig.close(stream, epoch, CloseReason::kNormal);
    }
    // Pushes 1 MiB out of each inbox of the device in one command. Returns the events it dropped.
    std::uint64_t evict(std::string_view device) {
        rig.publish(device, std::string(kMebibyte, 'x'));
        const std::uint64_t before = rig.counters().events_dropped;
        rig.publish(device, "x");
        return rig.counters().events_dropped - before;
    }
    // Whether a publish for a rule with memory is accepted. If it is, its recall must wait.
    bool observes(const std::string& client, std::uint64_t payload_bytes = 1) {
        const bool accepted =
            is_accepted(rig, client, "door", observation_of(rig, client, client), payload_bytes);
        EXPECT_EQ(rig.out().self_items.size(), accepted ? 1U : 0U);
        return accepted;
    }
    int large_observations(const std::string& client) {
        int accepted = 0;
        while (accepted < 40 && observes(client, kMebibyte)) {
            ++accepted;
        }
        return accepted;
    }
    // A neighbour's connection is lost. Returns what this left for the rules, in words.
    std::string lose_neighbour() {
        const std::string body = make_body({}, "gone");
        Open command = login("blue/d1", "blue/d1");
        command.will = WillView{"blue/d1/will", body, 0, 0, 1, false};
        rig.close(stream, rig.open(stream, command).epoch);
        std::uint64_t will = 0;
        std::string left;
        for (const SelfItem& item : rig.out().self_items) {
            will = item.event.empty() ? item.n : will;
            left += item.event.empty() ? "" : "event, ";
        }
        const std::string outputs = observation_of(rig, "blue/d1", "blue/d1");
        EXPECT_EQ(rig.run(0, SelfPublish{will, outputs, 1}).code, ResultCode::kOk);
        return left + (rig.out().self_items.empty() ? "will" : "will, its recall");
    }
    void let_rules_see(std::uint64_t bytes) {
        std::vector<std::string> commands;
        for (const SelfItem& item : rig.machine().read_self(0, bytes)) {
            commands.push_back(rig.numbered(0, SelfPublish{item.n, {}, 1}));
        }
        rig.entry(commands);
    }

    StateLimits limits{.level = kLevelServedMin};
    StreamId stream = 0;
    std::uint64_t nonce = 0;
};
CAUSEWAY_STATE_TESTS_OF(WaitingForRules, OneFlood);

TEST_P(WaitingForRules, PublishesForRulesWithMemoryHaveAReserve) {
    add_ballast(rig, 0, PeerChannelReserves::kDeferredRunBytesMax - 4 * kMebibyte);
    EXPECT_EQ(evict("red/wild"), 0U);
    EXPECT_EQ(large_observations("red/wild"), 3) << "a ninth of 32 MiB";
    rig.restart();
    EXPECT_FALSE(observes("red/wild", kMebibyte));
    EXPECT_TRUE(observes("red/calm", kMebibyte));
    EXPECT_TRUE(observes("blue/d1", kMebibyte));

    let_rules_see(8 * kMebibyte);
    rig.restart();
    EXPECT_EQ(large_observations("red/wild"), 3) << "repaid, though too much still waits";
}

TEST_P(WaitingForRules, OnlyTheOffendersEventsAreDropped) {
    add_ballast(rig, 0, PeerChannelReserves::kEventBytesMax - 4 * kMebibyte);
    EXPECT_EQ(evict("red/wild"), 6U) << "4 fit below the limit, and 14 into a ninth of 128 MiB";
    rig.restart();
    EXPECT_EQ(evict("red/wild"), 24U);
    EXPECT_EQ(evict("red/calm"), 0U);
    EXPECT_EQ(lose_neighbour(), "event, will, its recall");
    EXPECT_TRUE(observes("blue/d1"));

    let_rules_see(4 * kMebibyte);
    EXPECT_EQ(evict("red/calm"), 0U);
    EXPECT_EQ(evict("red/wild"), 24U) << "a part of the loans is still out";
}

TEST_P(WaitingForRules, TheReservesAlsoStandBehindTheCounts) {
    add_ballast(rig, 2U << 20, 0);
    EXPECT_EQ(evict("red/wild"), 10U);
    rig.restart();
    EXPECT_EQ(lose_neighbour(), "event, will, its recall");
    EXPECT_TRUE(observes("blue/d1"));
}

// Clients publish in set 1, and nothing reaches set 2 until the test lets it.
class LaggingWay : public ::testing::TestWithParam<Rig::Mode> {
protected:
    LaggingWay() { sets.limits(limits); }
    // Whether set 1 accepts a record for a new stream that is at home in set 2.
    bool records(std::string stream, std::uint64_t bytes) {
        while (sets.home(stream) != 2) {
            stream += "s";
        }
        const std::string body = make_body({}, std::string(bytes, 'x'));
        std::string outputs;
        append_route_output({RouteKind::kStream, stream, {}, body, 0, 0, false, {}}, outputs);
        return is_accepted(rig, "c", topic, outputs, 1);
    }

    StateLimits limits{.level = kLevelServedMin};
    Sets sets{2, GetParam()};
    Rig& rig = sets.rig(1);
    std::string topic = sets.key_in(1);
};
CAUSEWAY_STATE_TESTS_OF(WaitingBehindAWay, LaggingWay);

TEST_P(WaitingBehindAWay, EachNewStreamHasAPartOfTheReserve) {
    for (const std::uint64_t bytes : {15 * kMebibyte / 2, 15 * kMebibyte / 2, 4 * kMebibyte}) {
        EXPECT_TRUE(records("red", bytes)) << "the last goes beyond the limit and its reserve";
    }
    EXPECT_FALSE(records("red", 1));
    EXPECT_TRUE(records("blue", 600'000));
    rig.restart();
    EXPECT_TRUE(records("blue", 600'000));
    EXPECT_FALSE(records("blue", 1)) << "it has half of 2 MiB";
    EXPECT_FALSE(records("red", 1));
    EXPECT_TRUE(records("green", 1));

    sets.pump();
    streaming::Totals all = rig.statistics().streams;
    all += sets.rig(2).statistics().streams;
    EXPECT_EQ(all.routed, 6U);
    EXPECT_EQ(all.waiting, 0U);
}

TEST_P(WaitingBehindAWay, APublishCanUseTheReservesOfWaysAndOfRulesTogether) {
    limits.peer.bytes_max = 1'000'000;
    limits.events = mask_of(EventKind::kMessageDropped);
    sets.limits(limits);
    const std::string app = sets.key_in(2);
    sets.subscribe(app, sets.open(app, 1), topic);
    sets.pump();
    rig.publish(sets.key_in(1, 1), "an event, since nobody subscribes");
    add_ballast(rig, 0, PeerChannelReserves::kDeferredRunBytesMax);
    int accepted = 0;
    while (accepted < 40 && is_accepted(rig, "red/wild", topic, {}, 50'000)) {
        ++accepted;
    }
    EXPECT_LT(accepted, 40);
    EXPECT_FALSE(
        is_accepted(rig, "red/wild", topic, observation_of(rig, topic, "red/wild"), 50'000));
    EXPECT_TRUE(is_accepted(rig, "blue/d1", topic, observation_of(rig, topic, "blue/d1"), 1));
}

}  // namespace
}  // namespace causeway::state::shared_waits
