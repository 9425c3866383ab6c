#include "core/store/store.h"

#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/perf_level.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "core/base/random.h"
#include "test/core/store/temp_dir.h"
#include "test/faults/write_behind_file_system.h"

namespace causeway::store {
namespace store_test {

StoreOptions crash_options() {
    StoreOptions options;
    options.write_buffer_bytes = 1U << 20;
    options.block_cache_bytes = 1U << 20;
    options.flush_on_close = false;  // Closing is then a crash: what is not flushed is lost.
    return options;
}

std::unique_ptr<Store> open(const TempDir& dir, const StoreOptions& options = crash_options()) {
    auto store = Store::open(dir.path(), options);
    if (!store) {
        ADD_FAILURE() << store.error().message;
        return nullptr;
    }
    return *std::move(store);
}

TEST(Store, WhatIsFlushedIsThereAndTheRestIsNot) {
    const TempDir dir;
    {
        const auto store = open(dir);
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "1");
        kv->commit(Index(1));
        EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(0));
        ASSERT_TRUE(store->flush());
        EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(1));
        kv->put("a", "2");
        kv->put("b", "2");
        kv->commit(Index(2));
        EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(1));
        EXPECT_EQ(kv->applied(), Index(2));
    }
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    std::string value;
    EXPECT_EQ(kv->applied(), Index(1));
    EXPECT_TRUE(kv->get("a", value));
    EXPECT_EQ(value, "1");
    EXPECT_FALSE(kv->get("b", value));
}

// The footer has 53 bytes. It begins with the kind of checksum, and ends with the version of the
// format and a magic number of 8 bytes.
TEST(Store, TableFilesHaveTheFormatThatDebian12Reads) {
    const TempDir dir;
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    kv->put("a", "1");
    kv->commit(Index(1));
    ASSERT_TRUE(store->flush());
    std::vector<std::string> formats;
    for (const auto& file : std::filesystem::directory_iterator(dir.path())) {
        if (file.path().extension() == ".sst") {
            std::string footer(53, '\0');
            std::ifstream(file.path()).seekg(-53, std::ios::end).read(footer.data(), 53);
            formats.push_back(footer.substr(0, 1) + footer.substr(41, 4));
        }
    }
    EXPECT_EQ(formats, std::vector{std::string("\4\5\0\0\0", 5)});
}

bool is_in_a_file(const TempDir& dir, const std::string& text) {
    return std::ranges::any_of(std::filesystem::directory_iterator(dir.path()),
                               [&](const auto& file) {
                                   std::ostringstream bytes;
                                   bytes << std::ifstream(file.path()).rdbuf();
                                   return bytes.str().find(text) != std::string::npos;
                               });
}

// The MANIFEST lists the last key of each table.
TEST(Store, RewrittenFilesHaveNoKeyThatWasErased) {
    const TempDir dir;
    {
        const auto store = open(dir);
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "stays");
        std::uint64_t index = 0;
        for (const std::string name : {"q7Zk2VfX9wLr4TbN", "u3Hd8RmY1cJs6GpW"}) {
            kv->put(name, "1");
            kv->commit(Index(++index));
            ASSERT_TRUE(store->flush());
            kv->erase(name);
            kv->commit(Index(++index));
            EXPECT_TRUE(is_in_a_file(dir, name));
            EXPECT_TRUE(store->rewrite_files());
            EXPECT_FALSE(is_in_a_file(dir, name));
        }
        for (const auto& file : std::filesystem::directory_iterator(dir.path())) {
            std::error_code removed_meanwhile;
            const std::uintmax_t size = file.file_size(removed_meanwhile);
            EXPECT_TRUE(removed_meanwhile || size < 100'000) << file.path();
        }
    }
    const auto store = open(dir);
    EXPECT_EQ(store->groups(), std::vector{GroupId(1)});
    std::string value;
    EXPECT_TRUE(store->kv(GroupId(1))->get("a", value));
}

