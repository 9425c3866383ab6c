// Owners share the room for Sparkplug's births (INV-fair-share).
#include "core/state/births.h"

#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "core/state/table/tables.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

keyed::Observation birth_by(std::string holder, std::string key, std::size_t bytes = 20) {
    keyed::Observation birth;
    birth.name.rule = keyed::kSparkplugBirthsRuleId;
    birth.key = std::move(key);
    birth.budget = keyed::kSparkplugBirthsBudget;
    birth.inputs = {
        {0, keyed::StatefulFunction::kCatalog, 0, true, true, {}, std::string(bytes, 'x')}};
    birth.device_key = std::move(holder);
    return birth;
}

// Counts births as a set does, but keeps no catalogs.
class BirthsAtTheLimit : public ::testing::Test {
protected:
    BirthsAtTheLimit() { context.meta.limits.level = kLevel; }

    // Returns the new row, which is empty if the birth is refused.
    std::string send(keyed::Observation birth, const std::string& row = {}) {
        std::string after =
            store_sparkplug_birth_within_quota(context, row, birth, totals).encoded_state;
        const auto bytes = [&](const std::string& of) {
            return of.empty() ? 0 : birth.key.size() + of.size();
        };
        update_sparkplug_birth_usage(context, key_of(Table::kKeptKey, birth.key),
                                     {bytes(row), bytes(after)}, birth.device_key);
        return after;
    }
    std::uint64_t fill(const std::string& holder, std::size_t bytes) {
        std::uint64_t count = 0;
        while (count <= keyed::kSparkplugBirthsBudget.keys_max &&
               !send(birth_by(holder, std::to_string(++next), bytes)).empty()) {
            ++count;
        }
        return count;
    }

    sim::MemoryKv kv;
    Context context{kv, {}, nullptr, nullptr, false, false, {}, {}};
    keyed::RuleStateTotals totals;
    std::uint64_t next = 1'000'000;
};

// test/e2e/budgets_core_test.py sends them all.
TEST_F(BirthsAtTheLimit, ThoseWithoutAnOwnerLeaveTheReserveToo) {
    totals.keys = keyed::kSparkplugBirthsBudget.keys_max - 10;
    EXPECT_EQ(fill("", 1), 10);
    EXPECT_NE(send(birth_by("blue/d1", "small")), "");
    EXPECT_EQ(totals.refused_messages, 1);
}

TEST_F(BirthsAtTheLimit, OneDeviceGetsTheBytesAndOthersTheReserve) {
    constexpr std::size_t kLarge = 700'000;
    const std::string small = send(birth_by("red/d1", "grows"));
    const std::uint64_t count = fill("red/d1", kLarge);
    EXPECT_LE(totals.bytes, keyed::kSparkplugBirthsBudget.bytes_max);
    EXPECT_GT(totals.bytes + kLarge, keyed::kSparkplugBirthsBudget.bytes_max - 100);
    EXPECT_GT(send(birth_by("red/d1", "grows", kLarge), small).size(), kLarge);
    EXPECT_NEAR(static_cast<double>(fill("blue/d1", kLarge)), static_cast<double>(count) / 9, 2);
    EXPECT_EQ(fill("red/d1", kLarge), 0);
}

class BirthsInSets : public ::testing::TestWithParam<Rig::Mode> {
protected:
    BirthsInSets() {
        StateLimits limits;
        limits.level = kLevel;
        sets.limits(limits);
    }

