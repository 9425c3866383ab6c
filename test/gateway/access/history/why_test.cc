// What is made of the histories and connections of several nodes.
#include "gateway/admin/sessions/why.h"

#include <gtest/gtest.h>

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
    catalogue->bans.push_back({auth::Ban::Kind::kAddress, "192.0.2.1", 11'400});
    EXPECT_TRUE(says("banned", "for another 10 min; `causeway ban remove address 192.0.2.1`"));
    known.now_ms = 11'400'000;
    EXPECT_TRUE(says("banned", "no longer so"));
}

TEST_F(Why, PutsNoHostileIdIntoACommandOrATerminal) {
    known.client_id = "$(x)\x1b[2J";
    catalogue->bans.push_back({auth::Ban::Kind::kClientId, known.client_id, 0});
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
    EXPECT_TRUE(says("kicked", "an operator"));
    EXPECT_EQ(known.events.at(2).detail, "from 192.0.2.1 at node late");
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
