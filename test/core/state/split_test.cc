// Sessions, subscriptions and the streams between sets across a split.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/core/state/rig.h"
#include "test/core/state/sets.h"

namespace causeway::state::splits {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Action = Split::Action;

// Set 1 is the parent, 2 the witness and 3 the child.
class Splits : public ::testing::TestWithParam<Rig::Mode> {
protected:
    Splits() {
        limits.level = kLevel;
        sets.limits(limits);
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                settled += stream.settled.size();
                for (const Delivery& one : stream.deliveries) {
                    const Message& message = stream.messages[one.message];
                    got[one.nonce].push_back(payload_of(message.body.view()));
                }
            }
        };
    }
    // By the layout behind the split.
    static std::string key_in(std::uint32_t set, int which = 0) {
        SlotMap slots = SlotMap::even(GroupId(1), 2);
        slots.divide(GroupId(1), GroupId(3));
        for (int i = 0;; ++i) {
            std::string key = "p/d" + std::to_string(i);
            if (slots.set_of(key) == GroupId(set) && which-- == 0) {
                return key;
            }
        }
    }
    // One in each set, with the set as its nonce.
    void subscribe_everywhere(std::string_view filter) {
        for (std::uint32_t set = 1; set <= 3; ++set) {
            sets.subscribe(key_in(set), sets.open(key_in(set), set), filter);
        }
    }
    // Payloads are the topic's set and the round. The network is unkind, and set 1 splits midway.
    void publish_through_split(int rounds) {
        Random random(7);
        for (int round = 0; round < rounds; ++round) {
            for (std::uint32_t set = 1; set <= 3; ++set) {
                sent.push_back(std::to_string(set) + ":" + std::to_string(100 + round));
                sets.publish("", 0, key_in(set), sent.back());
            }
            if (round == rounds / 3) {
                sets.split(1);
                sets.cross();
            }
            sets.pass_s(0);
            sets.send();
            for (int i = 0; i < round / 2; ++i) {
                sets.deliver_any(random);
            }
        }
        finish();
        std::ranges::sort(sent);
    }
    void finish() {
        sets.cross();
        sets.pump();
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            EXPECT_EQ(status(set).stage, SplitStage::kSettled) << set;
            EXPECT_EQ(status(set).sets, sets.count()) << set;
            EXPECT_FALSE(status(set).kept_from) << set;
            EXPECT_EQ(sets.rig(set).counters().peer.evicted, 0U) << set;
        }
        EXPECT_EQ(sets.interests_differ(), "");
    }
    // Only this one stream moves.
    void pass(std::uint32_t from, std::uint32_t to) {
        const PeerBatch batch = sets.rig(from).machine().read_peer(GroupId(to), 0, 1U << 20);
        const CommandResult result =
            sets.lead(to, PeerItems{GroupId(from), batch.first, batch.items});
        sets.lead(from, PeerAcked{GroupId(to), ByteReader(result.detail).varint()});
    }
    SplitStatus status(std::uint32_t set) { return sets.rig(set).machine().split(); }
    void order(Action action) { sets.lead(1, Split{action, GroupId(1), GroupId(3)}); }
    // Sessions of set 1, with a will each. Returns their epochs.
    std::vector<std::uint64_t> open_many(std::size_t count) {
        Rig& rig = sets.rig(1);
        std::vector<std::string> commands;
        const std::string body = make_body("", "gone");
        for (std::uint64_t i = 0; commands.size() < count; ++i) {
            const std::string id = "many/" + std::to_string(i);
            if (sets.home(id) == 1) {
                const Open open{id, {}, i, 3600, 10, false, WillView{id, body}};
                commands.push_back(rig.numbered(sets.stream(1), open));
            }
        }
        rig.entry(commands);
        std::vector<std::uint64_t> epochs;
        for (const CommandResult& result : rig.outputs(sets.stream(1)).results) {
            OpenAnswer answer;
            EXPECT_TRUE(decode(result.detail, answer));
            epochs.push_back(answer.epoch);
        }
        return epochs;
    }

    Sets sets{2, GetParam()};
    StateLimits limits;
    std::vector<std::string> sent;
    std::map<std::uint64_t, std::vector<std::string>> got;
    std::size_t settled = 0;
};
CAUSEWAY_STATE_TESTS_OF(SplitTest, Splits);

