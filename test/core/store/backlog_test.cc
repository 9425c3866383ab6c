// Backlogs of queues in a store whose buffers and files are 128 times smaller than a hub's.
#include <gtest/gtest.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <thread>

#include "core/base/random.h"
#include "core/state/table/tables.h"
#include "core/store/store.h"
#include "test/core/store/temp_dir.h"

namespace causeway::store {
namespace {

// Adds up the files that were written only to be replaced. While it is full it takes no new file.
class DeletedFiles final : public rocksdb::FileSystemWrapper {
public:
    DeletedFiles(const std::shared_ptr<rocksdb::FileSystem>& below,
                 std::atomic<std::uint64_t>& bytes, const std::atomic<bool>& full)
        : FileSystemWrapper(below), bytes_(bytes), full_(full) {}
    [[nodiscard]] const char* Name() const override { return "DeletedFiles"; }

    rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                                 rocksdb::IODebugContext* debug) override {
        std::uint64_t size = 0;
        if (name.ends_with(".sst") && GetFileSize(name, options, &size, debug).ok()) {
            bytes_ += size;
        }
        return target()->DeleteFile(name, options, debug);
    }
    rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* file,
                                      rocksdb::IODebugContext* debug) override {
        return full_ ? rocksdb::IOStatus::NoSpace()
                     : target()->NewWritableFile(name, options, file, debug);
    }

private:
    std::atomic<std::uint64_t>& bytes_;
    const std::atomic<bool>& full_;
};

class Backlog : public testing::Test {
protected:
    static constexpr std::uint64_t kRowBytes = 4096;
    static constexpr std::uint64_t kFileBytes = 512U << 10;
    static constexpr std::uint32_t kNeverMs = 1'000'000'000;

    void start(std::uint32_t reclaim_interval_ms = 1) {
        kv_.reset();
        store_.reset();
        StoreOptions options;
        options.write_buffer_bytes = kFileBytes / 2;
        options.file_bytes = kFileBytes;
        options.reclaim_interval_ms = reclaim_interval_ms;
        options.layer = [this](const auto& below) {
            return std::make_shared<DeletedFiles>(below, deleted_bytes_, full_);
        };
        store_ = Store::open(dir_.path(), options).value();
        kv_ = store_->kv(GroupId(1));
    }

    static std::string block_key(std::uint64_t queue, std::uint64_t block) {
        return state::key_of(state::Table::kBlock, queue, 10 * block);
    }
    static std::string lane_key(std::uint64_t queue, std::uint64_t block) {
        std::string key = state::key_of(state::Table::kDueList, queue, 1);
        ByteWriter(key).key_u64(0);
        ByteWriter(key).key_u64(10 * block);
        return key;
    }
    static std::string row_of(std::uint64_t queue, std::uint64_t block) {
        Random random(queue << 32 | block);
        std::string row(kRowBytes, 0);
        for (std::size_t at = 0; at < kRowBytes; at += sizeof(std::uint64_t)) {
            const std::uint64_t word = random.next();
            std::memcpy(&row[at], &word, sizeof(word));
        }
        return row;
    }

