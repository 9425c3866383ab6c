// What a set tells of its owners when they are more than a view holds.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/usage.h"
#include "test/core/state/rig.h"

namespace causeway::state {
namespace {

TEST(UsageViews, HoldThoseWithQuotasAndTheLargestOfTheOthers) {
    Rig rig(Rig::Mode::kLive);
    StateLimits limits;
    limits.level = kLevel;
    rig.limits(limits);
    std::vector<std::string> puts;  // in one entry, because the rig audits everything after each
    const auto add = [&](const std::string& key) {
        puts.push_back(rig.numbered(0, RecordPut{key, kAnyRevision, "record"}));
    };
    for (const char* key : {"y-quota/d", "z-large/d1", "z-large/d2"}) {
        add(key);
    }
    for (int i = 0; i < 4'200; ++i) {
        add("p" + std::to_string(10'000 + i) + "/d");
    }
    rig.entry(puts);
    rig.run(0, SetQuota{"y-quota", {{Budget::kDevices, 7}}});
    rig.run(0, SetQuota{"y-unused", {{Budget::kDevices, 7}}});
    Publish ownerless;
    ownerless.topic = "t";
    ownerless.retain = true;
    rig.publish(0, ownerless, "x");

    UsageView view;
    const RecordsFound found = rig.machine().read_records({std::string(kUsageQuery), false, {}, 1});
    ASSERT_TRUE(decode(found.records.at(0).value, view));
    EXPECT_EQ(view.owners.size(), 4'096U);
    EXPECT_TRUE(std::ranges::is_sorted(view.owners, {}, &OwnerUsage::owner));
    for (const std::string owner : {"", "y-quota", "y-unused", "z-large"}) {
        EXPECT_EQ(std::ranges::count(view.owners, owner, &OwnerUsage::owner), 1) << owner;
    }
    EXPECT_EQ(view.gauges.at(static_cast<std::size_t>(Budget::kDevices)).total, 4'203U);
}

}  // namespace
}  // namespace causeway::state
