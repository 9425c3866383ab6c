// What a set stores of when its devices were last connected.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/message/device_history.h"
#include "core/message/erasure.h"
#include "core/message/seen.h"
#include "core/shadow/search.h"
#include "core/state/table/tables.h"
#include "test/core/state/rig.h"
#include "test/core/state/sets.h"

namespace causeway::state::last_seen_test {
namespace {

std::vector<shadow::ExaminedDevice> examined_in(Rig& rig, const shadow::Search& asked = {}) {
    const RecordsFound found =
        rig.machine().read_records({shadow::record_key_of(asked), false, {}, 1});
    shadow::SearchSlice slice;
    EXPECT_TRUE(decode(found.records.at(0).value, slice));
    return slice.devices;
}

// Each device as "KEY=SECONDS ".
std::string times_in(Rig& rig, const shadow::Search& asked = {}) {
    std::string text;
    for (const shadow::ExaminedDevice& device : examined_in(rig, asked)) {
        append_all(text, device.record.key, "=", device.last_seen_s, " ");
    }
    return text;
}

std::size_t seen_rows_in(Rig& rig) {
    std::size_t count = 0;
    const std::string table = key_of(Table::kLastSeen);
    rig.kv().scan(table, after_prefix(table), [&count](auto, auto) { return ++count != 0; });
    return count;
}

// The rig's time begins at 1,000 s.
class WithDevices : public StateTest {
protected:
    WithDevices() {
        rig.rise();
        for (const char* key : {"p/a", "p/b", "p/c"}) {
            rig.run(0, RecordPut{key, kNoRecord, "record"});
        }
    }
    ResultCode report(const std::vector<SeenDevice>& devices) {
        return rig.run(0, DevicesSeen{devices}).code;
    }
};
CAUSEWAY_STATE_TESTS_OF(LastSeen, WithDevices);

TEST_P(LastSeen, IsTheTimeOfTheSetLessTheAgeAndNeverFalls) {
    EXPECT_EQ(report({{"p/a", 0}, {"p/c", 2'500}, {"p/b", UINT64_MAX}}), ResultCode::kOk);
    EXPECT_EQ(times_in(rig), "p/a=1000 p/b=0 p/c=997 ");
    rig.pass_ms(60'000);
    report({{"p/a", 70'000}, {"p/c", 1'000}});
    EXPECT_EQ(times_in(rig), "p/a=1000 p/b=0 p/c=1059 ");
    EXPECT_EQ(times_in(rig, {"p/", "p/a", 1, {}, {}}), "p/b=0 ");
    EXPECT_EQ(times_in(rig, {"p/", "p/b", 1, {}, {}}), "p/c=1059 ");
}

TEST_P(LastSeen, IsNoChangeOfTheRecord) {
    const Record before = examined_in(rig).at(0).record;
    const std::uint64_t bytes = rig.statistics().records_bytes;
    report({{"p/a", 0}});
    EXPECT_TRUE(rig.out().changed_records.empty());
    EXPECT_EQ(examined_in(rig).at(0).record, before);
    EXPECT_EQ(rig.statistics().records_bytes, bytes);
}

TEST_P(LastSeen, OutlastsAChangeButNotADeletion) {
    report({{"p/a", 0}, {"p/b", 0}, {"p/unknown", 0}, {"", 0}});
    EXPECT_EQ(seen_rows_in(rig), 2U);
    rig.run(0, RecordPut{"p/a", kAnyRevision, "changed"});
    rig.run(0, RecordDelete{"p/b"});
    report({{"p/b", 0}});
    EXPECT_EQ(seen_rows_in(rig), 1U);
    rig.run(0, RecordPut{"p/b", kNoRecord, "record"});
    EXPECT_EQ(times_in(rig), "p/a=1000 p/b=0 p/c=0 ");
}

// Reports one event that has just happened.
void report_event(Rig& rig, DeviceEvent event, std::uint64_t report, std::string_view key = "p/a") {
    event.report = report;
    const std::string events = encode_events({&event, 1});
    const std::uint64_t age_ms = event.is_proven ? 0 : SeenDevice::kNotConnected;
    EXPECT_EQ(rig.run(0, DevicesSeen{{{key, age_ms}}, {}, {events}, 0}).code, ResultCode::kOk);
}

// Each event as "CAUSE*COUNT ".
std::string history_in(Rig& rig, std::string_view key = "p/a") {
    const RecordsFound found =
        rig.machine().read_records({concat(kDeviceHistoryQuery, key), false, {}, 1});
    DeviceEvents events;
    decode_events(found.records.at(0).value, events);
    std::string text;
    for (const DeviceEvent& event : events) {
        append_all(text, event.cause, "*", event.count, " ");
    }
    return text;
}

TEST_P(LastSeen, HistoryEndsAfterThirtyDays) {
    report_event(rig, {.cause = "old"}, 1);
    rig.pass_ms(kDeviceHistoryMs);
    report_event(rig, {.cause = "new"}, 2);
    EXPECT_EQ(history_in(rig), "old*1 new*1 ");
    rig.pass_ms(1);
    report({});
    EXPECT_EQ(history_in(rig), "new*1 ");
}

TEST_P(LastSeen, HistoryCountsARepeatedReportOnce) {
    for (const std::uint64_t number : {1, 1, 2, 2}) {
        report_event(rig, {.cause = "closed"}, number);
    }
    EXPECT_EQ(history_in(rig), "closed*2 ");
}

TEST_P(LastSeen, ARefusalIsNoSightingAndNeedsARecord) {
    const DeviceEvent refusal{
        .kind = DeviceEvent::Kind::kRefused, .is_proven = false, .cause = "x"};
    report_event(rig, refusal, 1);
    report_event(rig, refusal, 2, "p/unknown");
    EXPECT_EQ(history_in(rig) + history_in(rig, "p/unknown"), "x*1 ");
    EXPECT_EQ(seen_rows_in(rig), 0U);
    rig.run(0, RecordDelete{"p/a"});
    EXPECT_EQ(history_in(rig), "");
}

TEST_P(LastSeen, HistoryAndErasureNeedTheirLevel) {
    Rig older(GetParam());
    older.limits(StateLimits{.level = 21});
    older.run(0, RecordPut{"p/a", kNoRecord, "record"});
    report_event(older, {.cause = "closed"}, 1);
    EXPECT_EQ(history_in(older), "");
    EXPECT_EQ(older.run(0, EraseDevices{{{"p/a"}}}).code, ResultCode::kInvalid);
}

TEST_P(LastSeen, NeedsItsLevel) {
    Rig older(GetParam());
    older.limits(StateLimits{.level = 12});
    older.run(0, RecordPut{"p/a", kNoRecord, "record"});
    const DevicesSeen command{{SeenDevice{"p/a", 0}}};
    EXPECT_EQ(older.run(0, command).code, ResultCode::kInvalid);
    EXPECT_EQ(seen_rows_in(older), 0U);
    older.rise();
    EXPECT_EQ(older.run(0, command).code, ResultCode::kOk);
    EXPECT_EQ(times_in(older), "p/a=1000 ");
}

// Returns the letter and the end of the certificate that p/a has after the report.
std::string after_showing(Rig& rig, char letter, std::uint64_t ends_s, std::uint64_t age_ms) {
    const std::string fingerprint(letter == 0 ? 0 : SeenCertificate::kFingerprintBytes, letter);
    const DevicesSeen command{{{"p/unknown", 0}, {"p/a", 0}}, {{}, {fingerprint, ends_s, age_ms}}};
    EXPECT_EQ(rig.run(0, command).code, ResultCode::kOk);
    const shadow::ExaminedDevice device = examined_in(rig).at(0);
    return concat(device.certificate_fingerprint.substr(0, 1), device.certificate_ends_s);
}

TEST_P(LastSeen, HasTheCertificateOfTheLatestLogin) {
    EXPECT_EQ(after_showing(rig, 'a', 9, SeenCertificate::kLongAgo), "a9");
    EXPECT_EQ(after_showing(rig, 'b', 5, 300), "b5");
    EXPECT_EQ(after_showing(rig, 'a', 9, SeenCertificate::kLongAgo), "b5");
    EXPECT_EQ(after_showing(rig, 'c', 7, 5'000), "b5") << "an earlier login, reported late";
    rig.pass_ms(60'000);
    report({{"p/a", 0}});
    EXPECT_EQ(after_showing(rig, 0, 0, 0), "b5");
    EXPECT_EQ(after_showing(rig, 'd', 3, 100), "d3");
    EXPECT_EQ(times_in(rig), "p/a=1060 p/b=0 p/c=0 ");
    rig.run(0, RecordDelete{"p/a"});
    rig.run(0, RecordPut{"p/a", kNoRecord, "record"});
    EXPECT_EQ(after_showing(rig, 0, 0, 0), "0");
}

TEST_P(LastSeen, HasNoCertificateBelowItsLevel) {
    Rig older(GetParam());
    older.limits(StateLimits{.level = 21});
    older.run(0, RecordPut{"p/a", kNoRecord, "record"});
    EXPECT_EQ(after_showing(older, 'a', 9, 0), "0");
    older.rise();
    EXPECT_EQ(after_showing(older, 'a', 9, 0), "a9");
}

TEST_P(LastSeen, SideRecordsAreNoDevices) {
    for (const char* key : {"~client-id:x", "~revoked:1", "~revoked:2", "~unbound:1"}) {
        EXPECT_EQ(rig.run(0, RecordPut{key, kNoRecord, "side"}).code, ResultCode::kOk);
    }
    const auto scanned = [this](const char* prefix, const char* after) {
        std::string keys;
        for (const Record& one : rig.machine().read_records({prefix, true, after, 9}).records) {
            append_all(keys, one.key, " ");
        }
        return keys;
    };
    EXPECT_EQ(rig.statistics().records, 3U);
    EXPECT_EQ(scanned("", "p/b"), "p/c ");
    EXPECT_EQ(scanned("", "~"), "");
    EXPECT_EQ(scanned("~revoked:", ""), "~revoked:1 ~revoked:2 ");
    EXPECT_EQ(scanned("~revoked:", "~revoked:1"), "~revoked:2 ");
    EXPECT_EQ(times_in(rig, {"~", "", 9, {}, {}}), "");
    rig.run(0, RecordDelete{"~revoked:1"});
    EXPECT_EQ(rig.statistics().records, 3U);
}

TEST_P(LastSeen, GoesWithItsRecordInASplit) {
    Sets sets(2, GetParam());
    sets.limits(StateLimits{.level = kLevel});
    std::vector<std::string> keys;
    for (int n = 0; keys.size() < 20; ++n) {
        if (const std::string key = concat("p/", n); sets.home(key) == 1) {
            keys.push_back(key);
            sets.lead(1, RecordPut{key, kNoRecord, "record"});
        }
    }
    DevicesSeen all;
    for (const std::string& key : keys) {
        all.devices.push_back({key, 0});
    }
    EXPECT_EQ(sets.lead(1, all).code, ResultCode::kOk);
    const std::uint64_t first_s = sets.rig(1).now() / 1000;
    const std::uint32_t child = sets.split(1);
    sets.pass_ms(5'000);
    EXPECT_EQ(sets.lead(1, all).code, ResultCode::kMoved);
    const auto expect_halves = [&] {
        EXPECT_EQ(examined_in(sets.rig(1)).size() + examined_in(sets.rig(child)).size(), 20U);
        for (const shadow::ExaminedDevice& device : examined_in(sets.rig(1))) {
            EXPECT_GT(device.last_seen_s, first_s) << device.record.key;
        }
        for (const shadow::ExaminedDevice& device : examined_in(sets.rig(child))) {
            EXPECT_EQ(device.last_seen_s, first_s) << device.record.key;
        }
    };
    expect_halves();
    sets.cross();
    sets.pump();
    expect_halves();
    for (const std::uint32_t half : {1U, child}) {
        EXPECT_EQ(seen_rows_in(sets.rig(half)), examined_in(sets.rig(half)).size()) << half;
    }
}

}  // namespace
}  // namespace causeway::state::last_seen_test
