// Folded interests (INV-fold-covers): the owner of a prefix holds one interest for each set of a
// fleet, and every downlink still arrives once.
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/fold.h"
#include "core/state/reconcile.h"
#include "core/state/table/tables.h"
#include "test/core/state/sets.h"

namespace causeway::state::folding {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::string text_of_fold(std::string_view filter, std::string_view client) {
    std::string interest = fold_of(filter, client);
    const std::optional<Fold> fold = parse_fold(interest);
    if (!fold) {
        return interest;
    }
    EXPECT_EQ(slot_named(filter, fold->place), slot_of(client));
    return std::string(fold->filter) + " " + std::to_string(fold->place.before) + " " +
           std::to_string(fold->place.levels);
}

TEST(FoldOf, ReplacesTheNameBehindThePrefix) {
    EXPECT_EQ(text_of_fold("$aws/things/d7/shadow/delta", "d7"), "$aws/things/+/shadow/delta 2 1");
    EXPECT_EQ(text_of_fold("sys/prod/d7/down", "prod/d7"), "sys/prod/+/down 1 2");
    EXPECT_EQ(text_of_fold("/sys/prod/d7/#", "prod/d7/second"), "/sys/+/+/# 2 2");
    EXPECT_EQ(text_of_fold("a/d7/+/d7/d7", "d7"), "a/d7/+/+/d7 3 1");
    EXPECT_EQ(text_of_fold("a/b//", "/"), "a/b/+/+ 2 2");
}

TEST(FoldOf, LeavesOtherFiltersAlone) {
    for (const char* filter :
         {"d7", "a/d7/x", "a/b/d77", "a/b/xd7", "+/b/d7", "a/+/d7", "$share/g/a/b/d7"}) {
        EXPECT_EQ(fold_of(filter, "d7"), "") << filter;
    }
    EXPECT_EQ(fold_of("a/b/d7/" + std::string(249, 'x'), "d7"), "");
    EXPECT_EQ(fold_of("a/b/+/x", "+"), "");
    EXPECT_EQ(fold_of("a/b/c/#", "c/#"), "");
    EXPECT_EQ(fold_of("a/b//x", ""), "");
}

TEST(FoldOf, OnlyInterestsMayBeFoldsAndDamagedOnesAreRefused) {
    const auto is_taken = [](PeerItemKind kind, const std::string& filter) {
        PeerItem item;
        item.kind = kind;
        item.filter = filter;
        std::string bytes;
        encode(item, bytes);
        return decode(bytes, item);
    };
    const std::string fold = fold_of("a/b/d7/#", "d7");
    EXPECT_TRUE(is_taken(PeerItemKind::kInterestAdd, fold));
    EXPECT_TRUE(is_taken(PeerItemKind::kInterestDrop, fold));
    EXPECT_FALSE(is_taken(PeerItemKind::kRetainedAsk, fold));
    for (const char* rest : {"", "\2\1", "\3\1a/b/+/#", "\2\2a/b/+", "\1\3a/b/+/+", "\2\1a/#/+"}) {
        EXPECT_FALSE(is_taken(PeerItemKind::kInterestAdd, kFoldMark + std::string(rest)));
    }
}

// Three sets, of which set 2 owns the prefix. Each set tells two filters before it folds.
class Downlinks {
public:
    explicit Downlinks(Rig::Mode mode) : sets(3, mode) {
        limits.level = kLevelServedMin;
        limits.peer.unfolded_filters_max = 2;
        sets.limits(limits);
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                for (const Settled& one : stream.settled) {
                    answers.push_back(one.detail);
                }
                for (const Delivery& one : stream.deliveries) {
                    got[clients.at(one.nonce - 1)].push_back(
                        payload_of(stream.messages[one.message].body.view()));
                }
            }
        };
    }
    Downlinks(const Downlinks&) = delete;
    Downlinks& operator=(const Downlinks&) = delete;

    // A new name of that set, which a split of the set gives to the child or not.
    std::string name_in(std::uint32_t set, bool moves = false, const std::string& stem = "dev") {
        SlotMap divided = SlotMap::even(GroupId(1), 3);
        divided.divide(GroupId(set), GroupId(4));
        while (true) {
            std::string name = stem + std::to_string(next_++);
            if (divided.set_of(name) == GroupId(moves ? 4 : set)) {
                return name;
            }
        }
    }
    [[nodiscard]] std::string topic_of(const std::string& name) const {
        return prefix + "/" + name + "/down";
    }
    CommandResult subscribe(const std::string& client, const std::string& filter,
                            std::uint8_t qos = 1) {
        if (!epochs.contains(client)) {
            clients.push_back(client);
            epochs[client] = sets.open(client, clients.size());
        }
        SubscriptionRequest request;
        request.filter = filter;
        request.qos = qos;
        request.retain_handling = retain_handling;
        return sets.subscribe(client, epochs[client], {request});
    }
    // So many new devices of the set subscribe. Every second one moves in a split.
    std::vector<std::string> add(std::uint32_t set, int count) {
        std::vector<std::string> names;
        for (int i = 0; i < count; ++i) {
            names.push_back(name_in(set, i % 2 == 1));
            subscribe(names.back(), topic_of(names.back()));
        }
        sets.pump();
        return names;
    }
    void unsubscribe(const std::string& client, const std::string& name) {
        sets.unsubscribe(client, epochs.at(client), topic_of(name));
        sets.pump();
    }
    ResultCode send(const std::string& name, std::string_view payload) {
        return sets.publish("", 0, topic_of(name), payload).code;
    }
    void expect_reached(const std::vector<std::string>& names) {
        got.clear();
        for (const std::string& name : names) {
            send(name, name);
        }
        sets.pump();
        for (const std::string& name : names) {
            EXPECT_THAT(got[name], ElementsAre(name));
        }
        EXPECT_EQ(sets.interests_differ(), "");
    }
    // The owner's count.
    std::uint64_t interests() {
        return sets.rig(sets.home(prefix)).statistics().exchange.held_interests;
    }

    Sets sets;
    StateLimits limits;
    std::string prefix = sets.key_in(2);
    std::uint8_t retain_handling = 2;  // A SUBACK then waits for nothing but its interest.
    std::vector<std::string> clients;  // by nonce, from 1
    std::map<std::string, std::uint64_t> epochs;
    std::map<std::string, std::vector<std::string>> got;
    std::vector<std::string> answers;  // of SUBSCRIBEs that have waited

