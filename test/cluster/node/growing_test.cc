// What a node does for sets that come while it runs: their lanes, and their
// room and their damage in the store.
#include <gtest/gtest.h>

#include <fstream>
#include <random>

#include "cluster/client/notification_backlog.h"
#include "cluster/node/current_sets.h"
#include "core/state/table/tables.h"
#include "core/store/store.h"
#include "test/core/store/temp_dir.h"

namespace causeway::node::growing_test {

constexpr GroupId kOne{1};
constexpr GroupId kTwo{2};

TEST(CurrentSets, SpreadsEvenlyWhenEveryOtherSplitIsAbandoned) {
    CurrentSets sets(1, 4);
    control::Model model;
    model.slots = sets.founding_slots();
    for (std::uint32_t id = 2; id <= 15; ++id) {
        const std::size_t lane = sets.lane_of(GroupId(id));
        model.growth.last_child = GroupId(id);
        if (id % 2 == 1) {
            model.slots.divide(kOne, GroupId(id));
            ++model.growth.splits;
        }
        sets.update_from(std::make_shared<const control::Model>(model));
        EXPECT_EQ(sets.lane_of(GroupId(id)), lane);
    }
    sets.update_from(std::make_shared<const control::Model>());
    std::vector<int> counts(4);
    for (const GroupId set : sets.slots()->sets()) {
        ++counts.at(sets.lane_of(set));
    }
    EXPECT_EQ(counts, std::vector<int>(4, 2));
}

TEST(NotificationBacklog, KeepsNewSetsApartUpToItsBound) {
    NotificationBacklog backlog;
    for (std::uint32_t i = 1; i <= kSlots; ++i) {
        ASSERT_EQ(backlog.admit({GroupId(4 * i), i, false}, 1),
                  NotificationBacklog::Verdict::kPass);
    }
    for (std::uint32_t i = 1; i <= kSlots; ++i) {
        ASSERT_EQ(backlog.bytes(GroupId(4 * i)), i);
    }
    EXPECT_EQ(backlog.admit({kOne, 1, false}, 1), NotificationBacklog::Verdict::kDrop);
}

// Each of two sets has 1 MiB in table files and 1 MiB in a segment.
class TwoSets : public ::testing::Test {
protected:
    static constexpr std::uint64_t kRows = 512;
    static constexpr double kMiB = 1U << 20;

    TwoSets() {
        for (const GroupId set : {kOne, kTwo}) {
            std::mt19937 random(set.value());
            const auto kv = store_->kv(set);
            std::string value(4096, 0);
            for (std::uint64_t row = 0; row < kRows; ++row) {
                std::ranges::generate(value, [&random] { return static_cast<char>(random()); });
                kv->put(key(row), value);
            }
            kv->commit(Index(1));
        }
        EXPECT_TRUE(store_->flush());
    }
    static std::string key(std::uint64_t row) {
        return state::key_of(row < kRows / 2 ? state::Table::kRetained : state::Table::kBatch, row);
    }
    static std::string table_of(store::Store& store, GroupId set) {
        std::string all;
        store.kv(set)->scan("", "\xFF", [&all](auto row, auto value) {
            return !all.append(row).append(value).empty();
        });
        return all;
    }
    [[nodiscard]] double mib_of(GroupId set) const {
        return static_cast<double>(store_->group_bytes().at(set)) / kMiB;
    }
    void expect_damage_in_the_first_only(const std::string& extension) {
        const std::string table = table_of(*store_, kTwo);
        const std::vector<GroupId> both = store_->groups();
        store_.reset();
        EXPECT_FALSE(store::Store::find_damage(dir_.path(), both).value().found);
        for (const auto& file : std::filesystem::directory_iterator(dir_.path())) {
            if (file.path().extension() == extension) {
                std::fstream(file.path()).seekp(500'000) << "damage";
            }
        }
        const auto damaged = store::Store::find_damage(dir_.path(), both).value().sets;
        EXPECT_TRUE(damaged.size() == 1 && damaged.contains(kOne));
        EXPECT_FALSE(store::Store::salvage(dir_.path(), both, dir_.path() + "/both", {}));
        const std::string copy = dir_.path() + "/copy";
        ASSERT_TRUE(store::Store::salvage(dir_.path(), {&kTwo, 1}, copy, {}));
        store_ = store::Store::open(copy, {}).value();
        EXPECT_EQ(store_->groups(), std::vector{kTwo});
        EXPECT_TRUE(table_of(*store_, kTwo) == table);
    }

    store::TempDir dir_;
    std::unique_ptr<store::Store> store_ = store::Store::open(dir_.path(), {}).value();
};

TEST_F(TwoSets, AHalfGivesItsSpaceBackOnceNoOlderReaderIsLeft) {
    EXPECT_NEAR(mib_of(kOne), 2, 0.2);
    auto reader = store_->snapshot_reader(kTwo);
    auto kv = store_->kv(kOne);
    for (std::uint64_t row = 0; row < kRows; row += 2) {
        kv->erase(key(row));
    }
    kv->commit(Index(2));
    kv.reset();
    EXPECT_FALSE(store_->shrink_group(kOne, 512));
    reader.reset();
    ASSERT_TRUE(store_->shrink_group(kOne, 512));
    EXPECT_NEAR(mib_of(kOne), 1, 0.2);
    EXPECT_NEAR(mib_of(kTwo), 2, 0.2);
    const std::uint64_t flushes = store_->status().flushes;
    ASSERT_TRUE(store_->shrink_group(kOne, 512));
    EXPECT_EQ(store_->status().flushes, flushes);
    store_.reset();
    store_ = store::Store::open(dir_.path(), {}).value();
    EXPECT_NEAR(static_cast<double>(store_->status().files_bytes) / kMiB, 3, 0.2);
}

TEST_F(TwoSets, ADamagedTableFileCostsOnlyOne) { expect_damage_in_the_first_only(".sst"); }
TEST_F(TwoSets, ADamagedSegmentCostsOnlyOne) { expect_damage_in_the_first_only(".batches"); }

}  // namespace causeway::node::growing_test
