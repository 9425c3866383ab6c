// The batches of streams in segment files, as the users of a store see them.
#include <gtest/gtest.h>
#include <rocksdb/file_system.h>

#include <fstream>
#include <future>
#include <map>
#include <random>
#include <thread>

#include "core/state/table/tables.h"
#include "core/store/store.h"
#include "test/core/store/temp_dir.h"
#include "test/faults/write_behind_file_system.h"

namespace causeway::store::segments_test {

namespace fs = std::filesystem;
using rocksdb::IOStatus;
using Rows = std::map<std::string, std::string>;
// It is called in the middle of each write to a segment, and its error ends the write there.
using Interruption = std::function<IOStatus()>;

constexpr GroupId kSet{1};
constexpr std::uint64_t kBatchBytes = 4096;
constexpr std::uint64_t kSegmentBytes = 32 * kBatchBytes;

class InterruptedFile final : public rocksdb::FSWritableFileOwnerWrapper {
public:
    InterruptedFile(std::unique_ptr<FSWritableFile> below, const Interruption& interrupt)
        : FSWritableFileOwnerWrapper(std::move(below)), interrupt_(interrupt) {}

    using FSWritableFileWrapper::Append;
    IOStatus Append(const rocksdb::Slice& bytes, const rocksdb::IOOptions& how,
                    rocksdb::IODebugContext* dbg) override {
        EXPECT_TRUE(target()->Append(bytes.ToStringView().substr(0, 100), how, dbg).ok());
        const IOStatus status = interrupt_();
        return status.ok() ? target()->Append(bytes.ToStringView().substr(100), how, dbg) : status;
    }

private:
    const Interruption& interrupt_;
};

class InterruptedFiles final : public rocksdb::FileSystemWrapper {
public:
    InterruptedFiles(const std::shared_ptr<rocksdb::FileSystem>& below, Interruption interrupt)
        : FileSystemWrapper(below), interrupt_(std::move(interrupt)) {}
    [[nodiscard]] const char* Name() const override { return "Interrupted"; }

    IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& how,
                             std::unique_ptr<rocksdb::FSWritableFile>* file,
                             rocksdb::IODebugContext* dbg) override {
        IOStatus status = target()->NewWritableFile(name, how, file, dbg);
        if (status.ok() && name.ends_with(".batches")) {
            *file = std::make_unique<InterruptedFile>(std::move(*file), interrupt_);
        }
        return status;
    }

private:
    Interruption interrupt_;
};

std::string batch_key(std::uint64_t partition, std::uint64_t offset) {
    return state::key_of(state::Table::kBatch, partition, offset);
}

Rows rows_of(state::Kv& kv) {
    Rows rows;
    kv.scan("", "\xFF", [&](auto key, auto value) { return rows.emplace(key, value).second; });
    return rows;
}

