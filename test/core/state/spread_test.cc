// Sets spread a prefix among themselves, and then take its publishes in the clients' homes
// (docs/decisions/0070-spread-prefixes.md). INV-spread-switch.
#include "core/message/spread.h"

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/message/cover.h"
#include "core/state/reconcile.h"
#include "core/state/session/hints.h"
#include "core/state/table/tables.h"
#include "test/core/message/runs.h"
#include "test/core/state/sets.h"

namespace causeway::state::spread_test {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;
using Texts = std::vector<std::string>;

constexpr std::uint32_t kLister = 1;  // It has slot 0.
constexpr std::uint32_t kOwner = 2;
constexpr std::uint32_t kHome = 3;
constexpr SpreadOrder kClosingOrder{SpreadOrder::Action::kClose};

SpreadOrder listing(std::string_view prefix) { return {SpreadOrder::Action::kList, prefix}; }

RecordQuery view_query() { return {std::string(kSpreadQuery), false, {}, 1}; }

SpreadView view_of(Rig& rig) {
    SpreadView view;
    EXPECT_TRUE(decode(rig.machine().read_records(view_query()).records.at(0).value, view));
    return view;
}

// Each with the number of filters that it stands for.
std::map<std::string, std::uint64_t> hints_of(Rig& rig) {
    std::map<std::string, std::uint64_t> all;
    for (const SpreadView::Hint& hint : view_of(rig).hints) {
        all.emplace(hint.filter, hint.filters);
    }
    return all;
}

// Empty: the filter has none.
std::string hint_for(Rig& rig, std::string_view filter) {
    std::string row;
    return rig.kv().get(key_of(Table::kHinted, filter), row) ? row : "";
}

// At QoS 1 and without retained messages. The views are of `filters`.
Subscribe subscribe_to(std::uint64_t epoch, const Texts& filters) {
    Subscribe command;
    command.epoch = epoch;
    for (const std::string& filter : filters) {
        command.filters.push_back({.filter = filter, .qos = 1, .retain_handling = 2});
    }
    return command;
}

// A key that `set` owns once `parent`, one of `count` sets, has split.
std::string key_after_split(std::uint32_t count, std::uint32_t parent, std::uint32_t set,
                            int which = 0) {
    SlotMap slots = SlotMap::even(GroupId(1), count);
    slots.divide(GroupId(parent), GroupId(count + 1));
    for (int i = 0;; ++i) {
        std::string key = "half/d" + std::to_string(i);
        if (slots.set_of(key) == GroupId(set) && which-- == 0) {
            return key;
        }
    }
}

std::string for_sinks(const Texts& sinks) {
    std::string outputs;
    for (const std::string& sink : sinks) {
        append_route_output({RouteKind::kSink, sink, {}, "request", 0, 0, false, {}}, outputs);
    }
    return outputs;
}

// Set 2 owns the prefix, and the device that publishes under it is at home in set 3.
class ThreeSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    ThreeSets() {
        sets.batch_bytes = 1'000;
        limits.level = kLevel;
        sets.limits(limits);
        epoch = sets.open(device, 100);
        sets.pump();
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) {
            for (const StreamOutputs& stream : out.streams) {
                note(stream);
            }
        };
    }
    void note(const StreamOutputs& stream) {
        settled.insert(settled.end(), stream.settled.begin(), stream.settled.end());
        if (!stream.spread.empty()) {
            leaps.push_back(stream.spread);
        }
        for (const Delivery& delivery : stream.deliveries) {
            const BodyView body = parse_body(stream.messages[delivery.message].body.view());
            const bool late = body.properties.find(kLateProperty) != std::string::npos;
            got[delivery.nonce].push_back(std::string(body.payload) + (late ? " late" : ""));
        }
    }

    // It lasts until the set's next entry.
    const SpreadRow& row(std::uint32_t set) { return sets.rig(set).machine().spread(); }
    std::string waits_for(std::uint32_t set) { return view_of(sets.rig(set)).waits_for; }
    // How many items the home has made for the owner.
    std::uint64_t to_owner() { return sets.rig(kHome).machine().peer(GroupId(kOwner)).made; }
    std::size_t calls(std::uint32_t set, std::string_view sink) {
        return sets.rig(set).machine().read_outbox(sink, 0, 1'000).size();
    }
    // Only what this one stream holds now is applied and acknowledged.
    void pass(std::uint32_t from, std::uint32_t to) {
        const PeerBatch batch = sets.rig(from).machine().read_peer(GroupId(to), 0, 1U << 20);
        const CommandResult result =
            sets.lead(to, PeerItems{GroupId(from), batch.first, batch.items});
        sets.lead(from, PeerAcked{GroupId(to), ByteReader(result.detail).varint()});
    }

    void get_ready() {
        EXPECT_EQ(sets.lead(kLister, listing(prefix)).code, ResultCode::kOk);
        sets.pump();
        EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
    }
    void close() { EXPECT_EQ(sets.lead(kOwner, kClosingOrder).code, ResultCode::kOk); }
    void finish() {
        close();
        sets.pump();
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            EXPECT_TRUE(row(set).spread_prefixes.covers(topic)) << set;
        }
    }
    void spread() {
        get_ready();
        finish();
    }

    // Returns the epoch of a subscriber of its own, whose messages are in got[nonce].
    std::uint64_t listen(std::uint32_t set, int nonce, std::string_view filter,
                         std::uint8_t qos = 1) {
        const std::string client = sets.key_in(set, nonce);
        const std::uint64_t its = sets.open(client, static_cast<std::uint64_t>(nonce));
        sets.subscribe(client, its, filter, qos);
        sets.pump();
        settled.clear();
        return its;
    }
    // Both are publishes of the device, to `topic` unless the command has one.
    ResultCode direct(std::string_view payload, Publish command = {}) {
        if (command.topic.empty()) {
            command.topic = topic;
        }
        return sets.publish(device, epoch, command, payload).code;
    }
    ResultCode at_home(std::string_view payload, Publish command = {}) {
        command.at_home = true;
        return direct(payload, command);
    }
    // Returns the sets that it has passed.
    std::vector<std::uint32_t> at_qos0(std::string_view payload) {
        const std::string body = make_body({}, payload);
        Publish command{.epoch = epoch, .client_id = device, .topic = topic, .body = body};
        command.qos = 0;
        command.at_home = true;
        std::deque<std::pair<std::uint32_t, std::string>> next;
        encode(CommandHeader{}, command, next.emplace_back(kHome, "").second);
        std::vector<std::uint32_t> passed;
        for (; !next.empty() && passed.size() < 10; next.pop_front()) {
            const SharedBytes frame = SharedBytes::copy(next.front().second);
            ByteReader in(frame.view());
            CommandHeader header;
            Publish publish;
            EXPECT_TRUE(decode_header(in, header) && decode(in, publish));
            Outputs out;
            Machine& machine = sets.rig(next.front().first).machine();
            machine.publish_unlogged(publish, frame, out, !passed.empty());
            passed.push_back(next.front().first);
            sets.on_outputs(passed.back(), out);
            for (const UnloggedPeers& peers : out.unlogged_peers) {
                for (const GroupId set : peers.sets) {
                    next.emplace_back(set.value(), peers.frame);
                }
            }
        }
        return passed;
    }
    // What the leader of `set` logs of a retained publish at QoS 0.
    ResultCode retain_at_qos0(std::uint32_t set, std::string_view payload) {
        const std::string body = make_body({}, payload);
        Publish command{.epoch = epoch, .client_id = device, .topic = topic, .body = body};
        command.qos = 0;
        command.retain = command.outputs_only = command.qos0.live = true;
        command.at_home = set == kHome;
        return sets.lead(set, command).code;
    }
    // The partner begins to cover the set that the publish is for, and takes it.
    void hold(std::uint32_t partner, std::string_view payload, Publish command) {
        const std::string body = make_body({}, payload);
        const CoverOrder begin{CoverOrder::Action::kBegin,
                               GroupId(command.at_home ? kHome : kOwner)};
        sets.pass_ms(3'000);
        command.cover = ByteReader(sets.run(partner, begin).detail).varint();
        command.epoch = epoch;
        command.client_id = device;
        command.topic = topic;
        command.body = body;
        EXPECT_EQ(sets.run(partner, command).code, ResultCode::kOk);
    }
    // The set `behind` falls back to its last flush, and is lost if it has had none.
    void recover(std::uint32_t behind = 0) {
        std::vector<Machine*> machines;
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            if (set != behind) {
                sets.rig(set).kv().flush();
            }
            sets.rig(set).crash();
            machines.push_back(&sets.rig(set).machine());
        }
        reconcile_recovered_sets(machines, 1'000'000);
        sets.start_anew();
        sets.limits(limits);
        epoch = sets.open(device, 101);
    }

    Sets sets{3, GetParam()};
    StateLimits limits;
    const std::string prefix = sets.key_in(kOwner);
    const std::string topic = prefix + "/17/up";
    const std::string group = "$share/g/" + prefix + "/#";
    const std::string device = sets.key_in(kHome);
    std::uint64_t epoch = 0;
    std::map<std::uint64_t, Texts> got;
    std::vector<Settled> settled;
    Texts leaps;  // the prefixes of which the gateway was told
};

