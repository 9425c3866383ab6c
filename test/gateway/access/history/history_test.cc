#include "gateway/access/history/history.h"

#include <algorithm>
#include <string>

#include <gtest/gtest.h>

#include "gateway/access/auth/authenticate.h"
#include "gateway/access/history/wording.h"

namespace causeway::history {
namespace {

Note refusal(std::string_view id, Cause cause, std::uint64_t time_ms) {
    return {.cause = cause, .client_id = id, .address = "192.0.2.1", .time_ms = time_ms};
}

TEST(Causes, EachHasANameOfItsOwnAndWords) {
    for (std::size_t i = 1; i < kCauses; ++i) {
        const auto cause = static_cast<Cause>(i);
        EXPECT_EQ(cause_named(name(cause)), cause);
        EXPECT_NE(reason(cause, ""), "");
        EXPECT_NE(remedy(cause, ""), "");
    }
    EXPECT_EQ(cause_named("of a later version"), Cause::kUnknown);
}

TEST(Causes, ADenialKeepsTheNameOfItsMetric) {
    for (std::size_t i = 1; i < auth::kDenials; ++i) {
        const auto denial = static_cast<auth::Denial>(i);
        EXPECT_EQ(name(cause_of(denial)), auth::name(denial));
    }
}

TEST(Causes, ADetailIsExplainedAndHarmless) {
    EXPECT_EQ(reason(Cause::kProtocolError, "MQTT-3.3.1-4"),
              "it broke the MQTT protocol (MQTT-3.3.1-4: a publish has QoS 3)");
    EXPECT_TRUE(reason(Cause::kPublishDenied, "a\x1b[2J\nb").ends_with("(a?[2J b)"));
}

TEST(History, FoldsRepeatsUntilTheyPause) {
    History kept(64, 1);
    for (std::uint64_t at = 1'000; at <= 1'000'000; at += 1'000) {
        kept.add(refusal("dev7", Cause::kBanned, at));
    }
    kept.add(refusal("dev7", Cause::kBanned, 1'000'001 + kFoldMs));
    const auto events = kept.refusals("", 10);
    ASSERT_EQ(events.size(), 2U);
    EXPECT_EQ(events[0].count, 1U);
    EXPECT_EQ(events[1].count, 1'000U);
    EXPECT_EQ(events[1].first_ms, 1'000U);
    EXPECT_EQ(events[1].time_ms, 1'000'000U);
}

TEST(History, AStormPushesOutOnlyItsOwnKind) {
    History kept(1'024, 1);
    for (int i = 0; i < 100; ++i) {
        kept.add(refusal("dev" + std::to_string(i), Cause::kExpired, 1));
    }
    EXPECT_EQ(kept.forgotten_ms("dev7"), 0U);
    for (std::uint64_t i = 2; i < 20'000; ++i) {
        kept.add(refusal("storm" + std::to_string(i), Cause::kBadCredentials, i));
    }
    EXPECT_EQ(kept.refusals("dev", 1'000).size(), 100U);
    EXPECT_EQ(kept.refusals("", 5'000).size(), 1'024U);
    EXPECT_EQ(kept.refusals("", 1).at(0).client_id, "storm19999");
    EXPECT_TRUE(kept.of("storm2").empty());
    EXPECT_GT(kept.forgotten_ms("storm2"), 2U);
    EXPECT_LE(kept.memory_bytes(), std::size_t{1'024} * 280);
}

TEST(History, OneClientKeepsItsNewestAndItsRareEventsAndLeavesOthersAlone) {
    History kept(32, 1);
    kept.add(refusal("other", Cause::kBanned, 1));
    kept.add(refusal("dev7", Cause::kExpired, 1));
    for (std::uint64_t i = 1; i <= 100; ++i) {
        kept.add(refusal("dev7", Cause::kBanned, i * 2 * kFoldMs));
    }
    const auto events = kept.refusals("dev7", 100);
    ASSERT_EQ(events.size(), kEventsOfKeyMax);
    EXPECT_EQ(events[0].time_ms, 200 * kFoldMs);
    EXPECT_EQ(events[10].time_ms, 180 * kFoldMs);
    EXPECT_EQ(events[11].cause, Cause::kExpired);
    EXPECT_EQ(kept.of("other").size(), 1U);
}

TEST(History, FindsARefusalByNameOrAddressAndListsItOnce) {
    History kept(64, 1);
    kept.add({.cause = Cause::kClientId, .client_id = "wrong", .name = "p/a", .address = "::1"});
    kept.add({.cause = Cause::kTls, .name = "p/b", .address = "::1"});
    kept.add({.cause = Cause::kNodeFull, .address = "::1"});
    kept.add({.kind = Kind::kConnected, .client_id = "in", .address = "::1"});
    for (const char* key : {"wrong", "p/a", "p/b", "::1", "in"}) {
        EXPECT_EQ(kept.of(key).size(), 1U) << key;
    }
    EXPECT_EQ(kept.refusals("::1", 10).size(), 3U);
    EXPECT_EQ(kept.refusals("p/", 10).size(), 2U);
}

TEST(History, CutsLongTextsBetweenCharactersAndTellsLongIdsApart) {
    History kept(32, 1);
    const std::string id = std::string(127, 'x') + "ä" + std::string(65'000, 'y');
    kept.add({.client_id = id + "1", .name = id, .detail = id, .address = "::1"});
    const auto events = kept.of(id + "1");
    ASSERT_EQ(events.size(), 1U);
    EXPECT_EQ(events[0].client_id, std::string(127, 'x'));
    EXPECT_TRUE(events[0].client_id_cut);
    EXPECT_TRUE(kept.of(id + "2").empty());
}

Note denial(std::string_view id, std::string_view topic) {
    return {.kind = Kind::kDenied,
            .cause = Cause::kPublishDenied,
            .client_id = id,
            .name = "p/d",
            .detail = topic,
            .client = {.login = Client::Login::kDevice},
            .objection = {auth::Objection::Kind::kNotAllowed, auth::Objection::Source::kProduct}};
}

TEST(History, FindsAClientByItsDeviceAndListsItsDenialOnce) {
    History kept(64, 1);
    kept.add({.kind = Kind::kConnected, .client_id = "own", .name = "p/d"});
    kept.add(denial("own", "a"));
    kept.add(denial("own", "a"), 9);
    EXPECT_EQ(kept.of("own").size(), 2U);
    EXPECT_EQ(kept.of("p/d").size(), 2U);
    EXPECT_TRUE(kept.refusals("", 10).empty());
    const auto events = kept.denials("p/", 10);
    ASSERT_EQ(events.size(), 1U);
    EXPECT_EQ(events[0].count, 10U);
    EXPECT_EQ(events[0].device(), "p/d");
}

TEST(History, AFloodOfDenialsTakesOnlyAFewPlaces) {
    for (const bool new_ids : {false, true}) {
        History kept(32, 1);
        kept.add({.kind = Kind::kConnected, .client_id = "p/d"});
        // These share the flood's cause and are older, so they would be the first to go.
        for (int i = 0; i < 27; ++i) {
            const std::string id = "other" + std::to_string(i);
            Note other = denial(id, "a");
            other.name = {};
            kept.add(other);
        }
        for (int i = 0; i < 10'000; ++i) {
            const std::string text = std::to_string(i);
            kept.add(denial(new_ids ? std::string_view{text} : "p/d", text));
        }
        EXPECT_EQ(kept.denials("other", 100).size(), 27U) << new_ids;
        const auto own = kept.of("p/d");
        EXPECT_EQ(std::ranges::count(own, Kind::kConnected, &Event::kind), 1) << new_ids;
        EXPECT_EQ(std::ranges::count(own, std::string("9999"), &Event::detail), 1) << new_ids;
    }
}

TEST(History, MarksACutTopicAndKeepsNoPartOfAFilter) {
    History kept(32, 1);
    const std::string topic = "\x1b" + std::string(200, 't');
    const std::string filter(100, 'f');
    Note note = denial("p/d", topic);
    note.objection.kind = auth::Objection::Kind::kDenied;
    note.objection.permission = 2;
    note.matched = filter;
    kept.add(note);
    EXPECT_EQ(reason(kept.of("p/d").at(0)),
              "its publish to '?" + std::string(127, 't') +
                  "…' at QoS 0 was denied: permission 2 of product p denies it");
}

TEST(History, CanBeTurnedOff) {
    History kept(0, 1);
    kept.add(refusal("dev7", Cause::kBanned, 1));
    EXPECT_TRUE(kept.of("dev7").empty());
    EXPECT_EQ(kept.memory_bytes(), 0U);
}

}  // namespace
}  // namespace causeway::history