bool eventually(const std::function<bool()>& holds) {
    for (int looks = 0; looks < 24'000; ++looks) {
        if (holds()) {
            return true;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return false;
}

class Segments : public ::testing::Test {
protected:
    Segments() {
        options_.file_bytes = kSegmentBytes;
        options_.flush_on_close = false;
        options_.reclaim_interval_ms = 3'600'000;
    }
    void close() {
        kv_.reset();
        store_.reset();
    }
    void open() {
        close();
        store_ = Store::open(dir_.path(), options_).value();
        kv_ = store_->kv(kSet);
    }
    void open_with(const Interruption& interrupt) {
        options_.layer = [interrupt](const std::shared_ptr<rocksdb::FileSystem>& below) {
            return std::make_shared<InterruptedFiles>(below, interrupt);
        };
        open();
    }
    void put(const std::string& key, std::size_t bytes = kBatchBytes) {
        std::string value = std::to_string(++values_);
        value.resize(bytes, static_cast<char>(values_));
        kv_->put(key, rows_[key] = value);
    }
    void erase(const std::string& key) {
        kv_->erase_large(key, kBatchBytes);
        rows_.erase(key);
    }
    void commit() { kv_->commit(kv_->applied().next()); }
    // Four partitions take turns.
    void fill(std::uint64_t segments) {
        for (std::uint64_t i = 0; i < segments * kSegmentBytes / kBatchBytes; ++i) {
            put(batch_key(i % 4, i));
            commit();
        }
    }
    void erase_partitions_below(std::uint64_t partition) {
        while (!rows_.empty() && rows_.begin()->first < batch_key(partition, 0)) {
            erase(std::string(rows_.begin()->first));
        }
        commit();
    }
    void sweep() { ASSERT_TRUE(store_->free_group(GroupId(99))); }
    [[nodiscard]] std::uint64_t bytes_on_disk() const {
        std::uint64_t bytes = 0;
        for (const auto& file : fs::directory_iterator(dir_.path())) {
            std::error_code gone;
            const std::uint64_t size = file.file_size(gone);
            bytes += file.path().extension() == ".batches" && !gone ? size : 0;
        }
        return bytes;
    }
    [[nodiscard]] bool is_whole() const { return rows_of(*kv_) == rows_; }

    TempDir dir_;
    StoreOptions options_;
    std::unique_ptr<Store> store_;
    std::unique_ptr<state::Kv> kv_;
    Rows rows_;
    std::uint64_t values_ = 0;
};

TEST_F(Segments, EveryWayOfReadingGivesWhatWasPut) {
    open();
    std::vector<std::string> keys;
    std::string all;
    for (const std::size_t bytes : {0U, 1023U, 1024U, 1U, 4U << 20, 200'000U, 200'000U, 100U}) {
        put(keys.emplace_back(batch_key(1, keys.size())), bytes);
        all += rows_[keys.back()];
    }
    put("another table");
    commit();
    EXPECT_EQ(bytes_on_disk(), 1024 + (4U << 20) + 400'000);
    EXPECT_GE(store_->status().files_bytes, bytes_on_disk());
    EXPECT_TRUE(is_whole());
    std::string read;
    EXPECT_TRUE(store_->read_rows(kSet, keys, read) && read == all);
    for (const auto& [key, value] : rows_) {
        EXPECT_TRUE(kv_->get(key, read) && read == value);
    }
    erase(keys[2]);
    commit();
    EXPECT_FALSE(store_->read_rows(kSet, keys, read));
}

TEST_F(Segments, APowerFailureLeavesSomeCommitSinceTheLastFlush) {
    options_.layer = write_behind(false);
    options_.reclaim_interval_ms = 1;
    options_.file_bytes = 8 * kBatchBytes;
    open();
    std::mt19937 random(1);
    for (int life = 0; life < 12; ++life) {
        std::map<Index, Rows> possible{{kv_->applied(), rows_}};
        for (int step = 0; step < 50; ++step) {
            const std::string key = batch_key(1, random() % 40);
            put(key, random() % (2 * kBatchBytes));
            erase(batch_key(1, random() % 80));
            commit();
            if (random() % 16 == 0 && store_->flush()) {
                possible.clear();
            }
            possible[kv_->applied()] = rows_;
        }
        open();
        rows_ = possible.at(kv_->applied());
        ASSERT_TRUE(is_whole()) << life;
    }
}

TEST_F(Segments, MovedBatchesAndTheLastFlushSurviveAPowerFailure) {
    options_.layer = write_behind(false);
    open();
    fill(2);
    erase_partitions_below(3);
    sweep();
    options_.flush_on_close = true;
    open();
    EXPECT_EQ(bytes_on_disk(), kSegmentBytes / 2);
    put(batch_key(9, 0));
    commit();
    open();
    EXPECT_TRUE(is_whole());
}

TEST_F(Segments, AStartRemovesWhatNoFlushHasCovered) {
    open();
    fill(2);
    open();
    EXPECT_EQ(bytes_on_disk(), 0U);
}

TEST_F(Segments, ALongRetentionDoesNotKeepTheSpaceOfShortOnes) {
    open();
    fill(24);
    erase_partitions_below(3);
    ASSERT_TRUE(store_->flush());
    options_.reclaim_interval_ms = 1;
    open();
    EXPECT_TRUE(eventually([&] { return bytes_on_disk() <= 10 * kSegmentBytes; }));
    EXPECT_TRUE(is_whole());
    erase_partitions_below(4);
    ASSERT_TRUE(store_->flush());
    EXPECT_TRUE(eventually([&] { return bytes_on_disk() == 0; }));
}

TEST_F(Segments, AMoveDoesNotUndoACommitThatOvertakesIt) {
    bool armed = false;
    open_with([&] {
        if (std::exchange(armed, false)) {
            erase(batch_key(3, 3));
            put(batch_key(3, 7));
            commit();
        }
        return IOStatus::OK();
    });
    fill(1);
    erase_partitions_below(3);
    armed = true;
    sweep();
    EXPECT_FALSE(armed);
    EXPECT_TRUE(is_whole());
}

TEST_F(Segments, ASnapshotKeepsItsBatchesAndCarriesThem) {
    open();
    put(batch_key(2, 1000), 10);
    fill(3);
    const Rows before = rows_;
    auto reader = store_->snapshot_reader(kSet);
    fill(2);
    erase_partitions_below(4);
    sweep();
    EXPECT_EQ(bytes_on_disk(), 3 * kSegmentBytes);

    auto installer = store_->snapshot_installer(GroupId(2));
    std::string chunk;
    for (bool more = true; more;) {
        more = reader->next(chunk, 5 * kBatchBytes);
        ASSERT_TRUE(installer->add(chunk));
    }
    reader.reset();
    sweep();
    ASSERT_TRUE(installer->finish(Index(7), "meta"));
    installer.reset();
    EXPECT_EQ(bytes_on_disk(), 3 * kSegmentBytes);
    open();
    EXPECT_TRUE(rows_of(*store_->kv(GroupId(2))) == before);
    ASSERT_TRUE(store_->free_group(GroupId(2)));
    EXPECT_EQ(bytes_on_disk(), 0U);
}

TEST_F(Segments, ACommitWaitsForSpaceAndAMoveGivesUp) {
    std::atomic<bool> full = false;
    std::atomic<int> refusals = 0;
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the status frees its text
    open_with([&] { return full && ++refusals > 0 ? IOStatus::NoSpace("full") : IOStatus::OK(); });
    fill(1);
    put(batch_key(9, 0));
    erase_partitions_below(3);
    full = true;
    sweep();
    EXPECT_EQ(refusals, 1);
    put(batch_key(9, 1));
    auto committing = std::async(std::launch::async, [&] { commit(); });
    EXPECT_TRUE(eventually([&] { return refusals > 3; }));
    EXPECT_TRUE(store_->commits_wait() && store_->status().out_of_space);
    full = false;
    committing.get();
    EXPECT_FALSE(store_->commits_wait());
    ASSERT_TRUE(store_->flush());
    open();
    EXPECT_TRUE(is_whole());

    full = true;
    store_->stop_waiting();
    const Index applied = kv_->applied();
    put(batch_key(9, 2));
    commit();
    EXPECT_EQ(kv_->applied(), applied);
}

TEST_F(Segments, FewAreOpenAtOnce) {
    const auto descriptors = [] {
        return std::distance(fs::directory_iterator("/proc/self/fd"), {});
    };
    options_.open_files_max = 32;
    open();
    const auto before = descriptors();
    fill(20);
    EXPECT_TRUE(is_whole());
    EXPECT_LE(descriptors(), before + 4);
}

TEST_F(Segments, DamageIsNeverServed) {
    open();
    fill(1);
    ASSERT_TRUE(store_->flush());
    const std::string file = dir_.path() + "/1.batches";
    std::fstream(file).seekp(5000).put('!');
    options_.fatal = [](const std::string& line) { throw std::runtime_error(line); };
    open();
    EXPECT_THROW(rows_of(*kv_), std::runtime_error);
    close();
    const auto is_refused = [&] {
        const auto opened = Store::open(dir_.path(), options_);
        return !opened && opened.error().damaged &&
               opened.error().message.find(file) != std::string::npos;
    };
    fs::resize_file(file, kSegmentBytes - 1);
    EXPECT_TRUE(is_refused());
    fs::remove(file);
    EXPECT_TRUE(is_refused());
}

}  // namespace causeway::store::segments_test
