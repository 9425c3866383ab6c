#include "core/wal/posix_disk.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace causeway::wal {
namespace {

DiskFault fault_of(int error_number) {
    switch (error_number) {
        case ENOENT:
            return DiskFault::kNotFound;
        case EEXIST:
            return DiskFault::kExists;
        case ENOSPC:
        case EDQUOT:
            return DiskFault::kNoSpace;
        case EWOULDBLOCK:
            return DiskFault::kBusy;
        default:
            return DiskFault::kIo;
    }
}

tl::unexpected<DiskError> failed(std::string_view operation, std::string_view name,
                                 int error_number = errno) {
    std::string message(operation);
    message.append(" ").append(name).append(": ");
    message.append(std::generic_category().message(error_number));
    return tl::unexpected(DiskError{fault_of(error_number), error_number, std::move(message)});
}

// Makes the entry of a directory in the one above it durable.
bool sync_name(const std::filesystem::path& path) {
    const int above = ::open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (above >= 0) {
        const bool synced = ::fsync(above) == 0;
        const int why = errno;
        ::close(above);
        errno = why;
        return synced;
    }
    // It may be written and not read: then all of the file system is synced.
    const int self = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool synced = self >= 0 && ::syncfs(self) == 0;
    const int why = errno;
    if (self >= 0) {
        ::close(self);
    }
    errno = why;
    return synced;
}

bool is_whole_pages(std::uint64_t offset, std::string_view bytes) {
    constexpr std::uint64_t kPageBytes = 4096;
    return (offset | bytes.size() | reinterpret_cast<std::uintptr_t>(bytes.data())) % kPageBytes ==
           0;
}

class PosixFile final : public DiskFile {
public:
    // `direct_fd`: the same file with O_DIRECT, or -1.
    PosixFile(int fd, int direct_fd, std::string name)
        : fd_(fd), direct_fd_(direct_fd), name_(std::move(name)) {}
    ~PosixFile() override {
        ::close(fd_);
        close_direct();
    }

    DiskResult<std::size_t> read(std::uint64_t offset, char* out, std::size_t size) override {
        std::size_t done = 0;
        while (done < size) {
            const ssize_t n =
                ::pread(fd_, out + done, size - done, static_cast<off_t>(offset + done));
            if (n < 0 && errno == EINTR) {
                continue;
            }
            if (n < 0) {
                return failed("read", name_);
            }
            if (n == 0) {
                break;
            }
            done += static_cast<std::size_t>(n);
        }
        return done;
    }

    DiskResult<> write(std::uint64_t offset, std::string_view bytes) override {
        while (!bytes.empty()) {
            const bool direct = direct_fd_ >= 0 && is_whole_pages(offset, bytes);
            const ssize_t n = ::pwrite(direct ? direct_fd_ : fd_, bytes.data(), bytes.size(),
                                       static_cast<off_t>(offset));
            if (n < 0 && errno == EINTR) {
                continue;
            }
            if (n < 0 && errno == EINVAL && direct) {
                close_direct();  // the device wants larger blocks
                continue;
            }
            if (n <= 0) {
                return failed("write", name_, n == 0 ? EIO : errno);
            }
            offset += static_cast<std::uint64_t>(n);
            bytes.remove_prefix(static_cast<std::size_t>(n));
        }
        return {};
    }

    DiskResult<> allocate(std::uint64_t size) override {
        int result = 0;
        do {
            result = ::fallocate(fd_, 0, 0, static_cast<off_t>(size));
        } while (result != 0 && errno == EINTR);
        if (result != 0 && errno != EOPNOTSUPP && errno != ENOSYS) {
            return failed("allocate", name_);
        }
        return {};
    }

    // Never tried again after EIO: the kernel has dropped the pages and a second call may lie.
    DiskResult<> sync() override {
        if (::fdatasync(fd_) != 0) {
            return failed("fdatasync", name_);
        }
        return {};
    }

    DiskResult<std::uint64_t> size() override {
        struct stat status {};
        if (::fstat(fd_, &status) != 0) {
            return failed("stat", name_);
        }
        return static_cast<std::uint64_t>(status.st_size);
    }

private:
    void close_direct() {
        if (direct_fd_ >= 0) {
            ::close(std::exchange(direct_fd_, -1));
        }
    }

