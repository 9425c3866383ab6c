#include "core/store/private_file_system.h"

#include <filesystem>
#include <string>

namespace causeway::store {
namespace {

using rocksdb::FileOptions;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class PrivateFileSystem final : public rocksdb::FileSystemWrapper {
public:
    explicit PrivateFileSystem(const std::shared_ptr<rocksdb::FileSystem>& below)
        : FileSystemWrapper(below) {}
    [[nodiscard]] const char* Name() const override { return "CausewayPrivate"; }

    IOStatus NewWritableFile(const std::string& name, const FileOptions& options,
                             std::unique_ptr<FSWritableFile>* result,
                             IODebugContext* dbg) override {
        return own(name, target()->NewWritableFile(name, options, result, dbg));
    }
    IOStatus ReopenWritableFile(const std::string& name, const FileOptions& options,
                                std::unique_ptr<FSWritableFile>* result,
                                IODebugContext* dbg) override {
        return own(name, target()->ReopenWritableFile(name, options, result, dbg));
    }
    IOStatus LockFile(const std::string& name, const IOOptions& options, rocksdb::FileLock** lock,
                      IODebugContext* dbg) override {
        return own(name, target()->LockFile(name, options, lock, dbg));
    }
    IOStatus CreateDir(const std::string& name, const IOOptions& options,
                       IODebugContext* dbg) override {
        return own(name, target()->CreateDir(name, options, dbg));
    }
    IOStatus CreateDirIfMissing(const std::string& name, const IOOptions& options,
                                IODebugContext* dbg) override {
        return own(name, target()->CreateDirIfMissing(name, options, dbg));
    }

private:
    // A file system without such rights has nothing to take away.
    static IOStatus own(const std::string& name, IOStatus made) {
        namespace fs = std::filesystem;
        if (made.ok()) {
            std::error_code ignored;
            fs::permissions(name, fs::perms::group_all | fs::perms::others_all,
                            fs::perm_options::remove, ignored);
        }
        return made;
    }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> make_private_file_system(
    const std::shared_ptr<rocksdb::FileSystem>& below) {
    return std::make_shared<PrivateFileSystem>(below);
}

}  // namespace causeway::store