private:
    int next_ = 0;
};

class Fleets : public ::testing::TestWithParam<Rig::Mode>, public Downlinks {
protected:
    Fleets() : Downlinks(GetParam()) {}
};
CAUSEWAY_STATE_TESTS_OF(Folding, Fleets);

TEST_P(Folding, TheOwnerHoldsOneInterestForEachSetAndSendsToOne) {
    add(1, 8);
    add(2, 3);
    const std::string last = add(3, 8).back();
    EXPECT_EQ(interests(), 2 * (2 + 1U));
    expect_reached(clients);
    const std::uint64_t made = sets.rig(2).counters().peer.made;
    send(last, "x");
    EXPECT_EQ(sets.rig(2).counters().peer.made, made + 1);
    EXPECT_THAT(sets.rig(2).out().ready_peers, ElementsAre(GroupId(3)));
}

TEST_P(Folding, OnlyASetThatFoldsHidesThatNobodyHasSubscribed) {
    add(1, 2);
    EXPECT_EQ(send(name_in(1), "x"), ResultCode::kNoSubscribers);
    add(1, 1);
    EXPECT_EQ(send(name_in(1), "x"), ResultCode::kOk);
    EXPECT_EQ(send(name_in(2), "x"), ResultCode::kNoSubscribers);
    EXPECT_EQ(send(name_in(3), "x"), ResultCode::kNoSubscribers);
    sets.pump();
    EXPECT_THAT(got, IsEmpty());
}

TEST_P(Folding, NothingIsFoldedWhileARuleReadsDroppedMessages) {
    limits.events = mask_of(EventKind::kMessageDropped);
    sets.limits(limits);
    add(1, 4);
    EXPECT_EQ(interests(), 4U);
    EXPECT_EQ(send(name_in(1), "x"), ResultCode::kNoSubscribers);
}

