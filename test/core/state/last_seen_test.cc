// What a set stores of when its devices were last connected.
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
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