    void commit() {
        kv_->put(state::key_of(state::Table::kPart, "jobs"), "counts");
        kv_->commit(Index(kv_->applied().value() + 1));
    }
    void send(std::uint64_t queue, std::uint64_t from, std::uint64_t to) {
        for (std::uint64_t block = from; block < to; ++block) {
            kv_->put(block_key(queue, block), row_of(queue, block));
            kv_->put(lane_key(queue, block), {});
            commit();
        }
    }
    void drain(std::uint64_t queue, std::uint64_t from, std::uint64_t to) {
        for (std::uint64_t block = from; block < to; ++block) {
            kv_->erase_large(block_key(queue, block), kRowBytes);
            kv_->erase(lane_key(queue, block));
        }
        commit();
    }
    void expect_whole(std::uint64_t queue, std::uint64_t from, std::uint64_t to) {
        std::string row;
        for (std::uint64_t block = from; block < to; ++block) {
            ASSERT_TRUE(kv_->get(block_key(queue, block), row) && row == row_of(queue, block));
        }
    }
    void flush_and_await(auto holds) {
        ASSERT_TRUE(store_->flush());
        await(holds);
    }
    void await(auto holds) {
        for (int i = 0; !holds(store_->status()); ++i) {
            ASSERT_LT(i, 60'000) << store_->status().files_bytes << " bytes in files";
            std::this_thread::sleep_for(std::chrono::milliseconds(2));
        }
    }
    void settle() {
        flush_and_await([](const StoreStatus& status) { return !status.compacting; });
    }
    void expect_to_shrink_to(std::uint64_t bytes) {
        flush_and_await([&](const StoreStatus& status) { return status.files_bytes <= bytes; });
    }

    // The set is sent a table that has only these blocks of queue 2.
    std::unique_ptr<state::SnapshotInstaller> receive(std::uint64_t blocks) {
        auto installer = store_->snapshot_installer(GroupId(1));
        for (std::uint64_t block = 0; block < blocks; ++block) {
            std::string chunk;
            state::ChunkWriter writer(chunk, block, state::kChunkBytesMax);
            writer.add(block_key(2, block), row_of(2, block));
            writer.seal();
            EXPECT_TRUE(installer->add(chunk));
        }
        return installer;
    }

    TempDir dir_;
    std::atomic<bool> full_ = false;
    std::atomic<std::uint64_t> deleted_bytes_ = 0;
    std::unique_ptr<Store> store_;
    std::unique_ptr<state::Kv> kv_;
};

TEST_F(Backlog, IsWrittenAboutTwiceAndGivesItsSpaceBack) {
    start();
    for (std::uint64_t block = 0; block < 1600; block += 50) {
        send(1, block, block + 50);
        settle();
    }
    EXPECT_LT(deleted_bytes_, 1600 * kRowBytes * 7 / 4);
    drain(1, 0, 1200);
    expect_to_shrink_to(400 * kRowBytes + kFileBytes);
    expect_whole(1, 1200, 1600);
    drain(1, 1200, 1600);
    expect_to_shrink_to(kFileBytes / 4);
}

TEST_F(Backlog, GivesItsSpaceBackAfterARestartAndLeavesOthersWhole) {
    start(kNeverMs);
    send(1, 0, 25);
    send(2, 0, 5);
    send(3, 0, 25);
    settle();
    drain(1, 0, 25);
    drain(3, 0, 25);
    settle();
    EXPECT_GT(store_->status().files_bytes, 55 * kRowBytes);
    start();
    expect_to_shrink_to(kFileBytes / 4);
    expect_whole(2, 0, 5);
}

TEST_F(Backlog, GivesItsSpaceBackWhenASnapshotOfItEnds) {
    start();
    kv_.reset();
    ASSERT_TRUE(store_->snapshot_installer(GroupId(1))->finish(Index(1), "a later generation"));
    kv_ = store_->kv(GroupId(1));
    send(1, 0, 50);
    settle();
    auto reader = store_->snapshot_reader(GroupId(1));
    drain(1, 0, 50);
    settle();
    EXPECT_GT(store_->status().files_bytes, 50 * kRowBytes);
    reader.reset();
    expect_to_shrink_to(kFileBytes / 4);
}

TEST_F(Backlog, ThatNoSnapshotSeesGivesItsSpaceBackMeanwhile) {
    start();
    commit();
    const auto reader = store_->snapshot_reader(GroupId(1));
    send(1, 0, 400);
    settle();
    drain(1, 0, 400);
    expect_to_shrink_to(kFileBytes / 4);
}

TEST_F(Backlog, OfAnInboxGivesItsSpaceBack) {
    start();
    for (std::uint64_t body = 0; body < 400; ++body) {
        kv_->put(state::key_of(state::Table::kBody, body), row_of(1, body));
        commit();
    }
    settle();
    for (std::uint64_t body = 0; body < 400; ++body) {
        kv_->erase(state::key_of(state::Table::kBody, body));
    }
    commit();
    expect_to_shrink_to(kFileBytes / 4);
}

TEST_F(Backlog, ThatIsReplacedGoesAtOnceButNotFromUnderItsReader) {
    start(kNeverMs);
    send(1, 0, 1600);
    settle();
    kv_.reset();
    auto reader = store_->snapshot_reader(GroupId(1));
    ASSERT_TRUE(receive(400)->finish(Index(2'000), "later"));
    receive(400).reset();
    settle();
    std::uint64_t read_bytes = 0;
    std::string chunk;
    for (bool more = true; more; read_bytes += chunk.size()) {
        more = reader->next(chunk, state::kChunkBytesMax);
    }
    EXPECT_GT(read_bytes, 1600 * kRowBytes);
    reader.reset();
    ASSERT_TRUE(receive(400)->finish(Index(3'000), "later still"));
    expect_to_shrink_to(400 * kRowBytes + kFileBytes);
    kv_ = store_->kv(GroupId(1));
    expect_whole(2, 0, 400);
}

TEST_F(Backlog, ThatHasNotArrivedWholeGoesEvenOnAFullDisk) {
    start(kNeverMs);
    send(1, 0, 100);
    auto installer = receive(3200);
    settle();
    full_ = true;
    installer.reset();
    await([](const StoreStatus& status) { return status.files_bytes < 800 * kRowBytes; });
    expect_whole(1, 0, 100);
    full_ = false;
}

TEST_F(Backlog, OfAFreedSetGoesEvenOnAFullDisk) {
    start(kNeverMs);
    send(1, 0, 3200);
    settle();
    kv_.reset();
    full_ = true;
    std::thread freeing([this] { (void)store_->free_group(GroupId(1)); });
    await([](const StoreStatus& status) { return status.files_bytes < 800 * kRowBytes; });
    full_ = false;
    store_->stop_waiting();
    freeing.join();
}

}  // namespace
}  // namespace causeway::store
