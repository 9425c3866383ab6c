// What makes several sets one broker: retained messages in pages, shared
// subscriptions by presence, barriers, and wills that reach all subscribers first.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/core/state/rig.h"
#include "test/core/state/sets.h"

namespace causeway::state::one_broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;

class ThreeSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    ThreeSets() {
        limits.level = kLevel;
        sets.limits(limits);
        sets.batch_bytes = 256U << 10;
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                settled += stream.settled.size();
                for (const Delivery& one : stream.deliveries) {
                    const Message& message = stream.messages[one.message];
                    got[one.nonce].push_back(payload_of(message.body.view()));
                    page_bytes += one.paced ? message.body.size() : 0;
                    page_ends += one.ends_page ? 1 : 0;
                    last_n = one.n;
                }
            }
        };
    }
    struct Client {
        std::string id;
        std::uint32_t home = 0;
        std::uint64_t epoch = 0;
    };
    Client open(std::uint32_t home, int nonce, std::uint32_t expiry_s = 3600) {
        const std::string id = sets.key_in(home, 10 + nonce);
        return {id, home, sets.open(id, static_cast<std::uint64_t>(nonce), expiry_s)};
    }
    void leave(const Client& client) {
        sets.run(client.home, Close{client.epoch, CloseReason::kLost, std::nullopt});
    }
    // Its topic levels are p, one of the set, and the number.
    std::string topic_in(std::uint32_t set, int number = 0) {
        return sets.key_in(set) + "/" + std::to_string(number);
    }

    Sets sets{3, GetParam()};
    StateLimits limits;
    std::map<std::uint64_t, std::vector<std::string>> got;  // by nonce
    std::size_t settled = 0;
    std::size_t page_bytes = 0;
    std::size_t page_ends = 0;
    std::uint64_t last_n = 0;
};

class Retaining : public ThreeSets {
protected:
    static constexpr int kTopics = 12;  // of each set
    static constexpr std::size_t kBytes = 60'000;

    Retaining() {
        for (std::uint32_t set = 1; set <= 3; ++set) {
            for (int i = 0; i < kTopics; ++i) {
                const std::string topic = topic_in(set, i);
                sets.publish("", 0, topic, topic + std::string(kBytes, ' '), 1, true);
            }
        }
    }
    // Returns how many pages were asked for.
    int read_all(const Client& client) {
        int pages = 0;
        for (sets.pump(); page_ends != 0; sets.pump()) {
            EXPECT_EQ(std::exchange(page_ends, 0), 1U);
            EXPECT_LE(std::exchange(page_bytes, 0), 2 * ((256U << 10) + kBytes));
            sets.run(client.home, NextPage{client.epoch});
            ++pages;
        }
        return pages;
    }
    void expect_each_once() {
        EXPECT_EQ(got[1].size(), 3U * kTopics);
        EXPECT_EQ(std::set(got[1].begin(), got[1].end()).size(), 3U * kTopics);
        EXPECT_EQ(sets.rig(1).statistics().parked_work, 0U);
    }
};
CAUSEWAY_STATE_TESTS_OF(PacedReplay, Retaining);

TEST_P(PacedReplay, BringsEachMessageOfEverySetOnce) {
    const Client client = open(1, 1, 0);
    sets.subscribe(client.id, client.epoch, "p/#", 0);
    EXPECT_GE(read_all(client), 4);
    expect_each_once();
}

TEST_P(PacedReplay, BringsThemThroughTheInboxOfACleanSessionAboveQos0) {
    const Client client = open(1, 1, 0);
    sets.subscribe(client.id, client.epoch, "p/#", 1);
    std::uint64_t acknowledged = 0;
    for (sets.pump(); acknowledged != last_n; sets.pump()) {
        acknowledged = last_n;
        sets.run(client.home, Ack{{{client.epoch, 1, acknowledged}}});
    }
    expect_each_once();
}

TEST_P(PacedReplay, SharesOnePageAmongManyFilters) {
    const Client client = open(1, 1);
    for (std::uint32_t set = 1; set <= 3; ++set) {
        for (int i = 0; i < kTopics; ++i) {
            sets.subscribe(client.id, client.epoch, topic_in(set, i), 0);
        }
    }
    read_all(client);
    expect_each_once();
}

TEST_P(PacedReplay, GoesOnWithTheNextConnection) {
    const Client client = open(1, 1);
    sets.subscribe(client.id, client.epoch, "p/#", 0);
    sets.pump();
    leave(client);
    sets.pump();
    page_ends = page_bytes = 0;
    read_all(open(1, 1));
    expect_each_once();
}

TEST_P(PacedReplay, BringsTheValueOfWhenThereIsRoom) {
    const Client client = open(1, 1, 0);
    sets.subscribe(client.id, client.epoch, "p/#", 0);
    sets.pump();
    sets.publish("", 0, topic_in(2), "new", 1, true);
    read_all(client);
    EXPECT_EQ(std::count(got[1].begin(), got[1].end(), "new"), 2) << "live and retained";
    EXPECT_THAT(got[1], SizeIs(3 * kTopics + 1));
}