TEST_P(Folding, ASubscribeWaitsUntilTheOwnerHasTheFold) {
    add(1, 2);
    answers.clear();
    const auto subscribe_new = [this] {
        const std::string name = name_in(1);
        return subscribe(name, topic_of(name)).code;
    };
    EXPECT_EQ(subscribe_new(), ResultCode::kLater);
    EXPECT_EQ(subscribe_new(), ResultCode::kLater);
    sets.pass_s(1);  // The wait begins with a step.
    sets.pass_s(5);
    EXPECT_THAT(answers, ElementsAre("\xFF", "\xFF", "\x80", "\x80"));
    sets.pump();
    EXPECT_EQ(interests(), 2U);
    EXPECT_EQ(subscribe_new(), ResultCode::kLater);
    sets.pump();
    EXPECT_EQ(answers.back(), "\1");
    EXPECT_EQ(subscribe_new(), ResultCode::kOk);
    expect_reached({clients.back()});
}

TEST_P(Folding, ARepeatThatWaitsInVainKeepsWhatWasGranted) {
    const std::string device = add(1, 3).back();
    subscribe(name_in(1), topic_of(device));  // This unfolds it, and the owner does not answer.
    EXPECT_EQ(subscribe(device, topic_of(device)).code, ResultCode::kLater);
    sets.pass_s(6);
    sets.pump();
    expect_reached({device});
}

TEST_P(Folding, AFoldEndsWithItsLastSubscription) {
    const std::vector<std::string> names = add(1, 4);
    subscribe(names[3], topic_of(names[3]), 2);
    unsubscribe(names[2], names[2]);
    expect_reached({names[3]});
    unsubscribe(names[3], names[3]);
    EXPECT_EQ(interests(), 2U);
    EXPECT_EQ(send(names[3], "x"), ResultCode::kNoSubscribers);
    expect_reached({names[0], names[1]});
}

TEST_P(Folding, ASecondSubscriberUnfoldsTheFilterWithoutAGap) {
    const std::string device = add(1, 3).back();
    const std::string watcher = name_in(1, true);
    EXPECT_EQ(subscribe(watcher, topic_of(device)).code, ResultCode::kLater);
    sets.batch_bytes = 1;
    Random random(1);
    for (int i = 0; i < 12; ++i) {
        EXPECT_EQ(send(device, "x"), ResultCode::kOk);
        sets.send();
        sets.deliver_any(random);
    }
    sets.pump();
    EXPECT_EQ(got[device].size(), 12U);
    sets.split(1);
    sets.cross();
    sets.pump();
    expect_reached({device});
    EXPECT_THAT(got[watcher], ElementsAre(device));
}

TEST_P(Folding, RetainedMessagesAreAskedForByTheFilterItself) {
    add(1, 3);
    const std::string name = name_in(1);
    sets.publish("", 0, topic_of(name), "own", 1, true);
    sets.publish("", 0, topic_of(name_in(1)), "other", 1, true);
    sets.pump();
    retain_handling = 0;
    EXPECT_EQ(subscribe(name, topic_of(name)).code, ResultCode::kLater) << "for its question";
    sets.pump();
    EXPECT_THAT(got[name], ElementsAre("own"));
    EXPECT_EQ(subscribe(name, topic_of(name)).code, ResultCode::kOk);
    sets.pump();
    EXPECT_THAT(got[name], ElementsAre("own", "own"));
}

TEST_P(Folding, OnlyWildcardsAtQos0AreToldAsThat) {
    limits.peer.unfolded_filters_max = 0;
    sets.limits(limits);
    const auto row_after = [this](const char* rest, std::uint8_t qos) {
        const std::string name = name_in(1);
        const std::string filter = prefix + "/" + name + rest;
        subscribe(name, filter, qos);
        sets.pump();
        return sets.rig(2).kv().committed().at(key_of(Table::kInterest, 1, fold_of(filter, name)));
    };
    EXPECT_EQ(row_after("/down", 0), "");
    EXPECT_EQ(row_after("/#", 0), "0");
    EXPECT_EQ(row_after("/#", 0), "0");
    EXPECT_EQ(row_after("/#", 1), "");
    EXPECT_EQ(row_after("/#", 0), "");
}

