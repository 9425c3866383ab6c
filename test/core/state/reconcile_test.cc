// Sets that each fall back to another moment, as those of the only surviving node do, and are then
// reconciled. Set 1 and set 2 take turns at being the one that is behind.
#include "core/state/reconcile.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/core/state/queue/queue_app.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::uint64_t kLeap = 1'000'000;

class Reconcile : public ::testing::Test {
protected:
    Reconcile() {
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            sets.rig(set).rise();
        }
        sets.on_outputs = [this](std::uint32_t set, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                for (const Delivery& delivery : stream.deliveries) {
                    const std::string text = to_text(stream, delivery);
                    delivered[set].push_back(text.substr(text.find('=') + 1));
                }
            }
        };
    }

    // The survivor gets nothing more of this set.
    void freeze(std::uint32_t set) {
        sets.rig(set).kv().flush();
        frozen_.push_back(set);
    }

    std::vector<LostPeerItems> recover() {
        std::vector<Machine*> machines;
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            if (std::count(frozen_.begin(), frozen_.end(), set) == 0) {
                sets.rig(set).kv().flush();
            }
            sets.rig(set).crash();
            machines.push_back(&sets.rig(set).machine());
        }
        frozen_.clear();
        auto missed = reconcile_recovered_sets(machines, kLeap);
        sets.start_anew();
        delivered.clear();
        return missed;
    }

    // Its session ends with its connection, and so is sent only what is new.
    void listen(std::uint32_t set, std::string_view filter) {
        const std::string client = sets.key_in(set, 1);
        sets.subscribe(client, sets.open(client, ++nonce, 0), filter);
        sets.pump();
    }
    std::uint64_t connect(std::uint32_t set) { return sets.open(sets.key_in(set), ++nonce); }
    void publish_in(std::uint32_t set, std::string_view payload) {
        sets.publish("", 0, sets.key_in(set) + "/t", payload);
    }
    ResultCode route(std::uint32_t set, RouteKind kind, std::string_view target) {
        std::string outputs;
        append_route_output({.kind = kind, .target = target, .key = "k", .body = "m"}, outputs);
        return sets.rig(set).publish(0, Publish{.topic = sets.key_in(set), .outputs = outputs}, "");
    }
    // Random traffic, in which each set is frozen at a moment of its own.
    void live_and_freeze_each_set(Random& random) {
        const std::vector<std::string> filters = {"a/#", "+/b", "c/+", sets.key_in(3, 2) + "/#"};
        constexpr std::uint64_t kActions = 60;
        std::map<std::uint32_t, std::pair<std::uint64_t, std::uint64_t>> epochs_and_ends;
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            epochs_and_ends[set] = {connect(set), random.below(kActions)};
        }
        for (std::uint64_t action = 0; action < kActions; ++action) {
            for (const auto& [set, known] : epochs_and_ends) {
                if (known.second == action) {
                    freeze(set);
                }
            }
            const auto set = static_cast<std::uint32_t>(1 + random.below(sets.count()));
            const std::string& filter = filters[random.below(filters.size())];
            if (random.chance(1, 3)) {
                sets.subscribe(sets.key_in(set), epochs_and_ends[set].first, filter);
            } else if (random.chance(1, 2)) {
                sets.unsubscribe(sets.key_in(set), epochs_and_ends[set].first, filter);
            } else if (random.chance(1, 4)) {
                queue_in(1).define({.rewind_s = static_cast<std::uint32_t>(action)});
            } else {
                publish_in(set, "old");
            }
            if (random.chance(1, 6)) {
                sets.pump();
            }
            sets.send();
            sets.deliver_any(random);
        }
    }
    QueueApp queue_in(std::uint32_t set) { return {sets.rig(set), queue}; }

    Sets sets{4, Rig::Mode::kLive};
    std::map<std::uint32_t, std::vector<std::string>> delivered;  // Payloads, by set.
    std::uint64_t nonce = 0;
    const std::string queue = [this] {
        std::string name = "q";
        while (sets.home(name) != 1) {
            name += 'q';
        }
        return name;
    }();

private:
    std::vector<std::uint32_t> frozen_;
};

TEST_F(Reconcile, AReceiverThatIsBehindDoesNotWaitForDeletedItems) {
    listen(2, "#");
    freeze(2);
    publish_in(1, "lost");
    publish_in(1, "lost too");
    sets.pump();
    publish_in(1, "kept");
    EXPECT_THAT(recover(), ElementsAre(LostPeerItems{GroupId(1), GroupId(2), 2}));
    publish_in(1, "new");
    sets.pump();
    EXPECT_THAT(delivered[2], ElementsAre("kept", "new"));
}

TEST_F(Reconcile, ASenderThatIsBehindRepeatsNoNumberAndNoItem) {
    listen(2, "#");
    publish_in(1, "applied there");
    freeze(1);
    publish_in(1, "known only there");
    sets.pump();
    EXPECT_THAT(recover(), IsEmpty());
    publish_in(1, "new");
    sets.pump();
    EXPECT_THAT(delivered[2], ElementsAre("new"));
}

TEST_F(Reconcile, ASetLearnsOfTheSubscriptionsThatItMissed) {
    freeze(1);
    listen(2, "#");
    listen(3, "$share/g/#");
    recover();
    publish_in(1, "new");
    sets.pump();
    EXPECT_THAT(delivered[2], ElementsAre("new"));
    EXPECT_THAT(delivered[3], ElementsAre("new"));
}

