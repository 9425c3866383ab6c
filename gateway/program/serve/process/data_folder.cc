#include "gateway/program/serve/process/data_folder.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iterator>
#include <system_error>

#include "core/wal/posix_disk.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

constexpr fs::perms kOthers = fs::perms::group_all | fs::perms::others_all;
constexpr fs::perms kOthersPass = fs::perms::group_exec | fs::perms::others_exec;
// What the hub keeps in its data directory. Whatever else is there belongs to somebody who put it
// there, and may be for others.
constexpr const char* kOwnFolders[] = {"wal",       "store",    "audit",
                                       "last-good", "restored", "revocations"};
constexpr const char* kOwnFiles[] = {"identity",       "membership",     "control",
                                     "level",          "api-token",      "ports.json",
                                     "jwks-keys.json", "oidc-keys.json", "backup-mark",
                                     "restored-from",  "bridges.json",   "api-socket"};

// True: nobody but the owner may use it now.
bool close_to_others(const fs::path& path, fs::perms taken = kOthers) {
    std::error_code error;
    const fs::perms mode = fs::status(path, error).permissions();
    if (!error && (mode & taken) != fs::perms::none) {
        fs::permissions(path, taken, fs::perm_options::remove, error);
    }
    return !error || error == std::errc::no_such_file_or_directory;
}

// With `--data-dir /etc` or `/tmp` nobody may be locked out of what others have there. A folder of
// the hub's holds only what the hub makes, and its certificates.
bool is_ours(const fs::path& folder) {
    std::error_code error;
    bool ours =
        (fs::status(folder, error).permissions() & fs::perms::sticky_bit) == fs::perms::none;
    for (fs::directory_iterator at(folder, error); ours && !error && at != fs::directory_iterator();
         at.increment(error)) {
        fs::path name = at->path().filename();
        if (name.extension() == ".new") {
            name = name.stem();
        }
        const auto is_name = [&name](const char* one) { return name == one; };
        ours = std::ranges::any_of(kOwnFiles, is_name) ||
               std::ranges::any_of(kOwnFolders, is_name) || name == "certs" || name == "lost+found";
    }
    return ours && !error;
}

}  // namespace

std::vector<fs::path> files_in(const fs::path& folder) {
    std::vector<fs::path> files;
    std::error_code error;
    for (auto at = fs::directory_iterator(folder, error); !error && at != fs::directory_iterator();
         at.increment(error)) {
        files.push_back(at->path());
    }
    return files;
}

Result<std::string> open_data_folder(const std::string& folder) {
    if (auto made = wal::make_directory(folder); !made) {
        return fail(made.error().message);
    }
    const fs::path path(folder);
    if (is_ours(path)) {
        std::error_code ignored;
        (void)close_to_others(
            path, fs::exists(path / "certs", ignored) ? kOthers & ~kOthersPass : kOthers);
    }
    std::vector<fs::path> files;
    for (const char* file : kOwnFiles) {
        files.push_back(path / file);
    }
    for (const char* part : kOwnFolders) {
        // A volume can belong to somebody else, but the files right in it are ours.
        (void)close_to_others(path / part);
        std::ranges::move(files_in(path / part), std::back_inserter(files));
    }
    std::string open;
    for (const fs::path& file : files) {
        std::error_code ignored;
        // What a link leads to is not the hub's.
        if (fs::is_regular_file(fs::symlink_status(file, ignored)) && !close_to_others(file)) {
            open = file;
        }
    }
    return open.empty() ? open
                        : open +
                              ": others than its owner may read it, and that cannot be "
                              "changed; secrets of devices are in the clear there";
}

Result<> write_private(const std::string& path, const std::string& text) {
    const std::string fresh = path + ".new";
    ::unlink(fresh.c_str());
    const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int why = fd < 0 ? errno : 0;
    for (std::size_t done = 0; why == 0 && done < text.size();) {
        const ssize_t size = ::write(fd, text.data() + done, text.size() - done);
        why = size < 0 && errno != EINTR ? errno : size == 0 ? ENOSPC : 0;
        done += size > 0 ? static_cast<std::size_t>(size) : 0;
    }
    // Else a power cut could leave the name with nothing behind it.
    why = why == 0 && ::fsync(fd) != 0 ? errno : why;
    if (fd >= 0) {
        ::close(fd);
    }
    if (why == 0 && ::rename(fresh.c_str(), path.c_str()) != 0) {
        why = errno;
    }
    if (why == 0) {
        return {};
    }
    ::unlink(fresh.c_str());
    return fail(path + ": cannot be written: " + std::generic_category().message(why));
}

}  // namespace causeway::root