// --- the switch ----------------------------------------------------------------------------------

CAUSEWAY_STATE_TESTS_OF(Switch, ThreeSets);

TEST_P(Switch, EachSetGetsReadyWhenTheOthersHaveItsHints) {
    EXPECT_EQ(sets.lead(kLister, listing(prefix)).code, ResultCode::kOk);
    EXPECT_FALSE(row(kHome).has_prefix_being_spread());
    pass(kLister, kHome);
    EXPECT_THAT(view_of(sets.rig(kHome)).listed, ElementsAre(prefix));
    EXPECT_EQ(waits_for(kHome), "the hints for its subscriptions");
    EXPECT_TRUE(sets.rig(kHome).machine().has_quiet_work());
    sets.step(kHome);
    EXPECT_FALSE(sets.rig(kHome).machine().has_work());
    EXPECT_EQ(waits_for(kHome), "set 1 to take what it was sent");
    pass(kHome, kLister);
    EXPECT_EQ(waits_for(kHome), "set 2 to take what it was sent");
    EXPECT_EQ(row(kHome).phase, SpreadPhase::kAwaitHintsApplied);
    pass(kHome, kOwner);
    EXPECT_EQ(row(kHome).phase, SpreadPhase::kReady);
    EXPECT_EQ(row(kHome).leader_action, SpreadTurn::kNone);
    EXPECT_EQ(waits_for(kHome), "");
}

TEST_P(Switch, TheOwnerClosesOnlyWhenAllAreReady) {
    const auto tell_hints = [this](std::uint32_t set) {
        sets.step(set);
        pass(set, set % 3 + 1);
        pass(set, (set + 1) % 3 + 1);
        EXPECT_EQ(row(set).phase, SpreadPhase::kReady);
    };
    sets.lead(kLister, listing(prefix));
    pass(kLister, kHome);
    tell_hints(kHome);
    pass(kHome, kOwner);
    EXPECT_FALSE(row(kOwner).has_prefix_being_spread())
        << "it hears who is ready before it hears for what";
    pass(kLister, kOwner);
    tell_hints(kOwner);
    tell_hints(kLister);
    EXPECT_EQ(waits_for(kOwner), "set 1 to get ready");
    close();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kNone);
    pass(kLister, kOwner);
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
    sets.lead(kHome, kClosingOrder);
    EXPECT_EQ(row(kHome).phase, SpreadPhase::kReady) << "it is not the owner";
    close();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kClosing);
}

TEST_P(Switch, TheOwnerSpreadsWhenAllHaveWhatItHadForThem) {
    listen(kHome, 1, topic);
    get_ready();
    direct("a");
    close();
    pass(kOwner, kLister);
    EXPECT_EQ(waits_for(kOwner), "set 3 to take what it was sent");
    EXPECT_THAT(leaps, IsEmpty());
    pass(kOwner, kHome);
    EXPECT_THAT(got[1], ElementsAre("a"));
    EXPECT_THAT(leaps, ElementsAre(prefix));
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kNone);
    EXPECT_TRUE(row(kHome).has_prefix_being_spread());
    sets.pump();
    for (const std::uint32_t set : {kLister, kOwner, kHome}) {
        EXPECT_EQ(view_of(sets.rig(set)).spread, 1U) << set;
        EXPECT_EQ(waits_for(set), "") << set;
    }
    EXPECT_THAT(leaps, SizeIs(1)) << "only the owner's numbers leap";
}