// A reader keeps the old value in the file that is flushed meanwhile, beside the new one.
TEST(Store, RewrittenFilesHaveNothingThatWasOverwritten) {
    const TempDir dir;
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    const std::string secret = "q7Zk2VfX9wLr4TbN";  // nothing in it repeats, so LZ4 leaves it whole
    kv->put("a", secret);
    kv->commit(Index(1));
    auto reader = store->snapshot_reader(GroupId(1));
    kv->put("a", "sealed");
    kv->commit(Index(2));
    ASSERT_TRUE(store->flush());
    EXPECT_FALSE(store->rewrite_files());
    reader.reset();
    EXPECT_TRUE(is_in_a_file(dir, secret));
    EXPECT_TRUE(store->rewrite_files());
    EXPECT_FALSE(is_in_a_file(dir, secret));
    std::string value;
    EXPECT_TRUE(kv->get("a", value));
    EXPECT_EQ(value, "sealed");
}

// Messages that compress well: the index of a file is far larger than what a small cache has for
// one of its blocks.
TEST(Store, WhatIsReadAgainComesFromTheCache) {
    const TempDir dir;
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    const std::string key(300, 'k');
    const std::string value(4096, 'v');
    for (std::uint32_t i = 10'000; i < 16'000; ++i) {
        kv->put(key + std::to_string(i), value);
    }
    kv->commit(Index(1));
    ASSERT_TRUE(store->flush());
    std::string found;
    ASSERT_TRUE(kv->get(key + "12345", found));
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
    rocksdb::get_perf_context()->Reset();
    ASSERT_TRUE(kv->get(key + "12345", found));
    const std::uint64_t blocks = rocksdb::get_perf_context()->block_read_count;
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kDisable);
    EXPECT_EQ(blocks, 0U);
    EXPECT_EQ(found, value);
}

// Secrets of devices are in the tables.
TEST(Store, ItsFilesAreForTheirOwnerOnly) {
    const TempDir dir;
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    kv->put("a", "1");
    kv->commit(Index(1));
    ASSERT_TRUE(store->flush());
    std::size_t tables = 0;
    for (const auto& file : std::filesystem::directory_iterator(dir.path())) {
        EXPECT_EQ(static_cast<unsigned>(file.status().permissions()), 0600U) << file.path();
        tables += file.path().extension() == ".sst" ? 1 : 0;
    }
    EXPECT_EQ(tables, 1U);
}

// Every commit writes its number to each of several keys; after a crash all of them, and the
// applied index, must show the same number: a prefix of the commits.
TEST(Store, ACrashLeavesAPrefixOfTheCommits) {
    const TempDir dir;
    Random random(5);
    std::uint64_t seen = 0;
    for (int round = 0; round < 6; ++round) {
        std::uint64_t flushed = seen;
        {
            const auto store = open(dir);
            const auto kv = store->kv(GroupId(1));
            for (std::uint64_t n = 0; n < 200; ++n) {
                ++seen;
                for (const char* key : {"x", "y", "z"}) {
                    kv->put(key, std::to_string(seen) + ":" + std::string(2000, 'p'));
                }
                kv->commit(Index(seen));
                if (random.chance(1, 50)) {
                    ASSERT_TRUE(store->flush());
                    flushed = seen;
                }
            }
            flushed = std::max(flushed, store->flushed_applied(GroupId(1)).value());
        }
        const auto store = open(dir);
        const auto kv = store->kv(GroupId(1));
        const std::uint64_t applied = kv->applied().value();
        EXPECT_GE(applied, flushed);
        EXPECT_LE(applied, seen);
        for (const char* key : {"x", "y", "z"}) {
            std::string value;
            ASSERT_EQ(kv->get(key, value), applied > 0);
            if (applied > 0) {
                EXPECT_EQ(value.substr(0, value.find(':')), std::to_string(applied));
            }
        }
        seen = applied;
    }
}

TEST(Store, FlushOnCloseKeepsEverything) {
    const TempDir dir;
    StoreOptions options = crash_options();
    options.flush_on_close = true;
    {
        const auto store = open(dir, options);
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "1");
        kv->commit(Index(3));
    }
    EXPECT_EQ(open(dir, options)->flushed_applied(GroupId(1)), Index(3));
}

TEST(Store, FlushAsyncShowsInFlushedApplied) {
    const TempDir dir;
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    kv->put("a", "1");
    kv->commit(Index(1));
    store->flush_async();
    while (store->flushed_applied(GroupId(1)) != Index(1)) {
        std::this_thread::yield();
    }
    EXPECT_EQ(kv->applied(), Index(1));
}