TEST_P(PacedReplay, OfAnotherSetWaitsForRoomInTheInbox) {
    limits.inbox.messages_max = 2;
    sets.limits(limits);
    const Client client = open(1, 1);
    sets.subscribe(client.id, client.epoch, "p/#", 1);
    for (std::uint64_t acked = 0; sets.pump(), acked != last_n;) {
        acked = last_n;
        sets.run(1, Ack{{{client.epoch, 1, acked}}});
    }
    expect_each_once();
    EXPECT_EQ(sets.rig(1).counters().inbox.evicted, 0U);
}

TEST_P(PacedReplay, EndsWithItsSession) {
    const Client client = open(1, 1, 0);
    sets.subscribe(client.id, client.epoch, "p/#", 0);
    sets.pump();
    EXPECT_NE(sets.rig(1).statistics().parked_work, 0U);
    leave(client);
    EXPECT_EQ(sets.rig(1).statistics().parked_work, 0U);
}

class Working : public ThreeSets {
protected:
    // Three members in set 1, one in set 2, and none in set 3.
    void join(std::string_view filter) {
        for (const std::uint32_t home : {1U, 1U, 1U, 2U}) {
            crew.push_back(open(home, static_cast<int>(crew.size()) + 1));
            sets.subscribe(crew.back().id, crew.back().epoch, filter, 1);
        }
        sets.pump();
    }
    void send(std::uint32_t set, int jobs) {
        for (int i = 0; i < jobs; ++i) {
            sets.publish("", 0, topic_in(set), std::to_string(++sent));
        }
    }
    std::vector<Client> crew;
    int sent = 0;
};
CAUSEWAY_STATE_TESTS_OF(Crew, Working);

TEST_P(Crew, SharesEvenlyHoweverItIsSpread) {
    join("$share/g/p/+/0");
    for (std::uint32_t i = 0; i < 24; ++i) {
        send(1 + i % 3, 1);
        sets.pump();
    }
    EXPECT_THAT(got, ElementsAre(Pair(1, SizeIs(6)), Pair(2, SizeIs(6)), Pair(3, SizeIs(6)),
                                 Pair(4, SizeIs(6))));
}

TEST_P(Crew, ThatIsAwayGetsNothingWhileOneIsConnected) {
    join("$share/g/" + topic_in(3));
    std::for_each(crew.begin(), crew.end() - 1, [this](const Client& one) { leave(one); });
    send(3, 8);  // before set 3 has heard of it
    sets.pump();
    send(3, 8);
    sets.pump();
    EXPECT_THAT(got, ElementsAre(Pair(4, SizeIs(16))));
    EXPECT_EQ(sets.rig(1).statistics().inbox_messages, 0U);
}

TEST_P(Crew, GivesItsWholeBacklogToTheFirstThatReturns) {
    limits.peer.messages_max = 8;  // far less than the backlog
    sets.limits(limits);
    join("$share/g/" + topic_in(3));
    std::for_each(crew.begin(), crew.end(), [this](const Client& one) { leave(one); });
    for (int i = 0; i < 20; ++i) {
        sets.pump();
        send(3, 2);
    }
    sets.pump();
    EXPECT_THAT(got, IsEmpty());
    open(2, 4);
    sets.pump();
    EXPECT_THAT(got, ElementsAre(Pair(4, SizeIs(40))));
}

TEST_P(Crew, HandsOverNoMoreThanAnInboxHolds) {
    limits.inbox.messages_max = 8;
    sets.limits(limits);
    join("$share/g/" + topic_in(3));
    sets.unsubscribe(crew.back().id, crew.back().epoch, "$share/g/" + topic_in(3));
    std::for_each(crew.begin(), crew.end(), [this](const Client& one) { leave(one); });
    sets.pump();
    send(3, 21);
    sets.pump();
    const Client first = open(1, 1);
    for (std::uint64_t acked = 0; sets.pump(), acked != last_n;) {
        acked = last_n;
        sets.run(1, Ack{{{first.epoch, 1, acked}}});
    }
    EXPECT_EQ(got[1].size(), 21U);
}

TEST_P(Crew, AnswersItsFirstConnectedMemberWhenOtherSetsKnow) {
    const Client away = open(1, 1);
    sets.subscribe(away.id, away.epoch, "$share/g/p/#", 0);
    leave(away);
    sets.pump();
    const Client member = open(1, 2);
    EXPECT_EQ(sets.subscribe(member.id, member.epoch, "$share/g/p/#").code, ResultCode::kLater);
    sets.pump();
    const Client next = open(1, 3);
    EXPECT_EQ(sets.subscribe(next.id, next.epoch, "$share/g/p/#").code, ResultCode::kOk);
}

