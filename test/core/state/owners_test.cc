// Owners share each budget of a set (INV-fair-share), also when it restarts after every entry.
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/message/usage.h"
#include "core/queue/command.h"
#include "core/state/table/tables.h"
#include "core/streaming/command.h"
#include "core/streaming/group.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

constexpr ResultCode kRefused = ResultCode::kQuotaExceeded;

Holding holding_in(Rig& rig, std::string_view owner, Budget budget) {
    UsageView view;
    const RecordsFound found = rig.machine().read_records({std::string(kUsageQuery), false, {}, 1});
    EXPECT_TRUE(decode(found.records.at(0).value, view));
    for (const OwnerUsage& one : view.owners) {
        for (const Holding& holding : one.holdings) {
            if (one.owner == owner && holding.budget == budget) {
                return holding;
            }
        }
    }
    return {};
}

// How often the attempt succeeds before it first fails.
int successes(const auto& attempt) {
    int count = 0;
    while (count < 1'000 && attempt()) {
        ++count;
    }
    return count;
}

class OneSet : public StateTest {
protected:
    OneSet() {
        limits.level = kLevel;
        limits.retained.messages_max = 90;
        limits.sessions_max = 45;
        rig.limits(limits);
    }
    ResultCode retain(std::string_view holder, const std::string& topic,
                      std::string_view payload = "x") {
        Publish publish;
        publish.topic = topic;
        publish.retain = true;
        publish.holder = holder;
        return rig.publish(0, publish, payload);
    }
    bool retains(std::string_view holder) {
        return retain(holder, "t/" + std::to_string(next++)) != kRefused;
    }
    int retains_all(std::string_view holder) {
        return successes([&] { return retains(holder); });
    }
    ResultCode open(const std::string& client, const Opener& opener) {
        Open command;
        command.client_id = client;
        command.nonce = ++next;
        command.session_expiry_interval_s = 60;
        command.opener = opener;
        const CommandResult result = rig.run(stream, command);
        decode(result.detail, opened);
        return result.code;
    }
    bool opens_as_user(std::string_view user) {
        return open("c" + std::to_string(next), {.device = user, .user = true}) == ResultCode::kOk;
    }
    std::uint64_t held(std::string_view owner, Budget budget) {
        return holding_in(rig, owner, budget).held;
    }
    mq::Fault send(std::string_view holder, std::string_view queue) {
        const std::string body = make_body({}, std::string(900, 'x'));
        mq::Send command;
        command.messages.emplace_back().body = body;
        command.holder = holder;
        mq::Answer answer;
        EXPECT_TRUE(decode(rig.run(stream, mq::Command{queue, command}).detail, answer));
        return answer.outcomes.at(0).fault;
    }

    StateLimits limits;
    StreamId stream = rig.hello(1);
    std::uint64_t next = 0;
    OpenAnswer opened;
};
CAUSEWAY_STATE_TESTS_OF(Owners, OneSet);

TEST_P(Owners, OneOwnerGetsExactlyTheLimit) {
    EXPECT_EQ(successes([&] { return retains("red/d" + std::to_string(next)); }), 90);
}

TEST_P(Owners, OthersHaveAReserveOfAnEighth) {
    EXPECT_EQ(retains_all("red/d1"), 90);
    EXPECT_EQ(retains_all("blue/d1"), 10);
    EXPECT_EQ(retains_all("@token:a"), 1);
    EXPECT_EQ(retains_all("red/d1"), 0);
    EXPECT_EQ(holding_in(rig, "red", Budget::kRetainedMessages),
              (Holding{Budget::kRetainedMessages, 90, "d1", 90, 0}));
}

TEST_P(Owners, ADeviceDoesNotAnswerForAMuchLargerOneOfItsProduct) {
    EXPECT_EQ(retains_all("red/d1"), 90);
    EXPECT_EQ(retains_all("red/d2"), 10);
}

TEST_P(Owners, TheLargestIsRefusedFirst) {
    for (int i = 0; i < 30; ++i) {
        ASSERT_TRUE(retains("blue/d1"));
    }
    EXPECT_EQ(retains_all("red/d1"), 63);
    EXPECT_TRUE(retains("blue/d1"));
}

