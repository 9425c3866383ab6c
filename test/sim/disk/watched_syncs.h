// The files and folders that this process has synced with fsync(), by their paths: whether a new
// name would survive a power cut. Defines fsync() for the whole test program, so one of its files
// may include it.
#pragma once

#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <mutex>
#include <set>
#include <string>

namespace causeway::sim {

class WatchedSyncs {
public:
    static WatchedSyncs& instance() {
        static WatchedSyncs all;
        return all;
    }
    void add(int fd) {
        std::array<char, 4096> path{};
        const std::string link = "/proc/self/fd/" + std::to_string(fd);
        const ssize_t size = ::readlink(link.c_str(), path.data(), path.size());
        const std::lock_guard lock(mutex_);
        paths_.insert(std::string(path.data(), size < 0 ? 0 : static_cast<std::size_t>(size)));
    }
    // Since the last call of forget().
    [[nodiscard]] bool has(const std::string& path) {
        const std::lock_guard lock(mutex_);
        return paths_.contains(path);
    }
    void forget() {
        const std::lock_guard lock(mutex_);
        paths_.clear();
    }

private:
    std::mutex mutex_;
    std::set<std::string> paths_;
};

}  // namespace causeway::sim

// NOLINTNEXTLINE(misc-definitions-in-headers): one file of a program includes this header.
extern "C" int fsync(int fd) {
    causeway::sim::WatchedSyncs::instance().add(fd);
    return static_cast<int>(::syscall(SYS_fsync, fd));
}
