// The Disk port over POSIX files. One instance holds an exclusive lock (flock) on its directory for
// as long as it lives, so that two processes never write one log.
#pragma once

#include <cstdint>
#include <string>

#include "core/wal/disk.h"

namespace causeway::wal {

// Effect: the directory is there, also after a power cut. If it was not, only its owner may use it;
// those above it are made as the umask has it.
DiskResult<> make_directory(const std::string& directory);

// Whether what is written stays in the kernel's page cache. Either way only sync() makes it
// durable.
enum class Caching : std::uint8_t {
    kCached,
    // For files that are rarely read: writes of whole pages from aligned memory use O_DIRECT where
    // the file system has it. That spares the kernel a copy and the cache's bookkeeping.
    kDirect,
};

class PosixDisk final : public Disk {
public:
    // Effect: as make_directory(), and locks it. Its new files are for their owner only.
    // Errors: kBusy when another process has it, kIo.
    static DiskResult<std::unique_ptr<PosixDisk>> open(const std::string& directory,
                                                       Caching caching = Caching::kCached);
    ~PosixDisk() override;

    DiskResult<std::vector<std::string>> list() override;
    DiskResult<std::shared_ptr<DiskFile>> open(std::string_view name) override;
    DiskResult<std::shared_ptr<DiskFile>> create(std::string_view name) override;
    DiskResult<> rename(std::string_view from, std::string_view to) override;
    DiskResult<> remove(std::string_view name) override;
    DiskResult<> sync_directory() override;
    DiskResult<std::uint64_t> free_bytes() override;

private:
    PosixDisk(std::string directory, int fd, Caching caching)
        : directory_(std::move(directory)), fd_(fd), caching_(caching) {}
    DiskResult<std::shared_ptr<DiskFile>> open_file(std::string_view name, int flags);

    std::string directory_;
    int fd_;
    Caching caching_;
};

}  // namespace causeway::wal
