#include "core/store/patient_file_system.h"

#include <utility>

#include <absl/functional/function_ref.h>

#include "core/base/shortage.h"

namespace causeway::store {
namespace {

using rocksdb::FileOptions;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

// Counts an operation, and returns its outcome as RocksDB should see it.
IOStatus noted(FileActivity& activity, IOStatus outcome) {
    ++activity.operations;
    activity.last_at = FileActivity::Clock::now();
    if (outcome.ok() || outcome.IsNoSpace() ||
        shortage_in(outcome.ToString()) != Shortage::kSpace) {
        return outcome;
    }
    IOStatus full = IOStatus::NoSpace(outcome.getState());
    full.SetRetryable(true);
    return full;
}

// The store uses neither direct I/O nor checksums that are handed down, so it calls only these.
class PatientFile final : public rocksdb::FSWritableFileOwnerWrapper {
public:
    PatientFile(std::unique_ptr<FSWritableFile> below, FileActivity& activity)
        : FSWritableFileOwnerWrapper(std::move(below)), activity_(activity) {}

    using FSWritableFileWrapper::Append;
    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* dbg) override {
        return noted(activity_, FSWritableFileWrapper::Append(data, options, dbg));
    }
    IOStatus Flush(const IOOptions& options, IODebugContext* dbg) override {
        return noted(activity_, FSWritableFileWrapper::Flush(options, dbg));
    }
    IOStatus Sync(const IOOptions& options, IODebugContext* dbg) override {
        return noted(activity_, FSWritableFileWrapper::Sync(options, dbg));
    }
    IOStatus Fsync(const IOOptions& options, IODebugContext* dbg) override {
        return noted(activity_, FSWritableFileWrapper::Fsync(options, dbg));
    }
    IOStatus Close(const IOOptions& options, IODebugContext* dbg) override {
        return noted(activity_, FSWritableFileWrapper::Close(options, dbg));
    }

private:
    FileActivity& activity_;
};

class PatientDirectory final : public rocksdb::FSDirectoryWrapper {
public:
    PatientDirectory(std::unique_ptr<FSDirectory> below, FileActivity& activity)
        : FSDirectoryWrapper(std::move(below)), activity_(activity) {}

    IOStatus Fsync(const IOOptions& options, IODebugContext* dbg) override {
        return noted(activity_, FSDirectoryWrapper::Fsync(options, dbg));
    }
    IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* dbg,
                                 const rocksdb::DirFsyncOptions& how) override {
        return noted(activity_, FSDirectoryWrapper::FsyncWithDirOptions(options, dbg, how));
    }

private:
    FileActivity& activity_;
};

class PatientFileSystem final : public rocksdb::FileSystemWrapper {
public:
    PatientFileSystem(const std::shared_ptr<rocksdb::FileSystem>& below, FileActivity& activity)
        : FileSystemWrapper(below), activity_(activity) {}
    [[nodiscard]] const char* Name() const override { return "CausewayPatient"; }

    IOStatus NewWritableFile(const std::string& name, const FileOptions& options,
                             std::unique_ptr<FSWritableFile>* result,
                             IODebugContext* dbg) override {
        if (name.ends_with(".sst")) {
            activity_.before_table_file();
        }
        IOStatus made = open([&] { return target()->NewWritableFile(name, options, result, dbg); });
        if (made.ok()) {
            *result = std::make_unique<PatientFile>(std::move(*result), activity_);
        }
        return made;
    }
    IOStatus NewDirectory(const std::string& name, const IOOptions& options,
                          std::unique_ptr<rocksdb::FSDirectory>* result,
                          IODebugContext* dbg) override {
        IOStatus made = open([&] { return target()->NewDirectory(name, options, result, dbg); });
        if (made.ok()) {
            *result = std::make_unique<PatientDirectory>(std::move(*result), activity_);
        }
        return made;
    }
    IOStatus NewRandomAccessFile(const std::string& name, const FileOptions& options,
                                 std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                 IODebugContext* dbg) override {
        return open([&] { return target()->NewRandomAccessFile(name, options, result, dbg); });
    }
    IOStatus NewSequentialFile(const std::string& name, const FileOptions& options,
                               std::unique_ptr<rocksdb::FSSequentialFile>* result,
                               IODebugContext* dbg) override {
        return open([&] { return target()->NewSequentialFile(name, options, result, dbg); });
    }
    IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                        IODebugContext* dbg) override {
        return noted(activity_, target()->RenameFile(from, to, options, dbg));
    }
    IOStatus GetFreeSpace(const std::string& path, const IOOptions& options, std::uint64_t* bytes,
                          IODebugContext* dbg) override {
        return noted(activity_, target()->GetFreeSpace(path, options, bytes, dbg));
    }

private:
    // An attempt that gets no descriptor has changed nothing, so it can be repeated. Listing a
    // directory is not: RocksDB does that under its lock, and can do without the answer.
    IOStatus open(absl::FunctionRef<IOStatus()> attempt) {
        while (true) {
            IOStatus outcome = noted(activity_, attempt());
            if (outcome.ok() || shortage_in(outcome.ToString()) != Shortage::kDescriptors ||
                !activity_.wait_for_descriptor(outcome.ToString())) {
                return outcome;
            }
        }
    }

    FileActivity& activity_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> make_patient_file_system(
    const std::shared_ptr<rocksdb::FileSystem>& below, FileActivity& activity) {
    return std::make_shared<PatientFileSystem>(below, activity);
}

}  // namespace causeway::store
