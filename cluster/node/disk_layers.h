// What lies between the program and its disks. In a release that is nothing. A test build is linked
// with test/faults, which sets the layers before main() begins; nobody changes them later.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/store/store.h"
#include "core/wal/posix_disk.h"

namespace causeway::node {

struct DiskLayers {
    std::function<std::shared_ptr<wal::Disk>(const std::shared_ptr<wal::Disk>&)> folder;
    store::FileSystemLayer store;
    std::function<void()> step;  // called between the steps of a backup or a restore
};

inline DiskLayers& disk_layers() {
    static DiskLayers layers;
    return layers;
}

// Opens the directory with wal::PosixDisk::open(), and wraps it in the test layer if one is set.
inline wal::DiskResult<std::shared_ptr<wal::Disk>> open_layered_disk(
    const std::string& directory, wal::Caching caching = wal::Caching::kCached) {
    return wal::PosixDisk::open(directory, caching).map([](const std::shared_ptr<wal::Disk>& real) {
        return disk_layers().folder ? disk_layers().folder(real) : real;
    });
}

}  // namespace causeway::node
