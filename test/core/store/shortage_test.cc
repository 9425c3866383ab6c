// The store on a disk that is full, whose quota is used up, or in a process without descriptors.
#include <gtest/gtest.h>
#include <rocksdb/file_system.h>

#include <cerrno>
#include <chrono>
#include <future>
#include <system_error>
#include <thread>

#include "core/store/store.h"
#include "test/core/store/temp_dir.h"

namespace causeway::store {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

enum class Call : std::uint8_t { kCreate, kAppend, kSync, kOpen };

// Makes one kind of call on files of one kind fail, with the error that RocksDB makes of an errno.
struct Lack {
    Call call = Call::kSync;
    int error_number = ENOSPC;
    std::string file = ".sst";  // a part of the name
    std::atomic<bool> lasts = false;
    std::atomic<int> refusals = 0;

    IOStatus check(Call made, const std::string& name) {
        if (!lasts || made != call || name.find(file) == std::string::npos) {
            return IOStatus::OK();
        }
        ++refusals;
        const std::string why = std::generic_category().message(error_number);
        return error_number == ENOSPC ? IOStatus::NoSpace(name, why) : IOStatus::IOError(name, why);
    }  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the IOStatus owns its message.
};

class LackingFile final : public rocksdb::FSWritableFileOwnerWrapper {
public:
    LackingFile(std::unique_ptr<FSWritableFile> below, std::string name, Lack& lack)
        : FSWritableFileOwnerWrapper(std::move(below)), name_(std::move(name)), lack_(lack) {}

    using FSWritableFileWrapper::Append;
    IOStatus Append(const rocksdb::Slice& data, const IOOptions& how,
                    IODebugContext* dbg) override {
        const IOStatus status = lack_.check(Call::kAppend, name_);
        return status.ok() ? FSWritableFileWrapper::Append(data, how, dbg) : status;
    }
    IOStatus Sync(const IOOptions& /*how*/, IODebugContext* /*dbg*/) override {
        return lack_.check(Call::kSync, name_);
    }

private:
    std::string name_;
    Lack& lack_;
};

class LackingFileSystem final : public rocksdb::FileSystemWrapper {
public:
    LackingFileSystem(const std::shared_ptr<rocksdb::FileSystem>& below, Lack& lack)
        : FileSystemWrapper(below), lack_(lack) {}
    [[nodiscard]] const char* Name() const override { return "Lacking"; }

    IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& how,
                             std::unique_ptr<rocksdb::FSWritableFile>* file,
                             IODebugContext* dbg) override {
        IOStatus status = lack_.check(Call::kCreate, name);
        status = status.ok() ? target()->NewWritableFile(name, how, file, dbg) : status;
        if (status.ok()) {
            *file = std::make_unique<LackingFile>(std::move(*file), name, lack_);
        }
        return status;
    }
    IOStatus NewRandomAccessFile(const std::string& name, const rocksdb::FileOptions& how,
                                 std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                 IODebugContext* dbg) override {
        const IOStatus status = lack_.check(Call::kOpen, name);
        return status.ok() ? target()->NewRandomAccessFile(name, how, file, dbg) : status;
    }

private:
    Lack& lack_;
};

StoreOptions options_with(Lack& lack) {
    StoreOptions options;
    options.write_buffer_bytes = 1U << 20;
    options.flush_on_close = false;
    options.layer = [&lack](const std::shared_ptr<rocksdb::FileSystem>& below) {
        return std::make_shared<LackingFileSystem>(below, lack);
    };
    return options;
}

