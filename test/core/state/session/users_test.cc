// Whose a session is and what it may read, on three sets, also when each restarts after every
// entry.
#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/base/hash.h"
#include "core/message/body.h"
#include "core/message/read_filter.h"
#include "core/state/table/tables.h"
#include "test/core/state/rig.h"
#include "test/core/state/sets.h"

namespace causeway::state::users {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

std::string reading(std::string_view topics) {
    std::string filter;
    append_read_rule(true, kReadRuleAnyQos, topics, filter);
    return filter;
}

Opener user(std::string_view key, std::uint32_t sessions_max = 0) {
    return {.device = key, .sessions_max = sessions_max, .user = true, .identity = hash64(key)};
}

class UserSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    struct Client {
        std::string id;
        std::uint64_t nonce = 0;
        ResultCode code{};
        OpenAnswer answer{};
    };

    UserSets() {
        limits.level = kLevel;
        sets.limits(limits);
        sets.on_outputs = [this](std::uint32_t, const Outputs& out) { note(out); };
    }
    void note(const Outputs& out) {
        for (const StreamOutputs& stream : out.streams) {
            takeovers += stream.takeovers.size();
            for (const Delivery& one : stream.deliveries) {
                got[one.nonce].push_back(payload_of(stream.messages[one.message].body.view()));
            }
        }
    }
    Client open(const std::string& id, const Opener& opener, bool clean_start = false) {
        Open command;
        command.client_id = id;
        command.nonce = ++nonces;
        command.session_expiry_interval_s = 60;
        command.clean_start = clean_start;
        command.opener = opener;
        const CommandResult result = sets.run(sets.home(id), command);
        Client client{id, nonces, result.code};
        decode(result.detail, client.answer);
        return client;
    }
    Client subscriber(std::uint32_t home, std::string_view readable, std::string_view filter) {
        const std::string reads = reading(readable);
        const std::string id = sets.key_in(home, 10 + static_cast<int>(nonces));
        Client client = open(id, {.readable = reads});
        sets.subscribe(client.id, client.answer.epoch, filter);
        sets.pump();
        return client;
    }
    Client come_back(const Client& client, std::string_view readable) {
        const std::string reads = reading(readable);
        Client again = open(client.id, {.readable = reads});
        sets.pump();
        return again;
    }
    void leave(const Client& client) {
        sets.run(sets.home(client.id), Close{client.answer.epoch, CloseReason::kLost, {}});
        sets.pump();
    }
    // Topics are p/ANY/KIND, of set 1. The payload is the kind.
    void publish(const std::string& kind, bool retain = false) {
        sets.publish("", 0, sets.key_in(1) + "/" + kind, kind, 1, retain);
        sets.pump();
    }

    Sets sets{3, GetParam()};
    StateLimits limits;
    std::uint64_t nonces = 0;
    std::size_t takeovers = 0;
    std::map<std::uint64_t, std::vector<std::string>> got;  // by nonce
};
CAUSEWAY_STATE_TESTS_OF(Users, UserSets);

TEST_P(Users, OnlyItsUserTakesASession) {
    const Client alice = open("phone", user("u/alice"));
    for (int away = 0; away < 2; ++away) {
        for (const Opener& other : {user("u/bob"), Opener{}, Opener{.device = "p/any"}}) {
            EXPECT_EQ(open("phone", other).code, ResultCode::kConflict);
            EXPECT_EQ(open("phone", other, true).code, ResultCode::kConflict);
        }
        leave(alice);
    }
    EXPECT_EQ(takeovers, 0U);
    EXPECT_TRUE(open("phone", user("u/alice")).answer.session_present);
}