TEST_P(Folding, OlderFiltersFoldWhenTheyAreSubscribedAgainWhateverTheOwnersLevel) {
    limits.level = 12;
    sets.limits(limits);
    const std::vector<std::string> older = add(1, 5);
    add(3, 5);
    EXPECT_EQ(interests(), 10U);
    limits.level = kLevelServedMin;
    sets.rig(1).limits(limits);
    EXPECT_EQ(subscribe(older[0], topic_of(older[0])).code, ResultCode::kOk);
    add(1, 2);
    EXPECT_EQ(interests(), 11U);
    for (const std::string& name : older) {
        EXPECT_EQ(subscribe(name, topic_of(name)).code, ResultCode::kOk);
    }
    expect_reached(clients);
    EXPECT_EQ(interests(), 6U);
    sets.rig(2).limits(limits);
    add(3, 1);
    EXPECT_EQ(interests(), 7U);
    expect_reached(clients);
}

TEST_P(Folding, TheParentsFoldStandsForAChildThatHasToldNothing) {
    const std::string moved = add(1, 4).back();
    send(moved, "before");
    sets.split(1);
    const PeerBatch mark = sets.rig(1).machine().read_peer(GroupId(2), 0, 1U << 20);
    sets.lead(2, PeerItems{GroupId(1), mark.first, mark.items});
    ASSERT_EQ(sets.rig(2).machine().split().stage, SplitStage::kObserver);
    EXPECT_EQ(send(moved, "behind"), ResultCode::kOk);
    sets.cross();
    sets.pump();
    send(moved, "settled");
    sets.pump();
    EXPECT_THAT(got[moved], ElementsAre("before", "behind", "settled"));
}

TEST_P(Folding, EveryDownlinkArrivesOnceAndInOrderWhileASetSplits) {
    // The subscribers' set splits; the owner splits and keeps the prefix; it gives it to its child.
    for (const int way : {0, 1, 2}) {
        SCOPED_TRACE(way);
        Downlinks fleet(GetParam());
        fleet.prefix = fleet.name_in(2, way == 2, "sys/p");
        fleet.add(1, 6);
        fleet.add(2, 6);
        Random random(7);
        std::vector<std::string> sent;
        for (int round = 0; round < 9; ++round) {
            sent.push_back(std::to_string(round));
            for (const std::string& name : fleet.clients) {
                fleet.send(name, sent.back());
                fleet.sets.send();
                fleet.sets.deliver_any(random);
            }
            if (round == 2) {
                fleet.sets.split(way == 0 ? 1 : 2);
                fleet.sets.cross();
            }
            fleet.sets.pass_s(0);
        }
        fleet.sets.pump();
        for (const std::string& name : fleet.clients) {
            EXPECT_EQ(fleet.got[name], sent) << name;
        }
        EXPECT_LE(fleet.interests(), 4U) << "two filters and two folds";
        fleet.expect_reached(fleet.clients);
    }
}

TEST_P(Folding, AHomeForwardsToTheOwnerOfASpreadPrefix) {
    add(1, 3);
    sets.lead(1, SpreadOrder{SpreadOrder::Action::kList, prefix});
    sets.pump();
    sets.lead(2, SpreadOrder{SpreadOrder::Action::kClose});
    sets.pump();
    ASSERT_EQ(sets.rig(3).machine().spread().spread_prefix_count, 1U);
    const std::string name = name_in(1);
    const std::string topic = topic_of(name);
    EXPECT_EQ(subscribe(name, topic).code, ResultCode::kLater) << "for its hint";
    sets.pump();
    Publish publish;
    publish.topic = topic;
    publish.qos = 1;
    publish.at_home = true;
    sets.publish(sets.key_in(3), 0, publish, "x");
    sets.pump();
    EXPECT_THAT(got[name], ElementsAre("x"));
    EXPECT_EQ(sets.interests_differ(), "");
}

TEST_P(Folding, AnOwnerThatHasLostItsFoldsGetsThemInARecovery) {
    sets.rig(2).kv().flush();
    const std::string last = add(1, 4).back();
    sets.rig(1).kv().flush();
    sets.rig(3).kv().flush();
    std::vector<Machine*> machines;
    for (std::uint32_t set = 1; set <= 3; ++set) {
        sets.rig(set).crash();
        machines.push_back(&sets.rig(set).machine());
    }
    reconcile_recovered_sets(machines, 1'000'000);
    sets.start_anew();
    EXPECT_EQ(interests(), 3U);
    send(last, "x");
    sets.pump();
    EXPECT_EQ(sets.rig(1).statistics().inbox_messages, 1U);
    EXPECT_EQ(sets.interests_differ(), "");
}

}  // namespace
}  // namespace causeway::state::folding