// A store that is stuck cannot be closed, so the test cannot go on.
void wait_for(const char* what, const std::function<bool()>& done) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (!done()) {
        if (std::chrono::steady_clock::now() > until) {
            ADD_FAILURE() << "waited in vain until " << what;
            std::fflush(stdout);
            std::_Exit(1);
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
}

bool is_ready(const std::future<void>& work) {
    return work.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

// Installs a snapshot as a node does: it repeats finish() until that succeeds.
void install_during(Lack& lack) {
    const TempDir dir;
    {
        const auto store = Store::open(dir.path(), options_with(lack)).value();
        const auto source = store->kv(GroupId(1));
        source->put("a", "1");
        source->commit(Index(7));
        std::string chunk;
        ASSERT_FALSE(store->snapshot_reader(GroupId(1))->next(chunk, 1U << 20));
        const auto installer = store->snapshot_installer(GroupId(2));
        ASSERT_TRUE(installer->add(chunk));

        lack.lasts = true;
        std::atomic<int> failures = 0;
        const auto installing = std::async(std::launch::async, [&] {
            while (!installer->finish(Index(7), "meta")) {
                ++failures;
                std::this_thread::sleep_for(std::chrono::milliseconds(10));
            }
        });
        wait_for("it has tried again", [&] { return failures > 2 || lack.refusals > 2; });
        EXPECT_FALSE(is_ready(installing));
        EXPECT_EQ(store->commits_wait(),
                  lack.error_number == ENOSPC || lack.error_number == EDQUOT);
        lack.lasts = false;
        wait_for("the snapshot is installed", [&] { return is_ready(installing); });
        source->put("b", "2");
        source->commit(Index(8));
        wait_for("a flush succeeds", [&] { return store->flush().has_value(); });
        wait_for("the store says that it has space",
                 [&] { return !store->status().out_of_space && !store->commits_wait(); });
    }
    const auto store = Store::open(dir.path(), options_with(lack)).value();
    std::string value;
    EXPECT_TRUE(store->kv(GroupId(2))->get("a", value));
    EXPECT_EQ(store->flushed_applied(GroupId(2)), Index(7));
    EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(8));
}

// Each case waits seconds for RocksDB's recovery, so they run side by side.
void install_during_each(int error_number, const std::vector<std::pair<Call, std::string>>& cases) {
    std::vector<std::future<void>> running;
    running.reserve(cases.size());
    for (const auto& one : cases) {
        running.push_back(std::async(std::launch::async, [error_number, one] {
            SCOPED_TRACE(one.second + ", call " + std::to_string(static_cast<int>(one.first)));
            Lack lack{one.first, error_number, one.second};
            install_during(lack);
        }));
    }
}

void install_during_each_write(int error_number) {
    install_during_each(error_number, {{Call::kCreate, ".sst"},
                                       {Call::kAppend, ".sst"},
                                       {Call::kSync, ".sst"},
                                       {Call::kAppend, "MANIFEST"},
                                       {Call::kSync, "MANIFEST"}});
}

TEST(Shortage, ASnapshotIsInstalledWhenTheDiskHasSpaceAgain) { install_during_each_write(ENOSPC); }

TEST(Shortage, AQuotaIsAFullDisk) { install_during_each_write(EDQUOT); }

TEST(Shortage, TheStoreWaitsForADescriptor) {
    for (const int error_number : {EMFILE, ENFILE}) {
        install_during_each(error_number, {{Call::kCreate, ".sst"}, {Call::kOpen, ".sst"}});
    }
}

TEST(Shortage, AStartWithoutDescriptorsFindsNoDamage) {
    const TempDir dir;
    Lack lack{Call::kOpen, EMFILE};
    {
        const auto store = Store::open(dir.path(), options_with(lack)).value();
        store->kv(GroupId(1))->commit(Index(1));
        ASSERT_TRUE(store->flush());
    }
    lack.lasts = true;
    const auto store = Store::open(dir.path(), options_with(lack));
    ASSERT_FALSE(store);
    EXPECT_FALSE(store.error().damaged) << store.error().message;
    EXPECT_NE(store.error().message.find("Too many open files"), std::string::npos);
}

TEST(Shortage, ThePulseBeatsWhileTheStoreWorksOrLooksForSpace) {
    const TempDir dir;
    Lack lack;
    const auto store = Store::open(dir.path(), options_with(lack)).value();
    const auto kv = store->kv(GroupId(1));
    std::uint64_t last = store->pulse();
    const auto beats = [&] {
        const std::uint64_t now = store->pulse();
        return std::exchange(last, now) != now;
    };
    EXPECT_FALSE(beats());
    kv->put("a", "1");
    kv->commit(Index(1));
    kv->scan("a", "b", [](std::string_view, std::string_view) { return true; });
    EXPECT_TRUE(beats());
    EXPECT_FALSE(beats());
    ASSERT_TRUE(store->flush());
    EXPECT_TRUE(beats());

    kv->commit(Index(2));
    lack.lasts = true;
    ASSERT_FALSE(store->flush());
    for (int i = 0; i < 100; ++i) {
        EXPECT_TRUE(beats());
    }
    lack.lasts = false;
    wait_for("it is still", [&] { return !beats(); });
    EXPECT_EQ(store->flushed_applied(GroupId(1)), Index(2));
}

}  // namespace
}  // namespace causeway::store