TEST_P(SplitTest, EverySubscriberGetsEachTopicOnceAndInOrder) {
    subscribe_everywhere("p/#");
    sets.pump();
    publish_through_split(24);
    for (std::uint32_t set = 1; set <= 3; ++set) {
        std::ranges::stable_sort(got[set], {}, [](const std::string& one) { return one[0]; });
        EXPECT_EQ(got[set], sent) << set;
        EXPECT_EQ(sets.rig(set).statistics().sessions, 1U);
        EXPECT_EQ(sets.rig(set).counters().inbox.moved != 0, set != 2);
    }
}

TEST_P(SplitTest, ASharedSubscriptionGetsEachMessageOnce) {
    subscribe_everywhere("$share/g/p/#");
    sets.pump();
    publish_through_split(24);
    std::vector<std::string> all;
    for (const auto& [nonce, payloads] : got) {
        all.insert(all.end(), payloads.begin(), payloads.end());
    }
    std::ranges::sort(all);
    EXPECT_EQ(all, sent);
    EXPECT_EQ(got.size(), 3U);
}

TEST_P(SplitTest, SubscribesUnderWayAreAnsweredAndGetWhatIsRetained) {
    for (std::uint32_t set = 1; set <= 3; ++set) {
        sets.publish("", 0, key_in(set), std::to_string(set), 1, true);
    }
    subscribe_everywhere("p/#");
    sets.split(1);
    EXPECT_EQ(settled, 0U);
    finish();
    EXPECT_EQ(settled, 3U);
    for (std::uint32_t set = 1; set <= 3; ++set) {
        EXPECT_THAT(got[set], ::testing::UnorderedElementsAre("1", "2", "3")) << set;
    }
}

TEST_P(SplitTest, ADelayedWillFiresInOneHalf) {
    sets.subscribe(key_in(2), sets.open(key_in(2), 2), "p/#");
    sets.pump();
    const std::string id = key_in(3);
    const std::string body = make_body("", "gone");
    sets.run(1, Open{id, {}, 3, 3600, 10, false, WillView{id, body, 5, 0, 1}});
    sets.run(1, Close{1, CloseReason::kLost, std::nullopt});
    sets.split(1);
    sets.pass_s(6);
    finish();
    EXPECT_THAT(got[2], ElementsAre("gone"));
}

