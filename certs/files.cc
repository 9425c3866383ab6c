// Reading and atomic writing of small files for certs.
#include "certs/files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <utility>

#include "core/base/text.h"

#include "core/base/secret_file.h"

namespace causeway::certs {
namespace {

std::string errno_text() { return std::strerror(errno); }

bool write_all(int fd, std::string_view bytes) {
    while (!bytes.empty()) {
        const ssize_t written = ::write(fd, bytes.data(), bytes.size());
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written < 0) {
            return false;
        }
        bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
}

// Puts the finished temporary file in its place.
Result<> place(const std::string& temporary, const std::string& path, bool force) {
    if (force) {
        if (::rename(temporary.c_str(), path.c_str()) != 0) {
            return fail("cannot write " + path + ": " + errno_text());
        }
        return {};
    }
    // link, unlike rename, refuses to replace.
    if (::link(temporary.c_str(), path.c_str()) != 0) {
        return errno == EEXIST ? fail(path + " exists already; use --force to replace it")
                               : fail("cannot write " + path + ": " + errno_text());
    }
    ::unlink(temporary.c_str());
    return {};
}

}  // namespace

Result<std::string> read_file(const std::string& path, std::string_view what, ReadOptions how) {
    const std::string where = "cannot read " + std::string(what) + " " + path + ": ";
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail(where + errno_text());
    }
    struct stat status {};
    if (how.secret && ::fstat(fd, &status) == 0) {
        const std::string fault = secret_file_fault(path, status.st_mode, status.st_uid);
        if (!fault.empty()) {
            ::close(fd);
            return fail(where + fault);
        }
    }
    std::string bytes;
    char chunk[16 * 1024];
    ssize_t size = 0;
    while ((size = ::read(fd, chunk, sizeof(chunk))) > 0 && bytes.size() <= how.bytes_max) {
        bytes.append(chunk, static_cast<std::size_t>(size));
    }
    const std::string error = size < 0 ? errno_text() : "";
    ::close(fd);
    if (size < 0) {
        return fail(where + error);
    }
    if (bytes.size() > how.bytes_max) {
        std::error_code unknown;
        const std::uintmax_t whole = std::filesystem::file_size(path, unknown);
        return fail(where + "it is larger than " + std::to_string(how.bytes_max >> 20) + " MiB" +
                    (unknown ? "" : ", with " + std::to_string(whole) + " bytes"));
    }
    if (!how.text) {
        return bytes;
    }
    auto text = decode_text(std::move(bytes));
    return text ? std::move(text) : fail(where + text.error().message);
}

bool sync_folder_of(const std::string& path) {
    const std::string folder = std::filesystem::path(path).parent_path().string();
    const int fd =
        ::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    const bool synced = ::fsync(fd) == 0;
    ::close(fd);
    return synced;
}

namespace {

// Whoever could use the file at `path` can use what takes its place, as far as this process may say
// so: a key that root makes anew stays that of the hub's user. Returns the mode.
unsigned keep_users(int fd, const std::string& path, unsigned mode) {
    struct stat old {};
    if (::stat(path.c_str(), &old) != 0 || ::fchown(fd, old.st_uid, old.st_gid) != 0) {
        return mode;
    }
    // As secret stores mount keys: root's, and read by a group.
    return old.st_uid == 0 ? mode | (old.st_mode & 0040) : mode;
}

}  // namespace

Result<> write_file(const std::string& path, std::string_view bytes, WriteOptions options) {
    std::string temporary = path + ".XXXXXX";
    const int fd = ::mkostemp(temporary.data(), O_CLOEXEC);
    if (fd < 0) {
        return fail("cannot write " + path + ": " + errno_text());
    }
    const unsigned mode = keep_users(fd, options.force ? path : options.users_of, options.mode);
    const bool written = write_all(fd, bytes) && ::fchmod(fd, mode) == 0 && ::fsync(fd) == 0;
    const std::string error = written ? "" : errno_text();
    ::close(fd);
    Result<> placed = written ? place(temporary, path, options.force)
                              : Result<>(fail("cannot write " + path + ": " + error));
    if (!placed) {
        ::unlink(temporary.c_str());
    } else if (!sync_folder_of(path)) {
        return fail("cannot sync the folder of " + path + ": " + errno_text());
    }
    return placed;
}

Result<> append_lines(const std::string& path, std::string_view lines) {
    const int fd = ::open(path.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return fail("cannot write " + path + ": " + errno_text());
    }
    struct stat before {};
    bool written = ::fstat(fd, &before) == 0;
    char last = '\n';
    if (written && before.st_size > 0) {
        written = ::pread(fd, &last, 1, before.st_size - 1) == 1;
    }
    // What a crash has torn would take the first of the lines with it.
    const std::string ended = (last == '\n' ? "" : "\n") + std::string(lines);
    written = written && write_all(fd, ended) && ::fsync(fd) == 0;
    const std::string error = written ? "" : errno_text();
    // If this fails too, the next call ends what is left.
    [[maybe_unused]] const bool undone = written || ::ftruncate(fd, before.st_size) == 0;
    ::close(fd);
    if (!written || !sync_folder_of(path)) {
        return fail("cannot write " + path + ": " + (written ? errno_text() : error));
    }
    return {};
}

Result<FolderLock> FolderLock::take(const std::string& dir) {
    const int fd = ::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || ::flock(fd, LOCK_EX) != 0) {
        const std::string error = errno_text();
        if (fd >= 0) {
            ::close(fd);
        }
        return fail("cannot lock folder " + dir + ": " + error);
    }
    return FolderLock(fd);
}

FolderLock::~FolderLock() {
    if (fd_ >= 0) {
        ::close(fd_);  // ends the lock
    }
}

}  // namespace causeway::certs
