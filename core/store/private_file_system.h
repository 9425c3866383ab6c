// A RocksDB file system whose new files and folders only their owner may use: devices' secrets are
// in the tables, and RocksDB makes them readable for everybody.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace causeway::store {

std::shared_ptr<rocksdb::FileSystem> make_private_file_system(
    const std::shared_ptr<rocksdb::FileSystem>& below);

}  // namespace causeway::store
