#include "gateway/admin/backup/replacement.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "cluster/backup/backup_origin.h"
#include "core/wal/posix_disk.h"
#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kBuiltFolder = "recovering";
constexpr std::string_view kReplaced[] = {"identity", "membership", "control", "wal", "store"};
// It names positions in the old log, and nothing takes its place.
constexpr std::string_view kBackupMark = "backup-mark";

bool is_there(const fs::path& path) {
    std::error_code unknown;
    return fs::exists(fs::symlink_status(path, unknown));
}

}  // namespace

bool Replacement::is_committed() const { return is_there(data_ / node::kUnfinishedRecoveryFolder); }

// A mount point cannot be renamed, and in the place of a link the data would change its disk.
Result<> Replacement::check_movable(std::string_view name) const {
    const fs::path path = data_ / name;
    struct statx status{};
    if (::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &status) == 0 &&
        (S_ISLNK(status.stx_mode) || (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)) {
        return fail(path.string() +
                    " is a link or a mount point, and cannot be moved aside: copy " +
                    data_.string() + " with `cp -aL`, and name the copy as node.data_dir");
    }
    return {};
}

Result<std::string> Replacement::begin() {
    if (const fs::path previous = data_ / kPreviousFolder; is_there(previous)) {
        return fail(previous.string() +
                    " is there, with the old data of an earlier `recover` or `grow`. To do that "
                    "one again, as with a survivor that was forgotten, name this folder as "
                    "node.data_dir. Otherwise move that folder away, and run this command again");
    }
    for (const std::string_view name : kReplaced) {
        if (const auto movable = check_movable(name); !movable) {
            return tl::unexpected(movable.error());
        }
    }
    const fs::path built = data_ / kBuiltFolder;
    std::error_code error;
    fs::remove_all(built, error);
    if (error) {
        return fail(built.string() + " cannot be removed: " + error.message());
    }
    return wal::make_directory(built).map_error(error_of).map([&] { return built.string(); });
}

void Replacement::abandon() {
    std::error_code ignored;  // The next begin() removes what is left.
    fs::remove_all(data_ / kBuiltFolder, ignored);
}

Result<> Replacement::commit() {
    return move(data_ / kBuiltFolder, data_ / node::kUnfinishedRecoveryFolder);
}

// While a new part waits in its folder, whatever has its name in the data directory is old.
Result<> Replacement::finish() {
    const fs::path fresh = data_ / node::kUnfinishedRecoveryFolder;
    const fs::path previous = data_ / kPreviousFolder;
    const auto keep = [&](std::string_view name) {
        return is_there(data_ / name) ? move(data_ / name, previous / name) : Result<>();
    };
    auto done = wal::make_directory(previous).map_error(error_of).and_then(
        [&] { return keep(kBackupMark); });
    for (const std::string_view name : kReplaced) {
        if (done && is_there(fresh / name)) {
            done = keep(name).and_then([&] { return move(fresh / name, data_ / name); });
        }
    }
    if (!done) {
        return done;
    }
    std::error_code error;
    fs::remove_all(fresh, error);
    return error ? fail(fresh.string() + " cannot be removed: " + error.message()) : sync(data_);
}

Result<> Replacement::move(const fs::path& from, const fs::path& to) {
    std::error_code error;
    fs::rename(from, to, error);
    if (error) {
        return fail(from.string() + " cannot be moved to " + to.string() + ": " + error.message());
    }
    return sync(to.parent_path())
        .and_then([&] { return sync(from.parent_path()); })
        .map(power_may_fail);
}

Result<> Replacement::sync(const fs::path& folder) {
    if (std::error_code unknown; fs::equivalent(folder, data_, unknown)) {
        return files_.sync_directory().map_error(error_of);
    }
    return open_folder(folder).and_then([](const std::shared_ptr<wal::Disk>& opened) {
        return opened->sync_directory().map_error(error_of);
    });
}

}  // namespace causeway::backup
