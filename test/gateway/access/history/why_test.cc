// What is made of the histories and connections of several nodes.
#include "gateway/admin/sessions/why.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "gateway/admin/sessions/connected_page.h"

namespace causeway::sessions {
namespace {

using history::Cause;
using history::Kind;
using Status = auth::DeviceLookup::Status;

class Why : public ::testing::Test {
protected:
    Evidence known;
    Events events;
    std::shared_ptr<auth::Catalogue> catalogue = std::make_shared<auth::Catalogue>();
    std::shared_ptr<auth::Product> product = std::make_shared<auth::Product>();
    std::shared_ptr<auth::Device> device = std::make_shared<auth::Device>();

    void SetUp() override {
        product->name = "p";
        catalogue->products["p"] = product;
        known.client_id = "p/d";
        known.now_ms = 10'800'000;
        known.session.known = true;
        known.catalogue = catalogue;
        known.device = {Status::kFound, device};
        known.youngest_node = "n2";
    }
    history::Event& add(Kind kind, Cause cause, std::uint64_t ago_s, std::uint64_t epoch = 0) {
        history::Event& event = events.emplace_back();
        event.kind = kind;
        event.cause = cause;
        event.node = "n1";
        event.address = "192.0.2.1";
        event.first_ms = event.time_ms = known.now_ms - ago_s * 1000;
        event.first_epoch = event.epoch = epoch;
        return event;
    }
    history::Event& deny(std::uint64_t ago_s) {
        history::Event& event = add(Kind::kDenied, Cause::kPublishDenied, ago_s);
        event.name = "p/d";
        event.detail = "a/b";
        event.client = {history::Client::Protocol::kMqtt5, true, history::Client::Login::kDevice};
        event.objection = {auth::Objection::Kind::kDenied, auth::Objection::Source::kProduct, 2, 1};
        event.matched = "a/#";
        return event;
    }
    ::testing::AssertionResult says(std::string_view cause, std::string_view words) {
        known.events = story_of(events);
        const Explanation said = explain(known);
        return ::testing::AssertionResult(said.cause == cause &&
                                          said.sentence.find(words) != std::string::npos)
               << said.cause << ": " << said.sentence;
    }
};

TEST_F(Why, GivesTheLastEndWithItsRemedy) {
    add(Kind::kRefused, Cause::kExpired, 900);
    add(Kind::kDisconnected, Cause::kKeepAlive, 180, 1).detail = "30 s";
    EXPECT_TRUE(says(
        "keep_alive",
        "p/d was disconnected 3 min ago because it was silent for one and a half times its "
        "keep-alive (30 s); check its power and its network, or give it a longer keep-alive."));
    known.forgotten_ms = known.now_ms - 1'000;
    EXPECT_TRUE(says("keep_alive", "later events may be forgotten"));
}

TEST_F(Why, NamesTheLastOfTheDenialsOfOneMillisecond) {
    history::History kept(32, 1);
    for (const char* topic : {"a", "z", "b", "y", "c", "m"}) {
        kept.add({.kind = Kind::kDenied,
                  .cause = Cause::kPublishDenied,
                  .client_id = "p/d",
                  .detail = topic,
                  .time_ms = known.now_ms});
        known.events = story_of(kept.of("p/d"));
        EXPECT_EQ(explain(known).denial.value_or(history::Event{}).detail, topic);
    }
}

TEST_F(Why, ADenialStaysInItsConnectionThoughTheNextBeginsInThatMillisecond) {
    add(Kind::kDenied, Cause::kPublishDenied, 1, 7).client_id = "p/d";
    add(Kind::kDisconnected, Cause::kDisconnect, 1, 7).client_id = "p/d";
    add(Kind::kConnected, {}, 1, 8).client_id = "p/d";
    const Events story = story_of(events);
    ASSERT_EQ(story.size(), 3U);
    EXPECT_EQ(story[0].kind, Kind::kConnected);
    EXPECT_EQ(story[1].kind, Kind::kDisconnected);
    EXPECT_EQ(story[2].kind, Kind::kDenied);
}

TEST_F(Why, SaysHowFarBackItKnows) {
    EXPECT_TRUE(says("never_seen", "is a registered device"));
    EXPECT_TRUE(says("never_seen", "since node n2 started 3 h ago"));
    known.forgotten_ms = known.now_ms - 60'000;
    EXPECT_TRUE(says("never_seen", "in the last 60 s"));
    known.session = {true, true, false, 4};
    EXPECT_TRUE(says("away", "4 messages waiting"));
}

TEST_F(Why, DoesNotGuessForWhoDoesNotAnswer) {
    known.session.known = false;
    EXPECT_TRUE(says("unknown", "the set of its session does not answer"));
    add(Kind::kRefused, Cause::kExpired, 900);
    known.missing_nodes = {"n3"};
    EXPECT_TRUE(says("expired", "node n3 did not answer"));
    known.session = {true, true, true, 0};
    EXPECT_TRUE(says("unknown", "to no node that answers"));
}

TEST_F(Why, KnowsWhatKeepsOutADeviceThatNeverTried) {
    device->enabled = false;
    EXPECT_TRUE(says("disabled", "`causeway device enable p/d`"));
    known.device = {Status::kNone, nullptr};
    EXPECT_TRUE(says("unknown_device", "`causeway device add p/d`"));
    product->enabled = false;
    known.client_id = "p/d/second";
    EXPECT_TRUE(says("disabled", "`causeway product enable p`"));
}

TEST_F(Why, NamesABanWhileItLasts) {
    add(Kind::kRefused, Cause::kBanned, 5);
    catalogue->bans.insert(auth::Ban{auth::Ban::Kind::kAddress, "192.0.2.1", 11'400});
    EXPECT_TRUE(says("banned", "for another 10 min; run `causeway ban remove address 192.0.2.1`"));
    known.now_ms = 11'400'000;
    EXPECT_TRUE(says("banned", "no longer so"));
}

TEST_F(Why, PutsNoHostileIdIntoACommandOrATerminal) {
    known.client_id = "$(x)\x1b[2J";
    catalogue->bans.insert(auth::Ban{auth::Ban::Kind::kClientId, known.client_id, 0});
    EXPECT_TRUE(says("banned", "$(x)?[2J cannot"));
    EXPECT_TRUE(says("banned", "remove client_id ID`"));
}

TEST_F(Why, LooksBehindALockOut) {
    add(Kind::kRefused, Cause::kBadCredentials, 20);
    add(Kind::kRefused, Cause::kStruckOut, 10);
    add(Kind::kRefused, Cause::kStruckOut, 1);
    EXPECT_TRUE(says("struck_out", "2 times, last 1 s ago"));
    EXPECT_TRUE(says("struck_out", "before that because its password"));
}

TEST_F(Why, SeesPatternsWhileTheyLast) {
    known.live = {"n1", "192.0.2.1", known.now_ms, 0};
    add(Kind::kDisconnected, Cause::kTakenOver, 9, 1).address = "192.0.2.2";
    EXPECT_TRUE(says("connected", "to node n1 from 192.0.2.1"));
    add(Kind::kDisconnected, Cause::kPublishDenied, 5, 2).count = 3;
    EXPECT_TRUE(says("unstable", "a topic that it may not use"));
    add(Kind::kDisconnected, Cause::kTakenOver, 1, 3).count = 2;
    EXPECT_TRUE(says("shared_id", "3 times within 10 s, so clients at 192.0.2.1 and 192.0.2.2"));
    known.now_ms += 600'000;
    EXPECT_TRUE(says("connected", "for 10 min."));
}

TEST_F(Why, OrdersConnectionsAlthoughClocksDiffer) {
    add(Kind::kConnected, {}, 3, 1);
    add(Kind::kDisconnected, Cause::kTakenOver, 2, 1);
    add(Kind::kConnected, {}, 9, 2).node = "late";
    add(Kind::kDisconnected, Cause::kKicked, 8, 2).node = "late";
    for (history::Event& one : events) {
        one.client_id = "p/d";
    }
    EXPECT_TRUE(says("kicked", "an operator"));
    EXPECT_EQ(known.events.at(2).detail, "from 192.0.2.1 at node late");
}

TEST_F(Why, TellsOfADenialUntilTheClientConnectsAgain) {
    add(Kind::kConnected, {}, 9, 1);
    deny(9);
    add(Kind::kDisconnected, Cause::kDisconnect, 9, 1);
    EXPECT_TRUE(
        says("disconnect",
             "DISCONNECT, but its publish to 'a/b' at QoS 1 was denied: permission 2 of "
             "product p ('a/#') denies it (9 s ago); use another topic, or put a permission "
             "that allows it before that one in the product, with `causeway product show p`"));
    EXPECT_TRUE(explain(known).denial);
    add(Kind::kConnected, {}, 2, 2);
    add(Kind::kDisconnected, Cause::kDisconnect, 1, 2);
    EXPECT_TRUE(says("disconnect", "DISCONNECT; start it again"));
    EXPECT_FALSE(explain(known).denial);
}

TEST_F(Why, TellsOfRefusedPublishesAfterANormalDisconnect) {
    add(Kind::kDenied, Cause::kNotStored, 5).count = 7;
    add(Kind::kDisconnected, Cause::kDisconnect, 4, 1);
    EXPECT_TRUE(says("disconnect", "too full for 7 of its publishes; see causeway usage"));
}

TEST_F(Why, FindsADeviceUnderOtherClientIds) {
    known.under_other_ids = {
        {"n1", "192.0.2.1", known.now_ms - 60'000, 0, 0, "own", "p/d", "CoAP"}};
    add(Kind::kDisconnected, Cause::kKeepAlive, 5, 1).client_id = "third";
    events.back().count = 5;
    EXPECT_TRUE(says("connected",
                     "p/d has been connected to node n1 under the client id own from 192.0.2.1 "
                     "with CoAP for 60 s."));
    deny(30).client_id = "own";
    add(Kind::kConnected, {}, 20, 1).client_id = "third";
    EXPECT_TRUE(says("connected", "but its publish to 'a/b'"));
    add(Kind::kRefused, Cause::kExpired, 1).client_id = "fourth";
    EXPECT_TRUE(says("expired", "another of its clients was refused under the client id fourth"));
}

TEST_F(Why, ComparesOnlyTheEpochsOfOneClientId) {
    add(Kind::kDisconnected, Cause::kKeepAlive, 9, 900).client_id = "old";
    history::Event& last = add(Kind::kDisconnected, Cause::kKicked, 2, 3);
    last.client_id = "new";
    last.client.protocol = history::Client::Protocol::kMqtt311;
    EXPECT_TRUE(says("kicked", "p/d (MQTT 3.1.1) was disconnected under the client id new"));
}

TEST_F(Why, EventsCrossBetweenNodesOfThisAndOtherVersions) {
    deny(1).detail_cut = true;
    nlohmann::json packed = pack_events(events);
    Events heard;
    unpack_events(packed, "n1", heard);
    const nlohmann::json shown = event_in_words(heard.at(0));
    EXPECT_EQ(shown, event_in_words(events.at(0)));
    EXPECT_EQ(shown.at("denied"), nlohmann::json::parse(R"({"action": "publish", "topic": "a/b",
        "topic_cut": true, "qos": 1, "retain": false, "because": "denied", "source": "product",
        "permission": 2, "permission_topic": "a/#"})"));
    EXPECT_EQ(shown.at("identity"), nlohmann::json::parse(R"({"product": "p", "device": "d"})"));
    for (const char* key : {"denied", "login", "websocket"}) {
        packed[0].erase(key);
    }
    packed[0]["protocol"] = "of a later version";
    unpack_events(packed, "n1", heard);
    EXPECT_FALSE(event_in_words(heard.at(1)).contains("protocol"));
}

struct Listed {
    std::string client_id;
    std::uint64_t epoch = 0;
};

TEST(ConnectedPages, SkipNobodyAndShowTheNewerOfTwoConnections) {
    const ConnectedPage<Listed> cut{{{"a", 1}, {"c", 2}}, true};
    const ConnectedPage<Listed> whole{{{"a", 3}, {"b", 4}, {"z", 5}}, false};
    const auto page = merge_connected<Listed>({cut, whole}, 10);
    ASSERT_EQ(page.rows.size(), 3U);
    EXPECT_EQ(page.rows[0].epoch, 3U);
    EXPECT_EQ(page.rows[2].client_id, "c");
    EXPECT_TRUE(page.more);
    EXPECT_FALSE(merge_connected<Listed>({whole}, 3).more);
    EXPECT_TRUE(merge_connected<Listed>({whole}, 2).more);
}

}  // namespace
}  // namespace causeway::sessions