TEST_P(Switch, APublishInTheEntryThatClosesIsInFrontOfTheNotice) {
    listen(kHome, 1, topic);
    get_ready();
    Rig& owner = sets.rig(kOwner);
    owner.entry({owner.numbered(0, kClosingOrder), owner.publish_command(topic, "a", 1)});
    const PeerBatch message = owner.machine().read_peer(GroupId(kHome), 0, 1);
    sets.lead(kHome, PeerItems{GroupId(kOwner), message.first, message.items});
    EXPECT_THAT(got[1], ElementsAre("a"));
    pass(kOwner, kLister);
    sets.lead(kOwner, PeerAcked{GroupId(kHome), message.last});
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kClosing);
    pass(kOwner, kHome);
    EXPECT_THAT(leaps, ElementsAre(prefix));
}

TEST_P(Switch, ADirectPublishOfThePrefixUndoesTheClosing) {
    get_ready();
    close();
    direct("a");
    sets.pump();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
    close();
    EXPECT_EQ(retain_at_qos0(kOwner, "b"), ResultCode::kOk);
    sets.pump();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
    EXPECT_THAT(leaps, IsEmpty());
    close();
    direct("c", {.topic = sets.key_in(kOwner, 1)});
    sets.pump();
    EXPECT_THAT(leaps, ElementsAre(prefix));
}

TEST_P(Switch, NothingThatTookTheOldRouteIsAppliedBehindTheLeap) {
    listen(kOwner, 1, topic);
    Rig& owner = sets.rig(kOwner);
    const StreamId stream = sets.stream(kOwner);
    const std::uint64_t before = owner.machine().stream_position(stream).value();
    const std::string body = make_body({}, "under way");
    std::string under_way;
    encode(CommandHeader{{}, stream, before + 1},
           Publish{.epoch = epoch, .client_id = device, .topic = topic, .body = body}, under_way);
    spread();
    EXPECT_EQ(owner.machine().stream_position(stream).value(), before + kSplitLeap);
    owner.entry({under_way});
    EXPECT_EQ(retain_at_qos0(kOwner, "under way"), ResultCode::kMoved);
    EXPECT_EQ(owner.counters().publishes, 0U);
    EXPECT_EQ(sets.publish("", 0, topic, "of the API").code, ResultCode::kOk);
    EXPECT_THAT(got[1], ElementsAre("of the API"));
}

TEST_P(Switch, PrefixesTakeTheirTurnsInTheOrderOfTheList) {
    const std::string second = sets.key_in(kHome, 1);
    sets.lead(kLister, listing(prefix));
    sets.lead(kLister, listing(second));
    sets.pump();
    EXPECT_EQ(row(kHome).leader_action, SpreadTurn::kNone);
    finish();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kNone);
    EXPECT_EQ(row(kHome).leader_action, SpreadTurn::kDue);
    EXPECT_FALSE(row(kLister).spread_prefixes.covers(second));
    sets.lead(kHome, kClosingOrder);
    sets.pump();
    EXPECT_THAT(leaps, ElementsAre(prefix, second));
    EXPECT_TRUE(row(kLister).spread_prefixes.covers(second));
}

// The test is the gateway, and the owner's leader that holds its commands.
TEST_P(Switch, EverySubscriberGetsAllOnceAndInOrderOnAnUnkindNetwork) {
    for (const std::uint32_t set : {kLister, kOwner, kHome}) {
        listen(set, static_cast<int>(set), prefix + "/+/up");
    }
    listen(kLister, 4, group);
    Random random(7);
    Texts sent;
    for (int round = 0, at_homes = 0; at_homes < 10 && round < 500; ++round) {
        if (round == 5) {
            sets.lead(kLister, listing(prefix));
        }
        if (row(kOwner).leader_action == SpreadTurn::kDue) {
            close();
        } else if (row(kOwner).leader_action == SpreadTurn::kNone) {
            sent.push_back(std::to_string(round));
            at_homes += leaps.empty() ? 0 : 1;
            EXPECT_EQ(direct(sent.back(), {.at_home = !leaps.empty()}), ResultCode::kOk);
        }
        sets.change_leader(static_cast<std::uint32_t>(1 + random.below(3)));
        sets.pass_s(0);
        sets.send();
        for (int i = 0; i < 16; ++i) {
            sets.deliver_any(random);
        }
    }
    sets.pump();
    EXPECT_THAT(leaps, ElementsAre(prefix));
    for (std::uint64_t nonce = 1; nonce <= 4; ++nonce) {
        EXPECT_EQ(got[nonce], sent) << nonce;
    }
}

TEST_P(Switch, TheHomesRefuseWhatTheOwnerWouldHaveRefusedAgain) {
    limits.outbox.messages_max = 0;
    sets.limits(limits);
    const std::string outputs = for_sinks({"full"});
    EXPECT_EQ(direct("a", {.packet_id = 1, .outputs = outputs}), ResultCode::kQuotaExceeded);
    EXPECT_EQ(direct("b", {.packet_id = 2}), ResultCode::kNoSubscribers);
    EXPECT_EQ(direct("c", {.packet_id = 3, .outputs = outputs}), ResultCode::kQuotaExceeded);
    EXPECT_EQ(direct("d", {.packet_id = 4, .outputs = outputs}), ResultCode::kQuotaExceeded);
    spread();
    EXPECT_EQ(at_home("a", {.packet_id = 1, .resent = true}), ResultCode::kQuotaExceeded);
    EXPECT_EQ(at_home("d", {.packet_id = 4, .resent = true}), ResultCode::kNoSubscribers)
        << "nothing has overtaken it";
    EXPECT_EQ(at_home("c", {.packet_id = 3, .resent = true}), ResultCode::kQuotaExceeded);
    EXPECT_EQ(at_home("e", {.packet_id = 1}), ResultCode::kNoSubscribers);
}

TEST_P(Switch, ALaterTryTellsThatARefusalWasOvertakenMeanwhile) {
    limits.outbox.messages_max = 0;
    sets.limits(limits);
    direct("a", {.packet_id = 1, .outputs = for_sinks({"full"})});
    get_ready();
    close();
    pass(kOwner, kHome);
    direct("b", {.packet_id = 2});
    finish();
    EXPECT_EQ(at_home("a", {.packet_id = 1, .resent = true}), ResultCode::kQuotaExceeded);
}

