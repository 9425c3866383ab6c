// What lies between the program and its disks. In a release that is nothing. A test build is linked
// with test/faults, which sets the layers before main() begins; nobody changes them later.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/store/store.h"
#include "core/wal/posix_disk.h"

namespace causeway::node {

struct TestDiskLayers {
    std::function<std::shared_ptr<wal::Disk>(const std::shared_ptr<wal::Disk>&)> wrap_directory;
    store::FileSystemLayer store_layer;
    std::function<void()> on_backup_step;  // called between the steps of a backup or a restore
};

inline TestDiskLayers& test_disk_layers() {
    static TestDiskLayers layers;
    return layers;
}

inline wal::DiskResult<std::shared_ptr<wal::Disk>> open_disk_with_test_layer(
    const std::string& directory, wal::Caching caching = wal::Caching::kCached) {
    return wal::PosixDisk::open(directory, caching).map([](const std::shared_ptr<wal::Disk>& real) {
        return test_disk_layers().wrap_directory ? test_disk_layers().wrap_directory(real) : real;
    });
}

}  // namespace causeway::node