TEST_P(Users, TheIdIsFreeWhenTheSessionHasExpired) {
    leave(open("phone", user("u/alice", 1)));
    sets.pass_ms(61'000);  // no step has ended it
    const Client bob = open("phone", user("u/bob"));
    EXPECT_EQ(bob.code, ResultCode::kOk);
    EXPECT_FALSE(bob.answer.session_present);
    leave(bob);
    sets.pass_s(61);
    for (const auto& [key, value] : sets.rig(sets.home("phone")).kv().committed()) {
        EXPECT_NE(key[0], static_cast<char>(Table::kUser));
    }
}

TEST_P(Users, ASessionFromBeforeIdentitiesGoesToItsLastDeviceOrElseToTheFirstClient) {
    limits.level = kLevelOfProvenNames - 1;
    sets.limits(limits);
    const Opener a{.device = "p/a", .incarnation = 5, .identity = 7};
    const Opener b{.device = "p/b", .incarnation = 6, .identity = 8};
    open("chosen", b);
    EXPECT_TRUE(open("chosen", a).answer.session_present);
    open("certified", {.identity = 9});
    limits.level = kLevelOfProvenNames;
    sets.limits(limits);
    EXPECT_EQ(open("chosen", b).code, ResultCode::kConflict);
    EXPECT_EQ(open("chosen", {}).code, ResultCode::kConflict);
    EXPECT_TRUE(open("chosen", a).answer.session_present);
    EXPECT_TRUE(open("certified", {.identity = 9}).answer.session_present);
    EXPECT_EQ(open("certified", {.identity = 10}).code, ResultCode::kConflict);
}

TEST_P(Users, BeforeIdentitiesAUserAdoptsASessionOfNobodyButNotADevices) {
    limits.level = kLevelOfProvenNames - 1;
    sets.limits(limits);
    open("anonymous", {});
    EXPECT_TRUE(open("anonymous", user("u/alice")).answer.session_present);
    EXPECT_EQ(open("anonymous", {}).code, ResultCode::kConflict);
    open("legacy", {.device = "p/d", .own_id = true});
    EXPECT_EQ(open("legacy", user("u/alice")).code, ResultCode::kConflict);
    open("chosen", {.device = "p/any"});
    EXPECT_EQ(open("chosen", user("u/alice"), true).code, ResultCode::kConflict);
    EXPECT_TRUE(open("chosen", {.device = "p/other"}).answer.session_present);
}

TEST_P(Users, ADeviceGetsItsOwnIdBackWithoutTheSession) {
    open("legacy", user("u/alice"));
    const Client device = open("legacy", {.device = "p/d", .own_id = true});
    EXPECT_EQ(device.code, ResultCode::kOk);
    EXPECT_FALSE(device.answer.session_present);
    EXPECT_EQ(takeovers, 1U);
}

TEST_P(Users, SessionsAreBoundedInEachSet) {
    const Opener alice = user("u/alice", 2);
    leave(open(sets.key_in(1, 0), alice));
    open(sets.key_in(1, 1), alice);
    EXPECT_EQ(open(sets.key_in(1, 2), alice).code, ResultCode::kQuotaExceeded);
    EXPECT_EQ(open(sets.key_in(1, 1), alice, true).code, ResultCode::kOk);
    EXPECT_EQ(open(sets.key_in(1, 3), user("u/bob", 2)).code, ResultCode::kOk);
    EXPECT_EQ(open(sets.key_in(2, 0), alice).code, ResultCode::kOk);
    sets.pass_s(61);
    EXPECT_EQ(open(sets.key_in(1, 2), alice).code, ResultCode::kOk);
}

TEST_P(Users, NothingIsRecordedBelowTheLevel) {
    limits.level = 5;
    sets.limits(limits);
    const Client alice = open("phone", user("u/alice"));
    EXPECT_EQ(sets.run(sets.home("phone"), Readable{alice.answer.epoch, "x"}).code,
              ResultCode::kInvalid);
    EXPECT_TRUE(open("phone", user("u/bob")).answer.session_present);
}

TEST_P(Users, WhatItMayNotReadTakesNoRoomInItsInbox) {
    limits.inbox.messages_max = 4;
    sets.limits(limits);
    publish("x", true);
    publish("y", true);
    const Client client = subscriber(2, "p/+/x", "#");
    EXPECT_THAT(got[client.nonce], ElementsAre("x"));
    leave(client);
    publish("x");
    for (int i = 0; i < 6; ++i) {
        publish("y");
    }
    EXPECT_THAT(got[come_back(client, "p/+/x").nonce], ElementsAre("x", "x"));
}

TEST_P(Users, AGroupsMessageGoesToAMemberThatMayReadIt) {
    const Client none = subscriber(1, "q", "$share/g/#");
    const Client x = subscriber(2, "p/+/x", "$share/g/#");
    const Client y = subscriber(3, "p/+/y", "$share/g/#");
    for (int i = 0; i < 4; ++i) {
        publish("x");
        publish("y");
        publish("nobody's");
    }
    EXPECT_THAT(got[none.nonce], IsEmpty());
    EXPECT_THAT(got[x.nonce], ElementsAre("x", "x", "x", "x"));
    EXPECT_THAT(got[y.nonce], ElementsAre("y", "y", "y", "y"));
}

TEST_P(Users, AlternatingTopicsStarveNoMember) {
    const std::vector<Client> members = {subscriber(1, "p/+/x", "$share/g/#"),
                                         subscriber(1, "p/+/x", "$share/g/#"),
                                         subscriber(1, "p/+/y", "$share/g/#")};
    for (int i = 0; i < 30; ++i) {
        publish("x");
        publish("y");
    }
    EXPECT_GE(got[members[0].nonce].size(), 8U);
    EXPECT_GE(got[members[1].nonce].size(), 8U);
    EXPECT_THAT(got[members[2].nonce], SizeIs(30));
}

// Connected members that may not read it are in the two other sets, and in its own.
TEST_P(Users, ItWaitsForAReaderThatIsAway) {
    const Client reader = subscriber(2, "p/+/x", "$share/g/#");
    leave(reader);
    for (std::uint32_t set = 1; set <= 3; ++set) {
        subscriber(set, "q", "$share/g/#");
    }
    for (int i = 0; i < 3; ++i) {
        publish("x");
    }
    subscriber(3, "q", "$share/g/#");
    EXPECT_THAT(got[come_back(reader, "p/+/x").nonce], SizeIs(3));
    EXPECT_THAT(got, SizeIs(1));
}

TEST_P(Users, ABacklogThatComesBackIsNotHandedOverForEver) {
    if (GetParam() == Rig::Mode::kRestarting) {
        return;  // it would take long, and show nothing more
    }
    sets.batch_bytes = 256U << 10;
    const Client reader = subscriber(1, "p/+/x", "$share/g/#");
    leave(reader);
    constexpr std::size_t kMessages = 300;  // more than a slice
    for (std::size_t i = 0; i < kMessages; ++i) {
        sets.publish("", 0, sets.key_in(1) + "/x", "x");
    }
    subscriber(2, "q", "$share/g/#");
    EXPECT_THAT(got[come_back(reader, "p/+/x").nonce], SizeIs(kMessages));
}

TEST_P(Users, WhatAMemberMayNoLongerReadGoesToAnother) {
    const Client first = subscriber(2, "#", "$share/g/#");
    publish("x");
    publish("y");
    const Client second = subscriber(3, "#", "$share/g/#");
    const std::string narrow = reading("p/+/y");
    EXPECT_EQ(sets.run(2, Readable{first.answer.epoch, narrow}).code, ResultCode::kOk);
    sets.run(2, Ack{{{first.answer.epoch, 1, 2}}});  // its gateway has dropped x
    sets.pump();
    publish("z");
    publish("z");
    EXPECT_THAT(got[first.nonce], ElementsAre("x", "y"));
    EXPECT_THAT(got[second.nonce], ElementsAre("x", "z", "z"));
}

TEST_P(Users, QosZeroIsPassedOnToASetWithAReader) {
    subscriber(2, "q", "$share/g/#");
    const Client reader = subscriber(3, "p/+/x", "$share/g/#");
    for (const char* kind : {"x", "x", "x", "x", "nobody's"}) {
        const std::string topic = sets.key_in(1) + "/" + kind;
        const SharedBytes body = SharedBytes::take(make_body("", kind));
        Publish message;
        message.topic = topic;
        message.body = body.view();
        message.qos = 0;
        Outputs out;
        sets.rig(1).machine().publish_unlogged(message, body, out);
        for (int hops = 0; !out.unlogged_peers.empty(); ++hops) {
            ASSERT_LT(hops, 2);
            const SharedBytes frame = SharedBytes::copy(out.unlogged_peers.front().frame);
            const GroupId to = out.unlogged_peers.front().sets.front();
            ByteReader in(frame.view());
            CommandHeader header;
            Publish onward;
            ASSERT_TRUE(decode_header(in, header) && decode(in, onward));
            out = {};
            sets.rig(to.value()).machine().publish_unlogged(onward, frame, out, true);
            note(out);
        }
    }
    EXPECT_THAT(got[reader.nonce], ElementsAre("x", "x", "x", "x"));
    EXPECT_THAT(got, SizeIs(1));
}

TEST_P(Users, OnlyItsIdentityTakesASession) {
    const std::vector<Opener> all = {
        {}, {.identity = 7}, {.identity = 8}, {.device = "p/a", .identity = 9}};
    for (const Opener& owner : all) {
        const std::string id = "of" + std::to_string(owner.identity);
        leave(open(id, owner));
        for (const Opener& other : all) {
            const Client client = open(id, other);
            EXPECT_EQ(client.answer.session_present, &other == &owner);
            EXPECT_EQ(client.code, &other == &owner ? ResultCode::kOk : ResultCode::kConflict);
        }
    }
    EXPECT_EQ(takeovers, 0U);
}

TEST_P(Users, AnOwnNameEndsAStrangersSessionButNotANamesakes) {
    open("pump", {.identity = 7});
    const Client named = open("pump", {.identity = 8, .named_id = true});
    EXPECT_EQ(named.code, ResultCode::kOk);
    EXPECT_FALSE(named.answer.session_present);
    EXPECT_EQ(open("pump", {.identity = 9, .named_id = true}).code, ResultCode::kConflict);
    EXPECT_EQ(open("pump", {.device = "p/d", .own_id = true, .identity = 10}).code,
              ResultCode::kOk);
    EXPECT_EQ(takeovers, 2U);
}

TEST_P(Users, ADeletedDeviceLeavesNoDelayedWillInAnySet) {
    const Client watcher = subscriber(1, "#", "wills/#");
    const std::string body = make_body("", "will");
    for (const std::string_view device : {"p/gone", "p/stays"}) {
        for (std::uint32_t home = 1; home <= 3; ++home) {
            Open command;
            const std::string id = sets.key_in(home, 10 + static_cast<int>(nonces));
            command.client_id = id;
            command.nonce = ++nonces;
            command.session_expiry_interval_s = 60;
            command.will = WillView{.topic = "wills/x", .body = body, .delay_s = 30, .qos = 1};
            command.opener = {.device = device, .incarnation = 5, .identity = device.size()};
            Client client{id, nonces};
            decode(sets.run(home, command).detail, client.answer);
            leave(client);
        }
    }
    sets.run(sets.home("p/gone"), RecordPut{"p/gone", kAnyRevision, "record"});
    sets.run(sets.home("p/gone"), RecordDelete{"p/gone", kAnyRevision});
    sets.pump();
    sets.pass_s(31);
    sets.pump();
    EXPECT_THAT(got[watcher.nonce], SizeIs(3));
}

TEST_P(Users, ARecordMayBeLargerFromTheLevelOn) {
    const std::string value(kLargeRecordValueBytesMax, 'v');
    EXPECT_EQ(sets.run(1, RecordPut{"k", kAnyRevision, value}).code, ResultCode::kOk);
    EXPECT_EQ(sets.run(1, RecordPut{"k", kAnyRevision, value + "v"}).code, ResultCode::kInvalid);
}

}  // namespace
}  // namespace causeway::state::users
