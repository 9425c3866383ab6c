// Fault injection, in test builds only: a RocksDB file system that keeps new files, renames and
// deletions in process memory until the sync that makes them durable, so that kill -9 loses what a
// power failure would. With syncs switched off nothing but the lock and the info log ever reaches
// the disk.
#pragma once


#include <atomic>
#include <memory>

#include "core/store/store.h"

namespace causeway::store {

// The disk is full while `no_space` is set.
FileSystemLayer write_behind(bool ignore_sync, const std::shared_ptr<const std::atomic<bool>>& no_space = nullptr);

}  // namespace causeway::store