TEST_P(Owners, WhatIsFarBeyondTheLimitLeavesTheReserve) {
    EXPECT_EQ(retains_all("red/d1"), 90);
    limits.retained.messages_max = 18;
    rig.limits(limits);
    EXPECT_EQ(retains_all("blue/d1"), 2);
    EXPECT_EQ(retains_all("red/d2"), 0);
}

TEST_P(Owners, AMessageIsOfWhoeverHasRetainedItLast) {
    retain("red/d1", "t");
    retain("blue/d1", "t", "longer");
    EXPECT_EQ(held("red", Budget::kRetainedMessages), 0);
    EXPECT_EQ(held("blue", Budget::kRetainedBytes), rig.statistics().retained_bytes);
    retain("", "t", "");
    for (const Table table : {Table::kAccount, Table::kRetainer}) {
        rig.kv().scan(key_of(table), after_prefix(key_of(table)), [](auto key, auto /*row*/) {
            ADD_FAILURE() << key;
            return true;
        });
    }
}

TEST_P(Owners, WhatWasStoredBelowTheLevelHasNoOwner) {
    Rig older(GetParam());
    limits.level = 12;
    older.limits(limits);
    Publish publish;
    publish.topic = "t";
    publish.retain = true;
    publish.holder = "red/d1";
    older.publish(0, publish, "x");
    older.run(0, RecordPut{"red/d1", kAnyRevision, "record"});
    Open command;
    command.client_id = "any/id";
    command.opener.device = "red/d1";
    older.open(older.hello(1), command);
    EXPECT_EQ(older.run(0, SetQuota{"red", {}}).code, ResultCode::kInvalid);
    older.rise();
    for (const Budget budget : {Budget::kRetainedMessages, Budget::kDevices, Budget::kSessions}) {
        EXPECT_EQ(holding_in(older, "", budget).held, 1) << name(budget);
    }
    older.run(0, RecordPut{"red/d2", kAnyRevision, "record"});
    older.run(0, RecordDelete{"red/d1"});
    EXPECT_EQ(holding_in(older, "red", Budget::kDevices).held, 1);
}

TEST_P(Owners, AQuotaHoldsForTheOwnerAndForEachDevice) {
    rig.run(0, SetQuota{"red", {{Budget::kRetainedMessages, 7, 4}}});
    EXPECT_EQ(retains_all("red/d1"), 4);
    EXPECT_EQ(retains_all("red/d2"), 3);
    EXPECT_NE(retain("red/d1", "t/0"), kRefused);
    rig.run(0, SetQuota{"red", {}});
    EXPECT_TRUE(retains("red/d1"));
}

TEST_P(Owners, SessionsOfOneUserLeaveRoomForOthers) {
    EXPECT_EQ(successes([&] { return opens_as_user("users/ann"); }), 45);
    EXPECT_TRUE(opens_as_user("users/bob"));
    EXPECT_EQ(open("blue/d1", {.device = "blue/d1", .own_id = true}), ResultCode::kOk);
    EXPECT_EQ(open("custom", {.device = "blue/d2", .own_id = true}), ResultCode::kOk);
    EXPECT_EQ(held("blue", Budget::kSessions), 2);
    EXPECT_EQ(holding_in(rig, "users", Budget::kSessions).largest, "ann");
}

TEST_P(Owners, AnyClientIdIsCountedAndKeptFromOtherDevices) {
    const Opener red{.device = "red/d1", .sessions_max = 2, .identity = 7};
    EXPECT_EQ(open("a", red), ResultCode::kOk);
    EXPECT_EQ(open("b", red), ResultCode::kOk);
    EXPECT_EQ(open("c", red), kRefused);
    EXPECT_EQ(open("a", red), ResultCode::kOk);
    EXPECT_TRUE(opened.session_present);
    EXPECT_EQ(open("a", {.device = "blue/d1", .identity = 8}), ResultCode::kConflict);
    EXPECT_EQ(open("a", {.device = "red/d2", .identity = 9}), ResultCode::kConflict);
    EXPECT_EQ(open("b", {.device = "blue/d1", .own_id = true, .identity = 8}), ResultCode::kOk);
    EXPECT_FALSE(opened.session_present);
}

TEST_P(Owners, ARetainedWillIsItsDevices) {
    Open command;
    command.client_id = "red/d1";
    command.opener = {.device = "red/d1", .own_id = true};
    const std::string body = make_body({}, "offline");
    command.will = WillView{.topic = "status", .body = body, .retain = true};
    rig.close(stream, rig.open(stream, command).epoch);
    EXPECT_EQ(holding_in(rig, "red", Budget::kRetainedMessages).largest, "d1");
}