    int fd_;
    int direct_fd_;
    std::string name_;
};

}  // namespace

DiskResult<> make_directory(const std::string& directory) {
    namespace fs = std::filesystem;
    std::error_code error;
    fs::path path = fs::absolute(directory, error);
    while (path.has_relative_path() && (!path.has_filename() || path.filename() == ".")) {
        path = path.parent_path();
    }
    std::vector<fs::path> missing;
    for (fs::path at = path; !fs::exists(at, error) && at.has_relative_path();
         at = at.parent_path()) {
        missing.push_back(at);
    }
    for (auto at = missing.rbegin(); at != missing.rend(); ++at) {
        if (::mkdir(at->c_str(), *at == path ? 0700 : 0777) != 0 && errno != EEXIST) {
            return failed("create directory", at->native());
        }
        if (!sync_name(*at)) {
            return failed("fsync the directory of", at->native());
        }
    }
    // Who made it may have ended before its name was durable. The folder of a mounted one can be
    // of a kind that knows no sync.
    (void)sync_name(path);
    return {};
}

DiskResult<std::unique_ptr<PosixDisk>> PosixDisk::open(const std::string& directory,
                                                       Caching caching) {
    if (auto made = make_directory(directory); !made) {
        return tl::unexpected(made.error());
    }
    const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return failed("open directory", directory);
    }
    if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
        const int why = errno;
        ::close(fd);
        if (why == EWOULDBLOCK) {
            return tl::unexpected(
                DiskError{DiskFault::kBusy, why, directory + " is in use by another process"});
        }
        auto reason = failed("lock directory", directory, why);
        return reason;
    }
    return std::unique_ptr<PosixDisk>(new PosixDisk(directory, fd, caching));
}

PosixDisk::~PosixDisk() { ::close(fd_); }

DiskResult<std::vector<std::string>> PosixDisk::list() {
    std::vector<std::string> names;
    std::error_code error;
    std::filesystem::directory_iterator it(directory_, error);
    for (; !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
        if (it->is_regular_file(error)) {
            names.push_back(it->path().filename().string());
        }
    }
    if (error) {
        return failed("list", directory_, error.value());
    }
    std::sort(names.begin(), names.end());
    return names;
}

DiskResult<std::shared_ptr<DiskFile>> PosixDisk::open_file(std::string_view name, int flags) {
    std::string path(name);
    const int fd = ::openat(fd_, path.c_str(), flags | O_RDWR | O_CLOEXEC, 0600);
    if (fd < 0) {
        return failed("open", path);
    }
    const int direct_fd = caching_ == Caching::kDirect
                              ? ::openat(fd_, path.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC)
                              : -1;
    return std::make_shared<PosixFile>(fd, direct_fd, std::move(path));
}

DiskResult<std::shared_ptr<DiskFile>> PosixDisk::open(std::string_view name) {
    return open_file(name, 0);
}

DiskResult<std::shared_ptr<DiskFile>> PosixDisk::create(std::string_view name) {
    return open_file(name, O_CREAT | O_EXCL);
}

DiskResult<> PosixDisk::rename(std::string_view from, std::string_view to) {
    if (::renameat(fd_, std::string(from).c_str(), fd_, std::string(to).c_str()) != 0) {
        return failed("rename", from);
    }
    return {};
}

DiskResult<> PosixDisk::remove(std::string_view name) {
    if (::unlinkat(fd_, std::string(name).c_str(), 0) != 0) {
        return failed("remove", name);
    }
    return {};
}

DiskResult<> PosixDisk::sync_directory() {
    if (::fsync(fd_) != 0) {
        return failed("fsync directory", directory_);
    }
    return {};
}

DiskResult<std::uint64_t> PosixDisk::free_bytes() {
    struct statvfs status {};
    if (::fstatvfs(fd_, &status) != 0) {
        return failed("statvfs", directory_);
    }
    return static_cast<std::uint64_t>(status.f_bavail) * status.f_frsize;
}

}  // namespace causeway::wal
