// How the events of a device are counted together, and which of them a full ring drops.
#include "core/message/device_history.h"

#include <string>

#include <gtest/gtest.h>

#include "core/base/concat.h"

namespace causeway::device_history_test {
namespace {

using Kind = DeviceEvent::Kind;
using Ring = DeviceEvent::Ring;

DeviceEvent end_at(std::uint64_t at_ms, std::uint64_t report) {
    return {.kind = Kind::kDisconnected, .cause = "closed", .report = report, .last_ms = at_ms};
}

// Each event as "CAUSE*COUNT@LAST-SPAN ".
std::string text_of(const DeviceEvents& events) {
    std::string text;
    for (const DeviceEvent& one : events) {
        append_all(text, one.cause, "*", one.count, "@", one.last_ms, "-", one.span_ms, " ");
    }
    return text;
}

TEST(DeviceEventRings, RepeatsWithinFiveMinutesAreOneEvent) {
    DeviceEvents events;
    add_event(events, end_at(1'000, 1));
    add_event(events, end_at(301'000, 2));
    add_event(events, end_at(601'001, 3));
    EXPECT_EQ(text_of(events), "closed*2@301000-300000 closed*1@601001-0 ");
}

TEST(DeviceEventRings, AReportThatIsSentAgainCountsOnce) {
    constexpr std::uint64_t kOfAnotherLoop = 1ULL << 50U;
    DeviceEvents events;
    EXPECT_TRUE(add_event(events, end_at(10, 7)));
    EXPECT_TRUE(add_event(events, end_at(20, 8)));
    EXPECT_FALSE(add_event(events, end_at(15, 7)));
    EXPECT_FALSE(add_event(events, end_at(25, 8)));
    EXPECT_TRUE(add_event(events, end_at(5, kOfAnotherLoop)));
    EXPECT_TRUE(add_event(events, end_at(30, 9)));
    EXPECT_EQ(text_of(events), "closed*4@30-25 ");
}

TEST(DeviceEventRings, AFloodDisplacesOnlyItsOwnCause) {
    DeviceEvents events{end_at(1, 0), {.kind = Kind::kRefused, .is_proven = false, .cause = "old"}};
    for (std::uint64_t at_ms = 2; at_ms < 50; ++at_ms) {
        events.push_back(
            {.kind = Kind::kRefused, .is_proven = false, .cause = "wrong", .last_ms = at_ms});
        trim_ring(events, Ring::kUnproven, 3);
    }
    EXPECT_EQ(text_of(events), "closed*1@1-0 old*1@0-0 wrong*1@48-0 wrong*1@49-0 ");
}

TEST(DeviceEventRings, AFullRingDropsTheOldestEventThoughItWasReportedLater) {
    for (const Kind kind : {Kind::kDisconnected, Kind::kDenied, Kind::kRefused}) {
        DeviceEvents events;
        for (const std::uint64_t at_ms : {30U, 10U, 40U, 20U}) {
            events.push_back({.kind = kind, .is_proven = kind != Kind::kRefused, .last_ms = at_ms});
        }
        trim_ring(events, events.front().ring(), 2);
        EXPECT_EQ(text_of(events), "*1@30-0 *1@40-0 ");
    }
}

TEST(DeviceEventRings, DecodingEndsAtAnEventThatIsCutOff) {
    const std::string bytes = encode_events(DeviceEvents{end_at(1, 1), end_at(2, 2)});
    DeviceEvents events;
    decode_events(std::string_view(bytes).substr(0, bytes.size() - 1), events);
    EXPECT_EQ(text_of(events), "closed*1@1-0 ");
}

}  // namespace
}  // namespace causeway::device_history_test
