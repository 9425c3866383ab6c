// Linked into the program of a test build, it makes kill -9 a power cut. The environment says how:
//   CAUSEWAY_WRITE_BEHIND=1     nothing reaches the disk before its sync
//   CAUSEWAY_WRITE_BEHIND=noop  and syncs do nothing
//   CAUSEWAY_WRITE_BEHIND=slow  and each sync of the log takes 30 ms
//   CAUSEWAY_POWER_CUT=N        as the first, and a backup or restore is killed at its Nth step
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <memory>
#include <string_view>

#include "cluster/node/disk_layers.h"
#include "test/faults/write_behind_disk.h"
#include "test/faults/write_behind_file_system.h"

namespace causeway {
namespace {

bool set_layers() {
    const char* mode = std::getenv("CAUSEWAY_WRITE_BEHIND");
    const char* cut = std::getenv("CAUSEWAY_POWER_CUT");
    if (mode == nullptr && cut == nullptr) {
        return false;
    }
    const bool ignore_sync = mode != nullptr && std::string_view(mode) == "noop";
    const std::chrono::milliseconds sync_time(
        mode != nullptr && std::string_view(mode) == "slow" ? 30 : 0);
    node::TestDiskLayers& layers = node::test_disk_layers();
    layers.store_layer = store::write_behind(ignore_sync);
    layers.wrap_directory = [ignore_sync, sync_time](const std::shared_ptr<wal::Disk>& real) {
        return std::shared_ptr<wal::Disk>(new wal::WriteBehindDisk(*real, ignore_sync, sync_time),
                                          [real](wal::Disk* above) { delete above; });
    };
    if (cut != nullptr) {
        layers.on_backup_step = [left = std::strtol(cut, nullptr, 10)]() mutable {
            if (--left == 0) {
                std::raise(SIGKILL);
            }
        };
    }
    return true;
}

[[maybe_unused]] const bool kLayersAreSet = set_layers();

}  // namespace
}  // namespace causeway