TEST(Store, AnErasedGroupIsGoneAndOthersStay) {
    const TempDir dir;
    {
        const auto store = open(dir);
        for (const std::uint32_t group : {1U, 2U, 3U}) {
            const auto kv = store->kv(GroupId(group));
            kv->put("a", "1");
            kv->commit(Index(4));
        }
        ASSERT_TRUE(store->flush());
        store->erase_group(GroupId(2));
        ASSERT_TRUE(store->flush());
    }
    const auto store = open(dir);
    std::string value;
    EXPECT_TRUE(store->kv(GroupId(1))->get("a", value));
    EXPECT_FALSE(store->kv(GroupId(2))->get("a", value));
    EXPECT_EQ(store->kv(GroupId(2))->applied(), Index(0));
    EXPECT_EQ(store->kv(GroupId(3))->applied(), Index(4));
}

TEST(Store, AFreedGroupGivesItsSpaceBack) {
    const TempDir dir;
    const auto store = open(dir);
    const auto stays = store->kv(GroupId(1));
    stays->put("a", "1");
    stays->commit(Index(4));
    {
        Random random(1);
        const auto kv = store->kv(GroupId(2));
        for (int i = 0; i < 5'000; ++i) {
            kv->put(std::to_string(i), std::to_string(random.next()));
        }
        kv->commit(Index(4));
    }
    ASSERT_TRUE(store->flush());
    const std::uint64_t before = store->status().files_bytes;
    ASSERT_TRUE(store->free_group(GroupId(2)));
    EXPECT_LT(store->status().files_bytes, before / 10);
    EXPECT_EQ(store->flushed_applied(GroupId(2)), Index(0));
    std::string value;
    EXPECT_TRUE(stays->get("a", value));
}

TEST(Store, ABadDirectoryIsAnErrorThatNamesIt) {
    const auto store = Store::open("/dev/null/store", crash_options());
    ASSERT_FALSE(store.has_value());
    EXPECT_NE(store.error().message.find("/dev/null/store"), std::string::npos);
}

TEST(Store, OneProcessAtATime) {
    const TempDir dir;
    const auto store = open(dir);
    EXPECT_FALSE(Store::open(dir.path(), crash_options()).has_value());
}

void write_many(const TempDir& dir) {
    Random random(12);
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    for (int i = 0; i < 1000; ++i) {
        kv->put("key" + std::to_string(i), std::to_string(random.next()) + std::string(50, 'x'));
    }
    kv->commit(Index(1));
    ASSERT_TRUE(store->flush());
}

void damage_tables(const TempDir& dir, std::uint64_t offset) {
    for (const auto& entry : std::filesystem::directory_iterator(dir.path())) {
        if (entry.path().extension() == ".sst") {
            ASSERT_GT(entry.file_size(), offset + 1000);
            std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
            file.seekp(static_cast<std::streamoff>(offset));
            file.write("damage damage damage", 20);
        }
    }
}

TEST(Store, DamageFoundAtTheStartIsAnErrorThatNamesTheDirectory) {
    const TempDir dir;
    write_many(dir);
    damage_tables(dir, 200);
    const auto store = Store::open(dir.path(), crash_options());
    ASSERT_FALSE(store.has_value());
    EXPECT_NE(store.error().message.find(dir.path()), std::string::npos) << store.error().message;
}

TEST(StoreDeathTest, ADamagedTableEndsTheProcessWithALine) {
    GTEST_FLAG_SET(death_test_style, "threadsafe");  // The store's thread may hold a lock.
    const TempDir dir;
    write_many(dir);
    damage_tables(dir, 20000);
    StoreOptions options = crash_options();
    options.fatal = [&dir](const std::string& line) {
        std::fprintf(stderr, "fatal: %s\n", line.c_str());
        std::error_code ignored;
        std::filesystem::remove_all(std::filesystem::path(dir.path()).parent_path(), ignored);
        std::_Exit(3);
    };
    const auto store = open(dir, options);
    EXPECT_EXIT(store->kv(GroupId(1))->scan("", "z", [](auto, auto) { return true; }),
                testing::ExitedWithCode(3), "fatal: the store failed in a .*: Corruption");
}