TEST_P(SplitTest, GhostsFenceUntilTheLoopsHaveCrossedOrHadTheirTime) {
    const std::uint64_t replaced = sets.open(key_in(3), 1);
    const std::uint64_t owner = sets.open(key_in(3), 2);
    sets.split(1);
    sets.pump();
    EXPECT_EQ(sets.publish(key_in(3), replaced, key_in(1), "x").code, ResultCode::kStale);
    EXPECT_EQ(sets.publish(key_in(3), owner, key_in(1), "x").code, ResultCode::kNoSubscribers);
    EXPECT_EQ(sets.run(1, Open{key_in(3), {}, 9, 0, 1, false, {}}).code, ResultCode::kMoved);
    EXPECT_EQ(sets.rig(1).machine().next_timer(), sets.rig(1).now() + 40'000);
    sets.pass_s(40);
    sets.pump();
    EXPECT_EQ(sets.rig(1).statistics().sessions, 0U);
}

TEST_P(SplitTest, TheFirstOfDividingAndAbandoningWins) {
    order(Action::kPrepare);
    EXPECT_EQ(status(1).kept_from, sets.rig(1).machine().applied());
    for (const Action action : {Action::kAbandon, Action::kPrepare, Action::kDivide}) {
        order(action);
        EXPECT_EQ(status(1).stage, SplitStage::kSettled);
        EXPECT_FALSE(status(1).kept_from);
    }
    sets.split(2);
    sets.lead(2, Split{Action::kAbandon, GroupId(2), GroupId(3)});
    sets.lead(2, SetLayout{GroupId(2), SlotMap::even(GroupId(1), 2)});
    EXPECT_TRUE(status(2).divided);
    EXPECT_EQ(status(2).sets, 3U);
}

TEST_P(SplitTest, AChildWithoutALeaderDoesNotFillTheWayToItsParent) {
    limits.peer.messages_max = 20;
    sets.limits(limits);
    sets.subscribe(key_in(3), sets.open(key_in(3), 3), key_in(2));
    sets.pump();
    sets.publish("", 0, key_in(2), "owed");
    sets.split(1);
    pass(1, 2);
    const std::uint64_t epoch = sets.open(key_in(2), 2);
    for (int i = 0; i < 30; ++i) {
        EXPECT_EQ(sets.publish(key_in(2), epoch, key_in(1), "x", 2).code, ResultCode::kOk);
        pass(2, 1);
    }
    finish();
    EXPECT_THAT(got[3], ElementsAre("owed"));
}

TEST_P(SplitTest, ASetDoesNotDivideWhileAWayIsCrowded) {
    limits.peer.messages_max = 20;
    sets.limits(limits);
    const std::uint64_t epoch = sets.open(key_in(1), 1);
    for (int i = 0; i < 11; ++i) {
        sets.publish(key_in(1), epoch, key_in(2), "x", 2);
    }
    order(Action::kPrepare);
    order(Action::kDivide);
    EXPECT_FALSE(status(1).divided);
    pass(1, 2);
    order(Action::kDivide);
    EXPECT_TRUE(status(1).divided);
}

class LargeSplitTest : public Splits {};
INSTANTIATE_TEST_SUITE_P(Modes, LargeSplitTest, ::testing::Values(Rig::Mode::kLive), mode_name);

TEST_P(LargeSplitTest, ManySlicesOfInterestsCrowdNoStream) {
    sets.batch_bytes = 256U << 10;
    std::vector<std::string> commands;
    for (const std::uint64_t epoch : open_many(2'500)) {
        const std::string filter = "topic/" + std::to_string(epoch);
        commands.push_back(sets.rig(1).numbered(sets.stream(1), Subscribe{epoch, {{filter}}}));
    }
    sets.rig(1).entry(commands);
    sets.pump();
    limits.peer.messages_max = 800;
    sets.limits(limits);
    sets.on_outputs = [this](std::uint32_t set, const Outputs& out) {
        EXPECT_THAT(out.self_items, IsEmpty());
        for (const PeerStatus& peer : sets.rig(set).machine().peers()) {
            EXPECT_LT(peer.messages, 200U);
        }
    };
    sets.split(1);
    finish();
    sets.split(2);
    finish();
    EXPECT_EQ(sets.rig(1).statistics().sessions + sets.rig(3).statistics().sessions, 2'500U);
}

TEST_P(LargeSplitTest, ASetDoesNotDivideWithTooManySharedSubscriptions) {
    limits.subscriptions_per_session_max = 20'000;
    sets.limits(limits);
    std::vector<std::string> filters(16'385);
    std::vector<SubscriptionRequest> requests;
    for (std::string& filter : filters) {
        filter = "$share/g/" + std::to_string(requests.size());
        requests.push_back({filter});
    }
    const std::uint64_t epoch = sets.open(key_in(1), 1);
    sets.subscribe(key_in(1), epoch, requests);
    order(Action::kPrepare);
    order(Action::kDivide);
    EXPECT_FALSE(status(1).divided);
    sets.unsubscribe(key_in(1), epoch, filters.front());
    order(Action::kDivide);
    EXPECT_TRUE(status(1).divided);
}

TEST_P(LargeSplitTest, ASetDoesNotDivideWhileManyWillsWaitForTheRules) {
    open_many(1'025);
    sets.rig(1).gateway_down(sets.stream(1));
    sets.rig(1).settle();
    order(Action::kPrepare);
    order(Action::kDivide);
    EXPECT_EQ(status(1).stage, SplitStage::kPrepared);
    sets.lead(1, SelfPublish{1, {}});
    order(Action::kDivide);
    EXPECT_EQ(status(1).stage, SplitStage::kHalf);
}

}  // namespace
}  // namespace causeway::state::splits
