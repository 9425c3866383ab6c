// A RocksDB file system that keeps shortages from ending the database. RocksDB recovers from ENOSPC
// and treats every other error as fatal. So this reports a used-up quota as a full disk, and waits
// when a file cannot be opened for lack of descriptors. It also shows whether RocksDB is active.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace causeway::store {

// What the file system and its store share. Any thread may use it.
struct FileActivity {
    using Clock = std::chrono::steady_clock;

    // Rises with each try to open or write a file, and with each look at the free space.
    std::atomic<std::uint64_t> operations = 0;
    std::atomic<Clock::time_point> last_at{};
    // Is called with the error after each try that found no descriptor. False: give up.
    std::function<bool(const std::string& error)> wait_for_descriptor;
    // Is called before a table file is made. A flush has chosen its rows by then, and syncs the
    // directory afterwards. RocksDB's own event would not do: it is left out while the database
    // closes.
    std::function<void()> before_table_file;
};

// `activity` outlives the result.
std::shared_ptr<rocksdb::FileSystem> make_patient_file_system(
    const std::shared_ptr<rocksdb::FileSystem>& below, FileActivity& activity);

}  // namespace causeway::store