TEST_P(Crew, ThatKeepsNothingSendsNothingInCircles) {
    const Client member = open(1, 1);
    sets.subscribe(member.id, member.epoch, "$share/g/p/#", 0);
    sets.pump();
    leave(member);
    send(2, 1);
    sets.pump();
    EXPECT_THAT(got, IsEmpty());
}

TEST_P(Crew, PacesABacklogForAMemberWithoutAnInboxForIt) {
    const Client away = open(1, 2);
    sets.subscribe(away.id, away.epoch, "$share/g/p/#", 1);
    leave(away);
    for (int i = 0; i < 12; ++i) {
        sets.publish("", 0, topic_in(1), std::string(100'000, 'x'));
    }
    const Client member = open(1, 1, 0);
    sets.subscribe(member.id, member.epoch, "$share/g/p/#", 0);
    for (const std::size_t count : {3, 6, 9, 12}) {
        sets.pump();
        EXPECT_EQ(got[1].size(), count);
        sets.run(1, NextPage{member.epoch});
    }
}

CAUSEWAY_STATE_TESTS_OF(InTurn, ThreeSets);

TEST_P(InTurn, ABarrierIsSettledWhenTheOtherSetHasAllBeforeIt) {
    const Client client = open(1, 1);
    sets.publish(client.id, client.epoch, topic_in(2), "kept", 2, true);
    EXPECT_EQ(sets.run(1, Barrier{client.id, {GroupId(2)}}).code, ResultCode::kLater);
    EXPECT_EQ(settled, 0U);
    sets.pump();
    EXPECT_EQ(settled, 1U);
    EXPECT_EQ(sets.rig(2).statistics().retained_messages, 1U);
    EXPECT_EQ(sets.run(1, Barrier{client.id, {GroupId(1)}}).code, ResultCode::kOk);
    // A set that is not known here may be the child of any other.
    EXPECT_EQ(sets.run(1, Barrier{client.id, {GroupId(9)}}).code, ResultCode::kLater);
    sets.pump();
    EXPECT_EQ(settled, 2U);
}

TEST_P(InTurn, BarriersTakeNoRoomFromSubscribesAndGiveUp) {
    limits.waiting_subscribes_max = 1;
    sets.limits(limits);
    const Client client = open(1, 1);
    EXPECT_EQ(sets.run(1, Barrier{client.id, {GroupId(2)}}).code, ResultCode::kLater);
    EXPECT_EQ(sets.run(1, Barrier{client.id, {GroupId(2)}}).code, ResultCode::kOk);
    EXPECT_EQ(sets.subscribe(client.id, client.epoch, "p/#").code, ResultCode::kLater);
    sets.pass_s(5);
    EXPECT_EQ(settled, 2U);
}

TEST_P(InTurn, TheNextConnectionWaitsUntilAThirdSetHasTheWill) {
    const Client watcher = open(3, 1);
    sets.subscribe(watcher.id, watcher.epoch, "p/#");
    sets.pump();
    const std::string id = sets.key_in(1);
    const std::string body = make_body("", "gone");
    const std::string topic = topic_in(2);
    Open command;
    command.client_id = id;
    command.nonce = 2;
    command.will = WillView{topic, body, 0, 0, 1, false};
    sets.run(1, command);
    command.nonce = 3;
    EXPECT_EQ(sets.run(1, command).code, ResultCode::kLater);
    // Only sets 1 and 2 hear of each other.
    for (const auto& [from, to] : {std::pair(1U, 2U), {2U, 1U}, {1U, 2U}}) {
        const PeerBatch batch = sets.rig(from).machine().read_peer(GroupId(to), 0, 1U << 20);
        sets.lead(to, PeerItems{GroupId(from), batch.first, batch.items});
        sets.lead(from, PeerAcked{GroupId(to), batch.last});
    }
    EXPECT_EQ(settled, 1U) << "the watcher's SUBSCRIBE";
    sets.pump();
    EXPECT_EQ(settled, 2U);
    EXPECT_THAT(got[1], ElementsAre("gone"));
}

TEST_P(InTurn, RetainedQos0IsDeliveredEvenIfTheTableIsFull) {
    limits.retained.messages_max = 0;
    sets.limits(limits);
    const Client client = open(1, 1);
    const std::string topic = topic_in(1);
    sets.subscribe(client.id, client.epoch, topic);
    const std::string body = make_body("", "on");
    Publish publish;
    publish.topic = topic;
    publish.body = body;
    publish.qos = 0;
    publish.retain = publish.outputs_only = publish.qos0.live = true;
    EXPECT_EQ(sets.lead(1, publish).code, ResultCode::kQuotaExceeded);
    EXPECT_THAT(got[1], ElementsAre("on"));
}

}  // namespace
}  // namespace causeway::state::one_broker