TEST_F(Reconcile, ALostSubscriptionIsForgottenAndALostUnsubscribeIsUndone) {
    const std::uint64_t epoch = connect(2);
    sets.subscribe(sets.key_in(2), epoch, "old/#");
    sets.pump();
    freeze(2);
    sets.unsubscribe(sets.key_in(2), epoch, "old/#");
    sets.subscribe(sets.key_in(2), epoch, "new/#");
    sets.pump();
    recover();
    EXPECT_EQ(sets.interests_differ(), "");
    EXPECT_EQ(sets.rig(1).statistics().exchange.held_interests, 1U);
}

TEST_F(Reconcile, NoSetFencesOffAClientWhoseHomeIsBehind) {
    freeze(2);
    connect(2);
    sets.publish(sets.key_in(2), connect(2), sets.key_in(1), "by the second connection");
    recover();
    EXPECT_EQ(sets.publish(sets.key_in(2), connect(2), sets.key_in(1), "new").code,
              ResultCode::kNoSubscribers);
}

TEST_F(Reconcile, ALostReleaseDoesNotSwallowTheNextMessageWithItsPacketId) {
    listen(1, "#");
    const std::string client = sets.key_in(1);
    sets.publish(client, connect(1), Publish{.topic = client, .packet_id = 1, .qos = 2}, "old");
    recover();
    sets.publish(client, connect(1), client, "new", 2);
    EXPECT_THAT(delivered[1], ElementsAre("new"));
}

TEST_F(Reconcile, NoNumberThatTheLostPartHasShownComesAgain) {
    const auto numbers = [this] {
        route(1, RouteKind::kSink, "hook");
        QueueApp app = queue_in(1);
        app.send("m");
        const mq::Held held = app.receive().back();
        const CommandResult put = sets.lead(1, RecordPut{.key = "k", .value = "v"});
        return std::vector{sets.rig(1).machine().read_outbox("hook", 0, 1'000).back().n, held.n,
                           held.lease, ByteReader(put.detail).varint(), connect(1)};
    };
    queue_in(1).define({});
    route(2, RouteKind::kSink, "hook");  // Set 1 has no outbox for it yet.
    freeze(1);
    const auto lost = numbers();
    recover();
    EXPECT_THAT(numbers(), ::testing::Pointwise(::testing::Gt(), lost));
}

TEST_F(Reconcile, ASetThatBeginsEmptyPassesTheNumbersOfEarlierRecoveries) {
    recover();
    listen(2, "#");
    const std::uint64_t lost = connect(1);
    sets.rig(1).kv().clear();
    recover();
    EXPECT_GT(connect(1), lost);
    publish_in(1, "new");
    sets.pump();
    EXPECT_THAT(delivered[2], ElementsAre("new"));
}

TEST_F(Reconcile, TheNewestDefinitionOfAQueueReachesEverySet) {
    freeze(3);
    queue_in(1).define({.rewind_s = 1});
    freeze(1);  // The first definition still waits in its streams.
    queue_in(1).define({.rewind_s = 2});
    sets.pump();
    recover();
    sets.pump();
    for (std::uint32_t set = 1; set <= sets.count(); ++set) {
        EXPECT_EQ(queue_in(set).describe().settings.rewind_s, 2U) << set;
    }
}

TEST_F(Reconcile, AQueueThatItsHomeNeverHeardOfKeepsItsMessages) {
    freeze(1);
    queue_in(1).define({.rewind_s = 2, .spread = true});
    sets.pump();
    queue_in(2).send("kept");
    recover();
    sets.pump();
    EXPECT_EQ(queue_in(1).describe().settings.rewind_s, 2U);
    EXPECT_EQ(queue_in(2).drain(), "kept");
}

TEST_F(Reconcile, ADeletedQueueDoesNotComeBack) {
    queue_in(1).define({});
    sets.pump();
    freeze(2);
    queue_in(1).must(mq::Delete{});
    sets.pump();
    recover();
    sets.pump();
    EXPECT_FALSE(queue_in(1).exists());
    EXPECT_FALSE(queue_in(2).exists());
}

TEST_F(Reconcile, AQueueThatHasRoomAgainIsNotFullForEver) {
    queue_in(1).define({.messages_max = 1, .ordered = true});
    sets.pump();
    route(2, RouteKind::kQueue, queue);
    sets.pump();
    ASSERT_EQ(route(2, RouteKind::kQueue, queue), ResultCode::kQuotaExceeded);
    freeze(2);
    EXPECT_EQ(queue_in(1).drain(), "m");
    sets.pump();
    recover();
    sets.pump();
    route(2, RouteKind::kQueue, queue);
    sets.pump();
    EXPECT_EQ(queue_in(1).drain(), "m");
}

// Each round is another cluster's life, which begins with what the last recovery left.
TEST_F(Reconcile, FourSetsAgreeWhereverEachOfThemEnds) {
    Random random(1);
    for (std::uint32_t set = 1; set <= sets.count(); ++set) {
        listen(set, "p/+/t");
    }
    for (int round = 0; round < 12 && !HasFailure(); ++round) {
        SCOPED_TRACE(round);
        live_and_freeze_each_set(random);
        recover();
        sets.pump();
        EXPECT_EQ(sets.interests_differ(), "");
        delivered.clear();
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            publish_in(set, std::to_string(set));
            sets.pump();
        }
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            EXPECT_THAT(delivered[set], ElementsAre("1", "2", "3", "4")) << set;
            ASSERT_EQ(queue_in(set).exists(), queue_in(1).exists()) << set;
            if (queue_in(1).exists()) {
                EXPECT_EQ(queue_in(set).describe().settings, queue_in(1).describe().settings);
            }
        }
    }
}

}  // namespace
}  // namespace causeway::state
