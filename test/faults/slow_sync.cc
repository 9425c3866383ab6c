// A library to preload into any build of the program. CAUSEWAY_SLOW_SYNC names a file, and each
// fsync waits for as many milliseconds as that file has bytes. A test may resize the file at any
// time, which also shortens the waits that have begun.
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <thread>

namespace {

int sync_slowly(long call, int descriptor) {
    using Clock = std::chrono::steady_clock;
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets a variable while the hub runs.
    const char* path = std::getenv("CAUSEWAY_SLOW_SYNC");
    const Clock::time_point began = Clock::now();
    struct stat file{};
    while (path != nullptr && ::stat(path, &file) == 0 &&
           Clock::now() - began < std::chrono::milliseconds(file.st_size)) {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): the C library's are reserved.
extern "C" int fsync(int descriptor) { return sync_slowly(SYS_fsync, descriptor); }
extern "C" int fdatasync(int descriptor) { return sync_slowly(SYS_fdatasync, descriptor); }
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
