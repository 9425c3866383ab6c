// Offline sessions with common subscriptions share one log, and get what each would get alone.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "core/message/read_filter.h"
#include "core/message/session_admin.h"
#include "core/state/table/tables.h"
#include "test/core/state/sets.h"

namespace causeway::state::audiences_test {

using ::testing::ElementsAre;

std::size_t rows_in(Rig& rig, Table table) {
    std::size_t count = 0;
    rig.kv().scan(key_of(table), after_prefix(key_of(table)), [&count](auto, auto) {
        ++count;
        return true;
    });
    return count;
}

class AudienceTest : public StateTest {
protected:
    static constexpr int kFleet = 20;

    AudienceTest() {
        limits.level = kLevel;
        limits.inbox = {1'000'000, 1U << 30};
        limits.all_inboxes_bytes_max = 1U << 30;
        rig.limits(limits);
    }

    std::uint64_t connect(int device, std::string_view readable = {}) {
        const std::string id = "d" + std::to_string(device);
        Open command;
        command.client_id = id;
        command.session_expiry_interval_s = 3600;
        command.opener.readable = readable;
        return rig.open(stream, command).epoch;
    }
    // All devices subscribe to `filter` and to a topic of their own, and leave.
    void fleet_sleeps(std::string_view filter, std::string_view readable = {}) {
        std::vector<std::uint64_t> epochs;
        for (int device = 0; device < kFleet; ++device) {
            epochs.push_back(connect(device, readable));
            rig.subscribe(stream, epochs.back(), filter, 1);
            rig.subscribe(stream, epochs.back(), "to/" + std::to_string(device), 1);
        }
        for (const std::uint64_t epoch : epochs) {
            rig.close(stream, epoch);
        }
        rig.settle();
    }
    // Returns the payloads that the device gets, and acknowledges them.
    std::string wake(int device, std::string_view readable = {}) {
        const std::uint64_t epoch = connect(device, readable);
        std::string payloads;
        const StreamOutputs& out = rig.outputs(stream);
        for (const Delivery& delivery : out.deliveries) {
            payloads += payload_of(out.messages[delivery.message].body.view());
        }
        rig.ack(stream, {{epoch, 1, 60'000}});
        return payloads;
    }
    void publish_each(std::string_view topic, std::string_view payloads) {
        for (const char payload : payloads) {
            rig.publish(topic, std::string(1, payload));
        }
    }
    session_admin::View read(const session_admin::Query& query) {
        session_admin::View view;
        const RecordsFound found =
            rig.machine().read_records({session_admin::record_key_of(query), false, {}, 1});
        EXPECT_TRUE(decode(found.records.at(0).value, view));
        return view;
    }

    StateLimits limits;
    StreamId stream = rig.hello(1);
};
CAUSEWAY_STATE_TESTS_OF(Audiences, AudienceTest);

TEST_P(Audiences, ABroadcastIsStoredOnceUntilTheLastHasIt) {
    fleet_sleeps("all");
    rig.written();
    const std::uint64_t cost = rig.cost();
    rig.publish("all", "a");
    EXPECT_LE(rig.written(), 4U);
    EXPECT_LE(rig.cost() - cost, 4U);
    publish_each("all", "bc");
    EXPECT_EQ(rig.statistics().inbox_messages, 3U * kFleet);
    for (int device = 0; device < kFleet; ++device) {
        EXPECT_EQ(rows_in(rig, Table::kAudienceLog), 3U);
        EXPECT_EQ(wake(device), "abc");
    }
    EXPECT_EQ(rows_in(rig, Table::kAudience) + rows_in(rig, Table::kBody), 0U);
    EXPECT_EQ(rig.statistics().inbox_bytes, 0U);
}

TEST_P(Audiences, OwnMessagesKeepTheirPlaceAndOverlapsComeOnce) {
    fleet_sleeps("to/#");
    publish_each("to/all", "ab");
    publish_each("to/3", "c");
    publish_each("to/all", "d");
    publish_each("to/4", "e");
    EXPECT_EQ(wake(3), "abcde");
    EXPECT_EQ(wake(4), "abcde");
    EXPECT_EQ(wake(5), "abcde");
}

TEST_P(Audiences, AFilterThatIsPartlyDeniedIsNotShared) {
    std::string readable;
    append_read_rule(false, kReadRuleAnyQos, "all/secret", readable);
    append_read_rule(true, kReadRuleAnyQos, "#", readable);
    fleet_sleeps("all/#", readable);
    rig.publish("all/secret", "s");
    rig.publish("all/news", "n");
    EXPECT_EQ(wake(0, readable), "n");
}

TEST_P(Audiences, ALimitKeepsTheNewestAndShortensTheLog) {
    limits.inbox.messages_max = 4;
    rig.limits(limits);
    fleet_sleeps("all");
    publish_each("all", "abcdefg");
    EXPECT_EQ(wake(0), "defg");
    rig.settle();
    EXPECT_EQ(rows_in(rig, Table::kAudienceLog), 4U);
    EXPECT_EQ(rig.counters().inbox.evicted, 3U * kFleet);
    EXPECT_EQ(wake(1), "defg");
}

TEST_P(Audiences, AFullDiskDropsOnlyWhatItMust) {
    constexpr std::uint64_t kBytes = 16U << 10;
    limits.all_inboxes_bytes_max = 40 * kBytes;
    rig.limits(limits);
    fleet_sleeps("all");
    rig.pass_s(61);
    for (int i = 0; i < 60; ++i) {
        EXPECT_EQ(rig.publish("all", std::string(kBytes, 'x')), ResultCode::kOk);
        rig.settle();
    }
    EXPECT_LE(rig.statistics().inbox_bytes, limits.all_inboxes_bytes_max);
    EXPECT_GE(rig.statistics().inbox_messages, 37U * kFleet);
}

TEST_P(Audiences, ALongLogOfEndedSessionsIsErasedInSteps) {
    fleet_sleeps("all");
    rig.entry(std::vector<std::string>(700, rig.publish_command("all", "x", 1)));
    rig.pass_s(3601);
    rig.settle();
    EXPECT_EQ(rig.counters().inbox.session_ended, 700U * kFleet);
    EXPECT_EQ(rows_in(rig, Table::kAudienceLog) + rows_in(rig, Table::kAudience), 0U);
}

TEST_P(Audiences, AnOperatorSeesAndClearsWhatAMemberIsOwed) {
    using Kind = session_admin::Query::Kind;
    fleet_sleeps("all");
    EXPECT_EQ(read({Kind::kSessions, "", "", 100, true}).sessions.size(), 0U);
    publish_each("all", "ab");
    publish_each("to/3", "c");
    publish_each("all", "d");
    EXPECT_EQ(read({Kind::kSessions, "", "", 100, true}).sessions.size(), kFleet + 0U);
    EXPECT_EQ(read({Kind::kSubscribers, "all"}).sessions.size(), kFleet + 0U);
    const session_admin::SessionView seen = read({Kind::kSession, "d3"}).sessions.at(0);
    std::vector<std::string> listed;
    listed.reserve(seen.inbox.size());
    for (const session_admin::MessageView& message : seen.inbox) {
        listed.push_back(std::to_string(message.n) + message.topic);
    }
    EXPECT_THAT(listed, ElementsAre("1all", "2all", "3to/3", "4all"));
    rig.publish("all", "e");
    rig.run(0, session_admin::Command{session_admin::Command::Action::kClearInbox, seen.id, 0,
                                      seen.inbox_tail});
    rig.publish("all", "f");
    EXPECT_EQ(wake(3), "ef");
}

TEST_P(Audiences, SessionsThatSleptBeforeTheRiseJoin) {
    Rig old(GetParam());
    limits.level = 21;
    old.limits(limits);
    const StreamId loop = old.hello(1);
    for (int device = 0; device < kFleet; ++device) {
        const std::uint64_t epoch = old.open(loop, "d" + std::to_string(device), 1);
        old.subscribe(loop, epoch, "all", 1);
        old.close(loop, epoch);
    }
    old.publish("all", "a");
    old.rise();
    old.settle();
    old.publish("all", "b");
    EXPECT_EQ(rows_in(old, Table::kAudienceMember), kFleet + 0U);
    old.open(loop, "d7", 2);
    EXPECT_THAT(old.delivered(loop), ElementsAre("2 n1 q1 all=a", "2 n2 q1 all=b"));
}

TEST_P(Audiences, CopiesInFlightNeedNoRowsAndAreSentAgain) {
    const std::uint64_t first = rig.open(stream, "a", 1);
    const std::uint64_t second = rig.open(stream, "b", 2);
    rig.subscribe(stream, first, "all", 1);
    rig.subscribe(stream, second, "all", 1);
    publish_each("all", "abc");
    EXPECT_EQ(rows_in(rig, Table::kItem), 0U);
    rig.ack(stream, {{first, 1, 3}, {second, 2, 2}});
    rig.open(stream, "b", 3);
    EXPECT_THAT(rig.delivered(stream), ElementsAre("3 n1 q1 all=a dup", "3 n3 q1 all=c dup"));
}

// A fleet that comes and goes by a seed, in two sets of which one splits.
class Fleet {
public:
    Fleet(std::uint32_t level, Rig::Mode mode, std::uint64_t seed) : sets_(2, mode), random_(seed) {
        StateLimits limits;
        limits.level = level;
        limits.inbox = {1'000'000, 1U << 30};
        sets_.limits(limits);
        sets_.on_outputs = [this](std::uint32_t, const Outputs& out) { note(out); };
    }

    // Returns what each device was sent.
    std::map<std::uint64_t, std::vector<std::string>> play() {
        for (std::uint64_t device = 0; device < kDevices; ++device) {
            toggle(device);
            subscribe(device, "p/+/all", 1, 0);
            subscribe(device, device % 2 == 0 ? "p/+/even" : "p/#", 2, 7);
        }
        for (int turn = 0; turn < 150; ++turn) {
            if (turn == 100) {
                sets_.split(1);
                publish(turn);
                sets_.cross();
            }
            act(turn);
            sets_.pump();
            logs_seen += rows_in(sets_.rig(1), Table::kAudienceLog);
        }
        for (std::uint64_t device = 0; device < kDevices; ++device) {
            if (!epochs_.contains(device)) {
                toggle(device);
            }
        }
        sets_.pump();
        return sent_;
    }

    std::size_t logs_seen = 0;

private:
    static constexpr std::uint64_t kDevices = 36;

    static std::string id_of(std::uint64_t device) { return "p/d" + std::to_string(device); }

    void act(int turn) {
        const std::uint64_t device = random_.below(kDevices);
        const bool is_connected = epochs_.contains(device);
        const std::uint64_t dice = random_.below(10);
        if (dice < 4) {
            publish(turn);
        } else if (dice < 8 || !is_connected) {
            toggle(device);
        } else if (dice == 8) {
            subscribe(device, id_of(device) + "/#", 1, 9);
        } else {
            sets_.run(sets_.home(id_of(device)),
                      Ack{{{epochs_[device], 1 + random_.below(3), 1 + random_.below(40)}}});
        }
    }
    void publish(int turn) {
        const std::string topic =
            id_of(random_.below(kDevices)) + (random_.below(2) == 0 ? "/all" : "/even");
        sets_.publish("", 0, topic, std::to_string(turn),
                      static_cast<std::uint8_t>(random_.below(3)));
    }
    void toggle(std::uint64_t device) {
        const std::string id = id_of(device);
        if (const auto epoch = epochs_.extract(device)) {
            sets_.run(sets_.home(id), Close{epoch.mapped(), CloseReason::kLost, {}});
        } else {
            epochs_[device] = sets_.open(id, device);
        }
    }
    void subscribe(std::uint64_t device, std::string_view filter, std::uint8_t qos,
                   std::uint32_t identifier) {
        SubscriptionRequest request;
        request.filter = filter;
        request.qos = qos;
        request.identifier = identifier;
        sets_.subscribe(id_of(device), epochs_[device], {request});
        sets_.pump();
    }
    void note(const Outputs& out) {
        for (const StreamOutputs& stream : out.streams) {
            for (const Delivery& delivery : stream.deliveries) {
                sent_[delivery.nonce].push_back(to_text(stream, delivery));
            }
        }
    }

    Sets sets_;
    Random random_;
    std::map<std::uint64_t, std::uint64_t> epochs_;
    std::map<std::uint64_t, std::vector<std::string>> sent_;
};

TEST_P(Audiences, AFleetIsSentExactlyWhatLevel21SendsIt) {
    for (std::uint64_t seed = 1; seed <= (GetParam() == Rig::Mode::kLive ? 3U : 1U); ++seed) {
        Fleet with_audiences(kLevel, GetParam(), seed);
        EXPECT_EQ(with_audiences.play(), Fleet(21, Rig::Mode::kLive, seed).play())
            << "seed " << seed;
        EXPECT_NE(with_audiences.logs_seen, 0U);
    }
}

TEST_P(Audiences, ASessionWithMoreThan64SubscriptionsStaysAloneAndMissesNothing) {
    fleet_sleeps("all");
    for (const int subscription_count : {64, 65}) {
        std::vector<std::string> filters(1, "all");
        for (int i = 1; i < subscription_count; ++i) {
            filters.push_back("own/" + std::to_string(i));
        }
        Subscribe command;
        command.epoch = connect(subscription_count);
        for (const std::string& filter : filters) {
            SubscriptionRequest request;
            request.filter = filter;
            request.qos = 1;
            command.filters.push_back(request);
        }
        EXPECT_EQ(rig.run(stream, command).code, ResultCode::kOk);
        rig.close(stream, command.epoch);
        EXPECT_EQ(rows_in(rig, Table::kAudienceMember), kFleet + 1U);
    }
    rig.settle();
    publish_each("all", "a");
    publish_each("own/63", "b");
    publish_each("all", "c");
    EXPECT_EQ(wake(64), "abc");
    EXPECT_EQ(wake(65), "abc");
    EXPECT_EQ(wake(0), "ac");
}

TEST_P(Audiences, MoreThan2048CopiesInFlightGetRowsAndKeepTheirOrder) {
    const std::uint64_t first = rig.open(stream, "a", 1);
    const std::uint64_t second = rig.open(stream, "b", 2);
    rig.subscribe(stream, first, "all", 1);
    rig.subscribe(stream, second, "all", 1);
    std::vector<std::string> commands;
    commands.reserve(2'048);
    for (int n = 1; n <= 2'048; ++n) {
        commands.push_back(rig.publish_command("all", std::to_string(n), 1));
    }
    rig.entry(commands);
    EXPECT_EQ(rows_in(rig, Table::kItem), 0U);
    rig.publish("all", "2049");
    EXPECT_EQ(rows_in(rig, Table::kItem), 2U * 2'049);
    rig.publish("all", "2050");  // This one needs no row again.
    EXPECT_EQ(rows_in(rig, Table::kItem), 2U * 2'049);
    rig.ack(stream, {{first, 1, 2'050}, {second, 2, 2'047}});
    const std::uint64_t third = rig.open(stream, "b", 3);
    EXPECT_THAT(rig.delivered(stream),
                ElementsAre("3 n1 q1 all=1 dup", "3 n2048 q1 all=2048 dup",
                            "3 n2049 q1 all=2049 dup", "3 n2050 q1 all=2050 dup"));
    rig.ack(stream, {{third, 1, 2'050}});
    EXPECT_EQ(rows_in(rig, Table::kItem) + rows_in(rig, Table::kBody), 0U);
}

}  // namespace causeway::state::audiences_test
