// The slices in which a set searches the shadows of its devices.
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/shadow/model.h"
#include "core/shadow/reading.h"
#include "core/shadow/search.h"
#include "test/core/state/rig.h"

namespace causeway::state::shadow_search_test {
namespace {

class ShadowSlices : public testing::Test {
protected:
    ShadowSlices() { rig_.rise(); }

    void add(const std::vector<std::string>& keys) {
        std::vector<std::string> commands;
        commands.reserve(keys.size());
        for (const std::string& key : keys) {
            commands.push_back(rig_.numbered(0, RecordPut{key, kAnyRevision, "its record"}));
        }
        rig_.entry(commands);
    }
    void change(const std::string& key, const std::string& name, shadow::Request::Action action) {
        const shadow::Request request{shadow::Sender::kApp, key, name, std::move(action)};
        shadow::Answer answer;
        EXPECT_TRUE(decode(rig_.run(0, request).detail, answer));
        EXPECT_EQ(answer.status, 200) << answer.json;
    }
    void report(const std::string& key, const std::string& json, const std::string& name = "") {
        const std::string tree =
            shadow::read_update(concat(R"({"state":{"reported":)", json, "}}")).change.value_or("");
        change(key, name, shadow::UpdateShadow{{}, tree});
    }
    shadow::SearchSlice search(const std::string& text, const std::string& after = "",
                               const std::string& name = "") {
        const auto condition = shadow::parse_condition(text).value_or(shadow::Condition());
        const shadow::Search asked{"p/", after, kRecordScanMax, name, {condition}};
        const RecordsFound found =
            rig_.machine().read_records({shadow::record_key_of(asked), false, {}, 1});
        shadow::SearchSlice slice;
        EXPECT_TRUE(decode(found.records.at(0).value, slice));
        return slice;
    }

    Rig rig_{Rig::Mode::kLive};
};

// Every examined key, and after that of a match its record and values.
std::string slice_text(const shadow::SearchSlice& slice) {
    std::string text;
    for (const shadow::ExaminedDevice& device : slice.devices) {
        append_all(text, device.record.key, device.record.value.empty() ? "" : ":",
                   device.record.value, device.matches ? "=" + device.values.at(0) : "", " ");
    }
    return text + (slice.more ? "more" : "end");
}

TEST_F(ShadowSlices, OnlyAMatchBringsItsRecord) {
    add({"p/a", "p/b", "p/c", "p/d", "q/a"});
    for (const char* key : {"p/a", "p/d", "q/a"}) {
        report(key, R"({"v": 1})");
    }
    report("p/b", R"({"v": 1})", "motor");
    change("p/d", "", shadow::DeleteShadow{});
    EXPECT_EQ(slice_text(search("reported.v=1")), "p/a:its record=1 p/b p/c p/d end");
    EXPECT_EQ(slice_text(search("reported.v=1", "", "motor")), "p/a p/b:its record=1 p/c p/d end");
    EXPECT_EQ(slice_text(search("!reported.v", "p/c")), "p/d:its record=null end");
}

TEST_F(ShadowSlices, EndAfterSoManyDevices) {
    std::vector<std::string> keys;
    for (std::uint32_t n = 0; n <= shadow::kSliceDevicesMax; ++n) {
        keys.push_back(concat("p/", 1'000 + n));
    }
    add(keys);
    const shadow::SearchSlice first = search("reported.v");
    ASSERT_EQ(first.devices.size(), shadow::kSliceDevicesMax);
    EXPECT_TRUE(first.more);
    EXPECT_EQ(slice_text(search("reported.v", first.devices.back().record.key)),
              keys.back() + " end");
}

TEST_F(ShadowSlices, EndAfterSoManyBytesOfShadows) {
    constexpr std::size_t kBytes = 60'000;
    constexpr std::size_t kFitting = shadow::kSliceBytesMax / kBytes + 1;
    for (std::size_t n = 0; n <= kFitting; ++n) {
        const std::string key = concat("p/", 10 + n);
        add({key});
        report(key, concat(R"({"v": ")", std::string(kBytes, 'x'), "\"}"));
    }
    const shadow::SearchSlice first = search("reported.v=y");
    EXPECT_EQ(first.devices.size(), kFitting);
    EXPECT_TRUE(first.more);
}

}  // namespace
}  // namespace causeway::state::shadow_search_test