StoreOptions behind(bool ignore_sync) {
    StoreOptions options = crash_options();
    options.layer = write_behind(ignore_sync);
    return options;
}

// Writes, flushes and closes with the write-behind file system; what the real files hold is what a
// power failure leaves.
TEST(Store, WriteBehindKeepsWhatWasFlushed) {
    const TempDir dir;
    for (std::uint64_t round = 1; round <= 4; ++round) {
        const auto store = open(dir, behind(false));
        const auto kv = store->kv(GroupId(1));
        EXPECT_EQ(kv->applied(), Index(round - 1));
        for (int i = 0; i < 200; ++i) {
            kv->put("key" + std::to_string(i), std::to_string(round) + std::string(1000, 'x'));
        }
        kv->commit(Index(round));
        ASSERT_TRUE(store->flush());
        std::string value;
        ASSERT_TRUE(kv->get("key7", value));
        EXPECT_EQ(value.substr(0, 1), std::to_string(round));
    }
    EXPECT_EQ(open(dir)->flushed_applied(GroupId(1)), Index(4));
}

TEST(Store, WithoutSyncsAFlushIsLost) {
    const TempDir dir;
    {
        const auto store = open(dir);
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "1");
        kv->commit(Index(1));
        ASSERT_TRUE(store->flush());
    }
    {
        const auto store = open(dir, behind(true));
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "2");
        kv->commit(Index(2));
        ASSERT_TRUE(store->flush());
        EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(2));
    }
    EXPECT_EQ(open(dir)->flushed_applied(GroupId(1)), Index(1));
}

// The disk is full for a while: commits wait, nothing is lost, and service resumes by itself.
TEST(Store, CommitsWaitWhileThereIsNoSpace) {
    const TempDir dir;
    const auto full = std::make_shared<std::atomic<bool>>(false);
    {
        StoreOptions options = crash_options();
        options.layer = write_behind(false, full);
        const auto store = open(dir, options);
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "1");
        kv->commit(Index(1));
        *full = true;
        const auto flushed = store->flush();
        ASSERT_FALSE(flushed.has_value());
        EXPECT_NE(flushed.error().message.find("no space"), std::string::npos);
        EXPECT_TRUE(store->status().out_of_space);
        std::atomic<bool> committed = false;
        std::thread apply([&] {
            kv->put("a", "2");
            kv->commit(Index(2));
            committed = true;
        });
        EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(0));
        EXPECT_FALSE(committed);
        *full = false;
        apply.join();
        ASSERT_TRUE(store->flush());
        EXPECT_FALSE(store->status().out_of_space);
        EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(2));
    }
    EXPECT_EQ(open(dir)->flushed_applied(GroupId(1)), Index(2));
}

// The process is told to leave while the disk is full: nothing waits any more, nothing is half
// there.
TEST(Store, StopWaitingEndsACommitThatWaitsForSpace) {
    const TempDir dir;
    const auto full = std::make_shared<std::atomic<bool>>(false);
    {
        StoreOptions options = crash_options();
        options.layer = write_behind(false, full);
        const auto store = open(dir, options);
        const auto kv = store->kv(GroupId(1));
        kv->put("a", "1");
        kv->commit(Index(1));
        ASSERT_TRUE(store->flush());
        *full = true;
        kv->put("a", "2");
        kv->commit(Index(2));  // In memory there is room.
        ASSERT_FALSE(store->flush());
        std::thread apply([&] {
            kv->put("b", "3");
            kv->commit(Index(3));
        });
        store->stop_waiting();
        apply.join();
        std::string value;
        EXPECT_EQ(kv->applied(), Index(2));
        EXPECT_TRUE(kv->get("b", value));
        kv->commit(Index(4));
        EXPECT_EQ(kv->applied(), Index(2));
        EXPECT_FALSE(store->flush());
    }
    const auto store = open(dir);
    const auto kv = store->kv(GroupId(1));
    std::string value;
    EXPECT_EQ(kv->applied(), Index(1));
    EXPECT_TRUE(kv->get("a", value));
    EXPECT_EQ(value, "1");
    EXPECT_FALSE(kv->get("b", value));
}

}  // namespace store_test
}  // namespace causeway::store