TEST_P(Switch, ARefusalIsHandedOverAlthoughItsPacketIdWasRefusedBefore) {
    limits.outbox.messages_max = 0;
    sets.limits(limits);
    const std::string outputs = for_sinks({"full"});
    direct("heard", {.packet_id = 1, .outputs = outputs});
    get_ready();
    close();
    pass(kOwner, kHome);
    direct("lost", {.packet_id = 1, .outputs = outputs});
    direct("later", {.packet_id = 2});
    finish();
    EXPECT_EQ(at_home("lost", {.packet_id = 1, .resent = true}), ResultCode::kQuotaExceeded);
}

TEST_P(Switch, TheHomesGetTheNewest8192Refusals) {
    const std::string body = make_body({}, "a");
    Publish publish{.epoch = epoch, .client_id = device, .topic = topic, .body = body};
    Rig& owner = sets.rig(kOwner);
    std::vector<std::string> refusals;
    for (publish.packet_id = 1; publish.packet_id <= 8'193; ++publish.packet_id) {
        const Refused refused{ResultCode::kQuotaExceeded, epoch, 0, publisher_of(publish),
                              mark_of(publish)};
        refusals.push_back(owner.numbered(sets.stream(kOwner), refused));
    }
    owner.entry(refusals);
    direct("later", {.packet_id = 9'000});
    spread();
    EXPECT_EQ(at_home("a", {.packet_id = 2, .resent = true}), ResultCode::kQuotaExceeded);
    EXPECT_EQ(at_home("a", {.packet_id = 1, .resent = true}), ResultCode::kNoSubscribers);
}

TEST_P(Switch, AHomeCallsASinkOnlyWhenTheOwnerHasEndedItsBacklog) {
    direct("a", {.outputs = for_sinks({"hook"})});
    const std::uint64_t n = sets.rig(kOwner).machine().read_outbox("hook", 0, 1'000).at(0).n;
    spread();
    at_home("b", {.outputs = for_sinks({"hook", "other"})});
    sets.publish("", 0, {.topic = topic, .outputs = for_sinks({"hook"})}, "not waited for");
    EXPECT_EQ(calls(kHome, "hook"), 0U);
    EXPECT_EQ(calls(kHome, "other"), 1U);

    sets.lead(kLister, listing(sets.key_in(kOwner, 1)));
    sets.pump();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kNone);
    EXPECT_THAT(waits_for(kHome), HasSubstr("the sink hook"));

    sets.lead(kOwner, OutboxDone{.sink = "hook", .n = n});
    sets.pump();
    EXPECT_EQ(calls(kHome, "hook"), 1U);
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
}

TEST_P(Switch, AHomeThatHasNotHeardOfItYetHoldsEverySinkOfThePublish) {
    direct("a", {.outputs = for_sinks({"hook"})});
    get_ready();
    close();
    pass(kOwner, kLister);
    pass(kOwner, kHome);
    ASSERT_THAT(leaps, SizeIs(1));
    at_home("b", {.outputs = for_sinks({"hook", "other"})});
    EXPECT_EQ(calls(kHome, "hook") + calls(kHome, "other"), 0U);
    pass(kOwner, kHome);
    EXPECT_THAT(sets.rig(kHome).out().ready_sinks, ElementsAre("other"));
    EXPECT_EQ(calls(kHome, "hook"), 0U);
    EXPECT_EQ(calls(kHome, "other"), 1U);
}

TEST_P(Switch, NoSetDividesWhileAPrefixIsPending) {
    const auto order = [this](Split::Action action) {
        sets.lead(kHome, Split{action, GroupId(kHome), GroupId(4)});
        return sets.rig(kHome).machine().split().stage;
    };
    order(Split::Action::kPrepare);
    get_ready();
    EXPECT_EQ(order(Split::Action::kDivide), SplitStage::kPrepared);
    finish();
    EXPECT_EQ(order(Split::Action::kDivide), SplitStage::kHalf);
}

TEST_P(Switch, ItWaitsForASplitThatHasBegunAndIncludesTheChild) {
    const std::uint32_t child = sets.split(kHome);
    sets.lead(kLister, listing(prefix));
    sets.pump();
    for (const std::uint32_t set : {kOwner, kHome, child}) {
        EXPECT_EQ(waits_for(set), "the end of a split") << set;
    }
    sets.cross();
    sets.pump();
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
    finish();
}

TEST_P(Switch, OnlyTheSetOfSlot0ListsAPrefix) {
    EXPECT_EQ(sets.lead(kOwner, listing(prefix)).code, ResultCode::kInvalid);
    EXPECT_FALSE(row(kOwner).has_prefix_being_spread());
}

// --- publishes at home ---------------------------------------------------------------------------

CAUSEWAY_STATE_TESTS_OF(AtHome, ThreeSets);

TEST_P(AtHome, AGroupIsServedWithoutTheOwner) {
    spread();
    EXPECT_EQ(at_home("for nobody"), ResultCode::kNoSubscribers);
    listen(kLister, 1, group);
    const std::uint64_t before = to_owner();
    EXPECT_EQ(at_home("a"), ResultCode::kOk);
    EXPECT_EQ(to_owner(), before);
    pass(kHome, kLister);
    EXPECT_THAT(got[1], ElementsAre("a"));
}

TEST_P(AtHome, PlainSubscribersAreServedByTheOwnerAndTheGroupNotAgain) {
    listen(kLister, 1, group);
    listen(kLister, 2, topic);
    spread();
    listen(kOwner, 3, topic);
    listen(kHome, 4, topic);
    at_home("a");
    for (int time = 0; time < 2; ++time) {
        EXPECT_EQ(at_home("b", {.packet_id = 1, .qos = 2}), ResultCode::kOk);
    }
    EXPECT_THAT(got[4], IsEmpty()) << "a client has one route to each receiver";
    const std::uint64_t before = to_owner();
    at_home("c", {.topic = prefix + "/17/other"});
    EXPECT_EQ(to_owner(), before);
    sets.pump();
    EXPECT_THAT(got[1], ElementsAre("a", "b", "c"));
    for (const std::uint64_t nonce : {2U, 3U, 4U}) {
        EXPECT_THAT(got[nonce], ElementsAre("a", "b")) << nonce;
    }
}

TEST_P(AtHome, AWildcardInThePrefixNeedsNoHint) {
    spread();
    listen(kLister, 1, "p/+/17/up");
    EXPECT_THAT(hints_of(sets.rig(kLister)), IsEmpty());
    at_home("a");
    sets.pump();
    EXPECT_THAT(got[1], ElementsAre("a"));
}

TEST_P(AtHome, AClientOfTheOwnerPublishesAsEver) {
    listen(kOwner, 1, topic);
    listen(kOwner, 2, group);
    spread();
    const std::string client = sets.key_in(kOwner, 3);
    const Publish command{.topic = topic, .retain = true, .at_home = true};
    EXPECT_EQ(sets.publish(client, sets.open(client, 3), command, "a").code, ResultCode::kOk);
    EXPECT_THAT(got[1], ElementsAre("a"));
    EXPECT_THAT(got[2], ElementsAre("a"));
    EXPECT_EQ(sets.rig(kOwner).statistics().retained_messages, 1U);
}

TEST_P(AtHome, AConnectionThatHasLostItsSessionIsStale) {
    spread();
    sets.open(device, 101);
    EXPECT_EQ(at_home("a"), ResultCode::kStale);
}

TEST_P(AtHome, AFullWayRefusesOnlyWhatNeedsTheOwner) {
    listen(kOwner, 1, topic);
    listen(kHome, 2, group);
    spread();
    limits.peer.messages_max = 2;
    sets.limits(limits);
    sets.pump();
    EXPECT_EQ(at_home("a"), ResultCode::kOk);
    EXPECT_EQ(at_home("b"), ResultCode::kOk);
    EXPECT_EQ(at_home("c"), ResultCode::kQuotaExceeded);
    const std::string other = prefix + "/17/other";
    EXPECT_EQ(at_home("d", {.topic = other, .retain = true}), ResultCode::kQuotaExceeded);
    EXPECT_EQ(at_home("e", {.topic = other}), ResultCode::kOk);
    sets.pump();
    EXPECT_THAT(got[1], ElementsAre("a", "b"));
    EXPECT_THAT(got[2], ElementsAre("a", "b", "e"));
}

TEST_P(AtHome, Qos0TakesASecondHopOnlyForPlainSubscribers) {
    spread();
    EXPECT_THAT(at_qos0("for nobody"), ElementsAre(kHome));
    listen(kLister, 1, group);
    EXPECT_THAT(at_qos0("a"), ElementsAre(kHome, kLister));
    listen(kLister, 2, topic);
    listen(kHome, 3, topic);
    EXPECT_THAT(at_qos0("b"), ElementsAre(kHome, kOwner, kLister, kLister, kHome));
    EXPECT_THAT(got[1], ElementsAre("a", "b"));
    EXPECT_THAT(got[2], ElementsAre("b"));
    EXPECT_THAT(got[3], ElementsAre("b"));
}

TEST_P(AtHome, RetainedQos0GoesToTheOwnerByTheLog) {
    listen(kLister, 1, group);
    listen(kOwner, 2, topic);
    spread();
    EXPECT_EQ(retain_at_qos0(kHome, "a"), ResultCode::kOk);
    sets.pump();
    listen(kOwner, 3, topic);
    for (const std::uint64_t nonce : {1U, 2U, 3U}) {
        EXPECT_THAT(got[nonce], ElementsAre("a")) << nonce;
    }
}

TEST_P(AtHome, AWillTakesTheRouteOfThePublishesAndTheNextOpenWaitsForIt) {
    const auto connect = [this](std::string_view will, std::uint64_t nonce) {
        const std::string body = make_body({}, will);
        const CommandResult result = sets.run(
            kHome, Open{device, {}, nonce, 3600, 10, false, WillView{topic, body, 0, 0, 1}});
        OpenAnswer answer;
        EXPECT_TRUE(decode(result.detail, answer));
        epoch = answer.epoch;
        return result.code;
    };
    listen(kLister, 1, group);
    spread();
    connect("first will", 101);
    at_home("a");
    const std::uint64_t before = to_owner();
    EXPECT_EQ(connect("second will", 102), ResultCode::kOk);
    EXPECT_EQ(to_owner(), before);
    listen(kLister, 2, topic);
    at_home("b");
    EXPECT_EQ(connect("third will", 103), ResultCode::kLater);
    sets.pump();
    EXPECT_THAT(settled, ElementsAre(Field(&Settled::nonce, 103U)));
    EXPECT_THAT(got[1], ElementsAre("a", "first will", "b", "second will"));
    EXPECT_THAT(got[2], ElementsAre("b", "second will"));
}

TEST_P(AtHome, ARetainedPublishIsAnsweredWhenTheOwnerHasIt) {
    spread();
    EXPECT_EQ(at_home("a", {.retain = true}), ResultCode::kLater);
    const std::uint64_t seq = sets.rig(kHome).last_result(sets.stream(kHome)).seq;
    EXPECT_THAT(settled, IsEmpty());
    pass(kHome, kOwner);
    EXPECT_THAT(settled, ElementsAre(Field(&Settled::seq, seq)));
    listen(kOwner, 1, topic);
    EXPECT_THAT(got[1], ElementsAre("a"));
}

TEST_P(AtHome, OrAfterFiveSeconds) {
    spread();
    at_home("a", {.retain = true});
    sets.pass_s(4);
    EXPECT_THAT(settled, IsEmpty());
    sets.pass_s(1);
    EXPECT_THAT(settled, SizeIs(1));
    sets.pump();
    EXPECT_THAT(settled, SizeIs(1));
    EXPECT_EQ(sets.rig(kOwner).statistics().retained_messages, 1U);
}

TEST_P(AtHome, EachRetainedMessageOfARunIsSettledByItsOwnNumber) {
    spread();
    const std::string messages = run_messages({"", ""}, true);
    PublishRun run;
    run.epoch = epoch;
    run.client_id = device;
    run.topic = topic;
    run.messages = messages;
    run.at_home = true;
    const CommandResult result = sets.run(kHome, run);
    EXPECT_EQ(result.code, ResultCode::kLater);
    EXPECT_EQ(range_of(result), 2U);
    sets.pump();
    EXPECT_THAT(settled, ElementsAre(Field(&Settled::seq, result.seq),
                                     Field(&Settled::seq, result.seq + 1)));
}

TEST_P(AtHome, RetainedPublishesLeaveRoomForBarriers) {
    spread();
    limits.waiting_subscribes_max = 2;
    sets.limits(limits);
    EXPECT_EQ(at_home("a", {.retain = true}), ResultCode::kLater);
    EXPECT_EQ(at_home("b", {.retain = true}), ResultCode::kOk);
    EXPECT_EQ(sets.run(kHome, Barrier{device, {GroupId(kOwner)}}).code, ResultCode::kLater);
}

// --- hints ---------------------------------------------------------------------------------------

CAUSEWAY_STATE_TESTS_OF(Hinting, ThreeSets);

TEST_P(Hinting, TheFormStandsForAllBut64FiltersAndEndsWithTheLastOfThem) {
    spread();
    const std::string app = sets.key_in(kLister);
    const std::uint64_t its = sets.open(app, 1);
    Texts filters;
    for (std::uint64_t i = 0; i < RoutingHints::kExactHintsPerFilterPatternMax + 2; ++i) {
        filters.push_back(prefix + "/dev" + std::to_string(i) + "/down");
    }
    sets.run(kLister, subscribe_to(its, filters));
    const auto forwards = [this](const std::string& to) {
        sets.pump();
        EXPECT_EQ(sets.interests_differ(), "");
        return at_home("x", {.topic = to}) == ResultCode::kOk;
    };
    Rig& rig = sets.rig(kLister);
    const std::string form = prefix + "/+/down";
    const std::string of_nobody = prefix + "/nobody/down";
    EXPECT_THAT(hints_of(rig), SizeIs(65));
    EXPECT_EQ(hint_for(rig, filters[63]), filters[63]);
    EXPECT_EQ(view_of(rig).hints.at(0).filter, form) << "those with a wildcard come first";
    EXPECT_THAT(hints_of(rig), Contains(Pair(form, 2U)));
    EXPECT_TRUE(forwards(of_nobody));
    EXPECT_FALSE(forwards(prefix + "/dev0/up"));
    sets.unsubscribe(app, its, filters[64]);
    EXPECT_TRUE(forwards(filters[65]));
    sets.unsubscribe(app, its, filters[65]);
    EXPECT_FALSE(forwards(of_nobody));
    sets.unsubscribe(app, its, filters[0]);
    EXPECT_FALSE(forwards(filters[0]));
    EXPECT_TRUE(forwards(filters[1]));
    sets.subscribe(app, its, filters[65]);
    EXPECT_EQ(hint_for(rig, filters[65]), filters[65]) << "a place has become free";
}

TEST_P(Hinting, AFilterKeepsItsHintUntilItsLastSubscriptionEnds) {
    spread();
    const std::uint64_t first = listen(kLister, 1, topic);
    listen(kLister, 2, topic);
    EXPECT_THAT(hints_of(sets.rig(kLister)), ElementsAre(Pair(topic, 1U)));
    sets.unsubscribe(sets.key_in(kLister, 1), first, topic);
    sets.pump();
    EXPECT_EQ(at_home("a"), ResultCode::kOk);
    const std::string second = sets.key_in(kLister, 2);
    sets.run(kLister, Open{.client_id = second, .nonce = 3, .clean_start = true});
    sets.pump();
    EXPECT_THAT(hints_of(sets.rig(kLister)), IsEmpty());
    EXPECT_EQ(at_home("b"), ResultCode::kNoSubscribers);
}

TEST_P(Hinting, TheSubackWaitsUntilAllSetsHaveTheHint) {
    get_ready();
    const auto subscribe = [this](int nonce, const std::string& filter) {
        const std::string client = sets.key_in(kOwner, nonce);
        return sets.subscribe(client, sets.open(client, 1), filter).code;
    };
    EXPECT_EQ(subscribe(1, topic), ResultCode::kLater) << "the prefix need only be listed";
    pass(kOwner, kLister);
    EXPECT_EQ(subscribe(2, topic), ResultCode::kLater);
    EXPECT_THAT(settled, IsEmpty());
    pass(kOwner, kHome);
    EXPECT_THAT(settled, SizeIs(2));
    EXPECT_EQ(subscribe(3, topic), ResultCode::kOk);
    EXPECT_EQ(subscribe(4, sets.key_in(kOwner, 1)), ResultCode::kOk) << "of another prefix";

    EXPECT_EQ(subscribe(5, prefix + "/#"), ResultCode::kLater);
    sets.pass_s(1);  // The wait begins with a step.
    sets.pass_s(5);
    EXPECT_EQ(settled.back().detail, "\x80");
    EXPECT_THAT(hints_of(sets.rig(kOwner)), ElementsAre(Pair(topic, 1U)));
}

TEST_P(Hinting, WhatIsWantedOnlyAtQos0GivesWayOnABusyWay) {
    const auto forwarded_of_4 = [this] {
        const std::uint64_t before = to_owner();
        for (int i = 0; i < 4; ++i) {
            EXPECT_EQ(at_home("x"), ResultCode::kOk);
        }
        return to_owner() - before;
    };
    spread();
    limits.peer.messages_max = 4;
    sets.limits(limits);
    listen(kOwner, 1, prefix + "/#", 0);
    EXPECT_EQ(forwarded_of_4(), 3U);
    listen(kOwner, 2, prefix + "/#", 1);
    EXPECT_EQ(forwarded_of_4(), 4U);
}

TEST_P(Hinting, EachHalfOfASplitEndsWithItsOwnHints) {
    const std::uint32_t child = sets.count() + 1;
    const auto filter_of = [this](std::uint32_t half) {
        return prefix + "/of/" + std::to_string(half);
    };
    for (const std::uint32_t half : {kLister, child}) {
        const std::string client = key_after_split(3, kLister, half);
        sets.subscribe(client, sets.open(client, half), filter_of(half));
    }
    const auto publish = [&](std::string_view payload) {
        for (const std::uint32_t half : {kLister, child}) {
            EXPECT_EQ(at_home(payload, {.topic = filter_of(half)}), ResultCode::kOk);
        }
        sets.pump();
    };
    spread();
    sets.split(kLister);
    publish("a");
    publish("b");
    sets.cross();
    sets.pump();
    publish("c");
    EXPECT_EQ(sets.interests_differ(), "");
    for (const std::uint32_t half : {kLister, child}) {
        EXPECT_EQ(sets.rig(half).machine().split().stage, SplitStage::kSettled);
        EXPECT_TRUE(row(half).spread_prefixes.covers(topic));
        EXPECT_THAT(hints_of(sets.rig(half)), ElementsAre(Pair(filter_of(half), 1U)));
        EXPECT_THAT(got[half], ElementsAre("a", "b", "c"));
    }
}

TEST_P(Hinting, TheHalvesOfAHomeKeepTheHintsOfOthers) {
    listen(kLister, 1, topic);
    spread();
    const std::uint32_t child = sets.split(kHome);
    sets.cross();
    sets.pump();
    EXPECT_EQ(sets.interests_differ(), "");
    for (const std::uint32_t half : {kHome, child}) {
        const std::string client = key_after_split(3, kHome, half);
        sets.publish(client, sets.open(client, 50), {.topic = topic, .at_home = true}, "a");
    }
    sets.pump();
    EXPECT_THAT(got[1], ElementsAre("a", "a"));
}

// --- covers and recovery -------------------------------------------------------------------------

CAUSEWAY_STATE_TESTS_OF(Outages, ThreeSets);

TEST_P(Outages, APartnerHandsAPublishBackToTheHomeEvenIfItIsTheOwner) {
    listen(kLister, 1, group);
    listen(kOwner, 2, topic);
    spread();
    for (const std::uint32_t partner : {kLister, kOwner}) {
        hold(partner, "a", {.at_home = true});
        EXPECT_THAT(got[1], IsEmpty());
        EXPECT_THAT(got[2], IsEmpty());
        sets.pump();
        EXPECT_THAT(std::exchange(got[1], {}), ElementsAre("a"));
        EXPECT_THAT(std::exchange(got[2], {}), ElementsAre("a"));
    }
    EXPECT_EQ(sets.rig(kHome).counters().cover_returned, 2U);
}

TEST_P(Outages, WhatWasHeldIsRetainedUnlessTheTopicHasChangedSince) {
    spread();
    hold(kLister, "a", {.retain = true, .at_home = true});
    sets.pump();
    hold(kLister, "b", {.retain = true, .at_home = true});
    listen(kOwner, 1, topic);
    EXPECT_THAT(got[1], ElementsAre("a", "b"));
    hold(kLister, "c", {.retain = true, .at_home = true});
    sets.pass_ms(2'000);
    sets.publish("", 0, topic, "newer", 1, true);
    sets.pump();
    listen(kOwner, 2, topic);
    EXPECT_THAT(got[2], ElementsAre("newer"));
}

TEST_P(Outages, WhatHasExpiredWhileItWasHeldStillEndsTheRetainedMessageBefore) {
    spread();
    sets.publish("", 0, topic, "before", 1, true);
    hold(kLister, "brief", {.expiry_s = 5, .retain = true, .at_home = true});
    sets.pass_ms(10'000);
    sets.pump();
    listen(kOwner, 2, topic);
    EXPECT_THAT(got[2], IsEmpty());
}

TEST_P(Outages, ADirectPublishThatIsHandedBackUndoesTheClosingOrIsLate) {
    listen(kOwner, 1, topic);
    get_ready();
    close();
    hold(kLister, "a", {});
    pass(kLister, kOwner);
    EXPECT_EQ(row(kOwner).leader_action, SpreadTurn::kDue);
    sets.pump();
    close();
    hold(kLister, "b", {});
    pass(kOwner, kLister);
    pass(kOwner, kHome);
    EXPECT_THAT(leaps, ElementsAre(prefix));
    sets.pump();
    EXPECT_THAT(got[1], ElementsAre("a", "b late"));
}

TEST_P(Outages, ALostSetLearnsThePrefixesAndTheHintsOfTheOthers) {
    listen(kLister, 1, topic);
    spread();
    recover(kHome);
    EXPECT_TRUE(row(kHome).spread_prefixes.covers(topic));
    EXPECT_EQ(at_home("a"), ResultCode::kOk);
    EXPECT_EQ(at_home("b", {.topic = prefix + "/17/other"}), ResultCode::kNoSubscribers);
    sets.pump();
    EXPECT_THAT(got[1], ElementsAre("a"));
    EXPECT_EQ(sets.interests_differ(), "");
}

TEST_P(Outages, ASetThatEndsBeforeTheListingGetsItsHintsAtOnce) {
    listen(kLister, 1, topic);
    sets.rig(kLister).kv().flush();
    spread();
    recover(kLister);
    EXPECT_FALSE(row(kLister).has_prefix_being_spread());
    EXPECT_EQ(hint_for(sets.rig(kLister), topic), topic);
    EXPECT_EQ(sets.interests_differ(), "");
    EXPECT_EQ(at_home("a"), ResultCode::kOk);
}

TEST_P(Outages, APendingPrefixBeginsAnewAndOldNoticesDoNoHarm) {
    sets.lead(kLister, listing(prefix));
    recover();
    EXPECT_TRUE(row(kHome).has_prefix_being_spread());
    sets.pump();
    close();
    recover();
    EXPECT_EQ(row(kOwner).phase, SpreadPhase::kSendHints);
    sets.pump();
    EXPECT_THAT(leaps, IsEmpty());
    finish();
    EXPECT_THAT(row(kHome).prefixes, ElementsAre(prefix));
}

// --- one set -------------------------------------------------------------------------------------

class OneSet : public StateTest {
protected:
    OneSet() {
        StateLimits limits;
        limits.level = kLevel;
        limits.subscriptions_per_session_max = 10'000;
        rig.limits(limits);
    }
    // Filters under a/b, each of a form of its own.
    static Texts unlike_filters(std::size_t count) {
        Texts filters;
        for (std::size_t i = 0; i < count; ++i) {
            std::string word = std::to_string(i);
            for (char& digit : word) {
                digit = static_cast<char>(digit - '0' + 'a');
            }
            filters.push_back("a/b/" + word + "/1");
        }
        return filters;
    }

    StreamId stream = rig.hello(1);
};
CAUSEWAY_STATE_TESTS_OF(Alone, OneSet);

TEST_P(Alone, ItSpreadsWithTheEntryThatCloses) {
    rig.run(0, listing("a/b"));
    rig.step();
    EXPECT_EQ(rig.machine().spread().leader_action, SpreadTurn::kDue);
    rig.run(0, kClosingOrder);
    EXPECT_EQ(rig.outputs(stream).spread, "a/b");
    const std::uint64_t epoch = rig.open(stream, "c", 1);
    rig.subscribe(stream, epoch, "a/b/t", 1);
    const Publish command{
        .epoch = epoch, .client_id = "c", .topic = "a/b/t", .retain = true, .at_home = true};
    EXPECT_EQ(rig.publish(stream, command, "x"), ResultCode::kOk);
    EXPECT_THAT(rig.delivered(stream), SizeIs(1));
}

TEST_P(Alone, ItsHalvesTellEachOtherTheHintsThatItHasKept) {
    Sets sets(1, GetParam());
    sets.limits(rig.machine().limits());
    const std::string topic = key_after_split(1, 1, 1) + "/up";
    const std::string app = key_after_split(1, 1, 1, 1);
    const std::string device = key_after_split(1, 1, 2);
    sets.subscribe(app, sets.open(app, 1), topic);
    const std::uint64_t epoch = sets.open(device, 2);
    sets.lead(1, listing(device_key(topic)));
    sets.pump();
    sets.lead(1, kClosingOrder);
    sets.split(1);
    const Publish command{.topic = topic, .at_home = true};
    EXPECT_EQ(sets.publish(device, epoch, command, "by the ghost").code, ResultCode::kOk);
    sets.cross();
    sets.pump();
    EXPECT_EQ(sets.rig(2).statistics().subscriptions, 0U);
    EXPECT_EQ(sets.publish(device, epoch, command, "by the hint").code, ResultCode::kOk);
    sets.pump();
    EXPECT_EQ(sets.rig(1).statistics().inbox_messages, 2U);
    EXPECT_EQ(sets.interests_differ(), "");
}

TEST_P(Alone, SessionsGetTheirHintsInSlices) {
    rig.run(stream, subscribe_to(rig.open(stream, "many", 1), unlike_filters(1'100)));
    rig.run(stream, subscribe_to(rig.open(stream, "one", 2), {"a/b/t", "a/c/t"}));
    rig.run(0, listing("a/b"));
    rig.step();
    EXPECT_EQ(rig.machine().spread().phase, SpreadPhase::kSendHints);
    EXPECT_EQ(hint_for(rig, "a/b/t"), "");
    rig.step();
    EXPECT_EQ(rig.machine().spread().leader_action, SpreadTurn::kDue);
    EXPECT_EQ(hint_for(rig, "a/b/t"), "a/b/t");
    EXPECT_EQ(hint_for(rig, "a/c/t"), "");
}

TEST_P(Alone, WithManyHintsOnlyFormsAreAddedAndThenOnlyTheWholePrefix) {
    constexpr std::size_t kNarrow = RoutingHints::kExactHintsMax;
    const auto form_of = [](const std::string& filter) {
        return filter.substr(0, filter.size() - 1) + "+";
    };
    rig.run(0, listing("a/b"));
    const std::uint64_t epoch = rig.open(stream, "c", 1);
    const Texts filters = unlike_filters(2 * kNarrow + 2);
    rig.run(stream, subscribe_to(epoch, filters));
    EXPECT_EQ(hint_for(rig, filters[kNarrow - 1]), filters[kNarrow - 1]);
    EXPECT_EQ(hint_for(rig, filters[kNarrow]), form_of(filters[kNarrow]));
    EXPECT_EQ(hint_for(rig, filters[2 * kNarrow - 1]), form_of(filters[2 * kNarrow - 1]));
    EXPECT_EQ(hint_for(rig, filters[2 * kNarrow]), "a/b/#");
    EXPECT_THAT(hints_of(rig), SizeIs(kSpreadViewHintsMax));
    EXPECT_THAT(hints_of(rig), Contains(Pair("a/b/#", 2U)));
    const std::string alike = filters[kNarrow] + "2";
    rig.subscribe(stream, epoch, alike, 1);
    EXPECT_EQ(hint_for(rig, alike), form_of(filters[kNarrow])) << "a form that it has still serves";
    rig.unsubscribe(stream, epoch, filters[2 * kNarrow]);
    EXPECT_THAT(hints_of(rig), Contains(Pair("a/b/#", 1U)));
    rig.unsubscribe(stream, epoch, filters[2 * kNarrow + 1]);
    EXPECT_FALSE(hints_of(rig).contains("a/b/#"));
}

TEST_P(Alone, TheListTakesOnlyPrefixesAndOnlySoMany) {
    for (const std::string_view bad : {"", "a/b/c", "a/+", "#", "$share/g", "\xff"}) {
        EXPECT_EQ(rig.run(0, listing(bad)).code, ResultCode::kInvalid) << bad;
    }
    Texts commands;
    for (std::size_t i = 0; i < kSpreadPrefixesMax; ++i) {
        commands.push_back(rig.numbered(0, listing("a/" + std::to_string(i))));
    }
    rig.entry(commands);
    EXPECT_EQ(rig.run(0, listing("a/b")).code, ResultCode::kQuotaExceeded);
    EXPECT_EQ(rig.run(0, listing("a/7")).code, ResultCode::kOk);
    EXPECT_THAT(view_of(rig).listed, SizeIs(kSpreadPrefixesMax));
    EXPECT_EQ(view_of(rig).listed.at(10), "a/10") << "in the order of listing";
}

TEST_P(Alone, ItNeedsItsLevel) {
    rig.limits({.level = 12});
    EXPECT_EQ(rig.run(0, listing("a/b")).code, ResultCode::kInvalid);
    EXPECT_EQ(rig.run(0, kClosingOrder).code, ResultCode::kInvalid);
    EXPECT_THAT(rig.machine().read_records(view_query()).records, IsEmpty());
    EXPECT_FALSE(rig.kv().committed().contains(key_of(Table::kSpread)));
}

}  // namespace
}  // namespace causeway::state::spread_test