TEST_P(Owners, AtLevel21StaleInboxesTakeNothingFromAnotherUsers) {
    limits.level = kLevelOfOnePool - 1;
    limits.inbox = {1'000, 1U << 30};
    limits.all_inboxes_bytes_max = 144U << 20;
    rig.limits(limits);
    const auto away = [&](std::string_view user, std::string_view filter) {
        ASSERT_TRUE(opens_as_user(user));
        rig.subscribe(stream, opened.epoch, filter, 1);
        rig.close(stream, opened.epoch);
    };
    for (int i = 0; i < 30; ++i) {
        away("users/ann", "ann");
    }
    away("users/bob", "bob");
    const std::string payload(1U << 20, 'x');
    for (int i = 0; i < 8; ++i) {
        rig.publish("ann", payload);
    }
    const std::uint64_t evicted = rig.counters().inbox.evicted;
    ASSERT_GT(held("users", Budget::kInboxBytes), limits.all_inboxes_bytes_max * 9 / 8);
    for (int i = 0; i < 12; ++i) {
        rig.publish("bob", payload);
    }
    EXPECT_EQ(rig.counters().inbox.evicted, evicted);
}

TEST_P(Owners, QueuesAreSharedWhenTheDiskRunsShort) {
    limits.queues_bytes_max = 20'000;
    rig.limits(limits);
    const int sent = successes([&] { return send("@red", "large") == mq::Fault::kNone; });
    EXPECT_GT(sent, 18);
    EXPECT_LE(held("@red", Budget::kQueueBytes), limits.queues_bytes_max);
    EXPECT_EQ(successes([&] { return send("@blue", "small") == mq::Fault::kNone; }), 2);
    rig.run(stream, mq::Command{"large", mq::Delete{}});
    EXPECT_EQ(held("@red", Budget::kQueues) + held("@red", Budget::kQueueBytes), 0);
    EXPECT_EQ(send("@blue", "small"), mq::Fault::kNone);
}

TEST_P(Owners, DecidedTransactionsCountUntilTheyAreForgotten) {
    limits.queues_bytes_max = 20'000;
    rig.limits(limits);
    int next = 1'000;
    const auto roll_back = [&](const char* holder, const char* queue, int number) {
        const std::string id = std::to_string(number);
        mq::Decide decide;
        decide.transaction = id;
        decide.holder = holder;
        mq::Answer answer;
        EXPECT_TRUE(decode(rig.run(stream, mq::Command{queue, decide}).detail, answer));
        return answer.fault;
    };
    EXPECT_EQ(successes([&] { return roll_back("@red", "many", next++) == mq::Fault::kNone; }),
              20'000 / 72);
    EXPECT_EQ(holding_in(rig, "@red", Budget::kQueueBytes).largest, "many");
    EXPECT_EQ(roll_back("@red", "many", 1'000), mq::Fault::kNone) << "a repeat needs no room";
    EXPECT_EQ(roll_back("@blue", "few", 1), mq::Fault::kNone);
    EXPECT_EQ(send("@blue", "few"), mq::Fault::kNone);
    rig.run(stream, mq::Command{"many", mq::Delete{}});
    EXPECT_EQ(held("@red", Budget::kQueueBytes), 20'000 / 72 * 72);
    rig.pass_s(mq::kDecisionMs / 1'000 + 2);
    rig.pass_s(1);
    EXPECT_EQ(held("@red", Budget::kQueueBytes), 0);
}

TEST_P(Owners, DeduplicationIdsCountAgainstAQuota) {
    rig.run(0, SetQuota{"@red", {{Budget::kQueueBytes, 720}}});
    mq::DefineTopic topic;
    topic.holder = "@red";
    rig.run(stream, mq::Command{"t", topic});
    const std::string body = make_body({}, "x");
    int next = 1'000;
    const auto publishes = [&] {
        const std::string id = std::to_string(next++);
        mq::FanOut published;
        published.messages.emplace_back().body = body;
        published.messages.back().deduplication_id = id;
        mq::Answer answer;
        EXPECT_TRUE(decode(rig.run(stream, mq::Command{"t", published}).detail, answer));
        return answer.outcomes.at(0).fault == mq::Fault::kNone;
    };
    EXPECT_EQ(successes(publishes), 10);
    mq::Prepare prepare;
    prepare.transaction = "1";
    prepare.holder = "@red";
    prepare.messages.emplace_back().body = body;
    mq::Answer refusal;
    EXPECT_TRUE(decode(rig.run(stream, mq::Command{"new", prepare}).detail, refusal));
    EXPECT_EQ(refusal.fault, mq::Fault::kFull) << "a new queue is no way round it";
    rig.pass_s(mq::kDeduplicationMs / 1'000 + 2);
    EXPECT_EQ(successes(publishes), 10);
}

TEST_P(Owners, AQueueThatATopicMakesIsItsOwners) {
    mq::DefineTopic topic;
    topic.holder = "@red";
    topic.settings.subscriptions.emplace_back().queue = "made";
    topic.settings.subscriptions.back().name = "s";
    rig.run(stream, mq::Command{"t", topic});
    const std::string body = make_body({}, "x");
    mq::FanOut published;
    published.messages.emplace_back().body = body;
    rig.run(stream, mq::Command{"t", published});
    EXPECT_EQ(holding_in(rig, "@red", Budget::kQueueBytes).largest, "made");
}

TEST_P(Owners, GroupsCountForWhoHasMadeThem) {
    namespace group = streaming::group;
    rig.run(0, SetQuota{"@red", {{Budget::kGroups, 1}}});
    const auto commit = [&](const char* holder, const char* group_name) {
        group::Answer answer;
        const group::Command command{group_name, group::Commit{{{{1, 0}, 1}}}, holder};
        EXPECT_TRUE(decode(rig.run(stream, command).detail, answer));
        return answer.refusal;
    };
    EXPECT_EQ(commit("@red", "a"), group::Refusal::kNone);
    EXPECT_EQ(commit("@red", "b"), group::Refusal::kOffsetsFull);
    EXPECT_EQ(commit("@blue", "a"), group::Refusal::kNone);
    EXPECT_EQ(held("@red", Budget::kOffsetBytes), 112);
    rig.run(stream, group::Command{"a", group::Erase{}});
    EXPECT_EQ(commit("@red", "b"), group::Refusal::kNone);
}

class OwnersInSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    OwnersInSets() {
        limits.level = kLevel;
        limits.retained.messages_max = 27;
        limits.streams_bytes_max = 20'000;
        sets.limits(limits);
    }
    // A rule in set 1 retains in set 2.
    bool republishes(std::string_view holder) {
        const std::string target = sets.key_in(2) + "/" + std::to_string(next++);
        const std::string body = make_body({}, "x");
        return routes({RouteKind::kRepublish, target, {}, body, 0, 1, true, {}}, holder);
    }
    bool routes(const RouteOutput& output, std::string_view holder = {}) {
        std::string outputs;
        append_route_output(output, outputs);
        const std::string topic = sets.key_in(1);
        Publish publish;
        publish.topic = topic;
        publish.outputs = outputs;
        publish.holder = holder;
        const ResultCode code = sets.publish("c", 0, publish, "payload").code;
        sets.pump();
        return code != kRefused;
    }
    // Returns the name of a new stream whose only partition is in set 2.
    std::string stream_of(const std::string& holder) {
        std::string stream = "s" + std::to_string(next++);
        const SlotMap& slots = sets.rig(1).machine().layout()->slots;
        while (slots.owner(streaming::slot_of_partition(stream, 0, 1)) != GroupId(2)) {
            stream += "s";
        }
        streaming::Settings settings;
        settings.partitions = 1;
        settings.retention_ms.reset();
        settings.holder = holder;
        sets.run(sets.home(stream), streaming::Command(streaming::Define{stream, 0, settings}));
        sets.pump();
        return stream;
    }

    Sets sets{2, GetParam()};
    StateLimits limits;
    int next = 0;
};
INSTANTIATE_TEST_SUITE_P(Modes, OwnersInSets,
                         ::testing::Values(Rig::Mode::kLive, Rig::Mode::kRestarting), mode_name);

TEST_P(OwnersInSets, OtherSetsRefuseOnlyWhoIsBeyondItsShare) {
    EXPECT_EQ(successes([&] { return republishes("red/d1"); }), 28);
    EXPECT_TRUE(republishes("red/d2"));
    EXPECT_TRUE(republishes("blue/d1"));
    limits.retained.messages_max = 40;
    sets.limits(limits);
    sets.pump();
    EXPECT_TRUE(republishes("red/d1"));
}

TEST_P(OwnersInSets, ManyDevicesBeyondAQuotaStopTheirWholeProduct) {
    sets.lead(2, SetQuota{"red", {{Budget::kRetainedMessages, 0}}});
    EXPECT_EQ(successes([&] { return republishes("red/d" + std::to_string(next)); }), 17);
    EXPECT_TRUE(republishes("blue/d1"));
}

TEST_P(OwnersInSets, ManyDevicesBeyondTheirOwnQuotaStopNoOther) {
    limits.retained.messages_max = 1'000;
    sets.limits(limits);
    sets.lead(2, SetQuota{"red", {{Budget::kRetainedMessages, kNoLimit, 0}}});
    for (std::size_t i = 0; i < Shortage::kExhaustedSharesMax + 2; ++i) {
        ASSERT_EQ(successes([&] { return republishes("red/d" + std::to_string(i)); }), 1);
    }
    EXPECT_TRUE(republishes("blue/d1"));
}

TEST_P(OwnersInSets, AFullStreamInAnotherSetStopsNoOther) {
    const std::string large = stream_of("@red");
    const std::string small = stream_of("@blue");
    const std::string body = make_body({}, std::string(900, 'x'));
    const auto appends = [&](const std::string& stream) {
        return routes({RouteKind::kStream, stream, "k", body, 0, 0, false, {}});
    };
    EXPECT_LT(successes([&] { return appends(large); }), 23);
    EXPECT_TRUE(appends(small));
    sets.run(sets.home(large), streaming::Command(streaming::Delete{large}));
    sets.pump();
    EXPECT_EQ(holding_in(sets.rig(2), "@red", Budget::kStreamBytes).held, 0);
    EXPECT_EQ(holding_in(sets.rig(1), "@blue", Budget::kStreams).held, 1);
}

TEST_P(OwnersInSets, WhatIsRetainedDuringAReplayComesOnce) {
    limits.retained.messages_max = 2'000;
    sets.limits(limits);
    const std::string prefix = sets.key_in(1);
    std::vector<std::string> others(1'100);
    for (std::string& command : others) {
        const std::string topic = prefix + "/a" + std::to_string(next++);
        const std::string body = make_body({}, "x");
        Publish publish;
        publish.topic = topic;
        publish.body = body;
        publish.retain = true;
        encode(CommandHeader{}, publish, command);
    }
    sets.rig(1).entry(others);
    std::size_t copies = 0;
    sets.on_outputs = [&](std::uint32_t /*set*/, const Outputs& out) {
        for (const StreamOutputs& stream : out.streams) {
            copies += stream.deliveries.size();
        }
    };
    for (const std::uint32_t home : {1U, 2U}) {
        const std::string client = sets.key_in(home, 1);
        sets.subscribe(client, sets.open(client, home), concat(prefix, "/+/of", home));
        const PeerBatch asked = sets.rig(2).machine().read_peer(GroupId(1), 0, 1U << 20);
        sets.lead(1, PeerItems{GroupId(2), asked.first, asked.items});
        sets.publish("c", 0, concat(prefix, "/z/of", home), "new", 1, true);
        sets.pump();
        EXPECT_EQ(std::exchange(copies, 0), 1) << "in set " << home;
    }
}

TEST_P(OwnersInSets, ASplitDividesWhatOwnersHold) {
    std::uint64_t retained = 0;
    for (int i = 0; i < 20; ++i) {
        Publish publish;
        const std::string topic = sets.key_in(1, i);
        publish.topic = topic;
        publish.retain = true;
        publish.holder = "red/d1";
        sets.publish("c", 0, publish, "x");
    }
    const std::uint32_t child = sets.split(1);
    sets.cross();
    sets.pump();
    for (const std::uint32_t set : {1U, child}) {
        const Holding half = holding_in(sets.rig(set), "red", Budget::kRetainedMessages);
        EXPECT_GT(half.held, 0);
        EXPECT_EQ(half.largest_held, half.held);
        retained += half.held;
    }
    EXPECT_EQ(retained, 20);
}

}  // namespace
}  // namespace causeway::state
