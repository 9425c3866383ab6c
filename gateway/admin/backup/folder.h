// A folder of backups, a file each: which there are, and which ones an incremental backup needs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "gateway/admin/backup/archive.h"

namespace causeway::backup {

inline constexpr std::string_view kFileSuffix = ".cwb";

// A backup as the two ends of its file describe it; only verify() reads what is between.
struct Stored {
    std::string path;  // "-": standard input
    std::uint64_t bytes = 0;
    Head head;
    std::string fault;  // empty: none was seen
    // Only for standard input, which is read once: the reader, positioned after the head.
    std::shared_ptr<ArchiveReader> stream;
};

// Effect: as ArchiveReader::read_all().
Result<Manifest> read_all(const Stored& backup, const ArchiveReader::Take& take);

// "20260301T120000.000Z-ID.cwb".
std::string file_name_of(const node::BackupCut& cut);

// The backups of a folder, oldest first. One whose head cannot be read counts as of the time its
// file was written.
Result<std::vector<Stored>> list(const std::string& folder);

// A full backup and the increments from it up to `last`. Error: one is missing or has a fault.
Result<std::vector<Stored>> chain_to(const Stored& last, const std::vector<Stored>& all);
// The chain for `source`: "-", a file with those beside it, or the newest backup of a folder.
Result<std::vector<Stored>> chain_of(const std::string& source);

// Called with each piece that was copied or read.
using Progress = std::function<void(const Head& head, const std::string& part, std::size_t bytes)>;

// Effect: reads the whole backup. Errors: it is not whole, or its format level is above `level`.
Result<Manifest> verify(const Stored& backup, std::uint32_t level, const Progress& progress);

}  // namespace causeway::backup