    static void send(Sets& to, const keyed::Observation& birth) {
        std::string bytes;
        encode(birth, bytes);
        std::string outputs;
        append_route_output({RouteKind::kObservation, birth.key, {}, bytes, 0, 0, false, {}},
                            outputs);
        Publish publish;
        publish.topic = birth.key;
        publish.outputs = outputs;
        EXPECT_EQ(to.publish("c", 0, publish, "x").code, ResultCode::kOk);
    }
    void send(const keyed::Observation& birth) { send(sets, birth); }
    static UsageView usage(Rig& rig) {
        UsageView view;
        const RecordsFound found =
            rig.machine().read_records({std::string(kUsageQuery), false, {}, 1});
        EXPECT_TRUE(decode(found.records.at(0).value, view));
        return view;
    }
    // Each owner's births as "OWNER=COUNT ". Their bytes must add up to those of the set.
    static std::string holdings(Rig& rig) {
        const UsageView view = usage(rig);
        std::string text;
        std::uint64_t bytes = 0;
        for (const OwnerUsage& one : view.owners) {
            for (const Holding& holding : one.holdings) {
                text += holding.budget == Budget::kBirths
                            ? concat(one.owner, "=", holding.held, " ")
                            : "";
                bytes += holding.budget == Budget::kBirthBytes ? holding.held : 0;
            }
        }
        EXPECT_EQ(bytes, view.gauges.at(static_cast<std::size_t>(Budget::kBirthBytes)).total);
        return text;
    }
    std::string holdings() { return holdings(sets.rig(1)); }
    void expect_nothing_left() {
        for (const Table table : {Table::kAccount, Table::kBirthHolder, Table::kBirthsHeld}) {
            sets.rig(1).kv().scan(key_of(table), after_prefix(key_of(table)), [](auto key, auto) {
                ADD_FAILURE() << key;
                return true;
            });
        }
    }

    Sets sets{1, GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Modes, BirthsInSets,
                         ::testing::Values(Rig::Mode::kLive, Rig::Mode::kRestarting), mode_name);

TEST_P(BirthsInSets, ABirthIsOfWhoeverHasSentItLast) {
    send(birth_by("red/d1", "a"));
    send(birth_by("red/d1", "b"));
    send(birth_by("red/d1", "b", 300));
    EXPECT_EQ(holdings(), "red=2 ");
    send(birth_by("blue/d1", "a"));
    send(birth_by("", "b"));
    EXPECT_EQ(holdings(), "=1 blue=1 ");
    send(birth_by("red/d1", "a", 0));
    expect_nothing_left();
}

TEST_P(BirthsInSets, BelowTheLevelItHasNoOwner) {
    Sets older(1, GetParam());
    StateLimits limits;
    limits.level = 12;
    older.limits(limits);
    send(older, birth_by("red/d1", "a"));
    limits.level = kLevel;
    older.limits(limits);
    EXPECT_EQ(holdings(older.rig(1)), "=1 ");
    send(older, birth_by("red/d1", "a"));
    EXPECT_EQ(holdings(older.rig(1)), "red=1 ");
}

TEST_P(BirthsInSets, AQuotaRefusesOnlyItsOwner) {
    sets.lead(1, SetQuota{"red", {{Budget::kBirths, 2}, {Budget::kBirthBytes, 1'000}}});
    for (const char* key : {"a", "b", "c", "a"}) {
        send(birth_by("red/d1", key));
    }
    send(birth_by("blue/d1", "d", 2'000));
    EXPECT_EQ(holdings(), "blue=1 red=2 ");
    send(birth_by("red/d1", "a", 2'000));
    EXPECT_EQ(holdings(), "blue=1 red=1 ");
}

TEST_P(BirthsInSets, WhatIsForgottenOrExpiresCountsNoMore) {
    for (int i = 0; i < 300; ++i) {
        send(birth_by("red/d1", std::to_string(i)));
    }
    sets.lead(1, Forget{keyed::kSparkplugBirthsRuleId, "7"});
    EXPECT_EQ(holdings(), "red=299 ");
    sets.lead(1, Forget{keyed::kSparkplugBirthsRuleId, {}});
    send(birth_by("red/d1", "8"));
    sets.pump();
    EXPECT_EQ(holdings(), "red=1 ");
    sets.pass_s(keyed::kSparkplugBirthsBudget.key_expiry_ms / 1'000 + 1);
    expect_nothing_left();
}

TEST_P(BirthsInSets, ASplitDividesThem) {
    for (int i = 0; i < 20; ++i) {
        send(birth_by("red/d1", sets.key_in(1, i)));
    }
    const std::uint32_t child = sets.split(1);
    sets.cross();
    sets.pump();
    const std::uint64_t moved =
        usage(sets.rig(child)).gauges.at(static_cast<std::size_t>(Budget::kBirths)).total;
    EXPECT_EQ(holdings(sets.rig(child)), concat("red=", moved, " "));
    EXPECT_EQ(holdings(), concat("red=", 20 - moved, " "));
}

}  // namespace
}  // namespace causeway::state
