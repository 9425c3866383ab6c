// How the rows of queues lie in RocksDB's files (docs/decisions/0029). A backlog gets files of its
// own, which sink through the levels without being written again. Every file names a sample of its
// queue rows, by which reclaimer.h tells how much of it is erased. Runs on RocksDB's threads.
#pragma once

#include <rocksdb/options.h>
#include <rocksdb/table_properties.h>

#include <cstdint>
#include <string>
#include <vector>

namespace causeway::store {

struct RowSample {
    std::uint64_t bytes_each = 0;  // of keys and values before compression, that a key stands for
    std::vector<std::string> keys;
};

// Precondition: `options.target_file_size_base` is set.
void arrange_queue_files(rocksdb::Options& options);
// The sample has no keys if the file has almost no queue rows.
[[nodiscard]] RowSample sample_of(const rocksdb::TableProperties& file);

}  // namespace causeway::store
